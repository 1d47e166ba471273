"""Build each network's `Situation` from a snapshot, its diagnosis and the previous situation. Everything here is pure."""

from __future__ import annotations

from collections.abc import Mapping, Sequence
from dataclasses import replace

from bevel_tui.diagnosis.explanation.explain import explain_diagnosis
from bevel_tui.diagnosis.health.model import Answer, Health, QuorumCount
from bevel_tui.diagnosis.recovery import follow_recovery
from bevel_tui.diagnosis.relations.network_presence import is_run_active
from bevel_tui.diagnosis.rules.outages import OUTAGE
from bevel_tui.platforms.common.quorums import LedgerNode, NodeQuorum, Service
from bevel_tui.records.findings import Diagnosis
from bevel_tui.records.snapshot import Snapshot
from bevel_tui.views.network_state import evaluate_networks
from bevel_tui.views.situation.chains import list_chains
from bevel_tui.views.situation.link_marks import find_closed_clusters, mark_links
from bevel_tui.views.situation.model import (
    CausalChain,
    ChainLink,
    MarkedNode,
    PastIncident,
    QuorumMeter,
    Situation,
)
from bevel_tui.views.situation.node_marks import mark_nodes
from bevel_tui.views.situation.periods import add_periods
from bevel_tui.views.snapshots.one_network import select_network


def evaluate_situations(
    snapshot: Snapshot,
    diagnosis: Diagnosis,
    previous: Mapping[str, Situation] | None = None,
    *,
    is_asking: bool = False,
) -> dict[str, Situation]:
    """Return the situation of each network, by name. For `is_asking`, see `evaluate_networks`."""
    situations = {}
    for network in snapshot.networks:
        selection = select_network(snapshot, diagnosis, network.name)
        situations[network.name] = _evaluate(*selection, (previous or {}).get(network.name), is_asking=is_asking)
    return situations


def _evaluate(snapshot: Snapshot, diagnosis: Diagnosis, previous: Situation | None, *, is_asking: bool) -> Situation:
    network = snapshot.networks[0]
    is_changing = is_run_active(snapshot, network.name)
    recovery = follow_recovery(snapshot, diagnosis, previous.recovery if previous else None)
    health = recovery.health
    seen = [network.name] if previous and previous.state.name != "absent" else []
    state = evaluate_networks(snapshot, diagnosis, is_asking=is_asking, seen=seen)[network.name]
    if state.name == "running" and recovery.unconfirmed:
        state = replace(state, name="degraded", sentence=f"{state.sentence}, but {recovery.unconfirmed}")
    explanation = explain_diagnosis(snapshot, recovery.diagnosis, is_unfinished=state.is_unfinished)
    causes = explanation.list_places()
    nodes = tuple(mark_nodes(snapshot, explanation.diagnosis, network, causes))
    closed = find_closed_clusters(causes, nodes)
    situation = Situation(
        network.name,
        state,
        snapshot.taken,
        last_incident=previous.last_incident if previous else None,
        is_changing=is_changing,
        recovery=recovery,
        clients={name: one.answer for name, one in health.organizations.items()},
        quorums=list_meters(health, nodes, closed),
        explanation=explanation,
        nodes=nodes,
        closed_clusters=closed,
        links=mark_links(snapshot, health, causes, closed),
    )
    situation = add_periods(situation, previous, snapshot, network)
    chains = list_chains(snapshot, health, situation)
    situation = replace(situation, chains=tuple(_date_links(chain, situation, previous) for chain in chains))
    return replace(situation, last_incident=_summarize_incident(situation, previous))


def _summarize_incident(current: Situation, previous: Situation | None) -> PastIncident | None:
    earlier = previous.last_incident if previous else None
    onset = current.onset or (previous.onset if previous else None)
    if onset is None:
        return earlier
    # The first cause is kept, because a recovery has passing findings of its own.
    causes = [earlier.cause] if earlier and earlier.onset == onset and earlier.cause else []
    chains = tuple(chain for chain in current.causes if chain.roots and chain.roots[0].code != OUTAGE)
    causes += (chain.links[0].text for chain in chains)
    known = earlier.chains if earlier and earlier.onset == onset else ()
    has_known_cause = not _list_places(known).isdisjoint(_list_places(chains))
    has_grown = len(chains) > len(known) and has_known_cause and not current.is_changing
    return PastIncident(onset, current.taken, next(iter(causes), ""), chains if has_grown or not known else known)


def _list_places(chains: tuple[CausalChain, ...]) -> set[str]:
    """Return where the causes lie. A chain's key would not do, because it changes when a deeper cause is found."""
    return {chain.cause.place for chain in chains if chain.cause}


def _date_links(chain: CausalChain, current: Situation, previous: Situation | None) -> CausalChain:
    """Give the links that appeared at the start of an observed incident that time, and keep the times that links already have.

    A cause is often diagnosed after its effect. That is not when it happened, so it then gets no time.
    """
    known: dict[str, float | None] = {}
    for earlier in previous.chains if previous else ():
        if earlier.key == chain.key:
            known = {link.key: link.time for link in earlier.links}
    is_observed = current.onset is not None and current.onset.is_exact and bool(chain.roots)
    links: list[ChainLink] = []
    latest = current.taken
    is_first_cause = current.last_incident is None or current.last_incident.onset != current.onset
    for link in reversed(chain.links):
        time = link.time
        if time is None and link.state not in ("ok", "unknown"):
            time = known.get(link.key, current.taken if is_observed and is_first_cause else None)
            time = time if time is not None and time <= latest else None
        latest = min(latest, time or latest)
        links.insert(0, replace(link, time=time))
    return replace(chain, links=tuple(links))


def list_meters(health: Health, nodes: Sequence[MarkedNode], closed: frozenset[str]) -> tuple[QuorumMeter, ...]:
    """Return a meter for each quorum. Channels and contracts with the same count share one."""
    scopes: dict[QuorumMeter, list[Service]] = {}
    at_risk = _list_nodes_at_risk(health, nodes, closed)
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


def _list_nodes_at_risk(health: Health, nodes: Sequence[MarkedNode], closed: frozenset[str]) -> set[LedgerNode]:
    """Return the nodes with a fault of their own or on their path. They may work until their open connections close."""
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
