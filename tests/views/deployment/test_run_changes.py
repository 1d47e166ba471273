"""A summary only claims the changes whose steps have succeeded."""

from __future__ import annotations

import pytest

from bevel_tui.records import events
from bevel_tui.records.change_rows import ChangeRow
from bevel_tui.text.display.state_labels import strip_styles
from bevel_tui.text.display.text_width import Canvas
from bevel_tui.views.deployment.run_changes import draw_run_changes, list_row_states
from bevel_tui.views.state import RunView

PLACE = {"kind": "release", "cluster": "east"}
PEER = ChangeRow(sign="+", subject="bank/peer1", steps=("peer", "join"))
REMOVAL = ChangeRow(sign="-", subject="bank/peer2", detail="in east", data="deleted", steps=("remove/old",))


def play_run(rows, outcomes, result="failed", undone=()):
    planned = tuple(events.PlannedStep(id=step, **PLACE) for row in rows for step in row.steps)
    view = RunView.of([events.RunStarted(network="n", plan="p", platform="fabric", clusters=("east",), steps=planned)])
    view.apply(events.ChangesPlanned(rows=rows))
    if undone:
        view.apply(events.RollbackStarted(steps=tuple(events.PlannedStep(id=step, **PLACE) for step in undone)))
    for step, outcome in outcomes.items():
        if outcome != "skipped":
            view.apply(events.StepStarted(step=step, **PLACE))
        view.apply(events.StepFinished(step=step, outcome=outcome, **PLACE))
    view.apply(events.RunFinished(outcome=result, exit_code=int(result != "ok"), duration=1))
    return view


@pytest.mark.parametrize(
    ("peer", "join", "result", "state"),
    [
        ("ok", "unchanged", "failed", "done"),
        ("ok", "failed", "failed", "not finished"),
        ("ok", "skipped", "ok", "not finished"),
        ("skipped", "skipped", "interrupted", "not started"),
        ("unchanged", "unchanged", "ok", "not needed"),
    ],
)
def test_the_steps_decide_the_state(peer, join, result, state):
    assert list_row_states(play_run((PEER,), {"peer": peer, "join": join}, result)) == [(PEER, state)]


@pytest.mark.parametrize(("is_alone", "count"), [(False, 0), (True, 2)])
def test_shared_restarts_are_left_to_the_effects_if_those_are_shown(is_alone, count):
    rows = tuple(ChangeRow(sign="~", subject=name, restarts=("2 peers",), steps=(name,)) for name in ("tag", "image"))
    view = play_run(rows, {"tag": "ok", "image": "ok"}, "ok")
    view.apply(events.Notice(text="2 peers restart", code="nodes-restart", is_effect=True))
    lines = map(strip_styles, draw_run_changes(view, Canvas(80), most=6, is_alone=is_alone))
    assert sum(line.endswith("restarted 2 peers") for line in lines) == count


def test_a_rollback_takes_back_an_addition():
    view = play_run((PEER,), {"peer": "ok", "join": "ok", "remove/peer": "ok"}, "interrupted", ["remove/peer"])
    assert list_row_states(view) == [(PEER, "rolled back")]


def test_a_short_list_keeps_removals_and_claims_no_deletion_that_did_not_happen():
    view = play_run((PEER, PEER, REMOVAL), {"peer": "ok", "join": "ok"})
    assert list(map(strip_styles, draw_run_changes(view, Canvas(80), most=0))) == [
        "Changes    2 added, 1 not started",
        "  - bank/peer2  in east  not started",
        "  and 2 more: bevel-tui report",
    ]
