"""Store the results of reachability checks between rounds.

A failure is considered stale if it occurred during a deployment (when the network was incomplete), before the latest
deployment (which may have fixed it), or before the checked pod became ready. `CheckResultStore` reports such results as
skipped until the checks run again.
"""

from __future__ import annotations

from collections.abc import Callable, Iterable, Iterator
from dataclasses import replace

from bevel_tui.diagnosis.health.evaluate import EARLIER_STATUS_FACT, NETWORK_FACT
from bevel_tui.diagnosis.rules.reachability import is_outdated
from bevel_tui.records.checks import CheckResult
from bevel_tui.records.snapshot import LedgerMetrics, Snapshot

_DEPLOYING = "A deployment is in progress, so some addresses may not be reachable yet."
_OUTDATED = "The pod became ready after this check. Run the checks again."


class CheckResultStore:
    """The latest check results, by network and cluster.

    To detect stale results, it records when each round started and when each network was last being deployed. `clock`
    is a monotonic clock in seconds.
    """

    def __init__(self, clock: Callable[[], float]) -> None:
        self._clock = clock
        self._rounds: dict[tuple[str, str], tuple[float, tuple[CheckResult, ...]]] = {}
        self._last_deploying: dict[str, float] = {}

    def begin(self) -> float:
        """Return the current time, to pass to `put` as the start of a round."""
        return self._clock()

    def put(self, network: str, cluster: str, began: float, results: tuple[CheckResult, ...]) -> None:
        """Store a round's results for one cluster, replacing those of the previous round."""
        self._rounds[network, cluster] = (began, results)

    def forget(self, network: str) -> None:
        """Delete the results of a network."""
        self._rounds = {key: answers for key, answers in self._rounds.items() if key[0] != network}

    def record_deployment(self, network: str) -> None:
        """Record that a deployment of the network is running now."""
        self._last_deploying[network] = self._clock()

    def all(self, snapshot: Snapshot) -> tuple[CheckResult, ...]:
        """Return all results, in the order of the snapshot's clusters.

        Failures and warnings that are stale according to `snapshot` are marked as skipped, with a reason.
        """
        current_results = []
        order = {cluster.cluster: number for number, cluster in enumerate(snapshot.clusters)}
        rounds = sorted(self._rounds.items(), key=lambda item: order.get(item[0][1], len(order)))
        for (network, _), (began, results) in rounds:
            # networks can share a cluster, and some results would not otherwise show which network they belong to
            for stored in results:
                result = _tag_with_network(stored, network) if len(snapshot.networks) > 1 else stored
                if result.status in {"ok", "skipped"}:
                    current_results.append(result)
                elif self._has_deployed_since(network, began):
                    current_results.append(_skip_result(result, _DEPLOYING))
                elif is_outdated(snapshot, result, self._clock() - began):
                    current_results.append(_skip_result(result, _OUTDATED))
                else:
                    current_results.append(result)
        return tuple(current_results)

    def drop_stale_counts(self, network: str, cluster: str, nodes: Iterable[LedgerMetrics]) -> Iterator[LedgerMetrics]:
        """Yield the figures from a cluster's latest round, without the peer counts of zero that a deployment outdates.

        Such a count comes from a failed check, and would report the failure that `all` marks as skipped.
        """
        latest = self._rounds.get((network, cluster))
        is_stale = latest is not None and self._has_deployed_since(network, latest[0])
        for figures in nodes:
            yield replace(figures, peers=None) if is_stale and figures.peers == 0 else figures

    def _has_deployed_since(self, network: str, moment: float) -> bool:
        return moment <= self._last_deploying.get(network, float("-inf"))


def _tag_with_network(result: CheckResult, network: str) -> CheckResult:
    return result.model_copy(update={"facts": {**result.facts, NETWORK_FACT: network}})


def _skip_result(result: CheckResult, reason: str) -> CheckResult:
    evidence = (result.summary, *result.evidence)
    changed = {"status": "skipped", "summary": reason, "evidence": evidence, "remedy": None, "command": None}
    return result.model_copy(update={**changed, "facts": {**result.facts, EARLIER_STATUS_FACT: result.status}})
