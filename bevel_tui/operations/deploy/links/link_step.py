"""The link step, which tests a cluster's new links and keeps new nodes waiting while one that they need is blocked.

Nothing permanent is created until the steps of all clusters have reached the milestone `CLEARED`, so the user can still
choose other domains. A step then goes on for as long as any of its links is blocked, to keep its warning current.
Links to other operators hold nothing, but are tested as soon as their gateways appear.
"""

from __future__ import annotations

import asyncio
from collections.abc import Collection, Mapping, Sequence
from typing import TYPE_CHECKING

from bevel_tui.clusters.kube.api_errors import ApiError
from bevel_tui.operations.deploy.dns.wait_cluster_dns import list_awaited_names, record_names
from bevel_tui.operations.deploy.links import link_plan
from bevel_tui.operations.deploy.links.link_tester import LinkRow, LinkTester
from bevel_tui.operations.deploy.run.gateway_endpoints import list_own_endpoints
from bevel_tui.operations.deploy.run.run_context import RunContext
from bevel_tui.operations.deploy.run.stall_watch import CLEARED, STALL_SECONDS
from bevel_tui.operations.deploy.run.task_scheduler import DONE, Result, TaskHold, skip_for
from bevel_tui.plan.decide.decision import NOTHING
from bevel_tui.plan.observed.observed_state import apply_to_each
from bevel_tui.plan.step_queries import add_needed_ids, put_needs_first, select_releases
from bevel_tui.reachability.links.link_results import list_link_findings
from bevel_tui.records.findings import Finding
from bevel_tui.records.steps import AddressStep, LinkStep, Step
from bevel_tui.system.tasks import gather_all, run_tasks
from bevel_tui.text.enumerations import join_names

if TYPE_CHECKING:
    from bevel_tui.reachability.links.evaluate_link import Link

#: The first and the longest pause between two tests of a blocked link, in seconds.
_FIRST_PAUSE = 2.0
_LONGEST_PAUSE = 15.0
#: The code of the notice that a cluster's links could not be tested.
LINKS_UNTESTED = "links-untested"
#: How many tests in a row may fail to run before a blocked link counts as unproven again.
_MAX_MISSED_TESTS = 3


async def prepare_link_tests(ctx: RunContext, steps: Sequence[Step]) -> LinkSteps:
    """Add the run's link steps to its dependencies, and make the permanent steps wait for them. Raises BevelError."""
    progress = ctx.progress
    has_nodes = bool(link_plan.list_nodes(steps))
    link_steps = [step for step in progress.steps.values() if isinstance(step, LinkStep) and has_nodes]
    needs = dict(progress.needs)
    needs |= {step.id: tuple(need for need in step.needs if need in needs) for step in link_steps}
    groups = link_plan.map_holding_groups(ctx.proposal) if link_steps and not ctx.options.ignore_links else {}
    held_ids = await _choose_held_steps(ctx) if groups.keys() & ctx.clusters.keys() else set()
    held_ids -= add_needed_ids(needs, (step.id for step in link_steps))
    parts = dict(progress.partial_needs)
    for name in held_ids & needs.keys():
        needs[name] += tuple(step.id for step in link_steps)
        parts[name] = {**parts.get(name, {}), **{step.id: CLEARED for step in link_steps}}
    progress.needs = dict(put_needs_first(needs))
    progress.partial_needs = parts
    return LinkSteps(ctx, link_steps, groups if held_ids else {})


async def _choose_held_steps(ctx: RunContext) -> set[str]:
    """Return the IDs of the steps that wait for the links. A resumption, a repair or a removal never does."""
    proposal = ctx.proposal
    new_nodes = link_plan.list_new_nodes(proposal)
    new_ids = {node.id for node in new_nodes}
    for node in link_plan.list_nodes(proposal.plan.steps):
        action = ctx.decisions.get(node.id, NOTHING).action
        is_resumed = node.id in new_ids and action != "install"
        is_repaired = node.id not in new_ids and action in ("install", "repair")
        if is_resumed or is_repaired:
            return set()
    if proposal.former_state is not None:
        removes_nodes = any(step.endpoints for step in select_releases(proposal.removed))
        data = await ctx.evaluate(lambda now: apply_to_each(now.running.has_data, new_nodes))
        if proposal.repairs or removes_nodes or any(data):
            return set()
    return {step.id for step in link_plan.list_permanent_steps(proposal)}


def choose_hold_limit(ctx: RunContext, step: LinkStep) -> float | None:
    """Return how long a release would wait for a link, if it were installed without the test."""
    budget = ctx.options.budget("release")
    releases = [release for release in select_releases(ctx.plan.steps) if release.cluster == step.cluster]
    extra = max((release.waits_up_to for release in releases), default=0.0)
    return None if budget is None else budget + extra


