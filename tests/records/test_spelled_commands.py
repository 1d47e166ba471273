"""A command that needs the user's options is a `ShellCommand`, because text would lose them."""

from __future__ import annotations

import ast
import re
import tomllib
from collections.abc import Iterator
from pathlib import Path

import pytest

import bevel_tui
from bevel_tui.records.invocation import KEPT_OPTIONS

SOURCE = Path(bevel_tui.__file__).parent
COMMAND = re.compile(rf"(?<!\ba )(?<!\bby )bevel-tui (?:{'|'.join(KEPT_OPTIONS)})\b(?! --help)(`?)")
CLUSTER_COMMAND = re.compile(r"(?:kubectl|helm) --(?:kube-)?context")
EXEMPT = (
    # text for files, which are read elsewhere and later
    "*monitoring*",
    "monitoring/*",
    "interop/export/readme.py",
    "network/save.py",
    "clusters/state/bundle_file.py",
    "cli/output/junit.py",
    # help and examples, which do not depend on a network
    "cli/help.py",
    "cli/logs.py",
    "cli/presets.py",
    "cli/sandbox.py",
    "clusters/survey/doctor.py",
    "views/deployment/endpoint_commands.py",
    # a command for another operator, who has other options
    "plan/decide/departures/running_orderers.py",
    # the parser of stored commands
    "records/advised_record.py",
)
#: Findings and checks have their command in a field, and mention others in prose. Screens have no command line.
EXEMPT_FOLDERS = ("diagnosis", "reachability", "ui")


def find_spelled_commands(source: str) -> Iterator[str]:
    """Yield the offending strings. A module without errors may mention a bare command in backticks."""
    has_errors = "BevelError(" in source or "Result.failed(" in source
    nodes = list(ast.walk(ast.parse(source)))
    prose = {
        node.value
        for node in nodes
        if isinstance(node, ast.Expr) or (getattr(node, "arg", "") == "help" and isinstance(node, ast.keyword))
    }
    for node in nodes:
        if isinstance(node, ast.Constant) and isinstance(node.value, str) and node not in prose:
            is_spelled = any(has_errors or not match[1] for match in COMMAND.finditer(node.value))
            if is_spelled or CLUSTER_COMMAND.search(node.value):
                yield node.value


@pytest.mark.parametrize(
    "source",
    [
        'BevelError(code, "No.", remedy="Run `bevel-tui check`.")',
        'text = f"Next: bevel-tui deploy {name}"',
        'text = ("Run bevel-tui " "diagnose")',
        'text = f"kubectl --context {context} get pods"',
    ],
)
def test_a_spelled_command_is_found(source):
    assert list(find_spelled_commands(source))


def test_no_module_spells_a_command():
    offenders = []
    for path in SOURCE.rglob("*.py"):
        relative = path.relative_to(SOURCE)
        if relative.parts[0] in EXEMPT_FOLDERS or any(map(relative.match, EXEMPT)):
            continue
        source = path.read_text(encoding="utf-8")
        if "bevel-tui" in source or "-context" in source:
            offenders += [f"{relative}: {text}" for text in find_spelled_commands(source)]
    assert offenders == []


def test_no_refusal_spells_a_command():
    table = tomllib.loads((SOURCE / "plan/decide/gate/gate_table.toml").read_text(encoding="utf-8"))
    assert not COMMAND.search(str(table))


def test_the_planner_does_not_read_the_command_line():
    """Its commands remain values, so that equal arguments give an equal plan and equal effects."""
    reads_command_line = re.compile(r"\.spell\b|\bget_invocation\b|\bretry_command\b")
    paths = (SOURCE / "plan").rglob("*.py")
    assert [path.name for path in paths if reads_command_line.search(path.read_text(encoding="utf-8"))] == []


@pytest.mark.parametrize("folder", ["backup", "clusters", "explorer", "operations", "plan", "renewal"])
def test_errors_do_not_render_a_command_without_the_options(folder):
    paths = (SOURCE / folder).rglob("*.py")
    assert [path.name for path in paths if ".render()" in path.read_text(encoding="utf-8")] == []
