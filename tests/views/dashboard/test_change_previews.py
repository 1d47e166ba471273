"""The previews of a repair and a rollback begin with their outcome, and promise only what the effects show."""

from dataclasses import replace
from types import SimpleNamespace

import pytest

from bevel_tui.diagnosis.explanation.model import CauseList, ExplainedCause
from bevel_tui.operations.deploy.plan_diff import Preview
from bevel_tui.plan.decide.effects.lost_changes import VALUE_OVERWRITTEN
from bevel_tui.records.change_rows import ChangeRow
from bevel_tui.records.drift import DriftEntry
from bevel_tui.records.effects import NOT_REPAIRED, Effect
from bevel_tui.records.remedy import Remedy
from bevel_tui.text.display.state_labels import strip_styles
from bevel_tui.text.display.text_width import Canvas
from bevel_tui.views.dashboard.change_previews import draw_repair, draw_rollback

STEP = "east/maker-net/peer0"
LOST = Effect(
    kind="warning",
    code=VALUE_OVERWRITTEN,
    reason="a manual change is lost",
    objects=("east/maker-net/Service/peer0",),
    postscript=Remedy("Keep it"),
)
REPAIR = Preview(
    effects=(LOST,),
    changes=(SimpleNamespace(group="change", needs=""),),
    rows=(ChangeRow(sign="~", subject="maker/peer0", detail="repair", steps=(STEP,)),),
    drift=(
        DriftEntry(
            step=STEP,
            cluster="east",
            kind="Service",
            namespace="maker-net",
            name="peer0",
            state="changed",
            field="spec.selector.app",
            deployed="peer0",
            live="nope",
        ),
    ),
)
KEEPS_DATA = "No ledger data or keys are deleted."


def read_repair(preview=REPAIR, answers=("yes",), repaired=(1,)):
    location = SimpleNamespace(nodes=(SimpleNamespace(id=STEP),))
    causes = tuple(ExplainedCause((), "cause", (location,), is_enough=answer) for answer in answers)
    lines = draw_repair("trade", preview, CauseList(causes=causes), repaired, Canvas(120))
    return [strip_styles(line).strip() for line in lines]


@pytest.mark.parametrize(
    ("answers", "repaired", "sentence"),
    [
        (("no", "no"), (1, 2), "This should end the outage: it repairs both causes."),
        (("yes", "no"), (1,), "This should end the outage: it repairs cause 1, but not cause 2."),
        (("yes", "no"), (2,), "This repairs cause 2, but not cause 1. The outage may continue."),
        ((None,), (1,), "This repairs the only cause."),
        (("yes",), (), "Network trade: 1 to change."),
    ],
)
def test_a_repair_says_whether_it_ends_the_outage(answers, repaired, sentence):
    assert read_repair(answers=answers, repaired=repaired)[:2] == [sentence, KEEPS_DATA]


def test_a_repair_with_a_loss_and_a_remaining_fault_promises_nothing():
    effects = (Effect(kind="warning", is_loss=True, reason="data is lost"), Effect(kind="note", code=NOT_REPAIRED))
    lines = read_repair(replace(REPAIR, effects=effects))
    assert lines[0] == "Network trade: 1 to change."
    assert KEEPS_DATA not in lines


def test_a_row_replaces_only_the_warning_about_its_own_object():
    other = replace(LOST, reason="another change is lost", objects=("east/maker-net/Service/ca",))
    lines = read_repair(replace(REPAIR, effects=(LOST, other)))
    assert "~ maker/peer0 (cause 1)  sets selector.app of Service peer0 from nope back to peer0" in lines
    assert [line for line in lines if line.startswith("!")] == ["! another change is lost"]


@pytest.mark.parametrize("is_announced", [True, False])
def test_a_rollback_names_its_target_and_its_restart_once(is_announced):
    row = ChangeRow(sign="~", subject="Besu: version", old="2", new="1", restarts=("maker/node",))
    effects = (Effect(kind="note", code="nodes-restart", reason="maker/node restarts"),) if is_announced else ()
    preview = replace(REPAIR, rows=(row,), effects=effects)
    lines = [strip_styles(line) for line in draw_rollback("trade", 4, preview, Canvas(80))]
    assert lines[0] == "Roll back to revision 4: Besu version 2 → 1"
    assert sum("maker/node" in line for line in lines) == 1
