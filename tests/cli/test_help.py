"""The `--help` of every command fits in 80 columns, lists all options and has valid examples."""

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
from tests.docs.argument_parsing import parse_arguments

#: commands that are too simple to need an example
WITHOUT_EXAMPLES = ("bevel-tui completion", "bevel-tui paths")


def render_help(path: str) -> list[str]:
    context = click.Context(COMMANDS[path], info_name=path, terminal_width=80, max_content_width=80)
    return COMMANDS[path].get_help(context).splitlines()


def list_examples(path: str) -> list[str]:
    return [line.strip() for line in render_help(path) if line.strip().startswith("bevel-tui")]


@pytest.mark.parametrize("path", COMMANDS)
def test_help_fits_in_80_columns(path: str) -> None:
    lines_without_options = [line for line in render_help(path) if not line.startswith("  -")]
    assert not [line for line in lines_without_options if len(line) > 80]


@pytest.mark.parametrize("path", COMMANDS)
def test_examples_in_help_are_valid_command_lines(path: str) -> None:
    for example in list_examples(path):
        if " help " in example and path == "bevel-tui":  # sentences about the other pages
            continue
        command_line = example.split("  ")[0].split(" > ")[0]  # drop the explanation and any redirection
        command, *arguments = shlex.split(command_line)
        while arguments and f"{command} {arguments[0]}" in COMMANDS:
            command += f" {arguments.pop(0)}"
        parse_arguments(COMMANDS[command], click.Context(cli), arguments)  # raises if they are invalid


@pytest.mark.parametrize("path", [path for path in COMMANDS if path.count(" ") <= 1 and path not in WITHOUT_EXAMPLES])
def test_top_level_command_has_an_example(path: str) -> None:
    assert list_examples(path)


def test_help_all_groups_every_command_and_option() -> None:
    lines = CliRunner().invoke(cli, ["help", "all"]).output.splitlines()
    assert [f"{title}:" for title in SECTIONS] == [line for line in lines if line.removesuffix(":") in SECTIONS]
    assert [f"{title}:" for title in GROUPS] == [line for line in lines if line.removesuffix(":") in GROUPS]
    listed = {line.split()[0] for line in lines if line.startswith("  ") and line.split()}
    assert {path.split()[1] for path in COMMANDS if path.count(" ") == 1} <= listed


@pytest.mark.parametrize("flag", ["-h", "--help"])
def test_help_teaches_the_main_commands_first(flag: str) -> None:
    lines = CliRunner().invoke(cli, [flag], prog_name="bevel-tui").output.splitlines()
    taught = re.findall(r"^  bevel-tui ([a-z]+)", "\n".join(lines), re.MULTILINE)
    assert taught == ["demo", "plan", "deploy", "status", "dashboard", "destroy"]
    others = {name for line in lines if re.match(r"  [A-Z]", line) for name in re.findall(r" ([a-z]+)", line)}
    assert {"dns", "connect", "sandbox"} <= others  # other commands and the tutorial refer to them
    assert {f"bevel-tui {name}" for name in others} <= set(COMMANDS)
    assert len(lines) <= 23


def list_first_options(path: str) -> list[str]:
    lines = render_help(path)
    section = takewhile(bool, lines[lines.index("Options:") + 1 :])
    return [re.findall(r"--[a-z-]+", line)[0] for line in section if line.startswith("  -")]


@pytest.mark.parametrize(
    ("command", "options"),
    [
        pytest.param("status", ["--preset", "--wait", "--timeout", "--output"], id="status"),
        pytest.param(
            "deploy", ["--preset", "--sandbox", "--local", "--timeout", "--wait", "--yes", "--output"], id="deploy"
        ),
    ],
)
def test_help_lists_the_most_common_options_first(command: str, options: list[str]) -> None:
    assert list_first_options(f"bevel-tui {command}") == options


@pytest.mark.parametrize("path", [path for path in COMMANDS if path != "bevel-tui"])
def test_help_lists_every_option_once(path: str) -> None:
    context = click.Context(COMMANDS[path])
    records = filter(None, (parameter.get_help_record(context) for parameter in COMMANDS[path].get_params(context)))
    expected = [heading for heading, _ in records if heading.startswith("-") and "--help" not in heading]
    listed = Counter(line.strip().split("  ")[0] for line in render_help(path) if line.startswith("  -"))
    assert [heading for heading in expected if listed[heading] != 1] == []
