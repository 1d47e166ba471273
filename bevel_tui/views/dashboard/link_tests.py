"""Keep the results of the probe pods that the user started, until they expire or newer evidence replaces them.

The dashboard never repeats these tests, but it keeps querying the nodes and checking the gateways. Only a change in
that evidence replaces a result: nodes keep their open connections, so they can disagree with a pod that is right.
"""

from __future__ import annotations

from collections.abc import Callable, Iterable
from dataclasses import replace
from itertools import product

from bevel_tui.diagnosis.health.evaluate import evaluate_health
from bevel_tui.diagnosis.health.model import Direction
from bevel_tui.diagnosis.relations.network_presence import is_run_active
from bevel_tui.records.checks import HOST_FACT, CheckResult
from bevel_tui.records.snapshot import Snapshot

_LIFETIME_SECONDS = 300.0
_OUTDATED = "the connection has changed since this test"


class LinkTests:
    """The latest results from probe pods. `clock` returns seconds."""

    def __init__(self, clock: Callable[[], float]) -> None:
        self._clock = clock
        self._results: list[CheckResult] = []
        self._tested_at = 0.0
        self._broken: set[Direction] | None = None
        self._latest: Snapshot | None = None
        self._broken_at_start: set[Direction] | None = None

    @property
    def age(self) -> float | None:
        """Seconds since the test, or None if there are no results."""
        return self._clock() - self._tested_at if self._results else None

    def begin(self) -> None:
        """Note that a test starts, so that a link that breaks or recovers during the test also outdates its result."""
        self._broken_at_start = _list_broken_links(self._latest) if self._latest is not None else None

    def store(self, results: Iterable[CheckResult]) -> None:
        """Replace the results. Those from this machine are dropped, because the dashboard has its own."""
        self._results = [result for result in results if result.vantage != "here"]
        self._tested_at = self._clock()
        self._broken = self._broken_at_start

    def add_to(self, snapshot: Snapshot) -> Snapshot:
        """Return the snapshot with the results added. Call this for every snapshot, so that changes are noticed."""
        self._latest = snapshot
        is_changing = any(is_run_active(snapshot, network.name) for network in snapshot.networks)
        if is_changing or self._clock() - self._tested_at >= _LIFETIME_SECONDS:
            self._results = []
        if not self._results:
            return snapshot
        broken = _list_broken_links(snapshot)
        changed = set() if self._broken is None else broken ^ self._broken
        self._broken = broken
        for number, result in enumerate(self._results):
            link = (result.vantage, result.cluster)
            is_contradicted = (link in broken) != (result.status == "failed")
            if link in changed and is_contradicted:
                self._results[number] = _mark_untested(result)
        return replace(snapshot, checks=(*snapshot.checks, *self._results))


def _list_broken_links(snapshot: Snapshot) -> set[Direction]:
    """Return the connections that the nodes report as cut, and those of clusters that have a failure."""
    clusters = [cluster.cluster for cluster in snapshot.clusters]
    failing = {check.cluster for check in snapshot.checks if check.status == "failed" and check.category != "ledger"}
    broken = set(product(clusters, failing))
    for network in snapshot.networks:
        health = evaluate_health(snapshot, network)
        broken |= health.cuts
        isolated = {link.state.cluster for link in health.broken_links if link.link == "peers"}
        broken.update(product(clusters, isolated), product(isolated, clusters))
    return broken


def _mark_untested(result: CheckResult) -> CheckResult:
    return CheckResult(
        **result.model_dump(include={"id", "category", "cluster", "target", "vantage"}),
        status="skipped",
        summary=_OUTDATED,
        facts={key: "- - -" for key in result.facts if key.startswith(HOST_FACT)},
    )
