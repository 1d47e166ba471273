"""The link step, which tests a cluster's new links and keeps new nodes waiting while one that they need is blocked.

Nothing permanent is created until the steps of all clusters have reached the milestone `CLEARED`, so the user can still
choose other domains. A step then goes on for as long as any of its links is blocked, to keep its warning current.
"""

from __future__ import annotations

import asyncio
from collections.abc import Collection, Sequence
from typing import TYPE_CHECKING

from bevel_tui.operations.deploy.dns.wait_cluster_dns import list_awaited_names, record_names
from bevel_tui.operations.deploy.links import link_plan
from bevel_tui.operations.deploy.links.link_tester import LinkRow, LinkTester
from bevel_tui.operations.deploy.run.run_context import RunContext
from bevel_tui.operations.deploy.run.task_scheduler import DONE, Result, TaskHold, skip_for
from bevel_tui.plan.decide.decision import NOTHING
from bevel_tui.plan.observed.observed_state import apply_to_each
from bevel_tui.plan.step_queries import add_needed_ids, put_needs_first, select_releases
from bevel_tui.reachability.links.link_results import list_link_findings
from bevel_tui.records.findings import Finding
from bevel_tui.records.steps import AddressStep, LinkStep, Step
from bevel_tui.tasks import run_tasks
from bevel_tui.text.enumerations import join_names

if TYPE_CHECKING:
    from bevel_tui.reachability.links.evaluate_link import Link

#: The milestone at which no link that a cluster needs is blocked.
CLEARED = "cleared"
#: The first and the longest pause between two tests of a blocked link, in seconds.
_FIRST_PAUSE = 2.0
_LONGEST_PAUSE = 15.0
#: The code of the notice that a cluster's links could not be tested.
LINKS_UNTESTED = "links-untested"
_GO_ON = "To install the nodes anyway, add --ignore-links."


async def prepare_link_tests(ctx: RunContext, steps: Sequence[Step]) -> LinkTests:
    """Add the run's link steps to its dependencies, and make the permanent steps wait for them. Raises BevelError."""
    progress = ctx.progress
    has_nodes = bool(link_plan.list_nodes(steps))
    link_steps = [step for step in progress.steps.values() if isinstance(step, LinkStep) and has_nodes]
    needs = dict(progress.needs)
    needs |= {step.id: tuple(need for need in step.needs if need in needs) for step in link_steps}
    held_ids = await _choose_held_steps(ctx) if link_steps else set()
    held_ids -= add_needed_ids(needs, (step.id for step in link_steps))
    parts = dict(progress.partial_needs)
    for name in held_ids & needs.keys():
        needs[name] += tuple(step.id for step in link_steps)
        parts[name] = {**parts.get(name, {}), **{step.id: CLEARED for step in link_steps}}
    progress.needs = dict(put_needs_first(needs))
    progress.partial_needs = parts
    return LinkTests(ctx, link_steps, is_holding=bool(held_ids))


async def _choose_held_steps(ctx: RunContext) -> set[str]:
    """Return the IDs of the steps that wait for the links. A resumption, a repair or a removal never does."""
    proposal = ctx.proposal
    has_needs = any(link_plan.list_holding_groups(proposal, cluster) for cluster in ctx.clusters)
    if ctx.options.ignore_links or not has_needs:
        return set()
    new_nodes = link_plan.list_new_nodes(proposal)
    for node in link_plan.list_nodes(proposal.plan.steps):
        action = ctx.decisions.get(node.id, NOTHING).action
        if (action != "install") if node in new_nodes else (action in ("install", "repair")):
            return set()
    if proposal.former_state is not None:
        removes_nodes = any(step.endpoints for step in select_releases(proposal.removed))
        data = await ctx.evaluate(lambda now: apply_to_each(now.running.has_data, new_nodes))
        if proposal.repairs or removes_nodes or any(data):
            return set()
    return {step.id for step in link_plan.list_permanent_steps(proposal)}


