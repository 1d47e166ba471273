"""The commands that a run offers at its end."""

from __future__ import annotations

from typing import get_args

from bevel_tui import api
from bevel_tui.records.events import RunFinished
from bevel_tui.records.open_items import OpenAction
from bevel_tui.views.deployment.next_steps import after, suggest_for_open_items


def finished(outcome: str, exit_code: int) -> RunFinished:
    return RunFinished(run="r", seq=1, time=1.0, outcome=outcome, exit_code=exit_code, duration=1.0)


def commands(outcome: str, exit_code: int, **options: bool) -> list[str]:
    steps = after(finished(outcome, exit_code), "my.yaml", **options)
    return [step.command.split()[1] for step in steps]


def test_run_without_its_records_offers_them() -> None:
    assert commands("timed-out", 4, records_missing=True) == ["dns", "deploy"]
    assert commands("interrupted", 130, records_missing=True) == ["dns", "deploy"]


def test_interrupted_run_offers_no_search_for_its_cause() -> None:
    assert commands("interrupted", 130) == ["deploy"]
    assert commands("failed", 1) == ["diagnose", "deploy"]


def test_no_command_needs_simulated_clusters_that_end() -> None:
    steps = after(finished("ok", 0), "my.yaml", rehearsal=True)
    assert [step.command for step in steps if "deploy" in step.command] == ["bevel-tui deploy my.yaml --sandbox"]
    assert "dashboard" not in commands("ok", 0, rehearsal=True)


def test_an_interrupted_run_without_a_file_is_resumed_by_its_name() -> None:
    steps = after(finished("interrupted", 130), None, network=api.load("besu-haproxy"))
    assert [step.command for step in steps] == ["bevel-tui deploy besu-haproxy"]


def test_a_deployment_with_failed_checks_has_to_be_repeated() -> None:
    assert commands("unreachable", 5) == ["check", "deploy", "report"]
    steps = after(finished("unreachable", 5), None, kubeconfig="k", network=api.load("besu-haproxy"))
    assert steps[1].command == "bevel-tui deploy besu-haproxy --kubeconfig k"


def test_a_rehearsals_open_items_have_advice_but_no_commands():
    steps = suggest_for_open_items(api.load("besu-haproxy"), "my.yaml", rehearsal=True)
    assert steps.keys() == set(get_args(OpenAction))
    assert [action for action, step in steps.items() if step.command or not step.purpose] == []
