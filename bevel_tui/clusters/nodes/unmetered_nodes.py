"""Ask the nodes that have no usable metrics, which are all but Fabric's and Besu's. See `NodeInquiry`."""

from __future__ import annotations

import asyncio
import time
from collections.abc import Mapping, Sequence
from contextlib import AbstractAsyncContextManager, suppress
from dataclasses import dataclass, replace

from bevel_tui.clusters.interfaces import ClusterClient
from bevel_tui.clusters.nodes.dial_peers import dial_peers
from bevel_tui.clusters.nodes.node_sessions import ForwardedSession, ask_questions, open_node
from bevel_tui.diagnosis.indexes import group_pairs
from bevel_tui.diagnosis.relations.ledger_nodes import LedgerShape, NodeState, list_node_states, read_shape
from bevel_tui.masking.redaction import mask_text
from bevel_tui.platforms.common.node_inquiry import DIRECTORY, NodeInquiry
from bevel_tui.platforms.common.node_questions import NodeQuestion, NotAskedError
from bevel_tui.platforms.registry import platform
from bevel_tui.reachability.protocols.streams import ProbeError
from bevel_tui.records.node_dials import NodeDial
from bevel_tui.records.snapshot import LedgerMetrics, NetworkFacts, ProcessQueryResult, Snapshot
from bevel_tui.system.tasks import gather_all, gather_or_stop

_MAX_CONCURRENT_NODES = 16
#: how many nodes of a cluster each other cluster connects to
_DIALS_PER_CLUSTER = 4
#: how many request timeouts an inquiry may take in total
_TIMEOUTS = 2
_NO_ANSWER = (NotAskedError, ProbeError, OSError)


async def ask_nodes_without_metrics(
    snapshot: Snapshot, network: NetworkFacts, clients: Mapping[str, ClusterClient]
) -> tuple[tuple[ProcessQueryResult, ...], list[LedgerMetrics]]:
    """Return a result for each node that was asked, and the figures of those that have reported their newest block.

    Without metrics, silence does not show that a node hangs.
    """
    shape = read_shape(network.document)
    checks = platform(shape.network.platform.type).checks() if shape else None
    if shape is None or checks is None or checks.inquiry is None:
        return (), []
    inquirer = _Inquirer(snapshot, network, shape, clients, checks.inquiry, checks.questions)
    states = list_node_states(snapshot, network)
    running = [state for state in states if state.pod and state.cluster in clients]
    slots = asyncio.Semaphore(_MAX_CONCURRENT_NODES)
    replies = await gather_all(inquirer.ask_node(state, slots) for state in running)
    answers = {state.node: answer for state, (answer, _) in zip(running, replies, strict=True)}
    responding = [state for state in running if answers[state.node].state == "answers"]
    senders = list({state.cluster: state for state in reversed(responding)}.values())
    targets = _choose_targets(shape, states, responding)
    listings, all_dials = await gather_or_stop(
        inquirer.ask_directory(), gather_all(inquirer.dial(sender, targets) for sender in senders)
    )
    for sender, dials in zip(senders, all_dials, strict=True):
        answers[sender.node] = replace(answers[sender.node], dials=dials)
    return (*answers.values(), *listings), [figures for _, figures in replies if figures]


def _choose_targets(
    shape: LedgerShape, states: Sequence[NodeState], responding: Sequence[NodeState]
) -> list[NodeState]:
    """Return a few nodes of each cluster that should accept connections. Of the nodes we can't see, only voters matter."""
    voters = {node for one in shape.services if one.kind == "consensus" for node in one.quorum.list_nodes()}
    unseen = [state for state in states if state.state == "unseen" and state.node in voters]
    candidates = sorted([*responding, *unseen], key=lambda state: state.node not in voters)
    by_cluster = group_pairs((state.cluster, state) for state in candidates)
    return [state for own in by_cluster.values() for state in own[:_DIALS_PER_CLUSTER]]


@dataclass(frozen=True, slots=True)
class _Inquirer:
    snapshot: Snapshot
    network: NetworkFacts
    shape: LedgerShape
    clients: Mapping[str, ClusterClient]
    inquiry: NodeInquiry
    questions: Sequence[NodeQuestion]

    def _open(self, state: NodeState) -> AbstractAsyncContextManager[ForwardedSession]:
        return open_node(self.shape.network, state.node, state.pod, self.clients[state.cluster])

    async def ask_node(
        self, state: NodeState, slots: asyncio.Semaphore
    ) -> tuple[ProcessQueryResult, LedgerMetrics | None]:
        node = state.node
        answer = ProcessQueryResult(self.network.name, node.organization, node.release, node.role, "answers")
        async with slots, self._open(state) as session:
            (figures, problem), report = await gather_or_stop(
                self._read_figures(session), ask_questions(session, self.questions, is_quiet=False)
            )
        answer = replace(answer, start=state.start, trials=report.trials, activity=report.activity)
        if problem and report.activity is None:
            answer = replace(answer, state="unasked", detail=problem)
        if figures is not None:
            figures = replace(figures, cluster=state.cluster, organization=node.organization, node=node.release)
            figures = replace(figures, network=self.network.name, asked=figures.asked or time.time())
        return answer, figures

    async def _read_figures(self, session: ForwardedSession) -> tuple[LedgerMetrics | None, str]:
        """Return the node's figures, and why it has not responded."""
        try:
            async with asyncio.timeout(_TIMEOUTS * session.seconds):
                return await self.inquiry.ask(session), ""
        except _NO_ANSWER as error:
            return None, mask_text(str(error)) or "no response in time"

    async def ask_directory(self) -> list[ProcessQueryResult]:
        """Return the directory's result if it responds. Its `detail` says which nodes are missing."""
        directory = self.inquiry.directory
        if directory is None:
            return []
        service, pod = directory.locate(self.shape.network)
        client = self.clients.get(self.network.organizations.get(service.organization, service.cluster))
        if client is None or not service.managed:
            return []
        answer = ProcessQueryResult(self.network.name, service.organization, service.release, DIRECTORY, "answers")
        try:
            async with open_node(self.shape.network, service, pod, client) as session:
                await directory.ask(session)
        except _NO_ANSWER as error:
            is_unlisted = isinstance(error, ProbeError) and error.kind == "unlisted"
            return [replace(answer, state="answers" if is_unlisted else "unasked", detail=str(error))]
        return [answer]

    async def dial(self, sender: NodeState, targets: Sequence[NodeState]) -> tuple[NodeDial, ...]:
        """Connect from a node's pod to the `targets` in other clusters."""
        dials = [NodeDial(one.cluster, one.node.release) for one in targets if one.cluster != sender.cluster]
        cluster = self.snapshot.cluster(sender.cluster)
        pod = cluster.find("Pod", sender.node.namespace, sender.pod) if cluster else None
        if self.inquiry.list_addresses is None or not dials or pod is None:
            return ()
        addresses: Mapping[str, tuple[str, int]] = {}
        async with self._open(sender) as session:
            with suppress(*_NO_ANSWER):
                addresses = await self.inquiry.list_addresses(session)
        known = [
            NodeDial(one.cluster, one.release, *addresses[one.release]) for one in dials if one.release in addresses
        ]
        unknown = [replace(one, detail="the nodes' addresses could not be read") for one in dials]
        if known:
            known = await dial_peers(self.clients[sender.cluster], pod, known, session.seconds)
        return (*known, *(one for one in unknown if one.release not in addresses))
