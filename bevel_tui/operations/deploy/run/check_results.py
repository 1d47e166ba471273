"""Collect the check results of all clusters, so that they can be compared and summarized."""

from __future__ import annotations

import time
from collections.abc import Iterable
from itertools import chain

from bevel_tui.reachability.ledger_summary import Words, summarize_ledger_checks
from bevel_tui.reachability.probe_pod.pod_report import PodReport
from bevel_tui.records.checks import CheckResult
from bevel_tui.records.steps import Endpoint
from bevel_tui.system.loop_delays import TOO_BUSY, LoopDelays

#: The code of a `PodReport`'s problem if no pod was needed, as opposed to one that could not run.
NOTHING_TO_PROBE = "nothing-to-probe"


def select_latest(results: Iterable[CheckResult]) -> list[CheckResult]:
    """Return the last result of each check, in the order in which the checks first appear."""
    return list({(one.id, one.cluster, one.target, one.vantage): one for one in results}.values())


def _may_have_timed_out(result: CheckResult) -> bool:
    return result.status == "failed" and (result.id.startswith("dns-") or (result.code or "").endswith("-timeout"))


class CheckResults:
    """What the checks have found so far. `common` returns the platform's summary of a healthy ledger.

    `foreign_endpoints` are behind other operators' gateways, which the probe pods test too.
    """

    def __init__(self, common: Words = lambda results: (), foreign_endpoints: Iterable[Endpoint] = ()) -> None:
        self.foreign_endpoints = tuple(foreign_endpoints)
        self._common = common
        self._local: dict[tuple[str, str, str], CheckResult] = {}
        #: All results that `add_local` has not received, such as comparisons, by the cluster whose step found them.
        self.others: dict[str, list[CheckResult]] = {}
        #: The latest report of each cluster's probe pod.
        self.reports: dict[str, PodReport] = {}
        #: Each cluster's endpoints, with their resolved addresses.
        self.endpoints: dict[str, tuple[Endpoint, ...]] = {}
        #: How this machine was held up during each cluster's checks.
        self.delays: dict[str, LoopDelays] = {}

    @property
    def local(self) -> list[CheckResult]:
        """The latest result of every check of an endpoint from this machine."""
        return list(self._local.values())

    @property
    def has_local_failure(self) -> bool:
        """Whether any of the `local` results shows that something does not work. Exposure does not count."""
        return any(result.status == "failed" and result.category != "exposure" for result in self._local.values())

    def reset_local(self, cluster: str, endpoints: Iterable[Endpoint]) -> None:
        """Discard a cluster's `local` results, because these endpoints are about to be checked."""
        self._local = {key: result for key, result in self._local.items() if result.cluster != cluster}
        self.endpoints[cluster] = tuple(endpoints)

    def add_local(self, result: CheckResult) -> CheckResult:
        """Record the result of a check from this machine, replacing any earlier result of the same check.

        Return what was recorded. A timeout that this machine may have caused counts as not checked.
        """
        delays = self.delays.get(result.cluster)
        if delays and _may_have_timed_out(result):
            age = time.time() - (result.checked_at or 0.0)
            if delays.could_cause_timeout(result.duration, age):
                place = result.model_dump(include={"id", "category", "cluster", "target", "checked_at"})
                result = CheckResult(**place, status="skipped", summary=f"not checked: {TOO_BUSY}")
        self._local[result.id, result.cluster, result.target] = result
        return result

    def list_all(self) -> list[CheckResult]:
        """Return the latest result of every check."""
        return select_latest(chain(self.local, *self.others.values()))

    def summarize(self, cluster: str, network: str) -> CheckResult | None:
        """Return the summary of the ledger's checks as a result of `cluster`, or None if no node was queried."""
        endpoints = list(chain(*self.endpoints.values()))
        return summarize_ledger_checks(self.list_all(), cluster, network, self._common, endpoints)
