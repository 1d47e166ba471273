"""The wait for a node's turn, on simulated clusters, for an operator who reaches only one of two clusters."""

import asyncio
import time
from dataclasses import replace

import pytest
import yaml

from bevel_tui import api
from bevel_tui.clusters.connect_clusters import close_connections, connect_all
from bevel_tui.clusters.nodes import node_stops
from bevel_tui.clusters.nodes.node_stops import NodeStops
from bevel_tui.clusters.options import RunOptions
from bevel_tui.network.save import dump
from bevel_tui.plan.build import build
from bevel_tui.records.errors import BevelError
from bevel_tui.records.events import STEP_AWAITED
from bevel_tui.records.steps import ObjectRef
from bevel_tui.sandbox.faults.inject import activate_fault
from bevel_tui.sandbox.process import ClusterSpec, serve
from bevel_tui.views.deployment.run_problems import list_run_problems
from bevel_tui.views.state import RunView
from tests.deployed import with_deployed_copy
from tests.marks import repeated
from tests.network.documents import BESU, FABRIC, build_network, with_values

pytestmark = [pytest.mark.sandbox, pytest.mark.timeout(300)]

SHARED_BESU = with_values(
    BESU,
    ("organizations.0.besu", {"validators": 3, "members": 0}),
    ("organizations.1.besu", {"validators": 1, "members": 0}),
)
SHARED_FABRIC = with_values(
    FABRIC,
    ("organizations.0.fabric", {"orderers": 2, "peers": 1}),
    ("organizations.1.fabric", {"orderers": 1, "peers": 0}),
)


async def scale(access, ref, replicas):
    await access.client.patch(ref, {"spec": {"replicas": replicas}})
    async for _, stateful_set in access.client.watch(
        "apps/v1", "StatefulSet", ref.namespace, fields=f"metadata.name={ref.name}"
    ):
        if stateful_set and stateful_set["status"].get("readyReplicas", 0) == replicas:
            return


@pytest.mark.parametrize(
    ("document", "own_id", "foreign_set"),
    [
        (SHARED_BESU, "east/supplychain-bes/validator-1", ("besu-node-validator-carrier-1", "carrier-bes")),
        repeated(
            SHARED_FABRIC, "east/supplychain-net/orderer1", ("fabric-orderernode-orderer-carrier-1", "carrier-net")
        ),
    ],
    ids=["besu", "fabric"],
)
async def test_a_stop_waits_for_another_members_voter(document, own_id, foreign_set, tmp_path, monkeypatch):
    whole, own = build_network(document), build_network(with_values(document, ("organizations.1.managed", False)))
    specs, domains = [ClusterSpec(c.context) for c in whole.clusters], [c.domain for c in whole.clusters]
    async with serve(specs, speed=50, state_dir=tmp_path, domains=domains) as running:
        options = RunOptions(kubeconfig=str(running.kubeconfig), journal=False, check=False)
        assert [event async for event in api.deploy(whole, options)][-1].exit_code == 0
        clusters = await connect_all(whole, {"east", "west"}, str(running.kubeconfig))
        stops = NodeStops(own, build(whole).steps, {"east": clusters["east"]})
        node, foreign_ref = stops.find_node(own_id), ObjectRef("apps/v1", "StatefulSet", *foreign_set)
        async with asyncio.timeout(60):  # a validator that has just joined may not have taken a turn yet
            assert {report.kind async for report in stops.wait_for_turn(node)} <= {"waits"}
        assert [report async for report in stops.wait_for_turn(node)] == []

        await scale(clusters["west"], foreign_ref, 0)
        with monkeypatch.context() as impatient, pytest.raises(BevelError, match=r"carrier/\S+ is down"):
            impatient.setattr(node_stops, "TIMEOUT_SECONDS", 0.0)
            await anext(stops.wait_for_turn(node))

        reports = stops.wait_for_turn(node)
        assert (await anext(reports)).kind == "waits"
        await scale(clusters["west"], foreign_ref, 1)
        async with asyncio.timeout(60):
            assert {report.kind async for report in reports} <= {"waits"}
        await close_connections(clusters.values())


