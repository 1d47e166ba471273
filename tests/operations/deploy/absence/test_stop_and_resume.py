"""A network that survives the loss of a cluster also stops and starts without it."""

from contextlib import asynccontextmanager
from dataclasses import replace

import pytest

from bevel_tui import api
from bevel_tui.clusters.kube.client import KubeClient
from bevel_tui.clusters.operation import connect_cluster
from bevel_tui.clusters.state.stored_material import delete_store
from bevel_tui.network.ownership import seen_by
from bevel_tui.plan.observed.handoff_store import parse_store, select_parts
from bevel_tui.records.labels import HOME
from bevel_tui.records.steps import ObjectRef
from bevel_tui.sandbox.apiserver.errors import ApiRefusal
from bevel_tui.views.network_state import evaluate_networks
from tests.deployed import with_deployed_copy
from tests.operations.deploy.absence.outages import (
    TRADE,
    add_insurer,
    deploy,
    deploy_successfully,
    edit,
    expect_refusal,
    preview,
    simulate_outage,
    stop,
)

pytestmark = pytest.mark.timeout(600)

BESU = "besu-three-clusters"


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


async def resume_without(deployed, network, cluster, postponed=()):
    await stop(deployed, network)
    async with simulate_outage(deployed, cluster):
        snapshot = await api.snapshot([network], kubeconfig=deployed.options.kubeconfig)
        state = evaluate_networks(snapshot, api.diagnose(snapshot))[network.name]
        assert state.text == f"The network is stopped, but {cluster} cannot be read and may still run nodes"
        assert await deploy_clusters(deployed, network, vantage="here") == {"east", "west", "north"} - {cluster}
    changed, _ = await deploy_successfully(deployed, network, vantage="here")
    assert f"{cluster}/gateway" in changed
    assert {step for step in changed if not step.startswith(f"{cluster}/")} == set(postponed)
    assert not (await preview(deployed, network)).changes


async def stop_twice_without(deployed, cluster):
    network = deployed.network
    present = [one.name for one in network.organizations if one.cluster != cluster]
    await delete_stores(deployed)
    async with simulate_outage(deployed, cluster):
        for selected in (present, ()):
            await stop(deployed, network, *present)
            changed = await deploy_clusters(deployed, network, *selected, vantage="here")
            assert changed == {"east", "west", "north"} - {cluster}
    assert not await deploy_clusters(deployed, network)


@with_deployed_copy(TRADE)
async def test_fabric_resumes_without_the_founder(deployed):
    await resume_without(deployed, deployed.network, "east")


@pytest.mark.repeated
@pytest.mark.parametrize("cluster", ["east", "north"])
@with_deployed_copy(TRADE)
async def test_fabric_without_a_store_stops_and_resumes_during_an_outage(deployed, cluster):
    await stop_twice_without(deployed, cluster)


@pytest.mark.repeated
@with_deployed_copy(BESU)
async def test_besu_without_a_store_stops_and_resumes_during_an_outage(deployed):
    await stop_twice_without(deployed, "east")


@pytest.mark.repeated
@with_deployed_copy(TRADE)
async def test_a_later_member_without_orderers_resumes_without_the_founder(deployed):
    wanted = add_insurer(deployed.network, fabric={"orderers": 0, "peers": 1})
    wanted = edit(wanted, ("platform.channels.1", {"name": "claims"}), ("platform.chaincodes.0.channel", "orders"))
    await deploy_successfully(deployed, wanted, check=False)
    await resume_without(deployed, wanted, "east", postponed=["west/insurer-net/approve-assets"])


@pytest.mark.repeated
@with_deployed_copy(TRADE)
async def test_pending_changes_do_not_prevent_a_resumption(deployed):
    changes = (("platform.chaincodes.0.version", "2"), ("platform.channels.0.batch", {"timeout": "1s"}))
    wanted = edit(deployed.network, *changes)
    async with simulate_outage(deployed, "east"):
        await deploy_successfully(deployed, wanted)
        await stop(deployed, wanted, "carrier", "bank")
        assert (await deploy_successfully(deployed, wanted))[1]
    assert await deploy_clusters(deployed, wanted) == {"east"}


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


