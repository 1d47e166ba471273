"""Describe the changes between two snapshots for the dashboard, with one sentence per change.

This covers releases, Jobs, readiness, restarts, findings, checks, and clusters that stop responding.
"""

from __future__ import annotations

from collections.abc import Iterator
from typing import NamedTuple

from bevel_tui.records.checks import CheckResult
from bevel_tui.records.findings import Diagnosis, Finding
from bevel_tui.records.objects import KubeObject, Pod
from bevel_tui.records.snapshot import ClusterSnapshot, Snapshot
from bevel_tui.views.object_health import health
from bevel_tui.views.objects import ScreenSubject

_WATCHED = ("Job", "StatefulSet", "Deployment", "DaemonSet", "PersistentVolumeClaim")


class ChangeEntry(NamedTuple):
    """A single change. `about` is what changed, `state` is its new state, and `time` is in seconds since the epoch."""

    about: ScreenSubject | Finding | CheckResult
    state: str
    text: str
    time: float = 0.0


def list_changes(before: Snapshot, after: Snapshot, was: Diagnosis, now: Diagnosis) -> list[ChangeEntry]:
    """Return the changes between two snapshots, listing clusters first, then findings, then checks."""
    changes = [*_compare_clusters(before, after), *_compare_findings(was, now), *_compare_checks(before, after)]
    return [change._replace(time=after.taken) for change in changes]


def _compare_clusters(before: Snapshot, after: Snapshot) -> Iterator[ChangeEntry]:
    for new in after.clusters:
        old = before.cluster(new.cluster)
        if old is None or old is new:
            continue
        if old.access.state != new.access.state:
            state, text = ("ok", "reachable again") if new.access.state == "ok" else ("failed", new.access.message)
            yield ChangeEntry(ScreenSubject(new.cluster, "Cluster", None, new.cluster), state, text)
        yield from _compare_releases(old, new)
        for kind in _WATCHED:
            for subject, previous, obj in _pair_objects(old, new, kind):
                now = health(obj, kind)
                if now != health(previous, kind):
                    yield ChangeEntry(subject, now.state, f"{kind} {obj.namespace}/{obj.name}: {now.note}")
        yield from _compare_restarts(old, new)


def _compare_releases(old: ClusterSnapshot, new: ClusterSnapshot) -> Iterator[ChangeEntry]:
    was = {(r.namespace, r.name): (r.status, r.revision) for r in old.releases}
    now = {(r.namespace, r.name): (r.status, r.revision) for r in new.releases}
    for key in was | now:
        subject = ScreenSubject(new.cluster, "Release", *key)
        name = f"release {key[0]}/{key[1]}"
        if key not in now:
            yield ChangeEntry(subject, "skipped", f"{name} was removed")
        elif was.get(key) != now[key]:
            status, revision = now[key]
            state = {"deployed": "ok", "failed": "failed"}.get(status, "waiting")
            yield ChangeEntry(subject, state, f"{name}: {status}, revision {revision}")


def _pair_objects(
    old: ClusterSnapshot, new: ClusterSnapshot, kind: str
) -> Iterator[tuple[ScreenSubject, KubeObject, KubeObject]]:
    """Yield (subject, old version, new version) for each object of the given kind that is in both snapshots."""
    if old.objects.get(kind) is not new.objects.get(kind):
        for obj in new.of(kind):
            previous = old.find(kind, obj.namespace, obj.name)
            if previous is not None:
                yield ScreenSubject(new.cluster, kind, obj.namespace, obj.name), previous, obj


def _compare_restarts(old: ClusterSnapshot, new: ClusterSnapshot) -> Iterator[ChangeEntry]:
    for subject, *versions in _pair_objects(old, new, "Pod"):
        before, count = (sum(status.restarts for status in Pod(version).statuses) for version in versions)
        if count > before:
            yield ChangeEntry(
                subject, "warning", f"Pod {subject.namespace}/{subject.name} restarted ({count} in total)"
            )


def _compare_findings(was: Diagnosis, now: Diagnosis) -> Iterator[ChangeEntry]:
    before = {f.id: f for f in was.roots}
    after = {f.id: f for f in now.roots}
    for key, finding in after.items():
        if key not in before:
            yield ChangeEntry(finding, finding.severity, f"{finding.code}: {finding.cause}")
    for key, finding in before.items():
        if key not in after:
            yield ChangeEntry(finding, "ok", f"{finding.code} on {finding.kind} {finding.name} is resolved")


def _compare_checks(before: Snapshot, after: Snapshot) -> Iterator[ChangeEntry]:
    was = {(c.id, c.cluster, c.target, c.vantage): c.status for c in before.checks}
    for check in after.checks:
        old = was.get((check.id, check.cluster, check.target, check.vantage))
        if old not in (None, check.status, "skipped") and check.status != "skipped":
            yield ChangeEntry(check, check.status, f"check {check.id} on {check.target}: {check.summary}")
