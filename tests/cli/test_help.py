"""What `--help` shows of every command: it fits a terminal of 80 columns, is grouped, and its examples are ones that the
command line takes."""

from __future__ import annotations

import re
import shlex
from collections import Counter
from itertools import takewhile

import click
import pytest
from click.testing import CliRunner

from bevel_tui.cli import SECTIONS, cli
from bevel_tui.cli.common.help_format import GROUPS
from tests.cli.command_tree import COMMANDS
from tests.docs.argument_parsing import taken

#: commands that need no example: nothing is to be chosen
PLAIN = ("bevel-tui completion", "bevel-tui paths")


def shown(path: str) -> list[str]:
    ctx = click.Context(COMMANDS[path], info_name=path, terminal_width=80, max_content_width=80)
    return COMMANDS[path].get_help(ctx).splitlines()


@pytest.mark.parametrize("path", COMMANDS)
def test_help_fits_a_terminal_and_its_examples_are_taken(path: str) -> None:
    lines = shown(path)
    assert not [line for line in lines if len(line) > 80 and not line.startswith("  -")]
    examples = [line.strip() for line in lines if line.strip().startswith("bevel-tui")]
    for line in examples:
        called, *arguments = shlex.split(line.split("  ")[0].split(" > ")[0])  # without what is said of it
        while arguments and f"{called} {arguments[0]}" in COMMANDS:
            called += f" {arguments.pop(0)}"
        taken(COMMANDS[called], click.Context(cli), arguments)
    assert examples or path in PLAIN or path.count(" ") > 1


def test_help_all_groups_every_command_and_option() -> None:
    lines = CliRunner().invoke(cli, ["help", "all"]).output.splitlines()
    assert [f"{title}:" for title in SECTIONS] == [line for line in lines if line.removesuffix(":") in SECTIONS]
    assert [f"{title}:" for title in GROUPS] == [line for line in lines if line.removesuffix(":") in GROUPS]
    listed = {line.split()[0] for line in lines if line.startswith("  ") and line.split()}
    assert {path.split()[1] for path in COMMANDS if path.count(" ") == 1} <= listed


def test_help_shows_only_the_everyday_commands() -> None:
    lines = shown("bevel-tui")
    listed = {line.split()[0] for line in lines if line.startswith("  ") and line.split()}
    assert len([name for name in listed if f"bevel-tui {name}" in COMMANDS]) == 18 and len(lines) <= 42
    assert {"dns", "connect", "sandbox"} <= listed  # other commands and the tutorial refer to them


def list_first_options(path: str) -> list[str]:
    lines = shown(path)
    section = takewhile(bool, lines[lines.index("Options:") + 1 :])
    return [re.findall(r"--[a-z-]+", line)[0] for line in section if line.startswith("  -")]


def test_help_starts_with_the_options_that_most_people_need() -> None:
    assert list_first_options("bevel-tui status") == ["--preset", "--output"]
    deployment = ["--preset", "--sandbox", "--local", "--timeout", "--yes", "--output"]
    assert list_first_options("bevel-tui deploy") == deployment


@pytest.mark.parametrize("path", [path for path in COMMANDS if path != "bevel-tui"])
def test_help_lists_every_option_once(path: str) -> None:
    context = click.Context(COMMANDS[path])
    records = filter(None, (parameter.get_help_record(context) for parameter in COMMANDS[path].get_params(context)))
    expected = [heading for heading, _ in records if heading.startswith("-") and "--help" not in heading]
    listed = Counter(line.strip().split("  ")[0] for line in shown(path) if line.startswith("  -"))
    assert [heading for heading in expected if listed[heading] != 1] == []
