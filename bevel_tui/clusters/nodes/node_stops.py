"""Wait until `network.stop_rule` permits the stop of a node. Every command that stops nodes goes through this module.

The states are read again before each stop, because a drain or another operator can take a node away at any time. They
come from several clusters, logs and endpoints, which have no common watch.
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
from bevel_tui.network.stop_rule import Objection, State
from bevel_tui.plan.running.node_roles import find_endorser, plan_stop_lanes
from bevel_tui.platforms.common.quorums import LedgerNode, Service
from bevel_tui.records.errors import BevelError, Code
from bevel_tui.records.steps import ReleaseStep, Step
from bevel_tui.records.text.enumerations import join_names
from bevel_tui.records.text.shell import kubectl
from bevel_tui.tasks import gather_all

#: seconds for which a stop waits for missing nodes; a drain takes less
PATIENCE = 300.0
#: seconds for a gateway to find a peer again, and for the metrics of the others to show what they know
CLIENT_RETURN = 5.0
#: seconds for which a stop waits until the peers know each other again. They try to reconnect every 25 seconds
_DISCOVERY = 60.0
#: seconds between two readings
_AGAIN = 1.0


@dataclass(frozen=True, slots=True)
class StopReport:
    """A sentence for the user: why a stop `waits`, what `pauses` with it, or what the count `assumes`.

    `awaited` names what a waiting stop waits for.
    """

    kind: Literal["waits", "pauses", "assumes"]
    text: str
    awaited: str = ""


class NodeStops:
    """The stops of one run. `steps` contain the releases of all nodes. `services` default to those of the network."""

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
        #: how many peers each peer knew before the first one stopped, by channel
        self._known_peers: asyncio.Task[dict[tuple[LedgerNode, str], int]] | None = None
        #: the event loop's time at which a peer last returned
        self._peer_returned_at: float | None = None

    def find_node(self, step_id: str) -> LedgerNode | None:
        """The node of a release, if the rule applies to it."""
        node = self._nodes.get(step_id)
        return node if node is not None and stop_rule.is_stoppable(node) else None

    async def list_down(self, nodes: Sequence[LedgerNode]) -> set[LedgerNode]:
        """Those of these nodes that do not work. A node in a forgotten cluster has no release to ask about."""
        states = await self._reader.read_states(node for node in nodes if node.id in self._reader.steps)
        return {node for node, state in states.items() if state == "down"}

    async def plan_lanes(self, nodes: Sequence[LedgerNode]) -> tuple[list[list[LedgerNode]], set[LedgerNode]]:
        """The order in which these nodes take turns (`plan_stop_lanes`), and those of them that are down."""
        states = await self._reader.read_states(nodes)
        led_channels = dict(zip(nodes, await gather_all(map(self._reader.count_led_channels, nodes)), strict=True))
        lanes = plan_stop_lanes(self._services, nodes, self._reader.steps)
        lanes = [stop_rule.sort_lane(lane, states, led_channels) for lane in lanes]
        return lanes, {node for node in nodes if states.get(node) == "down"}

    async def wait_for_turn(
        self, node: LedgerNode, check_stop: Callable[[], None] = lambda: None
    ) -> AsyncIterator[StopReport]:
        """Yield reports until the node may stop. `check_stop` can end the wait with an error.

        Raises BevelError after `PATIENCE` seconds.
        """
        services = [service for service in self._services if node in service.quorum.list_nodes()]
        if self._is_peer(node):
            async for report in self._wait_for_discovery(node, check_stop):
                yield report
        async for report in self._wait(node, services, stop_rule.find_objection, check_stop):
            yield report
        paused = stop_rule.list_paused_services(services, node)
        if paused:
            yield StopReport("pauses", stop_rule.make_sentence(stop_rule.describe_pause(paused, [node])))

    async def find_objection(self, node: LedgerNode) -> Objection | None:
        """Why the node may not stop now, for a caller that cannot wait."""
        services = [service for service in self._services if node in service.quorum.list_nodes()]
        states, hidden = await self._read_states(node, services)
        return stop_rule.find_objection(services, node, {**states, **dict.fromkeys(hidden, "working")})

    async def wait_for_removal(self, node: LedgerNode, remaining: Sequence[Service]) -> AsyncIterator[StopReport]:
        """Yield reports until a node may leave for good. `remaining` are the services without it. Raises BevelError."""
        names = {service.name for service in self._services if node in service.quorum.list_nodes()}
        services = [service for service in remaining if service.name in names]
        async for report in self._wait(node, services, stop_rule.find_objection_to_removal, lambda: None):
            yield report

    def note_return(self, step_id: str) -> None:
        """Record that the node of a release works again."""
        if step_id in self._nodes and self._is_peer(self._nodes[step_id]):
            self._peer_returned_at = asyncio.get_running_loop().time()

    def _is_peer(self, node: LedgerNode) -> bool:
        return find_endorser(self._reader.steps[node.id].chart) is not None

    async def _read_states(
        self, node: LedgerNode, services: Sequence[Service]
    ) -> tuple[dict[LedgerNode, State], list[LedgerNode]]:
        """The states of the services' nodes, and the nodes about which no wait would reveal anything."""
        nodes = dict.fromkeys((node, *(other for service in services for other in service.quorum.list_nodes())))
        states = await self._reader.read_states(nodes)
        unknown = [other for other in nodes if states.get(other, "unknown") == "unknown"]
        states |= await self._reader.ask_ledger(node, unknown, self._nodes.values())
        return states, [other for other in nodes if other not in states]

    async def _wait(
        self,
        node: LedgerNode,
        services: Sequence[Service],
        find_objection: Callable[[Sequence[Service], LedgerNode, Mapping[LedgerNode, State]], Objection | None],
        check_stop: Callable[[], None],
    ) -> AsyncIterator[StopReport]:
        loop = asyncio.get_running_loop()
        deadline = loop.time() + PATIENCE
        reported_text = ""
        while True:
            states, hidden = await self._read_states(node, services)
            objection = find_objection(services, node, {**states, **dict.fromkeys(hidden, "working")})
            if objection is None:
                break
            if loop.time() >= deadline:
                raise self._make_error(node, objection)
            text = f"{node} keeps running for now: {objection}."
            if text != reported_text:
                minutes = f"{PATIENCE / 60:.0f} minutes"
                yield StopReport("waits", text, f"{join_names(objection.missing, most=2)}, for up to {minutes}")
                reported_text = text
            await asyncio.sleep(_AGAIN)
            check_stop()
        if not self._assumed.issuperset(hidden) and find_objection(services, node, states):
            self._assumed.update(hidden)
            names = ", ".join(map(str, hidden))
            yield StopReport("assumes", f"bevel-tui counts on {names}, which it cannot reach from this machine.")

    async def _wait_for_discovery(self, node: LedgerNode, check_stop: Callable[[], None]) -> AsyncIterator[StopReport]:
        """Wait until the peers know each other as before the first stop. A client's peer only asks those that it knows."""
        peers = [other for other in self._nodes.values() if self._is_peer(other)]
        if self._known_peers is None:
            self._known_peers = asyncio.ensure_future(self._reader.count_known_peers(peers))
        former_counts = await asyncio.shield(self._known_peers)
        if self._peer_returned_at is None:
            return
        loop = asyncio.get_running_loop()
        is_reported = False
        await asyncio.sleep(self._peer_returned_at + CLIENT_RETURN - loop.time())
        deadline = loop.time() + _DISCOVERY
        while former_counts and loop.time() < deadline:
            counts = await self._reader.count_known_peers(peers)
            if all(counts.get(place, 0) >= count for place, count in former_counts.items()):
                return
            if not is_reported:
                text = f"{node} keeps running until the peers have found each other again."
                yield StopReport("waits", text, "the peers to find each other again")
                is_reported = True
            await asyncio.sleep(_AGAIN)
            check_stop()

    def _make_error(self, node: LedgerNode, objection: Objection) -> BevelError:
        missing = next(iter(objection.missing))
        access = self._reader.clusters.get(missing.cluster)
        if missing.managed and access is not None:
            advice = f"Bring {missing} back; start with: {kubectl(access.context, missing.namespace)} get pods,events"
        else:
            advice = f"Make sure that {missing} runs, and that this machine reaches it; `bevel-tui check` tests the way"
        return BevelError(
            Code.STEP_FAILED,
            f"bevel-tui has not stopped {node}: {objection}.",
            remedy=f"{advice}\nThen run the same command again.",
        )
