"""Import `Occasion` from `definition.changes`."""

from bevel_tui.platforms.common.definition.changes import Occasion

__all__ = ["Occasion"]
