"""Run a plan's reachability checks without deploying it. Any pods started for the checks are deleted afterwards.

If one cluster cannot be read, the others are still checked. Only the results of the link tests stay in the clusters.
"""

from __future__ import annotations

from dataclasses import replace
from functools import partial

from bevel_tui.clusters.connect_clusters import connect_some
from bevel_tui.clusters.connected_cluster import ConnectedCluster
from bevel_tui.clusters.observe import apply_rule
from bevel_tui.clusters.state.link_test_store import store_link_tests
from bevel_tui.diagnosis.refused_deployments import warn_about_refusals
from bevel_tui.operations.connections import explain_api_errors
from bevel_tui.operations.deploy.check_images import check_images
from bevel_tui.operations.deploy.links.link_tester import LinkTester
from bevel_tui.operations.deploy.links.unfinished_network import check_unfinished, find_unfinished
from bevel_tui.operations.deploy.probe.access_check import check_access, fail_unchosen_exposure, read_gateway_ranges
from bevel_tui.operations.deploy.probe.check_step import STOPPED, check_endpoints, summarize_results
from bevel_tui.operations.deploy.probe.ledger_health import check_ledger_health, list_failed_nodes
from bevel_tui.operations.deploy.propose import list_failed_checks, make_partial_proposal
from bevel_tui.operations.deploy.run.check_results import CheckResults
from bevel_tui.operations.deploy.run.check_round import CheckRound
from bevel_tui.operations.deploy.run.gateway_endpoints import list_foreign_endpoints
from bevel_tui.operations.deploy.run.reachability_interface import PodVerdict, Reachability
from bevel_tui.operations.deploy.run.run_lifecycle import Run
from bevel_tui.operations.deploy.run.task_scheduler import Result, Task, TaskHold, execute
from bevel_tui.platforms.registry import platform
from bevel_tui.records.checks import CheckResult
from bevel_tui.records.commands import kubectl
from bevel_tui.records.errors import BevelError
from bevel_tui.records.events import CheckDone
from bevel_tui.records.steps import CheckStep
from bevel_tui.system.tasks import gather_or_stop


async def check_network(run: Run) -> bool:
    """Connect to the clusters and check them all in parallel, in a single pass. Raises BevelError."""
    opened = await run.cancel.unless_stopped(_open_clusters(run))
    if opened is None:
        return False
    steps, cluster_errors = opened
    refusals = await run.cancel.unless_stopped(list_failed_checks(run.proposal, run.clusters)) or []
    reach = run.backends.reach(run.network, run.options)
    by_id = {step.id: step for step in steps}
    unfinished = await find_unfinished(run)
    reach.uninstalled_ids = (
        frozenset(one.id for node in unfinished.nodes for one in node.endpoints) if unfinished else frozenset()
    )
    tester = LinkTester(run.network, run.plan, run.clusters, reach, lambda event: None)
    from_pods = run.options.vantage in ("clusters", "both")
    probes_from_pods = from_pods and not (unfinished and unfinished.is_first)
    check_round = _RequestedRound(run, reach, refusals, probes_from_pods=probes_from_pods)

    async def run_share(step: CheckStep) -> Result:
        results = await run.cancel.unless_stopped(check_round.run_share(step))
        return STOPPED if results is None else summarize_results(results)

    async def perform(task: Task, hold: TaskHold) -> Result:
        step = by_id[task.id]
        own_access = run.clusters.get(step.cluster)
        any_access = next(iter(run.clusters.values()))
        with explain_api_errors((own_access or any_access).client):
            if not step.managed:
                return await _check_from_outside(run, reach, any_access, step)
            if own_access is None:
                return await _check_unreadable_cluster(run, check_round, any_access, step, cluster_errors[step.cluster])
            if unfinished is None:
                result = await run_share(step)
                return _report_refusals(run, step, refusals) or result
            links, result = await gather_or_stop(
                check_unfinished(run, tester, step, unfinished, from_pods=from_pods), run_share(step)
            )
            return _report_refusals(run, step, refusals) or (links if links.outcome != "ok" else result)

    tasks = [Task(step.id, budget=run.options.budget("check")) for step in steps]
    try:
        await execute(tasks, perform, cancel=run.cancel, observe=run.report_step)
    finally:
        await tester.close()
    return True


