"""A run stops before its first change if it would wait in vain for nodes that are away, down or cut off."""

from __future__ import annotations

from dataclasses import replace

from bevel_tui.network.changes.node_effects import NodeChange
from bevel_tui.plan.decide.absence.missing_nodes import (
    NodeStatesOf,
    check_missing_nodes,
    describe_stall,
    exempt_upgrades_in_place,
    find_lasting_shortfalls,
    list_cut_off_names,
)
from bevel_tui.plan.decide.decision import NOTHING, Decision
from bevel_tui.plan.decide.proposal import Additions, NodeWork
from bevel_tui.plan.decide.repair_table import RESTORE
from bevel_tui.platforms.common.absence import make_need
from bevel_tui.platforms.common.quorums import LedgerNode, NodeQuorum, Service
from bevel_tui.records.effects import make_effect
from bevel_tui.records.release_revision import Record
from tests.plan.decide.steps.step_scenes import (
    FORBIDDEN,
    INSTALL,
    JOB,
    NODE,
    TASK,
    UNREADY,
    UPGRADE,
    Scene,
    cases,
    change_organization,
    make_release,
)

FIRST = LedgerNode("alpha", "east", "alpha-bes", "node", "validator")
SECOND = replace(FIRST, release="second")
BETAS = LedgerNode("beta", "west", "beta-bes", "node", "validator")
GAMMAS = LedgerNode("gamma", "south", "gamma-bes", "node", "validator")
VOTERS = (FIRST, SECOND, BETAS, GAMMAS)
LEDGER = Service("consensus", "the ledger", NodeQuorum(3, VOTERS))
CONTRACT = Service("endorsement", "the contract", NodeQuorum(3, VOTERS))
BETAS_JOB = make_release("task", JOB, cluster="west")
PAUSE = make_effect(
    "restart-breaks-quorum",
    "the ledger",
    "without beta, the ledger pauses while alpha/node restarts",
    "risk",
    "ledger-pause",
)


def make_states(service=LEDGER, **states):
    """The nodes work, except for those of the named organizations."""
    return {service: {node: states.get(node.organization, "working") for node in service.quorum.list_nodes()}}


def change_node(action, step_id=NODE.id):
    return NodeChange(step_id, "alpha", "node", "validator", action)


def check(states, *steps, scene=None, action="restart", **options):
    scene = scene or Scene()
    scene.replies[NodeStatesOf] = lambda _: states
    return check_missing_nodes(scene.propose(NODE, *steps, nodes=NodeWork(changes=(change_node(action),)), **options))


def list_reasons(additions):
    return [effect.reason for effect in additions.gated_effects]


@cases(
    ("state", "options", "is_paused"),
    {
        "away": ("unknown", {"silent": ["west"]}, True),
        "away, and the pod may restart": ("unknown", {"silent": ["west"], "action": "may-restart"}, True),
        "away, and the pod stays": ("unknown", {"silent": ["west"], "action": "keep"}, False),
        "left out but working": ("working", {"left_alone": ("beta",)}, False),
        "down but present": ("down", {"left_alone": ("gamma",)}, False),
        "cut off during an edit": ("cut-off", {"former": []}, True),
        "cut off without an edit": ("cut-off", {"left_alone": ("gamma",)}, False),
        "in a forgotten cluster": ("unknown", {"former": [NODE, replace(BETAS_JOB, is_gone=True)]}, True),
        "in a cluster that exists": ("unknown", {"former": [NODE, BETAS_JOB]}, False),
        "the network is stopped": ("unknown", {"silent": ["west"], "last": {"is_installed": False}}, False),
        "refused anyway": ("unknown", {"silent": ["west"], "rejection": FORBIDDEN}, False),
    },
)
def test_a_restart_needs_consent_if_the_missing_voters_will_not_return(state, options, is_paused):
    additions = check(make_states(beta=state), **options)
    assert (list(additions.effects), list(additions.gated_effects)) == ([PAUSE] * is_paused,) * 2
    assert additions.nodes.unguarded_ids == ({NODE.id} if is_paused else set())


