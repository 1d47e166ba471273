"""Find the old cluster that a deployment replaces, by its UID, and mark it as retired.

Without the mark, a command that only connects to the old cluster could not know that the network has moved. A command
connects to just one cluster if the network has no others, or if ``--as`` is used, for example.
"""

from __future__ import annotations

from dataclasses import replace
from functools import partial
from typing import TYPE_CHECKING

from bevel_tui.clusters.observe import apply_rule
from bevel_tui.clusters.operation import connect_cluster, evaluate_in
from bevel_tui.clusters.read_answers import Readers
from bevel_tui.clusters.state.find_networks import find_all_sites
from bevel_tui.plan.decide.placement_rules import FindPredecessor, Predecessor, find_predecessors, list_running_nodes
from bevel_tui.plan.observed.cluster_identities import MOVED_TO, Home, format_successor
from bevel_tui.plan.observed.placement import NetworkSite
from bevel_tui.plan.observed.stored_records import founding_ref, inventory_ref
from bevel_tui.records.errors import BevelError
from bevel_tui.records.events import Notice
from bevel_tui.records.text.shell import quoted

if TYPE_CHECKING:
    from bevel_tui.operations.deploy.run.run_lifecycle import Run


async def read_predecessor(kubeconfig: str | None, question: FindPredecessor) -> Predecessor | None:
    """Search all kubeconfig contexts for the replaced cluster. Raises BevelError if it stops responding."""
    for file in dict.fromkeys((kubeconfig, question.kubeconfig or kubeconfig)):
        sites = await find_all_sites(question.network, file)
        site = next((site for site in sites if site.identity == question.uid), None)
        if site:
            site = replace(site, kubeconfig=site.kubeconfig or file)
            async with connect_cluster(site.cluster, site.context, site.kubeconfig) as access:
                rule = partial(list_running_nodes, cluster=site.cluster, namespaces=question.namespaces)
                return Predecessor(site, await evaluate_in(access, rule))
    return None


async def retire_predecessors(run: Run) -> None:
    """Mark the records in each reachable replaced cluster as retired. Failures only produce a warning."""
    readers: Readers = {FindPredecessor: partial(read_predecessor, run.options.kubeconfig)}
    predecessors = await apply_rule(find_predecessors, run.proposal, run.clusters, readers)
    homes = run.proposal.running.placement.predict_homes()
    for name, predecessor in predecessors.items():
        site = predecessor.site
        context = quoted(predecessor.site.context)
        if homes[name].uid == site.identity:  # the new cluster's UID could not be read
            continue
        try:
            await _mark_retired(site, homes[name])
        except BevelError as error:
            run.warn(
                f"The old cluster in context {context} could not be marked as retired. {error.message}", cluster=name
            )
            continue
        kubeconfig = f" --kubeconfig {quoted(site.kubeconfig)}" if site.kubeconfig else ""
        text = (
            f"The old cluster in context {context} is now marked as retired. Once the move has succeeded, empty it: "
            f"bevel-tui cleanup {site.network} --context {context}{kubeconfig}"
        )
        run.emit(Notice(cluster=name, text=text, code="cluster-retired"))


async def _mark_retired(site: NetworkSite, successor: Home) -> None:
    ref = founding_ref(site.network) if site.history.founding else inventory_ref(site.network)
    async with connect_cluster(site.cluster, site.context, site.kubeconfig) as access:
        await access.client.patch(ref, {"metadata": {"annotations": {MOVED_TO: format_successor(successor)}}})
