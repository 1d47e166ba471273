"""The founding record says which plan each release has received, however far the last run got."""

from __future__ import annotations

from dataclasses import replace

from bevel_tui.network.changes.history import AppliedRelease
from bevel_tui.plan.decide.decision import NOTHING
from bevel_tui.plan.decide.steps.applied_releases import UNKNOWN, AppliedPlans, list_applied_after, list_applied_before
from bevel_tui.plan.decide.steps.release_digests import digest_plan
from bevel_tui.records import labels
from bevel_tui.records.release_revision import Record
from tests.plan.decide.steps.step_scenes import CHART, NODE, TASK, UPGRADE, Scene, cases, edit, make_release

LARGER_NODE = replace(NODE, values={"size": 2})
SMALL, LARGE = digest_plan(NODE), digest_plan(LARGER_NODE)
INSTALLED = Record(1, "deployed", "", digest="first")
UNKNOWN_RELEASE = AppliedRelease(UNKNOWN, UNKNOWN, UNKNOWN)
VALIDATOR = "east/alpha-bes/validator-1"


def store(*entries, step=NODE, **fields):
    scene = Scene()
    scene.record = replace(scene.record, releases={step.id: AppliedRelease(*entries)} if entries else {}, **fields)
    return scene


@cases(
    ("entry", "has_preset", "expected"),
    {
        "its entry": (("first", "planned", SMALL), True, "planned"),
        "it may have missed the preset": (("first", "planned", UNKNOWN), True, "planned"),
        "rolled back by hand": (("second", "planned", SMALL), True, UNKNOWN),
        "the planner has changed": (("first", "planned", "older"), True, SMALL),
        "the preset is not the recorded one": (("first", "planned", "older"), False, "planned"),
        "no entry": ((), True, SMALL),
        "neither an entry nor the preset": ((), False, UNKNOWN),
    },
)
def test_a_revision_stands_for_the_plan_in_its_entry(entry, has_preset, expected):
    proposal = store(*entry).propose(LARGER_NODE, former=[NODE], last={"has_recorded_preset": has_preset})
    assert AppliedPlans(proposal).find_digest(LARGER_NODE, INSTALLED) == expected


def test_an_unedited_release_stands_for_its_plan_with_the_values_from_the_clusters():
    scene = store()
    assert AppliedPlans(scene.propose(NODE)).find_digest(LARGER_NODE, INSTALLED) == LARGE
    scene.record = None
    assert AppliedPlans(scene.propose(NODE)).find_digest(LARGER_NODE, INSTALLED) == UNKNOWN


@cases(
    ("is_installed", "is_closed", "is_current"),
    {"installed": (True, False, True), "not installed": (False, False, False), "reopened": (True, True, False)},
)
def test_a_release_of_an_unfinished_first_deployment_is_current_once_all_are_installed(
    is_installed, is_closed, is_current
):
    proposal = store(is_complete=False).propose(NODE, last={"is_installed": is_installed})
    digest = AppliedPlans(proposal).find_digest(NODE, replace(INSTALLED, is_closed=is_closed))
    assert digest == (SMALL if is_current else UNKNOWN)


def test_an_attempted_edit_may_have_reached_any_release():
    proposal = store(attempted=Scene().network).propose(NODE)
    assert AppliedPlans(proposal).find_digest(NODE, INSTALLED) == UNKNOWN


@cases(
    ("changes", "revision", "is_current"),
    {
        "no edit, first revision": ([], 1, True),
        "no edit, but perhaps a reverted one": ([], 2, False),
        "an edit of something else": ([("dns.ttl", 7)], 2, True),
        "an edit of this release": ([("pods.labels", {"team": "ledger"})], 1, False),
        "an edit of the platform": ([("platform.block_period", 3)], 1, False),
    },
)
def test_after_an_unfinished_edit_only_the_releases_that_it_leaves_alone_are_current(changes, revision, is_current):
    network = Scene().network
    scene = store(is_complete=False, completed=edit(network, *changes) if changes else network)
    step = scene.step(VALIDATOR)
    installed = replace(INSTALLED, revision=revision, is_closed=step.is_closed)
    assert AppliedPlans(scene.propose(step)).find_digest(step, installed) == (
        digest_plan(step) if is_current else UNKNOWN
    )


