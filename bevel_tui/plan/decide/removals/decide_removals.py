"""Determine what a deployment, a `destroy` or a rollback removes, and which removals are irreversible.

`destroy` deletes the releases and the inventory, but leaves the keys and volumes. This module therefore looks at the
data itself, and at the labels and records that are retained with it. `loss_gate` evaluates the resulting effects, and
only permits the removal of steps that appear in one of them.
"""

from __future__ import annotations

from collections.abc import Collection, Container, Iterable, Mapping, Sequence
from dataclasses import replace
from functools import partial

from bevel_tui.network.model import Organization
from bevel_tui.plan.decide import network_state
from bevel_tui.plan.decide.gate.destructive_changes import (
    describe_deletions,
    is_harmless,
    list_moved,
    starts_new_ledger,
)
from bevel_tui.plan.decide.gateways import gateway_users
from bevel_tui.plan.decide.proposal import PlannedProposal
from bevel_tui.plan.decide.steps.gitops_releases import ManagingTool, applied_by, describe_gitops_releases
from bevel_tui.plan.observed.observed_state import Forbidden, ObservedState, apply_to_each, pair_each, select_each
from bevel_tui.plan.observed.questions import HasDnsRecords
from bevel_tui.plan.removal_order import cluster_of, is_kept_with_data, removal_order, step_object
from bevel_tui.plan.step_queries import find_gateway, list_rendered, locate_release, select_releases
from bevel_tui.platforms.common.organizations import namespace_of
from bevel_tui.records.effects import Effect, make_effect
from bevel_tui.records.labels import is_ours
from bevel_tui.records.objects import KubeObject
from bevel_tui.records.release_revision import Record
from bevel_tui.records.steps import DnsStep, NamespaceStep, ObjectRef, ReleaseStep, Step

#: the Helm records of each release, keyed by `locate_release`
InstalledReleases = Mapping[tuple[str, str, str], tuple[Record, ...]]


def records_id(cluster: str) -> str:
    """Return the pseudo step ID that stands for a cluster's network records in `Effect.steps`."""
    return f"{cluster}/records"


def list_home_clusters(proposal: PlannedProposal) -> set[str]:
    """Return the clusters that hold the network's records after a complete run.

    A cluster that is leaving the network is excluded, even if it still has a step.
    """
    return {cluster_of(step) for step in proposal.plan.steps} & {cluster.name for cluster in proposal.network.clusters}


def select_present(proposal: PlannedProposal, steps: Sequence[Step], *, purge: bool) -> tuple[Step, ...]:
    """Return the steps whose objects exist and can be removed."""
    return tuple(select_each(lambda step: _is_present(proposal, step, purge=purge), steps))


def _is_present(proposal: PlannedProposal, step: Step, *, purge: bool) -> bool:
    running = proposal.running
    cluster = cluster_of(step)
    if cluster not in running.clusters:
        return False
    if isinstance(step, ReleaseStep):
        revisions = running.revisions(step)
        return bool(revisions) and is_removable(proposal, step, revisions)
    if isinstance(step, DnsStep):
        return running.answer(HasDnsRecords(step.id, step, find_gateway(proposal.all_steps, cluster), proposal.network))
    if not purge and (isinstance(step, NamespaceStep) or is_kept_with_data(step)):
        return False
    ref = ObjectRef("v1", "Namespace", str(step.namespace)) if isinstance(step, NamespaceStep) else step_object(step)
    obj = running.get(cluster, ref) if ref is not None else None
    return obj is not None and is_ours(obj, running.network)


def is_removable(proposal: PlannedProposal, step: ReleaseStep, revisions: Sequence[Record]) -> bool:
    """Return whether bevel-tui may remove the release, because it either installed or adopted it."""
    place = locate_release(step)
    previous = [other for other in select_releases(proposal.former_steps) if locate_release(other) == place]
    newest = revisions[-1]
    owner = proposal.shared.owner(step, proposal.running.network)
    if step.origin == "ledger":
        return newest.network == owner or any(each.decided is not None for each in (step, *previous))
    # another tool may have installed a gateway that bevel-tui later upgraded; versions before 0.2 set no label
    is_installed_here = revisions[0].network is not None and not newest.taken_over
    return is_installed_here and newest.network is not None and (newest.network == owner or bool(previous))


