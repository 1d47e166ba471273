"""Compare an object that Helm deployed with the live object, field by field.

Comparing values is not enough to distinguish a manual change from a default or from a change by an admission webhook.
Field managers reveal the difference, because Helm loses ownership of a field when someone else changes or removes it
[kubernetes: server-side apply, field management]. A field therefore counts as changed if its value differs and Helm no
longer manages it. This rule works for every kind, and needs no list of fields to compare.

Such a change is drift. An added field is only drift if it is inside a value that is ours as a whole: one that Kubernetes
treats as atomic, a selector, a policy's rules, or a container's command, arguments or variables. Other manual additions
are listed as evidence for a diagnosis, and are never undone.
"""

from __future__ import annotations

import base64
import json
import re
from collections.abc import Callable, Iterator, Sequence
from dataclasses import dataclass, replace
from typing import Any, NamedTuple

from bevel_tui.records.gateways.external_dns_annotations import ANNOTATIONS
from bevel_tui.records.objects import RELEASE_FIELD, JsonView, KubeObject, MutableObject, Object
from bevel_tui.text.quantities import number

#: kinds that bevel-tui changes without Helm, when it renews certificates, expands volumes or hands off files
RENEWED_KINDS = ("ConfigMap", "Secret", "PersistentVolumeClaim", "StorageClass")

#: the field managers of interactive tools; ``node-fetch`` is Lens, and ``Mozilla`` is a browser
_MANUAL_TOOL = re.compile(r"kubectl|oc$|k9s|node-fetch|Mozilla|headlamp|dashboard|curl|OpenAPI-Generator|Terraform")
#: Kubernetes' own controllers, which k3s runs under its own name, and those that exist to change other owners' objects
_CONTROLLER = re.compile(r"kube-|k3s$|clusterrole-aggregation-controller$|Reloader$|keda|.*autoscaler")
#: the paths that are ours as a whole, even where the manifest has no value or Kubernetes tracks each item separately
_OWNED_WHOLE = re.compile(
    r"(rules|subjects|spec\.(selector|podSelector|ingress|egress|rules)"
    r"|spec\..*\.(initContainers|containers)\[[^]]+\]\.(command|args|env|envFrom))($|[.\[])"
)
#: labels and annotations that kubectl and Helm add for their own bookkeeping
_BOOKKEEPING = ("kubectl.kubernetes.io/", "kubernetes.io/change-cause", "meta.helm.sh/", "app.kubernetes.io/managed-by")
#: the fields in which, or below which, the API server stores false and 0, because an absent value means something else
_STORES_ZERO = frozenset({"securityContext", "automountServiceAccountToken", "enableServiceLinks", "replicas"})
REPLICAS = ("spec", "replicas")
#: maps to which several managers add their own keys
_SHARED_MAPS = ("annotations", "labels", "data")
#: the defaults that the API server adds inside atomic values, which a single manager owns as a whole
SERVER_DEFAULTS = frozenset(
    {"apiGroup", "apiVersion", "divisor", "group", "kind", "matches", "protocol", "status", "volumeMode", "weight"}
)
#: the fields that identify a list item, most specific first
_ITEM_KEYS = ("mountPath", "name", "ip", "topologyKey")
_EMPTY: tuple[object, ...] = (None, "", [], {})

#: a map key or a list index
Step = str | int


@dataclass(frozen=True, slots=True)
class FieldChange:
    """A field whose live value differs from the deployed one. The values are not masked, and None means absent.

    `path` consists of keys, with ``[name]`` for a list item. `manager` and `time` are empty if Kubernetes did not
    record them, for example after a removal. `undo` is a JSON patch that removes a manually added field. It is needed
    because Helm ignores added fields, and so cannot revert them. `is_drift` is False for a change that a deployment
    leaves alone, such as an added annotation.
    """

    path: tuple[str, ...]
    old: object
    new: object
    manager: str = ""
    time: str = ""
    undo: tuple[Object, ...] = ()
    is_drift: bool = True


