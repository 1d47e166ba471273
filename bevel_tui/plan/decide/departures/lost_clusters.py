"""Replace advice that needs a running node if that node's cluster is lost.

The rules for preset changes see only the records, so they assume that every node can still be started. A cluster is
lost if the user has passed it to ``--forget-cluster``, or if its context now leads to a replacement.
"""

from __future__ import annotations

from collections.abc import Mapping
from dataclasses import replace

from bevel_tui.network.changes.membership import LOST_QUORUM
from bevel_tui.network.model import Organization
from bevel_tui.plan.decide.proposal import PlannedProposal
from bevel_tui.platforms.common.organizations import domain_of, founder
from bevel_tui.platforms.common.permanent_facts import PermanentFacts
from bevel_tui.records.effects import Effect
from bevel_tui.text.enumerations import join_names

#: the `Effect.code` of a refusal whose advice comes from this module
CLUSTER_LOST = "cluster-lost"


def advise_without_lost_nodes(proposal: PlannedProposal) -> tuple[Effect, ...]:
    """Return the proposal's effects, with other advice in the refusals that concern a lost cluster."""
    facts = proposal.former_state
    if facts is None or not any(effect.is_guarded for effect in proposal.effects):
        return proposal.effects
    lost = {one.name: one for one in facts.applied.organizations if _is_lost(proposal, one.cluster)}
    if not lost:
        return proposal.effects
    return tuple(dict.fromkeys(_advise(proposal, facts, lost, effect) for effect in proposal.effects))


def _is_lost(proposal: PlannedProposal, cluster: str) -> bool:
    running = proposal.running
    recorded_uid = running.placement.uids.get(cluster)
    is_replaced = recorded_uid is not None and running.identities.get(cluster, recorded_uid) != recorded_uid
    return is_replaced or cluster in proposal.attendance.lost_clusters


def _advise(
    proposal: PlannedProposal, facts: PermanentFacts, lost: Mapping[str, Organization], effect: Effect
) -> Effect:
    first = founder(facts.founding).name
    if effect.path == "organizations[0].name" and first in lost and not facts.applied.platform.joins_chain:
        return replace(effect, reason=_advise_on_founder(lost[first]))
    moved = [lost[name] for name in _list_moved(proposal, effect) if name in lost and name != first]
    if effect.kind == "never" and moved:
        return replace(effect, code=CLUSTER_LOST, reason=_advise_on_move(facts, moved))
    forgotten = [name for name, one in lost.items() if one.cluster in proposal.attendance.lost_clusters]
    if forgotten and LOST_QUORUM in effect.words:
        advice = (
            f"keep {join_names(forgotten)} in the preset, and restore enough of them from backups into new clusters "
            "(docs/recovery.md#a-cluster-is-lost)"
        )
        return replace(effect, reason=effect.words[LOST_QUORUM] + advice)
    return effect


def _list_moved(proposal: PlannedProposal, effect: Effect) -> list[str]:
    """Return the organizations whose location is set by the field that causes the effect."""
    network = proposal.network
    clusters = {f"clusters[{index}].domain": cluster.name for index, cluster in enumerate(network.clusters)}
    names = []
    for index, organization in enumerate(network.organizations):
        paths = [f"organizations[{index}].{name}" for name in ("cluster", "namespace", "domain")]
        if effect.path in paths or clusters.get(effect.path) == organization.cluster:
            names.append(organization.name)
    return names


def _advise_on_founder(first: Organization) -> str:
    return (
        f"the first organization cannot leave the ledger. To keep the ledger, keep {first.name} and cluster "
        f"{first.cluster} in the preset, and restore its backup into a new cluster. Without a backup, the others can "
        "continue with `deploy --as` (docs/recovery.md#the-first-organization-has-no-backup)"
    )


def _advise_on_move(facts: PermanentFacts, moved: list[Organization]) -> str:
    names = join_names([one.name for one in moved])
    cluster = moved[0].cluster
    domain = domain_of(facts.applied, moved[0])
    place = f"cluster {cluster}" + (f" and the domain {domain}" if domain else "")
    return (
        f"the ledger knows {names} by the location in the lost cluster. To keep the keys, keep {place} in the preset, "
        f"restore the backup into the new cluster, and point the DNS records there. To start with new keys, remove "
        f"{names} and {cluster} from the preset, and deploy with --forget-cluster {cluster}. The same edit can add an "
        "organization and a cluster with other names"
    )
