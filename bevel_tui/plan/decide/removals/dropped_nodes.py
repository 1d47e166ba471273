"""Find the nodes that a preset drops while they are uninstalled, for example after `destroy`.

Such a node has no release to remove, but its keys and volumes are deleted like those of a running one. It cannot vote
on its own removal from the ledger.
"""

from __future__ import annotations

from collections.abc import Sequence

from bevel_tui.plan.decide.proposal import DraftProposal, PlannedProposal
from bevel_tui.plan.decide.removals.decide_removals import select_present
from bevel_tui.plan.observed.observed_state import ObservedState, select_each
from bevel_tui.plan.step_queries import list_rendered, locate_release, select_releases
from bevel_tui.platforms.common.membership import list_nodes, list_nodes_with_keys
from bevel_tui.platforms.common.permanent_facts import PermanentFacts
from bevel_tui.records.steps import NamespaceStep, ReleaseStep, Step


def find_uninstalled_nodes(
    proposal: DraftProposal, recorded_state: PermanentFacts, former_steps: Sequence[Step]
) -> frozenset[tuple[str, str]]:
    """Return the (organization, release) pairs that the preset drops, and that are known not to be installed."""
    running = proposal.running
    dropped = set(list_nodes_with_keys(recorded_state)) - set(list_nodes(proposal.network))
    own_names = {organization.name for organization in proposal.own_organizations}

    def is_uninstalled(step: ReleaseStep) -> bool:
        if step.cluster in proposal.attendance.lost_clusters:
            return True
        is_own = step.organization in own_names or proposal.attendance.is_leaving(step.organization)
        return is_own and step.cluster in running.clusters and not _has_stateful_set(running, step)

    steps = [step for step in select_releases(former_steps) if (step.organization, step.release) in dropped]
    return frozenset((str(step.organization), step.release) for step in select_each(is_uninstalled, steps))


def select_removed(proposal: PlannedProposal) -> tuple[Step, ...]:
    """Return the removal steps that have anything to remove, including uninstalled nodes that have left data behind."""
    running = proposal.running
    present = select_present(proposal, proposal.removals.steps, purge=True)
    deleted_namespaces = {(step.cluster, step.namespace) for step in present if isinstance(step, NamespaceStep)}
    planned = set(map(locate_release, select_releases(proposal.plan.steps)))

    def has_left_data(step: ReleaseStep) -> bool:
        if step in present or locate_release(step) in planned or (step.cluster, step.namespace) in deleted_namespaces:
            return False
        # a node that another tool manages may have no Helm records either, but it keeps running
        is_uninstalled = running.is_own(step) and not running.revisions(step) and not _has_stateful_set(running, step)
        return is_uninstalled and bool(running.claims_of(step))

    dropped = select_each(has_left_data, select_releases(proposal.removals.steps))
    return tuple(step for step in proposal.removals.steps if step in present or step in dropped)


def _has_stateful_set(running: ObservedState, step: ReleaseStep) -> bool:
    refs = list_rendered(step, "StatefulSet")
    return any(workload.ref in refs for workload in running.namespace(step.cluster, step.namespace).stateful_sets)
