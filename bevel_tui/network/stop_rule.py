"""The one rule for stopping a ledger node, for every command and every platform. Pure.

- A node that does not work may always stop, and goes first, so that a correction reaches it.
- A node that works may stop if each service that depends on it keeps its quorum. A node whose state is unknown does not count.
- A service that cannot spare the node even when all nodes work pauses instead.

`clusters.nodes.node_stops` reads the states, and waits until the rule permits a stop.
"""

from __future__ import annotations

from collections.abc import Collection, Iterable, Mapping, Sequence
from dataclasses import dataclass
from typing import Literal

from bevel_tui.network.services import list_ledger_nodes, list_services
from bevel_tui.platforms.common.quorums import LedgerNode, NodeQuorum, Service
from bevel_tui.records.effects import Effect, make_effect
from bevel_tui.records.network import Network
from bevel_tui.records.text.enumerations import join_names

State = Literal["working", "down", "unknown"]

#: `Effect.code` and `Notice.code`: a service stops while a node restarts
PAUSES = "ledger-pauses"


@dataclass(frozen=True, slots=True)
class Objection:
    """A service that a stop would leave without its quorum, and its nodes that are down or unknown."""

    service: Service
    missing: Mapping[LedgerNode, State]

    def __str__(self) -> str:
        quorum = self.service.quorum
        states = ", ".join(
            f"{node} is down" if state == "down" else f"the state of {node} is unknown"
            for node, state in self.missing.items()
        )
        if self.service.kind == "consensus":
            role = next(quorum.list_nodes()).role
            return f"{self.service.name} needs a quorum of {quorum.needed} of {len(quorum.parts)} {role}s, and {states}"
        return f"{self.service.name} would stop, because {states}"


def find_objection(
    services: Iterable[Service], node: LedgerNode, states: Mapping[LedgerNode, State]
) -> Objection | None:
    """Why the node may not stop now, or None if it may. A node that is not in `states` is unknown."""
    if states.get(node) == "down":
        return None
    remaining = {other for other, state in states.items() if state == "working"} - {node}
    for service in services:
        if not _is_broken_by(service.quorum, node, remaining):
            continue
        missing = _describe_missing(service, {node, *remaining}, states)
        # the last voters may hold the only copies
        is_among_last_voters = service.kind == "consensus" and "down" in missing.values()
        if _can_spare(service, node) or is_among_last_voters:
            return Objection(service, missing)
    return None


def find_objection_to_removal(
    services: Iterable[Service], node: LedgerNode, states: Mapping[LedgerNode, State]
) -> Objection | None:
    """Why the node may not leave for good now, or None if it may. `services` are those that it served, without it."""
    if states.get(node) == "down":
        return None
    working = {other for other, state in states.items() if state == "working"}
    for service in services:
        if not service.quorum.is_met(working):
            return Objection(service, _describe_missing(service, working, states))
    return None


def _describe_missing(
    service: Service, present: Collection[LedgerNode], states: Mapping[LedgerNode, State]
) -> dict[LedgerNode, State]:
    return {node: states.get(node, "unknown") for node in service.quorum.list_nodes() if node not in present}


def sees_everybody(peer_counts: Sequence[int | None], node: LedgerNode, nodes: Collection[LedgerNode]) -> bool:
    """Whether the peers that one node with the role of `node` counts, in each of its channels, must include that node.

    Orderers count each other, as do peers. Validators and members count the nodes of both roles.
    """
    roles = {"validator", "member"} if node.role in {"validator", "member"} else {node.role}
    other_count = sum(other.role in roles for other in nodes) - 1
    return bool(peer_counts) and all(count is not None and count >= other_count for count in peer_counts)


def _is_broken_by(quorum: NodeQuorum, node: LedgerNode, remaining: Collection[LedgerNode]) -> bool:
    """Whether the quorum loses a part with the node, and then has too few."""
    return _loses_part(quorum, node, remaining) and not quorum.is_met(remaining)


