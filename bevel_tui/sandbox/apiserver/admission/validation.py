"""Validates names, labels, required fields and immutable fields, and rejects invalid objects with a 422.

Only the rules that charts and users often break are implemented. Custom resources are validated against the schema in
their CRD. All messages match those of the real server.
"""

from __future__ import annotations

import json
import re
from collections.abc import Mapping
from typing import Any

from bevel_tui.records.objects import MutableObject, Pod
from bevel_tui.sandbox.apiserver.admission.immutable_fields import find_forbidden_changes
from bevel_tui.sandbox.apiserver.admission.object_names import check_metadata
from bevel_tui.sandbox.apiserver.admission.required_fields import check_body
from bevel_tui.sandbox.apiserver.errors import Cause, invalid, invalid_value, required, too_long, unsupported
from bevel_tui.sandbox.apiserver.kinds import Kind

_TYPES: dict[str, tuple[type, ...]] = {
    "string": (str,),
    "integer": (int,),
    "number": (int, float),
    "boolean": (bool,),
    "object": (dict,),
    "array": (list,),
}


def find_problems(value: object, schema: dict[str, Any], path: str = "") -> list[Cause]:
    """Validate a value against a schema and return the errors. `path` is its field path, empty for the root object."""
    if value is None and schema.get("nullable"):
        return []
    if schema.get("x-kubernetes-int-or-string"):
        if isinstance(value, str | int) and not isinstance(value, bool):
            return []
        return [_build_type_cause(path, value, "integer,string")]
    kind = schema.get("type")
    if kind in _TYPES and not _has_type(value, kind):
        return [_build_type_cause(path, value, kind)]
    causes: list[Cause] = []
    if schema.get("enum") and value not in schema["enum"]:
        causes.append(unsupported(path, value, [str(e) for e in schema["enum"]]))
    match value:
        case dict():
            causes += _check_properties(value, schema, path)
        case list():
            causes += _check_length(path, value, schema, "Items")
            items = schema.get("items")
            if isinstance(items, dict):
                causes += [c for n, item in enumerate(value) for c in find_problems(item, items, f"{path}[{n}]")]
        case str():
            causes += _check_length(path, value, schema, "Length")
            if schema.get("pattern") and not _matches_pattern(schema["pattern"], value):
                causes.append(invalid_value(path, value, f"{path} in body should match '{schema['pattern']}'"))
        case int() | float() if not isinstance(value, bool):
            causes += _check_range(path, value, schema)
    return causes


def _check_range(path: str, value: float, schema: Mapping[str, float]) -> list[Cause]:
    causes = []
    if "minimum" in schema and value < schema["minimum"]:
        causes.append(
            invalid_value(path, value, f"{path} in body should be greater than or equal to {schema['minimum']}")
        )
    if "maximum" in schema and value > schema["maximum"]:
        causes.append(invalid_value(path, value, f"{path} in body should be less than or equal to {schema['maximum']}"))
    return causes


def _check_properties(value: dict[str, object], schema: dict[str, Any], path: str) -> list[Cause]:
    causes = []
    prefix = f"{path}." if path else ""
    for name in schema.get("required") or ():
        if name not in value:
            causes.append(required(f"{prefix}{name}"))
    properties = schema.get("properties") or {}
    additional_schema = schema.get("additionalProperties")
    for name, item in value.items():
        if not path and name in {"metadata", "apiVersion", "kind"}:
            continue
        item_schema = properties.get(name, additional_schema)
        if isinstance(item_schema, dict):
            causes += find_problems(item, item_schema, f"{prefix}{name}")
    return causes


def _has_type(value: object, kind: str) -> bool:
    if isinstance(value, bool):
        return kind == "boolean"
    if kind == "integer" and isinstance(value, float):
        return value.is_integer()
    return isinstance(value, _TYPES[kind])


def _build_type_cause(path: str, value: object, kind: str) -> Cause:
    type_name = next((name for name, types in _TYPES.items() if isinstance(value, types)), "null")
    if isinstance(value, bool):
        type_name = "boolean"
    cause = invalid_value(path, type_name, f'{path} in body must be of type {kind}: "{type_name}"')
    return Cause("FieldValueTypeInvalid", cause.message, cause.field)


def _check_length(path: str, value: str | list[object], schema: dict[str, Any], measure: str) -> list[Cause]:
    low = schema.get(f"min{measure}")
    high = schema.get(f"max{measure}")
    noun = "chars long" if measure == "Length" else "items"
    if low is not None and len(value) < low:
        value_text = value if isinstance(value, str) else json.dumps(value)
        return [invalid_value(path, value_text, f"{path} in body should be at least {low} {noun}")]
    if high is not None and len(value) > high:
        return [too_long(path, f"{high} {noun}")]
    return []


def _matches_pattern(pattern: str, value: str) -> bool:
    try:
        return re.search(pattern, value) is not None
    except re.error:  # RE2 supports syntax that Python does not
        return True


def check_object(kind: Kind, obj: MutableObject, old: MutableObject | None) -> None:
    """Raise ApiRefusal(422), listing every cause, if `obj` is invalid or changes an immutable field of `old`."""
    causes = check_metadata(kind, obj["metadata"])
    causes += find_problems(obj, kind.type.raw) if kind.custom else check_body(kind, obj)
    if old is not None:
        causes += find_forbidden_changes(kind.resource, old, obj)
    if causes:
        raise invalid(kind.kind, kind.group, obj["metadata"].get("name", ""), causes)


def check_status(kind: Kind, old: MutableObject, new: MutableObject) -> None:
    """Raise ApiRefusal(422) if an update changes an immutable status field."""
    if kind.resource == "pods":
        old_class, new_class = (Pod(pod).status.get("qosClass") for pod in (old, new))
        if old_class != new_class:
            cause = invalid_value("status.qosClass", new_class or "", "field is immutable")
            raise invalid(kind.kind, kind.group, new["metadata"]["name"], [cause])
