"""Read the block hashes that show whether a ledger has forked, using port forwarding.

A block's hash covers all earlier blocks, so two nodes agree if they have the same hash at the lower of their heights.
Each node is therefore asked for one block per distinct height, which usually means a single block. If two
nodes differ, they are asked for earlier blocks in a few more rounds, until the first block of the fork is known.
"""

from __future__ import annotations

import asyncio
from collections.abc import AsyncIterator, Iterator, Mapping, Sequence
from contextlib import asynccontextmanager, nullcontext, suppress
from dataclasses import dataclass, field, replace
from typing import NamedTuple

from bevel_tui.clusters.interfaces import ClusterClient
from bevel_tui.clusters.nodes.node_sessions import (
    ForwardedSession,
    SharedResources,
    measure_clock_offsets,
    share_resources,
)
from bevel_tui.diagnosis.relations.ledger_nodes import NodeState, list_node_states, read_shape
from bevel_tui.network.ledger_forks import ChannelHashes, list_next_queries
from bevel_tui.platforms.common.definition.recovery import HashReader
from bevel_tui.platforms.common.node_questions import NotAskedError, QuestionSession
from bevel_tui.platforms.common.quorums import LedgerNode
from bevel_tui.platforms.registry import platform
from bevel_tui.reachability.ledger_facts import HASH_DIGITS
from bevel_tui.reachability.protocols.streams import ProbeError
from bevel_tui.records.network import Network
from bevel_tui.records.snapshot import LedgerMetrics, NetworkFacts, ProcessQueryResult, Snapshot
from bevel_tui.tasks import gather_all

#: A node that fails in one of these ways is left out of the comparison.
_FAILURES = (NotAskedError, ProbeError, OSError, KeyError, ValueError)
#: a node, a channel and a block number
_BlockQuery = tuple[LedgerNode, str, int]


async def add_block_hashes(
    snapshot: Snapshot,
    network: NetworkFacts,
    clients: Mapping[str, ClusterClient],
    figures: Sequence[LedgerMetrics],
    answers: Sequence[ProcessQueryResult] = (),
    resources: SharedResources | None = None,
) -> tuple[LedgerMetrics, ...]:
    """Return `figures` with the hashes of final blocks. If a platform has no metrics, the heights are read too.

    `answers` are this round's, and `resources` has its open connections.
    """
    shape = read_shape(network.document)
    reader = platform(shape.network.platform.type).hash_reader() if shape else None
    if shape is None or reader is None:
        return tuple(figures)
    running = [state for state in list_node_states(snapshot, network) if state.pod and state.cluster in clients]
    states = [state for state in running if state.node.role in reader.PORTS]
    # these would only cost another timeout
    silent = {(one.organization, one.node) for one in answers if one.state == "silent" and not one.partner}
    silent |= {(one.organization, one.node) for one in answers if one.is_unreachable}
    states = [state for state in states if (state.node.organization, state.node.release) not in silent]
    if len(states) < 2:
        return tuple(figures)
    known = {(one.organization, one.node): one.activity.hashes for one in answers if one.activity}
    querier = HashQuerier(shape.network, reader, clients, resources, measure_clock_offsets(snapshot), known)
    if shape.metrics is None:
        figures = list(filter(None, await gather_all(map(querier.read_height, states))))
    hashes = await querier.compare_blocks(states, figures)
    nodes = {(state.node.organization, state.node.release): state.node for state in states}
    hashed = []
    for one in figures:
        node = nodes.get((one.organization, one.node))
        hashed.append(replace(one, hashes=hashes[one.channel][node]) if node else one)
    return tuple(hashed)


def list_shared_blocks(own: LedgerMetrics, figures: Sequence[LedgerMetrics], unconfirmed: int) -> list[int]:
    """Return the newest final block that a node should share with each other node, except for the genesis block."""
    others = (other for other in figures if other.channel == own.channel and other is not own)
    numbers = {min(own.height or 0, other.height or 0) - unconfirmed for other in others}
    return sorted(number for number in numbers if number > 0)


