"""Perform the revocations planned by `plan.decide.steps.revocations`.

They run after the plan's steps, because newly created channels need the revocation lists too. They never wait for
other operators, though: the channels that exist get the lists at once, and the others when they exist.
"""

from __future__ import annotations

import asyncio
import contextlib

from bevel_tui.operations.certificates import revocation
from bevel_tui.operations.certificates.organization_state import OrganizationRenewal, read_own_organizations
from bevel_tui.operations.certificates.revocation_record import publish_lists, read_record, write_record
from bevel_tui.operations.deploy.run.run_lifecycle import Run
from bevel_tui.operations.deploy.run.task_scheduler import DONE
from bevel_tui.plan.decide.steps.revocations import list_requested_revocations, select_subjects
from bevel_tui.plan.observed.organization_certificates import renewal_error
from bevel_tui.plan.observed.user_states import is_published, list_deviations, list_unfinished
from bevel_tui.records.commands import next_command
from bevel_tui.records.effects import USER, USER_STAYS
from bevel_tui.records.events import Notice
from bevel_tui.records.steps import CheckStep

_POLL_INTERVAL_SECONDS = 1.0


async def mark_revocations_pending(run: Run) -> None:
    """Mark all channels as possibly missing revocation lists, so that the next run checks them if this one fails.

    Raises BevelError or ApiError.
    """
    if not run.proposal.nodes.revoking:
        return
    for org in await read_own_organizations(run.network, run.clusters):
        if org.organization.name in run.proposal.nodes.revoking:
            record = await read_record(org)
            record.channels = set()
            await write_record(org, record)


async def revoke_during_wait(run: Run, has_ended: asyncio.Event) -> bool:
    """Apply the revocations as soon as only steps that wait for other operators are left, unless `has_ended` is set first.

    Return whether they were applied. Raises BevelError or ApiError.
    """
    while run.proposal.nodes.revoking and run.options.waits_for_others and not has_ended.is_set():
        if _is_only_waiting(run):
            await run.cancel.unless_stopped(apply_revocations(run))
            return True
        with contextlib.suppress(TimeoutError):
            await asyncio.wait_for(has_ended.wait(), _POLL_INTERVAL_SECONDS)
    return False


def _is_only_waiting(run: Run) -> bool:
    progress = run.progress
    held_ids = set(progress.waits)
    for name, needs in progress.needs.items():
        if name not in progress.results and not held_ids.isdisjoint(needs):
            held_ids.add(name)
    own_ids = (name for name, step in progress.steps.items() if step.managed and not isinstance(step, CheckStep))
    return bool(held_ids) and not progress.find_unfinished([name for name in own_ids if name not in held_ids])


def _list_pending_ids(run: Run) -> set[str]:
    """Return the steps that wait for other operators, and those of our own whose work is not done because of that."""
    progress = run.progress
    pending_ids = set(progress.waits)
    for name, decision in run.proposal.decisions.items() if progress.waits else ():
        is_done = name in progress.results and progress.results[name].outcome in DONE
        if progress.steps[name].managed and not is_done and not (decision.action == "none" and decision.ready):
            pending_ids.add(name)
    return pending_ids


async def apply_revocations(run: Run, *, is_repeat: bool = False) -> None:
    """Perform the revocations announced in the effects, and publish the lists to every channel that exists.

    `is_repeat` means that this run has revoked the users already. Raises BevelError or ApiError.
    """
    if run.proposal.former_state is None:
        return
    consents = [effect.name for effect in run.proposal.effects if effect.is_guarded and not is_repeat]
    tolerated = [effect.name for effect in run.proposal.effects if effect.code == USER_STAYS]
    for org in await read_own_organizations(run.network, {name: run.clusters[name] for name in run.leases}):
        if run.proposal.attendance.is_absent(org.organization.name):
            continue
        if pending_ids := _list_pending_ids(run):
            org.pending_channels = org.own.list_pending_channels(
                org.network, org.organization, run.plan.steps, pending_ids
            )
        await _revoke_in_organization(
            run, org, select_subjects(consents, USER, org), select_subjects(tolerated, USER, org)
        )


async def _revoke_in_organization(run: Run, org: OrganizationRenewal, consented: set[str], tolerated: set[str]) -> None:
    name = org.organization.name
    record = await read_record(org)

    def list_pending_users() -> set[str]:
        # A user that this run re-enrolled still has the attributes stored in the CA.
        outdated = list_deviations(org).keys() & org.own.list_users(org.organization).keys()
        return list_unfinished(org, record) | (outdated - tolerated)

    async def revoke(users: set[str], identities: list[str], serials: list[int]) -> None:
        subjects = ", ".join([*sorted(users), *(["unknown identities"] if identities or serials else [])])
        run.emit(Notice(cluster=org.access.name, text=f"{name} is revoking the certificates of {subjects}."))
        await revocation.revoke(org, record, users, identities, serials)
        text = f"The channels of {name} now reject the revoked certificates of {subjects}."
        if org.pending_channels:
            text += " Channels that are waiting for other operators follow when your deployment finishes."
        reenrolled = ", ".join(sorted(users & org.own.list_users(org.organization).keys()))
        if reenrolled:
            text += (
                f" Update your applications with the new keys for {reenrolled} (`{next_command('connect').spell()}`)."
            )
        run.emit(Notice(cluster=org.access.name, text=f"{text} Take a new backup.", code="revoked"))

    users = consented | list_pending_users()
    identities, serials = list_requested_revocations(run.proposal, org, record)
    if users or identities or serials:
        await revoke(users, identities, serials)
    elif not is_published(org, record):
        await publish_lists(org, record)
    users = list_pending_users()
    if users:  # the channels had revocations that the record did not
        await revoke(users, [], [])
    users = list_pending_users()
    if users:
        raise renewal_error(f"{name}'s CA did not assign the preset's attributes to {', '.join(sorted(users))}.")
