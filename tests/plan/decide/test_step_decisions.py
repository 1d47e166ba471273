"""What a step's decision says about Helm, about waiting, and about the objects that handoffs copy."""

from dataclasses import replace

import pytest

from bevel_tui.plan.decide import decision
from bevel_tui.plan.decide.decision import NOTHING, Decision, LostResults
from bevel_tui.plan.decide.obstacle import format_obstacle, make_problem
from bevel_tui.plan.decide.repair_table import RERUN_JOB, RESTORE
from bevel_tui.plan.observed.drift import ObjectDrift, ReleaseDrift
from bevel_tui.records.release_revision import Record
from bevel_tui.records.remedy import Remedy
from bevel_tui.records.steps import Correction, HandoffStep, ObjectRef
from tests.plan.decide.plain_steps import make_release

UPGRADE = Decision("upgrade", "it differs")
RESTORATION = Decision("repair", "it has drifted", repair=RESTORE)
#: the decision can only be made once the handoff files exist
OPEN = Decision("none", "it waits", ready=False, located=object())
SOURCE = make_release("source", kinds=["ConfigMap"])


@pytest.mark.parametrize(
    ("decided", "changes", "uses_helm", "may_change", "may_use_helm"),
    [
        (NOTHING, False, False, False, False),
        (Decision("refuse", "it is foreign"), False, False, False, False),
        (UPGRADE, True, True, True, True),
        (RESTORATION, True, False, True, False),
        (OPEN, False, False, True, True),
        (replace(OPEN, ready=True), False, False, False, False),
        (replace(OPEN, located=None), False, False, False, False),
        (replace(OPEN, digest="known"), False, False, False, False),
    ],
    ids=["nothing", "refusal", "upgrade", "restoration", "open", "ready", "no-chart", "known-digest"],
)
def test_a_decision_tells_whether_it_writes_and_whether_with_helm(
    decided, changes, uses_helm, may_change, may_use_helm
):
    assert (decided.changes, decided.uses_helm) == (changes, uses_helm)
    assert (decision.may_change(decided), decision.may_use_helm(decided)) == (may_change, may_use_helm)


def test_an_explanation_ends_with_the_advice_if_there_is_any():
    repairs = [None, RERUN_JOB, replace(RERUN_JOB, advice=Remedy("Wait."))]
    texts = [replace(UPGRADE, repair=repair).explanation.text for repair in repairs]
    assert texts == ["it differs", "it differs", "it differs. Wait."]


def test_only_releases_with_a_decision_are_paired():
    assert decision.pair_releases([make_release("undecided"), SOURCE], {SOURCE.id: UPGRADE}) == [(SOURCE, UPGRADE)]


def test_a_step_is_unsettled_if_it_changes_or_is_not_ready():
    assert decision.list_unsettled({"same": NOTHING, "changed": UPGRADE, "open": OPEN}) == {"changed", "open"}


def test_a_step_without_a_decision_does_not_change():
    steps = [None, make_release("undecided"), SOURCE]
    assert [decision.will_change(step, {SOURCE.id: UPGRADE}) for step in steps] == [False, False, True]


def test_a_correction_stays_available_unless_helm_applies_the_release():
    decisions = {
        name: replace(decided, corrections=(Correction(name, "It is better."),))
        for name, decided in {"applied": UPGRADE, "waiting": RESTORATION}.items()
    }
    assert [one.name for one in decision.list_available_corrections(decisions)] == ["waiting"]


def with_deleted(decided, *names):
    objects = tuple(ObjectDrift(ObjectRef("v1", "ConfigMap", name, "alpha-net"), {}, None) for name in names)
    return replace(decided, drift=ReleaseDrift("alpha-net", Record(1, "deployed", "v1"), objects))


@pytest.mark.parametrize(
    ("steps", "decided", "is_changed"),
    [
        ([], UPGRADE, False),
        ([SOURCE], NOTHING, False),
        ([SOURCE], with_deleted(UPGRADE, "other"), True),
        ([SOURCE], RESTORATION, True),
        ([SOURCE], with_deleted(RESTORATION, "other", "source"), True),
        ([SOURCE], with_deleted(RESTORATION, "other"), False),
    ],
    ids=["no-producer", "unchanged", "upgraded", "unknown-drift", "source-restored", "other-object-restored"],
)
def test_a_handoffs_source_changes_with_the_release_that_creates_it(steps, decided, is_changed):
    handoff = HandoffStep(id="handoff", cluster="east", source=SOURCE.expects[0].ref, target_cluster="west")
    assert decision.will_change_source(steps, handoff, {SOURCE.id: decided}) == is_changed


def test_a_release_whose_results_are_lost_is_not_ready():
    lost = LostResults({"join": ("job",), "undecided": ("job",)})
    marked = lost.mark_unready({"join": NOTHING, "node": NOTHING})
    assert marked == {"join": replace(NOTHING, ready=False), "node": NOTHING}


@pytest.mark.parametrize(("is_certain", "severity"), [(True, "error"), (False, "warning")])
def test_an_uncertain_obstacle_is_a_warning(is_certain, severity):
    problem = make_problem("QUOTA", "the quota is used up", "Raise it.", is_certain=is_certain)
    assert (problem.severity, format_obstacle(problem)) == (severity, "the quota is used up [QUOTA]. Raise it.")