def _list_narrowing_queries(hashes: Mapping[str, ChannelHashes]) -> Iterator[_BlockQuery]:
    for channel, by_node in hashes.items():
        for node, numbers in list_next_queries(by_node).items():
            yield from ((node, channel, number) for number in numbers)


class NodePod(NamedTuple):
    """A node's pod, for callers that have no snapshot."""

    node: LedgerNode
    cluster: str
    pod: str


@dataclass(frozen=True, slots=True)
class HashQuerier:
    """Queries nodes through port forwards.

    `clients` and `clock_offsets` are keyed by cluster. `known` has the hashes that need no query, by (organization,
    release) and block number. Without `resources`, each query opens its own connection.
    """

    network: Network
    reader: HashReader
    clients: Mapping[str, ClusterClient]
    resources: SharedResources | None = None
    clock_offsets: Mapping[str, float] = field(default_factory=dict)
    known: Mapping[tuple[str, str], Mapping[int, str]] = field(default_factory=dict)

    async def read_height(self, state: NodeState) -> LedgerMetrics | None:
        """Return a node's height, or None if it does not respond."""
        node = state.node
        with suppress(*_FAILURES):
            async with self._open_session(state) as session:
                height = await self.reader.read_height(session)
            return LedgerMetrics(state.cluster, node.organization, node.release, height, network=self.network.name)
        return None

    async def compare_blocks(
        self, states: Sequence[NodeState | NodePod], figures: Sequence[LedgerMetrics]
    ) -> dict[str, dict[LedgerNode, dict[int, str]]]:
        """Return the shortened hashes that show whether and where the nodes' channels fork. `figures` has the heights."""
        unconfirmed = self.reader.count_unconfirmed(self.network)
        by_name = {(state.node.organization, state.node.release): state for state in states}
        hashes: dict[str, dict[LedgerNode, dict[int, str]]] = {}
        queries: set[_BlockQuery] = set()
        for one in figures:
            state = by_name.get((one.organization, one.node))
            if state is not None:
                hashes.setdefault(one.channel, {})[state.node] = {}
                queries |= {(state.node, one.channel, n) for n in list_shared_blocks(one, figures, unconfirmed)}

        async def query_node(state: NodeState | NodePod) -> None:
            blocks = sorted((channel, number) for node, channel, number in queries if node == state.node)
            responses = await self.read_hashes(state, blocks)
            for channel, number in responses.keys() & blocks:
                hashes[channel][state.node][number] = responses[channel, number][:HASH_DIGITS]

        sent: set[_BlockQuery] = set()
        while queries:  # a query is never repeated, so a node that stops responding only leaves the result less exact
            await gather_all(map(query_node, states))
            sent |= queries
            queries = set(_list_narrowing_queries(hashes)) - sent
        return hashes

    async def read_hashes(
        self, state: NodeState | NodePod, blocks: Sequence[tuple[str, int]]
    ) -> dict[tuple[str, int], str]:
        """Return the hashes of the (channel, number) pairs that the node delivers."""
        known = self.known.get((state.node.organization, state.node.release), {})
        if all(number in known for _, number in blocks):
            return {(channel, number): known[number].removeprefix("0x") for channel, number in blocks}
        with suppress(*_FAILURES):
            async with self._open_session(state) as session:
                return await self.reader.read_hashes(session, blocks)
        return {}

    @asynccontextmanager
    async def _open_session(self, state: NodeState | NodePod) -> AsyncIterator[QuestionSession]:
        client = self.clients[state.cluster]
        offset = self.clock_offsets.get(state.cluster, 0.0)
        async with (
            nullcontext(self.resources) if self.resources else share_resources() as resources,
            asyncio.timeout(2 * self.network.probe.timeout),
        ):
            yield ForwardedSession(self.network, state.node, state.pod, client, resources, clock_offset=offset)
