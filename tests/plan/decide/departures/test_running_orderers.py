"""Removing another operator's orderer needs consent only if our peers would go on sending transactions to it."""

import functools
from dataclasses import replace

import pytest

from bevel_tui.network.changes.node_effects import NodeChange
from bevel_tui.network.ownership import seen_by
from bevel_tui.plan.decide.decision import Decision
from bevel_tui.plan.decide.departures.running_orderers import check_running_orderers
from bevel_tui.plan.decide.proposal import Additions, NodeWork
from bevel_tui.plan.observed.observed_state import NotObserved, ObservedState
from bevel_tui.plan.step_queries import select_releases
from bevel_tui.reachability.ledger_facts import UNNAMED
from bevel_tui.records.release_revision import Record
from tests.plan.decide.small_networks import WITHOUT_BETA, deploy, make_fabric, with_record

PEER, ORDERER, LEAVER = "east/alpha-net/peer0", "east/alpha-net/orderer1", "west/beta-net/orderer-beta-1"
INSTALL = Decision("install", "it is new")
RESTARTED = {"orders": replace(UNNAMED, has_joined_since_start=False)}
JOINED = {"orders": replace(UNNAMED, has_joined_since_start=True)}
FAILURES = (
    "risk",
    "alpha/peer0 would keep sending transactions to beta/orderer-beta-1 after the removal, so writes fail until a restart is over",
)
TEST = ("note", "a restart of alpha/peer0 is only needed if beta/orderer-beta-1 can still be reached after the removal")


@functools.cache
def remove_beta(own_orderers=3):
    """Return the removal of beta's orderer, with one Job that first tests alpha's peer."""
    ours = ("organizations.0.fabric.orderers", own_orderers)
    former = make_fabric(ours, ("organizations.1.fabric", {"orderers": 1, "peers": 0}))
    proposal = deploy(seen_by(former, ["alpha"])).propose(make_fabric(ours, *WITHOUT_BETA), "read")
    job = replace(select_releases(proposal.plan.steps)[-1], tests_peers=(PEER,))
    return replace(proposal, plan=replace(proposal.plan, steps=(job,)), decisions={job.id: INSTALL})


def check(proposal, readings):
    """Run the rule with the readings of the nodes that it asks."""
    with pytest.raises(NotObserved) as missing:
        check_running_orderers(replace(proposal, running=ObservedState("trade")))
    (question,) = missing.value.questions
    answers = {question: {node: channels for node, channels in readings.items() if node in question.nodes}}
    additions = check_running_orderers(replace(proposal, running=ObservedState("trade", answers=answers)))
    assert list(additions.gated_effects) == [effect for effect in additions.effects if effect.kind == "risk"]
    return [(effect.kind, effect.reason) for effect in additions.effects]


def hear(count):
    return {"orders": replace(UNNAMED, active_voters=count)}


@pytest.mark.parametrize(
    ("readings", "effects"),
    [
        ({PEER: JOINED, LEAVER: RESTARTED}, []),
        ({PEER: RESTARTED, LEAVER: RESTARTED}, [FAILURES]),
        ({PEER: {**JOINED, "other": RESTARTED["orders"]}, LEAVER: RESTARTED}, [FAILURES]),
        ({LEAVER: RESTARTED}, [FAILURES]),
        ({PEER: RESTARTED, ORDERER: hear(4)}, [FAILURES]),
        ({PEER: RESTARTED, ORDERER: hear(3)}, [TEST]),
    ],
    ids=["never-restarted", "restarted", "one-old-channel", "silent-peer", "heard-by-ours", "already-stopped"],
)
def test_writes_fail_only_if_a_peer_has_restarted_and_the_leaving_orderer_runs(readings, effects):
    assert check(remove_beta(), readings) == effects


def test_a_peer_that_this_run_restarts_counts_as_restarted():
    nodes = NodeWork(changes=(NodeChange(PEER, "alpha", "peer0", "peer", "restart"),))
    assert check(replace(remove_beta(), nodes=nodes), {PEER: JOINED, LEAVER: RESTARTED}) == [FAILURES]


def test_an_orderer_that_the_ledger_needs_cannot_stop_first_so_the_failures_are_only_announced():
    assert check(remove_beta(1), {PEER: RESTARTED, LEAVER: RESTARTED}) == [("warning", FAILURES[1])]


def test_no_node_is_asked_unless_our_new_job_removes_an_orderer_that_may_run():
    proposal = replace(remove_beta(), running=ObservedState("trade"))
    (job,) = proposal.plan.steps
    gone = tuple(replace(step, is_gone=step.cluster == "west") for step in proposal.former_steps)
    variants = [
        {"decisions": {job.id: replace(INSTALL, records=(Record(1, "deployed", "v1"),))}},
        {"plan": replace(proposal.plan, steps=(replace(job, managed=False),))},
        {"last": replace(proposal.last, steps=gone)},
        {"last": replace(proposal.last, record=None)},
        {"network": proposal.former_state.applied},
    ]
    assert [check_running_orderers(replace(proposal, **variant)) for variant in variants] == [Additions()] * 5


def test_one_running_orderer_among_those_that_leave_is_enough():
    former = make_fabric(
        ("organizations.0.fabric.orderers", 3), ("organizations.1.fabric", {"orderers": 2, "peers": 0})
    )
    proposal = with_record(remove_beta(), applied=seen_by(former, ["alpha"]))
    assert [kind for kind, _ in check(proposal, {PEER: RESTARTED, LEAVER: RESTARTED})] == ["risk"]
