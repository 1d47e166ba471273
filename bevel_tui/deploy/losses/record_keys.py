"""Which organizations have keys, and which keys: the part of the founding record that comes from the clusters' content."""

from __future__ import annotations

import contextlib
from dataclasses import replace

from bevel_tui.clusters.connect_clusters import cluster_error
from bevel_tui.clusters.gather import gather_all
from bevel_tui.clusters.labels import is_ours
from bevel_tui.clusters.state import fingerprints, recorded_state
from bevel_tui.clusters.volume_claims import claims_of
from bevel_tui.deploy.losses.lost_organization_keys import has_keys
from bevel_tui.deploy.losses.network_state import list_own_organizations
from bevel_tui.deploy.run.network_records import list_home_clusters
from bevel_tui.deploy.run.run_lifecycle import Run
from bevel_tui.deploy.running import stages
from bevel_tui.kube.client import ApiError, ref_of
from bevel_tui.network.model import Organization
from bevel_tui.platforms.common.organizations import founder, namespace_of
from bevel_tui.platforms.registry import platform
from bevel_tui.records.errors import BevelError
from bevel_tui.records.objects import WITHOUT_HELM_RECORDS, get_name
from bevel_tui.records.steps import ObjectRef, ReleaseStep


async def read_before_changes(run: Run, *, is_changing: bool) -> None:
    """Put the present keys into the state that the run records. Raises BevelError.

    An organization that may get new keys has no fingerprint until the run has ended, so that the next run can continue.
    """
    if not is_changing:
        await _read_created(run)
    await _read_fingerprints(run)
    changing_names = {step.organization for step in run.history.removals.early}
    changing_names |= {loss.organization for loss in run.history.losses}
    run.history.fingerprints = {
        name: keys for name, keys in run.history.fingerprints.items() if name not in changing_names
    }


async def write_after_changes(run: Run, *, is_complete: bool) -> None:
    """Record what has happened, the organizations that have their keys now, and their fingerprints if all steps are complete.

    Errors are ignored: the next run records the same.
    """
    history = run.history
    former = (history.new_state, history.fingerprints)
    with contextlib.suppress(ApiError, BevelError):
        await _read_created(run)
        await stages.end_changes(run, is_complete=is_complete)
        if is_complete:
            await _read_fingerprints(run)
            await gather_all(_mark_data(run, organization) for organization in list_own_organizations(run))
    if history.new_state is None or (history.new_state, history.fingerprints) == former:
        return
    # A run that changes the founding record holds all Leases, so any one of them excludes it.
    names = list_home_clusters(run) & set(run.clusters) if is_complete else set(run.leases)
    document = recorded_state.document(
        history.new_state, run.plan.network_name, history.fingerprints, history.cluster_uids
    )
    with contextlib.suppress(ApiError, BevelError):
        await gather_all(recorded_state.write_config_map(run.clusters[name].client, document) for name in names)


async def _mark_data(run: Run, organization: Organization) -> None:
    """Annotate an organization's keys and claims, and its namespace if bevel-tui created it. No pod restarts for this."""
    fingerprint = run.history.fingerprints.get(organization.name)
    if not fingerprint:
        return
    client, name = run.clusters[organization.cluster].client, namespace_of(run.network, organization)
    steps = [
        step for step in run.plan.steps if isinstance(step, ReleaseStep) and step.organization == organization.name
    ]
    own_claims = {claim for step in steps for claim in await claims_of(client, step)}
    own_claims |= {item.ref for step in steps for item in step.expects}
    claims = await client.list("v1", "PersistentVolumeClaim", name)
    marks = [(claim, fingerprint) for claim in claims if ref_of(claim) in own_claims]
    namespace = await client.get(ObjectRef("v1", "Namespace", name))
    if namespace is not None and is_ours(namespace, run.network.name) and not _shares_namespace(run, organization):
        marks.append((namespace, fingerprint))
    for secret in await client.list("v1", "Secret", name, fields=WITHOUT_HELM_RECORDS):
        prefix = f"Secret/{get_name(secret)}/"
        marks.append((secret, {entry: digest for entry, digest in fingerprint.items() if entry.startswith(prefix)}))
    for obj, keys in marks:
        if organization.state != "new" and not fingerprints.read_mark(obj)[0]:
            continue  # another program created it
        if keys and fingerprints.read_mark(obj) != (run.network.name, keys):
            annotations = {fingerprints.ANNOTATION: fingerprints.format_mark(run.network.name, keys)}
            await client.patch(ref_of(obj), {"metadata": {"annotations": annotations}})


def _shares_namespace(run: Run, organization: Organization) -> bool:
    places = [(each.cluster, namespace_of(run.network, each)) for each in run.network.organizations]
    return places.count((organization.cluster, namespace_of(run.network, organization))) > 1


async def _read_created(run: Run) -> None:
    """Add the organizations that have their keys now. Without a genesis, keys can still be created anew, so none is added."""
    past = run.history.new_state
    if past is None:
        return
    created = past.created or frozenset()
    unknown = [organization for organization in list_own_organizations(run) if organization.name not in created]
    if unknown and await recorded_state.has_genesis(past.founding, run.clusters):
        presence = await gather_all(
            has_keys(run.clusters[each.cluster], namespace_of(run.network, each), each.name, run.plan.steps)
            for each in unknown
        )
        created |= {each.name for each, is_present in zip(unknown, presence, strict=True) if is_present}
    run.history.new_state = replace(past, created=created)


async def _read_fingerprints(run: Run) -> None:
    """Take the fingerprints of this operator's organizations. Those of other operators stay as recorded."""
    past = run.history.new_state
    if past is None:
        return
    created = past.created or frozenset()
    own = [organization for organization in list_own_organizations(run) if organization.name in created]
    taken = await gather_all(_take_fingerprint(run, organization) for organization in own)
    known = recorded_state.recall_fingerprints(run.history.config_maps)
    known |= {organization.name: keys for organization, keys in zip(own, taken, strict=True)}
    run.history.fingerprints = {name: keys for name, keys in known.items() if keys and name in created}


async def _take_fingerprint(run: Run, organization: Organization) -> fingerprints.Fingerprint:
    client, namespace = run.clusters[organization.cluster].client, namespace_of(run.network, organization)
    record = platform(run.network.platform.type)
    is_founder = organization.name == founder(run.network).name
    genesis = [f"{record.name}-genesis", *record.genesis_objects(run.network)] if is_founder else []
    try:
        secrets = await client.list("v1", "Secret", namespace, fields=WITHOUT_HELM_RECORDS)
        config_maps = await gather_all(client.get(ObjectRef("v1", "ConfigMap", name, namespace)) for name in genesis)
    except ApiError as error:
        raise cluster_error(client, error) from None
    steps = [step for step in run.plan.steps if step.organization == organization.name]
    return fingerprints.take_fingerprint([*secrets, *filter(None, config_maps)], steps, genesis)
