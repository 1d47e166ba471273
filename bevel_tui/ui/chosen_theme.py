"""The theme that the user has chosen in the palette.

It is kept in the state directory, because the settings file belongs to the user. The later choice wins: the record names
the setting that it has replaced, and no longer counts after the user has changed that setting.
"""

from __future__ import annotations

import json
from contextlib import suppress

from bevel_tui import locations
from bevel_tui.records.text.bounded_parsers import load_json
from bevel_tui.records.text.text_files import MIB, read_text

_RECORD = "theme.json"


def read_theme(setting: str | None) -> str | None:
    """The theme of the palette. None if the user has chosen none since `setting` was set."""
    with suppress(OSError, ValueError, KeyError, TypeError):
        record = load_json(read_text(locations.state() / _RECORD, MIB))
        if record["replaces"] == setting:
            return str(record["theme"])
    return None


def save_theme(theme: str, setting: str | None) -> None:
    """Keep a theme for later sessions. Raises OSError."""
    path = locations.state() / _RECORD
    path.parent.mkdir(mode=0o700, parents=True, exist_ok=True)
    path.write_text(json.dumps({"theme": theme, "replaces": setting}) + "\n", encoding="utf-8")
