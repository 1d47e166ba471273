"""Steps for fault scenarios with Besu: change and deploy a network, delete its namespaces and read its blocks."""

from __future__ import annotations

import asyncio
from typing import Any

from bevel_tui.clusters.kube.client import KubeClient
from bevel_tui.network.model import Network
from bevel_tui.records.steps import ObjectRef
from tests.faults.fault_testbed import FaultTestbed, read_outcome


def change_network(network: Network, *nodes: tuple[int, int], **settings: Any) -> Network:
    """The network with these numbers of validators and members in its first organizations, and without the others."""
    document = network.model_dump(mode="json", by_alias=True, exclude_unset=True)
    document["platform"].update(settings)
    document["organizations"] = [
        {**organization, "besu": {"validators": validators, "members": members}}
        for organization, (validators, members) in zip(document["organizations"], nodes, strict=False)
    ]
    return Network.model_validate(document)


async def deploy(testbed: FaultTestbed, network: Network | None = None, **options: Any) -> None:
    events = await testbed.deploy(network=network, **options)
    assert read_outcome(events)[0] == 0, read_outcome(events)


def read_blocks(testbed: FaultTestbed, *clusters: str) -> dict[str, tuple[int, str]]:
    """The newest block and the hash of block 1 of each running node in these clusters."""
    ledger = testbed.ledger
    contexts = {testbed.network.cluster(name).context for name in clusters}
    return {
        node.pod["metadata"]["name"]: (ledger.block_number(node), ledger.block_hash(node, 1))
        for node in ledger.nodes()
        if node.site.name in contexts
    }


async def delete_namespaces(client: KubeClient, *names: str) -> None:
    for name in names:
        await client.delete(ObjectRef("v1", "Namespace", name))
    while {*names} & {one["metadata"]["name"] for one in await client.list("v1", "Namespace")}:
        await asyncio.sleep(0.1)