async def test_a_broken_leaving_peer_holds_back_no_other_peer(tmp_path, monkeypatch):
    monkeypatch.setenv("B", "a-long-password")
    before = build_network(with_values(FABRIC, ("organizations.0.fabric", {"orderers": 1, "peers": 2})))
    fewer_peers = ("organizations.0.fabric", {"orderers": 1, "peers": 1})
    after = build_network(
        with_values(FABRIC, fewer_peers, ("pods", {"roles": {"peer": {"labels": {"team": "ledger"}}}}))
    )
    specs, domains = [ClusterSpec(c.context) for c in before.clusters], [c.domain for c in before.clusters]
    async with serve(specs, speed=50, state_dir=tmp_path, domains=domains) as running:
        options = RunOptions(kubeconfig=str(running.kubeconfig), journal=False, check=False)
        assert [event async for event in api.deploy(before, options)][-1].exit_code == 0
        clusters = await connect_all(before, {"east"}, str(running.kubeconfig))
        await scale(
            clusters["east"], ObjectRef("apps/v1", "StatefulSet", "fabric-peernode-peer1", "supplychain-net"), 0
        )
        await close_connections(clusters.values())

        monkeypatch.setattr(node_stops, "TIMEOUT_SECONDS", 0.0)
        events = [event async for event in api.deploy(after, replace(options, allow_destructive=("peer1",)))]
    assert events[-1].exit_code == 0, events[-1]
    assert "east/supplychain-net/peer0" in [e.step for e in events if e.type == "step-finished" and e.outcome == "ok"]


async def test_a_members_broken_validator_changes_before_the_founders(tmp_path, monkeypatch):
    two_each = [(f"organizations.{number}.besu", {"validators": 2, "members": 0}) for number in (0, 1)]
    document = with_values(BESU, ("gateway", {"type": "haproxy"}), *two_each)
    before, after = (
        build_network(document),
        build_network(with_values(document, ("pods", {"labels": {"team": "ledger"}}))),
    )
    specs, domains = [ClusterSpec(c.context) for c in before.clusters], [c.domain for c in before.clusters]
    async with serve(specs, speed=50, state_dir=tmp_path, domains=domains) as running:
        options = RunOptions(kubeconfig=str(running.kubeconfig), journal=False, check=False)
        assert [event async for event in api.deploy(before, options)][-1].exit_code == 0
        clusters = await connect_all(before, {"west"}, str(running.kubeconfig))
        await scale(
            clusters["west"], ObjectRef("apps/v1", "StatefulSet", "besu-node-validator-carrier-2", "carrier-bes"), 0
        )
        await close_connections(clusters.values())

        monkeypatch.setattr(node_stops, "TIMEOUT_SECONDS", 20.0)
        events = [event async for event in api.deploy(after, options)]
    assert events[-1].exit_code == 0
    finished = [e.step for e in events if e.type == "step-finished" and e.outcome == "ok"]
    assert finished.index("west/carrier-bes/validator-carrier-2") < finished.index("east/supplychain-bes/validator-1")


@with_deployed_copy("besu-two-clusters")
async def test_a_repeated_upgrade_does_not_wait_for_the_node_that_has_failed(deployed):
    await activate_fault(deployed.sandbox.runtime.world, deployed.sandbox.clusters, "image-missing:*:26.11.99")
    document = yaml.safe_load(dump(deployed.network))
    network = build_network(with_values(document, ("platform.version", "26.11.99")))
    assert [event async for event in api.deploy(network, deployed.options)][-1].exit_code == 1

    began = time.monotonic()
    view = RunView()
    async for event in api.deploy(network, deployed.options):
        view.apply(event)
    assert time.monotonic() - began < node_stops.TIMEOUT_SECONDS / 3
    assert view.finished.exit_code == 1
    assert [step.label for step in view.list_steps("failed") if step.code == STEP_AWAITED] == ["validator-2"]
    assert [problem.code for problem in list_run_problems(view)] == ["POD-IMG-NOTFOUND"]
