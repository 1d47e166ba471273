"""The execute phase of a deployment: acquire the Leases, store the records, and run the removals and steps.

If there is nothing to change and the records are up to date, no Lease is acquired and nothing is written.
"""

from __future__ import annotations

import asyncio
import contextlib
import sys
from collections.abc import Awaitable, Callable, Iterable
from dataclasses import replace
from functools import partial

from bevel_tui.clusters.connected_cluster import ConnectedCluster
from bevel_tui.clusters.kube.client import ApiError
from bevel_tui.clusters.observe import evaluate
from bevel_tui.clusters.state import interrupted_checks
from bevel_tui.clusters.state.deployed_ledgers import remember_ledger
from bevel_tui.clusters.state.lease import delete_dead_lease
from bevel_tui.operations.certificates.expiry_alert import update_expiry_alerts
from bevel_tui.operations.connections import explain_api_errors
from bevel_tui.operations.deploy import gateways_first
from bevel_tui.operations.deploy.announce import announce_network_changes
from bevel_tui.operations.deploy.confirm import confirm_proposal, confirm_steps
from bevel_tui.operations.deploy.dns.first_node import keep_gateway_nodes
from bevel_tui.operations.deploy.execute_plan import create_run_context, execute_plan
from bevel_tui.operations.deploy.handoff.outbox import Outbox
from bevel_tui.operations.deploy.install.finish_catch_up import finish_catch_ups
from bevel_tui.operations.deploy.install.new_claims import give_new_claims
from bevel_tui.operations.deploy.install.returning_volumes import mark_caught_up, prepare_returning_volumes
from bevel_tui.operations.deploy.install.rolling_restart import wait_for_removals
from bevel_tui.operations.deploy.install.rollout import remove_marks
from bevel_tui.operations.deploy.readers.decide_again import decide_steps_again
from bevel_tui.operations.deploy.recording import founding_record, mark_damage, mark_volumes, revisions, store_material
from bevel_tui.operations.deploy.recording.check_marks import record_check_results
from bevel_tui.operations.deploy.recording.mark_prepared import mark_prepared
from bevel_tui.operations.deploy.recording.moved_clusters import retire_predecessors
from bevel_tui.operations.deploy.remove.confirm_departures import confirm_departures
from bevel_tui.operations.deploy.remove.destroy import Removal, read_installed_releases
from bevel_tui.operations.deploy.remove.rollback import roll_back
from bevel_tui.operations.deploy.revoke_users import apply_revocations, mark_revocations_pending, revoke_during_wait
from bevel_tui.operations.deploy.run.neighbour_runs import refuse_neighbour_runs
from bevel_tui.operations.deploy.run.network_leases import hold_leases
from bevel_tui.operations.deploy.run.network_records import (
    FoundingRecord,
    add_applied_releases,
    are_facts_outdated,
    find_outdated_records,
    is_inventory,
    write_final_inventory,
    write_records,
)
from bevel_tui.operations.deploy.run.run_context import RunContext
from bevel_tui.operations.deploy.run.run_lifecycle import Run
from bevel_tui.plan.decide.decision import NOTHING, may_change
from bevel_tui.plan.decide.effects.step_effects import list_changed_releases
from bevel_tui.plan.decide.gate.destructive_changes import starts_new_ledger
from bevel_tui.plan.decide.identity.consortium import describe_disagreement, find_preset_wait
from bevel_tui.plan.decide.proposal import Proposal
from bevel_tui.plan.decide.recovery.empty_starts import list_emptied_clusters
from bevel_tui.plan.decide.steps.pinned_images import forget_pins
from bevel_tui.plan.decide.steps.repair_only import describe_unfinished_change, is_beside_unfinished_change
from bevel_tui.plan.removal_order import cluster_of
from bevel_tui.records.effects import CLAIM_DELETED
from bevel_tui.records.errors import BevelError, Code
from bevel_tui.records.events import Notice
from bevel_tui.records.objects import MutableObject
from bevel_tui.records.steps import CheckStep, Step
from bevel_tui.system.tasks import gather_all, run_tasks


async def execute(run: Run, proposal: Proposal) -> None:
    """Apply the proposal to the clusters, or just check the network if there is nothing to change.

    Raises BevelError.
    """
    sys.audit("bevel_tui.execute", proposal.network.name)  # lets a test suite or a host program count the runs
    run.proposal = proposal = forget_pins(proposal, run.built_images)
    ctx = create_run_context(run, proposal)
    announce_network_changes(run, proposal)
    outbox = Outbox(run, ctx)
    try:
        async with run_tasks(outbox.follow()):
            await _execute_steps(run, ctx, outbox)
    except BevelError:
        with contextlib.suppress(ApiError, BevelError):  # the first error is the one to report
            await outbox.close()
        raise
    agreement = proposal.agreement
    if agreement is not None and not run.options.repair and (wait := find_preset_wait(agreement)):
        run.progress.waits[wait.source] = wait
    if not run.cancel.aborting.is_set() or run.cancel.expired:
        await outbox.close()
    if agreement is not None and agreement.differing and not run.options.repair:
        error = describe_disagreement(agreement)
        message = f"{error.message} Your own nodes are up to date, but nothing was signed."
        raise BevelError(Code.STEP_FAILED, message, details=error.details, remedy=error.advice)


