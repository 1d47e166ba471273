"""The one comparison of an object that Helm deployed with the object that runs.

Values alone cannot tell a manual change from a default, or from the work of an admission webhook. The field managers can:
whoever changes or removes a field takes it away from Helm [kubernetes: server-side apply, field management]. So a field is
changed if its value differs and Helm no longer manages it. That needs no list of fields for each kind.
"""

from __future__ import annotations

import base64
import json
import re
from collections.abc import Callable, Iterator, Sequence
from dataclasses import dataclass, replace
from typing import Any, NamedTuple

from bevel_tui.records.objects import JsonView, KubeObject, MutableObject, Object
from bevel_tui.records.text.quantities import number

#: kinds that bevel-tui changes without Helm: it renews certificates, expands volumes and hands off files
RENEWED_KINDS = ("ConfigMap", "Secret", "PersistentVolumeClaim", "StorageClass")

#: Helm's manager has the name of the program that runs Helm, so it is known by the annotation that it sets
_HELM_MARK = ("f:metadata", "f:annotations", "f:meta.helm.sh/release-name")
#: the managers of tools that people use. ``node-fetch`` is Lens, and ``Mozilla`` a browser
_PERSON = re.compile(r"kubectl|oc$|k9s|node-fetch|Mozilla|headlamp|dashboard|curl|OpenAPI-Generator|Terraform")
#: annotations in which kubectl keeps its own notes
_NOTES = ("kubectl.kubernetes.io/", "kubernetes.io/change-cause")
#: maps to which several managers add their own keys
_SHARED_MAPS = ("annotations", "labels", "data")
#: the defaults that the API server adds inside values which one manager has as a whole
SERVER_DEFAULTS = frozenset(
    {"apiGroup", "apiVersion", "divisor", "group", "kind", "matches", "protocol", "status", "volumeMode", "weight"}
)
#: the fields that identify an item of a list, the most specific first
_ITEM_KEYS = ("mountPath", "name", "ip", "topologyKey")
_EMPTY: tuple[object, ...] = (None, "", [], {})

#: a key of a map, or a position in a list
Step = str | int


@dataclass(frozen=True, slots=True)
class FieldChange:
    """A field that differs. The values are not masked, and None means absent.

    `path` has the keys, and ``[name]`` for an item of a list. `manager` and `time` are empty if Kubernetes does not record them,
    as after a removal. `undo` is a JSON patch for what Helm cannot take back, because it leaves added fields alone.
    """

    path: tuple[str, ...]
    old: object
    new: object
    manager: str = ""
    time: str = ""
    undo: tuple[Object, ...] = ()


class _Claim(NamedTuple):
    """What a manager has at one place of an object. Empty `fields` mean the whole value."""

    manager: str
    time: str
    fields: Object
    is_helm: bool
    #: the place is inside a value that the manager has as a whole
    is_inherited: bool = False


@dataclass(frozen=True, slots=True)
class _Place:
    """A place in the running object. `item_test` lets a patch fail if the innermost list has been reordered."""

    claims: tuple[_Claim, ...]
    path: tuple[str, ...] = ()
    pointer: str = ""
    item_test: tuple[Object, ...] = ()

    def enter_field(self, key: str) -> _Place:
        pointer = f"{self.pointer}/{key.replace('~', '~0').replace('/', '~1')}"
        return _Place(self._narrow_claims(key), (*self.path, key), pointer, self.item_test)

    def enter_item(self, position: int, item: Object, key: str | None) -> _Place:
        pointer = f"{self.pointer}/{position}"
        test = ({"op": "test", "path": f"{pointer}/{key}", "value": item[key]},) if key else ()
        return _Place(self._narrow_claims(item), (*self.path, f"[{item[key] if key else position}]"), pointer, test)

    def _narrow_claims(self, part: str | Object) -> tuple[_Claim, ...]:
        claims = []
        for claim in self.claims:
            fields = _find_managed_part(claim.fields, part) if claim.fields else claim.fields
            if fields is not None:
                claims.append(claim._replace(fields=fields, is_inherited=not claim.fields))
        return tuple(claims)

    @property
    def editor(self) -> _Claim | None:
        """The last manager other than Helm that has written here."""
        return max((claim for claim in self.claims if not claim.is_helm), key=lambda claim: claim.time, default=None)

    def describe(self, old: object, new: object) -> FieldChange:
        editor = self.editor
        return FieldChange(self.path, old, new, *(editor[:2] if editor else ("", "")))


