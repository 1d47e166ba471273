"""The dialog with checks, for the dashboard."""

from bevel_tui.ui.deployment.check_screen import CheckScreen

__all__ = ["CheckScreen"]
