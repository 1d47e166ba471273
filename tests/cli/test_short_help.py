"""`-h` fits one screen for every command, with examples that parse."""

from __future__ import annotations

import re
import shlex
from itertools import takewhile

import click
import pytest
from click.testing import CliRunner

from bevel_tui.cli import cli
from bevel_tui.cli.common.command_names import HIDDEN
from bevel_tui.cli.common.short_help import COMMON_OPTIONS
from tests.cli.command_tree import COMMANDS
from tests.docs.argument_parsing import parse_arguments
from tests.marks import repeated

EVERY_COMMAND = {**COMMANDS, **{f"bevel-tui {name}": cli.get_command(click.Context(cli), name) for name in HIDDEN}}
#: click leaves two of a terminal's 80 columns free
TEXT_WIDTH = 78


def show_help(path: str, flag: str = "-h", program: str = "bevel-tui") -> list[str]:
    result = CliRunner().invoke(cli, [*path.split()[1:], flag], prog_name=program, terminal_width=TEXT_WIDTH)
    assert result.exit_code == 0, result.output
    return result.output.splitlines()


def list_flags(lines: list[str]) -> list[str]:
    return re.findall(r"^  (?:-\w, )?(--[a-z-]+)", "\n".join(lines), re.MULTILINE)


@pytest.mark.parametrize("program", ["kubectl bevel", repeated("bevel-tui")])
@pytest.mark.parametrize("path", EVERY_COMMAND)
def test_short_help_fits_80x24_with_the_next_prompt(path: str, program: str) -> None:
    lines = show_help(path, program=program)
    assert len(lines) <= 23
    assert [line for line in lines if len(line) > 80] == []
    assert path == "bevel-tui" or lines[-1].endswith(f"{path.replace('bevel-tui', program)} --help")


@pytest.mark.parametrize("path", [path for path in EVERY_COMMAND if path != "bevel-tui"])
def test_short_help_has_examples_that_parse(path: str) -> None:
    lines = show_help(path)
    examples = list(takewhile(str.strip, lines[lines.index("Examples:") + 1 :]))
    assert examples
    for example in examples:
        command_line = re.split(r"  | > |\)", example[example.index("bevel-tui") :])[0]
        command, *arguments = shlex.split(command_line)
        while arguments and f"{command} {arguments[0]}" in EVERY_COMMAND:
            command += f" {arguments.pop(0)}"
        parse_arguments(EVERY_COMMAND[command], click.Context(cli), arguments)


@pytest.mark.parametrize("path", EVERY_COMMAND)
def test_short_help_lists_the_required_options(path: str) -> None:
    flags = set(list_flags(show_help(path)))
    options = [one for one in EVERY_COMMAND[path].params if isinstance(one, click.Option)]
    assert [option.name for option in options if option.required and flags.isdisjoint(option.opts)] == []


def test_rare_options_are_left_to_the_long_help() -> None:
    common = ["--preset", "--sandbox", "--local", "--timeout", "--yes", "--output"]
    assert list_flags(show_help("bevel-tui deploy")) == common
    assert {*common, "--forget-cluster"} <= set(list_flags(show_help("bevel-tui deploy", "--help")))


def test_common_options_are_only_chosen_for_commands_that_exist() -> None:
    assert {f"bevel-tui {path}".strip() for path in COMMON_OPTIONS} <= set(COMMANDS)
