"""`bevel-tui help [COMMAND | CODE]`: the text of `--help`, or the explanation of a code."""

from __future__ import annotations

from collections.abc import Callable

import click

from bevel_tui.cli.common.command_names import SHOWS_ALL


@click.command(hidden=True)
@click.argument("path", metavar="[all | COMMAND | CODE]...", nargs=-1)
@click.pass_context
def command(ctx: click.Context, /, path: tuple[str, ...]) -> None:
    """Show help for a command, or explain a code such as POD-CRASH, dns-address or lease-held."""
    from bevel_tui.cli.output.pager import paged, write_markdown

    context = ctx.find_root()
    if path == ("all",):
        context.meta[SHOWS_ALL], path = True, ()
    for name in path:
        if not isinstance(context.command, click.Group):
            break
        command_name, child = _find_command(context, name)
        if child is None:
            with paged():
                _explain_code(name, write=write_markdown)
            return
        context = click.Context(child, info_name=command_name, parent=context)
    with paged():
        click.echo(context.get_help())


def _find_command(context: click.Context, name: str) -> tuple[str | None, click.Command | None]:
    try:
        command_name, child, _ = context.command.resolve_command(context, [name])  # type: ignore[attr-defined]
    except click.UsageError:
        return None, None
    return command_name, child


def _explain_code(code: str, *, write: Callable[[str], None]) -> None:
    """Raises BevelError(USAGE) for an unknown code."""
    from bevel_tui.cli.common import code_help
    from bevel_tui.records.errors import BevelError, Code

    text = code_help.explain(code)
    if text is None:
        similar_codes = " or ".join(code_help.list_similar(code))
        raise BevelError(
            Code.USAGE,
            f"There is no command or code named {code!r}.",
            remedy=f"Did you mean {similar_codes}?" if similar_codes else "bevel-tui help all lists the commands.",
        )
    write(text)
