"""The cluster with all validators is emptied and restored without its volumes, while another one keeps the ledger."""

from __future__ import annotations

import asyncio
import re
from pathlib import Path
from typing import Any

import pytest

from bevel_tui import api
from bevel_tui.clusters.kube.client import KubeClient
from bevel_tui.network.model import Network
from bevel_tui.records.steps import ObjectRef
from bevel_tui.sandbox.workloads.jobs import is_ready
from tests.deployed import Deployed, with_deployed_copy
from tests.faults.besu_scenarios import blocks, delete_namespaces
from tests.faults.scene import Scene, ended
from tests.sandbox.older_volumes import find_nodes, scale

pytestmark = [pytest.mark.sandbox, pytest.mark.timeout(400)]

SMALL = str(Path(__file__).parent / "small.yaml")


async def restore_east_without_volumes(scene: Scene, *, new_address: bool = False) -> int:
    """Empty cluster east when the ledger has some blocks, and restore only the keys. Return the height of the ledger."""
    while min(height for height, _ in blocks(scene, "west").values()) < 5:
        await asyncio.sleep(0.2)
    backups = await api.take_backup(scene.network, kubeconfig=scene.kubeconfig)
    async with await scene.client("east") as client:
        spaces = [one["metadata"]["name"] for one in await client.list("v1", "Namespace")]
        own = [name for name in spaces if name == "bevel-tui" or name.endswith(("-bes", "-quo"))]
        await delete_namespaces(client, *own, *(["ambassador"] if new_address else []))
        if new_address:  # somebody else gets the gateway's former address
            spec = {"type": "LoadBalancer", "ports": [{"port": 80}]}
            meta = {"name": "other", "namespace": "default"}
            await client.create({"apiVersion": "v1", "kind": "Service", "metadata": meta, "spec": spec})
            async for _, service in client.watch("v1", "Service", "default", fields="metadata.name=other"):
                if service and (service.get("status") or {}).get("loadBalancer"):
                    break
    (backup,) = [one for one in backups if one.cluster == "east"]
    await api.restore_backup(backup, scene.network.cluster("east").context, kubeconfig=scene.kubeconfig)
    return max(height for height, _ in blocks(scene, "west").values())


async def isolate_member(scene: Scene) -> None:
    """Start the member again while the validators' names have no record, so that it never dials them."""
    scene.world.names.remove("*.east.example.test", "A")
    west = scene.world.sites[scene.network.cluster("west").context]
    member = ("Pod", "carrier-bes", "besu-node-member-carrier-1-0")
    former_uid = west.view.get(*member)["metadata"]["uid"]

    def find_new_member():
        pod = west.view.get(*member)
        return pod if pod and pod["metadata"]["uid"] != former_uid and is_ready(pod) else None

    await west.client.delete(ObjectRef("v1", "Pod", member[2], member[1]))
    await west.view.until(["Pod"], find_new_member)


def list_awaited_validators(events: list[Any]) -> set[str]:
    """The validators for whose ledger others waited."""
    told = (words for event in events if event.type == "step-waiting" for words in event.waiting_for)
    return {words.partition(" ")[0] for words in told if "to download the ledger" in words}


def shorten_retries(network: Network) -> Network:
    """The network, whose failed checks are repeated for a few seconds only."""
    return network.model_copy(update={"probe": network.probe.model_copy(update={"retry": 5.0})})


@pytest.mark.repeated
@pytest.mark.parametrize("scene", ["besu-two-clusters", "quorum-two-clusters"], indirect=True)
async def test_restored_validators_take_the_ledger_of_the_others(scene: Scene) -> None:
    assert ended(await scene.deploy())[0] == 0
    ((_, first),) = blocks(scene, "west").values()
    height = await restore_east_without_volumes(scene)
    events = await scene.deploy()
    assert ended(events)[0] == 0, ended(events)
    now = blocks(scene, "east", "west").values()
    assert {block for _, block in now} == {first}
    assert min(number for number, _ in now) >= height


