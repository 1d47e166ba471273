"""What a deployment, a `destroy` or a rollback removes, and what the removal cannot undo.

`destroy` leaves keys and volumes without releases and without an inventory. The facts therefore come from the data itself,
and from the labels and records that stay with it. `loss_gate` judges the effects. A step that they omit gets no permit.
"""

from __future__ import annotations

from collections.abc import Collection, Container, Iterable, Mapping, Sequence
from dataclasses import replace
from functools import partial

from bevel_tui.network.model import Organization
from bevel_tui.plan.decide import gateway_users, network_state
from bevel_tui.plan.decide.destructive_changes import begins_new_ledger, describe_deletions, is_harmless, list_moved
from bevel_tui.plan.decide.proposal import Proposal
from bevel_tui.plan.decide.steps.gitops_releases import ApplyingProgram, applied_by, staying_releases
from bevel_tui.plan.removal_order import cluster_of, is_kept_with_data, removal_order, step_object
from bevel_tui.plan.running.questions import HasDnsRecords
from bevel_tui.plan.running.running import Forbidden, Running, apply_to_each, pair_each, select_each
from bevel_tui.plan.step_queries import find_gateway, list_rendered, locate_release, select_releases
from bevel_tui.platforms.common.organizations import namespace_of
from bevel_tui.records.effects import Effect, make_effect
from bevel_tui.records.labels import is_ours
from bevel_tui.records.objects import KubeObject
from bevel_tui.records.release_revision import Record
from bevel_tui.records.steps import DnsStep, NamespaceStep, ObjectRef, ReleaseStep, Step

#: Helm's records of each release, by `locate_release`
InstalledReleases = Mapping[tuple[str, str, str], tuple[Record, ...]]


def records_id(cluster: str) -> str:
    """Return the id under which the network's records in a cluster stand among the steps of an effect."""
    return f"{cluster}/records"


def list_home_clusters(proposal: Proposal) -> set[str]:
    """Return the clusters that keep the network's records after a complete run. A leaving one may still have a step."""
    return {cluster_of(step) for step in proposal.plan.steps} & {cluster.name for cluster in proposal.network.clusters}


def select_present(proposal: Proposal, steps: Sequence[Step], *, purge: bool) -> tuple[Step, ...]:
    """Return the steps whose objects exist and can be removed."""
    return tuple(select_each(lambda step: _is_present(proposal, step, purge=purge), steps))


def _is_present(proposal: Proposal, step: Step, *, purge: bool) -> bool:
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


def is_removable(proposal: Proposal, step: ReleaseStep, revisions: Sequence[Record]) -> bool:
    """Whether bevel-tui installed the release with these revisions, or manages it after `adopt`."""
    place = locate_release(step)
    former = [other for other in select_releases(proposal.former_steps) if locate_release(other) == place]
    newest = revisions[-1]
    owner = proposal.shared.owner(step, proposal.running.network)
    if step.origin == "ledger":
        return newest.network == owner or any(each.decided is not None for each in (step, *former))
    # another program may have installed a gateway that bevel-tui upgraded later; versions before 0.2 set no label
    is_installed_here = revisions[0].network is not None and not newest.taken_over
    return is_installed_here and newest.network is not None and (newest.network == owner or bool(former))


def list_for_deployment(proposal: Proposal, removed: Sequence[Step]) -> list[Effect]:
    """Return what the removals of a deployment cannot undo. `removed` are the steps of the former plan that exist."""
    moved = list_moved(proposal.effects)
    staying = {organization.name for organization in proposal.network.organizations} - moved
    unshared = [step for step in removed if not proposal.shared.used_by(step)]
    effects = []
    if not begins_new_ledger(proposal.effects):
        effects += describe_deletions([step for step in unshared if not is_harmless(step)], staying)
        for step in unshared:
            if isinstance(step, NamespaceStep):
                effects += _list_kept_data(proposal, step, removed, staying)
    effects += _list_removals(proposal, (*proposal.former_steps, *proposal.plan.steps), removed, removed)
    return [*effects, _describe_records(proposal.running.clusters.keys() - list_home_clusters(proposal))]


def list_for_destroy(proposal: Proposal, present: Sequence[Step]) -> list[Effect]:
    """Return what `destroy` cannot undo. `present` are the steps whose objects exist."""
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


def list_unnamed(proposal: Proposal, present: Sequence[Step]) -> list[Effect]:
    """Return a warning for each organization that `destroy` removes, although only the records name it."""
    named = {None, *(organization.name for organization in proposal.network.organizations)}
    outcome = "is deleted with its data" if proposal.command.purge else "stops"
    return [
        make_effect("organization-unnamed", name, f"{name}, which the preset does not name, {outcome} too", "warning")
        for name in dict.fromkeys(str(step.organization) for step in present if step.organization not in named)
    ]


