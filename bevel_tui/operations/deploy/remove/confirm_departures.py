"""Keep the keys of departing voters until the ledger confirms that it no longer lists them."""

from __future__ import annotations

import asyncio
from collections.abc import Sequence

from bevel_tui.operations.deploy.readers.plan_readers import list_readers
from bevel_tui.operations.deploy.run.run_context import RunContext
from bevel_tui.operations.deploy.run.run_lifecycle import Run
from bevel_tui.operations.deploy.run.task_scheduler import Task
from bevel_tui.plan.decide.departures.listed_leavers import ListedLeaver, list_unconfirmed_leavers
from bevel_tui.plan.step_queries import select_releases
from bevel_tui.platforms.common.quorums import count_majority
from bevel_tui.records.commands import DIAGNOSE
from bevel_tui.records.errors import BevelError, Code
from bevel_tui.records.events import Notice
from bevel_tui.records.operator_waits import OperatorWait
from bevel_tui.records.remedy import advise
from bevel_tui.records.steps import NamespaceStep, Step
from bevel_tui.text.enumerations import join_names

#: A vote takes effect when more than half of the validators have each proposed a block.
_CONFIRMATION_SECONDS = 300.0
#: How long votes that other operators have already sent may take to get into blocks.
_OTHER_VOTES_SECONDS = 30.0
#: No ledger can be watched for changes to its member lists.
_PAUSE_SECONDS = 2.0


async def confirm_departures(run: Run, ctx: RunContext) -> None:
    """Wait for the ledger's confirmation, or until the run is stopped. Raises BevelError if it does not come.

    If it needs other operators' votes and the run does not wait for those, the removal is left for a later run.
    """
    await run.cancel.unless_stopped(_wait_for_ledger(run, ctx))


async def _wait_for_ledger(run: Run, ctx: RunContext) -> None:
    readers = list_readers(run.clusters, run.options, run.backends)
    clock = asyncio.get_running_loop().time
    started = clock()
    deadline = started + _CONFIRMATION_SECONDS
    awaiting_step: Step | None = None
    while leavers := await ctx.evaluate(list_unconfirmed_leavers, readers):
        if wait := _find_missing_votes(ctx, leavers):
            deadline = clock() + _CONFIRMATION_SECONDS
            if awaiting_step is None and clock() >= started + _OTHER_VOTES_SECONDS:
                awaiting_step = _find_removal(ctx, leavers[0])
                if postponed := ctx.await_operators(awaiting_step, wait):
                    run.report_step(Task(awaiting_step.id), postponed)
                    return
        if clock() >= deadline:
            raise _describe_failure(leavers)
        run.emit_notices([Notice(text=f"Waiting for the ledger to confirm the removal of {_name_leavers(leavers)}.")])
        await asyncio.sleep(_PAUSE_SECONDS)
    if awaiting_step is not None:
        del ctx.progress.waits[awaiting_step.id]


def _find_missing_votes(ctx: RunContext, leavers: Sequence[ListedLeaver]) -> OperatorWait | None:
    """Return the wait for other operators' votes, or None if this operator's validators are a majority."""
    listed = [leaver for leaver in leavers if leaver.membership.role == "validator" and not leaver.is_unread]
    if not listed:
        return None
    voters = (*listed[0].membership.members, *listed[0].membership.removed)
    foreign_names = {one.name for one in ctx.proposal.network.organizations if not one.managed}
    foreign_owners = [voter.organization for voter in voters if voter.organization in foreign_names]
    if len(voters) - len(foreign_owners) >= count_majority(len(voters)):
        return None
    subject = f"votes to remove {_name_leavers(listed)}"
    return OperatorWait(organizations=tuple(sorted(set(foreign_owners))), subject=subject, source="ledger")


def _find_removal(ctx: RunContext, leaver: ListedLeaver) -> Step:
    """Return the step that deletes the leaver's keys: its release, or its namespace if the node is stopped."""
    own = [step for step in ctx.proposal.removed if step.organization == leaver.member.organization]
    releases = [step for step in select_releases(own) if step.release == leaver.member.release]
    return releases[0] if releases else next(step for step in own if isinstance(step, NamespaceStep))


def _name_leavers(leavers: Sequence[ListedLeaver]) -> str:
    return join_names(list(dict.fromkeys(str(leaver.member) for leaver in leavers)))


def _describe_failure(leavers: Sequence[ListedLeaver]) -> BevelError:
    details = [
        f"the {membership.role}s of {membership.service} cannot be read"
        if is_unread
        else f"{membership.service} still lists {member} among its {membership.role}s"
        for member, membership, is_unread in leavers
    ]
    flags = " ".join(dict.fromkeys(f"--allow-destructive {leaver.membership.consent}" for leaver in leavers))
    return BevelError(
        Code.STEP_FAILED,
        f"The ledger has not confirmed the removal of {_name_leavers(leavers)}, so no keys or volumes were deleted.",
        details=tuple(dict.fromkeys(details)),
        remedy=advise(
            "Run the same command again when the ledger makes blocks. To see why it may not: ",
            DIAGNOSE,
            f"\nTo delete the keys although the ledger may count these nodes as failed for good, add: {flags}",
        ),
    )
