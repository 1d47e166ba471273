"""Check that the CLI accepts every `bevel-tui` command in the documentation and in the program's own messages."""

from __future__ import annotations

import ast
import re
import shlex
from collections.abc import Callable, Iterator
from pathlib import Path

import click
import pytest

from bevel_tui.cli import cli
from bevel_tui.cli.common.command_names import COMMANDS
from tests.docs.argument_parsing import _VALUE, parse_arguments
from tests.docs.pages import PAGES, ROOT, list_commands, list_inline_commands

#: a command in one of the program's messages, up to the end of its clause
_SAID = re.compile(
    r"(?:^ *|[:$] +|[(`]|\b[Rr]un |&& )bevel-tui ([a-z-]+(?: [^`\n]*?)?)(?=[.,;:](?:\s|$)|[)`\n]|  | \(| &&|$)",
    re.MULTILINE,
)
#: commands that are deliberately incomplete
_SKETCH = re.compile(r"\.\.\.|[{(]|^contract VALUE")


def documented() -> list[tuple[str, str]]:
    found = {}
    for page in PAGES:
        if page.name == "commands.md":  # generated from the CLI
            continue
        for command in (*list_commands(page), *list_inline_commands(page)):
            text = re.sub(r"^kubectl bevel (--context \S+ -n \S+) (\w+)", r"bevel-tui \2 \1", command.text)
            if text.startswith("bevel-tui") and "..." not in text.replace("sha256:...", ""):
                found.setdefault(text, command.name)
    return [(name, text) for text, name in found.items()]


def read_texts(source: Path) -> Iterator[str]:
    """Yield a module's strings, excluding docstrings, or the lines of a TOML message table."""
    text = source.read_text(encoding="utf-8")
    if not re.search(r"bevel-tui |(next|bevel_tui)_command\(", text):
        return
    if source.suffix == ".toml":
        text = (
            re.sub(r"\{run\w*:([^}]*)\}", r"bevel-tui \1", re.sub(r"\{\w+\}", _VALUE, text))
            if "{run:" in text
            else text
        )
        yield from text.replace("\\\n", "").replace('"', "\n").splitlines()
        return
    nodes = list(ast.walk(ast.parse(text)))
    skipped = {node.value for node in nodes if isinstance(node, ast.Expr)}
    calls = (node for node in nodes if isinstance(node, ast.Call) and isinstance(node.func, ast.Name))
    commands = {call.args[-1] for call in calls if call.func.id in ("next_command", "bevel_tui_command")}
    for node in nodes:
        program = "bevel-tui " if node in commands else ""
        if isinstance(node, ast.JoinedStr):
            skipped.update(node.values)
            yield program + "".join(part.value if isinstance(part, ast.Constant) else _VALUE for part in node.values)
        elif isinstance(node, ast.Constant) and isinstance(node.value, str) and node not in skipped:
            yield program + node.value


def said() -> list[tuple[str, str]]:
    found = {}
    for source in sorted(path for suffix in ("py", "toml") for path in (ROOT / "bevel_tui").rglob(f"*.{suffix}")):
        for match in (match for text in read_texts(source) for match in _SAID.finditer(text)):
            # "bevel-tui deletes the pod" is a sentence, and options may follow a word without a space
            line = re.sub(rf"(?<=[^ =]){_VALUE}", "", match[1])
            if not _SKETCH.search(line) and (line.split()[0] in COMMANDS or re.match(r"\S+ --", line)):
                found.setdefault(f"bevel-tui {line}", str(source.relative_to(ROOT)))
    return [(where, text) for text, where in found.items()]


def words(line: str) -> list[str]:
    """Return the arguments up to the first redirection, pipe or ||."""
    return shlex.split(re.split(r" >>? | \|\|? ", line)[0])[1:]


def describe_usage_error(where: str, line: str) -> str | None:
    """Return why the CLI rejects a command line, or None if it accepts it."""
    arguments = words(line)
    command: click.Command = cli
    ctx = click.Context(cli, info_name="bevel-tui")
    while isinstance(command, click.Group) and arguments and not arguments[0].startswith("-"):
        name = arguments.pop(0)
        child = command.get_command(ctx, name)
        if child is None:
            return f"there is no command {name}"
        command = child
    try:
        parse_arguments(command, ctx, arguments)
    except click.BadOptionUsage as error:
        is_appended_at_runtime = where.endswith(".py") and "requires an argument" in error.message
        return None if is_appended_at_runtime else error.format_message()
    except click.UsageError as error:
        return error.format_message()
    return None


# A case for each command would make every worker read all pages and modules while it collects the tests.
@pytest.mark.parametrize(("find_commands", "least"), [(documented, 60), (said, 50)], ids=["manual", "messages"])
def test_the_cli_accepts_every_command(find_commands: Callable[[], list[tuple[str, str]]], least: int) -> None:
    commands = find_commands()
    assert len(commands) > least
    assert [
        f"{where}: {line}: {error}" for where, line in commands if (error := describe_usage_error(where, line))
    ] == []


@pytest.mark.parametrize("arguments", [["--presett", "x"], ["--preset", "x", "-o", "xml"]])
def test_invalid_arguments_are_rejected(arguments: list[str]) -> None:
    ctx = click.Context(cli, info_name="bevel-tui")
    plan = cli.get_command(ctx, "plan")
    assert plan is not None
    with pytest.raises(click.UsageError):
        parse_arguments(plan, ctx, arguments)
