"""The external-dns program and its chart. No package provides them, so whoever runs the tests names a folder with both."""

from __future__ import annotations

import os
from pathlib import Path

INSTALL_HINT = "set BEVEL_TUI_EXTERNAL_DNS to a folder with the program external-dns (0.21.0) and its unpacked chart in chart/ (1.21.1)"


def find() -> Path | None:
    """The program, or None."""
    return _find_in_folder("external-dns")


def chart() -> Path | None:
    """The folder of the chart that installs it, or None."""
    return _find_in_folder("chart")


def _find_in_folder(name: str) -> Path | None:
    folder = os.environ.get("BEVEL_TUI_EXTERNAL_DNS")
    return Path(folder, name) if folder and Path(folder, name).exists() else None
