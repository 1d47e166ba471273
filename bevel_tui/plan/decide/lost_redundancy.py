"""Warn about an edit after which a network no longer survives the loss of any one cluster."""

from __future__ import annotations

from bevel_tui.network.fatal_losses import find_critical_clusters
from bevel_tui.plan.decide.proposal import Proposal
from bevel_tui.records.effects import Effect, make_effect
from bevel_tui.records.text.enumerations import join_names


def warn_about_critical_clusters(proposal: Proposal) -> list[Effect]:
    """Return a warning if the running network can lose any cluster, and the edited one cannot."""
    facts = proposal.former_state
    if facts is None or facts.deployed == proposal.network or find_critical_clusters(facts.deployed):
        return []
    critical = find_critical_clusters(proposal.network)
    if not critical:
        return []
    clusters = join_names(critical, "or")
    services = dict.fromkeys(service.name for stopped in critical.values() for service in stopped)
    sentence = f"the network no longer survives the loss of cluster {clusters}, which would stop {join_names(services, most=3)}"
    return [make_effect("cluster-becomes-critical", clusters, sentence, "warning")]
