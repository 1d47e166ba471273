"""Wait until `network.ledger.stop_rule` allows a node to be stopped. Every command that stops nodes uses this module.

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
from bevel_tui.clusters.nodes.store_damage import store_damage
from bevel_tui.diagnosis.health.model import Health
from bevel_tui.diagnosis.health.stop_states import UNJOINED, select_states
from bevel_tui.diagnosis.relations.ledger_nodes import NodeState
from bevel_tui.network.ledger import ledger_quorum, stop_rule
from bevel_tui.network.ledger.catch_up import describe_wait
from bevel_tui.network.ledger.ledger_quorum import VoterList
from bevel_tui.network.ledger.services import list_guarded_services
from bevel_tui.network.ledger.stop_rule import QuorumShortfall, State
from bevel_tui.network.model import Network
from bevel_tui.plan.observed.node_roles import find_endorser, plan_stop_lanes
from bevel_tui.platforms.common.quorums import LedgerNode, NodeQuorum, Service
from bevel_tui.records.commands import CHECK, bevel_tui_command, kubectl
from bevel_tui.records.errors import BevelError, Code
from bevel_tui.records.snapshot import ListedVoters
from bevel_tui.records.steps import Step
from bevel_tui.system.tasks import gather_all
from bevel_tui.text.enumerations import join_names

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
    assume. For a wait, `awaited` describes what is being waited for, and `missing` has the nodes that a quorum lacks.
    """

    kind: Literal["waits", "pauses", "assumes"]
    text: str
    awaited: str = ""
    missing: tuple[LedgerNode, ...] = ()


class StopRefusedError(BevelError):
    """The ledger could not spare a node for as long as the command waited."""


#: the services that a stop affects, each with the states of the nodes. Nodes that cannot be queried are omitted
_States = dict[Service, dict[LedgerNode, State]]
_Rule = Callable[[Sequence[Service], LedgerNode, Mapping[LedgerNode, State]], QuorumShortfall | None]


@dataclass(slots=True)
class _Quorums:
    """The services that a stop affects, and the states of their nodes."""

    states: _States
    #: whether the ledger's voters could not be read, so that those in the preset are counted
    is_presumed: bool = False

    def list_hidden(self) -> list[LedgerNode]:
        """Return the other operators' nodes that there is no way to query."""
        hidden: list[LedgerNode] = []
        for service, states in self.states.items():
            hidden += (node for node in service.quorum.list_nodes() if node not in states)
        return list(dict.fromkeys(hidden))

    def find_shortfall(self, rule: _Rule, node: LedgerNode, hidden: State = "working") -> QuorumShortfall | None:
        """Apply a rule to each service, with the nodes that cannot be queried in the state `hidden`."""
        assumed = dict.fromkeys(self.list_hidden(), hidden)
        shortfalls = (rule([service], node, assumed | states) for service, states in self.states.items())
        return next(filter(None, shortfalls), None)

    def is_idle(self, node: LedgerNode) -> bool:
        """Return whether the node contributes to none of its services."""
        own = {service: states for service, states in self.states.items() if node in service.quorum.list_nodes()}
        assumed: dict[LedgerNode, State] = dict.fromkeys(self.list_hidden(), "working")
        return bool(own) and all(stop_rule.is_idle(one, node, assumed | states) for one, states in own.items())


async def _pause_polling(waited: float, check_stop: Callable[[], None]) -> None:
    """Sleep for about a tenth of the seconds `waited` so far, in short steps so that the user can still cancel."""
    seconds = min(waited / 10, _MAX_POLL_INTERVAL)
    for _ in range(max(int(seconds / _POLL_INTERVAL), 1)):
        await asyncio.sleep(_POLL_INTERVAL)
        check_stop()


def _list_nodes(services: Iterable[Service]) -> list[LedgerNode]:
    return list(dict.fromkeys(node for service in services for node in service.quorum.list_nodes()))


def _find_state(health: Health, node: LedgerNode) -> NodeState:
    return next(state for state in health.nodes if state.node == node)


def _describe_voters(service: Service) -> ListedVoters:
    voters = sorted((node.organization, node.release) for node in service.quorum.list_nodes())
    strangers = tuple(release for organization, release in voters if not organization)
    return ListedVoters(service.channel, service.quorum.needed, tuple(voters[len(strangers) :]), strangers)


