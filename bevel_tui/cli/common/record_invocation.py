"""Turn click's parsed command line into the `Invocation` from which suggested commands take their options."""

from __future__ import annotations

from collections.abc import Iterator
from functools import partial
from pathlib import Path

import click

from bevel_tui.records.invocation import KEPT_OPTIONS, RETRY_OPTIONS, Invocation, set_invocation


def record_invocation(ctx: click.Context) -> None:
    """Store the command line until the program ends. Call it again after changing an option's value."""
    subcommand = _name_subcommand(ctx)
    if subcommand not in KEPT_OPTIONS:
        return
    preset = ctx.params.get("preset") or ""
    is_name = bool(ctx.args) and Path(preset).stem == preset and not Path(preset).is_file()
    arguments = []
    if subcommand in RETRY_OPTIONS:
        arguments = [str(ctx.params[str(one.name)]) for one in ctx.command.params if isinstance(one, click.Argument)]
    set_invocation(Invocation(subcommand, tuple(arguments), tuple(_list_options(ctx, subcommand)), preset, is_name))
    ctx.find_root().call_on_close(partial(set_invocation, None))


def _name_subcommand(ctx: click.Context) -> str:
    if ctx.parent is None:  # the program itself accepts the options of `deploy`
        return "deploy"
    return f"{ctx.parent.info_name} {ctx.info_name}" if ctx.parent.parent else str(ctx.info_name)


def _list_options(ctx: click.Context, subcommand: str) -> Iterator[tuple[str, str]]:
    parameters = {flag: parameter for parameter in ctx.command.params for flag in parameter.opts}
    retry_flags = RETRY_OPTIONS.get("deploy" if subcommand == "plan" else subcommand, ())
    for flag in (*KEPT_OPTIONS[subcommand], *retry_flags):
        if flag not in parameters or flag == "--preset":
            continue
        name = str(parameters[flag].name)
        # The next command reads the environment and the settings itself, but kubectl and Helm don't.
        is_typed = ctx.get_parameter_source(name) is click.core.ParameterSource.COMMANDLINE
        if is_typed or flag in ("--kubeconfig", "--context"):
            given = ctx.params.get(name, ctx.meta.get(name))
            for value in given if isinstance(given, tuple) else (given,):
                if value not in (None, ""):
                    yield flag, _format_value(flag, value)


def _format_value(flag: str, value: object) -> str:
    if value is True:
        return ""
    if flag == "--within" and isinstance(value, float):
        days, seconds = divmod(int(value), 86400)
        return f"{value / 3600:.0f}h" if seconds else f"{days}d"
    return "URL" if _may_hold_secret(str(value)) else str(value)


def _may_hold_secret(value: str) -> bool:
    """Return whether a value is a URL with a login or a query, which can be a token."""
    address = value.partition("://")[2]
    return "@" in address or "?" in address
