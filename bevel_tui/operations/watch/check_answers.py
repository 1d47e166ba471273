"""Results of reachability checks, kept between their rounds.

Failures during a deployment do not count, because the network is incomplete. Older failures do not count either,
because the deployment may have resolved them. A failure from before its pod became ready does not count either.
`CheckAnswers` returns these results as skipped until the checks run again.
"""

from __future__ import annotations

from collections.abc import Callable

from bevel_tui.diagnosis.health.judge import NETWORK_FACT
from bevel_tui.diagnosis.rules.reachability import is_outdated
from bevel_tui.records.checks import CheckResult
from bevel_tui.records.snapshot import Snapshot

_DEPLOYING = "A deployment is in progress, so some addresses may not be reachable yet."
_OUTDATED = "The pod became ready after this check. Run the checks again."


class CheckAnswers:
    """Results of checks by network and cluster.

    Each round has its start time, and each network the last time when a deployment was running. `clock` returns the
    seconds of a monotonic clock.
    """

    def __init__(self, clock: Callable[[], float]) -> None:
        self._clock = clock
        self._rounds: dict[tuple[str, str], tuple[float, tuple[CheckResult, ...]]] = {}
        self._worked: dict[str, float] = {}

    def begin(self) -> float:
        """Return the start time of a round, for `put`."""
        return self._clock()

    def put(self, network: str, cluster: str, began: float, results: tuple[CheckResult, ...]) -> None:
        """Store the results of a round for one cluster. They replace those of the previous round."""
        self._rounds[network, cluster] = (began, results)

    def forget(self, network: str) -> None:
        """Delete the results of a network."""
        self._rounds = {key: answers for key, answers in self._rounds.items() if key[0] != network}

    def at_work(self, network: str) -> None:
        """Record that a deployment of the network is running now."""
        self._worked[network] = self._clock()

    def all(self, snapshot: Snapshot) -> tuple[CheckResult, ...]:
        """Return all results. Failures and warnings that do not count in `snapshot` are skipped, with the reason."""
        current_results = []
        for (network, _), (began, results) in self._rounds.items():
            # networks can share a cluster, and some checks have no other sign of theirs
            for result in [_name_network(one, network) for one in results] if len(snapshot.networks) > 1 else results:
                if result.status in {"ok", "skipped"}:
                    current_results.append(result)
                elif began <= self._worked.get(network, float("-inf")):
                    current_results.append(_skip_result(result, _DEPLOYING))
                elif is_outdated(snapshot, result, self._clock() - began):
                    current_results.append(_skip_result(result, _OUTDATED))
                else:
                    current_results.append(result)
        return tuple(current_results)


def _name_network(result: CheckResult, network: str) -> CheckResult:
    return result.model_copy(update={"facts": {**result.facts, NETWORK_FACT: network}})


def _skip_result(result: CheckResult, reason: str) -> CheckResult:
    evidence = (result.summary, *result.evidence)
    changed = {"status": "skipped", "summary": reason, "evidence": evidence, "remedy": None, "command": None}
    return result.model_copy(update=changed)
