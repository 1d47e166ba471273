"""Decodes documents according to the schema of their kind, checking for unknown fields and wrong types.

Kubernetes decodes documents into Go structs, so a wrong type always results in a 400. `fieldValidation` determines
whether an unknown field is dropped (Ignore), causes a warning (Warn) or is rejected (Strict).
"""

from __future__ import annotations

import base64
import json
import re
from typing import Any

from bevel_tui.records.objects import MutableObject
from bevel_tui.sandbox.apiserver.errors import ApiRefusal, bad_request
from bevel_tui.sandbox.apiserver.schema import Type
from bevel_tui.text.quantities import BINARY, DECIMAL, FACTORS, QUANTITY, quantity

_QUANTITY = re.compile(r"([+-]?[0-9.]+)([eEinumkKMGTP]*[-+]?[0-9]*)")
_SCALARS: dict[str, tuple[type, ...]] = {
    "string": (str,),
    "integer": (int,),
    "number": (int, float),
    "boolean": (bool,),
    "int-or-string": (str, int, float),
    "quantity": (str, int, float),
}
_GO = {"string": "string", "integer": "int32", "number": "float64", "boolean": "bool", "quantity": "resource.Quantity"}
_JSON = {str: "string", bool: "bool", int: "number", float: "number", dict: "object", list: "array"}


def loads(text: bytes | str, duplicates: list[str]) -> object:
    """Parse JSON, and append the path of every duplicate key to `duplicates`. The last value for a key wins."""
    duplicates_by_id: dict[int, list[str]] = {}
    kept_objects: list[object] = []  # keep these objects alive, so that their id() is not reused

    def build_object(key_value_pairs: list[tuple[str, object]]) -> dict[str, object]:
        result = dict(key_value_pairs)
        if len(result) != len(key_value_pairs):
            names = [key for key, _ in key_value_pairs]
            duplicates_by_id[id(result)] = [key for n, key in enumerate(names) if key in names[:n]]
            kept_objects.append(result)
        return result

    def walk(value: object, path: str) -> None:
        if isinstance(value, dict):
            duplicates.extend(f"{path}{key}" for key in duplicates_by_id.get(id(value), ()))
            for key, item in value.items():
                walk(item, f"{path}{key}.")
        elif isinstance(value, list):
            for n, item in enumerate(value):
                walk(item, f"{path[:-1]}[{n}].")

    document = json.loads(text, object_pairs_hook=build_object)
    if duplicates_by_id:
        walk(document, "")
    return document


def conform_object(
    obj: MutableObject, type_: Type, kind: str, version: str, *, custom: bool = False
) -> tuple[MutableObject, list[str]]:
    """Return the object without its unknown fields, and the paths of those fields (such as ``spec.foo``).

    Raise ApiRefusal(400) if a value has the wrong type. `custom` objects are exempt, because Kubernetes decodes them as
    unstructured data and rejects wrong types later, during validation.
    """
    unknown: list[str] = []
    try:
        if custom:
            return _prune_value(obj, type_, "", unknown), unknown
        return _conform_value(obj, type_, "", unknown), unknown
    except TypeError as error:
        if isinstance(error, WrongTypeError):
            error.struct = error.struct or kind
        message = f'{kind} in version "{version}" cannot be handled as a {kind}: {error}'
        raise bad_request(message) from None


def check_fields(mode: str, unknown: list[str], duplicates: list[str], kind: str, version: str) -> list[str]:
    """Return warnings about unknown and duplicate fields, or raise ApiRefusal(400) for them in Strict mode."""
    errors = [f'unknown field "{name}"' for name in unknown] + [f'duplicate field "{name}"' for name in duplicates]
    if not errors or mode == "Ignore":
        return []
    if mode == "Strict":
        error_list = ", ".join(errors)
        message = f'{kind} in version "{version}" cannot be handled as a {kind}: strict decoding error: {error_list}'
        raise bad_request(message)
    return errors


