"""List what is still open when a run has brought a network up."""

from __future__ import annotations

from bevel_tui.clusters.local_networks import is_local
from bevel_tui.network.open_items import list_open_items
from bevel_tui.plan.decide.proposal import Proposal
from bevel_tui.plan.observed.stored_records import TRANSACTION
from bevel_tui.records.open_items import OpenItem
from bevel_tui.records.steps import ReleaseStep


def list_items_after(proposal: Proposal) -> tuple[OpenItem, ...]:
    """Return the open items after a successful run, or none unless it completed a first deployment."""
    if proposal.command.name != "deploy":
        return ()
    records = proposal.running.records.values()
    owed_first_checks = any(TRANSACTION in (record.pending_checks, record.failed_checks) for record in records)
    if proposal.was_deployed and not owed_first_checks:
        return ()
    backed_up = {organization for record in records for organization in record.backups}
    for step in proposal.plan.steps:
        if isinstance(step, ReleaseStep) and step.organization and step.id not in proposal.existing_ids:
            backed_up.discard(step.organization)  # the release may have created keys
    return list_open_items(proposal.network, backed_up, is_local=is_local(proposal.network))
