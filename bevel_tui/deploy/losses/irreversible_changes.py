"""The irreversible changes of a deployment or a removal, with the facts that the clusters hold now. Only reads.

`destroy` leaves keys and volumes without releases and without an inventory. The facts therefore come from the data itself,
and from the labels and records that stay with it. `loss_gate` judges the list. A step that the list omits gets no permit.
"""

from __future__ import annotations

from collections.abc import Collection, Iterable, Sequence
from dataclasses import replace

from bevel_tui.clusters.connect_clusters import cluster_error
from bevel_tui.clusters.read_revisions import release_records
from bevel_tui.clusters.state.removal_order import cluster_of, is_kept_with_data
from bevel_tui.clusters.volume_claims import claims_of, has_existing_data
from bevel_tui.deploy.decide import destructive_changes
from bevel_tui.deploy.decide.irreversible_change import IrreversibleChange
from bevel_tui.deploy.losses import gateway_users, network_state
from bevel_tui.deploy.run.network_records import records_id
from bevel_tui.deploy.run.run_lifecycle import Run
from bevel_tui.kube.client import ApiError, ref_of
from bevel_tui.kube.guarded_client import is_irreplaceable
from bevel_tui.network.model import Organization
from bevel_tui.platforms.common.organizations import namespace_of
from bevel_tui.records.objects import Object, get_name
from bevel_tui.records.steps import NamespaceStep, ReleaseStep, Step


async def list_for_deployment(run: Run, removed: Sequence[Step]) -> list[IrreversibleChange]:
    """Return what a deployment cannot undo. `removed` are the steps of the former plan that exist. Raises BevelError."""
    effects = run.history.effects
    moved = {effect.name for effect in effects if effect.kind == "move"}
    staying = {organization.name for organization in run.network.organizations} - moved
    changes = await network_state.list_changes(run)
    changes.append(IrreversibleChange(kind="use-data", steps=tuple(step.id for step in run.plan.steps)))
    unshared = [step for step in removed if not run.shared.used_by(step)]
    changes += destructive_changes.list_preset_changes(effects, unshared, staying)
    # an organization that leaves may have a last step in a cluster that the preset has dropped
    used_clusters = {cluster_of(step) for step in run.plan.steps} & {cluster.name for cluster in run.network.clusters}
    left_clusters = run.clusters.keys() - used_clusters
    try:
        for step in unshared:
            if isinstance(step, NamespaceStep) and not destructive_changes.begins_new_ledger(effects):
                changes += await _list_kept_data(run, step, removed, staying)
        changes += await _list_removals(run, (*run.history.former_steps, *run.plan.steps), removed, removed)
    except ApiError as error:
        raise cluster_error(None, error) from None
    return [*changes, _describe_records(left_clusters)]


async def list_for_removal(
    run: Run, steps: Sequence[Step], order: Sequence[Step], present: Sequence[Step]
) -> list[IrreversibleChange]:
    """Return what `destroy` cannot undo. It removes `order` of the network's `steps`; those in `present` exist. Raises BevelError."""
    purge = run.options.purge_data
    try:
        changes = [change for cluster in run.clusters if (change := await _describe_shared_parts(run, cluster, steps))]
        unshared = [step for step in present if not any(step.id in change.steps for change in changes)]
        changes += await _list_removals(run, steps, order, unshared, purge=purge)
        for organization in network_state.list_own_organizations(run) if purge else ():
            changes.append(
                IrreversibleChange(
                    kind="delete-data",
                    subject=f"{organization.cluster}/{namespace_of(run.network, organization)}",
                    steps=tuple(step.id for step in steps if step.organization == organization.name),
                    owner=await network_state.find_other_owner(run, organization),
                )
            )
    except ApiError as error:
        raise cluster_error(None, error) from None
    return [*changes, _describe_records(run.clusters if purge else ())]


async def list_for_rollback(run: Run, created: Sequence[Step], inherited: Collection[str]) -> list[IrreversibleChange]:
    """Return the removal of what a run has `created`. Earlier data of the `inherited` steps stays. Raises ApiError."""
    changes = await _list_removals(run, run.plan.steps, created, created, spared=inherited)
    stored = run.history.config_maps
    return [
        *changes,
        _describe_records(name for name in run.clusters if name not in stored or not stored[name].founding),
    ]