async def _execute_steps(run: Run, ctx: RunContext, outbox: Outbox) -> None:
    proposal = run.proposal
    changing_clusters = _find_changing_clusters(ctx) | set(proposal.nodes.revoking.values())
    is_changing = bool(changing_clusters or proposal.removals.steps)
    build_initial_record = partial(founding_record.build_initial_record, proposal, is_changing=is_changing)
    record = await evaluate(build_initial_record, proposal.running, run.clusters)
    outdated_records = find_outdated_records(proposal, record, ctx.checks.pending_mark)
    if is_beside_unfinished_change(proposal):
        record, outdated_records = FoundingRecord(None), {}
    if not is_changing and not are_facts_outdated(proposal, outdated_records):
        outdated_records = {}
    elif record.state is not None:
        record = replace(record, revisions=await revisions.begin(run))
        outdated_records = find_outdated_records(proposal, record, ctx.checks.pending_mark)
    changing_clusters |= outdated_records.keys() | list_emptied_clusters(proposal)
    if record.state is not None and record.state.is_begun:  # completion is recorded in every cluster
        changing_clusters |= ctx.clusters.keys()
    unchanged_clusters = [access for name, access in ctx.clusters.items() if name not in changing_clusters]
    await gather_all(_delete_dead_lease(access, run.plan.network_name) for access in unchanged_clusters)
    if changing_clusters:
        await _change_clusters(run, ctx, outbox, changing_clusters, record, outdated_records)
    else:
        await outbox.open()
        await retire_predecessors(run)  # a lost cluster may have come back
        _remember_ledger(run)
        if ctx.checks.pending_clusters:
            ctx.emit(Notice(text=interrupted_checks.AGAIN))
        elif ctx.checks.failed_marks and run.network.probe.pods:
            ctx.emit(Notice(text=interrupted_checks.AFTER_FAILURE))
        await execute_plan(run, ctx, proposal.plan.steps)
        await record_check_results(ctx, ctx.checks.pending_clusters)
        if _is_complete(run):
            await store_material.refresh_after_deployment(run, is_complete=True)
            await revisions.record_passed_checks(run)
    if not run.cancel.stopping.is_set():
        with contextlib.suppress(BevelError):  # the next deployment removes them
            await remove_marks(ctx, is_successful=_has_succeeded(run))
    if _is_complete(run) and run.network.monitoring is not None:
        await update_expiry_alerts(proposal.reachable_network, run.clusters)
    if run.progress.losses and _has_succeeded(run):
        raise mark_damage.build_loss_error(run)
    if is_beside_unfinished_change(proposal) and _has_succeeded(run) and not run.cancel.stopping.is_set():
        raise describe_unfinished_change(proposal)
    if _is_complete(run) and _has_succeeded(run):
        _fail_for_deleted_claims(proposal)


def _fail_for_deleted_claims(proposal: Proposal) -> None:
    """Raise BevelError if the deployment has left a volume to be deleted with its pod.

    A refusal would hold back every other change until someone who may patch PersistentVolumes has acted.
    """
    for effect in proposal.effects:
        if effect.code == CLAIM_DELETED:
            message = f"The network is deployed, but {effect.reason}."
            raise BevelError(Code.VOLUME_AT_RISK, message, remedy=effect.postscript)