class LinkSteps:
    """The link steps of a run. `groups` has the links that other steps wait for, by cluster."""

    def __init__(
        self, ctx: RunContext, steps: Sequence[LinkStep], groups: Mapping[str, Sequence[link_plan.NeededGroup]]
    ) -> None:
        self.steps = tuple(steps)
        self.tester = LinkTester(ctx.network, ctx.plan, ctx.clusters, ctx.tools.reach, ctx.emit)
        self._ctx = ctx
        self._groups = groups
        self._attempts: dict[str, _ClusterLinks] = {}

    async def perform(self, step: LinkStep, hold: TaskHold) -> Result:
        """Run a link step."""
        ctx = self._ctx
        if all(ctx.decisions.get(node.id, NOTHING).action == "none" for node in link_plan.list_new_nodes(ctx.proposal)):
            return Result("unchanged")
        groups = self._groups.get(step.cluster, ())
        attempt = self._attempts[step.id] = _ClusterLinks(ctx, self.tester, step, groups, hold)
        result = await ctx.cancel.unless_stopped(attempt.run(tests_from_here=step is self.steps[0]))
        return result or (Result("ok") if CLEARED in hold.parts else Result("cancelled", "stopped while testing links"))

    def end_hold(self, step: LinkStep) -> Result:
        """Return the result of a step that has reached its time limit. It fails only if a link was proven to be blocked."""
        causes = self._attempts[step.id].causes
        if not causes:
            self._ctx.notify(step, f"The links from {step.cluster} could not be tested in time.", code=LINKS_UNTESTED)
            return Result("ok")
        errors = [cause.model_copy(update={"severity": "error"}) for cause in causes]
        self._ctx.stalls.report_causes(step.id, errors, is_holding=True)
        return Result.failed(causes[0].cause, causes[0].remedy)


