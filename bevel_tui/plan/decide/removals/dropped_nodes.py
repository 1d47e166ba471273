"""Find the nodes that a preset drops while they are uninstalled, for example after `destroy`.

Such a node has no release to remove, so the deployment deletes nothing and needs no consent. Its data stays behind, and
later plans no longer know the node. It also cannot vote on its own removal from the ledger.
"""

from __future__ import annotations

from collections.abc import Sequence

from bevel_tui.plan.decide.proposal import DraftProposal, PlannedProposal
from bevel_tui.plan.observed.observed_state import ObservedState, pair_each, select_each
from bevel_tui.plan.step_queries import list_rendered, locate_release, select_releases
from bevel_tui.platforms.common.membership import list_nodes, list_nodes_with_keys
from bevel_tui.platforms.common.permanent_facts import PermanentFacts
from bevel_tui.records.effects import Effect, make_effect
from bevel_tui.records.steps import NamespaceStep, ReleaseStep, Step
from bevel_tui.text.enumerations import join_names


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


def warn_about_dropped_nodes(proposal: PlannedProposal, removed: Sequence[Step]) -> list[Effect]:
    """Return a warning for each dropped node whose volumes remain. `removed` holds the steps that the run removes."""
    running = proposal.running
    handled = set(map(locate_release, select_releases((*proposal.plan.steps, *removed))))
    deleted_namespaces = {(step.cluster, step.namespace) for step in removed if isinstance(step, NamespaceStep)}
    dropped = []
    for step in select_releases(proposal.removals.steps):
        if locate_release(step) in handled or (step.cluster, step.namespace) in deleted_namespaces:
            continue
        if step.cluster in running.clusters:
            dropped.append(step)
    effects = []
    for step, claim_names in pair_each(lambda step: _list_unused_claims(running, step), dropped):
        if claim_names:
            node = f"{step.organization}/{step.release}"
            sentence = (
                f"{node} is no longer in the preset, so it stays stopped; its keys and volumes "
                f"({join_names(claim_names)}) remain in {step.cluster}/{step.namespace}"
            )
            effects.append(make_effect("node-dropped", node, sentence, "warning"))
    return effects


def _list_unused_claims(running: ObservedState, step: ReleaseStep) -> list[str]:
    # a node that Flux or Argo CD manages is not removed either, but it keeps running
    if _has_stateful_set(running, step):
        return []
    return [claim.name for claim in running.claims_of(step)]


def _has_stateful_set(running: ObservedState, step: ReleaseStep) -> bool:
    refs = list_rendered(step, "StatefulSet")
    return any(workload.ref in refs for workload in running.namespace(step.cluster, step.namespace).stateful_sets)
