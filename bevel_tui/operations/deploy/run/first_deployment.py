"""List what is still open when a run has brought a network up."""

from __future__ import annotations

from bevel_tui.clusters.local_networks import is_local
from bevel_tui.network.changes.open_items import list_open_items
from bevel_tui.network.ledger.services import list_ledger_nodes
from bevel_tui.network.model import Network
from bevel_tui.plan.decide.proposal import Proposal
from bevel_tui.plan.observed.stored_records import TRANSACTION
from bevel_tui.platforms.common.versions.version_facts import describe_advisories
from bevel_tui.records.open_items import OpenItem
from bevel_tui.records.steps import ReleaseStep


def list_items_after(proposal: Proposal) -> tuple[OpenItem, ...]:
    """Return the open items after a successful run, or none unless it completed a first deployment."""
    if proposal.command.name != "deploy":
        return ()
    records = proposal.running.records.values()
    owed_first_checks = any(TRANSACTION in (record.pending_checks, record.failed_checks) for record in records)
    if proposal.last.was_deployed and not owed_first_checks:
        return ()
    backed_up = {organization for record in records for organization in record.backups}
    returning = _list_returning_organizations(proposal)
    for step in proposal.plan.steps:
        is_new = isinstance(step, ReleaseStep) and step.id not in proposal.existing_ids
        if is_new and step.organization and step.organization not in returning:
            backed_up.discard(step.organization)  # the release may have created keys
    items = list_open_items(proposal.network, backed_up, is_local=is_local(proposal.network))
    if advisories := describe_advisories(proposal.network):
        items += (OpenItem(topic="advisories", state="warning", text=advisories, summary="security advisories"),)
    if proposal.attendance.absent_names:  # the preset earns no tick for what the run has not deployed
        return tuple(item for item in items if item.state != "ok" or item.topic == "backup")
    return items


def _list_returning_organizations(proposal: Proposal) -> set[str]:
    """Return the organizations that already had all of today's nodes, and so reuse their kept or restored keys."""
    former = proposal.former_state
    if former is None:
        return set()
    added = set(_list_node_names(proposal.network)) - set(_list_node_names(former.deployed))
    return set(former.created) - {organization for organization, _ in added}


def _list_node_names(network: Network) -> list[tuple[str, str]]:
    return [(node.organization, node.release) for node in list_ledger_nodes(network)]
