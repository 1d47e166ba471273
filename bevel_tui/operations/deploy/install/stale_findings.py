"""Ignores findings that are older than the current wait, until the cluster reports the cause again.

After the user has corrected a cause and started again, the pod may stay in back-off for minutes, and the controller's
last event still reports the old error. Without this module the new attempt would fail at once with the old cause. The
module compares no clocks, because the cluster's clock may differ. It remembers the state of the objects at the start of
the wait. A finding counts again when the objects show a newer failure, or when the controller must have retried long
ago.
"""

from __future__ import annotations

from collections.abc import Hashable, Iterable
from dataclasses import dataclass, field

from bevel_tui.diagnosis.object_fields import events_about, reports_back_off
from bevel_tui.records.findings import Finding
from bevel_tui.records.objects import KubeEvent, Pod
from bevel_tui.records.snapshot import ClusterSnapshot

#: seconds after which an unchanged finding counts: kubelet and scheduler retry after 300 s at the latest, a controller
#: after up to 1000 s (client-go, DefaultControllerRateLimiter)
PATIENCE = 1030.0

#: kinds that Kubernetes retries by itself; findings about other kinds always count
_TRIED_AGAIN = {"Pod", "Job", "StatefulSet", "DaemonSet", "Deployment", "ReplicaSet", "PersistentVolumeClaim"}
#: the code of a Job that has failed finally and is not retried
_GAVE_UP = "JOB-BACKOFF"

Signs = tuple[Hashable, ...]


def failure_signs(snapshot: ClusterSnapshot, finding: Finding) -> Signs:
    """Return values that change when the object of a finding fails again.

    These are its uid, the counts of its events, and the restart counts of its containers. Events that only report a
    back-off are left out, because nothing was tried again.
    """
    obj = snapshot.find(finding.kind, finding.namespace, finding.name)
    if obj is None:
        return ()
    events = map(KubeEvent, events_about(snapshot, obj, finding.kind))
    counts = ((event.name, event.count, event.last_seen_at) for event in events if not reports_back_off(event))
    return (obj.uid, *counts, *((status.name, status.restarts) for status in Pod(obj).all_statuses))


@dataclass(slots=True)
class OldFindings:
    """State at the start of one wait. `now` is in seconds of a monotonic clock."""

    _seen: dict[str, Signs] = field(default_factory=dict)
    _since: float | None = None

    def judge(self, snapshot: ClusterSnapshot, findings: Iterable[Finding], now: float) -> list[Finding]:
        """Return the findings. Those without a new failure since the start of the wait are no longer terminal."""
        findings = list(findings)
        if self._since is None:
            self._since = now
            self._seen = {finding.id: failure_signs(snapshot, finding) for finding in findings if _is_retried(finding)}
        if now - self._since >= PATIENCE:
            return findings
        return [
            finding.model_copy(update={"terminal": False})
            if _is_retried(finding) and self._seen.get(finding.id) == failure_signs(snapshot, finding)
            else finding
            for finding in findings
        ]


def _is_retried(finding: Finding) -> bool:
    return finding.terminal and finding.kind in _TRIED_AGAIN and finding.code != _GAVE_UP