async def _change_clusters(
    run: Run,
    ctx: RunContext,
    outbox: Outbox,
    names: set[str],
    record: FoundingRecord,
    outdated_records: dict[str, list[MutableObject]],
) -> None:
    """Record the network, execute the plan and check the result, while holding the Leases of the clusters in `names`.

    The in-cluster checks are marked as pending until they finish. Raises BevelError.
    """
    network = run.plan.network_name
    previous_inventories = {name: run.proposal.running.records_in(name).inventory or None for name in names}
    is_ledger_recorded = False

    async def write_outdated(*, inventories: bool) -> None:
        await gather_all(
            write_records(ctx.clusters[name], [each for each in records if is_inventory(each) == inventories])
            for name, records in outdated_records.items()
        )

    async def record_ledger() -> None:
        nonlocal is_ledger_recorded
        if not is_ledger_recorded:
            await write_outdated(inventories=False)
            _remember_ledger(run)
            is_ledger_recorded = True
            await outbox.open()

    async with hold_leases(run, names) as taken_over:
        await confirm_proposal(run, names)
        if taken_over:
            await confirm_steps(ctx)
        await gather_all(
            refuse_neighbour_runs(run.proposal, ctx.clusters[name], _list_changing_steps(ctx)) for name in names
        )
        await mark_damage.mark_before_stops(run, _list_changing_steps(ctx))
        emptied_stores = await mark_damage.find_emptied_stores(run)
        await retire_predecessors(run)
        await mark_prepared(run, run.proposal)
        await gather_all(
            add_applied_releases(run.proposal, ctx.clusters[name], records)
            for name, records in outdated_records.items()
        )
        await write_outdated(inventories=True)
        # The old founding record stays as long as its ledger. Otherwise, a resumed run would keep the old genesis.
        if not _removes_ledger(run.proposal):
            await record_ledger()
        await store_material.reset_for_new_ledger(run)
        await prepare_returning_volumes(ctx)
        await mark_volumes.mark_before_changes(
            run, list_changed_releases(run.proposal, ctx.decisions) if run.command.plan is None else ()
        )
        marked_clusters = await _mark_pending(run, ctx, names)
        changing_steps = _list_changing_steps(ctx)
        is_complete = False
        try:
            await mark_revocations_pending(run)
            has_ended = asyncio.Event()
            async with run_tasks(keep_gateway_nodes(ctx)), run_tasks(revoke_during_wait(run, has_ended)) as (revoking,):
                await _apply_changes(run, ctx, record_ledger)
                has_ended.set()
                is_revoked = await revoking
            await mark_damage.mark_emptied_stores(run, emptied_stores)
            if _has_succeeded(run, checks=False):
                await _give_new_claims(run, ctx)
                await _finish_catch_ups(run, ctx)
            await _finish_revocations(run, is_repeat=is_revoked)
            is_complete = _is_complete(run)
            if is_complete:
                await mark_caught_up(ctx)
        finally:
            with contextlib.suppress(BevelError):  # on failure, the volumes keep the conservative marks set above
                await mark_volumes.mark_after_changes(run, changing_steps)
            is_complete = is_complete and not _leaves_unfinished(run.proposal)
            if is_ledger_recorded:
                run.revisions = revisions.end(run, ctx, record.revisions, is_complete=is_complete)
                await founding_record.write_after_changes(run, record, is_complete=is_complete)
        await record_check_results(ctx, marked_clusters | ctx.checks.pending_clusters)
        if run.control is not None and run.control.rollback:
            await roll_back(run, ctx, previous_inventories)
            newly_marked = marked_clusters - ctx.checks.pending_clusters
            await interrupted_checks.remove_marks((ctx.clusters[name] for name in newly_marked), network)
        elif not run.cancel.stopping.is_set():  # a stopped run may have lost its Leases
            await store_material.refresh_after_deployment(run, is_complete=_is_complete(run))


def _removes_ledger(proposal: Proposal) -> bool:
    """Return whether the run has to remove parts of the ledger that it replaces."""
    removal_ids = {step.id for step in proposal.removed}
    return starts_new_ledger(proposal.effects) and any(step.id in removal_ids for step in proposal.removals.early)


def _remember_ledger(run: Run) -> None:
    """Note the recorded ledger on this machine, unless the caller wants no files there."""
    proposal = run.proposal
    if run.options.journal and proposal.new_record is not None and proposal.new_identity is not None:
        remember_ledger(proposal.running, proposal.new_identity.id)


def _is_complete(run: Run) -> bool:
    """Return whether all changes succeeded, none was left out, and the run was not stopped."""
    if is_beside_unfinished_change(run.proposal):
        return False
    return _has_succeeded(run, checks=False) and not run.cancel.stopping.is_set()


def _leaves_unfinished(proposal: Proposal) -> bool:
    """Return whether organizations that this run skips are still missing changes from an earlier run."""
    facts = proposal.former_state
    if facts is None or facts.is_complete:
        return False
    return bool(proposal.skipped) or (bool(proposal.attendance.skipped_clusters) and facts.completed is None)


async def _give_new_claims(run: Run, ctx: RunContext) -> None:
    """Restart the pods whose retained volumes still need new claims. Raises BevelError."""
    if not ctx.proposal.nodes.reclaiming or (run.control and run.control.rollback):
        return
    if not run.cancel.stopping.is_set():
        await run.cancel.unless_stopped(give_new_claims(ctx))
    if run.cancel.stopping.is_set():
        code = Code.TIMEOUT if run.cancel.expired else Code.INTERRUPTED
        raise BevelError(code, "Stopped before every volume had a new claim.", remedy="Run the same command again.")


