"""The verdict on nodes without metrics. Indy and Corda report no peers, so they also need tested connections."""

from __future__ import annotations

from dataclasses import replace

import pytest

from bevel_tui import api
from bevel_tui.diagnosis.causes.unexplained_faults import report_unexplained_faults
from bevel_tui.diagnosis.health.evaluate import evaluate_health
from bevel_tui.diagnosis.relations.ledger_nodes import read_shape
from bevel_tui.network.save import dump
from bevel_tui.plan.network_facts import build_network_facts
from bevel_tui.platforms.common.node_inquiry import DIRECTORY
from bevel_tui.records.checks import CheckResult
from bevel_tui.records.node_dials import NodeDial
from bevel_tui.records.snapshot import LedgerMetrics, ProcessQueryResult
from tests.diagnosis.compared_evidence import change_cluster
from tests.diagnosis.ledger_snapshots import JUST_NOW, LONG_AGO, NOW, take_snapshot


def judge(ledger, *, outcome="ok", age=None, silent=0, hidden=(), unlisted=""):
    """Judge two clusters in which all but the first `silent` nodes respond, and every connection has `outcome`."""
    network = api.load(f"{ledger}-two-clusters")
    facts = build_network_facts(network, dump(network))
    nodes = read_shape(facts.document).nodes
    answers = [ProcessQueryResult(facts.name, "", "", DIRECTORY, "answers", unlisted)]
    figures = []
    for node in (node for node in nodes[silent:] if node.cluster not in hidden):
        others = (other for other in nodes if other.cluster != node.cluster)
        dials = tuple(NodeDial(other.cluster, other.release, "192.0.2.1", 15010, outcome) for other in others)
        place = (node.organization, node.release)
        answers.append(ProcessQueryResult(facts.name, *place, node.role, "answers", start="None/0", dials=dials))
        if age is not None:
            figures.append(LedgerMetrics(node.cluster, *place, network=facts.name, asked=NOW, block_age=age))
    snapshot = take_snapshot(facts, None, hidden=hidden)
    return evaluate_health(replace(snapshot, answers=tuple(answers), ledgers=tuple(figures)), facts)


@pytest.mark.parametrize(
    ("evidence", "answer"),
    [
        ({"age": 290}, "yes"),
        ({"age": 290, "silent": 1}, "yes"),
        ({"age": 290, "hidden": ["west"]}, "yes"),
        ({}, "unknown"),
        ({"age": 290, "silent": 2}, "unknown"),
        ({"age": 290, "outcome": None}, "unknown"),
        ({"age": 290, "outcome": "timeout"}, "unknown"),
        ({"age": 340, "outcome": "timeout"}, "no"),
        ({"age": 1000}, "no"),
    ],
)
def test_indy_needs_a_signature_and_a_connected_quorum(evidence, answer):
    assert judge("indy", **evidence).answer == answer


@pytest.mark.parametrize(
    ("evidence", "answer", "blocked"),
    [
        ({}, "yes", ()),
        ({"hidden": ["east"]}, "yes", ()),
        ({"silent": 1}, "unknown", ()),
        ({"outcome": None}, "unknown", ()),
        ({"unlisted": "the network map is missing O=Manufacturer"}, "unknown", ()),
        ({"outcome": "timeout"}, "yes", ("manufacturer",)),
    ],
)
def test_corda_needs_a_notary_that_responds_and_can_be_reached(evidence, answer, blocked):
    health = judge("corda", **evidence)
    assert (health.answer, tuple(health.blocked)) == (answer, blocked)


@pytest.mark.parametrize(("is_queried", "codes"), [(False, []), (True, ["LEDGER-RESTART"])])
def test_a_restart_casts_doubt_on_corda_only_if_its_nodes_are_queried(is_queried, codes):
    network = api.load("corda-one-cluster")
    facts = build_network_facts(network, dump(network))
    snapshot = take_snapshot(facts, None)
    objects = snapshot.cluster("main").objects
    ended = {"exitCode": 1, "startedAt": LONG_AGO, "finishedAt": JUST_NOW}
    container = {"name": "node", "ready": True, "restartCount": 1, "lastState": {"terminated": ended}}
    pods = tuple(
        {**pod, "status": {**pod["status"], "containerStatuses": [container]}}
        if pod["metadata"]["name"] == "corda-node-notary-supplychain-1-0"
        else pod
        for pod in objects["Pod"]
    )
    snapshot = change_cluster(snapshot, "main", objects={**objects, "Pod": pods})
    if is_queried:
        answer = ProcessQueryResult(facts.name, "carrier", "node-carrier-1", "node", "answers", start="None/0")
        snapshot = replace(snapshot, answers=(answer,))
    assert [finding.code for finding in report_unexplained_faults(snapshot, ())] == codes


def observe_substrate(report):
    """Return a snapshot in which each node has the (height, peers, block age) that `report` returns for it."""
    network = api.load("substrate-two-clusters")
    facts = build_network_facts(network, dump(network))
    figures = []
    for node in read_shape(facts.document).nodes:
        height, peers, age = report(node)
        place = (node.cluster, node.organization, node.release)
        figures.append(LedgerMetrics(*place, height, peers, network=facts.name, asked=NOW, block_age=age))
    return replace(take_snapshot(facts, None), ledgers=tuple(figures))


@pytest.mark.parametrize(
    ("member", "others", "answer", "blocked"),
    [
        ((90, 5, 15), (90, 5, 15), "yes", ()),
        ((40, 0, 315), (90, 4, 15), "yes", ("oem",)),
        ((90, 5, 100), (90, 5, 100), "no", ("oem", "tierone")),
        ((0, 5, NOW), (0, 5, NOW), "no", ("oem", "tierone")),
    ],
)
def test_substrate_needs_a_recent_finalized_block(member, others, answer, blocked):
    snapshot = observe_substrate(lambda node: member if (node.organization, node.role) == ("oem", "member") else others)
    health = evaluate_health(snapshot, snapshot.networks[0])
    assert (health.answer, tuple(health.blocked)) == (answer, blocked)


def test_peer_ports_that_shut_out_this_machine_leave_no_doubt_about_the_ledger():
    snapshot = observe_substrate(lambda node: (90, 5, 15))
    refusal = {"id": "tcp-connect", "status": "failed", "code": "tcp-refused", "summary": ""}
    endpoints = snapshot.networks[0].endpoints
    checks = tuple(CheckResult(cluster=one.cluster, target=f"192.0.2.1:{one.port}", **refusal) for one in endpoints)
    assert evaluate_health(replace(snapshot, checks=checks), snapshot.networks[0]).answer == "yes"
