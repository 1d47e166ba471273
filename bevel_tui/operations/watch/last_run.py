"""Read the failure of the last deployment on this machine from its journal, for use in the diagnosis.

The journal is only used to explain a current problem, so the diagnosis ignores it if the network is complete.
"""

from __future__ import annotations

from collections.abc import Iterator
from contextlib import suppress
from pathlib import Path

from bevel_tui.records.checks import CheckResult
from bevel_tui.records.objects import JsonView
from bevel_tui.system import locations
from bevel_tui.text.bounded_parsers import load_json
from bevel_tui.text.text_files import read_lines

#: the `CheckResult.id` for a failed run; its facts are the network and the failed step's release
LAST_RUN = "last-run"
#: how many journals to search, newest first
_MAX_JOURNALS = 30
_FAILED = frozenset({"failed", "timed-out", "unusable", "unreachable"})
_TYPES = ('"type":"run-started"', '"type":"step-finished"', '"type":"run-finished"')


def read_last_run(network: str, clusters: dict[str, str]) -> list[CheckResult]:
    """Return the failure of a network's last deployment on this machine, if it has failed.

    `clusters` maps the network's cluster names to their names in the snapshot.
    """
    for path in locations.list_journals()[:_MAX_JOURNALS]:
        unread_events = _parse_events(path)
        started = next(unread_events, JsonView())
        is_same_network = started.get("type") == "run-started" and started.get("network") == network
        if not is_same_network or started.get("command") == "check":
            continue
        events = [started, *unread_events]
        outcome = events[-1].get("outcome") if events[-1].get("type") == "run-finished" else None
        if started.get("command") != "deploy" or outcome not in _FAILED:
            return []
        return list(filter(None, [_build_result(network, clusters, events)]))
    return []


def _parse_events(path: Path) -> Iterator[JsonView]:
    """Yield the journal events for the start and end of a run and the end of each step, skipping unreadable lines."""
    try:
        for line in read_lines(path):
            compact_line = line.replace('": "', '":"')
            if line.startswith("{") and any(event_type in compact_line for event_type in _TYPES):
                with suppress(ValueError):
                    yield JsonView(load_json(line))
    except OSError:
        return


def _build_result(network: str, clusters: dict[str, str], events: list[JsonView]) -> CheckResult | None:
    """Build the result from the first failed step, or from the run's final event if it failed before any step."""
    started = events[0]
    finished = events[-1]
    failure = next(event for event in events if event.get("outcome") in _FAILED)
    step = next((step for step in started.parts("steps") if step.get("id") == failure.get("step")), JsonView())
    reason = failure.text("reason") or finished.text("error")
    if not reason:
        return None
    cluster = failure.text("cluster") or next(iter(started.texts("clusters")), "")
    release = f"{step.text('namespace')}/{step.text('release')}" if step.flag("release") else ""
    first_line, *further_lines = reason.splitlines()
    return CheckResult(
        id=LAST_RUN,
        category="clusters",
        cluster=clusters.get(cluster, cluster),
        target=step.text("id") or network,
        status="failed",
        code=failure.get("code"),
        summary=first_line.rstrip("."),
        evidence=tuple(further_lines[:5]),
        remedy=failure.get("remedy") or finished.get("remedy"),
        facts={"network": network, "release": release},
    )
