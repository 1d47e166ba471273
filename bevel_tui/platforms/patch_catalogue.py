"""All patches, from the folder ``patches`` of each platform. No list names them, so none can be forgotten."""

from __future__ import annotations

from collections.abc import Mapping
from functools import cache
from importlib import import_module
from pathlib import Path

from bevel_tui.records.patches import Patch


@cache
def load_patches() -> Mapping[str, Patch]:
    """Return all patches by the names that release steps use."""
    patches: dict[str, Patch] = {}
    for path in sorted(Path(__file__).parent.glob("*/patches/[a-z]*.py")):
        module = import_module(f"{__package__}.{path.parts[-3]}.patches.{path.stem}")
        for patch in vars(module).values():
            if isinstance(patch, Patch) and patches.setdefault(patch.name, patch) is not patch:
                raise ValueError(f"two patches have the name {patch.name}")
    return patches
