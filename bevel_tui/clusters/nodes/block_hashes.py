"""Read the block hashes that show whether a ledger has forked, using port forwarding.

A block's hash covers all earlier blocks, so two nodes agree if they have the same hash at the lower of their heights.
Each node is therefore asked for one block per distinct height, which usually means a single block. If two
nodes differ, they are asked for earlier blocks in a few more rounds, until the first block of the fork is known. The same
blocks show whether Fabric's peers have the same state (see `network.ledger.peer_states`).
"""

from __future__ import annotations

import asyncio
from collections.abc import AsyncIterator, Iterator, Mapping, Sequence
from contextlib import asynccontextmanager
from dataclasses import dataclass, field, replace
from typing import NamedTuple

from bevel_tui.clusters.interfaces import ClusterClient
from bevel_tui.clusters.nodes.node_sessions import (
    SharedResources,
    measure_clock_offsets,
    open_node,
)
from bevel_tui.diagnosis.relations.ledger_nodes import NodeState, list_node_states, read_shape
from bevel_tui.masking.redaction import mask_text
from bevel_tui.network.ledger.ledger_forks import ChannelReadings, list_next_queries, select_hashes
from bevel_tui.network.ledger.peer_states import list_state_queries
from bevel_tui.platforms.common.access.ledger_access import NodeAccess
from bevel_tui.platforms.common.definition.recovery import BlockDigest, BlockDigests, HashReader
from bevel_tui.platforms.common.node_questions import NotAskedError, QuestionSession
from bevel_tui.platforms.common.quorums import LedgerNode
from bevel_tui.platforms.registry import platform
from bevel_tui.reachability.ledger_facts import HASH_DIGITS
from bevel_tui.reachability.protocols.streams import ProbeError
from bevel_tui.records.network import Network
from bevel_tui.records.snapshot import LedgerMetrics, NetworkFacts, ProcessQueryResult, Snapshot
from bevel_tui.system.tasks import gather_all

#: A node that fails in one of these ways is marked as `uncompared`.
_FAILURES = (NotAskedError, ProbeError, OSError, KeyError, ValueError)
#: fewer than the lowest known quota for streams
_MAX_OWN_CONNECTIONS = 8
#: On a busy ledger with many nodes, almost every node reports another height.
_MAX_LOWER_HEIGHTS = 5
#: a node, a channel and a block number
_BlockQuery = tuple[LedgerNode, str, int]


async def add_block_hashes(
    snapshot: Snapshot,
    network: NetworkFacts,
    clients: Mapping[str, ClusterClient],
    figures: Sequence[LedgerMetrics],
    answers: Sequence[ProcessQueryResult] = (),
    resources: SharedResources | None = None,
    slots: asyncio.Semaphore | None = None,
) -> tuple[LedgerMetrics, ...]:
    """Return `figures` with the hashes of final blocks.

    `answers` are this round's, `resources` has its open connections, and `slots` limits its sessions.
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
    querier = replace(querier, slots=slots or querier.slots)
    readings = await querier.compare_blocks(states, figures)
    nodes = {(state.node.organization, state.node.release): state.node for state in states}
    hashed = []
    for one in figures:
        node = nodes.get((one.organization, one.node))
        hashed.append(readings[one.channel][node] if node else one)
    return tuple(hashed)


def keep_uncompared(figures: Sequence[LedgerMetrics], earlier: Sequence[LedgerMetrics]) -> tuple[LedgerMetrics, ...]:
    """Return the `figures` of a round without a comparison, in which the nodes that missed the last one stay unknown."""
    reasons = {(one.organization, one.node, one.channel): one.uncompared for one in earlier}
    return tuple(replace(one, uncompared=reasons.get((one.organization, one.node, one.channel), "")) for one in figures)


def list_shared_blocks(own: LedgerMetrics, figures: Sequence[LedgerMetrics], unconfirmed: int) -> list[int]:
    """Return the newest final block that a node should share with each other node, except for the genesis block.

    Of many heights, only the lowest ones and the node's own are used. Any two nodes still have a block to compare.
    """
    others = (other for other in figures if other.channel == own.channel and other is not own)
    numbers = {min(own.height or 0, other.height or 0) - unconfirmed for other in others}
    ascending = sorted(number for number in numbers if number > 0)
    return ascending[:-1][:_MAX_LOWER_HEIGHTS] + ascending[-1:]


def _list_narrowing_queries(readings: Mapping[str, ChannelReadings], sent: set[_BlockQuery]) -> Iterator[_BlockQuery]:
    for channel, by_node in readings.items():
        asked: dict[LedgerNode, set[int]] = {node: set() for node in by_node}
        for node, sent_channel, number in sent:
            if sent_channel == channel:
                asked[node].add(number)
        for queries in (list_next_queries(select_hashes(by_node)), list_state_queries(by_node, asked)):
            for node, numbers in queries.items():
                yield from ((node, channel, number) for number in numbers - asked[node])


def _add_digest(reading: LedgerMetrics, number: int, digest: BlockDigest) -> LedgerMetrics:
    reading = replace(reading, hashes={**reading.hashes, number: digest.block_hash[:HASH_DIGITS]})
    if digest.commit_hash:
        reading = replace(reading, commit_hashes={**reading.commit_hashes, number: digest.commit_hash[:HASH_DIGITS]})
    if digest.validation_codes:
        reading = replace(reading, validation_codes={**reading.validation_codes, number: digest.validation_codes})
    return reading


class NodePod(NamedTuple):
    """A node's pod, for callers that have no snapshot."""

    node: LedgerNode
    cluster: str
    pod: str