class _Claim(NamedTuple):
    """The fields that a manager owns at one location in an object. If `fields` is empty, it owns the whole value."""

    manager: str
    time: str
    fields: Object
    is_helm: bool
    #: whether the location is inside a value that the manager owns as a whole
    is_inherited: bool = False


@dataclass(frozen=True, slots=True)
class _Location:
    """A location in the live object.

    `item_test` holds a JSON patch ``test`` operation, which makes a patch fail if the innermost list has been reordered
    since the object was read. `overrides` holds the value at this location in each manifest that another hand has
    applied with Helm. `owns_data` means that a container takes its variables from the object's data.
    """

    claims: tuple[_Claim, ...]
    path: tuple[str, ...] = ()
    pointer: str = ""
    item_test: tuple[Object, ...] = ()
    overrides: tuple[Any, ...] = ()
    owns_data: bool = False
    #: the object is a custom resource, which keeps false and 0 everywhere
    stores_zero: bool = False

    def enter_field(self, key: str) -> _Location:
        pointer = f"{self.pointer}/{key.replace('~', '~0').replace('/', '~1')}"
        overrides = tuple(value.get(key) if isinstance(value, dict) else None for value in self.overrides)
        claims = self._narrow_claims(key)
        return _Location(
            claims, (*self.path, key), pointer, self.item_test, overrides, self.owns_data, self.stores_zero
        )

    def enter_item(self, position: int, item: Object, key: str | None) -> _Location:
        pointer = f"{self.pointer}/{position}"
        test = ({"op": "test", "path": f"{pointer}/{key}", "value": item[key]},) if key else ()
        identity = item[key] if key else position
        overrides = tuple(_find_item(value, key, identity) for value in self.overrides)
        path = (*self.path, f"[{identity}]")
        return _Location(self._narrow_claims(item), path, pointer, test, overrides, stores_zero=self.stores_zero)

    def drop_leftover_claims(self) -> _Location:
        """Return the location of an emptied map without Helm's claim to the map itself.

        That claim remains when the last field is removed, and then looks like the ownership of an atomic value.
        """
        claims = tuple(claim for claim in self.claims if claim.fields or claim.is_inherited or not claim.is_helm)
        return replace(self, claims=claims)

    def _narrow_claims(self, part: str | Object) -> tuple[_Claim, ...]:
        claims = []
        for claim in self.claims:
            fields = _find_managed_part(claim.fields, part) if claim.fields else claim.fields
            if fields is not None:
                claims.append(claim._replace(fields=fields, is_inherited=not claim.fields))
        return tuple(claims)

    @property
    def editor(self) -> _Claim | None:
        """The most recent manager, other than Helm, that wrote to this location."""
        return max((claim for claim in self.claims if not claim.is_helm), key=lambda claim: claim.time, default=None)

    @property
    def is_owned_whole(self) -> bool:
        """Whether an addition at this location is drift."""
        if self.path[0] == "data":
            return self.owns_data
        is_atomic = any(claim.is_inherited for claim in self.claims)
        return is_atomic or _OWNED_WHOLE.match(format_path(self.path)) is not None

    def is_overridden(self, deployed: object) -> bool:
        """Return whether another hand has used Helm to apply a different value here."""
        return any(value != deployed and (value not in _EMPTY or deployed not in _EMPTY) for value in self.overrides)

    def describe(self, old: object, new: object) -> FieldChange:
        editor = self.editor
        return FieldChange(self.path, old, new, *(editor[:2] if editor else ("", "")))


def compare_object(
    deployed: Object, live: Object, *, overrides: Sequence[Object] = (), owns_data: bool = False
) -> list[FieldChange]:
    """Return the manual changes to an object, listing changes to deployed fields before added fields.

    `overrides` are the object's manifests in Helm revisions that another hand has written since. Their changes have
    Helm as their field manager, and would otherwise pass for a webhook's. With `owns_data`, an added key is drift.
    """
    claims = tuple(_read_claims(live))
    deployed_fields, live_fields, *overriding = (select_fields(KubeObject(obj)) for obj in (deployed, live, *overrides))
    root = _Location(claims, overrides=tuple(overriding), owns_data=owns_data, stores_zero=_is_custom(deployed))
    changes = _compare_values(deployed_fields, live_fields, root)
    if not any(claim.is_helm for claim in claims):  # the object was recreated, so its creator also owns the defaults
        changes = (change for change in changes if change.is_drift)
    manual = [change for change in changes if not _is_automatic(change, str(deployed.get("kind")))]
    return sorted(manual, key=lambda change: change.old is None)


