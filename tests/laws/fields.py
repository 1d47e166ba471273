"""The fields of a preset, read from its schema, so that a new field gets its tests without being listed."""

from __future__ import annotations

from dataclasses import dataclass

from bevel_tui.network.schema import schema

ROOT = schema()


@dataclass(frozen=True)
class Field:
    """`name` is ``Model.key``. `path` is the first place of the model in a preset, and `platform` the ledger that it needs."""

    name: str
    path: tuple
    branches: tuple
    platform: str | None


def list_branches(node):
    union = node.get("anyOf") or node.get("oneOf")
    if union:
        return [branch for part in union if part.get("type") != "null" for branch in list_branches(part)]
    if "$ref" in node:
        name = node["$ref"].rpartition("/")[2]
        return [{**ROOT["$defs"][name], "model": name}]
    return [node]


def list_fields(is_skipped=lambda model: False):
    """Each field of each model once. The entries of a list or a map follow as ``Model.key[]``."""
    fields, seen = [], set()

    def visit(name, path, node, platform):
        branches = [branch for branch in list_branches(node) if not is_skipped(branch.get("model"))]
        if path and branches:
            fields.append(Field(name, path, tuple(branches), platform))
        for branch in branches:
            if isinstance(branch.get("items"), dict):
                visit(f"{name}[]", (*path, 0), branch["items"], platform)
            if isinstance(branch.get("additionalProperties"), dict):
                key = branch.get("propertyNames", {}).get("enum", ["key"])[0]
                visit(f"{name}[]", (*path, key), branch["additionalProperties"], platform)
            if "model" in branch and branch["model"] not in seen:
                seen.add(branch["model"])
                own_platform = branch["properties"]["type"]["const"] if path == ("platform",) else platform
                for key, child in branch["properties"].items():
                    visit(f"{branch['model']}.{key}", (*path, key), child, own_platform)

    visit("", (), {**ROOT, "model": "Network"}, None)
    return fields


def name_fields(path, platform):
    """The names of the fields on a dotted path, such as ``organizations.0.subject``."""
    names, branches = [], [{**ROOT, "model": "Network"}]
    for key in path.split("."):
        branch = next(b for b in branches if b.get("properties", {}).get("type", {}).get("const", platform) == platform)
        if key in branch.get("properties", {}):
            names.append(f"{branch['model']}.{key}")
        child = branch.get("properties", {}).get(key) or branch.get("items") or branch.get("additionalProperties")
        if not isinstance(child, dict):
            break
        branches = list_branches(child)
    return names
