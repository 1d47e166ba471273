"""A stop needs consent if the nodes could not start again without one of the operator's clusters that it does not use."""

from __future__ import annotations

from dataclasses import replace

import pytest

from bevel_tui.network.ownership import seen_by
from bevel_tui.plan.decide.decide import decide
from bevel_tui.plan.decide.removals.decide_removals import select_present
from bevel_tui.plan.decide.removals.irreversible_stops import list_irreversible_stops
from bevel_tui.plan.observed.handoff_material import HandoffMaterial
from bevel_tui.plan.removal_order import removal_order
from bevel_tui.plan.step_queries import select_releases
from bevel_tui.records.errors import BevelError, Code
from tests.plan.decide.moves.editable_model import deploy, shared_state
from tests.plan.decide.removals.shrinking_networks import PAIR, TRIO, plan_removal, spread, validators

BEFORE = spread("besu", validators(3), validators(1))
HELD = spread("besu", validators(3), validators(2))


@shared_state
def begin_adding_a_validator():
    model = deploy(BEFORE)
    model.store_first_record(model.propose(HELD))
    model.network = HELD
    return model


def list_stops(proposal, decide=decide, removed=None):
    present = select_present(proposal, removal_order(proposal.all_steps), purge=False)
    effects = list_irreversible_stops(proposal, present if removed is None else removed, decide)
    return [(effect.cluster, effect.name, effect.reason) for effect in effects]


def refuse(network, running, command):
    raise BevelError(Code.ACCESS_DENIED, "Denied.")


def record_resumption(proposal):
    """Return the arguments with which the resumption is decided."""
    calls = []

    def record(*arguments):
        calls.append(arguments)
        refuse(*arguments)

    list_stops(proposal, record)
    (arguments,) = calls
    return arguments


def test_a_finished_network_resumes_without_another_cluster_if_it_has_a_copy_of_its_handoffs():
    model = deploy(BEFORE)
    reason = (
        "the stopped nodes cannot start again without cluster west: beta is needed because no other cluster has a copy "
        "of its ConfigMap besu-own-nodes"
    )
    assert list_stops(plan_removal(model, "alpha", purge=False)) == [("west", "no-resume", reason)]

    whole = model.plan()
    model.add("east", *HandoffMaterial(BEFORE, whole.former_steps, whole.running).plan_refresh()["east"])
    assert list_stops(plan_removal(model, "alpha", purge=False)) == []


def test_an_unfinished_edit_that_needs_another_cluster_makes_the_stop_irreversible():
    reason = (
        "the stopped nodes cannot start again without cluster west: beta is needed because this change adds its "
        "validator validator-beta-2"
    )
    assert list_stops(plan_removal(begin_adding_a_validator(), "alpha", purge=False)) == [("west", "no-resume", reason)]


def test_a_resumption_that_cannot_be_decided_needs_consent_for_the_unused_clusters():
    assert list_stops(plan_removal(deploy(TRIO), "alpha", purge=False), refuse) == [
        ("west and north", "no-resume", "whether the stopped nodes can start again is unknown: Denied")
    ]


def test_no_resumption_is_decided_unless_a_stop_leaves_some_of_the_operators_clusters_unused():
    model = deploy(PAIR)
    stop = plan_removal(model, "alpha", purge=False)
    only_alpha = deploy(seen_by(PAIR, ["alpha"]))
    assert list_stops(plan_removal(model, "alpha"), refuse) == []
    assert list_stops(plan_removal(model, purge=False), refuse) == []
    assert list_stops(stop, refuse, removed=[]) == []
    assert list_stops(replace(stop, last=replace(stop.last, record=None)), refuse) == []
    assert list_stops(plan_removal(only_alpha, "alpha", purge=False), refuse) == []


@pytest.mark.parametrize(
    ("facts", "silent"),
    [
        pytest.param({"is_complete": True, "completed": None}, {"west"}, id="complete"),
        pytest.param({"is_complete": False, "completed": PAIR}, {"west"}, id="unfinished-edit"),
        pytest.param({"is_complete": False, "completed": None}, set(), id="unfinished-first-deployment"),
    ],
)
def test_the_unused_clusters_count_as_silent_once_a_deployment_has_finished(facts, silent):
    proposal = plan_removal(deploy(PAIR), "alpha", purge=False)
    proposal = replace(proposal, last=replace(proposal.last, record=replace(proposal.last.record, **facts)))
    _, _, command = record_resumption(proposal)
    assert (set(command.away), command.silent, command.forgotten) == ({"west"}, silent, ())


@pytest.mark.parametrize(
    ("connected", "forgotten"), [(["east"], ("north",)), (["east", "north"], ())], ids=["unused", "connected"]
)
def test_the_resumption_continues_an_unfinished_removal_without_the_dropped_cluster(connected, forgotten):
    model = deploy(TRIO)
    model.store_first_record(model.propose(PAIR, allowed=("gamma",)))
    network, _, command = record_resumption(plan_removal(model, "alpha", purge=False, connected=connected))
    assert ([one.name for one in network.organizations], command.forgotten) == (["alpha", "beta"], forgotten)


def test_the_resumption_is_decided_without_the_stopped_releases():
    proposal = plan_removal(deploy(PAIR), "alpha", purge=False)
    own = select_releases(proposal.all_steps, "alpha")
    calls = []

    def record(network, running, command):
        calls.append({step.release for step in own if not running.revisions(step)})
        refuse(network, running, command)

    list_stops(proposal, record, removed=[step for step in own if step.release == "validator-1"])
    assert calls == [{"validator-1"}]
