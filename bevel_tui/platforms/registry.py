"""The platforms of this version, from the folders that `folders.FOLDERS` names."""

from __future__ import annotations

import sys
from importlib import import_module
from typing import TYPE_CHECKING, cast

from bevel_tui.platforms import folders

if TYPE_CHECKING:
    from bevel_tui.platforms.common.log_pattern import LogPattern
    from bevel_tui.platforms.common.module_protocols import NodeKeys
    from bevel_tui.platforms.common.platform import Platform

PLATFORMS = cast("dict[str, Platform]", folders.RECORDS)


def platform(name: str) -> Platform:
    """The record of a platform. Raises KeyError if this version does not know it."""
    return PLATFORMS[name]


def list_used_first() -> list[Platform]:
    """All platforms, first those whose planner is imported. A search for a chart or a patch then imports no other."""
    return sorted(PLATFORMS.values(), key=lambda record: record.modules["planner"] not in sys.modules)


def node_keys(kind: str) -> NodeKeys:
    """The module that creates keys of that kind. Raises KeyError for an unknown kind."""
    for record in PLATFORMS.values():
        if "keys" in record.modules:
            module = cast("NodeKeys", import_module(record.modules["keys"]))
            if kind == module.KIND:
                return module
    raise KeyError(kind)


def log_patterns() -> tuple[LogPattern, ...]:
    """The patterns of all platforms, because a pod does not show its platform."""
    return tuple(pattern for record in PLATFORMS.values() for pattern in record.log_patterns())
