"""Turn the quorums that `Health` counted into meters."""

from __future__ import annotations

from collections.abc import Mapping, Sequence
from dataclasses import replace

from bevel_tui.diagnosis.health.model import Answer, Health, QuorumCount
from bevel_tui.platforms.common.quorums import LedgerNode, NodeQuorum
from bevel_tui.views.situation.model import MapPlace, MarkedNode, QuorumMeter
from bevel_tui.views.situation.place_marks import list_closed_clusters


def list_meters(health: Health, nodes: Sequence[MarkedNode], places: Mapping[MapPlace, str]) -> tuple[QuorumMeter, ...]:
    """Return a meter for each quorum. Channels and contracts with the same count share one."""
    scopes: dict[QuorumMeter, list[str]] = {}
    at_risk = _list_nodes_at_risk(health, nodes, places)
    for counted in health.quorums:
        service = counted.service
        lost = _list_unreachable(health) if service.kind == "endorsement" and health.answer == "no" else set()
        working = counted.working - lost - _list_unjoined(health, counted)
        count = replace(counted, working=working, possible=counted.possible - lost)
        if lost and not (service.with_partners or service.quorum).is_met(count.possible):
            count = replace(count, answer="no")
        members = [_count_member(part, count) for part in service.quorum.parts]
        for voter in service.unknown_voters:
            members.append((voter, "unknown"))
        title = "Ordering" if service.channel else "Consensus"
        role = "orderer" if service.channel else "voter"
        if service.kind == "endorsement":
            role = "endorser"
            title = "Endorsing"
        needed = service.quorum.needed + len(service.unknown_voters)
        if members:
            meter = QuorumMeter(
                title, role, (), tuple(members), needed, count.answer, _list_dependent_members(count, at_risk)
            )
            names = scopes.setdefault(meter, [])
            names += filter(None, [service.contract or service.channel])
    return tuple(meter._replace(scopes=tuple(dict.fromkeys(names))) for meter, names in scopes.items())


def _list_nodes_at_risk(health: Health, nodes: Sequence[MarkedNode], places: Mapping[MapPlace, str]) -> set[LedgerNode]:
    """Return the nodes with a fault of their own or on their path. They may work until their open connections close."""
    closed = list_closed_clusters(places)
    faulty = {node.name for node in nodes if node.is_latent}
    at_risk = {state.node for state in health.nodes if state.cluster in closed or str(state.node) in faulty}
    return at_risk | _list_unreachable(health)


def _list_dependent_members(count: QuorumCount, nodes: set[LedgerNode]) -> frozenset[str]:
    """Return the members that count now, but would not without `nodes`."""
    without_nodes = replace(count, working=count.working - nodes)
    names = set()
    for part in count.service.quorum.parts:
        name, answer = _count_member(part, count)
        if (name, answer) != _count_member(part, without_nodes):
            names.add(name)
    return frozenset(names)


def _list_unreachable(health: Health) -> set[LedgerNode]:
    """Return the nodes that run, but that no new connection reaches."""
    links = health.broken_links
    return {link.state.node for link in links if link.host and not (link.is_unconfirmed or link.may_be_local)}


def _list_unjoined(health: Health, count: QuorumCount) -> set[LedgerNode]:
    """Return the voters that have no leader although the others have one."""
    readings = {state.node: state.find_figures(count.service.channel) for state in health.nodes}
    return {node for node, one in readings.items() if one and one.has_leader is False and count.answer == "yes"}


def _count_member(part: NodeQuorum | LedgerNode, count: QuorumCount) -> tuple[str, Answer]:
    quorum = NodeQuorum(1, (part,))
    organizations = dict.fromkeys(node.organization for node in quorum.list_nodes())
    name = str(part) if isinstance(part, LedgerNode) else "+".join(organizations) or "partner"
    if not quorum.is_met(count.possible):
        return name, "no"
    return name, "yes" if organizations and quorum.is_met(count.working) else "unknown"
