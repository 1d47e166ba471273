"""Sets of fields that a manager owns, and their serialization (FieldsV1).

A field is a tuple of path elements in the syntax of FieldsV1: ``f:name`` is a member, ``k:{"name":"x"}`` an item of a
list of type map, ``v:"x"`` an item of a set. A set of fields is a Python set of such tuples, so that Python's set
operators apply.
"""

from __future__ import annotations

import json
from collections.abc import Iterable
from typing import Any

from bevel_tui.sandbox.apiserver.schema import Type

Path = tuple[str, ...]
FieldSet = set[Path]
#: marks an existing container, independent of its content
_PRESENT = object()


def key_element(keys: tuple[str, ...], values: tuple[object, ...]) -> str:
    """The path element of an item of a list of type map."""
    key_members = {k: v for k, v in sorted(zip(keys, values, strict=True)) if v is not None}
    return "k:" + json.dumps(key_members, separators=(",", ":"), ensure_ascii=False)


def value_element(value: object) -> str:
    """The path element of an item of a list of type set."""
    return "v:" + json.dumps(value, separators=(",", ":"), ensure_ascii=False)


def flatten(value: object, type_: Type) -> dict[Path, object]:
    """All fields of a value with their content: leaves have their values, and items of lists a mark of presence."""
    out: dict[Path, object] = {}
    _collect_values(value, type_, (), out)
    return out


def _collect_values(value: object, type_: Type, path: Path, out: dict[Path, object]) -> None:
    if isinstance(value, dict) and not type_.atomic and type_.shape in {"struct", "map", "any"}:
        if not value and path:
            out[path] = value
        for key, item in value.items():
            place = (*path, f"f:{key}")
            _collect_values(item, type_.child(key), place, out)
            if type_.shape != "struct" or key not in type_.names:
                out.setdefault(place, _PRESENT)
    elif isinstance(value, list) and type_.shape == "list" and type_.list_type == "map":
        if not value:
            out[path] = value
        for item in value:
            key = type_.key_of(item)
            if key is None:
                out[path] = value
                continue
            place = (*path, key_element(type_.keys, key))
            out[place] = _PRESENT
            _collect_values(item, type_.element, place, out)
            if isinstance(item, dict) and not item:
                out[place] = _PRESENT
    elif isinstance(value, list) and type_.shape == "list" and type_.list_type == "set":
        if not value:
            out[path] = value
        for item in value:
            out[(*path, value_element(item))] = _PRESENT
    else:
        out[path] = value


def containers(value: object, type_: Type, path: Path = (), *, implied: bool = True) -> dict[Path, bool]:
    """The structs, maps and keyed lists inside a value, each with whether Go's zero value also contains it."""
    out: dict[Path, bool] = {}
    if isinstance(value, dict) and not type_.atomic and type_.shape in {"struct", "map", "any"}:
        for key, item in value.items():
            if isinstance(item, dict | list) and item:
                place = (*path, f"f:{key}")
                child = type_.child(key)
                is_implied = implied and (key in type_.always or (len(place) == 1 and child.shape == "struct"))
                inner = containers(item, child, place, implied=is_implied)
                if not child.atomic and (isinstance(item, dict) or child.shape == "list"):
                    out[place] = is_implied
                    out |= inner
    elif isinstance(value, list) and type_.shape == "list" and type_.list_type == "map":
        for item in value:
            key_values = type_.key_of(item)
            if key_values is not None:
                out |= containers(item, type_.element, (*path, key_element(type_.keys, key_values)), implied=False)
    return out


def duplicates(value: object, type_: Type, path: Path = ()) -> list[tuple[Path, str]]:
    """Duplicate items in keyed lists and sets, as pairs of list and item."""
    duplicate_items: list[tuple[Path, str]] = []
    if isinstance(value, dict) and type_.shape in {"struct", "map"} and not type_.atomic:
        for key, item in value.items():
            duplicate_items += duplicates(item, type_.child(key), (*path, f"f:{key}"))
    elif isinstance(value, list) and type_.shape == "list" and not type_.atomic:
        seen_elements: set[str] = set()
        for item in value:
            if type_.list_type == "map":
                key_values = type_.key_of(item)
                element = key_element(type_.keys, key_values) if key_values else ""
            else:
                element = value_element(item)
            if element and element in seen_elements:
                duplicate_items.append((path, element))
            seen_elements.add(element)
            duplicate_items += duplicates(item, type_.element, (*path, element))
    return duplicate_items


#: a set of fields in the format fieldsV1
FieldTree = dict[str, "FieldTree"]


def encode(fields: Iterable[Path]) -> FieldTree:
    """The FieldsV1 document of a set. ``.`` marks a field that also has members in the set."""
    tree: FieldTree = {}
    for path in sorted(fields):
        node = tree
        for element in path:
            node = node.setdefault(element, {})
        node["."] = {}
    _prune_dots(tree)
    return tree