def format_path(path: Sequence[str]) -> str:
    """Return a field's path as text, such as ``spec.template.spec.containers[peer].image``."""
    return ".".join(path).replace(".[", "[")


def list_editors(live: Object) -> list[Object]:
    """Return the object's managedFields entries, except for those of Helm and the Kubernetes controllers."""
    entries = _list_entries(live)
    helm = _find_helm_managers(entries)
    return [
        entry.json for entry in entries if entry["manager"] not in helm and not entry["manager"].startswith("kube-")
    ]


def replace_foreign_values(live: Object, change: Callable[[tuple[str, ...], object], object]) -> MutableObject:
    """Return a copy of the object with `change` applied to each value that was not set by Helm or bevel-tui.

    `change` is called with the path, as in `FieldChange`, and the value. A list of strings counts as one value.
    """

    def visit(value: Any, place: _Location) -> Any:
        if isinstance(value, dict):
            return {key: visit(inner, place.enter_field(str(key))) for key, inner in value.items()}
        if _has_items(value):
            key = choose_item_key(value)
            return [visit(item, place.enter_item(position, item, key)) for position, item in enumerate(value)]
        is_own = any(claim.is_helm or claim.manager == "bevel-tui" for claim in place.claims)
        return value if is_own else change(place.path, value)

    return dict(visit(dict(live), _Location(tuple(_read_claims(live)))))


def omit_deployed_fields(fields: Object, deployed: Object) -> Object:
    """Return a manager's ``fieldsV1`` without the fields that a manifest sets."""
    return _omit_fields(fields, select_fields(KubeObject(deployed)))


def _omit_fields(fields: Object, deployed: object) -> Object:
    kept = {}
    for key, inner_fields in fields.items():
        if key == ".":
            continue
        part = _find_deployed_part(deployed, key)
        if part is None:
            kept[key] = inner_fields
        elif rest := _omit_fields(inner_fields, part):
            kept[key] = rest
    return kept


def _find_deployed_part(deployed: object, key: str) -> object:
    if isinstance(deployed, list):
        return next((item for item in deployed if _is_item(key, item)), None)
    return deployed.get(key.removeprefix("f:")) if isinstance(deployed, dict) else None


def _find_managed_part(fields: Object, part: str | Object) -> Object | None:
    if isinstance(part, str):
        return fields.get(f"f:{part}")
    return next((inner for key, inner in fields.items() if _is_item(key, part)), None)


def _is_item(key: str, item: object) -> bool:
    """Return whether a key such as ``k:{"name":"x"}`` refers to this item.

    The item may omit key fields that have defaults.
    """
    if not key.startswith("k:") or not isinstance(item, dict):
        return False
    return all(item.get(field, value) == value for field, value in json.loads(key[2:]).items())


def _list_entries(live: Object) -> list[JsonView]:
    entries = KubeObject(live).meta.parts("managedFields")
    return [entry for entry in entries if entry.get("manager") and entry.get("subresource") != "status"]


def _find_helm_managers(entries: Sequence[JsonView]) -> set[str]:
    markers = {entry.text("manager") for entry in entries if entry.value("fieldsV1", *RELEASE_FIELD) is not None}
    return {"helm"} | {manager for manager in markers if not _MANUAL_TOOL.match(manager)}


def _read_claims(live: Object) -> Iterator[_Claim]:
    entries = _list_entries(live)
    helm = _find_helm_managers(entries)
    for entry in entries:
        fields = entry.get("fieldsV1")
        if fields:
            yield _Claim(entry["manager"], entry.text("time"), fields, entry["manager"] in helm)