def list_for_rollback(
    proposal: Proposal, created: Sequence[Step], inherited: Collection[str], founded: Container[str]
) -> list[Effect]:
    """Return the removal of what a run has `created`.

    Earlier data of the `inherited` steps stays, and so do the records in the clusters that were `founded` before the run.
    """
    effects = _list_removals(proposal, proposal.plan.steps, created, created, spared=inherited)
    return [*effects, _describe_records(name for name in proposal.running.clusters if name not in founded)]


def _list_removals(
    proposal: Proposal,
    steps: Sequence[Step],
    removed: Sequence[Step],
    present: Sequence[Step],
    *,
    purge: bool = True,
    spared: Collection[str] = (),
) -> list[Effect]:
    """Return the removal of some of the network's `steps`, with the other networks and routes that need them."""
    effects = [
        Effect(action="remove-shared", steps=(step.id,), owner=proposal.shared.used_by(step) or "") for step in removed
    ]
    deleted = [step for step in removed if (purge or _is_copy(step)) and step.id not in spared]
    effects.append(Effect(action="delete-data", steps=tuple(step.id for step in deleted)))
    unshared = [step for step in present if not proposal.shared.used_by(step)]
    keeps_ledger = (not purge or bool(spared)) and proposal.former_state is not None
    return effects + gateway_users.list_gateway_removals(proposal, steps, unshared, keeps_ledger=keeps_ledger)


def _is_copy(step: Step) -> bool:
    """Whether the next deployment can create the step's object again."""
    return not isinstance(step, ReleaseStep | NamespaceStep) and not is_kept_with_data(step)


def _describe_records(clusters: Iterable[str]) -> Effect:
    return Effect(action="delete-data", steps=tuple(map(records_id, clusters)))


def _list_kept_data(
    proposal: Proposal, namespace: NamespaceStep, removed: Collection[Step], staying: Collection[str]
) -> list[Effect]:
    """Return what the deletion of an organization's namespace takes with it, apart from the data of installed releases."""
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


def _describe_shared_parts(proposal: Proposal, cluster: str, steps: Sequence[Step]) -> Effect | None:
    """Return the removal of what all organizations of a cluster use. None if the removal includes all of them."""
    others = [org for org in proposal.network.organizations if not org.managed and org.cluster == cluster]
    users = tuple(f"organization {org.name}" for org in others if _is_staying(proposal, steps, org))
    if not users:
        return None
    shared_ids = [step.id for step in steps if step.organization is None and cluster_of(step) == cluster]
    subject = f"the network's records and shared releases in cluster {cluster}"
    return Effect(action="remove-shared", subject=subject, steps=(*shared_ids, records_id(cluster)), users=users)


def _is_staying(proposal: Proposal, steps: Sequence[Step], organization: Organization) -> bool:
    """Whether another operator's organization has releases, or data whose records a purge would delete."""
    planned = {step.release for step in select_releases(steps, organization.name)}
    try:
        if not planned.isdisjoint(proposal.namespace_of(organization).releases):
            return True
        return proposal.command.purge and network_state.has_data(proposal.running, steps, organization)
    except Forbidden:  # its namespace is closed to this operator
        return True


def list_installed_releases(running: Running, steps: Iterable[Step]) -> InstalledReleases:
    """Return the records of the releases among `steps` whose clusters are connected."""
    releases = [step for step in select_releases(steps) if step.cluster in running.clusters]
    return {locate_release(step): records for step, records in pair_each(running.revisions, releases)}


def describe_staying_releases(proposal: Proposal, steps: Sequence[Step]) -> tuple[str, ...]:
    """Return sentences about the releases among `steps` that other programs apply or installed. They stay."""
    running = proposal.running
    planned = [step for step in select_releases(steps) if step.cluster in running.clusters]
    foreign_notices = [
        f"Release {step.namespace}/{step.release} in {step.cluster} is kept because another program installed it."
        for step, records in pair_each(running.revisions, planned)
        if records and not is_removable(proposal, step, records)
    ]
    programs = pair_each(lambda step: find_applying_program(running, step, running.revisions(step)), planned)
    applied = [(step, program) for step, program in programs if program is not None]
    return (*staying_releases(applied, purge=proposal.command.purge), *foreign_notices)


def find_applying_program(running: Running, step: ReleaseStep, records: Sequence[Record]) -> ApplyingProgram | None:
    """Return the program that would create a removed release again."""
    if step.origin != "ledger":  # definitions of a gateway can stay after its removal, without a mark of Helm
        return None
    return applied_by(step, partial(running.get, step.cluster), recorded=bool(records))
