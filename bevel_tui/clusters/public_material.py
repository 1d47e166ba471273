"""Read the public data that a network's users need, such as CA certificates and the genesis, from the clusters.

This module never writes to a cluster, and never returns anything that looks like a private key.
"""

from __future__ import annotations

import base64
from collections.abc import Iterable, Mapping
from dataclasses import dataclass

from bevel_tui.clusters.connect_clusters import Connect, close_connections, connect_client, connect_some
from bevel_tui.clusters.connected_cluster import ConnectedCluster
from bevel_tui.clusters.kube.client import ApiError
from bevel_tui.clusters.require_members import require_members
from bevel_tui.network.model import Network
from bevel_tui.plan.private_material_filter import looks_private
from bevel_tui.records.errors import BevelError
from bevel_tui.records.objects import KubeObject
from bevel_tui.records.steps import ObjectRef
from bevel_tui.tasks import gather_all


@dataclass(frozen=True, slots=True)
class Place:
    """A data key in an object in a cluster.

    `is_token` marks client tokens, which are allowed to look like keys. An optional key is not reported as missing.
    """

    cluster: str
    ref: ObjectRef
    key: str
    is_token: bool = False
    is_optional: bool = False

    def __str__(self) -> str:
        return f"{self.key} of {self.ref.kind} {self.ref.namespace}/{self.ref.name} in cluster {self.cluster}"


@dataclass(frozen=True, slots=True)
class Published:
    """The values that were found, and an explanation for each one that is missing."""

    texts: Mapping[Place, str]
    missing: tuple[str, ...]


async def read(
    network: Network, places: Iterable[Place], kubeconfig: str | None = None, *, open_cluster: Connect = connect_client
) -> Published:
    """Read the values at the given places.

    Unusable clusters are reported in `missing`, unless all of them are unusable, in which case BevelError is raised.
    """
    sorted_places = sorted(set(places), key=str)
    if not sorted_places:
        return Published({}, ())
    clusters, failures = await connect_some(network, {p.cluster for p in sorted_places}, kubeconfig, open_cluster)
    try:
        await require_members(network, clusters)
        results = await gather_all(_read_text(clusters.get(place.cluster), place, failures) for place in sorted_places)
    finally:
        await close_connections(clusters.values())
    texts = {}
    missing = []
    for place, (text, reason) in zip(sorted_places, results, strict=True):
        if not reason:
            texts[place] = text
        elif not place.is_optional:
            missing.append(reason)
    return Published(texts, tuple(dict.fromkeys(missing)))


async def _read_text(
    access: ConnectedCluster | None, place: Place, failures: Mapping[str, BevelError]
) -> tuple[str, str]:
    """Return (text, "") on success, or ("", reason) on failure."""
    if access is None:
        error = failures.get(place.cluster)
        return "", f"cluster {place.cluster} cannot be used: {error.message if error else 'it is not in the preset'}"
    try:
        value = KubeObject(await access.client.get(place.ref)).data.get(place.key)
    except ApiError as error:
        return "", f"{place} cannot be read: {error.reason or error.status}"
    if not value:
        return "", f"{place} does not exist yet"
    try:
        content = base64.b64decode(value, validate=True) if place.ref.kind == "Secret" else value.encode()
    except ValueError:
        return "", f"{place} is not valid base64"
    private_kind = looks_private(content)
    if private_kind and not place.is_token:
        return "", f"{place} looks like {private_kind}, so bevel-tui does not read it"
    return content.decode(errors="replace"), ""
