"""`bevel-tui logs`: a placeholder that points users to the commands that show logs."""

from __future__ import annotations

import click

from bevel_tui.records.errors import BevelError, Code


@click.command(hidden=True, context_settings={"ignore_unknown_options": True})
@click.argument("words", nargs=-1, type=click.UNPROCESSED)
def command(words: tuple[str, ...]) -> None:
    """List the commands that show logs. Raises BevelError(usage)."""
    raise BevelError(
        Code.USAGE,
        "There is no 'logs' command.",
        details=(
            "for pod logs: run bevel-tui dashboard, select a pod and press l",
            "for the latest run: bevel-tui report",
        ),
        remedy="bevel-tui dashboard",
    )
