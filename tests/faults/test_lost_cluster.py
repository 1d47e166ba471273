"""Keys of an organization are lost, and somebody deploys before the backup is restored."""

from __future__ import annotations

import asyncio
from pathlib import Path

import pytest
import yaml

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


def with_member(network: Network, name: str, cluster: str) -> Network:
    """The network with another organization that has one member."""
    other = network.organizations[1].model_copy(update={"name": name, "cluster": cluster})
    return network.model_copy(update={"organizations": (*network.organizations, other)})


@pytest.mark.repeated
@with_deployed_copy(SMALL)
async def test_lost_keys_are_created_anew_only_on_request(deployed: DeployedNetwork) -> None:
    testbed = FaultTestbed(deployed.network, deployed.sandbox)
    grown = with_member(testbed.network, "gamma", "west")
    assert read_outcome(await testbed.deploy(network=grown))[0] == 0

    await delete_namespaces(testbed, "west", "beta-bes", "gamma-bes", "bevel-tui")
    reasons = await expect_refusal(testbed, grown)
    assert "beta: its releases and keys are missing" in reasons
    assert "gamma: its releases and keys are missing" in reasons
    assert "--allow-destructive gamma" in reasons
    allowed = ("beta", "gamma")
    assert read_outcome(await testbed.deploy(network=grown, allow_destructive=allowed))[0] == 0

    await delete_namespaces(testbed, "east", "alpha-bes")
    reasons = await expect_refusal(testbed, grown)
    assert "cluster east contains nothing that belongs to alpha" in reasons
    assert "--allow-destructive genesis" in reasons
    assert read_outcome(await testbed.deploy(network=grown, allow_destructive=("alpha",)))[0] == 2
    assert read_outcome(await testbed.deploy(network=grown, allow_destructive=("genesis",)))[0] == 0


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


@pytest.mark.repeated
@with_deployed_copy(SMALL)
async def test_a_network_continues_without_a_cluster_that_is_gone(deployed: DeployedNetwork, tmp_path: Path) -> None:
    testbed = FaultTestbed(deployed.network, deployed.sandbox)
    east, west = testbed.network.clusters
    contexts_swapped = (
        east.model_copy(update={"context": west.context}),
        west.model_copy(update={"context": east.context}),
    )
    swapped = await testbed.deploy(network=testbed.network.model_copy(update={"clusters": contexts_swapped}))
    code, reasons = read_outcome(swapped)
    assert (code, "points to cluster west of this network" in reasons) == (2, True), reasons
    assert "nothing is lost" in swapped[-1].remedy and "restore" not in swapped[-1].remedy
    config = yaml.safe_load(Path(testbed.kubeconfig).read_text())
    west = testbed.network.cluster("west").context
    config["contexts"] = [one for one in config["contexts"] if one["name"] != west]
    testbed.kubeconfig = str(tmp_path / "kubeconfig")
    Path(testbed.kubeconfig).write_text(yaml.safe_dump(config))
    smaller = testbed.network.model_copy(
        update={"clusters": testbed.network.clusters[:1], "organizations": testbed.network.organizations[:1]}
    )
    events = await testbed.deploy(network=smaller, check=False)
    assert read_outcome(events)[0] == 3
    assert "--forget-cluster west" in events[-1].remedy
    assert read_outcome(await testbed.deploy(network=smaller, check=False, forget_clusters=("west",)))[0] == 0
    assert await api.changes(smaller, RunOptions(kubeconfig=testbed.kubeconfig, journal=False)) == []
