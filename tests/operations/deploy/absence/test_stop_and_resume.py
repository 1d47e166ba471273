"""A network that survives the loss of a cluster also stops and starts without it."""

from contextlib import asynccontextmanager

import pytest

from bevel_tui import api
from bevel_tui.clusters.kube.client import KubeClient
from bevel_tui.clusters.operation import connect_cluster
from bevel_tui.network.ownership import seen_by
from bevel_tui.plan.observed.handoff_store import select_parts
from bevel_tui.records.labels import HOME
from bevel_tui.records.steps import ObjectRef
from tests.deployed import with_deployed_copy
from tests.operations.deploy.absence.outages import (
    TRADE,
    expect_refusal,
    simulate_outage,
    stop,
)

pytestmark = pytest.mark.timeout(600)


@asynccontextmanager
async def connect(deployed, cluster):
    context = deployed.network.cluster(cluster).context
    async with connect_cluster(cluster, context, deployed.options.kubeconfig) as access:
        yield access.client


async def read_parts(deployed, cluster):
    async with connect(deployed, cluster) as client:
        return select_parts(deployed.network.name, await client.list("v1", "ConfigMap", HOME))


@with_deployed_copy(TRADE)
async def test_a_stored_genesis_does_not_start_a_second_ledger(deployed):
    await stop(deployed, deployed.network)
    for cluster, namespace in (("west", "carrier-net"), ("north", "bank-net")):
        async with connect(deployed, cluster) as client:
            for claim in await client.list("v1", "PersistentVolumeClaim", namespace):
                ref = ObjectRef("v1", "PersistentVolumeClaim", claim["metadata"]["name"], namespace)
                await KubeClient.delete(client, ref)  # as kubectl would, without a permit
    async with simulate_outage(deployed, "east"):
        refusal = await expect_refusal(deployed, deployed.network)
    assert refusal.error.startswith(
        "The deployment could fork the ledger, because a quorum would start without its newest blocks."
    )


@with_deployed_copy(TRADE)
async def test_a_rejected_store_blocks_a_partial_stop(deployed):
    async with connect(deployed, "west") as client:
        (part,) = await read_parts(deployed, "west")
        await client.patch(ObjectRef("v1", "ConfigMap", part.name, HOME), {"data": None, "immutable": True})
    *_, refusal = [event async for event in api.destroy(seen_by(deployed.network, ["carrier"]), deployed.options)]
    assert refusal.exit_code and refusal.remedy.endswith("--allow-destructive no-resume")