def select_fields(obj: KubeObject) -> dict[str, object]:
    """Return the fields that a manifest can set, in the form that the API server stores them."""
    fields = {key: value for key, value in obj.items() if key not in ("apiVersion", "kind", "status", "stringData")}
    fields["metadata"] = {key: obj.meta.get(key) for key in ("labels", "annotations")}
    if obj.kind in ("ConfigMap", "Secret"):  # a gateway's keys are ports, which YAML reads as numbers
        fields["data"] = {str(key): value for key, value in obj.data.items()}
        for key, text in obj.mapping("stringData").items():
            fields["data"][str(key)] = base64.b64encode(str(text).encode()).decode()
    return fields


def _is_automatic(change: FieldChange, kind: str) -> bool:
    """Return whether the change came from a controller, a tool's bookkeeping or a bevel-tui operation such as a renewal."""
    if change.path[-1] in ANNOTATIONS and change.new and not change.manager:
        return True  # `destroy` has withdrawn one network's names from a shared gateway, and left the field to Helm
    if change.old is None and change.path[-1].startswith(_BOOKKEEPING):
        return True
    if change.path == REPLICAS and change.new == 0:
        return False
    return (change.manager == "bevel-tui" and kind in RENEWED_KINDS) or _CONTROLLER.match(change.manager) is not None


def _compare_values(deployed: Any, live: Any, place: _Location) -> Iterator[FieldChange]:
    if deployed == live:
        return
    is_map_entry = deployed == "" and place.path[-2] in _SHARED_MAPS  # only a map stores an empty string
    if _is_absent(deployed, place) and not is_map_entry:
        yield from _list_additions(live, place)
    elif isinstance(deployed, dict) and (isinstance(live, dict) or place.path[-1] in _SHARED_MAPS):
        yield from _compare_maps(deployed, live or {}, place.drop_leftover_claims() if _is_emptied(live) else place)
    elif _has_items(deployed) and _has_items(live):
        yield from _compare_items(deployed, live, place)
    elif _is_taken_from_helm(deployed, place) and (is_map_entry or not _is_same_value(deployed, live, place)):
        yield place.describe(deployed, live)


def _is_taken_from_helm(deployed: object, place: _Location) -> bool:
    """Return whether someone has written a field since we did.

    If not, any difference in its value comes from the API server or a webhook.
    """
    return place.editor is not None or not place.claims or place.is_overridden(deployed)


def _is_emptied(value: object) -> bool:
    """Return whether a value is a map that contains nothing but empty maps."""
    return isinstance(value, dict) and all(map(_is_emptied, value.values()))


def _has_items(value: object) -> bool:
    return isinstance(value, list) and bool(value) and all(isinstance(item, dict) for item in value)


def _is_same_value(deployed: object, live: object, place: _Location) -> bool:
    """Return whether the API server would store `deployed` as `live`, given that it omits zero values and normalizes
    quantities.
    """
    if live is None:
        is_omitted = not place.stores_zero and _STORES_ZERO.isdisjoint(place.path)
        return is_omitted and _is_zero(deployed) and deployed != {}
    if {"limits", "requests", "sizeLimit"} & set(place.path[-2:]):
        return number(deployed) == number(live)
    return str(deployed) == str(live)


def _is_custom(obj: Object) -> bool:
    group = KubeObject(obj).api_version.rpartition("/")[0]
    return "." in group and not group.endswith(".k8s.io")


def _is_zero(value: object) -> bool:
    return all(map(_is_zero, value.values())) if isinstance(value, dict) else not value


def _compare_maps(deployed: Object, live: Object, place: _Location) -> Iterator[FieldChange]:
    for key in {**deployed, **live}:
        if deployed.get(key) != live.get(key):
            yield from _compare_values(deployed.get(key), live.get(key), place.enter_field(str(key)))


