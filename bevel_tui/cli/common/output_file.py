"""A text that a command writes to a file of the user's choice, or to standard output."""

from __future__ import annotations

import json
from pathlib import Path

import click

from bevel_tui.cli.common.options import chosen_format
from bevel_tui.records.errors import BevelError, Code
from bevel_tui.records.text.text_files import replace_file


def must_be_new(path: Path | None, *, force: bool) -> None:
    """Raises BevelError(USAGE) for a file that exists and may not be overwritten: call it before any work begins."""
    if path is not None and path.exists() and not force:
        raise BevelError(
            Code.USAGE, f"{path} exists", remedy="Choose another file, or add --force to overwrite the existing file."
        )


def write_preset(text: str, path: Path | None) -> None:
    """Write a preset, as JSON after `-o json`. Raises BevelError(USAGE)."""
    if chosen_format() == "json":
        import yaml

        text = json.dumps(yaml.safe_load(text), indent=2, ensure_ascii=False) + "\n"
    write_output(text, path)


def write_output(text: str, path: Path | None) -> None:
    """Write to `path`, or to standard output without one. Raises BevelError(USAGE)."""
    if path is None:
        click.echo(text, nl=False)
        return
    try:
        replace_file(path, text)
    except OSError as error:
        raise BevelError(
            Code.USAGE, f"{path} cannot be written: {error.strerror}", remedy="Name another file."
        ) from None