async def _finish_catch_ups(run: Run, ctx: RunContext) -> None:
    """Wait for the peers that started behind the others, and restore their settings. Raises BevelError."""
    if not ctx.proposal.nodes.catch_ups or (run.control and run.control.rollback):
        return
    if not run.cancel.stopping.is_set():
        await run.cancel.unless_stopped(finish_catch_ups(ctx))
    if run.cancel.stopping.is_set() and not (run.control and run.control.rollback):
        code = Code.TIMEOUT if run.cancel.expired else Code.INTERRUPTED
        raise BevelError(code, "Stopped while peers were catching up.", remedy="Run the same command again.")


async def _finish_revocations(run: Run, *, is_repeat: bool) -> None:
    """Apply the pending revocations unless a change has failed, also if steps wait for other operators. Raises BevelError.

    The error is also raised if the run is stopped before they are complete. No step has failed in that case, so the run
    would otherwise be reported as successful.
    """
    if _has_failed(run, checks=False):
        return
    if not run.cancel.stopping.is_set():
        await run.cancel.unless_stopped(apply_revocations(run, is_repeat=is_repeat))
    if run.cancel.stopping.is_set() and run.proposal.nodes.revoking and not (run.control and run.control.rollback):
        code = Code.TIMEOUT if run.cancel.expired else Code.INTERRUPTED
        raise BevelError(code, "Stopped before the revocations were complete.", remedy="Run the same command again.")


def _find_changing_clusters(ctx: RunContext) -> set[str]:
    changing_clusters = {cluster_of(step) for step in ctx.proposal.removed}
    changing_clusters |= {ctx.progress.steps[name].cluster for name in ctx.proposal.repairs}
    return changing_clusters.union(map(cluster_of, _list_changing_steps(ctx)))


def _list_changing_steps(ctx: RunContext) -> list[Step]:
    return [step for step in ctx.plan.steps if may_change(ctx.decisions.get(step.id, NOTHING))]


async def _delete_dead_lease(access: ConnectedCluster, network: str) -> None:
    """Delete the Lease left by a run that was interrupted after finishing its changes.

    Nothing else would clean it up.
    """
    with contextlib.suppress(ApiError):
        await delete_dead_lease(access.client, network)


async def _mark_pending(run: Run, ctx: RunContext, names: set[str]) -> frozenset[str]:
    """Mark the in-cluster checks as pending in each of the named clusters, and return the clusters that were marked.

    Raises BevelError.
    """
    mark = ctx.checks.pending_mark
    if mark is None:
        return frozenset()
    for name in sorted(names):
        with explain_api_errors(ctx.clusters[name].client):
            await interrupted_checks.add_marks([ctx.clusters[name]], run.plan.network_name, mark)
    return frozenset(names)


async def _apply_changes(run: Run, ctx: RunContext, record_ledger: Callable[[], Awaitable[None]]) -> None:
    """Remove conflicting objects, execute the plan, then remove the other obsolete objects.

    Stop at the first failure. `record_ledger` is awaited once the conflicting objects are gone.
    """
    removal_ids = {step.id for step in ctx.proposal.removed}
    if not removal_ids:
        await execute_plan(run, ctx, gateways_first.list_remaining_steps(ctx))
        return
    removals = run.proposal.removals
    installed_releases = await read_installed_releases(run, removals.steps)
    removal = Removal(run, ctx.tools.driver, installed_releases, run.proposal.permit, run.cancel, removals.kept)
    early_steps = tuple(step for step in removals.early if step.id in removal_ids)
    late_steps = tuple(step for step in removals.late if step.id in removal_ids)
    if early_steps:
        await removal.remove_steps(early_steps, _select_needs(removals.steps, removal_ids))
        if not _has_succeeded(run):
            return
        await record_ledger()
        await decide_steps_again(ctx)
    await execute_plan(run, ctx, ctx.plan.steps)
    if not _has_succeeded(run, checks=False):
        return
    await confirm_departures(run, ctx)
    if run.progress.waits:
        return
    await wait_for_removals(ctx)
    await removal.remove_steps(
        late_steps, _select_needs(removals.steps, removal_ids - {step.id for step in early_steps})
    )
    if _has_succeeded(run, checks=False):
        await gather_all(write_final_inventory(run, access) for access in run.clusters.values())


def _select_needs(steps: Iterable[Step], step_ids: set[str]) -> dict[str, tuple[str, ...]]:
    return {step.id: tuple(need for need in step.needs if need in step_ids) for step in steps}


def _has_succeeded(run: Run, *, checks: bool = True) -> bool:
    """Return whether all steps so far have succeeded.

    Pass `checks=False` to ignore failed checks, which should not block a removal.
    """
    return not run.progress.waits and not _has_failed(run, checks=checks)


def _has_failed(run: Run, *, checks: bool) -> bool:
    return not all(
        result.outcome in {"ok", "unchanged", "skipped"}
        or (not checks and isinstance(run.progress.steps[name], CheckStep))
        for name, result in run.progress.results.items()
    )
