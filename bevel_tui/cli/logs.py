"""`bevel-tui logs`: a placeholder that points users to the commands that show logs."""

from __future__ import annotations

import click

from bevel_tui.cli.common import help_format
from bevel_tui.records.errors import BevelError, Code


@click.command(cls=help_format.GroupedCommand, hidden=True, context_settings={"ignore_unknown_options": True})
@click.argument("words", nargs=-1, type=click.UNPROCESSED)
def command(words: tuple[str, ...]) -> None:
    """List the commands that show logs.

    \b
    Examples:
      bevel-tui dashboard    select a pod and press l
      bevel-tui report       the latest run
    """
    raise BevelError(
        Code.USAGE,
        "There is no 'logs' command.",
        details=(
            "for pod logs: run bevel-tui dashboard, select a pod and press l",
            "for the latest run: bevel-tui report",
        ),
        remedy="bevel-tui dashboard",
    )
