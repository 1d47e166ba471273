"""`bevel-tui schema`: prints the JSON Schema for presets."""

from __future__ import annotations

import json

import click

from bevel_tui.cli.common import help_format


@click.command(cls=help_format.ClickCommand)
def command() -> None:
    """Print the JSON Schema for presets.

    \b
    Examples:
      bevel-tui schema > preset.schema.json   for validation in an editor
    """
    from bevel_tui.cli.output.pager import paged
    from bevel_tui.network.schema import schema

    with paged():
        click.echo(json.dumps(schema(), indent=2, ensure_ascii=False))