def describe_helm_rollback(release: str, present: Iterable[Object], earlier: Iterable[Object]) -> IrreversibleChange:
    """Return Helm's rollback of a release, whose only step is its name. The objects are those of the two revisions."""
    kept_data = {ref_of(obj): obj.get("data") for obj in earlier if is_irreplaceable(obj)}
    lost_objects = [
        f"{obj['kind']} {get_name(obj)}"
        for obj in present
        if is_irreplaceable(obj) and (ref_of(obj) not in kept_data or kept_data[ref_of(obj)] != obj.get("data"))
    ]
    return IrreversibleChange(
        kind="roll-back", subject=f"release {release}", steps=(release,), users=tuple(lost_objects)
    )


async def _list_removals(
    run: Run,
    steps: Sequence[Step],
    removed: Sequence[Step],
    present: Sequence[Step],
    *,
    purge: bool = True,
    spared: Collection[str] = (),
) -> list[IrreversibleChange]:
    """Return the removal of some of the network's `steps`, with the other networks and routes that need them."""
    changes = [
        IrreversibleChange(kind="remove-shared", steps=(step.id,), owner=run.shared.used_by(step) or "")
        for step in removed
    ]
    copies = [
        step for step in removed if not isinstance(step, ReleaseStep | NamespaceStep) and not is_kept_with_data(step)
    ]
    deleted = [step for step in (removed if purge else copies) if step.id not in spared]
    changes.append(IrreversibleChange(kind="delete-data", steps=tuple(step.id for step in deleted)))
    unshared = [step for step in present if not run.shared.used_by(step)]
    keeps_ledger = (not purge or bool(spared)) and run.history.former_state is not None
    return changes + await gateway_users.list_gateway_removals(run, steps, unshared, keeps_ledger=keeps_ledger)


def _describe_records(clusters: Iterable[str]) -> IrreversibleChange:
    return IrreversibleChange(kind="delete-data", steps=tuple(map(records_id, clusters)))


async def _list_kept_data(
    run: Run, namespace: NamespaceStep, removed: Collection[Step], staying: Collection[str]
) -> list[IrreversibleChange]:
    """Return what the deletion of an organization's namespace takes with it, apart from the data of installed releases."""
    if namespace.organization is None:
        return []
    client = run.clusters[namespace.cluster].client
    other_claims = {ref_of(claim) for claim in await client.list("v1", "PersistentVolumeClaim", namespace.namespace)}
    holders: list[Step] = []
    for step in run.history.removals.steps:
        if isinstance(step, ReleaseStep) and (step.cluster, step.namespace) == (namespace.cluster, namespace.namespace):
            other_claims -= {*await claims_of(client, step), *(item.ref for item in step.expects)}
            if step not in removed and await has_existing_data(client, step):
                holders.append(step)
    if other_claims:
        holders.append(namespace)
    return [replace(destructive_changes.describe_deletion(step, staying), steps=(namespace.id,)) for step in holders]


async def _describe_shared_parts(run: Run, cluster: str, steps: Sequence[Step]) -> IrreversibleChange | None:
    """Return the removal of what all organizations of a cluster use. None if the removal includes all of them."""
    others = [each for each in run.network.organizations if not each.managed and each.cluster == cluster]
    users = [f"organization {each.name}" for each in others if await _is_staying(run, steps, each)]
    if not users:
        return None
    shared_ids = [step.id for step in steps if step.organization is None and cluster_of(step) == cluster]
    return IrreversibleChange(
        kind="remove-shared",
        subject=f"the network's records and shared releases in cluster {cluster}",
        steps=(*shared_ids, records_id(cluster)),
        users=tuple(users),
    )


async def _is_staying(run: Run, steps: Iterable[Step], organization: Organization) -> bool:
    """Whether another operator's organization has releases, or data whose records a purge would delete."""
    try:
        installed = await release_records(
            run.clusters[organization.cluster].client, namespace_of(run.network, organization)
        )
        releases = {
            step.release for step in steps if isinstance(step, ReleaseStep) and step.organization == organization.name
        }
        return not releases.isdisjoint(installed) or (
            run.options.purge_data and await network_state.has_data(run, steps, organization)
        )
    except ApiError as error:
        if error.status == 403:  # its namespace is closed to this operator
            return True
        raise
