"""Put older data into the volumes of simulated nodes behind bevel-tui's back, as a storage system's restore would."""

from __future__ import annotations

from typing import NamedTuple

from bevel_tui.records.steps import ObjectRef
from bevel_tui.sandbox.ledgers.fabric.ledgers import Ledgers
from bevel_tui.sandbox.ledgers.fabric.written_blocks import add_block, describe_call, make_creator
from bevel_tui.sandbox.workloads.pod_requirements import claim_names
from bevel_tui.sandbox.workloads.shared_state import Site, World

_SETTLING_SECONDS = 45


class StoredNode(NamedTuple):
    """A node's StatefulSet and the volume with its blocks."""

    site: Site
    namespace: str
    name: str
    volume: str

    def save(self) -> bytes:
        return self.site.volumes.read(self.volume)

    def count_restarts(self) -> int:
        pod = self.site.view.get("Pod", self.namespace, f"{self.name}-0")
        return sum(status["restartCount"] for status in pod["status"]["containerStatuses"])


def find_nodes(world: World, word: str) -> list[StoredNode]:
    """Return the running nodes with `word` in their names, sorted by namespace and name."""
    nodes = []
    for site, pod in world.list_pods():
        meta = pod["metadata"]
        if word in meta["name"] and claim_names(pod):
            claim = site.view.get("PersistentVolumeClaim", meta["namespace"], claim_names(pod)[0])
            name = meta["name"].removesuffix("-0")
            nodes.append(StoredNode(site, meta["namespace"], name, claim["spec"]["volumeName"]))
    return sorted(nodes, key=lambda node: (node.namespace, node.name))


async def scale(world: World, nodes: list[StoredNode], replicas: int) -> None:
    for node in nodes:
        ref = ObjectRef("apps/v1", "StatefulSet", node.name, node.namespace)
        await node.site.client.patch(ref, {"spec": {"replicas": replicas}})
    await world.clock.sleep(_SETTLING_SECONDS)


async def restart_from(world: World, nodes: list[StoredNode], archives: list[bytes]) -> None:
    """Stop the nodes, replace their data, and start them together."""
    await scale(world, nodes, 0)
    for node, archive in zip(nodes, archives, strict=True):
        node.site.volumes.write(node.volume, archive)
    await scale(world, nodes, 1)


def write_blocks(world: World, count: int, *, code: int = 0, **fields: object) -> list[str]:
    """Add blocks to every Fabric channel, as clients would, and return the transaction IDs."""
    call = describe_call(make_creator("clientMSP", b""), "assets", "1", ["Transfer", "crate-7"], []) | fields
    channels = world.ledger(Ledgers).channels.values()
    return [add_block(world, channel, call, code) for channel in channels for _ in range(count)]
