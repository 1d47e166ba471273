"""Write a command's output to a file that the user chose, or to stdout."""

from __future__ import annotations

import json
from pathlib import Path

import click

from bevel_tui.cli.common.options import chosen_format
from bevel_tui.records.errors import BevelError, Code
from bevel_tui.text.text_files import replace_file


def require_new_file(path: Path | None, *, force: bool) -> None:
    """Raise BevelError(USAGE) if the file exists and `force` is not set. Call this before starting any work."""
    if path is not None and path.exists() and not force:
        raise BevelError(
            Code.USAGE,
            f"{path} already exists",
            remedy="Choose another file, or add --force to overwrite the existing file.",
        )


def write_preset(text: str, path: Path | None) -> None:
    """Write a preset, converting it to JSON if `-o json` was given. Raises BevelError(USAGE)."""
    if chosen_format() == "json":
        import yaml

        text = json.dumps(yaml.safe_load(text), indent=2, ensure_ascii=False) + "\n"
    write_output(text, path)


def write_output(text: str, path: Path | None) -> None:
    """Write `text` to `path`, or to stdout if `path` is None. Raises BevelError(USAGE)."""
    if path is None:
        click.echo(text, nl=False)
        return
    try:
        replace_file(path, text)
    except OSError as error:
        raise BevelError(
            Code.USAGE, f"{path} cannot be written: {error.strerror}", remedy="Choose another file."
        ) from None