def parse_field_validation(query: str | None) -> str:
    """Parse the fieldValidation parameter, which defaults to Warn. Raise ApiRefusal(422) for an unknown value."""
    mode = query or "Warn"
    if mode not in {"Ignore", "Warn", "Strict"}:
        raise ApiRefusal(
            422, f'fieldValidation: Unsupported value: "{mode}": supported values: "Ignore", "Strict", "Warn"'
        )
    return mode


class WrongTypeError(TypeError):
    """A value has the wrong type. Like Go's decoder, the message names the innermost struct and the path to the field."""

    def __init__(self, value: object, expected_type: str) -> None:
        self.json_type = _JSON.get(type(value), type(value).__name__)
        self.expected_type = expected_type
        self.struct = ""
        self.members: list[str] = []

    def add_parent(self, struct: str, member: str) -> None:
        """Prepend an enclosing field to the path. Doing this while unwinding keeps valid documents cheap to decode."""
        self.struct = self.struct or struct
        self.members.insert(0, member)

    def __str__(self) -> str:
        field_path = ".".join((self.struct, *self.members))
        return f"json: cannot unmarshal {self.json_type} into Go struct field {field_path} of type {self.expected_type}"


def find_schema_errors(value: object, type_: Type, path: str = "") -> list[str]:
    """Return the schema errors in an applied value, worded as in structured-merge-diff."""
    if value is None:
        return []
    reasons: list[str] = []
    match type_.shape:
        case "struct" | "map":
            if not isinstance(value, dict):
                return [f"{path}: expected map, got {_format_value(value)}"]
            for key, item in value.items():
                if type_.shape == "struct" and type_.field(key) is None and not type_.open:
                    reasons.append(f"{path}.{key}: field not declared in schema")
                else:
                    reasons += find_schema_errors(item, type_.child(key), f"{path}.{key}")
        case "list":
            if not isinstance(value, list):
                return [f"{path}: expected list, got {_format_value(value)}"]
            for n, item in enumerate(value):
                key = type_.key_of(item) if type_.list_type == "map" else None
                field_path = f"[{n}]"
                if key is not None:
                    field_path = (
                        "[" + ",".join(f"{k}={json.dumps(v)}" for k, v in zip(type_.keys, key, strict=True)) + "]"
                    )
                reasons += find_schema_errors(item, type_.element, path + field_path)
        case "string" if not isinstance(value, str):
            reasons.append(f"{path}: expected string, got {_format_value(value)}")
        case "integer" | "number" if isinstance(value, bool) or not isinstance(value, int | float):
            reasons.append(f"{path}: expected numeric (int or float), got {_format_value(value)}")
        case "boolean" if not isinstance(value, bool):
            reasons.append(f"{path}: expected boolean, got {_format_value(value)}")
    return reasons


def _format_value(value: object) -> str:
    value_text = json.dumps(value) if isinstance(value, bool | int | float | str) else "..."
    return f"&value.valueUnstructured{{Value:{value_text}}}"


def _normalize_base64(text: str) -> str:
    """Strip line breaks from base64 text, as Go's decoder does. Raise TypeError if it is not valid base64."""
    joined = text.replace("\r", "").replace("\n", "")
    try:
        base64.b64decode(joined, validate=True)
        return joined
    except ValueError:
        error_offset = next(
            (n for n, c in enumerate(text) if not (c.isascii() and (c.isalnum() or c in "+/=\r\n"))), len(text) // 4 * 4
        )
        raise TypeError(f"illegal base64 data at input byte {error_offset}") from None


