"""Helpers for JSON trees whose leaves may be placeholders, such as a release's values."""

from __future__ import annotations

from collections.abc import Callable, Mapping
from typing import Any


def map_leaves(tree: object, change: Callable[[object], object]) -> Any:
    """Return a copy of the tree as plain dicts and lists, with `change` applied to every leaf."""
    if isinstance(tree, Mapping):
        return {key: map_leaves(value, change) for key, value in tree.items()}
    if isinstance(tree, list | tuple):
        return [map_leaves(value, change) for value in tree]
    return change(tree)
