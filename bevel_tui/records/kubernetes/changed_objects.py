"""The result of the comparison as it may be shown and stored: short values without secrets, and their sentences.

Passwords also sit in ConfigMaps, arguments and scripts, so every value passes the same masks.
"""

from __future__ import annotations

import json
import re
from collections.abc import Sequence
from dataclasses import replace
from itertools import pairwise

from bevel_tui.records.kubernetes.comparison import FieldChange
from bevel_tui.records.masking.redaction import MASK, SECRET_NAME, mask_text
from bevel_tui.records.objects import Object
from bevel_tui.records.snapshot import ChangedObject
from bevel_tui.records.steps import ObjectRef

WORKLOADS = ("StatefulSet", "Deployment", "DaemonSet")
#: the only field of an object that is gone, and of one that belongs to no release
DELETED, CREATED = "(deleted)", "(created)"
#: the ends of the names of fields
ADDED, REMOVED = " (added)", " (removed)"
#: maximum number of characters of a value
_VALUE = 120
#: names of fields, files and variables whose values are never kept
_SECRET_FIELD = re.compile(
    rf"{SECRET_NAME.pattern}|key(?![a-z])|keys(?:tore)?\b|pass|pwd?\b|credential|auth|header|binaryData", re.IGNORECASE
)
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
    """``type: LoadBalancer -> ClusterIP``. Snapshots of earlier versions only have the field."""
    name = field.removeprefix("template.spec.").removeprefix("data.")
    if field not in change.values:
        return name.strip("()") if field in (DELETED, CREATED) else name
    old, new = change.values[field]
    name = name.removesuffix(ADDED).removesuffix(REMOVED)
    return f"{name}: {old or '(nothing)'} -> {new or '(nothing)'}"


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
    """The old and the new value as texts. Of a file, only the first line that differs counts."""
    if kind == "Secret" or _is_secret_field(change.path):
        return "" if change.old is None else MASK, "" if change.new is None else MASK
    old_lines, new_lines = (mask_text(_to_text(value)).splitlines() for value in (change.old, change.new))
    if old_lines == new_lines:  # they differ only in what is masked or not shown
        return MASK, MASK
    old = next((line for line in old_lines if line not in new_lines), "")
    new = next((line for line in new_lines if line not in old_lines), "")
    start = _choose_start(old, new)
    return _shorten_value(old, start), _shorten_value(new, start)


def _is_secret_field(path: Sequence[str]) -> bool:
    """The name of a container says nothing about the values in it."""
    names = [name for parent, name in pairwise(("", *path)) if not parent.endswith("ontainers")]
    return bool(_SECRET_FIELD.search(" ".join(names)))


def _choose_start(old: str, new: str) -> int:
    """The position from which two values are shown, so that long ones show their first difference."""
    if max(len(old), len(new)) <= _VALUE:
        return 0
    equal_length = next((number for number, pair in enumerate(zip(old, new, strict=False)) if pair[0] != pair[1]), 0)
    return max(0, equal_length - _VALUE // 2)


def _to_text(value: object) -> str:
    if isinstance(value, dict):
        shown = next((value[field] for field in _SHOWN_FIELDS if field in value), None)
        is_secret = "value" in value and _SECRET_FIELD.search(str(value.get("name")))
        return MASK if is_secret else ", ".join(value) if shown is None else _to_text(shown)
    if isinstance(value, list):
        return " ".join(map(_to_text, value))
    return "" if value is None else str(value)


def _shorten_value(text: str, start: int) -> str:
    return f"{'…' if start else ''}{text[start : start + _VALUE].strip()}{'…' if len(text) > start + _VALUE else ''}"
