"""The user's settings for the runs that screens and prompts start. Their commands have no options that click could fill in."""

from __future__ import annotations

import os
from typing import Any

from bevel_tui.cli.common.options import Duration, SettingsDefaults


def read_run_settings() -> dict[str, Any]:
    """Return the fields of `RunOptions` that the environment or the settings file sets. Raises click's usage error."""
    in_file = SettingsDefaults()
    settings = {}
    for name in ("charts", "gateway_charts", "timeout"):
        if value := os.environ.get(f"BEVEL_TUI_{name.upper()}") or in_file.get(name):
            settings[name] = Duration().convert(value, None, None) if name == "timeout" else value
    return settings
