"""Look for the nodes of a network that a removal relies on, in their clusters and by asking them.

The records only say where a node should be. A cluster that is silent, forbidden or replaced shows no volume, and a node
that does not respond shows no block.
"""

from __future__ import annotations

from collections.abc import Iterable
from dataclasses import replace
from typing import NamedTuple

from bevel_tui.kubernetes_objects.volume_marks import is_claim_of
from bevel_tui.network.model import Network
from bevel_tui.plan.decide.proposal import PlannedProposal
from bevel_tui.plan.observed import data_origins
from bevel_tui.plan.observed.node_roles import list_ledger_sets
from bevel_tui.plan.observed.observed_state import ObservedState
from bevel_tui.plan.observed.other_clusters import observe_other_cluster
from bevel_tui.plan.observed.questions import NewestBlocks, NodeReadings
from bevel_tui.platforms.common.organizations import namespace_of
from bevel_tui.records.errors import BevelError
from bevel_tui.records.objects import KubeObject, Workload
from bevel_tui.records.steps import ReleaseStep


class SeenVolume(NamedTuple):
    """What a cluster shows of the volume in which a node stores its blocks."""

    #: False if the volume is missing, incomplete, being deleted, or restored from a backup and not used since
    has_data: bool
    is_running: bool


def observe_cluster(proposal: PlannedProposal, network: Network, cluster: str) -> ObservedState | None:
    """Return an observed state that includes a cluster of the deployed `network`. Raise BevelError if it is silent.

    For a cluster that the run does not change, return None unless it has the recorded UID.
    """
    running = proposal.running
    if cluster in proposal.attendance.lost_clusters:
        return None
    if cluster in running.clusters:
        return running
    if cluster in proposal.attendance.away_clusters:
        return None
    is_listed = any(each.name == cluster for each in proposal.network.clusters)
    namespaces = tuple(namespace_of(network, one) for one in network.organizations if one.cluster == cluster)
    return observe_other_cluster(running, proposal.network if is_listed else network, cluster, namespaces)


def find_volume(proposal: PlannedProposal, network: Network, step: ReleaseStep) -> SeenVolume | None:
    """Return the state of a node's volume, or None if its cluster cannot be read."""
    try:
        running = observe_cluster(proposal, network, step.cluster)
        if running is None:
            return None
        claims = running.namespace(step.cluster, step.namespace).claims
        stateful_sets = running.list(step.cluster, "apps/v1", "StatefulSet", step.namespace)
    except BevelError:
        return None
    names = [ref.name for ref in list_ledger_sets(step)]
    workloads = [workload for workload in map(Workload, stateful_sets) if workload.name in names]
    own = [claim for claim in map(KubeObject, claims) if any(is_claim_of(claim.name, name) for name in names)]
    usable = [one for one in own if data_origins.is_usable(one) and not data_origins.is_unused_copy(one, workloads)]
    return SeenVolume(bool(own) and usable == own, any(workload.ready_replicas for workload in workloads))


def ask_nodes(proposal: PlannedProposal, network: Network, steps: Iterable[ReleaseStep]) -> NodeReadings:
    """Return the newest blocks of those nodes that respond. Nodes in a forgotten cluster are not asked."""
    step_ids = tuple(sorted({step.id for step in steps if step.cluster not in proposal.attendance.lost_clusters}))
    if not step_ids:
        return {}
    plan = replace(proposal.plan, steps=proposal.former_steps or proposal.plan.steps)
    return proposal.running.answer(NewestBlocks(step_ids, network, plan, with_peers=True))