@pytest.mark.repeated
@with_deployed_copy(TRADE)
async def test_the_store_follows_a_renewal_a_removal_and_a_purge(deployed):
    network = deployed.network
    before = await read_store(deployed, "west")
    assert [one async for one in api.renew(network, 0, authorities=True, kubeconfig=deployed.options.kubeconfig)]
    after = await read_store(deployed, "west")
    name = next(name for name in before if name.startswith("bank.admin-msp."))
    assert after[name].content != before[name].content and after[name].revision == 2
    staying = [one.model_dump(mode="json", exclude_defaults=True) for one in network.organizations[:2]]
    clusters = [one.model_dump(mode="json", exclude_defaults=True) for one in network.clusters[:2]]
    wanted = edit(network, ("organizations", staying), ("clusters", clusters))
    await deploy_successfully(deployed, wanted, allow_destructive=("bank", "quorum"))
    assert {name.partition(".")[0] for name in await read_store(deployed, "west")} == {"maker", "carrier"}
    assert not await read_parts(deployed, "north")
    await stop(deployed, wanted, purge_data=True)
    assert not await read_parts(deployed, "west")


@pytest.mark.repeated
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


@pytest.mark.repeated
@with_deployed_copy(TRADE)
async def test_a_rejected_store_only_blocks_a_partial_stop_without_consent(deployed):
    network = deployed.network
    async with connect(deployed, "west") as client:
        (part,) = await read_parts(deployed, "west")
        await client.patch(ObjectRef("v1", "ConfigMap", part.name, HOME), {"data": None, "immutable": True})
    before = await read_store(deployed, "north")
    warnings = []
    renewals = api.renew(network, 0, authorities=True, kubeconfig=deployed.options.kubeconfig, warn=warnings.append)
    assert [one async for one in renewals]
    assert [one.code for one in warnings] == ["material-not-stored"]
    assert await read_store(deployed, "north") != before
    events = [event async for event in api.destroy(seen_by(network, ["carrier"]), deployed.options)]
    assert events[-1].exit_code and events[-1].remedy.endswith("--allow-destructive no-resume")
    for selected, consents in ((["carrier"], ("no-resume",)), ((), ())):
        options = replace(deployed.options, allow_destructive=consents)
        events = [event async for event in api.destroy(seen_by(network, selected), options)]
        assert events[-1].exit_code == 0, events[-1].error
        assert "material-not-stored" in [event.code for event in events if event.type == "notice"]
        async with connect(deployed, "north") as client:
            await client.patch(ObjectRef("v1", "ConfigMap", part.name, HOME), {"data": None, "immutable": True})


@pytest.mark.repeated
@with_deployed_copy(BESU)
async def test_a_failed_deployment_refreshes_the_store_unless_it_starts_a_new_ledger(deployed):
    def reject_releases(request):
        if request.method == "POST" and request.path.endswith("/secrets"):
            raise ApiRefusal(403, "exceeded quota", reason="Forbidden")

    before = await read_store(deployed, "north")
    await delete_stores(deployed)
    faults = deployed.sandbox.clusters[deployed.network.cluster("west").context].faults
    faults.append(reject_releases)
    assert (await deploy(deployed, edit(deployed.network, ("organizations.1.besu.members", 2))))[-1].exit_code
    after = await read_store(deployed, "north")
    # The allowlist needs carrier's list of nodes. Its key includes their number, but no node has been added.
    (old_key,), (new_key,) = (
        [key for key in store if key.startswith("carrier.besu-own-nodes.")] for store in (before, after)
    )
    assert after.pop(new_key) == before[old_key]
    assert after and after.items() <= before.items()  # some handoffs only exist in the first deployment
    wanted = edit(deployed.network, ("platform.chain_id", 987654))
    assert (await deploy(deployed, wanted, allow_destructive=("genesis",)))[-1].exit_code
    assert not await read_store(deployed, "north")
    faults.remove(reject_releases)
    await deploy_successfully(deployed, wanted, allow_destructive=("genesis",))
    (genesis,) = (one for name, one in (await read_store(deployed, "north")).items() if ".besu-genesis." in name)
    assert b"987654" in genesis.content and genesis.revision == 1


@pytest.mark.repeated
@with_deployed_copy(BESU)
async def test_a_removed_organization_stays_off_the_allowlist_after_a_resumption(deployed):
    async def is_listed():
        async with connect(deployed, "west") as client:
            peers = await client.get(ObjectRef("v1", "ConfigMap", "besu-peers", "carrier-bes"))
        return "insurer" in peers["data"]["static-nodes.json"]

    network = edit(deployed.network, ("platform.node_allowlist", True))
    present = [one.name for one in network.organizations[1:]]
    await deploy_successfully(deployed, add_insurer(network, besu={"validators": 0, "members": 1}))
    assert await is_listed()
    async with simulate_outage(deployed, "east"):
        await deploy_successfully(deployed, network, allow_destructive=("insurer",))
        await stop(deployed, network, *present)
        await deploy_successfully(deployed, network)
        assert not await is_listed()
        await stop(deployed, network, *present)
    await deploy_successfully(deployed, network)
    assert not await is_listed(), "founder back"
