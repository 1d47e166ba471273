"""The failure of the last deployment that ran on this machine, for the diagnosis.

The journal only explains what is wrong now: if the network is complete, the diagnosis ignores it.
"""

from __future__ import annotations

from collections.abc import Iterator
from contextlib import suppress
from pathlib import Path
from typing import Any

from bevel_tui import locations
from bevel_tui.records.checks import CheckResult
from bevel_tui.records.text.bounded_parsers import load_json
from bevel_tui.records.text.text_files import read_lines

#: `CheckResult.id` of the failure of a run; its facts are the network and the step's release
LAST_RUN = "last-run"
#: number of journals that are searched, the newest first
_JOURNALS = 30
_FAILED = frozenset({"failed", "timed-out", "unusable", "unreachable"})
_TYPES = ('"type":"run-started"', '"type":"step-finished"', '"type":"run-finished"')


def read_last_failure(network: str, clusters: dict[str, str]) -> CheckResult | None:
    """Return why the last deployment of a network failed. None if it did not fail, or if this machine has no journal of it.

    `clusters` are the names of the network's clusters in the snapshot.
    """
    for path in locations.list_journals()[:_JOURNALS]:
        unread_events = _parse_events(path)
        started = next(unread_events, {})
        if started.get("type") != "run-started" or started.get("network") != network:
            continue
        if started.get("command") == "check":
            continue
        events = [started, *unread_events]
        if started.get("command") != "deploy" or events[-1].get("outcome") not in _FAILED:
            return None
        return _build_result(network, clusters, events)
    return None


def _parse_events(path: Path) -> Iterator[dict[str, Any]]:
    """Yield the events that say how a run and its steps ended. Unreadable lines are left out."""
    try:
        for line in read_lines(path):
            compact_line = line.replace('": "', '":"')
            if line.startswith("{") and any(event_type in compact_line for event_type in _TYPES):
                with suppress(ValueError):
                    yield load_json(line)
    except OSError:
        return


def _build_result(network: str, clusters: dict[str, str], events: list[dict[str, Any]]) -> CheckResult | None:
    """Build the result from the first failed step, or from the end of a run that failed before its steps."""
    started, finished = events[0], events[-1]
    failed_step = next(
        (e for e in events if e.get("type") == "step-finished" and e.get("outcome") in _FAILED), finished
    )
    planned_step: dict[str, Any] = next(
        (step for step in started.get("steps") or () if step.get("id") == failed_step.get("step")), {}
    )
    reason = failed_step.get("reason") or finished.get("error")
    if not reason:
        return None
    cluster = str(failed_step.get("cluster") or next(iter(started.get("clusters") or ()), ""))
    release = f"{planned_step.get('namespace') or ''}/{planned_step['release']}" if planned_step.get("release") else ""
    first_line, *further_lines = str(reason).splitlines()
    return CheckResult(
        id=LAST_RUN,
        category="clusters",
        cluster=clusters.get(cluster, cluster),
        target=str(planned_step.get("id") or network),
        status="failed",
        code=failed_step.get("code"),
        summary=first_line.rstrip("."),
        evidence=tuple(further_lines[:5]),
        remedy=failed_step.get("remedy") or finished.get("remedy"),
        facts={"network": network, "release": release},
    )
