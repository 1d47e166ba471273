"""Nodes whose StatefulSets were deleted with `--cascade=orphan` are still running, for every command."""

import asyncio
from dataclasses import replace

import pytest
from pyrage import x25519

from bevel_tui import api
from bevel_tui.clusters.kube.client import KubeClient
from bevel_tui.diagnosis.health.evaluate import evaluate_health
from bevel_tui.records.errors import BevelError
from bevel_tui.records.objects import KubeObject, Pod
from tests.deployed import with_deployed_copy
from tests.marks import repeated
from tests.operations.preset_variants import NEW_TOLERATIONS, parse_variants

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


def list_effect_texts(events, code):
    return [event.text for event in events if event.type == "notice" and event.code == code]


def count_most_at_once(events, part_of_name):
    running = set()
    most = 0
    for event in events:
        if event.type == "step-started" and part_of_name in event.step.rpartition("/")[2]:
            running.add(event.step)
        elif event.type == "step-finished":
            running.discard(event.step)
        most = max(most, len(running))
    return most


async def assert_restarts_in_turn(deployed, client, preset, voter):
    before = await read_uids(client, voter)
    _, edited = parse_variants(preset, NEW_TOLERATIONS)
    events = await run(api.deploy, edited, replace(deployed.options, helm_processes=8, check=False))
    assert list_effect_texts(events, "nodes-restart")
    assert not list_effect_texts(events, "nodes-resume")
    assert count_most_at_once(events, voter) == 1
    after = await read_uids(client, voter)
    assert len(after) == len(before) >= 3
    assert after.isdisjoint(before)


async def delete_releases(client, part_of_name):
    for record in map(KubeObject, await client.list("v1", "Secret", labels="owner=helm")):
        if part_of_name in record.labels["name"]:
            await client.delete(record.ref)


@pytest.mark.parametrize("has_releases", [True, repeated(False)])
@with_deployed_copy("besu-one-cluster")
async def test_orphaned_validators_count_as_running_and_restart_in_turn(deployed, tmp_path, has_releases):
    kubeconfig = deployed.options.kubeconfig
    async with await connect(deployed) as client:
        await orphan(client, "validator")
        snapshot = await api.snapshot([deployed.network], kubeconfig=kubeconfig)
        assert {state.state for state in evaluate_health(snapshot, snapshot.networks[0]).nodes} == {"ready"}

        (backup,) = await api.take_backup(deployed.network, kubeconfig=kubeconfig)
        recipients = [str(x25519.Identity.generate().to_public())]
        with pytest.raises(BevelError) as refusal:
            await api.save_volumes(deployed.network, backup, recipients, tmp_path, kubeconfig=kubeconfig)
        assert "StatefulSet supplychain-bes/besu-node-validator-1 was deleted" in refusal.value.details

        if not has_releases:
            await delete_releases(client, "validator")
        await assert_restarts_in_turn(deployed, client, "besu-one-cluster", "validator")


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