class LinkTests:
    """The link steps of a run. With `is_holding`, other steps wait for them."""

    def __init__(self, ctx: RunContext, steps: Sequence[LinkStep], *, is_holding: bool) -> None:
        self.steps = tuple(steps)
        self.tester = LinkTester(ctx.network, ctx.plan, ctx.clusters, ctx.tools.reach, ctx.emit)
        self._ctx = ctx
        self._is_holding = is_holding

    async def perform(self, step: LinkStep, hold: TaskHold) -> Result:
        """Run a link step."""
        ctx = self._ctx
        if all(ctx.decisions.get(node.id, NOTHING).action == "none" for node in link_plan.list_new_nodes(ctx.proposal)):
            return Result("unchanged")
        groups = link_plan.list_holding_groups(ctx.proposal, step.cluster) if self._is_holding else []
        test = _ClusterLinks(ctx, self.tester, step, groups, hold)
        result = await ctx.cancel.unless_stopped(test.run(tests_from_here=step is self.steps[0]))
        return result or (Result("ok") if CLEARED in hold.parts else Result("cancelled", "stopped while testing links"))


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
        self._ctx = ctx
        self._tester = tester
        self._step = step
        self._groups = groups
        self._hold = hold
        self._row: LinkRow | None = None
        self._causes: list[Finding] = []
        targets = {endpoint.cluster for endpoint in step.endpoints}
        addresses = [one for one in ctx.plan.steps if isinstance(one, AddressStep) and one.cluster in targets]
        self._gateway_ids = {need for address in addresses for need in address.needs}

    async def run(self, *, tests_from_here: bool) -> Result:
        ctx = self._ctx
        if ctx.network.gateway.type != "haproxy":  # a pod cannot tell when other gateways have started
            await ctx.progress.wait_for_end(self._gateway_ids)
        failure = await self._wait_until_cleared()
        if failure is not None:
            return failure
        self._hold.reached(CLEARED)
        # The final checks test all links again.
        others = [step.id for step in ctx.plan.steps if step.id in ctx.progress.needs]
        async with run_tasks(self._follow_links(tests_from_here), ctx.progress.wait_for_end(others)) as tasks:
            await asyncio.wait(tasks, return_when=asyncio.FIRST_COMPLETED)
            if tasks[0].done():
                tasks[0].result()
        ctx.stalls.end_stall(self._step.id)
        return Result("ok")

    async def _wait_until_cleared(self) -> Result | None:
        """Return None once the new nodes may be installed, or else the step's result."""
        ctx = self._ctx
        ignoring = ctx.control.ignoring_links if ctx.control is not None else asyncio.Event()
        if self._groups:
            async with run_tasks(self._test_needed_links(), ignoring.wait()) as tasks:
                await asyncio.wait(tasks, timeout=self._choose_limit(), return_when=asyncio.FIRST_COMPLETED)
                if tasks[0].done():
                    return self._find_failed_gateway() if tasks[0].result() is False else None
                if not ignoring.is_set():
                    return self._give_up()
        return None

    def _choose_limit(self) -> float | None:
        """Return how long a release would wait for the link, if it were installed without this test."""
        budget = self._ctx.options.budget("release")
        releases = select_releases(self._ctx.plan.steps)
        extra = max((step.waits_up_to for step in releases if step.cluster == self._step.cluster), default=0.0)
        return None if budget is None else budget + extra

    async def _test_needed_links(self) -> bool:
        """Repeat the test until no needed link is blocked or starting. Return False if a gateway has failed."""
        pause = _FIRST_PAUSE
        targets = {endpoint.cluster for group in self._groups for endpoint in group}
        while True:
            row = await self._test_links()
            cutting = row.list_cutting_links(self._groups)
            starting = [link for link in row.links if link.state == "starting" and link.target.cluster in targets]
            if not cutting and not starting:
                return True
            names = join_names(dict.fromkeys(link.target.cluster for link in (*cutting, *starting)), most=3)
            self._ctx.report_wait(self._step, f"pods in {self._step.cluster} to reach {names}")
            self._report_causes(row, cutting)
            pause = await self._pause(row, pause)
            if self._find_failed_gateway() is not None:
                return False

    async def _follow_links(self, tests_from_here: bool) -> None:
        """Warn about the blocked links, and repeat the test until there are none."""
        row = self._row or await self._test_links()
        self._report_causes(row, ())
        if tests_from_here:
            await self._ctx.progress.wait_for_end(self._gateway_ids)
            await self._tester.test_from_here(self._step.endpoints)
        pause = _FIRST_PAUSE
        while any(link.state in ("blocked", "starting") for link in row.links):
            pause = await self._pause(row, pause)
            row = await self._test_links()
            self._report_causes(row, ())

    async def _test_links(self) -> LinkRow:
        ctx = self._ctx
        step = self._step
        names = list_awaited_names(ctx, step.cluster) | {one.host for group in self._groups for one in group}
        row = self._row = await self._tester.test_from_pod(step.cluster, str(step.namespace), step.endpoints, names)
        record_names(ctx, row.report)
        if row.report.probe_log is None:
            ctx.notify(
                step, f"The links from {step.cluster} were not tested: {row.report.skipped}.", code=LINKS_UNTESTED
            )
        return row

    async def _pause(self, row: LinkRow, seconds: float) -> float:
        """Wait until another test is worthwhile, and return the length of the next pause."""
        if any(not link.target.is_ready for link in row.links):
            await self._ctx.progress.wait_for_end(self._gateway_ids)
        await asyncio.sleep(seconds)
        return min(2 * seconds, _LONGEST_PAUSE)

    def _report_causes(self, row: LinkRow, cutting: Collection[Link]) -> None:
        others = [link for link in row.links if link.state == "blocked" and link not in cutting]
        # One change to a firewall should open all of a cluster's links, whether or not the run needs them.
        alike = [
            link for link in others if any((link.fault, link.outcome) == (one.fault, one.outcome) for one in cutting)
        ]
        holding = [link for link in row.links if link in cutting or link in alike]
        self._causes = list_link_findings(holding, row.report, "error")
        warnings = list_link_findings([link for link in others if link not in alike], row.report, "warning")
        if self._causes or warnings:
            self._ctx.stalls.report_causes(self._step.id, [*self._causes, *warnings], is_holding=bool(self._causes))
        else:
            self._ctx.stalls.end_stall(self._step.id)

    def _find_failed_gateway(self) -> Result | None:
        results = self._ctx.progress.results
        failed = sorted(name for name in self._gateway_ids if name in results and results[name].outcome not in DONE)
        return skip_for(failed[0]) if failed else None

    def _give_up(self) -> Result:
        if not self._causes:
            return Result.failed(f"The links from {self._step.cluster} could not be tested in time.", _GO_ON)
        errors = [cause.model_copy(update={"severity": "error"}) for cause in self._causes]
        self._ctx.stalls.report_causes(self._step.id, errors, is_holding=True)
        return Result.failed(self._causes[0].cause, self._causes[0].remedy)
