"""Errors have one form, and the commands that they suggest keep the options of the command that failed."""

from __future__ import annotations

import shlex
from collections.abc import Iterator
from contextlib import contextmanager

import click
import pytest

from bevel_tui.cli import cli
from bevel_tui.cli.common.record_invocation import record_invocation
from bevel_tui.records.commands import (
    ANY_PRESET,
    CHECK,
    DEPLOY,
    bevel_tui_command,
    kubectl,
    next_command,
    retry_command,
)
from bevel_tui.records.errors import BevelError, Code
from bevel_tui.records.invocation import KEPT_OPTIONS, RETRY_OPTIONS, Invocation
from bevel_tui.records.remedy import advise
from tests.cli.command_tree import COMMANDS

TARGET = "'my net.yaml' --as bank --kubeconfig k"
DEPLOYMENT = f"deploy {TARGET} --charts c --allow-destructive shop --yes"


@contextmanager
def running(line: str) -> Iterator[None]:
    name, *arguments = shlex.split(line)
    with click.Context(cli) as root:
        record_invocation(COMMANDS[f"bevel-tui {name}"].make_context(name, arguments, parent=root))
        yield


@pytest.mark.parametrize("name", KEPT_OPTIONS)
def test_each_command_keeps_exactly_the_shared_options_that_it_takes(name):
    flags = {flag for parameter in COMMANDS[f"bevel-tui {name}"].params for flag in parameter.opts}
    assert {*KEPT_OPTIONS[name], *RETRY_OPTIONS.get(name, ())} <= flags
    assert flags & {"--preset", "--as", "--domain", "--kubeconfig", "--charts"} <= set(KEPT_OPTIONS[name])


@pytest.mark.parametrize(
    ("command", "expected"),
    [
        (DEPLOY, f"bevel-tui deploy {TARGET} --charts c"),
        (CHECK, f"bevel-tui check {TARGET}"),
        (next_command("destroy --purge-data"), f"bevel-tui destroy {TARGET} --purge-data"),
        (next_command("handoff export --for shop"), f"bevel-tui handoff export --for shop --preset {TARGET}"),
        (next_command("restore FILE --context new"), "bevel-tui restore FILE --context new --kubeconfig k"),
        (bevel_tui_command("pay", "backup --as shop"), "bevel-tui backup pay --kubeconfig k --as shop"),
        (bevel_tui_command("pay").without("--as"), "bevel-tui deploy pay --kubeconfig k --charts c"),
        (kubectl(None, "version").for_context("east", "own"), "kubectl --kubeconfig own --context east version"),
        (
            kubectl(None, "version").and_then(CHECK).for_context("east"),
            f"kubectl --kubeconfig k --context east version && bevel-tui check {TARGET}",
        ),
    ],
)
def test_a_suggested_command_keeps_options_but_no_consents(command, expected):
    with running(DEPLOYMENT):
        assert command.spell() == expected


@pytest.mark.parametrize(
    "line",
    [
        DEPLOYMENT,
        "deploy --preset besu-haproxy",
        "destroy a.yaml --forget-cluster west --purge-data",
        "renew a.yaml --within 400d --ca --dry-run",
        "cleanup pay --kubeconfig k --context spare",
        f"restore {__file__} --key {__file__} --without-volumes",
    ],
)
def test_an_interrupted_command_is_repeated_with_its_consents(line):
    with running(line):
        assert BevelError(Code.INTERRUPTED, "Stopped.").remedy == f"To continue, run: bevel-tui {line}"


def test_a_plan_is_applied_with_its_consents():
    with running("plan --preset a.yaml --diff --allow-destructive shop"):
        assert retry_command("deploy").spell() == "bevel-tui deploy a.yaml --allow-destructive shop"


def test_a_rehearsal_suggests_nothing_for_the_real_clusters():
    with running("deploy --preset a.yaml --sandbox"):
        assert bevel_tui_command("pay").spell() == "bevel-tui deploy a.yaml --sandbox"
        assert bevel_tui_command(ANY_PRESET, "destroy").spell() == "bevel-tui destroy FILE"


@pytest.mark.parametrize("url", ["https://me:secret@charts.test/a.tgz", "https://charts.test/a.tgz?token=secret"])
def test_a_url_with_a_secret_is_not_repeated(url):
    with running(f"deploy --preset a.yaml --charts {url}"):
        assert DEPLOY.spell() == "bevel-tui deploy a.yaml --charts URL"


def test_the_kubeconfigs_in_a_preset_are_used():
    invocation = Invocation("deploy", preset="a.yaml", cluster_kubeconfigs=(("east", "e"),))
    command = kubectl(None, "version").and_then(bevel_tui_command("pay")).for_context("east")
    expected = "kubectl --kubeconfig e --context east version && bevel-tui deploy a.yaml"
    assert command.complete(invocation).complete(invocation).render() == expected


def test_an_error_keeps_its_command_beside_the_text():
    with running(DEPLOYMENT):
        error = BevelError(Code.USAGE, "No.", remedy=advise("Run: ", CHECK))
    assert (error.advice.parts, error.remedy) == (("Run: ", CHECK), f"Run: bevel-tui check {TARGET}")
    assert CHECK.spell() == "bevel-tui check"


def test_a_wrong_argument_has_the_form_of_other_errors(bevel):
    assert bevel("deploy", "a.yaml", "b.yaml").stderr.splitlines() == [
        "✗ Unexpected extra argument (b.yaml). Specify one file or network.  [usage]",
        "  Fix      See `python -m bevel_tui deploy --help`.",
    ]


def test_a_retry_keeps_the_selection_before_the_network_is_found():
    invocation = Invocation("destroy", options=(("--as", "beta"), ("--context", "staging"), ("--purge-data", "")))
    command = retry_command("destroy").complete(invocation)
    assert command.render() == "bevel-tui destroy --as beta --context staging --purge-data"


def test_the_users_file_does_not_stand_for_another_network():
    invocation = Invocation("deploy", preset="a.yaml", cluster_kubeconfigs=(("east", "e"),), network="mine")
    assert bevel_tui_command("other", "destroy").complete(invocation).render() == "bevel-tui destroy other"


@pytest.mark.parametrize(
    ("text", "expected"),
    [
        (
            "Run `bevel-tui renew`, then `bevel-tui check`.",
            f"Run `bevel-tui renew {TARGET}`, then `bevel-tui check {TARGET}`.",
        ),
        ("Run `bevel-tui check other`.", "Run `bevel-tui check other`."),
        ("`bevel-tui deploy` rejoins it.", "`bevel-tui deploy` rejoins it."),
        ("bevel-tui checks it.", "bevel-tui checks it."),
    ],
)
def test_a_command_that_advice_names_keeps_the_options(text, expected):
    with running(DEPLOYMENT):
        assert advise(text).spell() == advise(expected).spell() == expected
        assert advise(text).text == text
