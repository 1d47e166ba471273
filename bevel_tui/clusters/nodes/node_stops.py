"""Wait until `network.stop_rule` allows a node to be stopped. Every command that stops nodes uses this module.

Node states are read again before each stop, because a drain or another operator can take a node down at any time. They
are polled because they come from several clusters, logs and endpoints, which cannot be watched together.
"""

from __future__ import annotations

import asyncio
from collections.abc import AsyncIterator, Awaitable, Callable, Iterable, Iterator, Mapping, Sequence
from dataclasses import dataclass, replace
from functools import partial
from typing import Literal

from bevel_tui.clusters.connected_cluster import ConnectedCluster
from bevel_tui.clusters.nodes.catch_up_watch import IDLE_POLL_SECONDS, CatchUpWatch
from bevel_tui.clusters.nodes.ledger_voters import VoterReader
from bevel_tui.clusters.nodes.node_states import NodeReader
from bevel_tui.network import ledger_quorum, stop_rule
from bevel_tui.network.catch_up import describe_wait
from bevel_tui.network.ledger_quorum import VoterList
from bevel_tui.network.model import Network
from bevel_tui.network.services import list_services
from bevel_tui.network.stop_rule import QuorumShortfall, State
from bevel_tui.plan.observed.node_roles import find_endorser, plan_stop_lanes
from bevel_tui.platforms.common.quorums import LedgerNode, Service
from bevel_tui.records.errors import BevelError, Code
from bevel_tui.records.snapshot import LedgerMetrics
from bevel_tui.records.steps import ReleaseStep, Step
from bevel_tui.records.text.enumerations import join_names
from bevel_tui.records.text.shell import kubectl
from bevel_tui.tasks import gather_all

#: seconds to wait for unavailable nodes that make no progress before giving up on a stop; longer than a drain takes
TIMEOUT_SECONDS = 300.0
#: seconds for a gateway to pick up a restarted peer, and for the other peers' metrics to catch up
PEER_SETTLE_SECONDS = 5.0
#: seconds to wait for the peers to rediscover each other; they retry their connections every 25 seconds
_DISCOVERY_TIMEOUT = 60.0
#: seconds between reports on a node that is catching up
_PROGRESS_INTERVAL = 60.0
#: seconds between polls
_POLL_INTERVAL = 1.0
#: A long wait slows down to this interval, because each poll opens a connection to every voter.
_MAX_POLL_INTERVAL = 5.0


@dataclass(frozen=True, slots=True)
class StopReport:
    """A message for the user about stopping a node.

    Depending on `kind`, it explains why the stop has to wait, which services it pauses, or what bevel-tui has to
    assume. For a wait, `awaited` describes what is being waited for.
    """

    kind: Literal["waits", "pauses", "assumes"]
    text: str
    awaited: str = ""


@dataclass(slots=True)
class _Quorums:
    """The services that a stop affects, and the states of their nodes."""

    services: list[Service]
    states: dict[LedgerNode, State]
    #: whether the ledger's voters could not be read, so that those in the preset are counted
    is_presumed: bool = False

    def add_consensus(
        self, service: Service, voters: VoterList | None, figures: LedgerMetrics | None, nodes: Sequence[LedgerNode]
    ) -> None:
        """Add a consensus service as the ledger's list describes it, or else as a Raft node's `figures` do."""
        learned: dict[LedgerNode, State] = {}
        if voters is not None:
            service, learned = ledger_quorum.apply_voter_list(service, voters, nodes, self.states)
        elif figures is not None and figures.voters:
            service, learned = ledger_quorum.add_unnamed_consenters(service, figures.voters, len(nodes))
        else:
            self.is_presumed = True
        if figures is not None:
            learned.update(dict.fromkeys(ledger_quorum.list_active_outsiders(service, figures), "working"))
        self.services.append(service)
        self.states |= learned

    def list_hidden(self) -> list[LedgerNode]:
        """Return the other operators' nodes that there is no way to query."""
        return [node for node in _list_nodes(self.services) if node not in self.states]

    def assume_states(self) -> dict[LedgerNode, State]:
        """Return the states, with the hidden nodes counted as working."""
        return {**self.states, **dict.fromkeys(self.list_hidden(), "working")}


