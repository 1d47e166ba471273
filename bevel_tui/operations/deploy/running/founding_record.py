"""The founding record during a run: begun before the first change, then settled or complete.

A run may be killed at any time. So it first stores what may happen, and at its end what the clusters show. The record also
names the organizations that have keys, and their fingerprints.
"""

from __future__ import annotations

import contextlib
from collections.abc import Iterator, Mapping
from dataclasses import replace
from functools import partial

from bevel_tui.clusters.connected_cluster import ConnectedCluster
from bevel_tui.clusters.kube.client import ApiError
from bevel_tui.clusters.observe import evaluate
from bevel_tui.clusters.state import recorded_state
from bevel_tui.network.history import Past, to_data
from bevel_tui.network.model import Organization
from bevel_tui.operations.deploy.run.network_records import FoundingRecord, make_founding_document, write_records
from bevel_tui.operations.deploy.run.run_lifecycle import Run
from bevel_tui.operations.deploy.running import volumes
from bevel_tui.plan.decide.lost_keys import has_keys
from bevel_tui.plan.decide.proposal import Proposal
from bevel_tui.plan.decide.removals import list_home_clusters
from bevel_tui.plan.running import fingerprints, stored_records
from bevel_tui.plan.running.past import has_created_genesis, list_genesis_names, settle_past
from bevel_tui.plan.running.running import Running, apply_to_each, pair_each, select_each
from bevel_tui.plan.step_queries import list_rendered, select_releases
from bevel_tui.platforms.common.organizations import founder, namespace_of
from bevel_tui.records.errors import BevelError
from bevel_tui.records.labels import is_ours
from bevel_tui.records.objects import KubeObject
from bevel_tui.records.steps import ObjectRef
from bevel_tui.tasks import gather_all


def begin_record(proposal: Proposal, running: Running, *, is_changing: bool) -> FoundingRecord:
    """Return the record to store before the first step. Pure.

    An organization that may get new keys has no fingerprint until the run has ended, so that the next run can continue.
    """
    former = proposal.former_record
    state = proposal.new_record
    if state is None:
        return FoundingRecord(None)
    if not is_changing:
        state = _add_created(proposal, state, running)
    changing_names = {step.organization for step in proposal.removals.early}
    changing_names |= {loss.organization for loss in proposal.losses}
    all_keys = _take_fingerprints(proposal, state, running)
    keys = {name: fingerprint for name, fingerprint in all_keys.items() if name not in changing_names}
    if former is not None and former.is_complete:
        is_same = former.applied.model_dump() == state.applied.model_dump() and to_data(former) == to_data(state)
        if is_same or not is_changing:  # the run only repairs or checks a complete deployment
            return FoundingRecord(state, keys)
    return FoundingRecord(state.as_begun(former, was_deployed=proposal.was_deployed), keys)


def end_record(proposal: Proposal, begun: FoundingRecord, running: Running, *, is_complete: bool) -> FoundingRecord:
    """Return the record with what has happened, and with new fingerprints if all steps are complete. Pure."""
    if begun.state is None:
        return begun
    state = _add_created(proposal, begun.state, running)
    if not state.is_complete:
        with contextlib.suppress(BevelError):  # the next run settles it
            settled = settle_past(state, proposal.plan.steps, running, "complete" if is_complete else "settled")
            # Jobs may still finish, and other operators need the plan of what remains
            state = settled if is_complete else replace(state, ledger=settled.after(proposal.network).ledger)
    with contextlib.suppress(BevelError):
        if is_complete:
            return FoundingRecord(state, _take_fingerprints(proposal, state, running))
    return replace(begun, state=state)


async def write_after_changes(run: Run, begun: FoundingRecord, *, is_complete: bool) -> None:
    """Store what has happened, and mark the data with its fingerprints. Errors are ignored: the next run stores the same."""
    proposal = run.proposal
    record = begun

    def observe_end(running: Running) -> tuple[FoundingRecord, Running]:
        return end_record(proposal, begun, running, is_complete=is_complete), running

    with contextlib.suppress(ApiError, BevelError):
        record, running = await run.evaluate(observe_end)
        if is_complete:
            marks = await evaluate(lambda known: _list_missing_marks(proposal, record, known), running, run.clusters)
            await gather_all(_write_marks(run.clusters[cluster], own_marks) for cluster, own_marks in marks)
    document = make_founding_document(proposal, record)
    if document is None or record == begun:
        return
    # A run that changes the founding record holds all Leases, so any one of them excludes it.
    names = list_home_clusters(proposal) & set(run.clusters) if is_complete else set(run.leases)
    with contextlib.suppress(BevelError):
        await gather_all(write_records(run.clusters[name], [document]) for name in names)


async def settle_before_removal(run: Run) -> None:
    """Store what the pods and releases show, because `destroy` removes them and keeps the data. Raises BevelError."""
    past = run.proposal.former_record
    records = run.proposal.running.records
    await volumes.mark_after_changes(run, (*run.proposal.former_steps, *run.plan.steps), is_stopping=True)
    if past is None or past.stage != "settled":
        return
    keys = stored_records.recall_fingerprints(records)
    homes = run.proposal.running.placement.homes
    if past.is_recovered:
        await _store_recovered(run, past, keys)
        return
    for name in run.leases:
        stored = records.get(name)
        if stored is not None and stored.inventory and stored.founding and not stored.founding_backup:
            await write_records(run.clusters[name], [recorded_state.document(past, run.plan.network_name, keys, homes)])


