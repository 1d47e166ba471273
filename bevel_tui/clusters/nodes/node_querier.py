"""Hold the state of one round of node queries, and limit how many of them are in progress.

Every request to a node is sent in a session, and a session needs one of a fixed number of slots. Timeouts only start inside
the session, so a large network takes longer, but the queue never makes a node look slow.
"""

from __future__ import annotations

import asyncio
import time
from collections.abc import AsyncIterator, Mapping, Sequence
from contextlib import asynccontextmanager
from dataclasses import dataclass, field, replace
from itertools import chain

from bevel_tui.clusters.interfaces import ClusterClient
from bevel_tui.clusters.nodes.node_samples import add_durations, add_recent_counts
from bevel_tui.clusters.nodes.node_sessions import ForwardedSession, SharedResources, open_node
from bevel_tui.clusters.nodes.query_process import ProcessResponse, query_process
from bevel_tui.diagnosis.relations.ledger_nodes import NodeState, list_node_states, read_shape
from bevel_tui.platforms.common.node_metrics import NodeMetrics, Program
from bevel_tui.platforms.common.node_questions import NodeReply
from bevel_tui.reachability.channel_health import LATENESS, ChannelHealth, evaluate_channels
from bevel_tui.records.network import Network
from bevel_tui.records.snapshot import LedgerMetrics, NetworkFacts, ProcessQueryResult, RequestCounts, Snapshot

#: Enough to query a network of a few organizations all at once.
_MAX_SESSIONS = 24
#: A session needs up to three streams, and the lowest known quota is ten.
_MAX_SESSIONS_WITH_QUOTA = 3
#: identifies one run of a node by organization, release and start, because counters reset on every restart
NodeStart = tuple[str, str, str]


