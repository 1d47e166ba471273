"""Record a deployment in the network's history. The revisions are written with the founding record."""

from __future__ import annotations

import contextlib

from bevel_tui.clusters.kube.client import ApiError
from bevel_tui.clusters.read_username import read_username
from bevel_tui.clusters.state import recorded_state_store
from bevel_tui.operations.deploy.run.network_leases import hold_leases
from bevel_tui.operations.deploy.run.outcome_exit_code import evaluate_run
from bevel_tui.operations.deploy.run.run_context import RunContext
from bevel_tui.operations.deploy.run.run_lifecycle import Run
from bevel_tui.operations.deploy.run.task_scheduler import DONE
from bevel_tui.plan.observed.stored_revisions import format_revisions, read_revisions
from bevel_tui.plan.revisions.revision_log import begin_revision, end_revision
from bevel_tui.records.errors import BevelError
from bevel_tui.records.events import STEP_AWAITED
from bevel_tui.records.network_record import REVISIONS_KEY
from bevel_tui.records.revisions import Revision, RevisionOutcome
from bevel_tui.records.steps import CheckStep


async def begin(run: Run) -> tuple[Revision, ...]:
    """Return the revisions to store before the first change, or nothing if they stay as they are. Raises BevelError."""
    running = run.proposal.running
    histories = running.records.values()
    revisions, is_new = begin_revision(histories, run.network, running.time, run.options.restores)
    if is_new:
        revisions[-1] = revisions[-1].model_copy(update={"user": await _find_user(run)})
    return tuple(revisions) if is_new or revisions[-1].outcome != "succeeded" else ()


async def _find_user(run: Run) -> str:
    for access in run.clusters.values():
        with contextlib.suppress(ApiError):
            return await read_username(access.client)
    return ""


def end(run: Run, ctx: RunContext, begun: tuple[Revision, ...], *, is_complete: bool) -> tuple[Revision, ...]:
    """Return the revisions with the run's outcome. `is_complete` means that every change has now been made."""
    if not begun:
        return begun
    outcome: RevisionOutcome
    failed_ids: set[str] = set()
    if is_complete:
        outcome = "checks-failed" if _list_failed_ids(run) else "succeeded"
    elif failed_ids := _list_culprit_ids(run, ctx):
        outcome = "failed"
    elif evaluate_run(run.progress, interrupted=False, expired=run.cancel.expired)[0] == "waiting":
        outcome = "waiting"
    else:
        outcome = "failed" if run.cancel.expired else "interrupted"
        done_ids = {name for name, result in run.progress.results.items() if result.outcome in DONE}
        failed_ids = (ctx.rollout.restarted_ids | ctx.rollout.broken_ids) - done_ids
    return (*begun[:-1], end_revision(begun[-1], outcome, sorted(failed_ids)))


def _list_failed_ids(run: Run) -> set[str]:
    return {name for name, result in run.progress.results.items() if result.problem and not result.is_foreign}


def _list_culprit_ids(run: Run, ctx: RunContext) -> set[str]:
    """Return the steps that the change has failed on, without those that only waited for them."""
    progress = run.progress
    failed_ids = {name for name in _list_failed_ids(run) if not isinstance(progress.steps[name], CheckStep)}
    waiting_ids = {name for name, one in progress.results.items() if one.problem and one.problem.code == STEP_AWAITED}
    return ((failed_ids - waiting_ids) | ctx.rollout.blocking_ids) or failed_ids


async def record_passed_checks(run: Run) -> None:
    """After a run that changed nothing, mark the revision as successful if only its checks had failed.

    Errors are ignored, because the next run does the same.
    """
    with contextlib.suppress(ApiError, BevelError):
        revisions = read_revisions(run.proposal.running.records.values())
        if not revisions or revisions[-1].outcome != "checks-failed" or not run.options.check or _list_failed_ids(run):
            return
        text = format_revisions([*revisions[:-1], end_revision(revisions[-1], "succeeded")])
        async with hold_leases(run, run.clusters):
            for access in run.clusters.values():
                history = await recorded_state_store.read_history(access.client, run.network.name)
                if read_revisions([history]) == revisions:  # otherwise, another run has written it since
                    await recorded_state_store.add_keys(access, run.network.name, {REVISIONS_KEY: text})
