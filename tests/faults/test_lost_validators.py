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
from tests.deployed import DeployedNetwork, with_deployed_copy
from tests.faults.besu_scenarios import delete_namespaces, read_blocks
from tests.faults.fault_testbed import FaultTestbed, read_outcome
from tests.sandbox.older_volumes import find_nodes, scale

pytestmark = [pytest.mark.sandbox, pytest.mark.timeout(400)]

SMALL = str(Path(__file__).parent / "small.yaml")
WITHOUT_ALLOWLIST = str(Path(__file__).parent / "without_allowlist.yaml")


async def restore_east_without_volumes(testbed: FaultTestbed, *, new_address: bool = False) -> int:
    """Empty cluster east when the ledger has some blocks, and restore only the keys. Return the height of the ledger."""
    while min(height for height, _ in read_blocks(testbed, "west").values()) < 5:
        await asyncio.sleep(0.2)
    backups = await api.take_backup(testbed.network, kubeconfig=testbed.kubeconfig)
    async with await testbed.client("east") as client:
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
    await api.restore_backup(backup, testbed.network.cluster("east").context, kubeconfig=testbed.kubeconfig)
    return max(height for height, _ in read_blocks(testbed, "west").values())


async def isolate_member(testbed: FaultTestbed) -> None:
    """Start the member again while the validators' names have no record, so that it never dials them."""
    testbed.world.names.remove("*.east.example.test", "A")
    west = testbed.world.sites[testbed.network.cluster("west").context]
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
@pytest.mark.parametrize("testbed", ["besu-two-clusters", "quorum-two-clusters"], indirect=True)
async def test_restored_validators_take_the_ledger_of_the_others(testbed: FaultTestbed) -> None:
    assert read_outcome(await testbed.deploy())[0] == 0
    ((_, first),) = read_blocks(testbed, "west").values()
    height = await restore_east_without_volumes(testbed)
    events = await testbed.deploy()
    assert read_outcome(events)[0] == 0, read_outcome(events)
    now = read_blocks(testbed, "east", "west").values()
    assert {block for _, block in now} == {first}
    assert min(number for number, _ in now) >= height


@pytest.mark.repeated
@with_deployed_copy("besu-two-clusters")
async def test_validators_with_an_allowlist_dial_the_member_themselves(deployed: DeployedNetwork) -> None:
    testbed = FaultTestbed(deployed.network, deployed.sandbox)
    ((_, first),) = read_blocks(testbed, "west").values()
    height = await restore_east_without_volumes(testbed, new_address=True)
    await isolate_member(testbed)
    assert read_outcome(await testbed.deploy())[0] == 0
    now = read_blocks(testbed, "east", "west").values()
    assert {block for _, block in now} == {first}
    assert min(number for number, _ in now) >= height


@pytest.mark.repeated
@with_deployed_copy(WITHOUT_ALLOWLIST)
async def test_validators_wait_until_the_others_reach_them(deployed: DeployedNetwork) -> None:
    testbed = FaultTestbed(deployed.network, deployed.sandbox)
    ((_, first),) = read_blocks(testbed, "west").values()
    await restore_east_without_volumes(testbed, new_address=True)
    await isolate_member(testbed)
    events = await testbed.deploy(network=shorten_retries(testbed.network))
    code, reasons = read_outcome(events)
    assert (code, list_awaited_validators(events)) == (1, {"validator-1", "validator-2"})
    assert "received no blocks from the nodes that have the ledger" in reasons
    assert {height for height, _ in read_blocks(testbed, "east").values()} == {0}

    command = re.search(r"kubectl --context (\S+) -n (\S+) delete pod (\S+)$", str(events[-1].remedy))
    assert command, events[-1]
    assert "--allow-destructive" not in str(events[-1].remedy)
    async with await KubeClient.connect(command[1], testbed.kubeconfig) as client:
        await client.delete(ObjectRef("v1", "Pod", command[3], command[2]))
    await testbed.world.clock.sleep(60)
    assert read_outcome(await testbed.deploy())[0] == 0
    assert {block for _, block in read_blocks(testbed, "east", "west").values()} == {first}


