"""Replace copies of a certificate in ConfigMaps and Secrets."""

from __future__ import annotations

import base64
import binascii
from collections.abc import Iterator, Mapping, Sequence
from typing import Any

from bevel_tui.clusters.connected_cluster import ConnectedCluster
from bevel_tui.clusters.kube.client import ApiError, ref_of
from bevel_tui.clusters.operation import evaluate_in
from bevel_tui.plan.running.organization_certificates import renewal_error
from bevel_tui.plan.running.running import Running
from bevel_tui.plan.running.running_values import FLUX_NAME
from bevel_tui.records.argocd import application_of
from bevel_tui.records.objects import Object, get_labels, get_name


async def replace_copies(
    access: ConnectedCluster, namespace: str, kinds: Sequence[str], old: bytes, new: bytes, *, apart_from: str = ""
) -> tuple[str, ...]:
    """Replace the certificate `old` (PEM) in the ConfigMaps or Secrets (`kinds`) of a namespace.

    The object with the name `apart_from` is not changed. Returns the changed objects that Flux or Argo CD apply from Git,
    and would set back. Raises BevelError.
    """
    copies = await evaluate_in(access, lambda running: _find_copies(running, access.name, namespace, kinds, old))
    from_git = []
    for obj, keys in copies:
        if get_name(obj) == apart_from:
            continue
        if application_of(obj) or FLUX_NAME in get_labels(obj):
            from_git.append(f"{obj['kind']} {namespace}/{get_name(obj)}")
        try:
            await _write_values(access, obj, dict.fromkeys(keys, _encode_value(obj["kind"], new)))
        except ApiError as error:
            raise renewal_error(
                f"The certificate copies in namespace {namespace} cannot be changed: {error.message}"
            ) from None
    return tuple(from_git)


def _find_copies(
    running: Running, cluster: str, namespace: str, kinds: Sequence[str], pem: bytes
) -> list[tuple[dict[str, Any], list[str]]]:
    """The objects that contain a certificate, each with the keys of its copies."""
    copies = []
    for kind in kinds:
        for obj in running.list(cluster, "v1", kind, namespace, labels="owner!=helm"):
            if keys := [key for key, text in (obj.get("data") or {}).items() if _is_same_certificate(kind, text, pem)]:
                copies.append(({**obj, "apiVersion": "v1", "kind": kind}, keys))
    return copies


async def _write_values(access: ConnectedCluster, obj: dict[str, Any], new_values: Mapping[str, str]) -> None:
    """Write as the field manager that applied the values, if there is one. Helm refuses to upgrade values that
    another manager has changed."""
    for owner, fields in _list_appliers(obj):
        if new_values.keys() <= _list_field_names(fields, "data"):
            meta, owned = obj["metadata"], fields.get("f:metadata") or {}
            managed_metadata = {
                part: _select_values(meta.get(part), _list_field_names(owned, part))
                for part in ("labels", "annotations")
            }
            applied = {
                "apiVersion": obj["apiVersion"],
                "kind": obj["kind"],
                "metadata": {"name": meta["name"], "namespace": meta["namespace"], **managed_metadata},
                "data": {**_select_values(obj["data"], _list_field_names(fields, "data")), **new_values},
            }
            (await access.client.apply(applied, force=True, manager=owner)).clear()
            return
    (await access.client.patch(ref_of(obj), {"data": dict(new_values)})).clear()


def _list_appliers(obj: Object) -> Iterator[tuple[str, Mapping[str, Any]]]:
    for entry in obj["metadata"].get("managedFields") or ():
        if entry.get("operation") == "Apply":
            yield str(entry["manager"]), entry.get("fieldsV1") or {}


def _list_field_names(fields: Mapping[str, Any], part: str) -> frozenset[str]:
    return frozenset(name.removeprefix("f:") for name in fields.get(f"f:{part}") or ())


def _select_values(values: Mapping[str, str] | None, names: frozenset[str]) -> dict[str, str]:
    return {key: value for key, value in (values or {}).items() if key in names}


def _encode_value(kind: str, pem: bytes) -> str:
    return base64.b64encode(pem).decode() if kind == "Secret" else pem.decode()


def _is_same_certificate(kind: str, text: str, pem: bytes) -> bool:
    try:
        value = base64.b64decode(text) if kind == "Secret" else text.encode()
    except binascii.Error:
        return False
    return value.strip() == pem.strip()