class _ClusterLinks:
    """One attempt at a link step. `groups` are the endpoints that must be reachable before it is `CLEARED`."""

    def __init__(
        self,
        ctx: RunContext,
        tester: LinkTester,
        step: LinkStep,
        groups: Sequence[link_plan.NeededGroup],
        hold: TaskHold,
    ) -> None:
        #: why the step is holding the run
        self.causes: list[Finding] = []
        self._ctx = ctx
        self._tester = tester
        self._step = step
        self._groups = groups
        self._hold = hold
        self._row: LinkRow | None = None
        self._needed_clusters = {endpoint.cluster for group in groups for endpoint in group}

    async def run(self, *, tests_from_here: bool) -> Result:
        ctx = self._ctx
        failure = await self._wait_until_cleared() if self._groups else None
        if failure is not None:
            return failure
        self._hold.reached(CLEARED)
        self._hold.lift_time_limit()
        # The final checks test all links again.
        others = [step.id for step in ctx.plan.steps if step.id in ctx.progress.needs]
        async with run_tasks(self._follow_links(tests_from_here), ctx.progress.wait_for_end(others)) as tasks:
            await asyncio.wait(tasks, return_when=asyncio.FIRST_COMPLETED)
            if tasks[0].done():
                tasks[0].result()
        return Result("ok")

    async def _wait_until_cleared(self) -> Result | None:
        """Return None once the new nodes may be installed, or else the step's result."""
        control = self._ctx.control
        ignoring = control.ignoring_links if control is not None else asyncio.Event()
        async with run_tasks(self._test_needed_links(), ignoring.wait(), self._wait_for_lost_cluster()) as tasks:
            await asyncio.wait(tasks, timeout=STALL_SECONDS, return_when=asyncio.FIRST_COMPLETED)
            if not any(task.done() for task in tasks) and self._row is None:
                self._ctx.stalls.report_causes(self._step.id, ())
            await asyncio.wait(tasks, return_when=asyncio.FIRST_COMPLETED)
            may_continue = next(task for task in tasks if task.done()).result()
        return None if may_continue else self._find_failed_gateway()

    async def _wait_for_lost_cluster(self) -> bool:
        """Wait until a cluster that the test depends on is silent twice in a row, while no link is proven to be blocked.

        The test itself would only give up after each of its requests has timed out. One silence may be a restart of the
        API server. Return False if a needed gateway has failed.
        """
        ctx = self._ctx
        names = sorted({self._step.cluster, *self._needed_clusters} & ctx.clusters.keys())
        silent: list[str] = []
        lost: list[str] = []
        while self.causes or not lost:
            await asyncio.sleep(STALL_SECONDS)
            answers = await gather_all(self._is_responding(name) for name in names)
            silent_before = silent
            silent = [name for name, is_responding in zip(names, answers, strict=True) if not is_responding]
            lost = [name for name in silent if name in silent_before]
        text = f"The links from {self._step.cluster} were not tested: there is no response from {join_names(lost)}."
        ctx.warn(self._step, text, code=LINKS_UNTESTED)
        ctx.stalls.end_stall(self._step.id)
        return self._find_failed_gateway() is None

    async def _is_responding(self, cluster: str) -> bool:
        try:
            await self._ctx.clusters[cluster].client.version()
        except ApiError as error:
            return error.status != 0
        return True

    async def _test_needed_links(self) -> bool:
        """Repeat the test until no needed link is blocked or starting. Return False if a needed gateway has failed."""
        await self._wait_for_other_gateways(self._needed_clusters)
        pause = _FIRST_PAUSE
        missed_tests = 0
        while self._find_failed_gateway() is None:
            row = await self._test_links()
            missed_tests = missed_tests + 1 if row.report.probe_log is None else 0
            keeps_verdict = bool(self.causes) and 0 < missed_tests <= _MAX_MISSED_TESTS
            if not keeps_verdict and not self._report_needed_links(row):
                return True
            pause = await self._pause(row, self._needed_clusters, pause)
        return False

    def _report_needed_links(self, row: LinkRow) -> bool:
        """Report the needed links that are blocked or starting, and return whether there are any."""
        cutting = row.list_cutting_links(self._groups)
        starting = [one for one in row.links if one.state == "starting" and one.target.cluster in self._needed_clusters]
        if not cutting and not starting:
            return False
        names = join_names(dict.fromkeys(link.target.cluster for link in (*cutting, *starting)), most=3)
        self._ctx.report_wait(self._step, f"pods in {self._step.cluster} to reach {names}")
        self._report_causes(row, cutting)
        return True

    async def _follow_links(self, tests_from_here: bool) -> None:
        """Warn about the blocked links, and repeat the test until there are none, and no gateway is awaited."""
        clusters = {endpoint.cluster for endpoint in self._step.endpoints}
        if self._row is None:
            await self._wait_for_other_gateways(clusters)
        row = self._row or await self._test_links()
        self._report_causes(row, ())
        if tests_from_here:
            await self._ctx.progress.wait_for_end(self._list_gateway_ids(clusters))
            await self._tester.test_from_here(self._step.endpoints)
        pause = _FIRST_PAUSE
        while row.has_faults or row.awaited_targets:
            pause = await self._pause(row, clusters, pause)
            if row.has_faults or await self._tester.has_changed(row.awaited_targets):
                row = await self._test_links()
                self._report_causes(row, ())

    async def _test_links(self) -> LinkRow:
        ctx = self._ctx
        step = self._step
        names = list_awaited_names(ctx, step.cluster) | {one.host for group in self._groups for one in group}
        names &= {endpoint.host for endpoint in list_own_endpoints(ctx.plan.steps)}
        row = self._row = await self._tester.test_from_pod(step.cluster, str(step.namespace), step.endpoints, names)
        record_names(ctx, row.report)
        if row.report.probe_log is None:
            text = f"The links from {step.cluster} were not tested: {row.report.skipped}."
            ctx.notify(step, text, code=LINKS_UNTESTED)
        return row

    async def _pause(self, row: LinkRow, clusters: Collection[str], seconds: float) -> float:
        """Wait until another test of the links to `clusters` is worthwhile, and return the length of the next pause."""
        starting = {link.target.cluster for link in row.links if not link.target.is_ready}
        await self._ctx.progress.wait_for_end(self._list_gateway_ids(starting.intersection(clusters)))
        await asyncio.sleep(seconds)
        return min(2 * seconds, _LONGEST_PAUSE)

    def _report_causes(self, row: LinkRow, cutting: Collection[Link]) -> None:
        others = [link for link in row.links if link.fault and link.state != "starting" and link not in cutting]
        # One change to a firewall should open all of a cluster's links, whether or not the run needs them.
        faults = {(link.fault, link.outcome) for link in cutting}
        alike = [link for link in others if (link.fault, link.outcome) in faults and link.state == "blocked"]
        holding = [link for link in row.links if link in cutting or link in alike]
        self.causes = list_link_findings(holding, row.report, "error")
        warnings = list_link_findings([link for link in others if link not in alike], row.report, "warning")
        if self.causes or warnings:
            self._ctx.stalls.report_causes(self._step.id, [*self.causes, *warnings], is_holding=bool(self.causes))
        else:
            self._ctx.stalls.end_stall(self._step.id)

    def _list_gateway_ids(self, clusters: Collection[str]) -> set[str]:
        """Return the steps that install the gateways of some clusters."""
        addresses = [one for one in self._ctx.plan.steps if isinstance(one, AddressStep) and one.cluster in clusters]
        return {need for address in addresses if address.managed for need in address.needs}

    async def _wait_for_other_gateways(self, clusters: Collection[str]) -> None:
        """Wait until the gateways are installed, unless they are HAProxy, whose start a pod can wait for by itself."""
        if self._ctx.network.gateway.type != "haproxy":
            await self._ctx.progress.wait_for_end(self._list_gateway_ids(clusters))

    def _find_failed_gateway(self) -> Result | None:
        results = self._ctx.progress.results
        ended = self._list_gateway_ids(self._needed_clusters) & results.keys()
        failed = sorted(name for name in ended if results[name].outcome not in DONE)
        return skip_for(failed[0]) if failed else None
