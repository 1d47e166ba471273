"""`bevel-tui version`: the same as `--version`."""

from __future__ import annotations

import click

from bevel_tui import __version__
from bevel_tui.cli.common import help_format


@click.command(cls=help_format.GroupedCommand, hidden=True)
def command() -> None:
    """Show the version.

    \b
    Examples:
      bevel-tui version
    """
    click.echo(f"bevel-tui {__version__}")