def compare_object(deployed: Object, live: Object) -> list[FieldChange]:
    """Return the manual changes of an object: first those of deployed fields, then the fields that people added."""
    claims = tuple(_read_claims(live))
    if not claims:
        return []
    changes = _compare_values(select_fields(KubeObject(deployed)), select_fields(KubeObject(live)), _Place(claims))
    if not any(claim.is_helm for claim in claims):  # it was created again, so its creator also manages the defaults
        changes = (change for change in changes if change.old is not None)
    manual = [change for change in changes if not _is_automatic(change, str(deployed.get("kind")))]
    return sorted(manual, key=lambda change: change.old is None)


def list_editors(live: Object) -> list[Object]:
    """Return the entries in managedFields of people and programs, without those of Helm and of Kubernetes' controllers."""
    entries = _list_entries(live)
    helm = _find_helm_managers(entries)
    return [one.json for one in entries if one["manager"] not in helm and not one["manager"].startswith("kube-")]


def replace_foreign_values(live: Object, change: Callable[[tuple[str, ...], object], object]) -> MutableObject:
    """Return a copy in which `change` has replaced each value that neither Helm nor bevel-tui has set.

    `change` gets the path, as in `FieldChange`, and the value. A list of strings is one value.
    """

    def visit(value: Any, place: _Place) -> Any:
        if isinstance(value, dict):
            return {key: visit(inner, place.enter_field(str(key))) for key, inner in value.items()}
        if _has_items(value):
            key = choose_item_key(value)
            return [visit(item, place.enter_item(position, item, key)) for position, item in enumerate(value)]
        is_own = any(claim.is_helm or claim.manager == "bevel-tui" for claim in place.claims)
        return value if is_own else change(place.path, value)

    return dict(visit(dict(live), _Place(tuple(_read_claims(live)))))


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
    """Whether a key such as ``k:{"name":"x"}`` means this item. A manifest may leave a part of the key to its default."""
    if not key.startswith("k:") or not isinstance(item, dict):
        return False
    return all(item.get(field, value) == value for field, value in json.loads(key[2:]).items())


def _list_entries(live: Object) -> list[JsonView]:
    entries = KubeObject(live).meta.parts("managedFields")
    return [entry for entry in entries if entry.get("manager") and entry.get("subresource") != "status"]


def _find_helm_managers(entries: Sequence[JsonView]) -> set[str]:
    markers = {entry.text("manager") for entry in entries if entry.value("fieldsV1", *_HELM_MARK) is not None}
    return {manager for manager in markers if not _PERSON.match(manager)}


def _read_claims(live: Object) -> Iterator[_Claim]:
    entries = _list_entries(live)
    helm = _find_helm_managers(entries)
    for entry in entries:
        fields = entry.get("fieldsV1")
        if fields:
            yield _Claim(entry["manager"], entry.text("time"), fields, entry["manager"] in helm)


def select_fields(obj: KubeObject) -> dict[str, object]:
    """Return what a manifest can set, as the API server stores it."""
    fields = {key: value for key, value in obj.items() if key not in ("apiVersion", "kind", "status", "stringData")}
    fields["metadata"] = {key: obj.meta.get(key) for key in ("labels", "annotations")}
    if obj.kind in ("ConfigMap", "Secret"):  # a gateway's keys are ports, which YAML reads as numbers
        fields["data"] = {str(key): value for key, value in obj.data.items()}
        for key, text in obj.mapping("stringData").items():
            fields["data"][str(key)] = base64.b64encode(str(text).encode()).decode()
    return fields


def _is_automatic(change: FieldChange, kind: str) -> bool:
    """Whether an autoscaler, kubectl's bookkeeping or an operation of bevel-tui, such as a renewal, made the change."""
    if change.path == ("spec", "replicas"):
        return change.new != 0 and not _PERSON.match(change.manager)
    is_own = change.manager == "bevel-tui" and kind in RENEWED_KINDS
    is_helm_mark = change.path[0] == "metadata" and change.path[-1].startswith(
        ("meta.helm.sh/", "app.kubernetes.io/managed-by")
    )
    return is_own or is_helm_mark or change.manager.startswith("kube-") or change.path[-1].startswith(_NOTES)


