"""Builds the responses for `kubectl get`: a metav1.Table with each kind's columns, or PartialObjectMetadata."""

from __future__ import annotations

import re
from collections.abc import Iterable

from bevel_tui.records.objects import MutableObject
from bevel_tui.sandbox.apiserver.columns import AGE, COLUMNS, NAME, Cell, Column, age_cell, storage_class
from bevel_tui.sandbox.apiserver.kinds import Kind


def build_table(
    kind: Kind, objects: Iterable[MutableObject], meta: dict[str, object], include: str, *, headers: bool = True
) -> MutableObject:
    """Build a Table of objects. `include` is the value of the includeObject parameter (Metadata, Object or None)."""
    columns = columns_of(kind)
    rows = []
    for obj in objects:
        row: MutableObject = {"cells": [_read_cell(c.cell, obj) for c in columns]}
        if include != "None":
            row["object"] = obj if include == "Object" else partial_metadata(obj)
        rows.append(row)
    definitions = [
        {
            "name": c.name,
            "type": c.type,
            "format": "name" if c.name == "Name" else "",
            "description": "",
            "priority": 1 if c.wide else 0,
        }
        for c in columns
    ]
    return {
        "kind": "Table",
        "apiVersion": "meta.k8s.io/v1",
        "metadata": meta,
        "columnDefinitions": definitions if headers else None,
        "rows": rows,
    }


def partial_metadata(obj: MutableObject) -> MutableObject:
    """Return an object's metadata as a PartialObjectMetadata."""
    return {"kind": "PartialObjectMetadata", "apiVersion": "meta.k8s.io/v1", "metadata": obj["metadata"]}


def columns_of(kind: Kind) -> list[Column]:
    """Return a kind's built-in columns or its CRD's printer columns, falling back to name and age."""
    if kind.custom:
        own_columns = [
            Column(c["name"], _json_path_cell(c.get("jsonPath", "")), c.get("type", "string"), bool(c.get("priority")))
            for c in kind.columns
        ]
        other_columns = [c for c in own_columns if c.name.lower() != "name"] if own_columns else [AGE]
        dates = [c._replace(cell=age_cell(c.cell)) if c.type == "date" else c for c in other_columns]
        return [NAME, *dates]
    if kind.resource == "events":  # omit the Name column, because event names are not informative
        return COLUMNS["events"]
    name = NAME._replace(cell=storage_class) if kind.plural == "storageclasses" else NAME
    return [name, *COLUMNS.get(kind.resource, [AGE])]


def _read_cell(cell: Cell, obj: MutableObject) -> object:
    try:
        value = cell(obj)
    except (KeyError, IndexError, TypeError, AttributeError, ValueError):
        value = None
    return "<none>" if value is None or value == "" else value


def _json_path_cell(json_path: str) -> Cell:
    """Return a cell function that evaluates a JSONPath expression.

    Only the subset that printer columns commonly use is supported: ``.a.b[0].c`` and ``[?(@.type=="Ready")]``.
    """
    parts = re.findall(r"\.([\w-]+|\*)|\[(\d+|\*)\]|\[\?\(@\.(\w+)\s*==\s*[\"']([^\"']*)[\"']\)\]", json_path)

    def cell(obj: MutableObject) -> object:
        nodes: list[object] = [obj]
        for member, index, key, value in parts:
            next_nodes: list[object] = []
            for node in nodes:
                if key and isinstance(node, list):
                    next_nodes += [i for i in node if isinstance(i, dict) and i.get(key) == value]
                elif index and isinstance(node, list):
                    next_nodes += node if index == "*" else node[int(index) : int(index) + 1]
                elif member and isinstance(node, dict) and member in node:
                    next_nodes.append(node[member])
            nodes = next_nodes
        return nodes[0] if nodes else None

    return cell
