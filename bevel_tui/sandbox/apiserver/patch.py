"""Implements JSON patch, merge patch and strategic merge patch. Server-side apply has its own module.

All functions are pure: they return a new document and do not modify their arguments.
"""

from __future__ import annotations

from typing import Any

from bevel_tui.records.objects import MutableObject
from bevel_tui.sandbox.apiserver.errors import ApiRefusal, bad_request
from bevel_tui.sandbox.apiserver.schema import Type
from bevel_tui.text.json_trees import copy_tree


def merge_patch(target: object, patch: object) -> object:
    """Apply a merge patch (RFC 7386)."""
    if not isinstance(patch, dict):
        return copy_tree(patch)
    result = dict(target) if isinstance(target, dict) else {}
    for key, value in patch.items():
        if value is None:
            result.pop(key, None)
        else:
            result[key] = merge_patch(result.get(key), value)
    return result


# ---------------------------------------------------------------- JSON patch


def json_patch(target: object, operations: object) -> object:
    """Apply a JSON patch (RFC 6902).

    Raise ApiRefusal(400) if the patch is malformed, or ApiRefusal(422) if it cannot be applied or one of its tests
    fails.
    """
    if not isinstance(operations, list):
        raise bad_request("error decoding patch: json: cannot unmarshal object into Go value of type jsonpatch.Patch")
    document = copy_tree(target)
    for operation in operations:
        if not isinstance(operation, dict) or not isinstance(operation.get("path"), str):
            raise bad_request("error decoding patch: an operation needs op and path")
        try:
            document = _apply_operation(document, operation)
        except (KeyError, IndexError, ValueError, TypeError):
            # the real server reports neither the failed operation nor the reason
            raise ApiRefusal(
                422, "the server rejected our request due to an error in our request", details={}
            ) from None
    return document


def _apply_operation(document: object, operation: dict[str, Any]) -> object:
    op = operation.get("op")
    path = _parse_pointer(operation["path"])
    match op:
        case "add":
            return _add_value(document, path, copy_tree(operation.get("value")))
        case "remove":
            return _remove_value(document, path)[0]
        case "replace":
            document, _ = _remove_value(document, path)
            return _add_value(document, path, copy_tree(operation.get("value")))
        case "move":
            document, value = _remove_value(document, _parse_pointer(operation.get("from", "")))
            return _add_value(document, path, value)
        case "copy":
            return _add_value(
                document, path, copy_tree(_get_value(document, _parse_pointer(operation.get("from", ""))))
            )
        case "test":
            try:
                current_value = _get_value(document, path)
            except (KeyError, IndexError):
                current_value = None
            if not _is_same(current_value, operation.get("value")):
                raise ValueError(f"testing value {operation['path']} failed")
            return document
    raise bad_request(f"Unexpected kind: {op}")


def _is_same(first: object, second: object) -> bool:
    """Return whether two JSON values are equal. Unlike Python's ``==``, this treats true and 1 as different."""
    if isinstance(first, bool) or isinstance(second, bool):
        return first is second
    if isinstance(first, dict) and isinstance(second, dict):
        return first.keys() == second.keys() and all(_is_same(first[key], second[key]) for key in first)
    if isinstance(first, list) and isinstance(second, list):
        return len(first) == len(second) and all(map(_is_same, first, second))
    return bool(first == second)


def _parse_pointer(path: str) -> list[str]:
    if path and not path.startswith("/"):
        raise ValueError(f"path {path!r} does not start with a slash")
    return [part.replace("~1", "/").replace("~0", "~") for part in path.split("/")[1:]]


def _parse_index(part: str, length: int) -> int:
    if not (part.isascii() and part.isdigit()) or (len(part) > 1 and part[0] == "0"):
        raise ValueError(f"invalid array index {part!r}")
    index = int(part)
    if index >= length:
        raise IndexError(f"array index {index} is out of bounds")
    return index


def _get_value(document: object, path: list[str]) -> object:
    for part in path:
        if isinstance(document, list):
            document = document[_parse_index(part, len(document))]
        elif isinstance(document, dict):
            document = document[part]
        else:
            raise KeyError(f"missing path {part}")
    return document


def _add_value(document: object, path: list[str], value: object) -> object:
    if not path:
        return value
    parent = _get_value(document, path[:-1])
    last = path[-1]
    if isinstance(parent, list):
        parent.insert(len(parent) if last == "-" else _parse_index(last, len(parent) + 1), value)
    elif isinstance(parent, dict):
        parent[last] = value
    else:
        raise KeyError(f"missing path {last}")
    return document


def _remove_value(document: object, path: list[str]) -> tuple[object, object]:
    if not path:
        return None, document
    parent = _get_value(document, path[:-1])
    last = path[-1]
    if isinstance(parent, list):
        return document, parent.pop(_parse_index(last, len(parent)))
    if not isinstance(parent, dict) or last not in parent:
        raise KeyError(f"unable to remove nonexistent key: {last}")
    return document, parent.pop(last)