def _conform_value(value: object, type_: Type, path: str, unknown: list[str]) -> Any:
    match type_.shape:
        case "string" if isinstance(value, str):
            return _normalize_base64(value) if type_.is_base64 else value
        case "struct":
            if not isinstance(value, dict):
                raise WrongTypeError(value, type_.title.rpartition(".")[2] or "object")
            return _conform_struct(value, type_, path, unknown)
        case "map":
            if not isinstance(value, dict):
                raise WrongTypeError(value, "map")
            element = type_.element
            # a null entry gets the zero value, and is kept only in a map of strings (a null label becomes "")
            zero = "" if element.shape == "string" else None
            items = {k: (zero if v is None else v) for k, v in value.items()}
            return {k: _conform_value(v, element, f"{path}.{k}", unknown) for k, v in items.items() if v is not None}
        case "list":
            if not isinstance(value, list):
                raise WrongTypeError(value, "[]" + type_.element.title.rpartition(".")[2])
            element = type_.element
            return [_conform_value(v, element, f"{path}[{n}]", unknown) for n, v in enumerate(value) if v is not None]
        case "any":
            return value
    return _conform_scalar(value, type_)


def _conform_struct(value: dict[str, object], type_: Type, path: str, unknown: list[str]) -> dict[str, object]:
    out = {}
    for key, item in value.items():
        field_path = f"{path}.{key}" if path else key
        field = type_.field(key)
        if field is None:
            if type_.open:
                out[key] = item
            else:
                unknown.append(field_path)
        elif item is not None:
            try:
                conformed_item = _conform_value(item, field, field_path, unknown)
            except WrongTypeError as error:
                error.add_parent(type_.title.rpartition(".")[2], key)
                raise
            if conformed_item or key not in type_.omits:
                out[key] = conformed_item
    return out


def _conform_scalar(value: object, type_: Type) -> object:
    shape = type_.shape
    # in Python, a bool is an int
    if not isinstance(value, _SCALARS[shape]) or (isinstance(value, bool) and shape != "boolean"):
        raise WrongTypeError(value, _GO.get(shape, "intstr.IntOrString"))
    if shape == "quantity":
        if not _QUANTITY.fullmatch(str(value)):
            raise TypeError(f"quantities must match the regular expression '^{_QUANTITY.pattern}$'")
        return canonical(value)
    return value


def _prune_value(value: object, type_: Type, path: str, unknown: list[str]) -> Any:
    """Prune the fields that a custom resource's schema does not describe.

    Its metadata is decoded as for any other kind.
    """
    if type_.shape == "struct" and isinstance(value, dict):
        out = {}
        for key, item in value.items():
            field_path = f"{path}.{key}" if path else key
            field = type_.field(key)
            if field_path == "metadata" and field is not None:
                try:
                    out[key] = _conform_value(item, field, field_path, unknown)
                except WrongTypeError as error:
                    error.add_parent("ObjectMeta", key)
                    raise
            elif field is not None:
                out[key] = _prune_value(item, field, field_path, unknown)
            elif type_.open:
                out[key] = item
            else:
                unknown.append(field_path)
        return out
    if type_.shape == "map" and isinstance(value, dict):
        return {k: _prune_value(v, type_.element, f"{path}.{k}", unknown) for k, v in value.items()}
    if type_.shape == "list" and isinstance(value, list):
        return [_prune_value(v, type_.element, f"{path}[{n}]", unknown) for n, v in enumerate(value)]
    return value


def canonical(text: object) -> str:
    """Return a quantity in canonical form, using the largest suffix (binary or decimal) that gives a whole number.

    For example, ``0.5`` becomes ``500m`` and ``1024Mi`` becomes ``1Gi``. Decimal exponents (``1e3``) are left
    unchanged.
    """
    quantity_match = QUANTITY.fullmatch(str(text))
    if not quantity_match or quantity_match[2]:
        return str(text)
    value = quantity(text)
    if not value:
        return "0"
    suffixes = BINARY if (quantity_match[3] or "").endswith("i") and abs(value) >= 1024 else DECIMAL
    for suffix in reversed(suffixes):
        scaled = value / FACTORS[suffix]
        if scaled == scaled.to_integral_value():
            return f"{int(scaled)}{suffix}"
    return str(text)
