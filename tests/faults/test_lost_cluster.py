"""Keys of an organization are lost, and somebody deploys before the backup is restored."""

from __future__ import annotations

import asyncio
from pathlib import Path

import pytest
import yaml

from bevel_tui import api
from bevel_tui.clusters.options import RunOptions
from bevel_tui.clusters.state import recorded_state_store
from bevel_tui.network.history import CREATED_KEY
from bevel_tui.network.model import Network
from bevel_tui.records.steps import ObjectRef
from tests.deployed import Deployed, with_deployed_copy
from tests.faults.scene import Scene, ended

pytestmark = [pytest.mark.sandbox, pytest.mark.timeout(300)]

SMALL = str(Path(__file__).parent / "small.yaml")


async def delete_namespaces(scene: Scene, cluster: str, *names: str) -> None:
    async with await scene.client(cluster) as client:
        for name in names:
            await client.delete(ObjectRef("v1", "Namespace", name))
        while {*names} & {one["metadata"]["name"] for one in await client.list("v1", "Namespace")}:
            await asyncio.sleep(0.05)


async def expect_refusal(scene: Scene, network: Network | None = None) -> str:
    """The reasons for which a deployment is refused. `plan --diff` must refuse it, too, and nothing may be written."""
    before = [scene.writes(cluster) for cluster in scene.servers]
    events = await scene.deploy(network=network)
    code, reasons = ended(events)
    assert (code, events[-1].code) == (2, "destructive-change"), reasons
    changes = await api.changes(network or scene.network, RunOptions(kubeconfig=scene.kubeconfig, journal=False))
    refused = [change for change in changes if change.group == "refuse"]
    assert refused and all("restore FILE" in change.remedy for change in refused)
    assert [scene.writes(cluster) for cluster in scene.servers] == before
    return f"{reasons}\n{events[-1].remedy}"


def with_member(network: Network, name: str, cluster: str) -> Network:
    """The network with another organization that has one member."""
    other = network.organizations[1].model_copy(update={"name": name, "cluster": cluster})
    return network.model_copy(update={"organizations": (*network.organizations, other)})


@pytest.mark.repeated
@with_deployed_copy(SMALL)
async def test_lost_keys_are_created_anew_only_on_request(deployed: Deployed) -> None:
    scene = Scene(deployed.network, deployed.sandbox)
    grown = with_member(scene.network, "gamma", "west")
    assert ended(await scene.deploy(network=grown))[0] == 0

    await delete_namespaces(scene, "west", "beta-bes", "gamma-bes", "bevel-tui")
    reasons = await expect_refusal(scene, grown)
    assert "beta: its releases and keys are missing" in reasons
    assert "gamma: its releases and keys are missing" in reasons
    assert "--allow-destructive gamma" in reasons
    allowed = ("beta", "gamma")
    assert ended(await scene.deploy(network=grown, allow_destructive=allowed))[0] == 0

    await delete_namespaces(scene, "east", "alpha-bes")
    reasons = await expect_refusal(scene, grown)
    assert "cluster east contains nothing that belongs to alpha" in reasons
    assert "--allow-destructive genesis" in reasons
    assert ended(await scene.deploy(network=grown, allow_destructive=("alpha",)))[0] == 2
    assert ended(await scene.deploy(network=grown, allow_destructive=("genesis",)))[0] == 0


@with_deployed_copy(SMALL)
async def test_records_of_earlier_versions_protect_a_founder(deployed: Deployed) -> None:
    scene = Scene(deployed.network, deployed.sandbox)
    for cluster in scene.servers:
        async with await scene.client(cluster) as client:
            record = await client.get(recorded_state_store.ref(scene.network.name))
            assert record is not None
            del record["data"][CREATED_KEY]
            await client.replace(record)
    await delete_namespaces(scene, "east", "alpha-bes")
    assert "cluster east contains nothing that belongs to alpha" in await expect_refusal(scene)
    await delete_namespaces(scene, "east", "bevel-tui")
    await delete_namespaces(scene, "west", "bevel-tui")
    assert "cluster east contains nothing that belongs to alpha" in await expect_refusal(scene)


@with_deployed_copy(str(Path(__file__).parent / "tiny.yaml"))
async def test_lost_keys_in_one_cluster_are_refused(deployed: Deployed) -> None:
    scene = Scene(deployed.network, deployed.sandbox)
    organization = scene.network.organizations[0]
    cluster, namespace = organization.cluster, f"{organization.name}-bes"
    key = "besu-node-validator-1-keys"
    secret, pod = (
        ObjectRef("v1", "Secret", key, namespace),
        ObjectRef("v1", "Pod", "besu-node-validator-1-0", namespace),
    )
    async with await scene.client(cluster) as client:
        before = (await client.get(secret))["data"]["nodekey"]
        await client.delete(secret)
        assert ended(await scene.deploy(check=False))[0] == 0
        assert (await client.get(secret))["data"]["nodekey"] == before, "the running pod still had it"
        await client.delete(secret)
        former = (await client.get(pod))["metadata"]["uid"]
        await client.delete(pod)
        while ((await client.get(pod)) or {"metadata": {"uid": former}})["metadata"]["uid"] == former:
            await asyncio.sleep(0.05)
    assert f"Secret {key} is missing" in await expect_refusal(scene)
    await delete_namespaces(scene, cluster, namespace)
    assert f"contains nothing that belongs to {organization.name}" in await expect_refusal(scene)


@pytest.mark.repeated
@with_deployed_copy(SMALL)
async def test_a_network_continues_without_a_cluster_that_is_gone(deployed: Deployed, tmp_path: Path) -> None:
    scene = Scene(deployed.network, deployed.sandbox)
    east, west = scene.network.clusters
    contexts_swapped = (
        east.model_copy(update={"context": west.context}),
        west.model_copy(update={"context": east.context}),
    )
    swapped = await scene.deploy(network=scene.network.model_copy(update={"clusters": contexts_swapped}))
    code, reasons = ended(swapped)
    assert (code, "points to cluster west of this network" in reasons) == (2, True), reasons
    assert "nothing is lost" in swapped[-1].remedy and "restore" not in swapped[-1].remedy
    config = yaml.safe_load(Path(scene.kubeconfig).read_text())
    west = scene.network.cluster("west").context
    config["contexts"] = [one for one in config["contexts"] if one["name"] != west]
    scene.kubeconfig = str(tmp_path / "kubeconfig")
    Path(scene.kubeconfig).write_text(yaml.safe_dump(config))
    smaller = scene.network.model_copy(
        update={"clusters": scene.network.clusters[:1], "organizations": scene.network.organizations[:1]}
    )
    events = await scene.deploy(network=smaller, check=False)
    assert ended(events)[0] == 3
    assert "--forget-cluster west" in events[-1].remedy
    assert ended(await scene.deploy(network=smaller, check=False, forget_clusters=("west",)))[0] == 0
    assert await api.changes(smaller, RunOptions(kubeconfig=scene.kubeconfig, journal=False)) == []
