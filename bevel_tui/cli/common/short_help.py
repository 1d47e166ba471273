"""Format `-h`: what a command does, its examples and its common options, on one screen of 80x24.

The text comes from the same docstrings and options as `--help`, so the two cannot disagree.
"""

from __future__ import annotations

import inspect
import re
from collections.abc import Sequence

import click

from bevel_tui.text.enumerations import join_names

#: what the overview teaches: paragraphs of commands with their purposes, and then further commands by topic
_MAIN_COMMANDS = (
    {"": "Set up a network, step by step", "demo": "Try it on simulated clusters"},
    {
        "plan FILE": "Show what a deployment would do",
        "deploy FILE": "Create, change or repair a network",
        "status": "Does it work? If not, why, and the fix",
        "dashboard": "The same, live, with logs",
        "destroy NAME": "Stop or delete a network",
    },
)
_TOPICS = {
    "Practice": "presets, sandbox",
    "Connections": "doctor, dns, check",
    "Applications": "connect, contract",
    "Upkeep": "history, rollback, backup, restore, renew",
}
#: The common options of the commands for which the first group of `--help` is not the right choice.
COMMON_OPTIONS = {
    "adopt": ("--context", "--file", "--name", "--force"),
    "backup": ("--to", "--new-key", "--folder", "--volumes", "--yes"),
    "check": ("--wait", "--transaction", "--watch", "--output"),
    "cleanup": ("--context", "--yes", "--output"),
    "contract deploy": ("--preset", "--name", "--channel", "--organization", "--registry"),
    "contract invoke": ("--preset", "--channel", "--organization", "--user", "--output"),
    "contract query": ("--preset", "--channel", "--organization", "--user", "--output"),
    "deploy": ("--preset", "--sandbox", "--local", "--timeout", "--yes", "--output"),
    "export": ("--format", "--to", "--repository", "--force"),
    "import": ("--file", "--name", "--existing", "--force"),
    "renew": ("--within", "--ca", "--new-key", "--dry-run", "--yes"),
}
#: click's mark for a paragraph that keeps its lines, which in our docstrings holds the examples
_VERBATIM = "\b\n"
_SENTENCE_END = re.compile(r"(?<=[^.]\.) ")


def format_overview(program: str) -> str:
    """Return the program's own help, which teaches the main commands first."""
    lines = [
        f"Usage: {program} [COMMAND] [OPTIONS]",
        "",
        "Run Fabric and Besu networks across Kubernetes clusters.",
        "",
    ]
    for commands in _MAIN_COMMANDS:
        lines += [*(f"  {program} {command:<16} {purpose}" for command, purpose in commands.items()), ""]
    lines += [*(f"  {topic:<13} {names}" for topic, names in _TOPICS.items()), ""]
    lines.append(f"{program} help COMMAND shows options, and help CODE explains a code.")
    lines.append(f"{program} help all lists the other commands, and the exit codes.")
    return "\n".join(lines)


def format_short_help(ctx: click.Context, main_parameters: Sequence[click.Parameter]) -> str:
    """Return the short help of the context's command. `main_parameters` are those that `--help` lists first."""
    if ctx.parent is None:
        return format_overview(ctx.command_path)
    formatter = ctx.make_formatter()
    ctx.command.format_usage(ctx, formatter)
    summary, *paragraphs = inspect.cleandoc(ctx.command.help or "").split("\n\n")
    formatter.write_text(summary)
    with formatter.section("Examples"):
        formatter.write_text(_VERBATIM + "\n".join(_list_examples(paragraphs)))
    options = [_describe_option(ctx, option) for option in _choose_options(ctx, main_parameters)]
    for title, rows in (("Commands", _list_commands(ctx)), ("Common options", options)):
        if rows:
            with formatter.section(title):
                formatter.write_dl(rows)
    formatter.write_paragraph()
    formatter.write_text(f"Details and all options: {ctx.command_path} --help")
    return formatter.getvalue().rstrip("\n")


def _list_examples(paragraphs: Sequence[str]) -> list[str]:
    verbatim = [paragraph for paragraph in paragraphs if paragraph.startswith(_VERBATIM)]
    block = verbatim[-1].removeprefix(_VERBATIM).removeprefix("Examples:\n") if verbatim else ""
    return [line.strip() for line in block.splitlines()]


def _list_commands(ctx: click.Context) -> list[tuple[str, str]]:
    if not isinstance(ctx.command, click.Group):
        return []
    return [(name, command.get_short_help_str(1000)) for name, command in ctx.command.commands.items()]


def _choose_options(ctx: click.Context, main_parameters: Sequence[click.Parameter]) -> list[click.Option]:
    path = ctx.command_path.removeprefix(ctx.find_root().command_path).strip()
    chosen = main_parameters
    if path in COMMON_OPTIONS:
        by_flag = {flag: parameter for parameter in ctx.command.params for flag in parameter.opts}
        chosen = [by_flag[flag] for flag in COMMON_OPTIONS[path]]
    return [option for option in chosen if isinstance(option, click.Option) and not option.hidden]


def _describe_option(ctx: click.Context, option: click.Option) -> tuple[str, str]:
    """Return the option's preferred spelling, and the first sentence of its help or else its formats."""
    long_flag = next(flag for flag in option.opts if flag.startswith("--"))
    flags = ", ".join(dict.fromkeys((option.opts[0], long_flag)))
    if isinstance(option.type, click.Choice) and long_flag in ("--output", "--format"):
        return f"{flags} FORMAT", join_names(map(str, option.type.choices), "or")
    sentence = _SENTENCE_END.split(option.help or "")[0]
    if not option.is_flag:
        flags += f" {option.make_metavar(ctx)}"
    return flags, f"{sentence} Required." if option.required else sentence
