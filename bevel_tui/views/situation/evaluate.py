"""Build each network's `Situation` from a snapshot, its diagnosis and the previous situation. Everything here is pure."""

from __future__ import annotations

from collections.abc import Mapping
from dataclasses import replace

from bevel_tui.diagnosis.recovery import follow_recovery
from bevel_tui.diagnosis.relations.network_presence import is_run_active
from bevel_tui.diagnosis.rules.outages import OUTAGE
from bevel_tui.records.findings import Diagnosis
from bevel_tui.records.snapshot import Snapshot
from bevel_tui.views.network_state import evaluate_networks
from bevel_tui.views.situation.causes import mark_causes
from bevel_tui.views.situation.chains import list_chains
from bevel_tui.views.situation.meters import list_meters
from bevel_tui.views.situation.model import CausalChain, ChainLink, PastIncident, Situation
from bevel_tui.views.situation.node_marks import mark_nodes
from bevel_tui.views.situation.periods import add_periods
from bevel_tui.views.situation.place_marks import mark_links, mark_places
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
    diagnosis = recovery.diagnosis
    causes = list(mark_causes(snapshot, diagnosis, network, state))
    nodes = tuple(mark_nodes(snapshot, diagnosis, network, causes))
    places = mark_places(snapshot, causes, nodes)
    situation = Situation(
        network.name,
        state,
        snapshot.taken,
        last_incident=previous.last_incident if previous else None,
        is_changing=is_changing,
        recovery=recovery,
        clients={name: one.answer for name, one in health.organizations.items()},
        quorums=list_meters(health, nodes, places),
        nodes=nodes,
        places=places,
        links=mark_links(snapshot, health, causes, places),
    )
    situation = add_periods(situation, previous, snapshot, network)
    chains = list_chains(snapshot, diagnosis, health, situation, causes)
    situation = replace(situation, chains=tuple(_date_links(chain, situation, previous) for chain in chains))
    return replace(situation, last_incident=_summarize_incident(situation, previous))


def _summarize_incident(current: Situation, previous: Situation | None) -> PastIncident | None:
    earlier = previous.last_incident if previous else None
    onset = current.onset or (previous.onset if previous else None)
    if onset is None:
        return earlier
    # The first cause is kept, because a recovery has passing findings of its own.
    causes = [earlier.cause] if earlier and earlier.onset == onset and earlier.cause else []
    causes += (chain.links[0].text for chain in current.causes if chain.roots and chain.roots[0].code != OUTAGE)
    return PastIncident(onset, current.taken, next(iter(causes), ""))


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