def _loses_part(quorum: NodeQuorum, node: LedgerNode, remaining: Collection[LedgerNode]) -> bool:
    return any(
        part == node if isinstance(part, LedgerNode) else _is_broken_by(part, node, remaining) for part in quorum.parts
    )


def _can_spare(service: Service, node: LedgerNode) -> bool:
    return service.quorum.is_met(set(service.quorum.list_nodes()) - {node})


def list_paused_services(services: Iterable[Service], node: LedgerNode) -> list[Service]:
    """The services that can never spare the node."""
    return [service for service in services if not _can_spare(service, node)]


def describe_pause(services: Iterable[Service], nodes: Sequence[LedgerNode]) -> str:
    """A clause such as "the ledger pauses while validator-1 of alpha restarts"."""
    names = list(dict.fromkeys(service.name for service in services))
    pause = "pause" if len(names) > 1 else "pauses"
    restart = "restart" if len(nodes) > 1 else "restarts"
    return f"{join_names(names)} {pause} while {join_names(nodes)} {restart}"


def make_sentence(clause: str) -> str:
    """The clause with a capital letter and a full stop."""
    return f"{clause[0].upper()}{clause[1:]}."


def list_pauses(network: Network, restarting: Collection[str]) -> list[Effect]:
    """The services that pause although all nodes work, if the releases with these step ids restart in turn.

    Transactions of everybody fail during a warning, and only those of one organization during a note.
    """
    nodes = [node for node in list_stoppable_nodes(network) if node.id in restarting]
    effects = []
    for service in list_services(network) if nodes else ():
        needed_nodes = [node for node in nodes if not _can_spare(service, node)]
        if needed_nodes:
            sentence = describe_pause([service], needed_nodes)
            effects.append(
                make_effect(PAUSES, service.name, sentence, "note" if service.kind == "access" else "warning")
            )
    return effects


def list_stoppable_nodes(network: Network) -> list[LedgerNode]:
    """The nodes to which the rule applies."""
    return list(filter(is_stoppable, list_ledger_nodes(network)))


def is_stoppable(node: LedgerNode) -> bool:
    """False for a chaincode server, because Kubernetes starts its new pod before it stops the old one."""
    return node.role != "chaincode"


def plan_lanes(services: Iterable[Service], nodes: Sequence[LedgerNode]) -> list[list[LedgerNode]]:
    """Divide nodes into lanes. The nodes of a lane take turns, and different lanes may work at the same time.

    Nodes share a lane if their stops weaken the same quorum. So all voters have one, as have the peers of an organization,
    and the only peers of organizations that endorse together.
    """
    lane_of = {node: {node} for node in nodes}
    for top in {service.quorum for service in services}:
        members = set(top.list_nodes())
        for quorum in _list_quorums(top):
            candidates = lane_of.keys() & set(quorum.list_nodes())
            weakening = [node for node in candidates if _loses_part(quorum, node, members - {node})]
            lane = set[LedgerNode]().union(*(lane_of[node] for node in weakening))
            lane_of.update(dict.fromkeys(lane, lane))
    lanes: dict[int, list[LedgerNode]] = {}
    for node in nodes:
        lanes.setdefault(id(lane_of[node]), []).append(node)
    return list(lanes.values())


def _list_quorums(quorum: NodeQuorum) -> Iterable[NodeQuorum]:
    yield quorum
    for part in quorum.parts:
        if isinstance(part, NodeQuorum):
            yield from _list_quorums(part)


def sort_lane(
    lane: Iterable[LedgerNode], states: Mapping[LedgerNode, State], led_channels: Mapping[LedgerNode, int]
) -> list[LedgerNode]:
    """Nodes that are down are first. Leaders are last, because each election stops a channel for seconds."""
    return sorted(lane, key=lambda node: (states.get(node) != "down", led_channels.get(node, 0)))
