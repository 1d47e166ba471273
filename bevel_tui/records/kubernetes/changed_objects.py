"""The result of the comparison as it may be shown and stored: short values without secrets, and their sentences.

Passwords also sit in ConfigMaps, arguments and scripts, so a value is only kept if its form is known to be harmless.
"""

from __future__ import annotations

import json
from collections.abc import Iterable, Iterator, Sequence
from dataclasses import replace
from typing import NamedTuple

from bevel_tui.records.kubernetes.comparison import FieldChange
from bevel_tui.records.masking.harmless_values import is_harmless, is_secret_field, locate_items
from bevel_tui.records.masking.redaction import MASK
from bevel_tui.records.objects import Object
from bevel_tui.records.snapshot import ChangedObject
from bevel_tui.records.steps import ObjectRef

WORKLOADS = ("StatefulSet", "Deployment", "DaemonSet")
#: the only field of an object that is gone, and of one that belongs to no release
DELETED = "(deleted)"
CREATED = "(created)"
#: the ends of the names of fields
ADDED = " (added)"
REMOVED = " (removed)"
#: maximum number of lines or items that are shown of a value
_SHOWN_PARTS = 4
#: the fields by which an item is shown. It may have secrets under any other name
_SHOWN_FIELDS = ("value", "port", "containerPort", "host", "name")


def record_changes(blank: ChangedObject, changes: Sequence[FieldChange]) -> ChangedObject:
    """Return `blank`, which names an object and its release, with these changes."""
    values = {_name_field(change): _describe_values(blank.kind, change) for change in changes}
    last = max(changes, key=lambda change: (change.time, change.manager))
    undo = list_undo_operations(changes)
    patch = json.dumps(undo, separators=(",", ":")) if undo else ""
    return replace(blank, fields=tuple(values), by=last.manager, when=last.time, values=values, undo=patch)


def list_undo_operations(changes: Sequence[FieldChange]) -> list[Object]:
    """Return one JSON patch. Later items of a list are removed first, because a removal shifts them."""
    patches = [change.undo for change in changes if change.undo]
    patches.sort(key=lambda patch: [step.zfill(6) for step in patch[-1]["path"].split("/")], reverse=True)
    return [operation for patch in patches for operation in patch]


def describe_field(change: ChangedObject, field: str) -> str:
    """``type: LoadBalancer -> ClusterIP``, or only the field if its values are masked or unknown."""
    name = _shorten_field(field)
    old, new = change.values.get(field, ("", ""))
    if {old, new} <= {"", MASK}:
        return name.strip("()") if field in (DELETED, CREATED) else name
    name = name.removesuffix(ADDED).removesuffix(REMOVED)
    return f"{name}: {old or '(nothing)'} -> {new or '(nothing)'}"


def describe_edit(change: ChangedObject, field: str) -> str:
    """``replicas was set to 0``. Where a change is undone, an arrow would read as what is about to happen."""
    name = _shorten_field(field).removesuffix(ADDED).removesuffix(REMOVED).removesuffix(".value")
    value = change.values.get(field, ("", ""))[1]
    if field.endswith(REMOVED):
        return f"{name} was removed"
    if value not in ("", MASK):
        return f"{name} was set to {value}"
    return f"{name} was added" if field.endswith(ADDED) else f"{name} was changed"


def _shorten_field(field: str) -> str:
    return field.removeprefix("template.spec.").removeprefix("data.")


def describe_fields(change: ChangedObject) -> str:
    """The first field with its values. The others are counted."""
    others = len(change.fields) - 1
    more = f", and {others} more field{'s' if others > 1 else ''}" if others > 0 else ""
    return "".join(describe_field(change, field) for field in change.fields[:1]) + more


def name_object(change: ChangedObject | ObjectRef) -> str:
    """``Service ingress/gateway``."""
    return f"{change.kind} {change.namespace}/{change.name}" if change.namespace else f"{change.kind} {change.name}"


def is_in_pod_template(change: ChangedObject, field: str) -> bool:
    """Whether another value of the field replaces the pods of a workload."""
    return change.kind in WORKLOADS and field.startswith("template.")


def _name_field(change: FieldChange) -> str:
    path = change.path[1:] if change.path[0] in ("spec", "metadata") and len(change.path) > 1 else change.path
    suffix = ADDED if change.old is None else REMOVED if change.new is None else ""
    return ".".join(path).replace(".[", "[") + suffix


def _describe_values(kind: str, change: FieldChange) -> tuple[str, str]:
    """The old and the new value as texts. Of a file or a list, only the lines or items that differ count."""
    if kind == "Secret" or is_secret_field(change.path):
        return "" if change.old is None else MASK, "" if change.new is None else MASK
    old = list(_split_value(change.old, change.path))
    new = list(_split_value(change.new, change.path))
    if old == new:  # they differ in fields that are not shown
        return MASK, MASK
    return _join_parts(part for part in old if part not in new), _join_parts(part for part in new if part not in old)


class _Part(NamedTuple):
    """A line, an argument or an item of a value."""

    text: str
    is_harmless: bool


def _split_value(value: object, path: tuple[str, ...]) -> Iterator[_Part]:
    if isinstance(value, dict):
        shown = next((field for field in _SHOWN_FIELDS if field in value), None)
        if shown is None:
            yield _Part(", ".join(value), is_harmless=True)
        else:
            label = (f"[{value.get('name')}]",) if shown == "value" else ()
            yield from _split_value(value[shown], (*path, *label, shown))
    elif isinstance(value, list):
        for item_path, item in locate_items(path, value):
            yield from _split_value(item, item_path)
    elif value is not None:
        yield from (_Part(line.strip(), is_harmless(line, path)) for line in str(value).splitlines())


def _join_parts(parts: Iterable[_Part]) -> str:
    texts = list(dict.fromkeys(part.text if part.is_harmless else MASK for part in parts if part.text))
    return " ".join(texts[:_SHOWN_PARTS]) + (" …" if len(texts) > _SHOWN_PARTS else "")