# ---------------------------------------------------------------- strategic merge patch


def strategic_merge_patch(target: object, patch: object, type_: Type) -> object:
    """Apply a strategic merge patch, or raise ApiRefusal(400) if it is malformed.

    Lists are merged by the merge key in their schema. The supported directives are ``$patch``, ``$retainKeys``,
    ``$deleteFromPrimitiveList`` and ``$setElementOrder``.
    """
    if not isinstance(patch, dict):
        raise bad_request("cannot apply a strategic merge patch that is not an object")
    return _merge_map(target if isinstance(target, dict) else {}, patch, type_)


def _merge_map(target: MutableObject, patch: MutableObject, type_: Type) -> MutableObject:
    directive = patch.get("$patch")
    if directive == "replace":
        return {k: copy_tree(v) for k, v in patch.items() if k != "$patch"}
    if directive == "delete":
        return {}
    result = dict(target)
    if "$retainKeys" in patch:
        keep = set(patch["$retainKeys"] or ())
        result = {k: v for k, v in result.items() if k in keep}
    for key, value in patch.items():
        if key.startswith("$deleteFromPrimitiveList/"):
            name = key.partition("/")[2]
            result[name] = [item for item in result.get(name) or [] if item not in value]
        if key.startswith("$"):
            continue
        if value is None:
            result.pop(key, None)
            continue
        child = type_.child(key)
        old = result.get(key)
        if isinstance(value, dict):
            result[key] = _merge_map(old if isinstance(old, dict) else {}, value, child)
        elif isinstance(value, list):
            order = patch.get(f"$setElementOrder/{key}")
            result[key] = _merge_list(old if isinstance(old, list) else [], value, child, order, key)
        else:
            result[key] = value
    for key, order in patch.items():
        if key.startswith("$setElementOrder/"):
            name = key.partition("/")[2]
            child = type_.child(name)
            if name in result and name not in patch and child.merges:
                result[name] = _order_items(result[name], order, child.merge_key, result[name])
    return result


def _merge_list(
    old: list[Any], patch: list[object], type_: Type, order: list[object] | None, name: str
) -> list[object]:
    if any(isinstance(item, dict) and item.get("$patch") == "replace" for item in patch):
        return [copy_tree(i) for i in patch if not (isinstance(i, dict) and i.get("$patch") == "replace")]
    if not type_.merges:
        return [_without_directives(item) for item in patch]
    key = type_.merge_key
    if key is None:
        merged = old + [item for item in patch if item not in old]
        return _order_items(merged, patch if order is None else order, None, old)
    result = list(old)
    for item in patch:
        if not isinstance(item, dict):
            raise bad_request(f"map: {name}: items of a list with merge key {key} must be objects")
        if key not in item:
            raise bad_request(f"map: {item} does not contain declared merge key: {key}")
        positions = [i for i, o in enumerate(result) if isinstance(o, dict) and o.get(key) == item[key]]
        if item.get("$patch") == "delete":
            result = [o for i, o in enumerate(result) if i not in positions]
        elif positions:
            result[positions[0]] = _merge_map(result[positions[0]], item, type_.element)
        else:
            result.append(_merge_map({}, item, type_.element))
    return _order_items(result, patch if order is None else order, key, old)


def _order_items(items: list[object], order: list[object], key: str | None, old: list[object]) -> list[object]:
    """Sort `items` so that those listed in `order` follow that order, and the rest keep their order from `old`.

    The two groups are interleaved as in Kubernetes' mergeSortedSlice: an unlisted item goes first only if it came
    before the next listed item in `old`. As a result, new items come before items that the patch does not mention.
    """

    def identity(item: object) -> object:
        return item.get(key) if key and isinstance(item, dict) else item

    patch_order = [identity(item) for item in order]
    old_order = [identity(item) for item in old]
    # items can share a key, such as a Service's TCP and UDP ports with the same number
    ordered_items = [item for item in items if identity(item) in patch_order]
    ordered_items.sort(key=lambda item: patch_order.index(identity(item)))
    other_items = [item for item in items if identity(item) not in patch_order]
    result = []
    while other_items and ordered_items:
        other_identity = identity(other_items[0])
        ordered_identity = identity(ordered_items[0])
        other_is_first = (
            other_identity in old_order
            and ordered_identity in old_order
            and old_order.index(other_identity) < old_order.index(ordered_identity)
        )
        result.append((other_items if other_is_first else ordered_items).pop(0))
    return result + other_items + ordered_items


def _without_directives(value: object) -> object:
    """Return a copy of `value` with all patch directives removed."""
    if isinstance(value, dict):
        return {k: _without_directives(v) for k, v in value.items() if not k.startswith("$")}
    return [_without_directives(v) for v in value] if isinstance(value, list) else value
