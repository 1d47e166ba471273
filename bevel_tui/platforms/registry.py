"""The registry of supported platforms, loaded from the folders in `folders.FOLDERS`."""

from __future__ import annotations

import sys
from importlib import import_module
from typing import TYPE_CHECKING, cast

from bevel_tui.platforms import folders

if TYPE_CHECKING:
    from bevel_tui.platforms.common.definition.planner import NodeKeys
    from bevel_tui.platforms.common.log_pattern import LogPattern
    from bevel_tui.platforms.common.platform import Platform

PLATFORMS = cast("dict[str, Platform]", folders.RECORDS)


def platform(name: str) -> Platform:
    """Return a platform's definition. Raises KeyError if the platform is unknown."""
    return PLATFORMS[name]


def list_used_first() -> list[Platform]:
    """Return all platforms, starting with those whose planner is already imported.

    Searching for a chart or patch in this order avoids importing other platforms.
    """
    return sorted(PLATFORMS.values(), key=lambda record: record.modules["planner"] not in sys.modules)


def node_keys(kind: str) -> NodeKeys:
    """Return the module that generates keys of the given kind. Raises KeyError if the kind is unknown."""
    for record in PLATFORMS.values():
        if "keys" in record.modules:
            module = cast("NodeKeys", import_module(record.modules["keys"]))
            if kind == module.KIND:
                return module
    raise KeyError(kind)


def log_patterns() -> tuple[LogPattern, ...]:
    """Return the log patterns of all platforms, because a pod does not reveal which platform it belongs to."""
    return tuple(pattern for record in PLATFORMS.values() for pattern in record.log_patterns())
