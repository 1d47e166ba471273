"""CustomResourceDefinitions: the steps from a stored definition to a served resource."""

from __future__ import annotations

import asyncio
import re

from bevel_tui.records.objects import JsonView, MutableObject, get_mutable
from bevel_tui.sandbox.apiserver import schema
from bevel_tui.sandbox.apiserver.kinds import Kind, KindTable, from_discovery
from bevel_tui.sandbox.apiserver.store import Store, StoreEvent
from bevel_tui.sandbox.clock import timestamp

RESOURCE = "customresourcedefinitions.apiextensions.k8s.io"
_VERBS = ["create", "delete", "deletecollection", "get", "list", "patch", "update", "watch"]


class Definitions:
    """Watches the definitions in a store and updates the cluster's table of kinds."""

    def __init__(self, store: Store, kinds: KindTable) -> None:
        self._store = store
        self._kinds = kinds
        store.listeners.append(self._handle_change)

    def _handle_change(self, resource: str, event: StoreEvent) -> None:
        if resource != RESOURCE:
            return
        name = event.obj["metadata"]["name"]
        if event.change == "DELETED":
            self._remove_definition(name)
            return
        if event.old is None or event.old.get("spec") != event.obj.get("spec"):
            self._serve_versions(event.obj)
            asyncio.get_running_loop().call_soon(lambda: self._accept_names(name))

    def _serve_versions(self, definition: MutableObject) -> None:
        spec = definition["spec"]
        served = tuple(_build_kind(spec, v) for v in spec.get("versions") or () if v.get("served"))
        storing = next((v for v in spec.get("versions") or () if v.get("storage")), None)
        storage = next((k for k in served if storing and k.version == storing["name"]), None)
        if storage is None and storing is not None:
            storage = _build_kind(spec, storing)
        self._kinds.replace(definition["metadata"]["name"], _by_preference(served), storage)

    def _accept_names(self, name: str) -> None:
        """Accept the names and set the status. In a real cluster, controllers do so a moment later."""
        live = self._store.get(RESOURCE, None, name)
        if live is None:
            return
        spec = live["spec"]
        status = get_mutable(live, "status")
        storing = [v["name"] for v in spec.get("versions") or () if v.get("storage")]
        accepted_status = {
            "conditions": status.get("conditions")
            or [
                build_condition("NamesAccepted", "NoConflicts", "no conflicts found"),
                build_condition("Established", "InitialNamesAccepted", "the initial names have been accepted"),
            ],
            "acceptedNames": spec["names"],
            "storedVersions": sorted({*(status.get("storedVersions") or ()), *storing}),
        }
        if status != accepted_status:
            self._store.put(RESOURCE, {**live, "status": accepted_status})

    def _remove_definition(self, name: str) -> None:
        """Stop serving a deleted definition and delete its resources (in a real cluster, by the definition's
        finalizer)."""
        for obj in list(self._store.collection(name).all(None)):
            self._store.remove(name, obj["metadata"].get("namespace"), obj["metadata"]["name"])
        self._store.close_watches(name)
        self._kinds.replace(name, (), None)


def _build_kind(spec: MutableObject, version: MutableObject) -> Kind:
    names = spec["names"]
    subresources = []
    subresource_specs = version.get("subresources") or {}
    if subresource_specs.get("status") is not None:
        subresources.append(_describe_subresource("status", spec["names"]["kind"]))
    if subresource_specs.get("scale") is not None:
        scale = _describe_subresource("scale", "Scale")
        scale["responseKind"] = {"group": "autoscaling", "version": "v1", "kind": "Scale"}
        subresources.append(scale)
    entry: dict[str, object] = {
        "resource": names["plural"],
        "responseKind": {"group": "", "version": "", "kind": names["kind"]},
        "scope": spec.get("scope", "Namespaced"),
        "singularResource": names.get("singular") or names["kind"].lower(),
        "verbs": _VERBS,
    }
    for key in ("shortNames", "categories"):
        if names.get(key):
            entry[key] = names[key]
    if subresources:
        entry["subresources"] = subresources
    raw = JsonView(version).value("schema", "openAPIV3Schema")
    return from_discovery(
        spec["group"],
        version["name"],
        entry,
        schema.custom_type(raw),
        custom=True,
        columns=tuple(version.get("additionalPrinterColumns") or ()),
        scale_paths=subresource_specs.get("scale"),
    )


def _describe_subresource(name: str, kind: str) -> dict[str, object]:
    return {
        "subresource": name,
        "responseKind": {"group": "", "version": "", "kind": kind},
        "verbs": ["get", "patch", "update"],
    }


def _by_preference(kinds: tuple[Kind, ...]) -> tuple[Kind, ...]:
    """The versions in the order of discovery: newest stable version first, then beta, then alpha."""

    def rank(kind: Kind) -> tuple[int, int, int]:
        version_match = re.fullmatch(r"v(\d+)(?:(alpha|beta)(\d+))?", kind.version)
        if not version_match:
            return (3, 0, 0)
        stage = {"": 0, "beta": 1, "alpha": 2}[version_match[2] or ""]
        return (stage, -int(version_match[1]), -int(version_match[3] or 0))

    return tuple(sorted(kinds, key=rank))


def build_condition(kind: str, reason: str, message: str) -> dict[str, object]:
    """A condition that became true now."""
    return {"type": kind, "status": "True", "reason": reason, "message": message, "lastTransitionTime": timestamp()}
