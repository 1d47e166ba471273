"""Turns stored CustomResourceDefinitions into resources that the API server serves."""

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
    """Watches the CRDs in a store and keeps the cluster's table of kinds up to date."""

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
        self._kinds.replace(definition["metadata"]["name"], _sort_by_preference(served), storage)

    def _accept_names(self, name: str) -> None:
        """Mark a CRD's names as accepted in its status, as a real cluster's controllers do shortly after a write."""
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
        """Stop serving a deleted CRD and delete its custom resources, as its finalizer would in a real cluster."""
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


def _sort_by_preference(kinds: tuple[Kind, ...]) -> tuple[Kind, ...]:
    """Sort versions in discovery order: stable, then beta, then alpha, with the newest first in each group."""

    def rank(kind: Kind) -> tuple[int, int, int]:
        version_match = re.fullmatch(r"v(\d+)(?:(alpha|beta)(\d+))?", kind.version)
        if not version_match:
            return (3, 0, 0)
        stage = {"": 0, "beta": 1, "alpha": 2}[version_match[2] or ""]
        return (stage, -int(version_match[1]), -int(version_match[3] or 0))

    return tuple(sorted(kinds, key=rank))


def build_condition(kind: str, reason: str, message: str) -> dict[str, object]:
    """Build a status condition that has just become true."""
    return {"type": kind, "status": "True", "reason": reason, "message": message, "lastTransitionTime": timestamp()}