def test_a_forgotten_cluster_only_counts_for_the_consensus():
    assert check(make_states(CONTRACT, beta="unknown"), former=[NODE, replace(BETAS_JOB, is_gone=True)]).effects == []


@cases(
    ("record", "options"),
    {
        "a new network": (None, {"silent": ["west"]}),
        "nobody is absent, and nothing is edited": ({}, {}),
        "nothing restarts, and nothing is edited": ({}, {"silent": ["west"], "action": "keep"}),
        "an edit after a failed run": ({"is_complete": False}, {"former": []}),
    },
)
def test_the_nodes_are_not_asked_without_a_reason(record, options):
    scene = Scene()
    scene.record = None if record is None else replace(scene.record, **record)
    assert check(FORBIDDEN, scene=scene, **options) == Additions()


def test_nodes_in_one_cluster_cannot_be_cut_off():
    scene = Scene()
    scene.replies[NodeStatesOf] = lambda _: FORBIDDEN
    assert check_missing_nodes(scene.propose(NODE, former=[], running=scene.observe("west", "south"))) == Additions()


def test_an_organization_is_cut_off_unless_one_of_its_voters_works():
    states = make_states(beta="cut-off", gamma="down")
    states[LEDGER][SECOND] = "missing-turns"
    assert list_cut_off_names(states | make_states(CONTRACT)) == {"beta"}
    states[LEDGER][FIRST] = "down"
    assert list_cut_off_names(states) == {"alpha", "beta"}


def test_a_shortfall_only_lasts_if_the_missing_organizations_alone_cause_it():
    majority = replace(LEDGER, quorum=NodeQuorum(2, VOTERS))
    states = make_states(majority, beta="unknown", gamma="down")
    restarting = {FIRST.id}
    assert find_lasting_shortfalls(states, restarting, {"beta", "gamma"}).keys() == {FIRST}
    assert find_lasting_shortfalls(states, restarting, {"beta"}) == {}


def test_the_last_voters_are_not_blamed_on_an_organization_that_works():
    all_needed = replace(LEDGER, quorum=NodeQuorum(4, VOTERS))
    assert find_lasting_shortfalls(make_states(all_needed, beta="down"), {FIRST.id}, {"gamma"}) == {}


def test_a_chaincode_server_causes_no_shortfall():
    server = replace(FIRST, role="chaincode")
    service = replace(CONTRACT, quorum=NodeQuorum(1, (server, BETAS)))
    assert find_lasting_shortfalls(make_states(service, beta="unknown"), {server.id}, {"beta"}) == {}


ALPHAS_NODES = [f"east/alpha-net/{name}" for name in ("orderer1", "orderer2", "peer0", "peer1")]


@cases(
    ("unready", "changing", "former", "is_stalled"),
    {
        "no node is ready": (ALPHAS_NODES, BETAS_JOB, [], True),
        "one is ready": (ALPHAS_NODES[1:], BETAS_JOB, [], False),
        "the run changes its cluster": (ALPHAS_NODES, TASK, [], False),
        "the run changes nothing": (ALPHAS_NODES, None, [], False),
        "no edit": (ALPHAS_NODES, BETAS_JOB, None, False),
    },
)
def test_an_edit_does_not_wait_for_an_organization_that_is_down(unready, changing, former, is_stalled):
    scene = Scene("fabric")
    decisions = dict.fromkeys(unready, UNREADY) | ({changing.id: INSTALL} if changing else {})
    additions = check({}, TASK, BETAS_JOB, scene=scene, former=former, decisions=decisions, left_alone=("gamma",))
    stalls = [(effect.reason, effect.words["alternative"]) for effect in additions.gated_effects]
    reason = "the run would have to wait for alpha, but none of its nodes is ready"
    assert stalls == [(reason, " To continue without alpha for now, add: --as beta")] * is_stalled


