"""Given the same evidence, `status`, `diagnose`, `check`, the dashboard and the stop rule agree on verdict and causes.

Each is called at its own entry point. `status` and `diagnose` read the evidence from a file, while `check` and the stop
rule collect it from clusters and nodes that respond with it.
"""

import asyncio
import json
import time
from functools import cache
from types import SimpleNamespace
from unittest.mock import AsyncMock

import pytest
from click.testing import CliRunner

from bevel_tui import api
from bevel_tui.cli import diagnose, status
from bevel_tui.clusters.connected_cluster import ConnectedCluster
from bevel_tui.clusters.environment import Environment
from bevel_tui.clusters.nodes import health_evidence, node_states
from bevel_tui.clusters.nodes.ledger_voters import VoterReader
from bevel_tui.clusters.nodes.node_queries import NodeAnswers
from bevel_tui.clusters.nodes.node_stops import NodeStops
from bevel_tui.diagnosis.health import stop_states
from bevel_tui.diagnosis.relations.ledger_nodes import read_shape
from bevel_tui.operations.deploy.probe import ledger_health
from bevel_tui.operations.watch import run_diagnosis
from bevel_tui.operations.watch.run_diagnosis import BACKENDS
from bevel_tui.plan.build import build
from bevel_tui.records.measurements import Measurements
from bevel_tui.views.local_findings import explain_results
from bevel_tui.views.report.assistant_text import describe_findings
from bevel_tui.views.situation.evaluate import evaluate_situations
from tests.diagnosis.ledger_snapshots import NOW
from tests.laws.generated_ledgers import LAYOUTS, generate_ledger, observe_ledger
from tests.marks import repeated


@cache
def plan_network(document):
    return build(read_shape(document).network)


def connect_clusters(snapshot, monkeypatch):
    """Return connections to clusters that hold the snapshot's objects, and make their nodes give its responses."""

    def connect(cluster):
        async def list_objects(_version, kind, namespace=None, **_):
            return [
                obj for obj in cluster.objects.get(kind, ()) if namespace in (None, obj["metadata"].get("namespace"))
            ]

        client = SimpleNamespace(list=list_objects)
        return ConnectedCluster(
            cluster.cluster, cluster.cluster, None, client, Environment(time_scale=0.0, is_simulated=True)
        )

    async def sample_nodes(states, *_):
        asked = {(state.node.organization, state.node.release) for state in states}
        answers = tuple(one for one in snapshot.answers if (one.organization, one.node) in asked)
        return NodeAnswers(answers, tuple(one for one in snapshot.ledgers if (one.organization, one.node) in asked))

    responses = AsyncMock(return_value=NodeAnswers(snapshot.answers, snapshot.ledgers))
    monkeypatch.setattr(time, "time", lambda: NOW)
    monkeypatch.setattr(health_evidence, "query_nodes", responses)
    monkeypatch.setattr(health_evidence, "recount_requests", responses)
    monkeypatch.setattr(ledger_health, "query_contracts", AsyncMock(return_value=()))
    monkeypatch.setattr(ledger_health, "add_write_trials", AsyncMock(side_effect=lambda snapshot, *_: snapshot))
    monkeypatch.setattr(ledger_health, "measure_pods", AsyncMock(return_value=Measurements()))
    monkeypatch.setattr(node_states, "sample_nodes", sample_nodes)
    monkeypatch.setattr(node_states.NodeReader, "_ask", AsyncMock(return_value=[]))
    monkeypatch.setattr(node_states.NodeReader, "_compare_peers", AsyncMock(return_value={}))
    monkeypatch.setattr(VoterReader, "read_lists", AsyncMock(return_value={}))
    return {cluster.cluster: connect(cluster) for cluster in snapshot.clusters}


def run_command(module, path):
    result = CliRunner().invoke(
        module.command, ["--snapshot", str(path), "-o", "json"], standalone_mode=False, catch_exceptions=False
    )
    return result.return_value, json.loads(result.stdout)


async def ask_check_and_stop_rule(world, clusters):
    network = world.shape.network
    plan = plan_network(world.network.document)
    records = {"new_state": None, "former_state": None}
    attendance = SimpleNamespace(silent_clusters=())
    proposal = SimpleNamespace(network=network, reachable_network=network, attendance=attendance, plan=plan, **records)
    line = await ledger_health.check_ledger_health(proposal, clusters, (), print, 0.0)
    stops = NodeStops(network, plan.steps, clusters)
    voters = [node for node in world.quorum.parts if node.cluster in clusters]
    return line, {node: await stops.find_quorum_shortfall(node) is None for node in voters}


