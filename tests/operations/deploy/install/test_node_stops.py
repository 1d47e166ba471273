"""The wait for a node's turn, on simulated clusters, for an operator who reaches only one of two clusters."""

import asyncio

import pytest

from bevel_tui.clusters.connect_clusters import close_connections, connect_all
from bevel_tui.clusters.nodes import node_stops
from bevel_tui.clusters.nodes.node_stops import NodeStops
from bevel_tui.network.ownership import seen_by
from bevel_tui.plan.build import build
from bevel_tui.records.errors import BevelError
from bevel_tui.records.steps import ObjectRef
from tests.deployed import with_deployed_copy
from tests.operations.deploy.absence.outages import TRADE

pytestmark = [pytest.mark.sandbox, pytest.mark.timeout(300)]


async def scale(access, ref, replicas):
    await access.client.patch(ref, {"spec": {"replicas": replicas}})
    async for _, stateful_set in access.client.watch(
        "apps/v1", "StatefulSet", ref.namespace, fields=f"metadata.name={ref.name}"
    ):
        if stateful_set and stateful_set["status"].get("readyReplicas", 0) == replicas:
            return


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
