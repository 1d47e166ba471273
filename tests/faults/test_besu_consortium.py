"""Besu with validators in two simulated clusters: votes, losses, separate operators and the allowlist."""

from __future__ import annotations

import asyncio
from pathlib import Path
from typing import Any

import pytest
from aiohttp import web

from bevel_tui import api
from bevel_tui.clusters.options import RunOptions
from bevel_tui.network.model import Network
from bevel_tui.network.ownership import seen_by
from tests.faults.besu_scenarios import change_network, delete_namespaces, deploy, read_blocks
from tests.faults.fault_testbed import FaultTestbed

pytestmark = [
    pytest.mark.sandbox,
    pytest.mark.timeout(600),
    pytest.mark.parametrize("testbed", [str(Path(__file__).with_name("consortium.yaml"))], indirect=True),
]

ALL_FOUR = {"validator-1", "validator-2", "validator-buyer-1", "validator-buyer-2"}


def list_validators(testbed: FaultTestbed) -> set[str]:
    """The releases of the ledger's validators, or their addresses if they do not run."""
    nodes = {f"0x{node.key.address}": node for node in testbed.ledger.nodes()}
    addresses = testbed.ledger.validators(next(iter(nodes.values())))
    return {nodes[address].pod["metadata"]["labels"]["app"] if address in nodes else address for address in addresses}


def list_pod_ids(testbed: FaultTestbed, namespace: str) -> set[str]:
    pods = [node.pod["metadata"] for node in testbed.ledger.nodes()]
    return {pod["uid"] for pod in pods if pod["namespace"] == namespace}


def withhold_blocks(testbed: FaultTestbed, cluster: str, survivors: str) -> None:
    """Let a cluster's validators log no block while the present pods in namespace `survivors` run, whose timeouts have grown."""
    stalled_ids = list_pod_ids(testbed, survivors)

    def answer_without_block(request: web.Request) -> web.Response | None:
        is_stalled = request.path.endswith("-0/log") and stalled_ids & list_pod_ids(testbed, survivors)
        return web.Response(text="") if is_stalled else None

    testbed.intercept(cluster, answer_without_block)


@pytest.mark.repeated
async def test_a_consortium_is_founded_restored_and_dissolved(testbed: FaultTestbed) -> None:
    await deploy(testbed)
    assert list_validators(testbed) == ALL_FOUR
    assert all(node.key.address in node.genesis for node in testbed.ledger.nodes())
    writes = testbed.writes("east"), testbed.writes("west")
    await deploy(testbed)
    assert (testbed.writes("east"), testbed.writes("west")) == writes

    (first_block,) = {block for _, block in read_blocks(testbed, "east", "west").values()}
    backups = await api.take_backup(testbed.network, kubeconfig=testbed.kubeconfig)
    withhold_blocks(testbed, "west", "mint-bes")
    for cluster, namespace, survivors in (("west", "buyer-bes", "mint-bes"), ("east", "mint-bes", "buyer-bes")):
        surviving_ids = list_pod_ids(testbed, survivors)
        async with await testbed.client(cluster) as client:
            await delete_namespaces(client, namespace, "bevel-tui")
        (backup,) = [backup for backup in backups if backup.cluster == cluster]
        await api.restore_backup(backup, f"bevel-{cluster}", kubeconfig=testbed.kubeconfig)
        await deploy(testbed)
        assert list_validators(testbed) == ALL_FOUR
        # they are restarted only if the ledger stays stopped
        assert surviving_ids & list_pod_ids(testbed, survivors) == (set() if cluster == "west" else surviving_ids)
        assert {block for _, block in read_blocks(testbed, "east", "west").values()} == {first_block}

    leaving = ("validator-buyer-1", "validator-buyer-2")
    await deploy(testbed, change_network(testbed.network, (2, 0), (0, 1)), allow_destructive=leaving)
    assert list_validators(testbed) == {"validator-1", "validator-2"}


@pytest.mark.repeated
async def test_an_old_network_is_upgraded_and_moves_a_validator(testbed: FaultTestbed) -> None:
    old = change_network(testbed.network, (2, 0), (0, 1)).model_copy(update={"defaults": 2024})
    await deploy(testbed, old)
    (first_block,) = {block for _, block in read_blocks(testbed, "east", "west").values()}
    await deploy(
        testbed, change_network(testbed.network, (1, 0), (1, 1), version="26.8.0"), allow_destructive=("validator-2",)
    )
    assert list_validators(testbed) == {"validator-1", "validator-buyer-1"}
    assert {block for _, block in read_blocks(testbed, "east", "west").values()} == {first_block}
    assert all(b'data-storage-format="FOREST"' in node.config for node in testbed.ledger.nodes())


@pytest.mark.repeated
async def test_operators_exchange_bundles_and_admit_each_others_nodes(testbed: FaultTestbed) -> None:
    options = RunOptions(kubeconfig=testbed.kubeconfig)

    async def operate(network: Network, name: str, other: str) -> None:
        own_side, other_side = seen_by(network, [name]), seen_by(network, [other])

        async def hand_over(event: Any) -> None:
            if event.type == "step-finished" and event.step.startswith("handoff/") and f"/{name}->" in event.step:
                await api.take_over(other_side, await api.hand_over(own_side, [other], options), options)

        await deploy(testbed, own_side, when=hand_over)

    for count in (1, 2):  # the second validator comes later
        network = change_network(testbed.network, (1, 0), (count, 0), node_allowlist=True)
        await asyncio.gather(operate(network, "mint", "buyer"), operate(network, "buyer", "mint"))
        async with asyncio.timeout(120):
            while list_validators(testbed) != {"validator-1", *(f"validator-buyer-{n + 1}" for n in range(count))}:
                await asyncio.sleep(0.1)
