"""How Pebble networks are checked: by pods, because no gateway leads to the nodes."""

from __future__ import annotations

from collections.abc import Iterable, Iterator

from bevel_tui.platforms.common.checks import Checks
from bevel_tui.reachability.probe_pod.service_checks import PodProbe, ResponseResult
from bevel_tui.records.checks import CheckResult


def _lies_still(where: str, answer: str) -> ResponseResult:
    """`answer` is an HTTP status."""
    return ResponseResult("ok" if answer == "200" else "failed", f"{where} says {answer}", None, (answer,))


def _common(results: Iterable[CheckResult]) -> Iterator[str]:
    count = sum(result.id == "protocol" and result.evidence == ("200",) for result in results)
    yield f"all {count} pebbles lie still"


CHECKS = Checks(pod_probes=lambda network: {"pebble": PodProbe("http", _lies_still)}, common=_common)
