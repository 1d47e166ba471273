"""Sample each chain's block height and transaction counter for the dashboard's pulse.

Every node counts every transaction, so one node per chain is enough. It is read at a fixed interval, whatever the
traffic, through the same forwarded port as the health queries. The readings bypass the snapshot, because each new
snapshot is diagnosed again.
"""

from __future__ import annotations

import asyncio
import time
from collections.abc import Callable, Sequence
from contextlib import suppress
from typing import NamedTuple

from bevel_tui.clusters.interfaces import ClusterClient
from bevel_tui.clusters.nodes.node_queries import read_figures
from bevel_tui.clusters.nodes.node_sessions import open_node, read_head
from bevel_tui.diagnosis.health.evaluate import evaluate_health
from bevel_tui.diagnosis.health.model import VOTER_ROLES, Health
from bevel_tui.diagnosis.relations.ledger_nodes import LedgerShape, NodeState, read_shape
from bevel_tui.platforms.registry import platform
from bevel_tui.records.chain_reading import ChainKey, ChainReading
from bevel_tui.records.errors import BevelError
from bevel_tui.records.snapshot import LedgerMetrics, Snapshot

#: seconds between two readings of a chain
SAMPLE_PERIOD = 2.0
#: seconds for which a node is not read after it has failed or fallen behind
_RETRY_SECONDS = 15.0
#: A node may be this many blocks behind another for this many seconds, because blocks take time to spread.
_SPREADING_BLOCKS = 5
_SPREADING_SECONDS = 3.0
#: the broken links of a node that does not follow the chain
_OFF_CHAIN_LINKS = frozenset({"peers", "blocks", "download", "ahead", "fork", "state", "channel"})


class _Witness(NamedTuple):
    """A node that is read for some chains. `known` has the latest metrics of all nodes that follow their chain."""

    shape: LedgerShape
    state: NodeState
    chains: list[ChainKey]
    known: Sequence[LedgerMetrics]


class PulseSampler:
    """Reads the chains of the networks in the latest snapshot, and passes each reading to `record`.

    `find_client` takes a cluster's name in the snapshot, and raises BevelError if the cluster is not connected.
    """

    def __init__(self, find_client: Callable[[str], ClusterClient], record: Callable[[ChainReading], None]) -> None:
        self._find_client = find_client
        self._record = record
        #: the ID of the node that was last read for each chain
        self._current: dict[ChainKey, str] = {}
        self._retry_at: dict[tuple[ChainKey, str], float] = {}
        self._pending: set[ChainKey] = set()

    async def run(self, get_snapshot: Callable[[], Snapshot]) -> None:
        """Sample until cancelled. A node that hangs delays only its own chains."""
        async with asyncio.TaskGroup() as group:
            while True:
                snapshot = get_snapshot()
                for network in snapshot.networks:
                    shape = read_shape(network.document)
                    for witness in self._choose_witnesses(shape, evaluate_health(snapshot, network)) if shape else ():
                        self._pending.update(witness.chains)
                        group.create_task(self._sample(witness))
                await asyncio.sleep(SAMPLE_PERIOD)

    def _choose_witnesses(self, shape: LedgerShape, health: Health) -> list[_Witness]:
        off_chain = {link.state.node for link in health.broken_links if link.link in _OFF_CHAIN_LINKS}
        following = [state for state in health.nodes if state.node not in off_chain]
        known = [figures for state in following for figures in state.figures]
        candidates: dict[ChainKey, list[NodeState]] = {}
        for state in following:
            for channel in _list_readable_channels(shape, state):
                chain = ChainKey(shape.network.name, channel)
                if chain not in self._pending and self._retry_at.get((chain, state.node.id), 0.0) <= time.monotonic():
                    candidates.setdefault(chain, []).append(state)
        witnesses: dict[str, _Witness] = {}
        for chain, states in candidates.items():
            chosen = self._choose_node(chain, states)
            self._current[chain] = chosen.node.id
            witnesses.setdefault(chosen.node.id, _Witness(shape, chosen, [], known)).chains.append(chain)
        return list(witnesses.values())

    def _choose_node(self, chain: ChainKey, states: Sequence[NodeState]) -> NodeState:
        """Keep the current node if possible, because the counters of two nodes cannot be compared."""

        def rank(state: NodeState) -> tuple[bool, bool, bool, float]:
            is_voter = state.node.role in VOTER_ROLES
            has_only_heights = is_voter and bool(chain.channel)  # orderers do not count transactions
            return has_only_heights, state.node.id != self._current.get(chain), is_voter, state.ready_since

        return min(states, key=rank)

    async def _sample(self, witness: _Witness) -> None:
        state = witness.state
        by_channel = {figures.channel: figures for figures in await self._read_node(witness.shape, state)}
        self._pending.difference_update(witness.chains)
        for chain in witness.chains:
            figures = by_channel.get(chain.channel)
            is_behind = figures is not None and is_missing_blocks(figures, witness.known)
            if figures is None or figures.height is None or is_behind:
                self._retry_at[chain, state.node.id] = time.monotonic() + _RETRY_SECONDS
            if figures is not None and figures.height is not None:
                counters = (figures.height, figures.committed, figures.block_age)
                self._record(ChainReading(chain, time.time(), f"{state.node.id}/{state.start}", *counters, is_behind))

    async def _read_node(self, shape: LedgerShape, state: NodeState) -> Sequence[LedgerMetrics]:
        """Only the metrics count transactions, so a ledger without them just shows its height."""
        with suppress(BevelError, ValueError):
            async with open_node(shape.network, state.node, state.pod, self._find_client(state.cluster)) as session:
                return await (read_figures(session, shape.metrics) if shape.metrics else read_head(session)) or ()
        return ()


def _list_readable_channels(shape: LedgerShape, state: NodeState) -> Sequence[str]:
    """Return a node's channels, or nothing if the health queries show that its counters are forbidden or disabled."""
    role = state.node.role
    if state.state != "ready":
        return ()
    if shape.metrics is None:
        reader = platform(shape.network.platform.type).checks().head_reader
        is_refused = any(one.state != "answers" for one in state.answers)
        return ("",) if reader and role in reader.roles and not is_refused else ()
    if role not in shape.metrics.roles or any(one.program == role and not one.has_metrics for one in state.answers):
        return ()
    return ("",) if shape.metrics.block_period else shape.metrics.list_channels(state.node)


def is_missing_blocks(figures: LedgerMetrics, known: Sequence[LedgerMetrics]) -> bool:
    """Return whether a node is behind its own peers, or behind the earlier metrics in `known`."""
    expected = (figures.best_height or 0) - _SPREADING_BLOCKS
    for other in known:
        if other.channel == figures.channel:
            is_spreading = figures.asked - other.asked < _SPREADING_SECONDS
            expected = max(expected, (other.height or 0) - (_SPREADING_BLOCKS if is_spreading else 0))
    return (figures.height or 0) < expected
