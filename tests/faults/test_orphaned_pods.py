"""Nodes whose StatefulSets were deleted with `--cascade=orphan` are still running, for every command."""

import asyncio

import pytest

from bevel_tui import api
from bevel_tui.clusters.kube.client import KubeClient
from bevel_tui.records.errors import BevelError
from bevel_tui.records.objects import KubeObject, Pod
from tests.deployed import with_deployed_copy

pytestmark = pytest.mark.sandbox


async def connect(deployed):
    return await KubeClient.connect(deployed.network.clusters[0].context, deployed.options.kubeconfig)


async def orphan(client, part_of_name, kinds=("StatefulSet",)):
    for kind in kinds:
        for workload in map(KubeObject, await client.list("apps/v1", kind)):
            if part_of_name in workload.name:
                await client.delete(workload.ref, propagation="Orphan")
        await asyncio.sleep(1)


async def read_uids(client, part_of_name):
    pods = map(Pod, await client.list("v1", "Pod"))
    return {pod.uid for pod in pods if part_of_name in pod.name and pod.phase == "Running"}


async def run(command, network, options):
    events = [event async for event in command(network, options)]
    assert events[-1].exit_code == 0, events[-1]
    return events


@with_deployed_copy("fabric-one-cluster")
async def test_one_orphaned_orderer_blocks_a_renewal(deployed):
    async with await connect(deployed) as client:
        await orphan(client, "orderer2")
        with pytest.raises(BevelError) as refusal:
            await anext(api.renew(deployed.network, 1e9, kubeconfig=deployed.options.kubeconfig))
        assert refusal.value.details == ("StatefulSet supplychain-net/fabric-orderernode-orderer2 was deleted",)


@pytest.mark.parametrize(
    "kinds",
    [
        ("StatefulSet", "Deployment"),
        pytest.param(("StatefulSet", "Deployment", "ReplicaSet"), marks=pytest.mark.repeated),
    ],
    ids="-".join,
)
@with_deployed_copy("fabric-one-cluster")
async def test_destroy_stops_orphaned_nodes_and_gateways(deployed, kinds):
    async with await connect(deployed) as client:
        await orphan(client, "fabric-", kinds)
        await orphan(client, "haproxy", kinds)
        assert await read_uids(client, "fabric-") and await read_uids(client, "haproxy")
        await run(api.destroy, deployed.network, deployed.options)
        await asyncio.sleep(5)
        assert not await read_uids(client, "fabric-") | await read_uids(client, "haproxy")