def list_for_deployment(proposal: PlannedProposal, removed: Sequence[Step]) -> list[Effect]:
    """Return the irreversible effects of a deployment's removals.

    `removed` holds the steps of the previous plan whose objects still exist.
    """
    moved = list_moved(proposal.effects)
    staying = {organization.name for organization in proposal.network.organizations} - moved
    unshared = [step for step in removed if not proposal.shared.used_by(step)]
    effects = []
    if not starts_new_ledger(proposal.effects):
        effects += describe_deletions([step for step in unshared if not is_harmless(step)], staying, removed)
        for step in unshared:
            if isinstance(step, NamespaceStep):
                effects += _list_retained_data(proposal, step, removed, staying)
    spared = [] if starts_new_ledger(proposal.effects) else [step.id for step in removed if _is_spared(step, staying)]
    steps = (*proposal.former_steps, *proposal.plan.steps)
    effects += _list_removals(proposal, steps, removed, removed, spared=spared)
    return [*effects, _describe_records(proposal.running.clusters.keys() - list_home_clusters(proposal))]


def _is_spared(step: Step, staying: Collection[str]) -> bool:
    """Return whether a removed release leaves its public objects behind, such as the block 0 of a retired channel."""
    is_public = isinstance(step, ReleaseStep) and is_harmless(step) and any(product.keep for product in step.produces)
    return is_public and step.organization in staying


def list_for_destroy(proposal: PlannedProposal, present: Sequence[Step]) -> list[Effect]:
    """Return the irreversible effects of `destroy`. `present` holds the steps whose objects exist."""
    steps = proposal.all_steps
    clusters = proposal.running.clusters
    purge = proposal.command.purge
    shared_parts = apply_to_each(lambda cluster: _describe_shared_parts(proposal, cluster, steps), clusters)
    effects = [effect for effect in shared_parts if effect is not None]
    unshared = [step for step in present if not any(step.id in effect.steps for effect in effects)]
    effects += _list_removals(proposal, steps, removal_order(steps), unshared, purge=purge)
    for organization in proposal.own_organizations if purge else ():
        effects.append(
            Effect(
                action="delete-data",
                subject=f"{organization.cluster}/{namespace_of(proposal.network, organization)}",
                steps=tuple(step.id for step in steps if step.organization == organization.name),
                owner=network_state.find_other_owner(proposal, organization),
            )
        )
    return [*effects, _describe_records(clusters if purge else ())]


def warn_about_unlisted_organizations(proposal: PlannedProposal, present: Sequence[Step]) -> list[Effect]:
    """Return a warning for each organization that `destroy` removes even though it is not in the preset."""
    named = {None, *(organization.name for organization in proposal.network.organizations)}
    outcome = "deleted with its data" if proposal.command.purge else "stopped"
    return [
        make_effect(
            "organization-unnamed",
            name,
            f"{name} is not in the preset, but is also {outcome}",
            "warning",
            result=f"{name} is not in the preset, but was also {outcome}",
        )
        for name in dict.fromkeys(str(step.organization) for step in present if step.organization not in named)
    ]


def list_for_rollback(
    proposal: PlannedProposal, created: Sequence[Step], inherited: Collection[str], founded: Container[str]
) -> list[Effect]:
    """Return the effects of rolling back a run by removing the steps that it `created`.

    The existing data of the steps in `inherited` is kept. So are the records in the `founded` clusters, which had them
    before the run.
    """
    effects = _list_removals(
        proposal, proposal.plan.steps, created, created, spared=inherited, keeps_data=bool(inherited)
    )
    return [*effects, _describe_records(name for name in proposal.running.clusters if name not in founded)]


def _list_removals(
    proposal: PlannedProposal,
    steps: Sequence[Step],
    removed: Sequence[Step],
    present: Sequence[Step],
    *,
    purge: bool = True,
    spared: Collection[str] = (),
    keeps_data: bool = False,
) -> list[Effect]:
    """Return the effects of removing the steps in `removed`, out of all the network's `steps`.

    The effects include any other networks and routes that still need the removed objects.
    """
    effects = [
        Effect(action="remove-shared", steps=(step.id,), owner=proposal.shared.used_by(step) or "") for step in removed
    ]
    deleted = [step for step in removed if (purge or _can_be_recreated(step)) and step.id not in spared]
    effects.append(Effect(action="delete-data", steps=tuple(step.id for step in deleted)))
    unshared = [step for step in present if not proposal.shared.used_by(step)]
    keeps_ledger = (keeps_data or not purge) and proposal.former_state is not None
    return effects + gateway_users.list_gateway_removals(proposal, steps, unshared, keeps_ledger=keeps_ledger)


