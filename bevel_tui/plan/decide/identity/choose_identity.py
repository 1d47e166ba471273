"""Find the identity of the ledger in the clusters, and choose the one that a deployment records."""

from __future__ import annotations

from bevel_tui.plan.decide.gate.destructive_changes import starts_new_ledger
from bevel_tui.plan.decide.proposal import PlannedProposal
from bevel_tui.plan.decide.recovery.ledger_copies import check_voter_starts
from bevel_tui.plan.observed import stored_records
from bevel_tui.plan.observed.ledger_identity import LedgerIdentity, list_identities, merge_identities
from bevel_tui.plan.observed.observed_state import ObservedState
from bevel_tui.platforms.common.organizations import founder
from bevel_tui.records.effects import GENESIS
from bevel_tui.records.objects import parse_time
from bevel_tui.text.display.time_formats import format_period


def find_identity(running: ObservedState) -> LedgerIdentity | None:
    """Return the recorded identity. That of a backup only counts if no deployment has recorded one in these clusters."""
    histories = running.records.values()
    deployed = list_identities(history.founding for history in histories if not history.founding_backup)
    restored = stored_records.select_latest(
        (history.founding, history.founding_backup) for history in histories if list_identities([history.founding])
    )
    return merge_identities(deployed or list_identities(restored))


def replaces_ledger(proposal: PlannedProposal) -> bool:
    """Return whether a deployment gives up the ledger, with its keys or by starting its validators from block 0."""
    if GENESIS not in proposal.command.allowed or proposal.former_state is None:
        return False
    if starts_new_ledger(proposal.effects):
        return True
    return any(
        verdict.danger == "empty-quorum" and not verdict.block for verdict in check_voter_starts(proposal).verdicts
    )


def choose_identity(proposal: PlannedProposal) -> LedgerIdentity:
    """Return the identity that the ledger has after a deployment."""
    running = proposal.running
    recorded = find_identity(running)
    new_id = proposal.command.new_ledger_id
    is_founding = founder(proposal.network).managed and not proposal.network.platform.joins_chain
    if replaces_ledger(proposal):
        replaced = (*sorted(recorded.ids), *recorded.replaces) if recorded else ()
        return LedgerIdentity(new_id, int(running.time), is_founding, replaces=replaced)
    if recorded is not None:
        return recorded
    if proposal.former_state is None and not (proposal.new_state and proposal.new_state.is_inferred):
        return LedgerIdentity(new_id, int(running.time), is_founding)
    return LedgerIdentity(new_id, int(_find_first_record_time(running)))


def describe_ledger(running: ObservedState) -> str:
    """Return a sentence with the ledger's identity and age, or "" if the clusters have no founding record."""
    if not any(history.founding for history in running.records.values()):
        return ""
    identity = find_identity(running)
    since = identity.since if identity else _find_first_record_time(running)
    age = format_period(running.time - since, is_exact=identity is not None and identity.is_original)
    if identity is None:
        return f"This ledger has no ID yet, and is {age} old."
    return f"This is ledger {identity.id}, which is {age} old."


def _find_first_record_time(running: ObservedState) -> float:
    records = (running.view(name, stored_records.founding_ref(running.network)) for name in running.records)
    times = (parse_time(record.meta.text("creationTimestamp")) for record in records)
    return min([running.time, *filter(None, times)])
