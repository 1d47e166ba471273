"""A network that survives the loss of a cluster also stops and starts without it."""

from contextlib import asynccontextmanager

import pytest

from bevel_tui import api
from bevel_tui.clusters.kube.client import KubeClient
from bevel_tui.clusters.operation import connect_cluster
from bevel_tui.clusters.state.stored_material import delete_store
from bevel_tui.network.ownership import seen_by
from bevel_tui.plan.observed.handoff_store import parse_store, select_parts
from bevel_tui.records.labels import HOME
from bevel_tui.records.steps import ObjectRef
from bevel_tui.views.network_state import evaluate_networks
from tests.deployed import with_deployed_copy
from tests.operations.deploy.absence.outages import (
    TRADE,
    deploy_successfully,
    expect_refusal,
    preview,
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


async def read_store(deployed, cluster):
    return parse_store(await read_parts(deployed, cluster))


async def delete_stores(deployed):
    """Leave the network as version 0.10.0 deployed it."""
    for cluster in deployed.network.clusters:
        async with connect(deployed, cluster.name) as client:
            await delete_store(client, deployed.network.name)


async def deploy_clusters(deployed, network, *selected, **options):
    """Deploy, and return the clusters in which releases have changed."""
    changed, _ = await deploy_successfully(deployed, network, *selected, **options)
    return {step.removeprefix("remove/").partition("/")[0] for step in changed}


async def resume_without(deployed, network, cluster):
    await stop(deployed, network)
    async with simulate_outage(deployed, cluster):
        snapshot = await api.snapshot([network], kubeconfig=deployed.options.kubeconfig)
        state = evaluate_networks(snapshot, api.diagnose(snapshot))[network.name]
        assert state.text == f"The network is stopped, but {cluster} cannot be read and may still run nodes"
        assert await deploy_clusters(deployed, network, vantage="here") == {"east", "west", "north"} - {cluster}
    changed, _ = await deploy_successfully(deployed, network, vantage="here")
    assert f"{cluster}/gateway" in changed
    assert all(step.startswith(f"{cluster}/") for step in changed)
    assert not (await preview(deployed, network)).changes


@with_deployed_copy(TRADE)
async def test_fabric_resumes_without_the_founder(deployed):
    await resume_without(deployed, deployed.network, "east")


@with_deployed_copy(TRADE)
async def test_a_running_network_gets_its_store_without_a_change(deployed):
    store = await read_store(deployed, "west")
    assert {name.partition(".")[0] for name in store} == {"maker", "carrier", "bank"}
    assert not [name for name, one in store.items() if b"keystore" in one.content or b"serverkey" in one.content]
    await delete_stores(deployed)
    assert not (await preview(deployed, deployed.network)).changes
    assert not await deploy_clusters(deployed, deployed.network)
    parts = await read_parts(deployed, "north")
    assert parse_store(parts) == store
    await deploy_successfully(deployed, deployed.network)
    assert await read_parts(deployed, "north") == parts


@with_deployed_copy(TRADE)
async def test_a_stop_that_cannot_be_undone_needs_consent(deployed):
    await delete_stores(deployed)
    async with connect(deployed, "west") as client:
        genesis = ObjectRef("v1", "ConfigMap", "orders-genesis", "carrier-net")
        await client.patch(genesis, {"data": {"orders-genesis_base64": None}})
    refusal = await stop(deployed, deployed.network, "carrier", exit_code=2)
    assert (
        "the stopped nodes cannot start again without cluster east: "
        "maker is needed because no other cluster has a copy of its ConfigMap orders-genesis"
    ) in refusal.error
    assert refusal.remedy.endswith("--allow-destructive no-resume") and not await read_parts(deployed, "west")
    await stop(deployed, deployed.network, "carrier", allow_destructive=("no-resume",))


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
