"""All commands and subcommands of the CLI, keyed by their full names."""

from __future__ import annotations

from collections.abc import Iterator

import click

from bevel_tui.cli import cli


def everything(command: click.Command, path: str) -> Iterator[tuple[str, click.Command]]:
    yield path, command
    ctx = click.Context(command)
    for name in command.list_commands(ctx) if isinstance(command, click.Group) else ():
        child = command.get_command(ctx, name)
        assert child is not None
        yield from everything(child, f"{path} {name}")


COMMANDS = dict(everything(cli, "bevel-tui"))
