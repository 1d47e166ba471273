"""Trees of JSON whose leaves may be placeholders, such as the values of a release."""

from __future__ import annotations

from collections.abc import Callable, Mapping
from typing import Any


def map_leaves(tree: object, change: Callable[[object], object]) -> Any:
    """Return a copy of plain dicts and lists, with each other value replaced by the result of `change`."""
    if isinstance(tree, Mapping):
        return {key: map_leaves(value, change) for key, value in tree.items()}
    if isinstance(tree, list | tuple):
        return [map_leaves(value, change) for value in tree]
    return change(tree)
