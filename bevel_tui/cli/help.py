"""`bevel-tui help [COMMAND | CODE]`: shows a command's help, or explains a code."""

from __future__ import annotations

from collections.abc import Iterable
from typing import TYPE_CHECKING

import click

from bevel_tui.cli.common import help_format
from bevel_tui.cli.common.command_names import SHOWS_ALL
from bevel_tui.records.errors import BevelError, Code
from bevel_tui.text.enumerations import join_names

if TYPE_CHECKING:
    from bevel_tui.cli.codes.tables import CodeEntry

_CONSENT_OPTION = "allow-destructive"


@click.command(cls=help_format.GroupedCommand, hidden=True, context_settings={"ignore_unknown_options": True})
@click.argument("path", metavar="[all | COMMAND | CODE]...", nargs=-1)
@click.pass_context
def command(ctx: click.Context, /, path: tuple[str, ...]) -> None:
    """Show help for a command, or explain a code such as POD-CRASH, dns-address or lease-held.

    It also explains the names that --allow-destructive accepts.

    \b
    Examples:
      bevel-tui help all
      bevel-tui help deploy
      bevel-tui help POD-CRASH
      bevel-tui help older-volume
    """
    from bevel_tui.cli.output.pager import paged, write_markdown

    context = ctx.find_root()
    if path == ("all",):
        context.meta[SHOWS_ALL] = True
        path = ()
    if len(path) > 1 and path[0].lstrip("-") == _CONSENT_OPTION:
        path = (f"--{_CONSENT_OPTION}={path[1]}",)
    for name in path:
        if not isinstance(context.command, click.Group):
            break
        command_name, child = _find_command(context, name)
        if child is None:
            with paged():
                write_markdown(_explain_code(name, context.command.list_commands(context)))
            return
        context = click.Context(child, info_name=command_name, parent=context)
    with paged():
        click.echo(context.get_help())
        namesakes = _explain_namesakes(path[0]) if len(path) == 1 else ""
        if namesakes:
            click.echo()
            write_markdown(namesakes)


def _find_command(context: click.Context, name: str) -> tuple[str | None, click.Command | None]:
    if not name[:1].isalpha():  # click would parse it as an option
        return None, None
    try:
        command_name, child, _ = context.command.resolve_command(context, [name.lower()])  # type: ignore[attr-defined]
    except click.UsageError:
        return None, None
    return command_name, child


def _explain_code(text: str, commands: list[str]) -> str:
    """Explain a code in Markdown. It may have been copied with its brackets or quotes. Raises BevelError(USAGE)."""
    from bevel_tui.cli.codes import catalogue

    name = text.removeprefix(f"--{_CONSENT_OPTION}=").strip("[]`'\".,: ")
    if name.lstrip("-") == _CONSENT_OPTION:
        return _format_entries(entry for entry in catalogue.list_entries() if entry.kind == "consent")
    entries = catalogue.find_entries(name)
    if entries:
        return _format_entries(entries)
    remedy = (
        f"If it is one of your organizations, releases or Secrets, see: bevel-tui help {_CONSENT_OPTION}\n"
        "To list the commands: bevel-tui help all"
    )
    similar_names = join_names(catalogue.list_similar_names(name, commands), "or")
    if similar_names:
        remedy = f"Did you mean {similar_names}?"
    raise BevelError(Code.USAGE, f"There is no command or code named {name!r}.", remedy=remedy)


def _explain_namesakes(command_name: str) -> str:
    """Explain the codes that a command would hide, such as ``version``, without loading the whole catalogue."""
    from bevel_tui.cli.codes.tables import read_groups

    groups = read_groups("consents", "errors")
    return _format_entries(entry for group in groups for entry in group.codes if entry.has_name(command_name))


def _format_entries(entries: Iterable[CodeEntry]) -> str:
    paragraphs = []
    for entry in entries:
        label = f"--{_CONSENT_OPTION}" if entry.kind == "consent" else entry.kind.capitalize()
        heading = f"{entry.name}: {entry.title}" if entry.title else f"{label} {entry.name}"
        paragraphs += [f"# {heading}", entry.meaning, f"**What to do:** {entry.advice}", entry.note]
    return "\n\n".join(filter(None, paragraphs))
