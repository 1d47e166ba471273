"""Ask for consent to a stop that cannot be undone with the clusters that it uses.

This only concerns the operator's own clusters. What other operators have supplied stays in their imported bundles.
"""

from __future__ import annotations

from collections.abc import Collection, Iterator, Sequence
from dataclasses import replace

from bevel_tui.plan.decide.proposal import PlannedProposal
from bevel_tui.plan.observed.handoff_material import HandoffMaterial
from bevel_tui.plan.observed.observed_state import pair_each
from bevel_tui.plan.observed.operators import find_own_names
from bevel_tui.plan.ownership import facts_of
from bevel_tui.plan.step_queries import select_releases
from bevel_tui.platforms.registry import platform
from bevel_tui.records.effects import Effect, make_effect
from bevel_tui.records.steps import Step

#: the `Effect.code`, and the value for ``--allow-destructive``
NO_RESUME = "no-resume"


def list_irreversible_stops(proposal: PlannedProposal, removed: Sequence[Step]) -> list[Effect]:
    """Return an effect for each unused cluster without which the `removed` releases could not be installed again."""
    record = proposal.last.record
    if proposal.command.purge or record is None:
        return []
    running = proposal.running
    own_names = find_own_names(proposal.network, running)
    absent = [one for one in record.applied.organizations if one.name in own_names]
    absent = [one for one in absent if one.cluster not in running.clusters]
    if not absent:
        return []
    # a resumption without these organizations has fewer handoffs than the last deployment had
    record = replace(record, absent=frozenset(one.name for one in absent))
    planned = proposal.command.planner(record.applied, record.after(record.applied)).steps
    removed_ids = {step.id for step in select_releases(removed)}
    releases = [step for step in planned if step.id in removed_ids]
    material = HandoffMaterial(proposal.network, proposal.former_steps, running)
    reasons = dict(_list_missing_inputs(material, releases, {one.cluster for one in absent}))
    hooks = platform(record.applied.platform.type).history_hooks()
    for jobs in hooks.list_completed_jobs(record, record.applied, list(select_releases(releases))):
        if not jobs.can_wait:
            job = f"{jobs.steps[0].organization}/{jobs.steps[0].release}"
            needed = [one for one in absent if one.name in jobs.organizations]
            reasons |= {one.cluster: f"the Job of {job} needs {one.name}'s nodes" for one in needed}
    joint_change = record.describe_joint_change()
    if joint_change and releases:
        reasons |= {one.cluster: f"all organizations must finish {joint_change} together" for one in absent}
    return [_describe_stop(cluster, reason) for cluster, reason in reasons.items()]


def _list_missing_inputs(
    material: HandoffMaterial, releases: Sequence[Step], unused_clusters: Collection[str]
) -> Iterator[tuple[str, str]]:
    """Yield a cluster and a reason for each input of the releases that only that cluster can supply."""
    for fact in facts_of(releases, unused_clusters):
        yield str(fact.cluster), "they need its address"
    needed_ids = {need for step in releases for need in step.needs}
    handoffs = [step for step in material.list_own_handoffs() if step.id in needed_ids]
    for step, copy in pair_each(material.find, (step for step in handoffs if step.cluster in unused_clusters)):
        if copy is None:
            yield (
                step.cluster,
                f"their clusters have no copy of {step.organization}'s {step.source.kind} {step.source.name}",
            )


def _describe_stop(cluster: str, reason: str) -> Effect:
    sentence = f"the stopped nodes cannot start again without cluster {cluster}, because {reason}"
    effect = make_effect(NO_RESUME, cluster, sentence, "risk", NO_RESUME, result=sentence)
    return replace(effect, cluster=cluster)
