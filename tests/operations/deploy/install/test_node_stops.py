"""The wait for a node's turn, on simulated clusters, for an operator who reaches only one of two clusters."""

import asyncio

import pytest

from bevel_tui import api
from bevel_tui.clusters.connect_clusters import close_connections, connect_all
from bevel_tui.clusters.nodes import node_stops
from bevel_tui.clusters.nodes.node_stops import NodeStops
from bevel_tui.network.ownership import seen_by
from bevel_tui.plan.build import build
from bevel_tui.records.errors import BevelError
from bevel_tui.records.steps import ObjectRef
from bevel_tui.sandbox.process import ClusterSpec, serve
from tests.deployed import with_deployed_copy
from tests.network.documents import BESU, build_network, with_values
from tests.operations.deploy.absence.outages import TRADE, deploy, edit
from tests.operations.simulated_runs import make_options
from tests.virtual_clock import in_virtual_time

pytestmark = [pytest.mark.sandbox, pytest.mark.timeout(300)]

SHARED_BESU = with_values(
    BESU,
    ("organizations.0.besu", {"validators": 3, "members": 0}),
    ("organizations.1.besu", {"validators": 1, "members": 0}),
)


async def scale(access, ref, replicas):
    await access.client.patch(ref, {"spec": {"replicas": replicas}})
    async for _, stateful_set in access.client.watch(
        "apps/v1", "StatefulSet", ref.namespace, fields=f"metadata.name={ref.name}"
    ):
        if stateful_set and stateful_set["status"].get("readyReplicas", 0) == replicas:
            return


async def scale_down(network, kubeconfig, cluster, *stateful_set):
    clusters = await connect_all(network, {cluster}, kubeconfig)
    await scale(clusters[cluster], ObjectRef("apps/v1", "StatefulSet", *stateful_set), 0)
    await close_connections(clusters.values())


async def wait_for_foreign_voter(whole, kubeconfig, own_id, foreign_set):
    own = seen_by(whole, [whole.organizations[0].name])
    clusters = await connect_all(whole, {"east", "west"}, kubeconfig)
    stops = NodeStops(own, build(whole).steps, {"east": clusters["east"]})
    node, foreign_ref = stops.find_node(own_id), ObjectRef("apps/v1", "StatefulSet", *foreign_set)
    async with asyncio.timeout(60):  # a validator that has just joined may not have taken a turn yet
        assert {report.kind async for report in stops.wait_for_turn(node)} <= {"waits"}
    assert [report async for report in stops.wait_for_turn(node)] == []

    await scale(clusters["west"], foreign_ref, 0)
    with pytest.MonkeyPatch.context() as impatient, pytest.raises(BevelError, match=r"carrier/\S+ is down"):
        impatient.setattr(node_stops, "TIMEOUT_SECONDS", 0.0)
        await anext(stops.wait_for_turn(node))

    reports = stops.wait_for_turn(node)
    assert (await anext(reports)).kind == "waits"
    await scale(clusters["west"], foreign_ref, 1)
    async with asyncio.timeout(60):
        assert {report.kind async for report in reports} <= {"waits"}
    await close_connections(clusters.values())


@with_deployed_copy(TRADE)
async def test_a_stop_waits_for_another_members_orderer(deployed):
    foreign_set = ("fabric-orderernode-orderer-carrier-1", "carrier-net")
    await wait_for_foreign_voter(deployed.network, deployed.options.kubeconfig, "east/maker-net/orderer1", foreign_set)


@pytest.mark.repeated
@in_virtual_time
async def test_a_stop_waits_for_another_members_validator(tmp_path):
    whole = build_network(SHARED_BESU)
    specs, domains = [ClusterSpec(c.context) for c in whole.clusters], [c.domain for c in whole.clusters]
    async with serve(specs, speed=50, state_dir=tmp_path, domains=domains) as running:
        assert [event async for event in api.deploy(whole, make_options(running))][-1].exit_code == 0
        foreign_set = ("besu-node-validator-carrier-1", "carrier-bes")
        await wait_for_foreign_voter(whole, str(running.kubeconfig), "east/supplychain-bes/validator-1", foreign_set)


@pytest.mark.repeated
@with_deployed_copy("fabric-two-clusters")
async def test_a_broken_leaving_peer_holds_back_no_other_peer(deployed, monkeypatch):
    labels = ("pods", {"roles": {"peer": {"labels": {"team": "ledger"}}}})
    after = edit(deployed.network, ("organizations.0.fabric.peers", 1), labels)
    await scale_down(deployed.network, deployed.options.kubeconfig, "east", "fabric-peernode-peer1", "supplychain-net")
    monkeypatch.setattr(node_stops, "TIMEOUT_SECONDS", 0.0)
    events = await deploy(deployed, after, check=False, allow_destructive=("peer1",))
    assert events[-1].exit_code == 0, events[-1]
    assert "east/supplychain-net/peer0" in [e.step for e in events if e.type == "step-finished" and e.outcome == "ok"]


@pytest.mark.repeated
@in_virtual_time
async def test_a_members_broken_validator_changes_before_the_founders(tmp_path, monkeypatch):
    two_each = [(f"organizations.{number}.besu", {"validators": 2, "members": 0}) for number in (0, 1)]
    before = build_network(BESU, ("gateway", {"type": "haproxy"}), *two_each)
    after = edit(before, ("pods", {"labels": {"team": "ledger"}}))
    specs, domains = [ClusterSpec(c.context) for c in before.clusters], [c.domain for c in before.clusters]
    async with serve(specs, speed=50, state_dir=tmp_path, domains=domains) as running:
        options = make_options(running)
        assert [event async for event in api.deploy(before, options)][-1].exit_code == 0
        await scale_down(before, options.kubeconfig, "west", "besu-node-validator-carrier-2", "carrier-bes")
        monkeypatch.setattr(node_stops, "TIMEOUT_SECONDS", 20.0)
        events = [event async for event in api.deploy(after, options)]
    assert events[-1].exit_code == 0
    finished = [e.step for e in events if e.type == "step-finished" and e.outcome == "ok"]
    assert finished.index("west/carrier-bes/validator-carrier-2") < finished.index("east/supplychain-bes/validator-1")
