"""Predict what an object will look like after Helm applies a manifest, without querying the cluster.

Helm sets the fields in the new manifest and removes those that were only in the old one. Everything else is preserved,
including the API server's defaults and whatever users and controllers added. A dry run would give the same result, but
it requires write permission.
"""

from __future__ import annotations

from typing import Any

from bevel_tui.kubernetes_objects.comparison import SERVER_DEFAULTS, choose_item_key, select_fields
from bevel_tui.records.objects import KubeObject, KubeService, Object

_EMPTY: tuple[object, ...] = (None, "", [], {})


def predict_object(installed: Object | None, wanted: Object, live: Object) -> Object:
    """Return `live` as it will be after upgrading from the manifest `installed` to `wanted`, without its status."""
    merged = _merge(*(select_fields(KubeObject(obj)) for obj in (installed, wanted, live)))
    if wanted["kind"] == "Service" and _has_node_ports(KubeService(merged)):
        merged["spec"] = {**merged["spec"], "ports": _keep_node_ports(KubeService(merged), KubeService(live))}
    metadata = {key: value for key, value in live["metadata"].items() if key not in ("labels", "annotations")}
    return {"kind": wanted["kind"], **merged, "metadata": metadata | merged["metadata"]}


def _has_node_ports(service: KubeService) -> bool:
    if service.type == "LoadBalancer":
        return service.spec.get("allocateLoadBalancerNodePorts") is not False
    return service.type == "NodePort"


def _keep_node_ports(service: KubeService, live: KubeService) -> list[Object]:
    """Return a Service's ports. The API server gives a port without a node port the one that its name had before."""
    previous = {port.text("name"): port.number("nodePort") for port in live.ports}
    taken = {port.number("nodePort") for port in service.ports}
    ports = []
    for port in service.ports:
        number = previous.get(port.text("name"))
        is_kept = number and number not in taken and not port.flag("nodePort")
        ports.append({**port.json, "nodePort": number} if is_kept else port.json)
    return ports


def _merge(installed: Any, wanted: Any, live: Any) -> Any:
    if installed in _EMPTY and wanted in _EMPTY:
        return live
    if isinstance(live, dict) and isinstance(wanted or {}, dict):
        return _merge_maps(installed if isinstance(installed, dict) else {}, wanted or {}, live)
    key = _find_item_key(installed or [], wanted or [], live)
    if key:
        return _merge_items(key, installed or [], wanted or [], live)
    if wanted in _EMPTY:
        return None
    is_unchanged = installed == wanted or (live is not None and not isinstance(live, list))
    return live if is_unchanged and _is_stored_as(wanted, live) else wanted


def _merge_maps(installed: Object, wanted: Object, live: Object) -> Object:
    merged = {key: _merge(installed.get(key), wanted.get(key), live.get(key)) for key in {**live, **wanted}}
    # a pod template can have `creationTimestamp: null`, which must not look like a difference
    return {key: value for key, value in merged.items() if value is not None or (key in live and live[key] is None)}


def _find_item_key(*lists: object) -> str | None:
    """Return the field to merge these lists by, or None if Helm replaces the value as a whole."""
    items: list[Any] = [item for each in lists for item in (each if isinstance(each, list) else [None])]
    return choose_item_key(items) if all(isinstance(item, dict) for item in items) else None


def _merge_items(key: str, installed: list[Object], wanted: list[Object], live: list[Object]) -> list[Object]:
    installed_items = {item[key]: item for item in installed}
    live_items = {item[key]: item for item in live}
    merged = [_merge(installed_items.get(item[key]), item, live_items.get(item[key])) for item in wanted]
    managed = {item[key] for item in (*installed, *wanted)}
    return merged + [item for item in live if item[key] not in managed]


def _is_stored_as(wanted: object, live: object) -> bool:
    """Return whether the API server would store `wanted` as `live`, given that it adds defaults and omits zero values."""
    if isinstance(wanted, dict) and isinstance(live, dict):
        keys = wanted.keys() | (live.keys() - SERVER_DEFAULTS)
        return all(_is_stored_as(wanted.get(key), live.get(key)) for key in keys)
    if isinstance(wanted, list) and isinstance(live, list):
        return len(wanted) == len(live) and all(map(_is_stored_as, wanted, live))
    if wanted is None or live is None:
        return not wanted and not live
    return str(wanted) == str(live)
