"""Summarize manual changes to objects in a form that is safe to display and store.

Passwords can also appear in ConfigMaps, arguments and scripts, so a value is masked unless its format is known to be
harmless.
"""

from __future__ import annotations

import json
import re
import shlex
from collections.abc import Iterable, Iterator, Sequence
from dataclasses import replace
from typing import NamedTuple

from bevel_tui.kubernetes_objects.comparison import FieldChange, format_path
from bevel_tui.masking.harmless_values import is_harmless, is_secret_field, locate_items
from bevel_tui.masking.redaction import MASK
from bevel_tui.records.objects import Object
from bevel_tui.records.snapshot import ChangedObject
from bevel_tui.records.steps import ObjectRef
from bevel_tui.text.differing_parts import cut_to_difference
from bevel_tui.text.structured_files import read_fields

WORKLOADS = ("StatefulSet", "Deployment", "DaemonSet")
#: placeholder field names for an object that was deleted, and for an object that belongs to no release
DELETED = "(deleted)"
CREATED = "(created)"
#: the kind under which a `helm upgrade` or `helm rollback` by another hand is listed, with the one field ``revision``
RELEASE = "Release"
#: suffixes for field names
ADDED = " (added)"
REMOVED = " (removed)"
REFORMATTED = " (formatting)"
#: maximum number of lines or items to show for a value
_SHOWN_PARTS = 4
#: how many characters of a value fit into a cause
_BRIEF_VALUE_LENGTH = 40
#: the fields that are used to display a list item; any other field may contain secrets
_SHOWN_FIELDS = ("value", "port", "containerPort", "host", "name")
_ACCOUNT = re.compile(r"(?:0x)?[0-9a-fA-F]{40}")
#: a list index, or words with at most one number
_FIELD_NAME = re.compile(r"\[\d+\]|\[?[A-Za-z_.-]{1,60}(?:\d{1,5}[A-Za-z_.-]{0,40})?\]?")
_OPTION = re.compile(r"--X?[a-z][a-z0-9]*(?:[.-][a-z0-9]+)*")


def record_changes(blank: ChangedObject, changes: Sequence[FieldChange]) -> ChangedObject:
    """Return a copy of `blank`, which identifies an object and its release, with the changes filled in."""
    fields = [field for change in changes for field in _split_file(blank.kind, change)]
    values = {_format_field_name(field): _describe_values(blank.kind, field) for field in fields}
    last = max(changes, key=lambda change: (change.time, change.manager))
    undo = list_undo_operations(changes)
    patch = json.dumps(undo, separators=(",", ":")) if undo else ""
    kept = tuple(_format_field_name(field) for field in fields if not field.is_drift)
    return replace(blank, fields=tuple(values), by=last.manager, when=last.time, values=values, undo=patch, kept=kept)


def _split_file(kind: str, change: FieldChange) -> list[FieldChange]:
    """Return a change to a structured file as the changes to its fields."""
    if kind != "ConfigMap" or not (isinstance(change.old, str) and isinstance(change.new, str)):
        return [change]
    old = read_fields(change.path[-1], change.old)
    new = read_fields(change.path[-1], change.new)
    if old is None or new is None:
        return [change]
    paths = [path for path in {**old, **new} if old.get(path) != new.get(path)]
    # Only Helm can restore a field of a file, so none of them counts as added.
    fields = [FieldChange((*change.path, *mask_field_names(one)), old.get(one, ""), new.get(one, "")) for one in paths]
    return fields or [FieldChange((*change.path[:-1], change.path[-1] + REFORMATTED), "", "")]


def summarize_values(kind: str, change: FieldChange) -> tuple[str, str]:
    """Return the masked parts of a field's old and new value that differ. The fields of a file are named."""
    fields = _split_file(kind, change)
    if all(len(field.path) == len(change.path) for field in fields):
        return _describe_values(kind, change)
    names = [format_path(field.path[len(change.path) :]) for field in fields]
    values = [_describe_values(kind, field) for field in fields]
    old, new = (
        _join_parts(_Part(f"{name}={pair[side]}", True) for name, pair in zip(names, values, strict=True) if pair[side])
        for side in (0, 1)
    )
    return old, new


def mask_field_names(path: tuple[str, ...]) -> tuple[str, ...]:
    """Mask the keys in a file's field path that are data instead of names, because a token can be a key too."""
    names = []
    for depth, name in enumerate(path):
        is_account = path[:depth] == ("alloc",) and _ACCOUNT.fullmatch(name)
        is_name = _FIELD_NAME.fullmatch(name) and not is_secret_field(path[:depth])
        names.append(name if is_account or is_name else MASK)
    return tuple(names)


def show_value(path: tuple[str, ...], value: str) -> str:
    """Return a field's value as one line that is safe to display."""
    return _describe_values("", FieldChange(path, None, value))[1] if value else ""


def name_field(field: str) -> str:
    """Return the short name of an entry of `ChangedObject.fields`."""
    return _shorten_field(field).removesuffix(ADDED).removesuffix(REMOVED).removesuffix(".value")