OLD_ENTRY = ("first", "planned", UNKNOWN)
CURRENT = ("first", SMALL, SMALL)
UNEDITED = replace(NOTHING, is_unedited=True)


@cases(
    ("step", "entry", "decision", "only_repairs", "expected"),
    {
        "unedited": (NODE, OLD_ENTRY, UNEDITED, False, CURRENT),
        "it has missed an edit": (NODE, OLD_ENTRY, UPGRADE, False, OLD_ENTRY),
        "edited now": (LARGER_NODE, CURRENT, UPGRADE, False, ("first", SMALL, UNKNOWN)),
        "no decision": (NODE, (), None, True, CURRENT),
        "a known release without a decision": (LARGER_NODE, CURRENT, None, True, ("first", SMALL, UNKNOWN)),
        "a repair without its chart": (NODE, OLD_ENTRY, UNEDITED, True, OLD_ENTRY),
        "a repair with its chart": (NODE, OLD_ENTRY, replace(UNEDITED, located=CHART), True, CURRENT),
        "a repair of another revision": (NODE, ("second", SMALL, SMALL), NOTHING, True, ("first", UNKNOWN, UNKNOWN)),
        "a repair without an entry": (NODE, (), NOTHING, True, CURRENT),
    },
)
def test_the_entries_before_a_run_describe_what_is_installed(step, entry, decision, only_repairs, expected):
    scene = store(*entry)
    scene.install(NODE, marks={labels.DIGEST: "first"})
    scene.install(NODE, 2, "failed", marks={labels.DIGEST: "second"})
    decisions = {NODE.id: decision} if decision else {}
    proposal = scene.propose(step, former=[NODE], decisions=decisions, only_repairs=only_repairs)
    assert list_applied_before(proposal, proposal.running) == {NODE.id: expected}


def test_only_our_planned_releases_have_known_entries():
    foreign, edited = (make_release(name, managed=False) for name in ("foreign", "edited"))
    adopted = make_release("adopted", decided=())
    scene = Scene()
    scene.record = replace(
        scene.record, releases=dict.fromkeys((foreign.id, edited.id, "dropped"), AppliedRelease(*CURRENT))
    )
    scene.install(NODE, marks={labels.DIGEST: None})
    proposal = scene.propose(NODE, TASK, foreign, edited, adopted, former=[NODE, foreign, replace(edited, values={})])
    assert list_applied_before(proposal, proposal.running) == {
        NODE.id: UNKNOWN_RELEASE,
        TASK.id: UNKNOWN_RELEASE,
        foreign.id: CURRENT,
        edited.id: ("first", SMALL, UNKNOWN),
    }


@cases(
    ("before", "installed", "is_updated"),
    {
        "upgraded": (OLD_ENTRY, "second", True),
        "it already had the plan": (("first", LARGE, UNKNOWN), "first", True),
        "the run has left it out": (OLD_ENTRY, "first", False),
        "no digest": (OLD_ENTRY, None, False),
        "not installed": (OLD_ENTRY, "", False),
    },
)
def test_a_complete_run_records_the_plan_of_each_release_that_has_received_it(before, installed, is_updated):
    step = replace(LARGER_NODE, id=VALIDATOR)
    scene = store(*before, step=step)
    if installed != "":
        scene.install(step, marks={labels.DIGEST: installed})
    proposal = scene.propose(step)
    expected = (installed, LARGE, digest_plan(scene.step(VALIDATOR))) if is_updated else before
    assert list_applied_after(proposal, scene.record, proposal.running) == {VALIDATOR: expected}


def test_a_complete_run_drops_the_entries_of_removed_releases_unless_they_are_pending():
    scene = Scene()
    scene.install(NODE)
    entry = AppliedRelease(*CURRENT)
    state = replace(scene.record, releases={"removed": entry, "pending": entry}, pending={"beta": ("pending",)})
    proposal = scene.propose(NODE)
    assert list_applied_after(proposal, state, proposal.running) == {"pending": entry}