def _compare_items(deployed: list[Object], live: list[Object], place: _Location) -> Iterator[FieldChange]:
    """Compare two lists, matching items by key so that an insertion does not shift the other items."""
    if place.path[-1] == "ports" and _list_ports(deployed) - _list_ports(live):
        # Helm would add its port next to the changed one, and the API server rejects duplicate port names
        if _is_taken_from_helm(deployed, place) or len(live) < len(deployed):
            undo = (*place.item_test, {"op": "replace", "path": place.pointer, "value": deployed})
            yield replace(place.describe(deployed, live), undo=undo)
        return
    key = choose_item_key([*deployed, *live])
    has_duplicates = any(len(_index_items(items, key)) < len(items) for items in (deployed, live))
    if has_duplicates and deployed and place.path[-1] != "env":
        # such as two subjects with one name in different namespaces, which no path could tell apart
        if any(_compare_keyed_items(deployed, live, None, place)):
            yield place.describe(deployed, live)
        return
    yield from _compare_keyed_items(deployed, live, key, place)


def _compare_keyed_items(
    deployed: list[Object], live: list[Object], key: str | None, place: _Location
) -> Iterator[FieldChange]:
    deployed_items = _index_items(deployed, key)
    live_items = _index_items(live, key)
    for identity, (position, item) in (deployed_items | live_items).items():
        deployed_item = deployed_items[identity][1] if identity in deployed_items else None
        live_item = item if identity in live_items else None
        if deployed_item != live_item:
            yield from _compare_values(deployed_item, live_item, place.enter_item(position, item, key))


def choose_item_key(items: Sequence[Object]) -> str | None:
    """Return the field that identifies these list items, or None if they can only be identified by position."""
    return next((key for key in _ITEM_KEYS if all(key in item for item in items)), None)


def _list_ports(ports: Sequence[Object]) -> set[str]:
    return {str(port.get("port") or port.get("containerPort")) for port in ports}


def _index_items(items: Sequence[Object], key: str | None) -> dict[Step, tuple[int, Object]]:
    return {item[key] if key else position: (position, item) for position, item in enumerate(items)}


def _find_item(items: Any, key: str | None, identity: Step) -> Object | None:
    if not _has_items(items):
        return None
    return next((item for position, item in enumerate(items) if (item.get(key) if key else position) == identity), None)


def _list_additions(live: Any, place: _Location) -> Iterator[FieldChange]:
    """Yield the fields that another hand has added. What controllers and webhooks add elsewhere is normal."""
    is_overridden = place.is_overridden(None)
    editors = [claim for claim in place.claims if not claim.is_helm]
    if _is_absent(live, place) or not (editors or is_overridden):
        return
    if isinstance(live, dict) and live and not _is_added_whole(editors, place):
        yield from _compare_maps({}, live, place)
    elif _has_items(live) and any(claim.fields for claim in place.claims):
        yield from _compare_items([], live, place)
    elif is_overridden or not _is_server_default(live, place):
        is_drift = is_overridden or place.is_owned_whole
        if is_drift or any(_MANUAL_TOOL.match(claim.manager) for claim in editors):
            undo = (*place.item_test, {"op": "remove", "path": place.pointer})
            yield replace(place.describe(None, live), undo=undo, is_drift=is_drift)


def _is_absent(value: object, place: _Location) -> bool:
    """Return whether a value says nothing. An empty rule or selector does say something: it matches everything."""
    return value in _EMPTY and not (value == {} and place.path[-1].endswith(("]", "namespaceSelector", "podSelector")))


def _is_server_default(live: object, place: _Location) -> bool:
    key = place.path[-1]
    is_in_atomic_value = any(claim.is_inherited for claim in place.claims)
    return is_in_atomic_value and key in SERVER_DEFAULTS and (key != "protocol" or live == "TCP")


def _is_added_whole(editors: Sequence[_Claim], place: _Location) -> bool:
    """Return whether an entire map or list item was added, as opposed to individual fields in it."""
    key = place.path[-1]
    if key in _SHARED_MAPS:
        return False
    return key.startswith("[") or any(not claim.fields or "." in claim.fields for claim in editors)