@dataclass(slots=True)
class NodeQuerier:
    """Queries nodes, and keeps the latest metrics and request counts for each of them."""

    network: NetworkFacts
    metrics: NodeMetrics
    clients: Mapping[str, ClusterClient]
    preset: Network
    requests: dict[NodeStart, tuple[RequestCounts, ...]]
    reports: Mapping[NodeStart, NodeReply]
    #: set when the nodes have had a moment to report their metrics
    has_figures: asyncio.Event = field(default_factory=asyncio.Event)
    figures: dict[str, tuple[LedgerMetrics, ...]] = field(default_factory=dict)
    #: how many seconds each cluster's clock is ahead of this machine's
    clock_offsets: dict[str, float] = field(default_factory=dict)
    #: how many seconds each cluster's API server last took for a small request
    latencies: dict[str, float] = field(default_factory=dict)
    #: including the nodes that cannot be queried
    all_states: Sequence[NodeState] = ()
    #: the IDs of the nodes with a process that has timed out
    hung: set[str] = field(default_factory=set)
    #: one for each open session
    slots: asyncio.Semaphore = field(default_factory=lambda: asyncio.Semaphore(_MAX_SESSIONS))

    @classmethod
    def create(
        cls, network: NetworkFacts, clients: Mapping[str, ClusterClient], earlier: Sequence[ProcessQueryResult]
    ) -> NodeQuerier | None:
        """Return a querier for the network, or None if this ledger's nodes cannot be queried."""
        shape = read_shape(network.document)
        if shape is None or shape.metrics is None:
            return None
        requests = {identify_answer(answer): answer.requests for answer in earlier if answer.requests}
        reports = {}
        for answer in earlier:
            report = NodeReply(answer.trials, answer.activity, answer.configurations)
            if any(report):
                reports[identify_answer(answer)] = report
        return cls(network, shape.metrics, clients, shape.network, requests, reports)

    @property
    def seconds(self) -> float:
        return self.preset.probe.timeout

    def fit_stream_quota(self) -> None:
        """Open fewer sessions from now on. They only stay within the quota if they don't share their resources."""
        self.slots = asyncio.Semaphore(_MAX_SESSIONS_WITH_QUOTA)

    @asynccontextmanager
    async def open_session(
        self, state: NodeState, resources: SharedResources | None = None
    ) -> AsyncIterator[ForwardedSession]:
        """Wait for a free slot, and yield a session. Without `resources`, its streams are closed with it."""
        earlier = self.reports.get(identify_start(state), NodeReply())
        client = self.clients[state.cluster]
        offset = self.clock_offsets.get(state.cluster, 0.0)
        async with (
            self.slots,
            open_node(self.preset, state.node, state.pod, client, resources, clock_offset=offset) as session,
        ):
            yield replace(session, earlier=earlier, read_round_figures=self.await_figures)

    async def await_figures(self) -> list[LedgerMetrics]:
        await self.has_figures.wait()
        return list(chain(*self.figures.values()))

    def list_channels(self) -> list[ChannelHealth]:
        """Return the health of each channel, according to the figures that have been read so far."""
        return list(evaluate_channels(chain(*self.figures.values())).values())

    def list_states(self, snapshot: Snapshot) -> list[NodeState]:
        return [one for one in list_node_states(snapshot, self.network) if one.pod and one.cluster in self.clients]

    async def ask(self, state: NodeState, program: Program) -> ProcessResponse:
        async with self.open_session(state) as session:
            asked = time.time()
            reply = await query_process(session, program)
        if reply.state == "silent":
            self.hung.add(state.node.id)
        if reply.page and program.port == self.metrics.port:
            self._store_page(state, reply.page, asked)
        return reply

    async def read_metrics(self, state: NodeState) -> None:
        await self.ask(state, next(program for program in state.programs if program.port == self.metrics.port))

    def make_blank(self, state: NodeState, asked: float) -> LedgerMetrics:
        """Return figures that only say which node was asked, and when."""
        node = state.node
        return LedgerMetrics(state.cluster, node.organization, node.release, network=self.network.name, asked=asked)

    def store_figures(self, state: NodeState, current: Sequence[LedgerMetrics]) -> None:
        """Replace a node's figures, adding how long they have been unchanged."""
        earlier = {one.channel: one for one in self.figures.get(state.node.id, ())}
        self.figures[state.node.id] = tuple(add_durations(one, earlier.get(one.channel)) for one in current)

    def _store_page(self, state: NodeState, page: str, asked: float) -> None:
        start = identify_start(state)
        figures = self.metrics.read_page(page, self.make_blank(state, asked))
        self.store_figures(state, [_account_for_delay(one, time.time()) for one in figures])
        earlier_counts = {(one.step, one.channel, one.contract): one for one in self.requests.get(start, ())}
        all_counts = [replace(counts, asked=asked) for counts in self.metrics.read_requests(page)]
        self.requests[start] = tuple(
            add_recent_counts(one, earlier_counts.get((one.step, one.channel, one.contract), one)) for one in all_counts
        )

    def make_answer(
        self, state: NodeState, program: Program, reply: ProcessResponse, report: NodeReply
    ) -> ProcessQueryResult:
        names = (self.network.name, state.node.organization, state.node.release, program.name)
        answer = ProcessQueryResult(*names, reply.state, reply.detail, state.start, is_unreachable=reply.is_unreachable)
        if program.port != self.metrics.port:
            return answer
        answer = replace(answer, trials=report.trials, activity=report.activity, configurations=report.configurations)
        if reply.state == "silent" and self._is_only_slow(state, report):
            return replace(answer, state="unasked", detail="the node is slow to respond")
        if reply.state != "answers":
            return answer
        requests = self.requests[identify_start(state)] if reply.page else ()
        return drop_pool_counts(replace(answer, has_metrics=bool(reply.page), requests=requests))

    def _is_only_slow(self, state: NodeState, report: NodeReply) -> bool:
        """Return whether another request in this round has brought a node's metrics, or a block that is not overdue."""
        if self.figures.get(state.node.id):
            return True
        activity = report.activity
        if activity is None or not activity.blocks:
            return False
        age = activity.asked + self.clock_offsets.get(state.cluster, 0.0) - activity.blocks[-1].time
        return age <= self.metrics.longest_pause + LATENESS


def _account_for_delay(figures: LedgerMetrics, received: float) -> LedgerMetrics:
    """Date a sample after its block if that was made while the request was under way, so that it is not in the future."""
    if figures.block_age is None or figures.block_age >= 0:
        return figures
    delay = min(-figures.block_age, received - figures.asked)
    return replace(figures, asked=figures.asked + delay, block_age=figures.block_age + delay)


def drop_pool_counts(answer: ProcessQueryResult) -> ProcessQueryResult:
    """Remove the counters that only guess whether transactions wait, if the node has listed its pool."""
    if answer.activity is None or answer.activity.pool is None:
        return answer
    return replace(answer, requests=tuple(counts for counts in answer.requests if counts.step != "block"))


def identify_start(state: NodeState) -> NodeStart:
    return state.node.organization, state.node.release, state.start


def identify_answer(answer: ProcessQueryResult) -> NodeStart:
    return answer.organization, answer.node, answer.start
