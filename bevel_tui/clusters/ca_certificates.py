"""Read the CA certificates and bearer tokens that are needed to connect to a network's endpoints."""

from __future__ import annotations

import base64
from collections.abc import Iterable, Mapping
from typing import TypeVar

from bevel_tui.clusters.connected_cluster import ConnectedCluster
from bevel_tui.clusters.interfaces import ClusterClient
from bevel_tui.clusters.kube.client import ApiError
from bevel_tui.records.objects import KubeObject
from bevel_tui.records.steps import Endpoint, ObjectRef
from bevel_tui.tasks import gather_all

_Key = TypeVar("_Key")


async def read_ca_certificates(access: ConnectedCluster, endpoints: Iterable[Endpoint]) -> dict[str, str]:
    """Return each endpoint's CA certificate (PEM), keyed by endpoint ID. Certificates that cannot be read are omitted."""
    verified = {endpoint.id: (endpoint.trust, endpoint.authorities) for endpoint in endpoints if endpoint.trust}
    entries = {entry for own, authorities in verified.values() for entry in (own, *authorities)}
    texts = await _read_entries(access.client, {entry: entry for entry in entries})
    certificates = {}
    for name, (own, authorities) in verified.items():
        roots = _join_certificates(texts.get(entry, "") for entry in authorities)
        if roots or own in texts:
            certificates[name] = roots or texts[own]
    return certificates


def _join_certificates(texts: Iterable[str]) -> str:
    return "\n".join(dict.fromkeys(text for text in texts if "BEGIN CERTIFICATE" in text))


async def read_tokens(access: ConnectedCluster, endpoints: Iterable[Endpoint]) -> dict[str, str]:
    """Return each endpoint's bearer token, keyed by endpoint ID.

    Tokens that are missing or are not valid in an HTTP header are omitted.
    """
    tokens = await _read_entries(access.client, {e.id: e.token for e in endpoints if e.token is not None})
    return {name: token.strip() for name, token in tokens.items() if token.strip().isprintable()}


async def _read_entries(client: ClusterClient, entries: Mapping[_Key, tuple[ObjectRef, str]]) -> dict[_Key, str]:
    async def read_data(ref: ObjectRef) -> Mapping[str, str]:
        try:
            return KubeObject(await client.get(ref)).data
        except ApiError:
            return {}

    refs = list(dict.fromkeys(ref for ref, _ in entries.values()))
    objects = dict(zip(refs, await gather_all(map(read_data, refs)), strict=True))
    texts: dict[_Key, str] = {}
    for name, (ref, key) in entries.items():
        value = objects[ref].get(key)
        if value is not None:
            texts[name] = base64.b64decode(value).decode(errors="replace") if ref.kind == "Secret" else value
    return texts
