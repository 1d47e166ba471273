"""The user's settings, as defaults of options and for the screens. Their model is only imported if the file exists."""

from __future__ import annotations

import os
from collections.abc import Iterator, Mapping
from typing import Any

import click

from bevel_tui.cli.common.command_names import COMMANDS
from bevel_tui.cli.common.options import Duration
from bevel_tui.records.errors import BevelError

#: options that the settings file can set (`bevel_tui.settings.Settings`)
SETTABLE = frozenset({"kubeconfig", "charts", "gateway_charts", "timeout", "color"})


class SettingsDefaults(Mapping[str, object]):
    """Reads defaults from the settings file, for options that neither a flag nor the environment sets.

    The file is read when the first value is needed, so that `--version` never reads it. An invalid file gives no
    values; `require_valid_settings` reports it, so that `--help` always works.
    """

    def __init__(self, found: tuple[dict[str, object], BevelError | None] | None = None) -> None:
        self._found = found
        #: the reason why the file is invalid
        self.problem: BevelError | None = None

    def __getitem__(self, name: str) -> object:
        if name not in SETTABLE:
            raise KeyError(name)
        self._found = self._found or _load_settings()
        values, self.problem = self._found
        return values[name]

    def __iter__(self) -> Iterator[str]:
        return iter(self._found[0] if self._found else ())

    def __len__(self) -> int:
        return 1  # click treats an empty mapping as none

    def get(self, name: str, default: Any = None) -> Any:
        """A setting. A subcommand asks for its part by name and gets the same object."""
        return SettingsDefaults(self._found) if name in (*COMMANDS, "invoke", "query") else super().get(name, default)


def _read_file() -> dict[str, Any]:
    from bevel_tui import locations

    if not locations.settings_file().exists():
        return {}
    from bevel_tui.settings import load

    return load().model_dump(exclude_none=True)


def _load_settings() -> tuple[dict[str, object], BevelError | None]:
    """The settings, or the reason why the file is invalid."""
    try:
        return _read_file(), None
    except BevelError as error:
        return {}, error


def require_valid_settings(ctx: click.Context) -> None:
    """Raises BevelError if a value was needed and the file is invalid."""
    if isinstance(ctx.default_map, SettingsDefaults) and ctx.default_map.problem is not None:
        raise ctx.default_map.problem


def read_appearance() -> dict[str, Any]:
    """Return the theme and the keymap, as arguments of an application. Raises BevelError for an invalid file."""
    return {name: value for name, value in _read_file().items() if name in ("theme", "keymap")}


def read_run_settings() -> dict[str, Any]:
    """Return the fields of `RunOptions` that the environment or the settings file sets. Raises click's usage error.

    It is for the runs that screens and prompts start, because their commands have no options that click could fill in.
    """
    in_file = SettingsDefaults()
    settings = {}
    for name in ("charts", "gateway_charts", "timeout"):
        value = os.environ.get(f"BEVEL_TUI_{name.upper()}") or in_file.get(name)
        if value:
            settings[name] = Duration().convert(value, None, None) if name == "timeout" else value
    return settings
