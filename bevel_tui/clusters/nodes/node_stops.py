"""Wait until `network.stop_rule` allows a node to be stopped. Every command that stops nodes uses this module.

Node states are read again before each stop, because a drain or another operator can take a node down at any time. They
are polled because they come from several clusters, logs and endpoints, which cannot be watched together.
"""

from __future__ import annotations

import asyncio
from collections.abc import AsyncIterator, Callable, Iterable, Mapping, Sequence
from dataclasses import dataclass
from typing import Literal

from bevel_tui.clusters.connected_cluster import ConnectedCluster
from bevel_tui.clusters.nodes.node_states import NodeReader
from bevel_tui.network import stop_rule
from bevel_tui.network.model import Network
from bevel_tui.network.services import list_services
from bevel_tui.network.stop_rule import QuorumShortfall, State
from bevel_tui.plan.observed.node_roles import find_endorser, plan_stop_lanes
from bevel_tui.platforms.common.quorums import LedgerNode, Service
from bevel_tui.records.errors import BevelError, Code
from bevel_tui.records.steps import ReleaseStep, Step
from bevel_tui.records.text.enumerations import join_names
from bevel_tui.records.text.shell import kubectl
from bevel_tui.tasks import gather_all

#: seconds to wait for unavailable nodes before giving up on a stop; longer than a drain takes
TIMEOUT_SECONDS = 300.0
#: seconds for a gateway to pick up a restarted peer, and for the other peers' metrics to catch up
PEER_SETTLE_SECONDS = 5.0
#: seconds to wait for the peers to rediscover each other; they retry their connections every 25 seconds
_DISCOVERY_TIMEOUT = 60.0
#: seconds between polls
_POLL_INTERVAL = 1.0


@dataclass(frozen=True, slots=True)
class StopReport:
    """A message for the user about stopping a node.

    Depending on `kind`, it explains why the stop has to wait, which services it pauses, or which nodes are assumed to
    be working. For a wait, `awaited` describes what is being waited for.
    """

    kind: Literal["waits", "pauses", "assumes"]
    text: str
    awaited: str = ""


class NodeStops:
    """Coordinates the node stops in a run.

    `steps` must include the releases of all nodes. `services` defaults to the network's services.
    """

    def __init__(
        self,
        network: Network,
        steps: Iterable[Step],
        clusters: Mapping[str, ConnectedCluster],
        services: Sequence[Service] | None = None,
    ) -> None:
        self._services = list_services(network) if services is None else services
        self._reader = NodeReader(network, {s.id: s for s in steps if isinstance(s, ReleaseStep)}, clusters)
        self._nodes = {node.id: node for service in self._services for node in service.quorum.list_nodes()}
        self._assumed: set[LedgerNode] = set()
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
        lanes = plan_stop_lanes(self._services, nodes, self._reader.steps)
        lanes = [stop_rule.sort_lane(lane, states, led_channels) for lane in lanes]
        return lanes, {node for node in nodes if states.get(node) == "down"}

    async def wait_for_turn(
        self, node: LedgerNode, check_stop: Callable[[], None] = lambda: None
    ) -> AsyncIterator[StopReport]:
        """Yield progress reports until the node can be stopped safely, or raise BevelError after `TIMEOUT_SECONDS` seconds.

        `check_stop` is called between polls, and can abort the wait by raising an error.
        """
        services = [service for service in self._services if node in service.quorum.list_nodes()]
        if self._is_peer(node):
            async for report in self._wait_for_discovery(node, check_stop):
                yield report
        async for report in self._wait(node, services, stop_rule.find_quorum_shortfall, check_stop):
            yield report
        paused = stop_rule.list_paused_services(services, node)
        if paused:
            yield StopReport("pauses", stop_rule.make_sentence(stop_rule.describe_pause(paused, [node])))

    async def find_quorum_shortfall(self, node: LedgerNode) -> QuorumShortfall | None:
        """Return the reason why the node cannot be stopped right now, or None if it can. This does not wait."""
        services = [service for service in self._services if node in service.quorum.list_nodes()]
        states, hidden = await self._read_states(node, services)
        return stop_rule.find_quorum_shortfall(services, node, {**states, **dict.fromkeys(hidden, "working")})

    async def wait_for_removal(self, node: LedgerNode, remaining: Sequence[Service]) -> AsyncIterator[StopReport]:
        """Yield progress reports until the node can be removed permanently, or raise BevelError on timeout.

        `remaining` describes the services as they will be without the node.
        """
        names = {service.name for service in self._services if node in service.quorum.list_nodes()}
        services = [service for service in remaining if service.name in names]
        async for report in self._wait(node, services, stop_rule.find_shortfall_after_removal, lambda: None):
            yield report

    def record_node_return(self, step_id: str) -> None:
        """Record that a release's node is working again."""
        if step_id in self._nodes and self._is_peer(self._nodes[step_id]):
            self._peer_returned_at = asyncio.get_running_loop().time()

    def _is_peer(self, node: LedgerNode) -> bool:
        return find_endorser(self._reader.steps[node.id].chart) is not None

    async def _read_states(
        self, node: LedgerNode, services: Sequence[Service]
    ) -> tuple[dict[LedgerNode, State], list[LedgerNode]]:
        """Return the states of the services' nodes, and a list of the nodes whose state cannot be determined at all."""
        nodes = dict.fromkeys((node, *(other for service in services for other in service.quorum.list_nodes())))
        states = await self._reader.read_states(nodes)
        unknown = [other for other in nodes if states.get(other, "unknown") == "unknown"]
        states |= await self._reader.infer_states_from_peers(node, unknown, self._nodes.values())
        return states, [other for other in nodes if other not in states]

    async def _wait(
        self,
        node: LedgerNode,
        services: Sequence[Service],
        find_quorum_shortfall: Callable[
            [Sequence[Service], LedgerNode, Mapping[LedgerNode, State]], QuorumShortfall | None
        ],
        check_stop: Callable[[], None],
    ) -> AsyncIterator[StopReport]:
        loop = asyncio.get_running_loop()
        deadline = loop.time() + TIMEOUT_SECONDS
        reported_text = ""
        while True:
            states, hidden = await self._read_states(node, services)
            objection = find_quorum_shortfall(services, node, {**states, **dict.fromkeys(hidden, "working")})
            if objection is None:
                break
            if loop.time() >= deadline:
                raise self._make_error(node, objection)
            text = f"Waiting to stop {node}: {objection}."
            if text != reported_text:
                minutes = f"{TIMEOUT_SECONDS / 60:.0f} minutes"
                yield StopReport("waits", text, f"{join_names(objection.missing, most=2)}, for up to {minutes}")
                reported_text = text
            await asyncio.sleep(_POLL_INTERVAL)
            check_stop()
        if not self._assumed.issuperset(hidden) and find_quorum_shortfall(services, node, states):
            self._assumed.update(hidden)
            names = ", ".join(map(str, hidden))
            yield StopReport("assumes", f"{names} cannot be reached from this machine, and will be treated as working.")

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
        else:
            advice = f"Make sure that {missing} is running and reachable from this machine (use `bevel-tui check`)."
        return BevelError(
            Code.STEP_FAILED,
            f"bevel-tui did not stop {node}: {objection}.",
            remedy=f"{advice}\nThen run the same command again.",
        )