async def _pause_polling(waited: float, check_stop: Callable[[], None]) -> None:
    """Sleep for about a tenth of the seconds `waited` so far, in short steps so that the user can still cancel."""
    seconds = min(waited / 10, _MAX_POLL_INTERVAL)
    for _ in range(max(int(seconds / _POLL_INTERVAL), 1)):
        await asyncio.sleep(_POLL_INTERVAL)
        check_stop()


def _list_nodes(services: Iterable[Service]) -> list[LedgerNode]:
    return list(dict.fromkeys(node for service in services for node in service.quorum.list_nodes()))


class NodeStops:
    """Coordinates the node stops in a run.

    `steps` must include the plan's checks and the releases of all nodes. `services` defaults to the network's services.
    If a run changes the voters, pass a consensus service for each set of them, the current one first.
    """

    def __init__(
        self,
        network: Network,
        steps: Sequence[Step],
        clusters: Mapping[str, ConnectedCluster],
        services: Sequence[Service] | None = None,
    ) -> None:
        self._services = list_services(network) if services is None else services
        self._reader = NodeReader(network, {s.id: s for s in steps if isinstance(s, ReleaseStep)}, clusters)
        self._nodes = {node.id: node for service in self._services for node in service.quorum.list_nodes()}
        self._voters = VoterReader(network, steps, clusters)
        self._catch_up = CatchUpWatch(network, steps, clusters)
        self._assumptions: set[str] = set()
        #: how many peers each peer knew on each channel before the first stop
        self._known_peers: asyncio.Task[dict[tuple[LedgerNode, str], int]] | None = None
        #: the event loop time at which a peer last came back up
        self._peer_returned_at: float | None = None

    def find_node(self, step_id: str) -> LedgerNode | None:
        """Return the node for a release step, or None if the stop rule does not apply to it."""
        node = self._nodes.get(step_id)
        return node if node is not None and stop_rule.is_stoppable(node) else None

    async def list_down(self, nodes: Sequence[LedgerNode]) -> set[LedgerNode]:
        """Return the nodes that are down.

        Nodes without a release are skipped. These are in clusters that were dropped with `forget_clusters`.
        """
        states = await self._reader.read_states(node for node in nodes if node.id in self._reader.steps)
        return {node for node, state in states.items() if state == "down"}

    async def plan_lanes(self, nodes: Sequence[LedgerNode]) -> tuple[list[list[LedgerNode]], set[LedgerNode]]:
        """Return the order in which to stop the nodes, and the set of nodes that are already down.

        The order is a list of lanes (see `plan_stop_lanes`). The nodes in a lane are stopped one at a time.
        """
        states = await self._reader.read_states(nodes)
        led_channels = dict(zip(nodes, await gather_all(map(self._reader.count_led_channels, nodes)), strict=True))
        services = list(self._services)
        # a member node that was voted in must take turns with the validators
        planned_voters = _list_nodes(self._list_consensus_services())
        if any(self._voters.may_vote(node) and node not in planned_voters for node in nodes):
            lists = await self._voters.read_lists()
            for service in self._list_consensus_services():
                if service.channel in lists:
                    services.append(ledger_quorum.apply_voter_list(service, lists[service.channel], nodes, states)[0])
        lanes = plan_stop_lanes(services, nodes, self._reader.steps)
        lanes = [stop_rule.sort_lane(lane, states, led_channels) for lane in lanes]
        return lanes, {node for node in nodes if states.get(node) == "down"}

    async def wait_for_turn(
        self, node: LedgerNode, check_stop: Callable[[], None] = lambda: None
    ) -> AsyncIterator[StopReport]:
        """Yield progress reports until the node can be stopped safely, or raise BevelError after `TIMEOUT_SECONDS` seconds.

        `check_stop` is called between polls, and can abort the wait by raising an error.
        """
        if self._is_peer(node):
            async for report in self._wait_for_discovery(node, check_stop):
                yield report
        async for report in self._wait(
            node, partial(self._read_stop_quorums, node), stop_rule.find_quorum_shortfall, check_stop
        ):
            yield report
        paused = stop_rule.list_paused_services(self._list_services(node), node)
        if paused:
            yield StopReport("pauses", stop_rule.make_sentence(stop_rule.describe_pause(paused, [node])))

    async def find_quorum_shortfall(self, node: LedgerNode) -> QuorumShortfall | None:
        """Return the reason why the node cannot be stopped right now, or None if it can. This does not wait."""
        quorums = await self._read_stop_quorums(node)
        return stop_rule.find_quorum_shortfall(quorums.services, node, quorums.assume_states())

    async def wait_for_removal(self, node: LedgerNode, remaining: Sequence[Service]) -> AsyncIterator[StopReport]:
        """Yield progress reports until the node can be removed permanently, or raise BevelError on timeout.

        `remaining` describes the services as they will be without the node.
        """
        names = {service.name for service in self._list_services(node)}
        services = [service for service in remaining if service.name in names]
        read_quorums = partial(self._read_removal_quorums, node, services)
        async for report in self._wait(node, read_quorums, stop_rule.find_shortfall_after_removal, lambda: None):
            yield report

    def record_node_return(self, step_id: str) -> None:
        """Record that a release's node is working again."""
        if step_id in self._nodes and self._is_peer(self._nodes[step_id]):
            self._peer_returned_at = asyncio.get_running_loop().time()

    def _is_peer(self, node: LedgerNode) -> bool:
        return find_endorser(self._reader.steps[node.id].chart) is not None

    def _list_services(self, node: LedgerNode) -> list[Service]:
        return [service for service in self._services if node in service.quorum.list_nodes()]

    def _list_consensus_services(self) -> list[Service]:
        """Return the current consensus service of each channel."""
        by_channel: dict[str, Service] = {}
        for service in self._services:
            if service.kind == "consensus":
                by_channel.setdefault(service.channel, service)
        return list(by_channel.values())

    async def _read_stop_quorums(self, node: LedgerNode) -> _Quorums:
        planned = self._list_services(node)
        quorums = await self._read_listed_quorums(node, planned)
        # the voters that the ledger may still get during this run must keep their quorum too
        replaced = self._list_consensus_services() if quorums.services else []
        listed = [service for service in quorums.services if node in service.quorum.list_nodes()]
        return replace(quorums, services=[*listed, *(service for service in planned if service not in replaced)])

    async def _read_removal_quorums(self, node: LedgerNode, services: list[Service]) -> _Quorums:
        # `network.membership` has checked the ledger's lists, before the voters were removed from them
        return _Quorums(services, (await self._read_listed_quorums(node, services)).states)

    async def _read_listed_quorums(self, node: LedgerNode, planned: Sequence[Service]) -> _Quorums:
        """Return the ledger's own consensus services if the node may vote, and the states for them and for `planned`."""
        may_vote = self._voters.may_vote(node)
        candidates = list(filter(self._voters.may_vote, self._nodes.values())) if may_vote else []
        quorums = _Quorums(
            [], await self._reader.read_states(dict.fromkeys((node, *_list_nodes(planned), *candidates)))
        )
        if not may_vote or quorums.states.get(node) == "down":
            return quorums
        lists = await self._voters.read_lists()
        consensus = self._list_consensus_services()
        readings = await self._reader.read_figures(node) if any(service.channel for service in consensus) else ()
        for service in consensus:
            figures = next((figures for figures in readings if figures.channel == service.channel), None)
            quorums.add_consensus(service, lists.get(service.channel), figures, candidates)
        if ledger_quorum.has_all_consenters(readings):
            for voter in _list_nodes(quorums.services):
                if not voter.managed or voter.cluster not in self._reader.clusters:
                    quorums.states[voter] = "down" if quorums.states.get(voter) == "down" else "working"
        return quorums

    def _list_assumptions(self, node: LedgerNode, quorums: _Quorums) -> Iterator[str]:
        """Yield a sentence for each thing about a stop that the plan could not show."""
        if quorums.is_presumed:
            yield "The ledger's list of voters cannot be read, so only the nodes in the preset count towards the quorum."
        announced = {service.name for service in stop_rule.list_paused_services(self._list_services(node), node)}
        paused = [one for one in stop_rule.list_paused_services(quorums.services, node) if one.name not in announced]
        if paused:
            yield f"The ledger lists other voters than the preset, so {stop_rule.describe_pause(paused, [node])}."

    async def _wait(
        self,
        node: LedgerNode,
        read_quorums: Callable[[], Awaitable[_Quorums]],
        find_quorum_shortfall: Callable[
            [Sequence[Service], LedgerNode, Mapping[LedgerNode, State]], QuorumShortfall | None
        ],
        check_stop: Callable[[], None],
    ) -> AsyncIterator[StopReport]:
        loop = asyncio.get_running_loop()
        began = loop.time()
        deadline = began + TIMEOUT_SECONDS
        reported_text = ""
        next_progress_report = began
        while True:
            quorums = await read_quorums()
            objection = find_quorum_shortfall(quorums.services, node, quorums.assume_states())
            if objection is None:
                break
            if loop.time() - began >= IDLE_POLL_SECONDS:
                await self._catch_up.refresh_if_due()
            for backlog in self._catch_up.list_progressing(missing.id for missing in objection.missing):
                deadline = max(deadline, backlog.progressed_at + TIMEOUT_SECONDS)
                if loop.time() >= next_progress_report:
                    next_progress_report = loop.time() + _PROGRESS_INTERVAL
                    awaited = describe_wait(backlog.progress)
                    yield StopReport("waits", f"Before stopping {node}, waiting for {awaited}.", awaited)
            if loop.time() >= deadline:
                raise self._make_error(node, objection)
            text = f"Waiting to stop {node}: {objection}."
            if text != reported_text:
                minutes = f"{TIMEOUT_SECONDS / 60:.0f} minutes"
                yield StopReport("waits", text, f"{join_names(objection.missing, most=2)}, for up to {minutes}")
                reported_text = text
            await _pause_polling(loop.time() - began, check_stop)
        assumptions = list(self._list_assumptions(node, quorums))
        if find_quorum_shortfall(quorums.services, node, quorums.states):
            names = ", ".join(map(str, quorums.list_hidden()))
            assumptions.append(f"{names} cannot be reached from this machine, and will be treated as working.")
        for text in assumptions:
            if text not in self._assumptions:
                self._assumptions.add(text)
                yield StopReport("assumes", text)

    async def _wait_for_discovery(self, node: LedgerNode, check_stop: Callable[[], None]) -> AsyncIterator[StopReport]:
        """Wait until the peers have rediscovered each other, so each knows as many peers as before the first stop.

        This matters because the peer that serves a client only forwards requests to peers that it has discovered.
        """
        peers = [other for other in self._nodes.values() if self._is_peer(other)]
        if self._known_peers is None:
            self._known_peers = asyncio.ensure_future(self._reader.count_known_peers(peers))
        previous_counts = await asyncio.shield(self._known_peers)
        if self._peer_returned_at is None:
            return
        loop = asyncio.get_running_loop()
        is_reported = False
        await asyncio.sleep(self._peer_returned_at + PEER_SETTLE_SECONDS - loop.time())
        deadline = loop.time() + _DISCOVERY_TIMEOUT
        while previous_counts and loop.time() < deadline:
            counts = await self._reader.count_known_peers(peers)
            if all(counts.get(place, 0) >= count for place, count in previous_counts.items()):
                return
            if not is_reported:
                text = f"Waiting for the peers to rediscover each other before stopping {node}."
                yield StopReport("waits", text, "the peers to rediscover each other")
                is_reported = True
            await asyncio.sleep(_POLL_INTERVAL)
            check_stop()

    def _make_error(self, node: LedgerNode, objection: QuorumShortfall) -> BevelError:
        missing = next(iter(objection.missing))
        access = self._reader.clusters.get(missing.cluster)
        if missing.managed and access is not None:
            advice = (
                f"Get {missing} running again. Start with: {kubectl(access.context, missing.namespace)} get pods,events"
            )
        elif not missing.organization:
            advice = (
                f"Ask the operator of {missing.release} to connect it to your nodes, or remove it from the ledger's "
                f"{missing.role}s. To check its connections, bevel-tui needs permission for pods/portforward."
            )
        else:
            advice = f"Make sure that {missing} is running and reachable from this machine (use `bevel-tui check`)."
        return BevelError(
            Code.STEP_FAILED,
            f"bevel-tui did not stop {node}: {objection}.",
            remedy=f"{advice}\nThen run the same command again.",
        )
