"""A path that starts with ``~`` means the same wherever a user writes it."""

from __future__ import annotations

import json
import shlex
from pathlib import Path

import pytest
from pydantic import TypeAdapter, ValidationError

from bevel_tui.cli import connect, report
from bevel_tui.cli.common.path_options import expand_path_options
from bevel_tui.clusters.secret_references import read_secret
from bevel_tui.platforms.ethereum.genesis_file import GenesisFile
from bevel_tui.records.commands import CommandAccess, ShellCommand
from bevel_tui.records.errors import BevelError
from bevel_tui.records.steps import SecretValue
from tests.platforms.besu.partners import make_genesis


@pytest.fixture
def home(tmp_path, monkeypatch):
    monkeypatch.setenv("HOME", str(tmp_path))
    return tmp_path


def test_a_replaced_file_is_not_overridden_by_its_embedded_copy(home):
    adapter = TypeAdapter(GenesisFile)
    (home / "chain.json").write_text(json.dumps(make_genesis()))
    embedded = adapter.dump_python(GenesisFile.read("~/chain.json", Path()), mode="json")
    assert adapter.validate_python(embedded, context=home / "presets").chain_id == 4242
    (home / "chain.json").write_text(json.dumps(make_genesis(chainId=9)))
    with pytest.raises(ValidationError, match="has an embedded copy that differs from the file"):
        adapter.validate_python(embedded, context=home / "presets")


def test_printed_commands_name_a_kubeconfig_that_kubectl_and_helm_can_open(home):
    commands = [
        ShellCommand(tool, ("version",)).for_context("east", "~/my config").render() for tool in ("kubectl", "helm")
    ]
    commands.append(ShellCommand("kubectl", ("get", "pods")).bind(CommandAccess("east", "~/my config")).render())
    assert {shlex.split(command)[2] for command in commands} == {str(home / "my config")}


@pytest.mark.parametrize("arguments", [["--file=~/run.md"], ["--file", "~/run.md"]])
def test_an_option_is_expanded_if_the_shell_has_not_done_so(home, arguments):
    assert report.command.make_context("report", arguments).params["file"] == home / "run.md"


def test_values_that_are_not_paths_are_unchanged():
    arguments = ["--context=~", "~/text", "--", "--folder=~/text"]
    assert expand_path_options(connect.command.params, arguments) == arguments


def test_an_unknown_user_is_a_missing_file():
    with pytest.raises(BevelError):
        read_secret(SecretValue(file="~no-such-user/password"))
