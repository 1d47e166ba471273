"""Results of the check steps of a run, for comparisons between clusters.

The check steps meet three times: when each cluster has been checked from this machine, when each cluster has been
checked from a pod, and when all results have been compared. Those of a deployment meet again after they have
repeated their old failures. A step that fails or is stopped leaves the meetings, so
that the others do not wait for it.
"""

from __future__ import annotations

import asyncio
from collections.abc import Iterable
from dataclasses import dataclass, field

from bevel_tui.clusters.state import inventory
from bevel_tui.reachability.ledger_check_verdict import Words, summarize_proof
from bevel_tui.reachability.probe_pod.cluster_paths import PodReport
from bevel_tui.records.checks import CheckResult
from bevel_tui.records.steps import CheckStep, Endpoint


class Barrier:
    """A barrier: all members wait until each of them has arrived or left."""

    def __init__(self, members: Iterable[str]) -> None:
        self._missing = set(members)
        self._all = asyncio.Event()
        if not self._missing:
            self._all.set()

    def leave(self, member: str) -> None:
        """Mark a member as arrived. Repeated calls have no effect."""
        self._missing.discard(member)
        if not self._missing:
            self._all.set()

    async def wait(self) -> None:
        """Wait until all members have arrived."""
        await self._all.wait()


class CheckRounds:
    """Collects the results of all clusters.

    `results` are the newest results from this machine, `reports` the available results from inside the clusters. `common`
    returns the platform's summary of a healthy ledger.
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
        #: results from any vantage point
        self._ledger: dict[tuple[str, str, str, str], CheckResult] = {}
        #: endpoints by cluster, with the addresses that were found
        self.endpoints: dict[str, tuple[Endpoint, ...]] = {}

    @property
    def results(self) -> list[CheckResult]:
        """Return the newest result of every check from this machine."""
        return list(self._results.values())

    @property
    def well(self) -> bool:
        """Whether no check from this machine has failed so far."""
        return all(result.status != "failed" for result in self._results.values())

    def answered(self, result: CheckResult) -> None:
        """Add a result. It replaces an earlier result of the same check."""
        self._results[result.id, result.cluster, result.target] = result
        self.add_result(result)

    def add_result(self, result: CheckResult) -> None:
        """Add a result or a comparison to the summary of the ledger."""
        self._ledger[result.id, result.cluster, result.target, result.vantage] = result

    def list_results(self) -> list[CheckResult]:
        """Return the newest result of every check, from this machine and from pods."""
        return list(self._ledger.values())

    def first(self, cluster: str) -> bool:
        """Whether this cluster's step reports the results that concern all clusters."""
        return cluster == min(self.endpoints, default=cluster)

    def proof(self, cluster: str, network: str) -> CheckResult | None:
        """Return the summary of the ledger. None for all clusters except the first, and if no node was queried."""
        if not self.first(cluster):
            return None
        return summarize_proof(self._ledger.values(), cluster, network, self._common)

    def forget(self, cluster: str) -> None:
        """Delete the results of a cluster, whose checks start again."""
        self._results = {key: result for key, result in self._results.items() if result.cluster != cluster}
        self._ledger = {key: result for key, result in self._ledger.items() if result.cluster != cluster}

    def leave(self, step: str) -> None:
        """Leave all meetings when a step ends, with any outcome."""
        self.here.leave(step)
        self.inside.leave(step)
        self.end.leave(step)
        self.repeated.leave(step)


@dataclass(slots=True)
class CheckProgress:
    """State of the checks of a deployment. Written by `cross_cluster_checks`, except for the first three fields."""

    #: check steps at the end of a deployment, which are not part of the plan
    final_steps: tuple[CheckStep, ...] = ()
    #: clusters for which an earlier run has not made its checks from inside (`interrupted_checks`)
    pending_clusters: frozenset[str] = frozenset()
    #: whether no run of this network has sent the transaction that proves its ledger
    needs_transaction: bool = False
    results: CheckRounds = field(default_factory=lambda: CheckRounds(()))
    #: clusters whose components have answered this machine without a failure
    answered_clusters: set[str] = field(default_factory=set)
    #: checks from inside that began before the last releases ended, by cluster
    early: dict[str, asyncio.Future[list[CheckResult]]] = field(default_factory=dict)

    @property
    def pending_mark(self) -> str | None:
        """The mark in the inventory while the final checks are pending. None if there are none."""
        if not self.final_steps:
            return None
        return inventory.TRANSACTION if self.needs_transaction else inventory.MATRIX
