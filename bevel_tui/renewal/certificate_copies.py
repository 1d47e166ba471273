"""Replace copies of a certificate in ConfigMaps and Secrets."""

from __future__ import annotations

import base64
import binascii
from collections.abc import Mapping, Sequence

from bevel_tui.clusters.connected_cluster import ConnectedCluster
from bevel_tui.clusters.kube.client import ApiError
from bevel_tui.clusters.operation import evaluate_in
from bevel_tui.kubernetes_objects.argocd import get_argocd_application
from bevel_tui.plan.observed.installed_values import FLUX_NAME
from bevel_tui.plan.observed.observed_state import ObservedState
from bevel_tui.plan.observed.organization_certificates import renewal_error
from bevel_tui.records.objects import JsonView, KubeObject


async def replace_copies(
    access: ConnectedCluster, namespace: str, kinds: Sequence[str], old: bytes, new: bytes, *, exclude_name: str = ""
) -> tuple[str, ...]:
    """Replace every copy of the PEM certificate `old` with `new` in a namespace's ConfigMaps or Secrets, as selected by
    `kinds`.

    The object named `exclude_name` is skipped. Returns the changed objects that Flux or Argo CD manage from Git and would
    therefore revert. Raises BevelError.
    """
    copies = await evaluate_in(access, lambda running: _find_copies(running, access.name, namespace, kinds, old))
    from_git = []
    for obj, keys in copies:
        if obj.name == exclude_name:
            continue
        if get_argocd_application(obj) or FLUX_NAME in obj.labels:
            from_git.append(f"{obj.kind} {namespace}/{obj.name}")
        try:
            await _write_values(access, obj, dict.fromkeys(keys, _encode_value(obj.kind, new)))
        except ApiError as error:
            raise renewal_error(
                f"The certificate copies in namespace {namespace} cannot be changed: {error.message}"
            ) from None
    return tuple(from_git)


def _find_copies(
    running: ObservedState, cluster: str, namespace: str, kinds: Sequence[str], pem: bytes
) -> list[tuple[KubeObject, list[str]]]:
    """Return each object that contains the certificate, together with the data keys that hold it."""
    copies = []
    for kind in kinds:
        for listed in running.list(cluster, "v1", kind, namespace, labels="owner!=helm"):
            obj = KubeObject({**listed, "apiVersion": "v1", "kind": kind})
            keys = [key for key, text in obj.data.items() if _is_same_certificate(kind, text, pem)]
            if keys:
                copies.append((obj, keys))
    return copies


async def _write_values(access: ConnectedCluster, obj: KubeObject, new_values: Mapping[str, str]) -> None:
    """Update an object's data. If the data was written with server-side apply, use the same field manager.

    Using a different manager would break later upgrades, because Helm refuses to overwrite another manager's fields.
    """
    for entry in obj.meta.parts("managedFields"):
        fields = entry.part("fieldsV1")
        if entry.text("operation") != "Apply" or not all(f"f:{key}" in fields.part("f:data") for key in new_values):
            continue
        metadata = {
            "name": obj.name,
            "namespace": obj.namespace,
            "labels": _select_owned(obj.labels, fields.part("f:metadata", "f:labels")),
            "annotations": _select_owned(obj.annotations, fields.part("f:metadata", "f:annotations")),
        }
        data = {**_select_owned(obj.data, fields.part("f:data")), **new_values}
        applied = {"apiVersion": obj.api_version, "kind": obj.kind, "metadata": metadata, "data": data}
        (await access.client.apply(applied, force=True, manager=entry["manager"])).clear()
        return
    (await access.client.patch(obj.ref, {"data": dict(new_values)})).clear()


def _select_owned(values: Mapping[str, str], fields: JsonView) -> dict[str, str]:
    return {key: value for key, value in values.items() if f"f:{key}" in fields}


def _encode_value(kind: str, pem: bytes) -> str:
    return base64.b64encode(pem).decode() if kind == "Secret" else pem.decode()


def _is_same_certificate(kind: str, text: str, pem: bytes) -> bool:
    try:
        value = base64.b64decode(text) if kind == "Secret" else text.encode()
    except binascii.Error:
        return False
    return value.strip() == pem.strip()