@pytest.mark.repeated
@with_deployed_copy("besu-two-clusters")
async def test_validators_wait_until_the_others_reach_them(deployed: Deployed) -> None:
    scene = Scene(deployed.network, deployed.sandbox)
    ((_, first),) = blocks(scene, "west").values()
    await restore_east_without_volumes(scene, new_address=True)
    await isolate_member(scene)
    events = await scene.deploy(network=shorten_retries(scene.network))
    code, reasons = ended(events)
    assert (code, list_awaited_validators(events)) == (1, {"validator-1", "validator-2"})
    assert "received no blocks from the nodes that have the ledger" in reasons
    assert {height for height, _ in blocks(scene, "east").values()} == {0}

    command = re.search(r"kubectl --context (\S+) -n (\S+) delete pod (\S+)$", str(events[-1].remedy))
    assert command, events[-1]
    assert "--allow-destructive" not in str(events[-1].remedy)
    async with await KubeClient.connect(command[1], scene.kubeconfig) as client:
        await client.delete(ObjectRef("v1", "Pod", command[3], command[2]))
    await scene.world.clock.sleep(60)
    assert ended(await scene.deploy())[0] == 0
    assert {block for _, block in blocks(scene, "east", "west").values()} == {first}


@pytest.mark.repeated
@with_deployed_copy("besu-two-clusters")
async def test_a_new_ledger_begins_if_the_user_allows_it(deployed: Deployed) -> None:
    scene = Scene(deployed.network, deployed.sandbox)
    ((_, first),) = blocks(scene, "west").values()
    await restore_east_without_volumes(scene, new_address=True)
    await isolate_member(scene)
    events = await scene.deploy(allow_destructive=("genesis",), check=False)
    assert (ended(events)[0], list_awaited_validators(events)) == (0, set())
    await scene.world.clock.sleep(30)
    assert all(height > 0 and block != first for height, block in blocks(scene, "east").values())
    assert {block for _, block in blocks(scene, "west").values()} == {first}


@with_deployed_copy(SMALL)
async def test_a_single_validator_without_its_volume_is_refused(deployed: Deployed) -> None:
    scene = Scene(deployed.network, deployed.sandbox)
    await restore_east_without_volumes(scene)
    before = scene.writes("east")
    events = await scene.deploy()
    code, reasons = ended(events)
    assert (code, events[-1].code) == (2, "destructive-change")
    assert "alpha/validator-1 would start the ledger from block 0" in reasons
    assert scene.writes("east") == before
    snapshot = await api.snapshot([scene.network], kubeconfig=scene.kubeconfig)
    (refusal,) = (result for result in snapshot.checks if result.id == "ledger-organizations")
    assert refusal.evidence[0] in reasons, "`status` and `diagnose` say the same"
    # The member keeps the old chain until its volume is replaced, so the final checks would report a fork.
    assert ended(await scene.deploy(allow_destructive=("genesis",), check=False))[0] == 0

    (member,) = find_nodes(scene.world, "member")
    await scale(scene.world, [member], 0)
    await member.site.client.delete(ObjectRef("v1", "PersistentVolumeClaim", f"data-{member.name}-0", member.namespace))
    await scene.world.clock.sleep(30)
    assert ended(await scene.deploy())[0] == 0


@pytest.mark.repeated
@with_deployed_copy("besu-two-clusters")
async def test_one_replaced_validator_waits_for_nobody(deployed: Deployed) -> None:
    scene = Scene(deployed.network, deployed.sandbox)
    async with await scene.client("east") as client:
        space = "supplychain-bes"
        node = "besu-node-validator-1"
        await client.delete(ObjectRef("apps/v1", "StatefulSet", node, space))
        await client.delete(ObjectRef("v1", "PersistentVolumeClaim", f"data-{node}-0", space))
        await client.delete(ObjectRef("v1", "Secret", "sh.helm.release.v1.validator-1.v1", space))
        while await client.get(ObjectRef("v1", "PersistentVolumeClaim", f"data-{node}-0", space)):
            await asyncio.sleep(0.1)
    events = await scene.deploy()
    assert (ended(events)[0], list_awaited_validators(events)) == (0, set())


@pytest.mark.repeated
@with_deployed_copy("besu-two-clusters")
async def test_a_holder_without_a_route_is_read_through_a_port_forward(deployed: Deployed) -> None:
    scene = Scene(deployed.network, deployed.sandbox)
    await restore_east_without_volumes(scene)
    async with await scene.client("west") as client:
        route = "besu-node-member-carrier-1-json-rpc"
        await client.delete(ObjectRef("getambassador.io/v3alpha1", "Mapping", route, "carrier-bes"))
    ((_, first),) = blocks(scene, "west").values()
    assert ended(await scene.deploy())[0] == 0
    assert {block for _, block in blocks(scene, "east", "west").values()} == {first}
