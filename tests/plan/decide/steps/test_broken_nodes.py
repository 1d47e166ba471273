"""Nodes that hold up a change: one that the change has broken, and stopped peers that would miss new orderers."""

from __future__ import annotations

from dataclasses import replace

from bevel_tui.network.changes.node_effects import NodeChange
from bevel_tui.plan.decide.decision import NOTHING
from bevel_tui.plan.decide.proposal import NodeWork
from bevel_tui.plan.decide.steps.broken_nodes import (
    BROKEN_NODE_FIRST,
    BROKEN_NODE_LEFT_OUT,
    check_broken_nodes,
    is_broken,
)
from bevel_tui.plan.decide.steps.stopped_peers import check_stopped_peers
from bevel_tui.plan.observed.rollout_marks import NodePodState
from bevel_tui.platforms.common.membership import CONSENTER_JOINS
from bevel_tui.records import labels
from bevel_tui.records.effects import make_effect
from tests.plan.decide.steps.step_scenes import FORBIDDEN, NODE, UPGRADE, Scene, cases, locate, make_object

VALIDATOR, MEMBER = "east/alpha-bes/validator-1", "west/beta-bes/member-beta-1"
BROKEN = "alpha/validator-1 has not worked since it was changed"


@cases(
    ("state", "decision", "mark", "expected"),
    {
        "failing with a change": ("failing", NOTHING, "worked", True),
        "failing as it has worked": ("failing", NOTHING, "today", False),
        "failing without a mark": ("failing", NOTHING, "", False),
        "ready": ("ready", UPGRADE, "worked", False),
        "stopped": ("stopped", NOTHING, "worked", False),
        "started again": ("stopped", UPGRADE, "worked", True),
    },
)
def test_a_node_is_broken_if_it_is_down_with_other_templates_than_it_worked_with(state, decision, mark, expected):
    proposal = Scene().propose(decisions={NODE.id: decision})
    assert is_broken(proposal, NodePodState(NODE, state, "today"), mark) is expected


def break_validator(*, is_ready=False):
    scene = Scene()
    for step_id in (VALIDATOR, "east/alpha-bes/ledger-policies"):
        scene.install(scene.step(step_id), marks={labels.WORKED_WITH: "worked"})
    scene.change(locate("StatefulSet", "besu-node-validator-1"), "status.readyReplicas", int(is_ready))
    return scene


def check(scene, restarting, **options):
    changes = tuple(NodeChange(step_id, "", "", "validator", "restart") for step_id in restarting)
    return check_broken_nodes(scene.propose(nodes=NodeWork(changes=changes), **options))


@cases(
    ("is_ready", "restarting", "is_announced"),
    {
        "another node restarts": (False, [VALIDATOR, MEMBER], True),
        "only the broken one restarts": (False, [VALIDATOR], False),
        "nothing restarts": (False, [], False),
        "it works again": (True, [MEMBER], False),
    },
)
def test_other_nodes_only_restart_after_a_broken_one(is_ready, restarting, is_announced):
    additions = check(break_validator(is_ready=is_ready), restarting)
    notice = (BROKEN_NODE_FIRST, f"{BROKEN}, so the other nodes restart only after it.")
    assert [(one.code, one.text) for one in additions.notices] == [notice] * is_announced
    assert (additions.nodes.marks, list(additions.gated_effects)) == ({VALIDATOR: "worked"}, [])


def test_a_run_that_leaves_out_a_broken_node_may_not_restart_another():
    refusal = make_effect(BROKEN_NODE_LEFT_OUT, "alpha/validator-1", f"{BROKEN}, and this run leaves it out", "never")
    additions = check(break_validator(), [MEMBER], left_alone=("alpha",))
    assert (additions.effects, additions.gated_effects, additions.notices) == ([refusal], [refusal], [])
    assert check(break_validator(), [], left_alone=("alpha",)).nodes.marks == {}


def test_a_node_that_cannot_be_read_or_is_not_installed_has_no_mark():
    scene = break_validator()
    assert check(scene, [MEMBER], silent=["east"]).nodes.marks == {}
    scene.model.failures["east", "Secret"] = FORBIDDEN
    scene.model.delete_objects("west", lambda ref: ref.kind == "Secret")
    assert check(scene, [MEMBER]).nodes.marks == {}


PEER = replace(NODE, upgrades_after=("consenters",))
JOINS = make_effect(CONSENTER_JOINS, "", "")
OTHER = make_effect("other", "", "")
PROBLEM = "alpha/node would start before the orderers change, and keep using only the old ones"


def stop_peer():
    scene = Scene()
    scene.put(make_object(locate("PersistentVolumeClaim", "data-node-0")))
    return scene


def test_stopped_peers_do_not_resume_with_new_orderers_unless_that_change_has_begun():
    (refusal,) = check_stopped_peers(stop_peer().propose(PEER, former=[NODE], effects=(OTHER, JOINS)))
    assert (refusal.kind, refusal.reason) == ("never", PROBLEM)
    (warning,) = check_stopped_peers(stop_peer().propose(PEER, former=[NODE, PEER], effects=(JOINS,)))
    advice = "after this deployment, delete the peers' pods one at a time, so that they restart"
    assert (warning.kind, warning.reason) == ("warning", f"{PROBLEM}; {advice}")


@cases(
    ("step", "options"),
    {
        "no new orderer": (PEER, {"effects": (OTHER,)}),
        "not a peer": (NODE, {}),
        "another operator's": (replace(PEER, managed=False), {}),
        "away": (PEER, {"silent": ["east"]}),
    },
)
def test_other_stopped_nodes_do_not_hold_up_new_orderers(step, options):
    assert check_stopped_peers(stop_peer().propose(step, **({"effects": (JOINS,)} | options))) == []


def test_neither_a_new_nor_a_running_peer_holds_up_new_orderers():
    assert check_stopped_peers(Scene().propose(PEER, effects=(JOINS,))) == []
    scene = stop_peer()
    scene.install(PEER)
    assert check_stopped_peers(scene.propose(PEER, effects=(JOINS,))) == []
