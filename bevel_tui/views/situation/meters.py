"""Turn the quorums that the judge counted into meters."""

from __future__ import annotations

from collections.abc import Mapping, Sequence
from dataclasses import replace

from bevel_tui.diagnosis.health.model import Answer, Health, QuorumCount
from bevel_tui.platforms.common.quorums import LedgerNode, NodeQuorum, Service
from bevel_tui.views.situation.model import MapPlace, MarkedNode, QuorumMeter
from bevel_tui.views.situation.place_marks import list_closed_clusters


def list_meters(health: Health, nodes: Sequence[MarkedNode], places: Mapping[MapPlace, str]) -> tuple[QuorumMeter, ...]:
    """Return a meter for each quorum. Channels and contracts with the same count share one."""
    scopes: dict[QuorumMeter, list[Service]] = {}
    at_risk = _list_nodes_at_risk(health, nodes, places)
    for count in health.quorums:
        service = count.service
        members = [_describe_member(part, count) for part in service.quorum.parts]
        title = "Ordering" if service.channel else "Consensus"
        role = "orderer" if service.channel else "voter"
        if service.kind == "endorsement":
            role = "endorser"
            title = "Endorsing"
        needed = service.quorum.needed
        if members:
            meter = QuorumMeter(
                title, role, (), tuple(members), needed, count.answer, _list_dependent_members(count, at_risk)
            )
            scopes.setdefault(meter, []).append(service)
    return tuple(meter._replace(scopes=name_scopes(services)) for meter, services in scopes.items())


def name_scopes(services: Sequence[Service]) -> tuple[str, ...]:
    """Name the contracts and channels of services. Beside a contract, a channel is called a channel."""
    prefix = "channel " if any(service.contract for service in services) else ""
    names = (one.contract or prefix + one.channel for one in services if one.contract or one.channel)
    return tuple(dict.fromkeys(names))


def _list_nodes_at_risk(health: Health, nodes: Sequence[MarkedNode], places: Mapping[MapPlace, str]) -> set[LedgerNode]:
    """Return the nodes with a fault of their own or on their path. They may work until their open connections close."""
    closed = list_closed_clusters(places)
    faulty = {node.name for node in nodes if node.is_latent}
    at_risk = {state.node for state in health.nodes if state.cluster in closed or str(state.node) in faulty}
    return at_risk | {state.node for state in health.nodes if health.verdict.find(state.node).code == "unreachable"}


def _list_dependent_members(count: QuorumCount, nodes: set[LedgerNode]) -> frozenset[str]:
    """Return the members that count now, but would not without `nodes`."""
    without_nodes = replace(count, working=count.working - nodes)
    names = set()
    for part in count.service.quorum.parts:
        name, answer = _describe_member(part, count)
        if (name, answer) != _describe_member(part, without_nodes):
            names.add(name)
    return frozenset(names)


def _describe_member(part: NodeQuorum | LedgerNode, count: QuorumCount) -> tuple[str, Answer]:
    quorum = NodeQuorum(1, (part,))
    organizations = dict.fromkeys(node.organization for node in quorum.list_nodes())
    name = str(part) if isinstance(part, LedgerNode) else "+".join(organizations) or "partner"
    if not quorum.is_met(count.possible):
        return name, "no"
    return name, "yes" if organizations and quorum.is_met(count.working) else "unknown"