class NodeStops:
    """Coordinates the node stops in a run. `steps` must include the plan's checks and the releases of all nodes."""

    def __init__(self, network: Network, steps: Sequence[Step], clusters: Mapping[str, ConnectedCluster]) -> None:
        self._services: Sequence[Service] = list_guarded_services(network)
        self._nodes = {node.id: node for node in _list_nodes(self._services)}
        self._expects_joins = False
        self._reader = NodeReader(network, steps, clusters)
        self._voters = VoterReader(network, steps, clusters)
        self._catch_up = CatchUpWatch(network, steps, clusters)
        self._assumptions: set[str] = set()
        #: the voters that have got their turn, until `end_stop`. Their pods may not have stopped yet
        self._stopping: set[LedgerNode] = set()
        #: whether each node that has got its turn was idle at that time
        self._was_idle: dict[LedgerNode, bool] = {}
        #: the voters that were cut off when they got their turn
        self._apart: set[LedgerNode] = set()
        #: the nodes that an earlier stop has waited for in vain
        self._awaited_in_vain: set[LedgerNode] = set()
        #: how many peers each peer knew on each channel before the first stop
        self._known_peers: asyncio.Task[dict[tuple[LedgerNode, str], int]] | None = None
        #: the event loop time at which a peer last came back up
        self._peer_returned_at: float | None = None
        #: held during a restart that the run's order of steps does not keep apart from the others
        self.unordered_turn = asyncio.Lock()

    def guard_services(self, services: Sequence[Service]) -> None:
        """Protect these services instead of the network's, during a run that may add and remove nodes.

        If the run changes the voters, pass a consensus service for each set of them, the current one first.
        """
        self._services = services
        self._nodes = {node.id: node for node in _list_nodes(services)}
        self._expects_joins = True

    def find_node(self, step_id: str) -> LedgerNode | None:
        """Return the node for a release step, or None if the stop rule does not apply to it."""
        node = self._nodes.get(step_id)
        return node if node is not None and stop_rule.is_stoppable(node) else None

    async def list_down(self, nodes: Sequence[LedgerNode]) -> set[LedgerNode]:
        """Return the nodes that are down or gone."""
        if not nodes:
            return set()
        service = Service("access", "", NodeQuorum(1, tuple(nodes)))
        states = select_states(await self._reader.judge_nodes(nodes, [service]), service)
        return {node for node in nodes if states[node] == "down"}

    async def read_states(self, nodes: Sequence[LedgerNode]) -> dict[LedgerNode, State]:
        """Return the state of each node that can be queried, or that is a voter to which a working node is connected."""
        consensus = self._list_consensus_services()
        health = await self._judge_nodes([*nodes, *_list_nodes(consensus)])
        states = self._select_states(health, Service("access", "", NodeQuorum(1, tuple(nodes))))
        candidates = list(filter(self._voters.may_vote, self._nodes.values()))
        lists = await self._voters.read_lists() if any(not node.managed for node in candidates) else {}
        by_node: dict[LedgerNode, list[State]] = {}
        for service in (one for one in self._services if one.kind != "access" and not one.contract):
            judged = self._select_states(health, service)
            if service.kind == "consensus" and service.channel in lists:
                _, learned = ledger_quorum.apply_voter_list(service, lists[service.channel], candidates, judged)
                judged = ledger_quorum.merge_states(judged, learned)
            for node in judged.keys() & set(service.quorum.list_nodes()):
                by_node.setdefault(node, []).append(judged[node])
        for node, own in by_node.items():  # a node only works if it does so on all of its channels
            states[node] = next((state for state in own if state != "working"), "working")
        return states

    async def plan_lanes(
        self, nodes: Sequence[LedgerNode], *, unjoined_first: bool = True
    ) -> tuple[list[list[LedgerNode]], set[LedgerNode]]:
        """Return the order in which to stop the nodes, and the set of nodes that are already down or cut off.

        The order is a list of lanes (see `plan_stop_lanes`). The nodes in a lane are stopped one at a time. Without
        `unjoined_first`, a running node that is missing from its channels takes its turn like a working one.
        """
        affected = [service for service in self._services if not set(nodes).isdisjoint(service.quorum.list_nodes())]
        health = await self._judge_nodes([*nodes, *_list_nodes(affected)])
        quorums = _Quorums({service: self._select_states(health, service) for service in affected})
        down = {state.node for state in health.nodes if state.state in {"down", "absent"}}
        idle = {node for node in nodes if node in down or quorums.is_idle(node)}
        if not unjoined_first:
            idle = {node for node in idle if health.verdict.find(node).code not in UNJOINED}
        led_channels = dict(zip(nodes, await gather_all(map(self._reader.count_led_channels, nodes)), strict=True))
        services = list(self._services)
        # a member node that was voted in must take turns with the validators
        planned_voters = _list_nodes(self._list_consensus_services())
        if any(self._voters.may_vote(node) and node not in planned_voters for node in nodes):
            lists = await self._voters.read_lists()
            for service in self._list_consensus_services():
                if service.channel in lists:
                    states = self._select_states(health, service)
                    services.append(ledger_quorum.apply_voter_list(service, lists[service.channel], nodes, states)[0])
        lanes = plan_stop_lanes(services, nodes, self._reader.steps)
        return [stop_rule.sort_lane(lane, idle, led_channels) for lane in lanes], idle

    async def wait_for_turn(
        self, node: LedgerNode, check_stop: Callable[[], None] = lambda: None, brief_timeout: float | None = None
    ) -> AsyncIterator[StopReport]:
        """Yield progress reports until the node can be stopped safely. Call `end_stop` when it has been started again.

        `check_stop` is called between polls, and can abort the wait by raising an error. Raises StopRefusedError after
        `TIMEOUT_SECONDS`. A caller that can do without the stop passes `brief_timeout`, which applies unless this run
        has restarted a missing node, and is only spent once on the same nodes.
        """
        if self._is_peer(node):
            async for report in self._wait_for_discovery(node, check_stop):
                yield report
        read_quorums = partial(self._read_stop_quorums, node)
        async for report in self._wait(node, read_quorums, stop_rule.find_quorum_shortfall, check_stop, brief_timeout):
            yield report
        # The peer may have crashed since the command began.
        await store_damage(self._reader.network, [self._reader.steps[node.id]], self._reader.clusters, [node.id])
        paused = stop_rule.list_paused_services(self._list_services(node), node)
        if paused:
            yield StopReport("pauses", stop_rule.make_sentence(stop_rule.describe_pause(paused, [node])))

    def was_idle(self, node: LedgerNode) -> bool:
        """Return whether a node was down or cut off when it got its turn, so that it may not rejoin the others."""
        return self._was_idle.get(node, False)

    def end_stop(self, step_id: str) -> None:
        """Record that a release's turn is over, whether or not its node has returned."""
        self._stopping = {node for node in self._stopping if node.id != step_id}

    async def find_quorum_shortfall(self, node: LedgerNode) -> QuorumShortfall | None:
        """Return the reason why the node cannot be stopped right now, or None if it can. This does not wait."""
        return (await self._read_stop_quorums(node)).find_shortfall(stop_rule.find_quorum_shortfall, node)

    async def wait_for_removal(self, node: LedgerNode, remaining: Sequence[Service]) -> AsyncIterator[StopReport]:
        """Yield progress reports until the node can be removed permanently, or raise BevelError on timeout.

        `remaining` describes the services as they will be without the node. Those that the node was part of count as
        the current ones from now on, so only call this once the run has changed the voters.
        """
        names = {service.name for service in self._list_services(node)}
        services = [service for service in remaining if service.name in names]
        self._make_current(services)  # the former voters would look halted, and be watched for over a minute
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

    def _make_current(self, services: Sequence[Service]) -> None:
        """Put `services` first. The former ones are kept, because other nodes that leave are still looked up in them."""
        self._services = list(dict.fromkeys((*services, *self._services)))

    def _list_consensus_services(self) -> list[Service]:
        """Return the current consensus service of each channel, which is the first one."""
        by_channel: dict[str, Service] = {}
        for service in self._services:
            if service.kind == "consensus":
                by_channel.setdefault(service.channel, service)
        return list(by_channel.values())

    async def _judge_nodes(self, nodes: Iterable[LedgerNode], voters: Sequence[ListedVoters] = ()) -> Health:
        others = [service for service in self._services if service.kind != "consensus"]
        services = [*self._list_consensus_services(), *others]
        return await self._reader.judge_nodes(dict.fromkeys(nodes), services, voters)

    def _select_states(self, health: Health, service: Service) -> dict[LedgerNode, State]:
        """Return the judge's states for a service, adjusted for the stops that this run has begun."""
        is_current = service.kind == "consensus" and service in self._list_consensus_services()
        states = select_states(health, service, expects_joins=self._expects_joins and not is_current)
        for observed in health.nodes:
            node = observed.node
            if states[node] == "stalled" and self._reader.is_clock_suspect:
                states[node] = "working"
            if observed.state == "unseen" and states[node] == "unknown" and not self._reader.can_query(node):
                del states[node]
            elif node in self._apart and states[node] in {"down", "unknown"}:
                states[node] = "cut-off"  # its restart must not make the others look like the last survivors
        return states

    async def _read_stop_quorums(self, node: LedgerNode) -> _Quorums:
        planned = self._list_services(node)
        health, listed = await self._read_listed_quorums(node, planned)
        states = {service: own for service, own in listed.states.items() if node in service.quorum.list_nodes()}
        # the voters that the ledger may still get during this run must keep their quorum too
        replaced = self._list_consensus_services() if listed.states else []
        for service in planned:
            if service not in replaced:
                states.setdefault(service, self._select_planned_states(health, service, listed))
        for own in states.values():
            for other in self._stopping - {node}:
                if own.get(other) == "working":
                    own[other] = "unknown"
        return replace(listed, states=states)

    async def _read_removal_quorums(self, node: LedgerNode, services: list[Service]) -> _Quorums:
        # `network.changes.membership` has checked the ledger's lists, before the voters were removed from them
        health, listed = await self._read_listed_quorums(node, services)
        return _Quorums({service: self._select_planned_states(health, service, listed) for service in services})

    def _select_planned_states(self, health: Health, service: Service, listed: _Quorums) -> dict[LedgerNode, State]:
        """Return the states for a service of the preset, with what the ledger's list shows about unseen voters."""
        states = self._select_states(health, service)
        for other, learned in listed.states.items():
            if (other.kind, other.channel) == (service.kind, service.channel):
                states |= {node: state for node, state in learned.items() if states.get(node, "unknown") == "unknown"}
        return states

    async def _read_listed_quorums(self, node: LedgerNode, planned: Sequence[Service]) -> tuple[Health, _Quorums]:
        """Judge the nodes of `planned`. If the node may vote, also return the ledger's own consensus services."""
        may_vote = self._voters.may_vote(node)
        candidates = list(filter(self._voters.may_vote, self._nodes.values())) if may_vote else []
        nodes = [node, *_list_nodes(planned), *candidates]
        health = await self._judge_nodes(nodes)
        if not may_vote or _find_state(health, node).state in {"down", "absent"}:
            return health, _Quorums({})
        lists = await self._voters.read_lists()
        consensus = self._list_consensus_services()
        quorums = self._apply_lists(health, node, lists, candidates)
        if [_describe_voters(one) for one in quorums.states] != [_describe_voters(one) for one in consensus]:
            health = await self._judge_nodes(nodes, [_describe_voters(service) for service in quorums.states])
            quorums = self._apply_lists(health, node, lists, candidates)
        return health, quorums

    def _apply_lists(
        self, health: Health, node: LedgerNode, lists: Mapping[str, VoterList], candidates: Sequence[LedgerNode]
    ) -> _Quorums:
        """Return the consensus services as the ledger's lists describe them, or else as the node's metrics do."""
        quorums = _Quorums({})
        for service in self._list_consensus_services():
            states = self._select_states(health, service)
            figures = _find_state(health, node).find_figures(service.channel)
            listed = service
            learned: dict[LedgerNode, State] = {}
            if service.channel in lists:
                listed, learned = ledger_quorum.apply_voter_list(service, lists[service.channel], candidates, states)
            elif figures is not None and figures.voters:
                listed, learned = ledger_quorum.add_unnamed_consenters(service, figures.voters, len(candidates))
            else:
                quorums.is_presumed = True
            if figures is not None:
                learned.update(dict.fromkeys(ledger_quorum.list_active_outsiders(listed, figures), "working"))
            quorums.states[listed] = ledger_quorum.merge_states(states, learned)
        return quorums

    def _list_assumptions(self, node: LedgerNode, quorums: _Quorums) -> Iterator[str]:
        """Yield a sentence for each thing about a stop that the plan could not show."""
        if quorums.is_presumed:
            yield "The ledger's list of voters cannot be read, so only the nodes in the preset count towards the quorum."
        announced = {service.name for service in stop_rule.list_paused_services(self._list_services(node), node)}
        paused = [one for one in stop_rule.list_paused_services(quorums.states, node) if one.name not in announced]
        if paused:
            yield f"The ledger lists other voters than the preset, so {stop_rule.describe_pause(paused, [node])}."

    async def _wait(
        self,
        node: LedgerNode,
        read_quorums: Callable[[], Awaitable[_Quorums]],
        rule: _Rule,
        check_stop: Callable[[], None],
        brief_timeout: float | None = None,
    ) -> AsyncIterator[StopReport]:
        loop = asyncio.get_running_loop()
        began = loop.time()
        progressed_at = began
        reported_text = ""
        next_progress_report = began
        while True:
            quorums = await read_quorums()
            objection = quorums.find_shortfall(rule, node)
            if objection is None:
                break
            if loop.time() - began >= IDLE_POLL_SECONDS:
                await self._catch_up.refresh_if_due()
            for backlog in self._catch_up.list_progressing(missing.id for missing in objection.missing):
                progressed_at = max(progressed_at, backlog.progressed_at)
                if loop.time() >= next_progress_report:
                    next_progress_report = loop.time() + _PROGRESS_INTERVAL
                    awaited = describe_wait(backlog.progress)
                    yield StopReport("waits", f"Before stopping {node}, waiting for {awaited}.", awaited)
            timeout = self._choose_timeout(objection, brief_timeout)
            if loop.time() >= progressed_at + timeout:
                self._awaited_in_vain.update(objection.missing)
                raise self._make_error(node, objection)
            text = f"Waiting to stop {node}: {objection}."
            if text != reported_text:
                limit = f"{timeout / 60:.0f} minutes" if timeout >= 120 else f"{timeout:.0f} seconds"
                awaited = f"{join_names(objection.missing, most=2)}, for up to {limit}"
                yield StopReport("waits", text, awaited, tuple(objection.missing))
                reported_text = text
            await _pause_polling(loop.time() - began, check_stop)
        if rule is stop_rule.find_quorum_shortfall:
            self._begin_stop(node, quorums)
        assumptions = list(self._list_assumptions(node, quorums))
        if quorums.find_shortfall(rule, node, hidden="unknown") and quorums.list_hidden():
            names = ", ".join(map(str, quorums.list_hidden()))
            assumptions.append(f"{names} cannot be reached from this machine, and will be treated as working.")
        for text in assumptions:
            if text not in self._assumptions:
                self._assumptions.add(text)
                yield StopReport("assumes", text)

    def _choose_timeout(self, objection: QuorumShortfall, brief_timeout: float | None) -> float:
        restarted = {node for node, was_idle in self._was_idle.items() if not was_idle}
        if brief_timeout is None or (restarted - self._awaited_in_vain) & objection.missing.keys():
            return TIMEOUT_SECONDS
        return 0.0 if self._awaited_in_vain >= objection.missing.keys() else min(brief_timeout, TIMEOUT_SECONDS)

    def _begin_stop(self, node: LedgerNode, quorums: _Quorums) -> None:
        """Record that a node has got its turn.

        Idle voters get their turns at the same time. If the ledger recovers just then, each must see the others' turns.
        """
        self._was_idle[node] = quorums.is_idle(node)
        consensus = {service: states for service, states in quorums.states.items() if service.kind == "consensus"}
        if consensus:
            self._stopping.add(node)
        if self._was_idle[node] and any(states.get(node) in {"stalled", "cut-off"} for states in consensus.values()):
            self._apart.add(node)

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

    def _make_error(self, node: LedgerNode, objection: QuorumShortfall) -> StopRefusedError:
        # a node that can come back is the better advice
        missing, state = min(objection.missing.items(), key=lambda item: self._reader.is_gone(item[0]))
        access = self._reader.clusters.get(missing.cluster)
        if self._reader.is_gone(missing):
            advice = (
                f"The ledger still counts {missing}, whose cluster is gone. Undo the changes that restart {node}, so that "
                f"this deployment only removes {missing.organization}. Make them in a later deployment."
            )
        elif state not in {"down", "unknown"}:
            advice = f"Find out why {missing} is not taking part: {bevel_tui_command(self._reader.network.name, 'diagnose').spell()}"
        elif missing.managed and access is not None:
            command = kubectl(missing.namespace, "get pods,events").for_context(access.context)
            advice = f"Get {missing} running again. Start with: {command.spell()}"
        elif not missing.organization:
            advice = (
                f"Ask the operator of {missing.release} to connect it to your nodes, or remove it from the ledger's "
                f"{missing.role}s. To check its connections, bevel-tui needs permission for pods/portforward."
            )
        else:
            advice = f"Make sure that {missing} is running and reachable from this machine (use `{CHECK.spell()}`)."
        return StopRefusedError(
            Code.STEP_FAILED,
            f"bevel-tui did not stop {node}: {objection}.",
            remedy=f"{advice}\nThen run the same command again.",
        )