def test_an_organization_without_nodes_is_never_down():
    scene = Scene()
    roles = scene.network.organizations[1].besu.model_copy(update={"members": 0})
    scene.network = change_organization(scene.network, "beta", besu=roles)
    assert list_reasons(check({}, scene=scene, former=[], decisions={NODE.id: UPGRADE})) == []


INSTALLED = replace(UPGRADE, records=(Record(1, "deployed", ""),))


@cases(
    ("step_id", "decision", "is_stalled"),
    {
        "its Job": ("west/beta-bes/admit-nodes", INSTALLED, True),
        "its unchanged Job": ("west/beta-bes/admit-nodes", NOTHING, False),
        "another's Job": ("east/alpha-bes/admit-nodes", INSTALLED, False),
        "its new node": ("west/beta-bes/member-beta-1", INSTALL, True),
        "its edited node": ("west/beta-bes/member-beta-1", INSTALLED, False),
        "its new policies": ("west/beta-bes/ledger-policies", INSTALL, False),
    },
)
def test_an_organization_that_is_cut_off_cannot_reach_the_ledger(step_id, decision, is_stalled):
    scene = Scene()
    options = {"former": [], "decisions": {step_id: decision}, "action": "keep"}
    additions = check(make_states(beta="cut-off"), scene.step(step_id), scene=scene, **options)
    reason = "the run would have to wait for beta, but its nodes are cut off from the others"
    assert list_reasons(additions) == [reason] * is_stalled


HALTED = make_states(alpha="unknown", beta="stalled", gamma="stalled")


@cases(
    ("states", "decisions", "former", "is_needed"),
    {
        "halted": (
            HALTED | make_states(replace(LEDGER, name="other")),
            {BETAS_JOB.id: INSTALL, NODE.id: NOTHING},
            [],
            True,
        ),
        "running": (make_states(alpha="unknown"), {BETAS_JOB.id: INSTALL}, [], False),
        "only a contract is halted": ({CONTRACT: HALTED[LEDGER]}, {BETAS_JOB.id: INSTALL}, [], False),
        "no Job changes": (HALTED, {BETAS_JOB.id: NOTHING, NODE.id: UPGRADE}, [], False),
        "no edit": (HALTED, {BETAS_JOB.id: INSTALL}, None, False),
    },
)
def test_a_job_on_a_halted_ledger_needs_the_absent_voters(states, decisions, former, is_needed):
    scene = Scene()
    scene.record = replace(scene.record, absent=frozenset({"alpha"}))
    additions = check(states, BETAS_JOB, scene=scene, former=former, decisions=decisions, silent=["east"])
    needs = [effect for effect in additions.gated_effects if effect.code == "organization-needed"]
    reason = "the ledger needs 1 of 1 validators for this change, and only 0 would take part"
    assert needs == [make_need("alpha", reason)] * is_needed


def test_a_stall_only_suggests_this_operators_other_organizations():
    network = change_organization(Scene().network, "gamma", managed=False)
    alternatives = [
        describe_stall(network, "beta", "", left_out).words["alternative"] for left_out in ({"beta"}, {"alpha", "beta"})
    ]
    assert alternatives == [" To continue without beta for now, add: --as alpha", ""]


def test_the_stop_rule_ignores_upgrades_and_restorations_that_keep_the_pod():
    decisions = {
        "upgraded": UPGRADE,
        "restored": Decision("repair", "", repair=RESTORE),
        "repaired": Decision("repair", ""),
        "restarted": UPGRADE,
    }
    changes = tuple(change_node("restart" if step_id == "restarted" else "keep", step_id) for step_id in decisions)
    additions = exempt_upgrades_in_place(Scene().propose(decisions=decisions, nodes=NodeWork(changes=changes)))
    assert additions.nodes.unguarded_ids == {"upgraded", "restored"}