class _RequestedRound(CheckRound):
    """The round of `bevel-tui check`. `refusals` are the problems that would block a deployment."""

    def __init__(self, run: Run, reach: Reachability, refusals: list[CheckResult], *, probes_from_pods: bool) -> None:
        common = platform(run.network.platform.type).checks().common
        super().__init__(run.plan.network_name, reach, CheckResults(common, list_foreign_endpoints(run.proposal)))
        self.reports_local = run.options.vantage != "clusters"
        self._run = run
        self._refusals = refusals
        self._probes_from_pods = probes_from_pods

    def report(self, step: CheckStep, result: CheckResult) -> None:
        result = fail_unchosen_exposure(self._run.proposal, result)
        super().report(step, result)
        self._emit(step, result)

    def _emit(self, step: CheckStep, result: CheckResult) -> None:
        """Emit a result, with a warning in its remedy if a deployment would be refused. Many remedies end in one."""
        advice = warn_about_refusals(result.advice, self._refusals)
        self._run.emit(CheckDone(step=step.id, result=result.with_advice(advice)))

    async def check_from_here(self, step: CheckStep) -> None:
        run = self._run
        async for result in check_endpoints(run, self.reach, self.results, step, run.options.retry, settled=True):
            self.report_local(step, result)

    async def probe_from_pod(self, step: CheckStep) -> PodVerdict | None:
        if not self._probes_from_pods:
            return None
        return await self.reach.inside(self._run.clusters[step.cluster], self.results, self._run.options.retry)

    async def send_transactions(self, step: CheckStep) -> list[CheckResult]:
        if not self._run.options.transaction:
            return []
        failed = await list_failed_nodes(self._run.proposal, self._run.clusters, self.results.list_all())
        return await self.reach.transactions(self.results, failed)

    async def follow_up(self, step: CheckStep) -> None:
        run = self._run
        if self.is_first(step):
            ranges = await apply_rule(read_gateway_ranges, run.proposal, run.clusters)
            fails = run.options.fail_on_exposure
            self.report(step, check_access(run.proposal, ranges, step.cluster, fails_if_chosen=fails))
            for result in await check_images(run, may_start_pods=self._probes_from_pods and run.network.probe.pods):
                self.report(step, result)

    async def report_ledger(self, step: CheckStep, summary: CheckResult | None) -> None:
        run = self._run
        results = [*self.results.list_all(), *filter(None, [summary])]
        revise = partial(self._emit, step) if self.reports_local else lambda result: None
        line = await check_ledger_health(run.proposal, run.clusters, results, revise, run.options.retry)
        self.report(step, line)
        await store_link_tests(run.plan, run.clusters, results, was_ledger_impaired=line.status == "failed")


async def _check_from_outside(run: Run, reach: Reachability, near: ConnectedCluster, step: CheckStep) -> Result:
    """Check the hostnames and services of a cluster that this run cannot read. Raises ApiError.

    Endpoints whose addresses only the cluster's operator can look up are skipped.
    """
    visible_step = replace(step, endpoints=tuple(e for e in step.endpoints if e.address is None and not e.node_port))
    async for result in reach.elsewhere(near, visible_step):
        run.emit(CheckDone(step=step.id, result=result))
    return Result("ok")


def _report_refusals(run: Run, step: CheckStep, refusals: list[CheckResult]) -> Result | None:
    """Report the problems that would block a deployment in the step's cluster. Return None if there are none."""
    results = [result for result in refusals if result.cluster == step.cluster]
    for result in results:
        run.emit(CheckDone(step=step.id, result=result))
    return Result.failed(results[0].summary, results[0].remedy or "") if results else None


async def _check_unreadable_cluster(
    run: Run, check_round: CheckRound, managed_access: ConnectedCluster, step: CheckStep, error: BevelError
) -> Result:
    """Report that a managed cluster cannot be read, and check it from the outside instead. Raises ApiError."""
    result = CheckResult(
        id="cluster-api",
        category="gateway",
        cluster=step.cluster,
        target=f"context {run.network.cluster(step.cluster).context}",
        status="failed",
        summary=error.message,
        code=f"cluster-{error.code}",
        evidence=error.details,
    ).with_advice(error.remedy, kubectl(None, "version").for_context(run.network.cluster(step.cluster).context))
    run.emit(CheckDone(step=step.id, result=result))
    check_round.results.others[step.cluster] = [result]
    await _check_from_outside(run, check_round.reach, managed_access, step)
    return Result.failed(error.message, error.remedy)


async def _open_clusters(run: Run) -> tuple[list[CheckStep], dict[str, BevelError]]:
    """Connect to the clusters, and return the check steps and an error for each unusable cluster. Raises BevelError."""
    names = {step.cluster for step in _list_check_steps(run) if step.managed}.difference(run.options.forget_clusters)
    run.clusters, errors = await connect_some(run.preset, names, run.options.kubeconfig, run.backends.connect)
    run.adopt(
        await make_partial_proposal(
            run.preset, run.clusters, run.command, run.options, run.backends, has_unusable_clusters=bool(errors)
        )
    )
    steps = _list_check_steps(run)
    run.started(steps)
    return steps, errors


def _list_check_steps(run: Run) -> list[CheckStep]:
    """Return the check steps of all clusters.

    Unmanaged clusters are checked from a managed one, so the list is empty if no cluster is managed.
    """
    steps = [step for step in run.plan.steps if isinstance(step, CheckStep)]
    return steps if any(step.managed for step in steps) else []
