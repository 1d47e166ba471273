"""Keys of an organization are lost, and somebody deploys before the backup is restored."""

from __future__ import annotations

import asyncio
from pathlib import Path

import pytest

from bevel_tui import api
from bevel_tui.clusters.options import RunOptions
from bevel_tui.clusters.state import recorded_state_store
from bevel_tui.network.changes.history import CREATED_KEY
from bevel_tui.network.model import Network
from bevel_tui.records.steps import ObjectRef
from tests.deployed import DeployedNetwork, with_deployed_copy
from tests.faults.fault_testbed import FaultTestbed, read_outcome

pytestmark = [pytest.mark.sandbox, pytest.mark.timeout(300)]

SMALL = str(Path(__file__).parent / "small.yaml")


async def delete_namespaces(testbed: FaultTestbed, cluster: str, *names: str) -> None:
    async with await testbed.client(cluster) as client:
        for name in names:
            await client.delete(ObjectRef("v1", "Namespace", name))
        while {*names} & {one["metadata"]["name"] for one in await client.list("v1", "Namespace")}:
            await asyncio.sleep(0.05)


async def expect_refusal(testbed: FaultTestbed, network: Network | None = None) -> str:
    """The reasons for which a deployment is refused. `plan --diff` must refuse it, too, and nothing may be written."""
    before = [testbed.writes(cluster) for cluster in testbed.servers]
    events = await testbed.deploy(network=network)
    code, reasons = read_outcome(events)
    assert (code, events[-1].code) == (2, "destructive-change"), reasons
    changes = await api.changes(network or testbed.network, RunOptions(kubeconfig=testbed.kubeconfig, journal=False))
    refused = [change for change in changes if change.group == "refuse"]
    assert refused and all("restore FILE" in change.remedy for change in refused)
    assert [testbed.writes(cluster) for cluster in testbed.servers] == before
    return f"{reasons}\n{events[-1].remedy}"


@with_deployed_copy(SMALL)
async def test_records_of_earlier_versions_protect_a_founder(deployed: DeployedNetwork) -> None:
    testbed = FaultTestbed(deployed.network, deployed.sandbox)
    for cluster in testbed.servers:
        async with await testbed.client(cluster) as client:
            record = await client.get(recorded_state_store.ref(testbed.network.name))
            assert record is not None
            del record["data"][CREATED_KEY]
            await client.replace(record)
    await delete_namespaces(testbed, "east", "alpha-bes")
    assert "cluster east contains nothing that belongs to alpha" in await expect_refusal(testbed)
    await delete_namespaces(testbed, "east", "bevel-tui")
    await delete_namespaces(testbed, "west", "bevel-tui")
    assert "cluster east contains nothing that belongs to alpha" in await expect_refusal(testbed)


@with_deployed_copy(str(Path(__file__).parent / "tiny.yaml"))
async def test_lost_keys_in_one_cluster_are_refused(deployed: DeployedNetwork) -> None:
    testbed = FaultTestbed(deployed.network, deployed.sandbox)
    organization = testbed.network.organizations[0]
    cluster, namespace = organization.cluster, f"{organization.name}-bes"
    key = "besu-node-validator-1-keys"
    secret, pod = (
        ObjectRef("v1", "Secret", key, namespace),
        ObjectRef("v1", "Pod", "besu-node-validator-1-0", namespace),
    )
    async with await testbed.client(cluster) as client:
        before = (await client.get(secret))["data"]["nodekey"]
        await client.delete(secret)
        assert read_outcome(await testbed.deploy(check=False))[0] == 0
        assert (await client.get(secret))["data"]["nodekey"] == before, "the running pod still had it"
        await client.delete(secret)
        former = (await client.get(pod))["metadata"]["uid"]
        await client.delete(pod)
        while ((await client.get(pod)) or {"metadata": {"uid": former}})["metadata"]["uid"] == former:
            await asyncio.sleep(0.05)
    assert f"Secret {key} is missing" in await expect_refusal(testbed)
    await delete_namespaces(testbed, cluster, namespace)
    assert f"contains nothing that belongs to {organization.name}" in await expect_refusal(testbed)