def _prune_dots(node: FieldTree) -> None:
    for key, child in node.items():
        if key != ".":
            if len(child) == 1 and "." in child:
                child.clear()
            else:
                _prune_dots(child)


def decode(tree: object) -> FieldSet:
    """The set in a FieldsV1 document. Raises ValueError if the document is malformed."""
    out: FieldSet = set()
    _collect_paths(tree, (), out)
    return out


def _collect_paths(node: object, path: Path, out: FieldSet) -> None:
    if not isinstance(node, dict):
        raise ValueError("FieldsV1 holds only objects")
    if not node and path:
        out.add(path)
    for key, child in node.items():
        if key == ".":
            out.add(path)
        elif key[:2] in {"f:", "k:", "v:", "i:"}:
            _collect_paths(child, (*path, key), out)
        else:
            raise ValueError(f"unknown path element {key!r}")


def format_path(path: Path) -> str:
    """A field in the format of messages: ``.spec.containers[name="a"].image``."""
    text = ""
    for element in path:
        kind = element[:2]
        element_value = element[2:]
        if kind == "f:":
            text += f".{element_value}"
        elif kind == "k:":
            text += "[" + ",".join(f"{k}={json.dumps(v)}" for k, v in json.loads(element_value).items()) + "]"
        else:
            text += f"[={element_value}]" if kind == "v:" else f"[{element_value}]"
    return text


def prefixes(fields: Iterable[Path]) -> FieldSet:
    """The fields and all fields that contain them."""
    return {path[:n] for path in fields for n in range(1, len(path) + 1)}


def remove(value: object, doomed: FieldSet, type_: Type, path: Path = ()) -> Any:
    """A copy of a value without the fields in `doomed`. The content of a removed container is removed, too."""
    if isinstance(value, dict):
        out = {}
        for key, item in value.items():
            place = (*path, f"f:{key}")
            if place not in doomed:
                out[key] = remove(item, doomed, type_.child(key), place)
        return out
    if isinstance(value, list) and type_.shape == "list" and type_.list_type in {"map", "set"}:
        kept_items = []
        for item in value:
            if type_.list_type == "set":
                place = (*path, value_element(item))
            else:
                key_values = type_.key_of(item)
                place = (*path, key_element(type_.keys, key_values)) if key_values else path
            if place not in doomed or place == path:
                kept_items.append(remove(item, doomed, type_.element, place))
        return kept_items
    return value


def merge(live: object, config: object, type_: Type) -> Any:
    """The result of applying `config` to `live`: granular maps and keyed lists merge, other values are replaced."""
    if isinstance(config, dict) and isinstance(live, dict) and not type_.atomic and type_.shape != "list":
        out = dict(live)
        for key, value in config.items():
            out[key] = merge(live.get(key), value, type_.child(key)) if key in live else value
        return out
    if isinstance(config, list) and isinstance(live, list) and type_.shape == "list" and type_.list_type != "atomic":
        if type_.list_type == "set":
            return live + [item for item in config if item not in live]
        return _merge_list(live, config, type_)
    return config


def _merge_list(live: list[object], config: list[object], type_: Type) -> list[object]:
    """Merge two keyed lists so that the order of both is kept, with the steps of structured-merge-diff's
    mergeListItems."""
    live_items = {type_.key_of(item): item for item in live}
    config_items = {type_.key_of(item): item for item in config}
    live_keys = list(live_items)
    config_keys = list(config_items)
    shared = iter([key for key in config_keys if key in live_items])
    following = next(shared, None)
    merged: list[object] = []
    taken_keys: set[object] = set()

    def take(key: tuple[object, ...] | None) -> None:
        taken_keys.add(key)
        merged.append(
            merge(live_items[key], config_items[key], type_.element) if key in live_items else config_items[key]
        )

    live_index = config_index = 0
    while live_index < len(live_keys) or config_index < len(config_keys):
        if live_index < len(live_keys) and config_index < len(config_keys):
            if live_keys[live_index] == config_keys[config_index]:
                take(live_keys[live_index])
                live_index = live_index + 1
                config_index = config_index + 1
                following = next(shared, None)
                continue
            if live_keys[live_index] in config_items and following is not None and following != live_keys[live_index]:
                live_index += 1
                continue
        if live_index < len(live_keys):
            if live_keys[live_index] not in config_items:
                merged.append(live_items[live_keys[live_index]])
                live_index += 1
                continue
            if live_keys[live_index] in taken_keys:
                live_index += 1
        if config_index < len(config_keys):
            key = config_keys[config_index]
            take(key)
            config_index += 1
            if following == key:
                following = next(shared, None)
    return merged
