"""Mark the old cluster that a deployment replaces as retired.

Without the mark, a command that only connects to the old cluster could not know that the network has moved. A command
connects to just one cluster if the network has no others, or if ``--as`` is used, for example.
"""

from __future__ import annotations

from typing import TYPE_CHECKING

from bevel_tui.clusters.observe import apply_rule
from bevel_tui.clusters.operation import connect_cluster
from bevel_tui.clusters.search_sites import list_site_readers
from bevel_tui.plan.decide.moves.old_nodes import OldCluster
from bevel_tui.plan.decide.moves.placement_rules import (
    build_cleanup_command,
)
from bevel_tui.plan.decide.moves.replaced_clusters import find_moves
from bevel_tui.plan.observed.cluster_identities import MOVED_TO, Home, format_successor
from bevel_tui.plan.observed.placement import NetworkSite
from bevel_tui.plan.observed.stored_records import founding_ref, inventory_ref
from bevel_tui.records.errors import BevelError
from bevel_tui.records.events import Notice
from bevel_tui.text.shell import quoted

if TYPE_CHECKING:
    from bevel_tui.operations.deploy.run.run_lifecycle import Run


async def retire_predecessors(run: Run) -> None:
    """Mark the records in each reachable replaced cluster as retired. Failures only produce a warning."""
    if run.command.plan is not None:
        return
    moves = await apply_rule(find_moves, run.proposal, run.clusters, list_site_readers(run.options.kubeconfig))
    homes = run.proposal.running.placement.predict_homes()
    for move in moves:
        if move.identity:
            successor = Home(move.identity, homes[move.cluster].moves if move.cluster in homes else 0)
            for old in move.unmarked:
                await _retire(run, old, successor)


async def _retire(run: Run, old: OldCluster, successor: Home) -> None:
    subject = f"The old cluster in context {quoted(old.site.context)}"
    try:
        await _mark_retired(old.site, successor)
    except BevelError as error:
        run.warn(f"{subject} could not be marked as retired. {error.message}", cluster=old.name)
        return
    text = f"{subject} is now marked as retired. Once the move has succeeded, empty it: {build_cleanup_command(old.site).spell()}"
    run.emit(Notice(cluster=old.name, text=text, code="cluster-retired"))


async def _mark_retired(site: NetworkSite, successor: Home) -> None:
    ref = founding_ref(site.network) if site.history.founding else inventory_ref(site.network)
    async with connect_cluster(site.cluster, site.context, site.kubeconfig) as access:
        await access.client.patch(ref, {"metadata": {"annotations": {MOVED_TO: format_successor(successor)}}})
