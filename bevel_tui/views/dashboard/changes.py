"""The changes between two snapshots, one sentence each, for the dashboard.

It covers releases, Jobs, readiness, restarts, findings, checks, and clusters that stop answering.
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
    """`about` is what has changed, `state` its state after the change, and `time` seconds since the epoch."""

    about: ScreenSubject | Finding | CheckResult
    state: str
    text: str
    time: float = 0.0


def list_changes(before: Snapshot, after: Snapshot, was: Diagnosis, now: Diagnosis) -> list[ChangeEntry]:
    """The changes between two snapshots: clusters, then findings, then checks."""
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
            for subject, former, obj in _pair_objects(old, new, kind):
                now = health(obj, kind)
                if now != health(former, kind):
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
    """The objects that both snapshots have, each with its former and its present form."""
    if old.objects.get(kind) is not new.objects.get(kind):
        for obj in new.of(kind):
            former = old.find(kind, obj.namespace, obj.name)
            if former is not None:
                yield ScreenSubject(new.cluster, kind, obj.namespace, obj.name), former, obj


def _compare_restarts(old: ClusterSnapshot, new: ClusterSnapshot) -> Iterator[ChangeEntry]:
    for subject, *forms in _pair_objects(old, new, "Pod"):
        before, count = (sum(status.restarts for status in Pod(form).statuses) for form in forms)
        if count > before:
            yield ChangeEntry(subject, "warning", f"Pod {subject.namespace}/{subject.name} restarted ({count} times)")


def _compare_findings(was: Diagnosis, now: Diagnosis) -> Iterator[ChangeEntry]:
    before = {f.id: f for f in was.roots}
    after = {f.id: f for f in now.roots}
    for key, finding in after.items():
        if key not in before:
            yield ChangeEntry(finding, finding.severity, f"{finding.code}: {finding.cause}")
    for key, finding in before.items():
        if key not in after:
            yield ChangeEntry(finding, "ok", f"{finding.code} of {finding.kind} {finding.name} is resolved")


def _compare_checks(before: Snapshot, after: Snapshot) -> Iterator[ChangeEntry]:
    was = {(c.id, c.cluster, c.target, c.vantage): c.status for c in before.checks}
    for check in after.checks:
        old = was.get((check.id, check.cluster, check.target, check.vantage))
        if old not in (None, check.status, "skipped") and check.status != "skipped":
            yield ChangeEntry(check, check.status, f"check {check.id} of {check.target}: {check.summary}")