@dataclass(frozen=True, slots=True)
class HashQuerier:
    """Queries nodes through port forwards.

    `clients` and `clock_offsets` are keyed by cluster. `known` has the hashes that need no query, by (organization,
    release) and block number. Without `resources`, each query opens its own connection. The nodes in `public` are queried
    at their public endpoints instead.
    """

    network: Network
    reader: HashReader
    clients: Mapping[str, ClusterClient]
    resources: SharedResources | None = None
    clock_offsets: Mapping[str, float] = field(default_factory=dict)
    known: Mapping[tuple[str, str], Mapping[int, str]] = field(default_factory=dict)
    public: Mapping[LedgerNode, NodeAccess] = field(default_factory=dict)
    slots: asyncio.Semaphore = field(default_factory=lambda: asyncio.Semaphore(_MAX_OWN_CONNECTIONS))

    async def compare_blocks(
        self, states: Sequence[NodeState | NodePod], figures: Sequence[LedgerMetrics]
    ) -> dict[str, dict[LedgerNode, LedgerMetrics]]:
        """Return `figures` by channel and node, with the shortened hashes that show whether and where nodes differ."""
        unconfirmed = self.reader.count_unconfirmed(self.network)
        by_name = {(state.node.organization, state.node.release): state for state in states}
        readings: dict[str, dict[LedgerNode, LedgerMetrics]] = {}
        queries: set[_BlockQuery] = set()
        required: set[_BlockQuery] = set()
        for one in figures:
            state = by_name.get((one.organization, one.node))
            if state is not None:
                readings.setdefault(one.channel, {})[state.node] = replace(one, hashes={})
                own = [(state.node, one.channel, number) for number in list_shared_blocks(one, figures, unconfirmed)]
                queries.update(own)
                required.update(own[-1:])

        async def query_node(state: NodeState | NodePod) -> None:
            blocks = sorted((channel, number) for node, channel, number in queries if node == state.node)
            digests, failure = await self._read_digests(state, blocks)
            for channel, number in blocks:
                reading = readings[channel][state.node]
                if digest := digests.get((channel, number)):
                    reading = _add_digest(reading, number, digest)
                elif (state.node, channel, number) in required:
                    has_timed_out = (channel, number) in digests
                    reason = f"no block arrived within {self.network.probe.timeout:g} s" if has_timed_out else failure
                    reason = reason or "the requested block was not delivered"
                    reading = replace(reading, uncompared=reason, has_timed_out=has_timed_out)
                elif (channel, number) in digests or failure:
                    reading = replace(reading, is_search_incomplete=True)
                readings[channel][state.node] = reading

        sent: set[_BlockQuery] = set()
        while queries:  # a query is never repeated, so a node that stops responding only leaves the result less exact
            await gather_all(map(query_node, states))
            sent |= queries
            queries = set(_list_narrowing_queries(readings, sent))
        return readings

    async def read_hashes(
        self, state: NodeState | NodePod, blocks: Sequence[tuple[str, int]]
    ) -> dict[tuple[str, int], str]:
        """Return the hashes of the (channel, number) pairs that the node delivers."""
        digests, _ = await self._read_digests(state, blocks)
        return {block: digest.block_hash for block, digest in digests.items() if digest}

    async def _read_digests(
        self, state: NodeState | NodePod, blocks: Sequence[tuple[str, int]]
    ) -> tuple[BlockDigests, str]:
        """Return the digests, with None for a timeout, and the error if the query has failed."""
        known = self.known.get((state.node.organization, state.node.release), {})
        if all(number in known for _, number in blocks):
            return {(channel, number): BlockDigest(known[number].removeprefix("0x")) for channel, number in blocks}, ""
        if self.resources is None:
            return await self._request_digests(state, blocks)

        async def request() -> tuple[Sequence[tuple[str, int]], tuple[BlockDigests, str]]:
            return blocks, await self._request_digests(state, blocks)

        first_blocks, (digests, failure) = await self.resources.load((state.node, self.reader), request)
        if first_blocks == blocks:
            return digests, failure
        if digests and not any(digests.values()):  # a node only gets one timeout per round
            return dict.fromkeys(blocks), ""
        return await self._request_digests(state, blocks)

    async def _request_digests(
        self, state: NodeState | NodePod, blocks: Sequence[tuple[str, int]]
    ) -> tuple[BlockDigests, str]:
        try:
            if state.node in self.public:
                return await self.reader.read_public_hashes(self.public[state.node], blocks), ""
            async with self._open_session(state) as session:
                return await self.reader.read_hashes(session, blocks), ""
        except _FAILURES as error:
            if isinstance(error, TimeoutError) or (isinstance(error, ProbeError) and error.kind == "timeout"):
                return dict.fromkeys(blocks), ""
            if self.resources and isinstance(error, ProbeError | ConnectionError):
                # The round's connection was opened when this machine was busiest, and a node soon drops a slow client.
                return await replace(self, resources=None)._request_digests(state, blocks)
            if isinstance(error, KeyError | ValueError):
                return {}, "the response was not a block"
            return {}, mask_text(str(error)) or "the connection was lost"

    @asynccontextmanager
    async def _open_session(self, state: NodeState | NodePod) -> AsyncIterator[QuestionSession]:
        client = self.clients[state.cluster]
        offset = self.clock_offsets.get(state.cluster, 0.0)
        async with (
            self.slots,
            open_node(self.network, state.node, state.pod, client, self.resources, clock_offset=offset) as session,
            asyncio.timeout(2 * self.network.probe.timeout),
        ):
            yield session
