"""Run one round of checks on all clusters, for `check`, the end of a deployment, `status` and the dashboard.

Each cluster's step runs its own share of the round, so a timeout, an error or a retry affects only that step. A stage
needs the previous stage's results from all clusters, so a share waits for the shares that are behind it. It only waits
for those that are running: one that has failed or never starts holds up nothing, and one that is retried joins again.
"""

from __future__ import annotations

import asyncio
import math
from abc import ABC, abstractmethod
from collections.abc import Iterable
from typing import TYPE_CHECKING

from bevel_tui.operations.deploy.run.check_results import CheckResults
from bevel_tui.records.checks import CheckResult
from bevel_tui.records.steps import CheckStep
from bevel_tui.system.loop_delays import measure_delays

if TYPE_CHECKING:
    from bevel_tui.operations.deploy.run.reachability_interface import PodVerdict, Reachability


class CheckRound(ABC):
    """The stages of a round, and their order. Each command fills in the stages that it runs."""

    #: Whether the steps report the results from this machine. They are needed to evaluate the others in any case.
    reports_local = True

    def __init__(self, network_name: str, reach: Reachability, results: CheckResults) -> None:
        self.network_name = network_name
        self.reach = reach
        self.results = results
        #: What each cluster's latest share has reported.
        self.reported: dict[str, list[CheckResult]] = {}
        #: The number of stages that each cluster's share has finished. An interrupted share has no entry.
        self._stages: dict[str, float] = {}
        self._moved = asyncio.Event()

    async def run_share(self, step: CheckStep) -> list[CheckResult]:
        """Run a cluster's share of the round, and return the results that it has reported. Raises ApiError."""
        self.reported[step.cluster] = []
        self.results.others[step.cluster] = []
        self._stages[step.cluster] = 0
        try:
            await asyncio.sleep(0)  # the steps that were started with this one must join before it begins
            async with measure_delays() as delays:
                self.results.delays[step.cluster] = delays
                await self._run_stages(step)
            self._stages[step.cluster] = math.inf
        except BaseException:
            del self._stages[step.cluster]
            raise
        finally:
            self._moved.set()
        return self.reported[step.cluster]

    async def _run_stages(self, step: CheckStep) -> None:
        await self.check_from_here(step)
        await self._finish_stage(step)

        comparisons = self.reach.agreement(step.cluster, self.results)
        self.results.others[step.cluster] += comparisons
        for result in comparisons:
            self.report_local(step, result)
        evaluate_pod = await self.probe_from_pod(step)
        await self._finish_stage(step)

        if evaluate_pod is not None:
            self.add_results(step, evaluate_pod())
        if self.is_first(step):
            self.add_results(step, await self.send_transactions(step))
        await self._finish_stage(step)

        await self.follow_up(step)
        await self._finish_stage(step)

        if self.is_first(step):
            await self.report_ledger(step, self.results.summarize(step.cluster, self.network_name))

    async def _finish_stage(self, step: CheckStep) -> None:
        """Wait until every running share has finished as many stages as this one."""
        self._stages[step.cluster] += 1
        self._moved.set()
        while min(self._stages.values()) < self._stages[step.cluster]:
            self._moved.clear()
            await self._moved.wait()

    def is_first(self, step: CheckStep) -> bool:
        """Return whether a step does the network-wide work. The next one takes over if it is interrupted."""
        return step.cluster == min(self._stages)

    def add_results(self, step: CheckStep, results: Iterable[CheckResult]) -> None:
        """Record and report results that are not from this machine's checks of the endpoints."""
        for result in results:
            self.results.others[step.cluster].append(result)
            self.report(step, result)

    def report_local(self, step: CheckStep, result: CheckResult) -> None:
        """Report a result from this machine, unless these are hidden."""
        if self.reports_local:
            self.report(step, result)

    def report(self, step: CheckStep, result: CheckResult) -> None:
        """Make a result count for the outcome of a step. Commands that have events extend this to emit one."""
        self.reported[step.cluster].append(result)

    @abstractmethod
    async def check_from_here(self, step: CheckStep) -> None:
        """Check a cluster's endpoints from this machine, and pass the results to `CheckResults.add_local`."""

    async def probe_from_pod(self, step: CheckStep) -> PodVerdict | None:
        """Test all gateways from a pod in the step's cluster, or return None if this round starts no pods."""
        return None

    async def send_transactions(self, step: CheckStep) -> list[CheckResult]:
        """Send the test transactions if this round has any, and return their results."""
        return []

    async def follow_up(self, step: CheckStep) -> None:
        """Run the checks that have to come last."""
        return

    @abstractmethod
    async def report_ledger(self, step: CheckStep, summary: CheckResult | None) -> None:
        """Report the Ledger line. `summary` combines the results of the nodes, and is None if none was queried."""