def check_agreement(world, folder, monkeypatch):
    snapshot = observe_ledger(world)
    line, may_stop = asyncio.run(ask_check_and_stop_rule(world, connect_clusters(snapshot, monkeypatch)))
    path = folder / "snapshot.json"
    api.save_snapshot(snapshot, path)
    status_code, reported = run_command(status, path)
    diagnose_code, diagnosed = run_command(diagnose, path)
    (situation,) = evaluate_situations(snapshot, api.diagnose(snapshot)).values()

    (ledger,) = reported["ledgers"]
    assert diagnosed["ledgers"] == [ledger]
    assert (line.facts["answer"], line.summary) == (ledger["takes_transactions"], ledger["summary"])
    assert situation.state.name == reported["network_states"][world.network.name]
    assert (situation.state.name == "down") == (ledger["takes_transactions"] == "no")
    has_outage = ledger["takes_transactions"] == "no" or bool(ledger["not_from"])
    visible = {one.name for one in world.shape.network.organizations if one.cluster not in world.unseen}
    clients = {answer for name, answer in situation.clients.items() if name in visible}
    without_fault = 0 if {ledger["takes_transactions"], *clients} == {"yes"} else 9
    assert status_code == (7 if has_outage or diagnose_code == 7 else without_fault)
    assert status_code == 7 or line.status != "failed"
    assert reported["causes"] == diagnosed["causes"]
    check_causes(snapshot, diagnosed["causes"], situation, line, monkeypatch)

    meter = next(meter for meter in situation.quorums if meter.role != "endorser")
    for node, is_permitted in may_stop.items():
        restart = stop_states.evaluate_restart(snapshot, node.cluster, node.namespace, release=node.release)
        assert is_permitted == (not restart.objection), node
        if meter.answer == "yes":
            check_stop(world, meter, node, is_permitted)


def check_causes(snapshot, causes, situation, line, monkeypatch):
    """`check`, the dashboard, `mcp` and a stalled step have the faults of `diagnose`, in its order and with its advice."""
    faults = [cause for cause in causes if cause["role"] in ("cause", "suspect")]
    expected = [(fault["roots"][0], fault["place"], fault["effect"], fault["remedy"]) for fault in faults]
    checked, (result,) = explain_results([line], snapshot, line.target, None)
    monkeypatch.setattr(run_diagnosis, "take_snapshot", AsyncMock(return_value=snapshot))
    stalled = asyncio.run(BACKENDS.diagnose(read_shape(snapshot.networks[0].document).network, None, None))
    shown = [chain.cause for chain in situation.causes if chain.cause]
    for view, own in {"check": checked.faults, "stall": stalled.faults, "dashboard": shown}.items():
        assert [(one.finding.id, one.place, one.effect, one.finding.remedy) for one in own] == expected, view
    if result.status == "failed" and any(fault["effect"] for fault in faults):
        assert result.remedy in [fault["remedy"] for fault in faults]
    told = [text for text in describe_findings(snapshot, api.diagnose(snapshot)) if text.startswith("cause ")]
    assert told == [f"cause {n}, at {one['place']}. {one['effect']}".rstrip() for n, one in enumerate(faults, 1)]


def check_stop(world, meter, node, is_permitted):
    """The stop rule counts the voters that the dashboard's meter counts, and the ready ones that it may not query."""
    members = dict(meter.members)
    counted = {name for name, answer in members.items() if answer == "yes"}
    unasked = {
        str(one) for one, fault in world.faults.items() if fault == "forbidden" and one.cluster not in world.unseen
    }
    counted |= {name for name in unasked if members.get(name) == "unknown"}
    if members[str(node)] == "no" or len(counted - {str(node)}) >= meter.needed:
        assert is_permitted, node
    elif not unasked:
        assert not is_permitted, node


@pytest.mark.parametrize("seeds", [range(6), repeated(range(6, 32))], ids=["few", "many"])
@pytest.mark.parametrize("ledger", LAYOUTS)
def test_every_command_gives_the_same_verdict(ledger, seeds, tmp_path, monkeypatch):
    for seed in seeds:
        world = generate_ledger(ledger, seed)
        try:
            check_agreement(world, tmp_path, monkeypatch)
        except AssertionError as error:
            error.add_note(f"seed {seed}: {world.faults}, cut {set(world.cut)}, unseen {set(world.unseen)}")
            raise


def test_a_stop_rule_that_counts_cut_off_voters_is_noticed(tmp_path, monkeypatch):
    worlds = (generate_ledger("fabric", seed) for seed in range(100))
    world = next(
        one for one in worlds if len(one.cut) == 1 and not one.faults and not one.unseen and len(one.quorum.parts) == 3
    )
    check_agreement(world, tmp_path, monkeypatch)
    monkeypatch.setitem(stop_states._STATES, "cut-off", "working")
    with pytest.raises(AssertionError, match="orderer"):
        check_agreement(world, tmp_path, monkeypatch)