def _compare_values(deployed: Any, live: Any, place: _Place) -> Iterator[FieldChange]:
    if deployed == live:
        return
    if deployed in _EMPTY:
        yield from _list_additions(live, place)
    elif isinstance(deployed, dict) and (isinstance(live, dict) or place.path[-1] in _SHARED_MAPS):
        yield from _compare_maps(deployed, live or {}, place)
    elif _has_items(deployed) and _has_items(live):
        yield from _compare_items(deployed, live, place)
    elif _is_taken(place) and not _is_same_value(deployed, live, place):
        yield place.describe(deployed, live)


def _is_taken(place: _Place) -> bool:
    """Whether Helm has lost a field. If it has not, another value comes from the API server or a webhook."""
    return place.editor is not None or not place.claims


def _has_items(value: object) -> bool:
    return isinstance(value, list) and bool(value) and all(isinstance(item, dict) for item in value)


def _is_same_value(deployed: object, live: object, place: _Place) -> bool:
    """Whether the API server stores `deployed` as `live`. It omits zero values, and writes quantities in one form."""
    if live is None:
        return _is_zero(deployed)
    if {"limits", "requests", "sizeLimit"} & set(place.path[-2:]):
        return number(deployed) == number(live)
    return str(deployed) == str(live)


def _is_zero(value: object) -> bool:
    return all(map(_is_zero, value.values())) if isinstance(value, dict) else not value


def _compare_maps(deployed: Object, live: Object, place: _Place) -> Iterator[FieldChange]:
    for key in {**deployed, **live}:
        if deployed.get(key) != live.get(key):
            yield from _compare_values(deployed.get(key), live.get(key), place.enter_field(str(key)))


def _compare_items(deployed: list[Object], live: list[Object], place: _Place) -> Iterator[FieldChange]:
    """Pair the items by their key, so that an inserted item does not shift the others."""
    if place.path[-1] == "ports" and _list_ports(deployed) - _list_ports(live):
        # Helm would add its port beside the changed one, and the API server refuses two of one name
        if place.editor is not None or len(live) < len(deployed):
            undo = (*place.item_test, {"op": "replace", "path": place.pointer, "value": deployed})
            yield replace(place.describe(deployed, live), undo=undo)
        return
    key = choose_item_key([*deployed, *live])
    deployed_items = _index_items(deployed, key)
    live_items = _index_items(live, key)
    for identity, (position, item) in (deployed_items | live_items).items():
        deployed_item = deployed_items[identity][1] if identity in deployed_items else None
        live_item = item if identity in live_items else None
        if deployed_item != live_item:
            yield from _compare_values(deployed_item, live_item, place.enter_item(position, item, key))


def choose_item_key(items: Sequence[Object]) -> str | None:
    """Return the field that identifies these items of a list. None if only their position does."""
    return next((key for key in _ITEM_KEYS if all(key in item for item in items)), None)


def _list_ports(ports: Sequence[Object]) -> set[str]:
    return {str(port.get("port") or port.get("containerPort")) for port in ports}


def _index_items(items: Sequence[Object], key: str | None) -> dict[Step, tuple[int, Object]]:
    return {item[key] if key else position: (position, item) for position, item in enumerate(items)}


def _list_additions(live: Any, place: _Place) -> Iterator[FieldChange]:
    """Yield what people added. Controllers and webhooks add much, and that is their job."""
    people = [claim for claim in place.claims if not claim.is_helm and _PERSON.match(claim.manager)]
    if not people or live in _EMPTY:
        return
    if isinstance(live, dict) and not _is_added_whole(people, place.path[-1]):
        yield from _compare_maps({}, live, place)
    elif _has_items(live) and any(claim.fields for claim in people):
        yield from _compare_items([], live, place)
    elif not (people[0].is_inherited and place.path[-1] in SERVER_DEFAULTS):
        undo = (*place.item_test, {"op": "remove", "path": place.pointer})
        yield replace(place.describe(None, live), undo=undo)


def _is_added_whole(people: Sequence[_Claim], key: str) -> bool:
    """Whether people have added a map or an item of a list, and not only fields in it."""
    if key in _SHARED_MAPS:
        return False
    return key.startswith("[") or any(not claim.fields or "." in claim.fields for claim in people)
