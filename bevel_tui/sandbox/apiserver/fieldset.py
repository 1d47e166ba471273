"""Represents the set of fields that a manager owns, and converts it to and from FieldsV1.

A field is a tuple of path elements in FieldsV1 syntax: ``f:name`` is a named field, ``k:{"name":"x"}`` is an item in a
list of type map, and ``v:"x"`` is an item in a set. A field set is a plain Python set of these tuples, so the usual set
operators work on it.
"""

from __future__ import annotations

import json
from collections.abc import Iterable, Set
from functools import lru_cache
from typing import Any

from bevel_tui.sandbox.apiserver.schema import Type
from bevel_tui.sandbox.apiserver.store import dumps

Path = tuple[str, ...]
FieldSet = Set[Path]
#: marks a map or list item as present, regardless of its content
_PRESENT = object()
#: how many converted field sets are cached. Most writes leave them unchanged, and similar objects have the same ones
_CACHED_SETS = 256


def key_element(keys: tuple[str, ...], values: tuple[object, ...]) -> str:
    """Return the path element for an item in a list of type map."""
    key_members = {k: v for k, v in sorted(zip(keys, values, strict=True)) if v is not None}
    return "k:" + dumps(key_members).decode()


def value_element(value: object) -> str:
    """Return the path element for an item in a list of type set."""
    return "v:" + dumps(value).decode()


def flatten(value: object, type_: Type) -> dict[Path, object]:
    """Return every field in `value` by path. Leaves map to their values, and list items to a presence marker."""
    out: dict[Path, object] = {}
    _collect_values(value, type_, (), out)
    return out


def _collect_values(value: object, type_: Type, path: Path, out: dict[Path, object]) -> None:
    if isinstance(value, dict) and not type_.atomic and type_.shape in {"struct", "map", "any"}:
        if not value and path:
            out[path] = value
        for key, item in value.items():
            child_path = (*path, f"f:{key}")
            _collect_values(item, type_.child(key), child_path, out)
            if type_.shape != "struct" or key not in type_.names:
                out.setdefault(child_path, _PRESENT)
    elif isinstance(value, list) and type_.shape == "list" and type_.list_type == "map":
        if not value:
            out[path] = value
        for item in value:
            key = type_.key_of(item)
            if key is None:
                out[path] = value
                continue
            child_path = (*path, key_element(type_.keys, key))
            out[child_path] = _PRESENT
            _collect_values(item, type_.element, child_path, out)
            if isinstance(item, dict) and not item:
                out[child_path] = _PRESENT
    elif isinstance(value, list) and type_.shape == "list" and type_.list_type == "set":
        if not value:
            out[path] = value
        for item in value:
            out[(*path, value_element(item))] = _PRESENT
    else:
        out[path] = value


def containers(value: object, type_: Type, path: Path = (), *, implied: bool = True) -> dict[Path, bool]:
    """Return the paths of the structs, maps and keyed lists in `value`.

    Each path maps to whether it is implied, meaning that it is also present in the zero value of the Go type.
    """
    out: dict[Path, bool] = {}
    if isinstance(value, dict) and not type_.atomic and type_.shape in {"struct", "map", "any"}:
        for key, item in value.items():
            if isinstance(item, dict | list) and item:
                child_path = (*path, f"f:{key}")
                child = type_.child(key)
                is_implied = implied and (key in type_.always or (len(child_path) == 1 and child.shape == "struct"))
                inner = containers(item, child, child_path, implied=is_implied)
                if not child.atomic and (isinstance(item, dict) or child.shape == "list"):
                    out[child_path] = is_implied
                    out |= inner
    elif isinstance(value, list) and type_.shape == "list" and type_.list_type == "map":
        for item in value:
            key_values = type_.key_of(item)
            if key_values is not None:
                out |= containers(item, type_.element, (*path, key_element(type_.keys, key_values)), implied=False)
    return out


def duplicates(value: object, type_: Type, path: Path = ()) -> list[tuple[Path, str]]:
    """Return a (list path, path element) pair for each duplicate item in a keyed list or set."""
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


#: a field set in FieldsV1 format
FieldTree = dict[str, "FieldTree"]


def encode(fields: Iterable[Path]) -> FieldTree:
    """Encode a field set as FieldsV1. ``.`` marks a field that is in the set along with some of its children.

    The result is shared, so it must not be modified.
    """
    return _build_tree(frozenset(fields))


@lru_cache(_CACHED_SETS)
def _build_tree(fields: frozenset[Path]) -> FieldTree:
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
    """Decode a FieldsV1 document into a field set. Raise ValueError if the document is malformed."""
    return _parse_fields(dumps(tree))


@lru_cache(_CACHED_SETS)
def _parse_fields(document: bytes) -> frozenset[Path]:
    out: set[Path] = set()
    _collect_paths(json.loads(document), (), out)
    return frozenset(out)


def _collect_paths(node: object, path: Path, out: set[Path]) -> None:
    if not isinstance(node, dict):
        raise ValueError("FieldsV1 may contain only objects")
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
    """Format a field path as it appears in messages, such as ``.spec.containers[name="a"].image``."""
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


def prefixes(fields: Iterable[Path]) -> set[Path]:
    """Return the given fields together with all their ancestors."""
    return {path[:n] for path in fields for n in range(1, len(path) + 1)}


def remove(value: object, unwanted: FieldSet, type_: Type, path: Path = ()) -> Any:
    """Return a copy of `value` without the given fields and everything nested in them."""
    if isinstance(value, dict):
        out = {}
        for key, item in value.items():
            child_path = (*path, f"f:{key}")
            if child_path not in unwanted:
                out[key] = remove(item, unwanted, type_.child(key), child_path)
        return out
    if isinstance(value, list) and type_.shape == "list" and type_.list_type in {"map", "set"}:
        kept_items = []
        for item in value:
            if type_.list_type == "set":
                child_path = (*path, value_element(item))
            else:
                key_values = type_.key_of(item)
                child_path = (*path, key_element(type_.keys, key_values)) if key_values else path
            if child_path not in unwanted or child_path == path:
                kept_items.append(remove(item, unwanted, type_.element, child_path))
        return kept_items
    return value


def merge(live: object, config: object, type_: Type) -> Any:
    """Merge `config` into `live` and return the result.

    Granular maps and keyed lists are merged, and all other values are replaced.
    """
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
    """Merge two keyed lists while preserving the order of both, following mergeListItems in structured-merge-diff."""
    live_items = {type_.key_of(item): item for item in live}
    config_items = {type_.key_of(item): item for item in config}
    live_keys = list(live_items)
    config_keys = list(config_items)
    shared = iter([key for key in config_keys if key in live_items])
    next_shared_key = next(shared, None)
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
                next_shared_key = next(shared, None)
                continue
            if (
                live_keys[live_index] in config_items
                and next_shared_key is not None
                and next_shared_key != live_keys[live_index]
            ):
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
            if next_shared_key == key:
                next_shared_key = next(shared, None)
    return merged