async def _store_recovered(run: Run, past: Past, keys: Mapping[str, fingerprints.Fingerprint]) -> None:
    """Only the nodes know these facts, so they are stored as those of a stopped network. Raises BevelError and ApiError."""
    from bevel_tui.network.save import dump_record

    state = await evaluate(partial(_add_created, run.proposal, past), run.proposal.running, run.clusters)
    document = make_founding_document(run.proposal, FoundingRecord(state, keys))
    last_inventory = {stored_records.NETWORK_KEY: dump_record(past.applied)}
    for name in run.leases:
        await write_records(run.clusters[name], [document] if document else [])
        await recorded_state.keep_inventory(run.clusters[name], run.plan.network_name, last_inventory)


def _add_created(proposal: Proposal, state: Past, running: Running) -> Past:
    """Add the organizations that have their keys now. Without a genesis, keys can still be created anew, so none is added."""
    created = state.created
    unknown = [organization for organization in proposal.own_organizations if organization.name not in created]
    if unknown and has_created_genesis(state.founding, running):
        now = replace(proposal, running=running)
        present = select_each(lambda org: has_keys(now.namespace_of(org), org.name, proposal.plan.steps), unknown)
        created |= {organization.name for organization in present}
    return replace(state, created=created)


def _take_fingerprints(proposal: Proposal, state: Past, running: Running) -> dict[str, fingerprints.Fingerprint]:
    """Return the fingerprints of the organizations with keys. Those of other operators stay as recorded."""
    created = state.created
    now = replace(proposal, running=running)
    own = [organization for organization in proposal.own_organizations if organization.name in created]
    known = stored_records.recall_fingerprints(proposal.running.records)
    known |= {organization.name: keys for organization, keys in pair_each(partial(_take_fingerprint, now), own)}
    return {name: keys for name, keys in known.items() if keys and name in created}


def _take_fingerprint(proposal: Proposal, organization: Organization) -> fingerprints.Fingerprint:
    network = proposal.network
    namespace = proposal.namespace_of(organization)
    genesis = list_genesis_names(network) if organization.name == founder(network).name else ()
    refs = [ObjectRef("v1", "ConfigMap", name, namespace.name) for name in genesis]
    answers = apply_to_each(lambda ref: proposal.running.get(organization.cluster, ref), refs)
    config_maps = [config_map for config_map in answers if config_map]
    steps = [step for step in proposal.plan.steps if step.organization == organization.name]
    return fingerprints.take_fingerprint([*namespace.secrets, *config_maps], steps, genesis)


def _list_missing_marks(
    proposal: Proposal, record: FoundingRecord, running: Running
) -> list[tuple[str, dict[ObjectRef, str]]]:
    """Return for each organization its cluster, and the annotations that its objects lack."""
    now = replace(proposal, running=running)
    own = [each for each in proposal.own_organizations if record.fingerprints.get(each.name)]
    return apply_to_each(lambda each: (each.cluster, _list_marks(now, each, record.fingerprints[each.name])), own)


def _list_marks(
    proposal: Proposal, organization: Organization, fingerprint: fingerprints.Fingerprint
) -> dict[ObjectRef, str]:
    """Return the marks that an organization's objects lack. No pod restarts for them."""
    network = proposal.network.name
    missing = {}
    for obj, keys in _list_marked_objects(proposal, organization, fingerprint):
        mark = fingerprints.read_mark(obj)
        is_foreign = organization.state != "new" and not mark[0]  # another program created it
        if keys and mark != (network, keys) and not is_foreign:
            missing[obj.ref] = fingerprints.format_mark(network, keys)
    return missing


def _list_marked_objects(
    proposal: Proposal, organization: Organization, fingerprint: fingerprints.Fingerprint
) -> Iterator[tuple[KubeObject, fingerprints.Fingerprint]]:
    """An organization's keys and claims get a mark, and its namespace if bevel-tui created it."""
    network = proposal.network
    namespace = proposal.namespace_of(organization)
    steps = select_releases(proposal.plan.steps, organization.name)
    own_refs = {ref for step in steps for ref in (*proposal.running.claims_of(step), *list_rendered(step))}
    yield from ((claim, fingerprint) for claim in map(KubeObject, namespace.claims) if claim.ref in own_refs)
    places = [(member.cluster, namespace_of(network, member)) for member in network.organizations]
    is_alone = places.count((namespace.cluster, namespace.name)) == 1
    if namespace.manifest is not None and is_ours(namespace.manifest, network.name) and is_alone:
        yield KubeObject(namespace.manifest), fingerprint
    for secret in map(KubeObject, namespace.secrets):
        prefix = f"Secret/{secret.name}/"
        yield secret, {entry: digest for entry, digest in fingerprint.items() if entry.startswith(prefix)}


async def _write_marks(access: ConnectedCluster, marks: Mapping[ObjectRef, str]) -> None:
    for ref, text in marks.items():
        await access.client.patch(ref, {"metadata": {"annotations": {fingerprints.ANNOTATION: text}}})
