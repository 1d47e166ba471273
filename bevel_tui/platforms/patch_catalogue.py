"""Discover chart patches in each platform's ``patches`` folder, so that there is no list to keep up to date."""

from __future__ import annotations

from functools import cache
from importlib import import_module
from pathlib import Path

from bevel_tui.charts.patches import Patch
from bevel_tui.platforms.folders import FOLDERS
from bevel_tui.platforms.registry import list_used_first

_ROOT = Path(__file__).parent
#: the patches loaded so far, keyed by the names that release steps use
_PATCHES: dict[str, Patch] = {}


def find_patch(name: str) -> Patch:
    """Look up a patch by name, importing as few platforms as possible. Raises KeyError if the name is unknown."""
    if name not in _PATCHES:
        for folder in _list_folders():
            _read_folder(folder)
            if name in _PATCHES:
                break
    return _PATCHES[name]


def load_patches() -> dict[str, Patch]:
    """Load and return all patches, keyed by name."""
    for folder in _list_folders():
        _read_folder(folder)
    return _PATCHES


def _list_folders() -> list[str]:
    """Return the platform folders to search for a patch, with the most likely ones first."""
    first, *others = (record.name.replace("-", "_") for record in list_used_first())
    shared = sorted(path.parent.name for path in _ROOT.glob("*/patches") if path.parent.name not in FOLDERS)
    return [first, *shared, *others]


@cache
def _read_folder(folder: str) -> None:
    for path in sorted((_ROOT / folder).glob("patches/[a-z]*.py")):
        module = import_module(f"{__package__}.{folder}.patches.{path.stem}")
        for patch in vars(module).values():
            if isinstance(patch, Patch) and _PATCHES.setdefault(patch.name, patch) is not patch:
                raise ValueError(f"two patches are named {patch.name}")
