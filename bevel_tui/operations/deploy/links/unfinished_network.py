"""What `bevel-tui check` does differently for a network whose deployment has not finished.

A node that is not installed fails every check, which would hide why the deployment stopped. So these nodes count as
one problem, and the links are tested as the deployment tests them.
"""

from __future__ import annotations

from typing import NamedTuple

from bevel_tui.clusters.observe import evaluate
from bevel_tui.operations.deploy.links import link_plan
from bevel_tui.operations.deploy.links.link_tester import LinkTester
from bevel_tui.operations.deploy.probe.check_step import STOPPED, summarize_results
from bevel_tui.operations.deploy.run.gateway_endpoints import list_foreign_endpoints, list_own_endpoints
from bevel_tui.operations.deploy.run.run_lifecycle import Run
from bevel_tui.operations.deploy.run.task_scheduler import Result
from bevel_tui.plan.observed.observed_state import ObservedState, select_each
from bevel_tui.plan.observed.rbac import find_probe_namespace
from bevel_tui.records.checks import CheckResult
from bevel_tui.records.commands import bevel_tui_command
from bevel_tui.records.errors import BevelError
from bevel_tui.records.events import CheckDone
from bevel_tui.records.steps import CheckStep, ReleaseStep
from bevel_tui.text.enumerations import join_names


class UnfinishedNetwork(NamedTuple):
    """The new nodes that are not installed yet, and whether the network has never been deployed completely."""

    nodes: list[ReleaseStep]
    is_first: bool


async def find_unfinished(run: Run) -> UnfinishedNetwork | None:
    """Return what a deployment has left unfinished, or None if nothing is known to be."""
    proposal = run.proposal
    facts = proposal.former_state
    if not proposal.running.has_inventory or (facts is not None and facts.is_complete):
        return None
    new_nodes = [node for node in link_plan.list_new_nodes(proposal) if node.cluster in run.clusters]

    def list_uninstalled(running: ObservedState) -> list[ReleaseStep]:
        return select_each(lambda node: all(one.status != "deployed" for one in running.revisions(node)), new_nodes)

    try:
        nodes = list(await evaluate(list_uninstalled, proposal.running, run.clusters))
    except BevelError:  # Helm's records are Secrets, which a reader may not see
        return None
    if facts is None and not nodes:  # without a record, only a missing node shows that the deployment has stopped
        return None
    return UnfinishedNetwork(nodes, is_first=facts is None or facts.completed is None)


async def check_unfinished(
    run: Run, tester: LinkTester, step: CheckStep, unfinished: UnfinishedNetwork, *, from_pods: bool
) -> Result:
    """Report a cluster's links, and its nodes that are not installed."""
    results = await run.cancel.unless_stopped(_test_links(run, tester, step.cluster, from_pods=from_pods))
    if results is None:
        return STOPPED
    names = [f"{node.organization}/{node.release}" for node in unfinished.nodes if node.cluster == step.cluster]
    if names:
        results.append(_describe_uninstalled(run.network.name, step.cluster, names))
    for result in results:
        run.emit(CheckDone(step=step.id, result=result))
    return summarize_results(results)


async def _test_links(run: Run, tester: LinkTester, cluster: str, *, from_pods: bool) -> list[CheckResult]:
    endpoints = list_own_endpoints(run.plan.steps)
    if not endpoints:
        return []
    endpoints += list_foreign_endpoints(run.proposal)
    local = await tester.test_from_here(endpoints)
    is_shown = run.options.vantage != "clusters"
    results = [result for result in local.list_results() if result.cluster == cluster and is_shown]
    # The cluster's resolver would remember that a name does not exist.
    named = {link.target.cluster for link in local.links if link.target.is_foreign or await tester.is_named(link)}
    endpoints = [endpoint for endpoint in endpoints if endpoint.cluster in named]
    namespace = find_probe_namespace(run.network, cluster)
    if from_pods and endpoints and namespace is not None:
        results += (await tester.test_from_pod(cluster, namespace, endpoints)).list_results()
    return results


def _describe_uninstalled(network: str, cluster: str, names: list[str]) -> CheckResult:
    result = CheckResult(
        id="ledger-installed",
        cluster=cluster,
        target=f"network {network}",
        status="failed",
        summary=f"the deployment of network {network} has not installed {join_names(names, most=3)} in {cluster} yet",
        code="ledger-unfinished",
    )
    remedy = "Fix any other problem first. Then deploy again, unless a deployment is still running."
    return result.with_advice(remedy, bevel_tui_command(network))