@pytest.mark.repeated
@with_deployed_copy(WITHOUT_ALLOWLIST)
async def test_a_new_ledger_begins_if_the_user_allows_it(deployed: DeployedNetwork) -> None:
    testbed = FaultTestbed(deployed.network, deployed.sandbox)
    ((_, first),) = read_blocks(testbed, "west").values()
    await restore_east_without_volumes(testbed, new_address=True)
    await isolate_member(testbed)
    assert read_outcome(await testbed.deploy(allow_destructive=("genesis",), check=False))[0] == 2
    events = await testbed.deploy(allow_destructive=("genesis", "older-volume"), check=False)
    assert (read_outcome(events)[0], list_awaited_validators(events)) == (0, set())
    await testbed.world.clock.sleep(30)
    assert all(height > 0 and block != first for height, block in read_blocks(testbed, "east").values())
    assert {block for _, block in read_blocks(testbed, "west").values()} == {first}


@with_deployed_copy(SMALL)
async def test_a_single_validator_without_its_volume_is_refused(deployed: DeployedNetwork) -> None:
    testbed = FaultTestbed(deployed.network, deployed.sandbox)
    await restore_east_without_volumes(testbed)
    before = testbed.writes("east")
    events = await testbed.deploy()
    code, reasons = read_outcome(events)
    assert (code, events[-1].code) == (2, "destructive-change")
    assert "alpha/validator-1 would start the ledger from block 0" in reasons
    assert testbed.writes("east") == before
    snapshot = await api.snapshot([testbed.network], kubeconfig=testbed.kubeconfig)
    (refusal,) = (result for result in snapshot.checks if result.id == "ledger-organizations")
    assert refusal.evidence[0] in reasons, "`status` and `diagnose` say the same"
    code, reasons = read_outcome(await testbed.deploy(allow_destructive=("genesis",)))
    assert code == 2 and "beta/member-beta-1 may keep the former chain." in reasons

    (member,) = find_nodes(testbed.world, "member")
    await scale(testbed.world, [member], 0)
    await member.site.client.delete(ObjectRef("v1", "PersistentVolumeClaim", f"data-{member.name}-0", member.namespace))
    await testbed.world.clock.sleep(30)
    assert read_outcome(await testbed.deploy(allow_destructive=("genesis",)))[0] == 0


@pytest.mark.repeated
@with_deployed_copy("besu-two-clusters")
async def test_one_replaced_validator_waits_for_nobody(deployed: DeployedNetwork) -> None:
    testbed = FaultTestbed(deployed.network, deployed.sandbox)
    async with await testbed.client("east") as client:
        space = "supplychain-bes"
        node = "besu-node-validator-1"
        await client.delete(ObjectRef("apps/v1", "StatefulSet", node, space))
        await client.delete(ObjectRef("v1", "PersistentVolumeClaim", f"data-{node}-0", space))
        await client.delete(ObjectRef("v1", "Secret", "sh.helm.release.v1.validator-1.v1", space))
        while await client.get(ObjectRef("v1", "PersistentVolumeClaim", f"data-{node}-0", space)):
            await asyncio.sleep(0.1)
    events = await testbed.deploy()
    assert (read_outcome(events)[0], list_awaited_validators(events)) == (0, set())


@pytest.mark.repeated
@with_deployed_copy("besu-two-clusters")
async def test_a_holder_without_a_route_is_read_through_a_port_forward(deployed: DeployedNetwork) -> None:
    testbed = FaultTestbed(deployed.network, deployed.sandbox)
    await restore_east_without_volumes(testbed)
    async with await testbed.client("west") as client:
        route = "besu-node-member-carrier-1-json-rpc"
        await client.delete(ObjectRef("getambassador.io/v3alpha1", "Mapping", route, "carrier-bes"))
    ((_, first),) = read_blocks(testbed, "west").values()
    assert read_outcome(await testbed.deploy())[0] == 0
    assert {block for _, block in read_blocks(testbed, "east", "west").values()} == {first}