def list_undo_operations(changes: Sequence[FieldChange]) -> list[Object]:
    """Return a JSON patch that undoes the changes. Later list items go first, because a removal shifts the indexes."""
    patches = [change.undo for change in changes if change.undo]
    patches.sort(key=lambda patch: [step.zfill(6) for step in patch[-1]["path"].split("/")], reverse=True)
    return [operation for patch in patches for operation in patch]


def describe_field(change: ChangedObject, field: str, *, is_brief: bool = False) -> str:
    """Describe a changed field, such as ``type: LoadBalancer -> ClusterIP``.

    If the values are masked or unknown, return only the field name. `is_brief` cuts long values to where they differ.
    """
    name = _shorten_field(field)
    old, new = change.values.get(field, ("", ""))
    if {old, new} <= {"", MASK}:
        return name.strip("()") if field in (DELETED, CREATED) else name
    name = name.removesuffix(ADDED).removesuffix(REMOVED)
    before, after = cut_to_difference(old, new, _BRIEF_VALUE_LENGTH) if is_brief else (old, new)
    return f"{name}: {before or '(nothing)'} -> {after or '(nothing)'}"


def describe_edit(change: ChangedObject, field: str) -> str:
    """Describe a changed field in the past tense, such as ``replicas was set to 0``.

    Use this when offering to undo the change. There, the ``old -> new`` format of `describe_field` could be mistaken
    for what the undo will do.
    """
    name = name_field(field)
    value = change.values.get(field, ("", ""))[1]
    if field.endswith(REMOVED):
        return f"{name} was removed"
    if value not in ("", MASK):
        return f"{name} was set to {value}"
    return f"{name} was added" if field.endswith(ADDED) else f"{name} was changed"


def _shorten_field(field: str) -> str:
    return field.removeprefix("template.spec.").removeprefix("data.")


def describe_fields(change: ChangedObject, *, is_brief: bool = False) -> str:
    """Describe the first changed field with its values, followed by the number of other changed fields."""
    others = len(change.fields) - 1
    more = f", and {others} more field{'s' if others > 1 else ''}" if others > 0 else ""
    fields = sorted(change.fields, key=lambda field: field == "replicas")  # a stopped workload is evident anyway
    return "".join(describe_field(change, field, is_brief=is_brief) for field in fields[:1]) + more


def name_object(change: ChangedObject | ObjectRef) -> str:
    """Return the object's kind and name, such as ``Service ingress/gateway``."""
    return f"{change.kind} {change.namespace}/{change.name}" if change.namespace else f"{change.kind} {change.name}"


def is_in_pod_template(change: ChangedObject, field: str) -> bool:
    """Return whether the field is in a workload's pod template, so that changing it replaces the pods."""
    return change.kind in WORKLOADS and field.startswith("template.")


def _format_field_name(change: FieldChange) -> str:
    path = change.path[1:] if change.path[0] in ("spec", "metadata") and len(change.path) > 1 else change.path
    name = format_path(path)
    if change.old is None:
        return name + ADDED
    if change.new is None:
        return name + REMOVED
    return name


def _describe_values(kind: str, change: FieldChange) -> tuple[str, str]:
    """Return the old and new values as text. For a file or a list, include only the lines or items that differ."""
    if kind == "Secret" or is_secret_field(change.path):
        return "" if change.old is None else MASK, "" if change.new is None else MASK
    old = list(_split_value(change.old, change.path))
    new = list(_split_value(change.new, change.path))
    if old == new:  # they differ only in fields that are not shown
        return MASK, MASK
    return _join_parts(part for part in old if part not in new), _join_parts(part for part in new if part not in old)


class _Part(NamedTuple):
    """A line, an argument or an item of a value. `masked` is shown instead of a `text` that is not harmless."""

    text: str
    is_harmless: bool
    masked: str = MASK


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
        for line in str(value).splitlines():
            is_command_line = not {"args", "command"}.isdisjoint(path) and not is_secret_field(path)
            if is_command_line and not is_harmless(line, path):
                yield from _split_command_line(line, path)
            else:
                yield _Part(line.strip(), is_harmless(line, path))


def _split_command_line(line: str, path: tuple[str, ...]) -> Iterator[_Part]:
    """Split a line of a start script into options, so that a change can be named. All other words stay masked."""
    try:
        words = shlex.split(line.strip().removesuffix("\\"))
    except ValueError:
        words = [line.strip()]
    while words:
        word = words.pop(0)
        name, separator, _ = word.partition("=")
        if not _OPTION.fullmatch(name):
            yield _Part(word, is_harmless=False)
            continue
        if not separator and words and (is_secret_field([name]) or not words[0].startswith("-")):
            word = f"{name}={words.pop(0)}"
        yield _Part(word, is_harmless(word, path), name if word == name else f"{name}={MASK}")


def _join_parts(parts: Iterable[_Part]) -> str:
    texts = list(dict.fromkeys(part.text if part.is_harmless else part.masked for part in parts if part.text))
    return " ".join(texts[:_SHOWN_PARTS]) + (" …" if len(texts) > _SHOWN_PARTS else "")
