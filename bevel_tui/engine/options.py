"""Legacy import path for `RunOptions`, kept for backward compatibility."""

from bevel_tui.clusters.options import RunOptions

__all__ = ["RunOptions"]
