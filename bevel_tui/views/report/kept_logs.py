"""Logs of failed Jobs whose pods are gone, from the journals of runs on this machine.

A Job that fails permanently deletes its pod, and the log with it. The deployment has quoted its last lines in a finding,
and its journal keeps them.
"""

from __future__ import annotations

from contextlib import suppress
from functools import lru_cache
from pathlib import Path

from pydantic import ValidationError

from bevel_tui import locations
from bevel_tui.records.events import EVENTS, FindingRaised
from bevel_tui.records.findings import Diagnosis, Finding
from bevel_tui.records.objects import KubeObject
from bevel_tui.records.snapshot import Snapshot
from bevel_tui.records.text.text_files import read_lines

#: the number of newest runs that are searched
_RUNS = 20
_CODE = "JOB-BACKOFF"


def complete_findings(diagnosis: Diagnosis, snapshot: Snapshot) -> Diagnosis:
    """Add the recorded log lines to findings about Jobs without a log."""
    findings = tuple(
        _complete(finding, snapshot) if finding.code == _CODE and len(finding.evidence) <= 1 else finding
        for finding in diagnosis.findings
    )
    return diagnosis if findings == diagnosis.findings else diagnosis.model_copy(update={"findings": findings})


def _complete(finding: Finding, snapshot: Snapshot) -> Finding:
    recorded = find_recorded(snapshot, finding.cluster, finding.namespace, finding.name)
    if recorded is None:
        return finding
    known = recorded.finding
    return finding.model_copy(update={"cause": known.cause, "evidence": known.evidence, "remedy": known.remedy})


def find_recorded(snapshot: Snapshot, cluster: str, namespace: str | None, job: str) -> FindingRaised | None:
    """The newest event with log lines of this Job. None if no run on this machine has seen them, or only those of an
    earlier Job of the same name."""
    observed_cluster = snapshot.cluster(cluster)
    observed_job = observed_cluster.find("Job", namespace, job) if observed_cluster is not None else None
    created = KubeObject(observed_job).created_at or 0.0
    for journal in locations.list_journals()[:_RUNS]:
        for event in reversed(_read_findings(journal, journal.stat().st_mtime_ns)):
            finding = event.finding
            place = (finding.cluster, finding.namespace, finding.name)
            if place == (cluster, namespace, job) and len(finding.evidence) > 1 and event.time >= created:
                return event
    return None


@lru_cache(maxsize=_RUNS)
def _read_findings(journal: Path, _modified: int) -> tuple[FindingRaised, ...]:
    """The findings about failed Jobs in a journal, which is read again only after a change."""
    events = []
    with suppress(OSError, ValidationError):
        for line in read_lines(journal):
            if _CODE in line:
                event = EVENTS.validate_json(line)
                if isinstance(event, FindingRaised) and event.finding.code == _CODE:
                    events.append(event)
    return tuple(events)
