"""Collect the results of a run's check steps and synchronize the steps, so that clusters can be compared.

The steps meet at three barriers: after every cluster has been checked from this machine, after every cluster has been
checked from a pod, and after all results have been compared. A deployment adds a fourth, after stale failures have been
rechecked. A step that fails or is stopped leaves all barriers so that it does not block the others.
"""

from __future__ import annotations

import asyncio
from collections.abc import Iterable, Mapping
from dataclasses import dataclass, field

from bevel_tui.plan.observed import stored_records
from bevel_tui.reachability.ledger_summary import Words, summarize_ledger_checks
from bevel_tui.reachability.probe_pod.cluster_paths import PodReport
from bevel_tui.records.checks import CheckResult
from bevel_tui.records.steps import CheckStep, Endpoint

#: The code of a `PodReport`'s problem if no pod was needed, as opposed to one that could not run.
NOTHING_TO_PROBE = "nothing-to-probe"


class Barrier:
    """Blocks until every member has either arrived or dropped out."""

    def __init__(self, members: Iterable[str]) -> None:
        self._missing = set(members)
        self._all = asyncio.Event()
        if not self._missing:
            self._all.set()

    def leave(self, member: str) -> None:
        """Mark a member as having arrived or dropped out. Repeated calls have no effect."""
        self._missing.discard(member)
        if not self._missing:
            self._all.set()

    async def wait(self) -> None:
        """Wait until all members have arrived."""
        await self._all.wait()


class CheckRounds:
    """Collects the check results of all clusters.

    `results` holds the latest results from this machine, and `reports` holds the reports received from in-cluster
    probes. `common` returns the platform's summary of a healthy ledger.
    """

    def __init__(self, steps: Iterable[str], common: Words = lambda results: ()) -> None:
        members = tuple(steps)
        self._common = common
        self.here = Barrier(members)
        self.inside = Barrier(members)
        self.end = Barrier(members)
        self.repeated = Barrier(members)
        self._results: dict[tuple[str, str, str], CheckResult] = {}
        self.reports: dict[str, PodReport] = {}
        #: The results from all vantage points.
        self._ledger: dict[tuple[str, str, str, str], CheckResult] = {}
        #: Each cluster's endpoints, with their resolved addresses.
        self.endpoints: dict[str, tuple[Endpoint, ...]] = {}

    @property
    def results(self) -> list[CheckResult]:
        """The latest result of every check run from this machine."""
        return list(self._results.values())

    @property
    def well(self) -> bool:
        """Whether all checks from this machine have passed so far."""
        return all(result.status != "failed" for result in self._results.values())

    def answered(self, result: CheckResult) -> None:
        """Record the result of a check from this machine, replacing any earlier result of the same check."""
        self._results[result.id, result.cluster, result.target] = result
        self.add_result(result)

    def add_result(self, result: CheckResult) -> None:
        """Record a result from any vantage point, or a comparison, for use in the ledger summary."""
        self._ledger[result.id, result.cluster, result.target, result.vantage] = result

    def list_results(self) -> list[CheckResult]:
        """Return the latest result of every check, whether it ran from this machine or from a pod."""
        return list(self._ledger.values())

    def first(self, cluster: str) -> bool:
        """Return whether `cluster` is the one whose step reports the network-wide results."""
        return cluster == min(self.endpoints, default=cluster)

    def proof(self, cluster: str, network: str) -> CheckResult | None:
        """Return the ledger summary, or None if `cluster` is not the first cluster or no node was queried."""
        if not self.first(cluster):
            return None
        endpoints = [endpoint for own in self.endpoints.values() for endpoint in own]
        return summarize_ledger_checks(self._ledger.values(), cluster, network, self._common, endpoints)

    def forget(self, cluster: str) -> None:
        """Discard a cluster's results before its checks are rerun."""
        self._results = {key: result for key, result in self._results.items() if result.cluster != cluster}
        self._ledger = {key: result for key, result in self._ledger.items() if result.cluster != cluster}

    def leave(self, step: str) -> None:
        """Remove a step from all barriers. Call this when the step ends, whatever its outcome."""
        self.here.leave(step)
        self.inside.leave(step)
        self.end.leave(step)
        self.repeated.leave(step)


@dataclass(slots=True)
class CheckProgress:
    """The state of a deployment's checks.

    The first five fields are set when the checks are planned, and `cross_cluster_checks` updates the others.
    """

    #: The check steps at the end of a deployment, which are not part of the plan.
    final_steps: tuple[CheckStep, ...] = ()
    #: The clusters whose in-cluster checks an earlier run left pending (see `interrupted_checks`).
    pending_clusters: frozenset[str] = frozenset()
    #: The marks that an earlier run's failed checks have left, by cluster.
    failed_marks: Mapping[str, str] = field(default_factory=dict)
    #: Whether this run starts or resumes the network's first deployment.
    is_first_deployment: bool = False
    #: Whether the test transaction of a first deployment or a recovery has yet to succeed.
    needs_transaction: bool = False
    results: CheckRounds = field(default_factory=lambda: CheckRounds(()))
    #: The clusters whose components have passed all checks from this machine.
    answered_clusters: set[str] = field(default_factory=set)
    #: The in-cluster checks that started before the last releases finished, by cluster.
    early: dict[str, asyncio.Future[list[CheckResult]]] = field(default_factory=dict)

    @property
    def pending_mark(self) -> str | None:
        """The value that marks the final checks as pending in the inventory, or None if there are no final checks."""
        if not self.final_steps:
            return None
        if not self.needs_transaction:
            return stored_records.MATRIX
        return stored_records.TRANSACTION if self.is_first_deployment else stored_records.LATER_TRANSACTION
