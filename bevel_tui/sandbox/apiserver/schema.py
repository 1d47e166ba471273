"""Object schemas, which describe fields, their types, and how lists and maps are merged.

Types are compiled on first use from the Kubernetes OpenAPI document (data/kubernetes-1.34.json; see
tools/kubernetes_api.py) and from the schemas in CustomResourceDefinitions. They are used for patches, field ownership,
strict validation and `/openapi/v3`.
"""

from __future__ import annotations

import json
from functools import cache
from importlib.resources import files
from typing import Any, Literal

Shape = Literal["struct", "map", "list", "string", "integer", "number", "boolean", "quantity", "int-or-string", "any"]


class Type:
    """A compiled schema type. `shape` determines which of the other attributes apply:

    - struct: `field(name)`, `names`, `required`, `open` (unknown fields are preserved), `omits` (fields that are
      omitted when they have the zero value) and `always` (fields that Go always writes)
    - string: `is_base64`
    - map: `element`
    - list: `element`, `list_type` (atomic, set or map) and `keys`

    Server-side apply replaces an `atomic` value as a whole. `merge_key` and `merges` are used by strategic merge
    patches. `default` is None if there is no default.
    """

    __slots__ = (
        "_element",
        "_fields",
        "_raw",
        "_resolve",
        "always",
        "atomic",
        "default",
        "is_base64",
        "keys",
        "list_type",
        "merge_key",
        "merges",
        "names",
        "omits",
        "open",
        "required",
        "shape",
        "title",
    )

    def __init__(self, raw: dict[str, Any], resolve: dict[str, Any], title: str = "") -> None:
        self._resolve = resolve
        self.title = title
        decorations = raw
        while "$ref" in raw:
            self.title = raw["$ref"]
            raw = resolve[raw["$ref"]]
        self._raw = raw
        self.shape: Shape = _find_shape(raw, self.title)
        self.names: dict[str, Any] = raw.get("properties", {})
        self.required: tuple[str, ...] = tuple(raw.get("required", ()))
        self.omits = frozenset(raw.get("x-omit-zero", ()))
        self.always = frozenset(raw.get("x-always", ()))
        self.is_base64 = raw.get("format") == "byte"
        self.open = bool(raw.get("x-kubernetes-preserve-unknown-fields"))
        self.default = decorations.get("default", raw.get("default"))
        self.list_type: str = decorations.get("x-kubernetes-list-type") or raw.get("x-kubernetes-list-type", "atomic")
        self.keys: tuple[str, ...] = tuple(
            decorations.get("x-kubernetes-list-map-keys") or raw.get("x-kubernetes-list-map-keys", ())
        )
        map_type = decorations.get("x-kubernetes-map-type") or raw.get("x-kubernetes-map-type")
        self.atomic = map_type == "atomic" or (self.shape == "list" and self.list_type == "atomic")
        strategy = decorations.get("x-kubernetes-patch-strategy") or ""
        self.merges = "merge" in strategy.split(",")
        self.merge_key: str | None = decorations.get("x-kubernetes-patch-merge-key")
        self._fields: dict[str, Type] = {}
        self._element: Type | None = None

    def field(self, name: str) -> Type | None:
        """Return the type of a struct field, or None if there is no such field."""
        field_type = self._fields.get(name)
        if field_type is None and name in self.names:
            field_type = self._fields[name] = Type(self.names[name], self._resolve, self.title)
        return field_type

    @property
    def raw(self) -> dict[str, Any]:
        """The schema from which this type was compiled, with the outermost reference resolved."""
        return self._raw

    @property
    def element(self) -> Type:
        """The type of a map's values or a list's items."""
        if self._element is None:
            raw = self._raw.get("items") if self.shape == "list" else self._raw.get("additionalProperties")
            self._element = Type(raw if isinstance(raw, dict) else {}, self._resolve, self.title)
        return self._element

    def child(self, name: str) -> Type:
        """Return the type of a struct field or map entry, or ANY if the schema does not describe it."""
        if self.shape == "struct":
            return self.field(name) or ANY
        return self.element if self.shape == "map" else ANY

    def key_of(self, item: object) -> tuple[object, ...] | None:
        """Return the key values of an item in a list of type map, or None if the item has none of the keys."""
        if not isinstance(item, dict):
            return None
        defaults = self.element
        values = []
        for key in self.keys:
            value = item.get(key)
            if value is None:
                field = defaults.field(key)
                value = field.default if field else None
            values.append(value)
        return None if all(value is None for value in values) else tuple(values)


def _find_shape(raw: dict[str, Any], title: str) -> Shape:
    if raw.get("x-kubernetes-int-or-string") or raw.get("format") == "int-or-string":
        return "int-or-string"
    if title == "api.resource.Quantity":
        return "quantity"
    kind = raw.get("type")
    if kind == "array":
        return "list"
    if raw.get("properties"):
        return "struct"
    if isinstance(raw.get("additionalProperties"), dict) and raw["additionalProperties"]:
        return "map"
    if kind in {"string", "integer", "number", "boolean"}:
        return kind  # type: ignore[no-any-return]
    return "any"


#: the type of values without a schema: as in server-side apply, maps are merged and lists are atomic
ANY = Type({}, {})


@cache
def document() -> dict[str, Any]:
    """Load the reduced Kubernetes API description, which has the keys ``groups``, ``kinds`` and ``schemas``."""
    text = files("bevel_tui.sandbox.apiserver").joinpath("data/kubernetes-1.34.json").read_bytes()
    loaded: dict[str, Any] = json.loads(text)
    return loaded


@cache
def builtin_type(group: str, version: str, kind: str) -> Type:
    """Return the type of a built-in Kubernetes kind. Raise KeyError if there is no such kind."""
    for g, v, k, name in document()["kinds"]:
        if (g, v, k) == (group, version, kind):
            return named_type(name)
    raise KeyError((group, version, kind))


@cache
def named_type(name: str) -> Type:
    """Look up a type by its name in the reduced API description, such as ``core.v1.PodSpec``."""
    return Type({"$ref": name}, document()["schemas"], name)


def custom_type(raw: dict[str, Any] | None) -> Type:
    """Build a custom resource's type from its version's ``openAPIV3Schema``. Pass None if it has no schema."""
    schemas = document()["schemas"]
    body = dict(raw or {})
    properties = dict(body.get("properties") or {})
    properties["apiVersion"] = properties["kind"] = {"type": "string"}
    properties["metadata"] = {"$ref": "apis.meta.v1.ObjectMeta"}
    body["type"] = "object"
    body["properties"] = properties
    if raw is None:
        body["x-kubernetes-preserve-unknown-fields"] = True
    return Type(body, schemas)
