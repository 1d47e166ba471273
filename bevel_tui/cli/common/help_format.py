"""The layout of `--help`, and suggestions for wrong command names."""

from __future__ import annotations

from collections.abc import Iterable
from typing import Any

import click

from bevel_tui.cli.common import options
from bevel_tui.cli.common.run_settings import require_valid_settings

#: headings for shared options, and the options below each, in order
GROUPS = {
    "Network and clusters": ("preset", "own", "contexts", "namespaces", "kubeconfig"),
    "Charts": ("charts", "gateway_charts"),
    "Simulated clusters": ("sandbox", "speed"),
}

#: commands that are never suggested
DESTRUCTIVE = frozenset({"destroy"})
#: common wrong names, and the command that the user means
SYNONYMS = {
    "install": "deploy", "run": "deploy", "start": "deploy", "create": "deploy", "launch": "deploy",
    "init": "setup", "new": "setup", "wizard": "setup",
    "diff": "plan", "preview": "plan", "validate": "plan", "lint": "plan",
    "ls": "status", "list": "status", "get": "status", "ps": "status", "info": "status", "show": "status",
    "test": "check", "verify": "check", "ping": "check", "health": "check",
    "debug": "diagnose", "fix": "diagnose", "explain": "diagnose", "troubleshoot": "diagnose",
    "tui": "dashboard", "ui": "dashboard", "watch": "dashboard",
    "config": "paths", "settings": "paths",
}  # fmt: skip
#: words for removing a network; for these, no other command is suggested either
_REMOVAL = frozenset({"delete", "remove", "rm", "down", "undeploy", "uninstall", "teardown", "purge", "stop"})


def _enable_debug_log(ctx: click.Context, _parameter: click.Parameter, is_on: bool) -> None:
    if is_on and not ctx.resilient_parsing:
        from bevel_tui.debug_log import enable_debug_log

        ctx.find_root().with_resource(enable_debug_log())


_DEBUG = click.Option(
    ["--debug"],
    is_flag=True,
    envvar="BEVEL_TUI_DEBUG",
    expose_value=False,
    callback=_enable_debug_log,
    help="Log requests, Helm calls and timings to stderr.",
)


class GroupedCommand(click.Command):
    """A command whose `--help` groups its options. It also has `--debug`."""

    def get_params(self, ctx: click.Context) -> list[click.Parameter]:
        """The command's own parameters, then `--debug` and `--help`."""
        parameters = super().get_params(ctx)
        return [*parameters[: len(self.params)], _DEBUG, *parameters[len(self.params) :]]

    def invoke(self, ctx: click.Context) -> Any:
        """Run the command, and then show the bugs of its background tasks."""
        from bevel_tui.bug_reports import show_background_bugs

        with show_background_bugs():
            return super().invoke(ctx)

    def format_options(self, ctx: click.Context, formatter: click.HelpFormatter) -> None:
        """List the command's own options, then the shared ones."""
        heading = {name: title for title, names in GROUPS.items() for name in names}
        rows: dict[str, list[tuple[str, str]]] = {title: [] for title in ("Options", *GROUPS)}
        ctx.default_map = None  # show the built-in defaults: loading a settings file takes longer than the whole help
        for parameter in self.get_params(ctx):
            record = parameter.get_help_record(ctx)
            if record is not None:
                rows[heading.get(parameter.name or "", "Options")].append(record)
        for title, option_rows in rows.items():
            if option_rows:
                with formatter.section(title):
                    formatter.write_dl(option_rows)


class ForgivingCommand(GroupedCommand):
    """A command that also works with an invalid settings file. Its function may return an exit code."""

    def invoke(self, ctx: click.Context) -> object:
        """Run the command, and exit."""
        ctx.exit(super().invoke(ctx) or 0)


class ClickCommand(ForgivingCommand):
    """A command. Raises BevelError if it needs settings from an invalid file; `--help` still works."""

    def _has_network_options(self) -> bool:
        return any(parameter.name == "own" for parameter in self.params)

    def _takes_network(self) -> bool:
        """Whether the command has the options for a network, and no argument of its own."""
        has_argument = any(isinstance(parameter, click.Argument) for parameter in self.params)
        return not has_argument and self._has_network_options()

    def collect_usage_pieces(self, ctx: click.Context) -> list[str]:
        """The parts of the usage line."""
        return [*super().collect_usage_pieces(ctx), *(["[FILE|NETWORK]"] if self._takes_network() else [])]

    def parse_args(self, ctx: click.Context, args: list[str]) -> list[str]:
        """Parse the arguments. The only argument of a command for a network is its preset file, or its name."""
        if not self._takes_network():
            return super().parse_args(ctx, args)
        ctx.allow_extra_args = True
        arguments = super().parse_args(ctx, args)
        if not ctx.resilient_parsing and len(arguments) > (ctx.params["preset"] is None):
            raise click.UsageError(f"Got an extra argument ({arguments[-1]}). Specify one file or network.", ctx)
        return arguments

    def invoke(self, ctx: click.Context) -> object:
        """Run the command. A name that it got in the place of a file is looked up first."""
        require_valid_settings(ctx)
        if ctx.args and self._takes_network():
            ctx.params["preset"] = ctx.args[0]
        if ctx.params.get("preset") is not None and self._has_network_options():
            options.look_up_network(ctx.params["preset"], prefers_deployed=bool(ctx.args))
        return super().invoke(ctx)


class ClickGroup(GroupedCommand, click.Group):
    """A command with subcommands. Each is listed with its whole first sentence."""

    command_class = ClickCommand

    def format_options(self, ctx: click.Context, formatter: click.HelpFormatter) -> None:
        """List options, then subcommands."""
        GroupedCommand.format_options(self, ctx, formatter)
        self.format_commands(ctx, formatter)

    def format_commands(self, ctx: click.Context, formatter: click.HelpFormatter) -> None:
        """List the subcommands. Click would cut long descriptions."""
        names = self.list_commands(ctx)
        subcommands = [(name, self.get_command(ctx, name)) for name in names]
        with formatter.section("Commands"):
            formatter.write_dl([(name, command.get_short_help_str(1000)) for name, command in subcommands if command])

    def resolve_command(
        self, ctx: click.Context, args: list[str]
    ) -> tuple[str | None, click.Command | None, list[str]]:
        """Find the command. The error for an unknown name suggests a similar one."""
        try:
            return super().resolve_command(ctx, args)
        except click.UsageError as error:
            meant = suggest_command(args[0], self.list_commands(ctx))
            hint = f"{ctx.command_path} {'--help' if ctx.parent else 'help all'} lists the commands."
            if meant:
                hint = f"Did you mean '{meant}'?"
            raise click.UsageError(f"{error.message} {hint}", ctx) from None


def suggest_command(typed: str, commands: Iterable[str]) -> str | None:
    """The command that the user probably means, by meaning or spelling.

    It is never one of `DESTRUCTIVE`, because users may follow a suggestion without reading it.
    """
    import difflib

    typed = typed.lower()
    known_commands = list(commands)
    if typed in _REMOVAL:
        return None
    close = difflib.get_close_matches(typed, known_commands, n=1)
    meant = SYNONYMS.get(typed) or (close[0] if close else None)
    return meant if meant in known_commands and meant not in DESTRUCTIVE else None