def _can_be_recreated(step: Step) -> bool:
    """Return whether the next deployment can recreate the step's object."""
    return not isinstance(step, ReleaseStep | NamespaceStep) and not is_kept_with_data(step)


def _describe_records(clusters: Iterable[str]) -> Effect:
    return Effect(action="delete-data", steps=tuple(map(records_id, clusters)))


def _list_retained_data(
    proposal: PlannedProposal, namespace: NamespaceStep, removed: Collection[Step], staying: Collection[str]
) -> list[Effect]:
    """Return effects for the data that is deleted along with an organization's namespace.

    The data of installed releases is not included.
    """
    if namespace.organization is None:
        return []
    running = proposal.running
    place = (namespace.cluster, namespace.namespace)
    inside = [step for step in select_releases(proposal.removals.steps) if (step.cluster, step.namespace) == place]
    other_claims = {claim.ref for claim in map(KubeObject, running.namespace(*place).claims)}
    for step in inside:
        other_claims -= {*running.claims_of(step), *list_rendered(step)}
    holders: list[Step] = select_each(running.has_data, (step for step in inside if step not in removed))
    if other_claims:
        holders.append(namespace)
    return [replace(each, steps=(namespace.id,)) for each in describe_deletions(holders, staying)]


def _describe_shared_parts(proposal: PlannedProposal, cluster: str, steps: Sequence[Step]) -> Effect | None:
    """Return the effect of removing the releases and records that a cluster's organizations share.

    Return None if no organization remains in the cluster.
    """
    others = [org for org in proposal.network.organizations if not org.managed and org.cluster == cluster]
    users = tuple(f"organization {org.name}" for org in others if _is_staying(proposal, steps, org))
    if not users:
        return None
    shared_ids = [step.id for step in steps if step.organization is None and cluster_of(step) == cluster]
    subject = f"the network's records and shared releases in cluster {cluster}"
    return Effect(action="remove-shared", subject=subject, steps=(*shared_ids, records_id(cluster)), users=users)


def _is_staying(proposal: PlannedProposal, steps: Sequence[Step], organization: Organization) -> bool:
    """Return whether another operator's organization remains in the cluster after the removal.

    It does if it has installed releases. For a purge, it also does if it only has data, because the purge would delete
    the records for that data.
    """
    planned = {step.release for step in select_releases(steps, organization.name)}
    try:
        if not planned.isdisjoint(proposal.namespace_of(organization).releases):
            return True
        return proposal.command.purge and network_state.has_data(proposal.running, steps, organization)
    except Forbidden:  # this operator may not read its namespace
        return True


def list_installed_releases(running: ObservedState, steps: Iterable[Step]) -> InstalledReleases:
    """Return the Helm records of the releases among `steps` that are in connected clusters."""
    releases = [step for step in select_releases(steps) if step.cluster in running.clusters]
    return {locate_release(step): records for step, records in pair_each(running.revisions, releases)}


def describe_staying_releases(proposal: PlannedProposal, steps: Sequence[Step]) -> tuple[str, ...]:
    """Return messages about the releases among `steps` that are kept because another tool installed or manages them."""
    running = proposal.running
    planned = [step for step in select_releases(steps) if step.cluster in running.clusters]
    foreign_notices = [
        f"Release {step.namespace}/{step.release} in {step.cluster} is kept because another tool installed it."
        for step, records in pair_each(running.revisions, planned)
        if records and not is_removable(proposal, step, records)
    ]
    programs = pair_each(lambda step: find_managing_tool(running, step, running.revisions(step)), planned)
    applied = [(step, program) for step, program in programs if program is not None]
    return (*describe_gitops_releases(applied, purge=proposal.command.purge), *foreign_notices)


def find_managing_tool(running: ObservedState, step: ReleaseStep, records: Sequence[Record]) -> ManagingTool | None:
    """Return the tool that would recreate the release after its removal, if there is one."""
    if step.origin != "ledger":  # a gateway's CRDs can remain after its removal, without any Helm metadata
        return None
    return applied_by(step, partial(running.get, step.cluster), recorded=bool(records))
