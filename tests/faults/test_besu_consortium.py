"""Besu with validators in two simulated clusters: votes, losses, separate operators and the allowlist."""

from __future__ import annotations

import asyncio
from pathlib import Path
from typing import Any

import pytest

from bevel_tui import api
from bevel_tui.clusters.options import RunOptions
from bevel_tui.network.model import Network
from bevel_tui.network.ownership import seen_by
from tests.faults.scene import Scene, ended
from tests.faults.test_lost_validators import blocks, delete_namespaces

pytestmark = [
    pytest.mark.sandbox,
    pytest.mark.timeout(600),
    pytest.mark.parametrize("scene", [str(Path(__file__).with_name("consortium.yaml"))], indirect=True),
]

ALL_FOUR = {"validator-1", "validator-2", "validator-buyer-1", "validator-buyer-2"}


def list_validators(scene: Scene) -> set[str]:
    """The releases of the ledger's validators, or their addresses if they do not run."""
    nodes = {f"0x{node.key.address}": node for node in scene.ledger.nodes()}
    addresses = scene.ledger.validators(next(iter(nodes.values())))
    return {nodes[address].pod["metadata"]["labels"]["app"] if address in nodes else address for address in addresses}


def change_network(network: Network, *nodes: tuple[int, int], **settings: Any) -> Network:
    """The network with these numbers of validators and members in its first organizations, and without the others."""
    document = network.model_dump(mode="json", by_alias=True, exclude_unset=True)
    document["platform"].update(settings)
    document["organizations"] = [
        {**organization, "besu": {"validators": validators, "members": members}}
        for organization, (validators, members) in zip(document["organizations"], nodes, strict=False)
    ]
    return Network.model_validate(document)


async def deploy(scene: Scene, network: Network | None = None, **options: Any) -> None:
    events = await scene.deploy(network=network, **options)
    assert ended(events)[0] == 0, ended(events)


async def test_a_consortium_is_founded_restored_and_dissolved(scene: Scene) -> None:
    await deploy(scene)
    assert list_validators(scene) == ALL_FOUR
    writes = scene.writes("east"), scene.writes("west")
    await deploy(scene)
    assert (scene.writes("east"), scene.writes("west")) == writes

    (first_block,) = {block for _, block in blocks(scene, "east", "west").values()}
    backups = await api.take_backup(scene.network, kubeconfig=scene.kubeconfig)
    for cluster, namespace in (("west", "buyer-bes"), ("east", "mint-bes")):
        async with await scene.client(cluster) as client:
            await delete_namespaces(client, namespace, "bevel-tui")
        (backup,) = [backup for backup in backups if backup.cluster == cluster]
        await api.restore_backup(backup, f"bevel-{cluster}", kubeconfig=scene.kubeconfig)
        await deploy(scene)
        assert list_validators(scene) == ALL_FOUR
        assert {block for _, block in blocks(scene, "east", "west").values()} == {first_block}

    leaving = ("validator-buyer-1", "validator-buyer-2")
    await deploy(scene, change_network(scene.network, (2, 0), (0, 1)), allow_destructive=leaving)
    assert list_validators(scene) == {"validator-1", "validator-2"}


async def test_an_old_network_is_upgraded_and_moves_a_validator(scene: Scene) -> None:
    old = change_network(scene.network, (2, 0), (0, 1)).model_copy(update={"defaults": 2024})
    await deploy(scene, old)
    (first_block,) = {block for _, block in blocks(scene, "east", "west").values()}
    await deploy(
        scene, change_network(scene.network, (1, 0), (1, 1), version="26.8.0"), allow_destructive=("validator-2",)
    )
    assert list_validators(scene) == {"validator-1", "validator-buyer-1"}
    assert {block for _, block in blocks(scene, "east", "west").values()} == {first_block}
    assert all(b'data-storage-format="FOREST"' in node.config for node in scene.ledger.nodes())


async def test_operators_exchange_bundles_and_admit_each_others_nodes(scene: Scene) -> None:
    network = change_network(scene.network, (1, 0), (1, 0), node_allowlist=True)
    sides = {name: seen_by(network, [name]) for name in ("mint", "buyer")}
    options = RunOptions(kubeconfig=scene.kubeconfig)

    async def operate(name: str, other: str) -> None:
        async def hand_over(event: Any) -> None:
            if event.type == "step-finished" and event.step.startswith("handoff/") and f"/{name}->" in event.step:
                await api.take_over(sides[other], await api.hand_over(sides[name], [other], options), options)

        await deploy(scene, sides[name], when=hand_over)

    await asyncio.gather(operate("mint", "buyer"), operate("buyer", "mint"))
    while list_validators(scene) != {"validator-1", "validator-buyer-1"}:
        await asyncio.sleep(0.1)
