"""Keep the keys of departing voters until the ledger confirms that it no longer lists them."""

from __future__ import annotations

import asyncio
from collections.abc import Sequence

from bevel_tui.operations.deploy.readers.plan_readers import list_readers
from bevel_tui.operations.deploy.run.run_context import RunContext
from bevel_tui.operations.deploy.run.run_lifecycle import Run
from bevel_tui.plan.decide.departures.listed_leavers import ListedLeaver, list_unconfirmed_leavers
from bevel_tui.records.commands import DIAGNOSE
from bevel_tui.records.errors import BevelError, Code
from bevel_tui.records.events import Notice
from bevel_tui.records.remedy import advise
from bevel_tui.text.enumerations import join_names

#: A vote takes effect when more than half of the validators have each proposed a block.
_CONFIRMATION_SECONDS = 300.0
#: No ledger can be watched for changes to its member lists.
_PAUSE_SECONDS = 2.0


async def confirm_departures(run: Run, ctx: RunContext) -> None:
    """Wait for the ledger's confirmation, or until the run is stopped. Raises BevelError if it does not come."""
    await run.cancel.unless_stopped(_wait_for_ledger(run, ctx))


async def _wait_for_ledger(run: Run, ctx: RunContext) -> None:
    readers = list_readers(run.clusters, run.options, run.backends)
    clock = asyncio.get_running_loop().time
    deadline = clock() + _CONFIRMATION_SECONDS
    while leavers := await ctx.evaluate(list_unconfirmed_leavers, readers):
        if clock() >= deadline:
            raise _describe_failure(leavers)
        run.emit_notices([Notice(text=f"Waiting for the ledger to confirm the removal of {_name_leavers(leavers)}.")])
        await asyncio.sleep(_PAUSE_SECONDS)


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
