"""Keep a released import path working. The code is in `explorer.contracts`."""

from bevel_tui.explorer.contracts import ShowRun

__all__ = ["ShowRun"]
