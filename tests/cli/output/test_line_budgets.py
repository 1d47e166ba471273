"""How much a deployment says, in a pipe and at its end, and what it says only once."""

from __future__ import annotations

import pytest

from bevel_tui.cli.output.brief_lines import BRIEF_HEARTBEAT
from bevel_tui.records import events
from bevel_tui.records.change_rows import ChangeRow
from bevel_tui.records.findings import Finding
from bevel_tui.text.display.state_labels import strip_styles
from bevel_tui.text.display.text_width import Canvas
from bevel_tui.views.review.change_list import draw_rows
from bevel_tui.views.state import RunView
from tests.cli.output.printed_lines import print_lines, print_summary

PLACE = {"step": "east/maker/peer0", "cluster": "east"}
START = (
    events.RunStarted(
        time=0,
        network="trade",
        plan="p",
        platform="fabric",
        clusters=("east", "west"),
        steps=[{"id": PLACE["step"], "kind": "release", "cluster": "east", "release": "peer0", "is_node": True}],
    ),
    events.StepStarted(time=0, kind="release", release="peer0", **PLACE),
)


def test_a_long_step_shows_that_it_is_alive():
    waiting = events.StepWaiting(time=1, waiting_for=("its image",), **PLACE)
    assert print_lines(*START, waiting, until=BRIEF_HEARTBEAT - 1) == []
    assert print_lines(*START, waiting, until=BRIEF_HEARTBEAT) == ["still running: peer0"]


@pytest.mark.parametrize(("outcome", "is_shown"), [("ok", False), ("failed", True)])
def test_only_a_failed_step_shows_its_log(outcome, is_shown):
    log = events.LogLine(source="helm", text="NotFound", **PLACE)
    lines = print_lines(*START, log, events.StepFinished(kind="release", outcome=outcome, **PLACE))
    assert ("east log helm: NotFound" in lines) == is_shown


def test_a_warning_that_clusters_share_is_said_once():
    warnings = [
        events.Notice(level="warning", cluster=name, text=f"cluster {name} has one node") for name in ("east", "west")
    ]
    assert print_lines(*START, *warnings) == ["east warning cluster east has one node (also in west)"]
    view = RunView.of([*START, *warnings, events.RunFinished(outcome="ok", exit_code=0, duration=1)])
    assert [line for line in print_summary(view) if line.startswith("!")] == [
        "! cluster east has one node (also in west)"
    ]


@pytest.mark.parametrize(("kind", "is_withdrawn"), [("release", True), ("links", False)])
def test_a_warning_is_withdrawn_when_its_step_succeeds_unless_a_link_stays_blocked(kind, is_withdrawn):
    started = START[0].model_copy(update={"steps": (START[0].steps[0].model_copy(update={"kind": kind}),)})
    finding = Finding(code="QUOTA", severity="warning", cluster="east", kind="Pod", name="a", cause="Full.", remedy="x")
    raised = events.FindingRaised(step=PLACE["step"], finding=finding)
    stalled = events.StepStalled(causes=(finding.id,), **PLACE)
    lines = print_lines(started, raised, stalled, events.StepFinished(kind=kind, outcome="ok", duration=2, **PLACE))
    assert (lines[-1] == "east ok peer0 in 2.0 s; the problems reported for it no longer apply") == is_withdrawn


@pytest.mark.parametrize(("later", "is_stalled"), [(("a", "b"), False), (("a", "b", "d"), True)])
def test_a_step_whose_list_is_shrinking_is_not_stalled(later, is_stalled):
    run = (
        *START,
        events.StepWaiting(time=1, waiting_for=("a", "b", "c"), **PLACE),
        events.StepWaiting(time=25, waiting_for=later, **PLACE),
        events.StepStalled(time=31, seconds=30, waiting_for=later, **PLACE),
    )
    assert bool(RunView.of(run).list_stalled_steps()) == is_stalled
    assert bool(print_lines(*run)) == is_stalled


@pytest.mark.parametrize(("budget", "suggests_timeout"), [(300, True), (3, False)])
def test_a_timeout_has_a_code_and_suggests_the_option_that_would_help(budget, suggests_timeout):
    started = START[1].model_copy(update={"budget": budget})
    ended = events.StepFinished(kind="release", outcome="timed-out", duration=3, reason="the time is up", **PLACE)
    finished = events.RunFinished(outcome="timed-out", exit_code=4, duration=3)
    lines = print_summary(RunView.of([START[0], started, ended, finished]))
    cause = lines.index("✗ 1  The time is up")
    assert lines[cause + 1] == "     [timed-out] · peer0"
    assert ("--timeout" in " ".join(lines)) == suggests_timeout


def test_a_long_cause_takes_three_lines():
    ended = events.StepFinished(kind="release", outcome="failed", reason="word " * 200, **PLACE)
    lines = print_summary(RunView.of([*START, ended, events.RunFinished(outcome="failed", exit_code=1, duration=3)]))
    cause = next(number for number, line in enumerate(lines) if line.startswith("✗ 1"))
    assert len(lines[cause:]) == 3


def test_the_states_of_unfinished_changes_are_aligned():
    rows = [
        ChangeRow(sign="+", subject="organization maker", detail="in east: 1 CA, 1 orderer, 1 peer"),
        ChangeRow(sign="+", subject="channel orders"),
    ]
    lines = draw_rows([(row, "not finished") for row in rows], Canvas(79))
    assert len({strip_styles(line).index("not finished") for line in lines}) == 1
