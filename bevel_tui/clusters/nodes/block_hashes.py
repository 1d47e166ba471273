"""Read the block hashes that show whether a ledger has forked, using port forwarding.

A block's hash covers all earlier blocks, so two nodes agree if they have the same hash at the lower of their heights.
Each node is therefore asked for one block per distinct height, which usually means a single block.
"""

from __future__ import annotations

from collections.abc import Container, Mapping, Sequence
from contextlib import AbstractAsyncContextManager, suppress
from dataclasses import dataclass, replace
from typing import NamedTuple

from bevel_tui.clusters.ca_certificates import read_node_identity
from bevel_tui.clusters.interfaces import ClusterClient
from bevel_tui.clusters.kube.client import ApiError
from bevel_tui.clusters.nodes.forwarded_target import forward_target
from bevel_tui.diagnosis.relations.ledger_nodes import NodeState, list_node_states, read_shape
from bevel_tui.platforms.common.module_protocols import HashReader
from bevel_tui.platforms.common.quorums import LedgerNode
from bevel_tui.platforms.registry import platform
from bevel_tui.reachability.ledger_facts import HASH_DIGITS
from bevel_tui.reachability.protocols.streams import ProbeError, Target
from bevel_tui.records.network import Network
from bevel_tui.records.snapshot import LedgerMetrics, NetworkFacts, Snapshot
from bevel_tui.tasks import gather_all

#: A node that fails in one of these ways is left out of the comparison.
_FAILURES = (ApiError, ProbeError, OSError, KeyError, ValueError)


async def add_block_hashes(
    snapshot: Snapshot,
    network: NetworkFacts,
    clients: Mapping[str, ClusterClient],
    figures: Sequence[LedgerMetrics],
    silent: Container[tuple[str, str]] = (),
) -> tuple[LedgerMetrics, ...]:
    """Return `figures` with the hashes of final blocks. If a platform has no metrics, the heights are read too.

    `silent` has the (organization, release) of nodes that would only cost another timeout.
    """
    shape = read_shape(network.document)
    reader = platform(shape.network.platform.type).hash_reader() if shape else None
    if shape is None or reader is None:
        return tuple(figures)
    running = [state for state in list_node_states(snapshot, network) if state.pod and state.cluster in clients]
    states = [state for state in running if state.node.role in reader.PORTS]
    states = [state for state in states if (state.node.organization, state.node.release) not in silent]
    if len(states) < 2:
        return tuple(figures)
    querier = HashQuerier(shape.network, reader, clients)
    if shape.metrics is None:
        figures = list(filter(None, await gather_all(map(querier.read_height, states))))
    hashed: dict[LedgerMetrics, LedgerMetrics] = {}
    for own in await gather_all(querier.add_hashes(state, figures) for state in states):
        hashed |= own
    return tuple(hashed.get(one, one) for one in figures)


def list_shared_blocks(own: LedgerMetrics, figures: Sequence[LedgerMetrics], unconfirmed: int) -> list[int]:
    """Return the newest final block that a node should share with each other node, except for the genesis block."""
    others = (other for other in figures if other.channel == own.channel and other is not own)
    numbers = {min(own.height or 0, other.height or 0) - unconfirmed for other in others}
    return sorted(number for number in numbers if number > 0)


class NodePod(NamedTuple):
    """A node's pod, for callers that have no snapshot."""

    node: LedgerNode
    cluster: str
    pod: str


@dataclass(frozen=True, slots=True)
class HashQuerier:
    """Queries nodes through port forwards. `clients` is keyed by cluster."""

    network: Network
    reader: HashReader
    clients: Mapping[str, ClusterClient]

    async def read_height(self, state: NodeState) -> LedgerMetrics | None:
        """Return a node's height, or None if it does not respond."""
        node = state.node
        with suppress(*_FAILURES):
            async with self._forward_port(state) as target:
                height = await self.reader.read_height(target)
            return LedgerMetrics(state.cluster, node.organization, node.release, height, network=self.network.name)
        return None

    async def add_hashes(
        self, state: NodeState, figures: Sequence[LedgerMetrics]
    ) -> dict[LedgerMetrics, LedgerMetrics]:
        """Map each of a node's entries in `figures` to a copy with hashes."""
        own = [one for one in figures if (one.organization, one.node) == (state.node.organization, state.node.release)]
        unconfirmed = self.reader.count_unconfirmed(self.network)
        blocks = [(one.channel, number) for one in own for number in list_shared_blocks(one, figures, unconfirmed)]
        by_channel: dict[str, dict[int, str]] = {}
        for (channel, number), block_hash in (await self.read_hashes(state, blocks)).items():
            by_channel.setdefault(channel, {})[number] = block_hash[:HASH_DIGITS]
        return {one: replace(one, hashes=by_channel.get(one.channel, {})) for one in own}

    async def read_hashes(
        self, state: NodeState | NodePod, blocks: Sequence[tuple[str, int]]
    ) -> dict[tuple[str, int], str]:
        """Return the hashes of the (channel, number) pairs that the node delivers."""
        if not blocks:
            return {}
        with suppress(*_FAILURES):
            async with self._forward_port(state) as target:
                return await self.reader.read_hashes(
                    self.network, state.node, await self._read_secret(state), target, blocks
                )
        return {}

    async def _read_secret(self, state: NodeState | NodePod) -> dict[str, bytes]:
        if self.reader.IDENTITY is None:
            return {}
        return await read_node_identity(self.clients[state.cluster], state.node, self.reader.IDENTITY)

    def _forward_port(self, state: NodeState | NodePod) -> AbstractAsyncContextManager[Target]:
        port = self.reader.PORTS[state.node.role]
        return forward_target(
            self.clients[state.cluster], state.node.namespace, state.pod, port, self.network.probe.timeout
        )
