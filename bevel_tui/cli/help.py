"""`bevel-tui help [COMMAND | CODE]`: shows a command's help, or explains a code."""

from __future__ import annotations

import difflib

import click

from bevel_tui.cli.common import help_format
from bevel_tui.cli.common.command_names import SHOWS_ALL
from bevel_tui.records.errors import EXIT, REMEDY, BevelError, Code
from bevel_tui.text.enumerations import join_names


@click.command(cls=help_format.GroupedCommand, hidden=True)
@click.argument("path", metavar="[all | COMMAND | CODE]...", nargs=-1)
@click.pass_context
def command(ctx: click.Context, /, path: tuple[str, ...]) -> None:
    """Show help for a command, or explain a code such as POD-CRASH, dns-address or lease-held.

    \b
    Examples:
      bevel-tui help all
      bevel-tui help deploy
      bevel-tui help POD-CRASH
    """
    from bevel_tui.cli.output.pager import paged, write_markdown

    context = ctx.find_root()
    if path == ("all",):
        context.meta[SHOWS_ALL] = True
        path = ()
    for name in path:
        if not isinstance(context.command, click.Group):
            break
        command_name, child = _find_command(context, name)
        if child is None:
            with paged():
                write_markdown(_explain_code(name))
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


def _explain_code(code: str) -> str:
    """Return a Markdown explanation of a code and its remedy. The lookup ignores case. Raises BevelError(USAGE)."""
    text = _explain_diagnosis(code.upper()) or _explain_check(code.lower()) or _explain_error(code.lower())
    if text is None:
        similar_codes = join_names(_list_similar_codes(code), "or")
        raise BevelError(
            Code.USAGE,
            f"There is no command or code named {code!r}.",
            remedy=f"Did you mean {similar_codes}?" if similar_codes else "To list the commands: bevel-tui help all",
        )
    return text


def _list_similar_codes(code: str) -> list[str]:
    """Return up to three known codes that resemble `code`."""
    from bevel_tui.diagnosis.catalogue import BY_CODE
    from bevel_tui.reachability.catalogue import KINDS

    codes = [*BY_CODE, *(kind.id for kind in KINDS), *(f.code for kind in KINDS for f in kind.failures), *Code]
    by_lower = {str(known_code).lower(): str(known_code) for known_code in codes}
    return [by_lower[name] for name in difflib.get_close_matches(code.lower(), by_lower, n=3)]


def _explain_diagnosis(code: str) -> str | None:
    from bevel_tui.diagnosis.catalogue import BY_CODE

    entry = BY_CODE.get(code)
    if entry is None:
        return None
    return (
        f"# {entry.code}: {entry.title}\n\n{entry.text}\n\n"
        f"`bevel-tui diagnose` and the dashboard report this as {'an' if entry.severity[0] in 'aei' else 'a'} {entry.severity}."
    )


def _explain_check(code: str) -> str | None:
    from bevel_tui.reachability.catalogue import KINDS

    for kind in KINDS:
        if kind.id == code:
            failures = "\n".join(f"- `{failure.code}`: {failure.meaning}" for failure in kind.failures)
            codes = f"\n\n## Codes\n\n{failures}" if failures else ""
            return (
                f"# Check {kind.id}\n\n{kind.question}\n\n- Tests: {kind.target}\n- Evidence: {kind.evidence}\n"
                f"- If it fails: {kind.failing}{codes}"
            )
        for failure in kind.failures:
            if failure.code == code:
                return f"# {failure.code}\n\n{failure.meaning}\n\nThis code is reported by the check `{kind.id}`: {kind.question}\n\n{kind.failing}"
    return None


def _explain_error(code: str) -> str | None:
    if code not in set(Code):
        return None
    exit_code = EXIT[Code(code)]
    return (
        f"# Error {code}\n\n{REMEDY[Code(code)]}\n\nThe command returns exit code {int(exit_code)} ({exit_code.name})."
    )
