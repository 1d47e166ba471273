"""Long output on a terminal goes through $PAGER; `-o` is a format in every command."""

from __future__ import annotations

from pathlib import Path

import click
import pytest

from bevel_tui.cli.common.options import PlaceOrFormat
from tests.cli.command_tree import COMMANDS
from tests.cli.conftest import Run
from tests.ui.pseudo_terminal import run_in_pseudo_terminal


def test_long_output_goes_through_the_pager(tmp_path: Path) -> None:
    with run_in_pseudo_terminal(tmp_path, "plan", "--preset", "besu-two-clusters", PAGER="sed s/^/paged:/") as person:
        person.wait("paged:")


def test_short_output_needs_no_pager(tmp_path: Path) -> None:
    with run_in_pseudo_terminal(tmp_path, "help", "lease-held", PAGER="sed s/^/paged:/") as person:
        person.wait("Error lease-held", "exit code 3")
        assert not person.said("paged:")


def test_markdown_is_rendered_on_a_terminal_only(tmp_path: Path, bevel: Run) -> None:
    assert bevel("help", "wl-zero").stdout.startswith("# WL-ZERO: ")
    with run_in_pseudo_terminal(tmp_path, "help", "wl-zero", NO_COLOR="1") as person:
        person.wait("WL-ZERO: ", "report this as")
        assert "# WL-ZERO" not in person.written


def test_help_proposes_similar_codes(bevel: Run) -> None:
    refused = bevel("help", "pod-crsh")
    assert refused.returncode == 2
    assert "POD-CRASH" in refused.stderr


OUTPUT = [
    (path, parameter)
    for path, command in COMMANDS.items()
    for parameter in command.params
    if isinstance(parameter, click.Option) and "-o" in parameter.opts
]


@pytest.mark.parametrize(("path", "parameter"), OUTPUT, ids=[path for path, _ in OUTPUT])
def test_o_never_takes_a_format_for_a_file(path: str, parameter: click.Option) -> None:
    if isinstance(parameter.type, click.Choice):
        return
    assert isinstance(parameter.type, PlaceOrFormat)
    context = click.Context(COMMANDS[path])
    for form in ("json", "text"):
        try:
            assert parameter.type.convert(form, parameter, context) is None
        except click.BadParameter as refused:
            assert f"./{form}" in str(refused)
    assert parameter.type.convert("network.d", parameter, context) == Path("network.d")
