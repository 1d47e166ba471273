"""The releases of an organization, each with its objects.

An object belongs to a release if the plan says so, if its labels say so, or if it is owned by such an object. All
others are listed without a release.
"""

from __future__ import annotations

from collections.abc import Container, Iterable, Mapping
from dataclasses import dataclass

from bevel_tui.diagnosis.relations.argocd_releases import argocd_releases
from bevel_tui.records.argocd import MANAGER
from bevel_tui.records.findings import Diagnosis
from bevel_tui.records.gateways.facts import ROUTE_KINDS
from bevel_tui.records.objects import KubeObject
from bevel_tui.records.snapshot import ClusterSnapshot, ReleaseState, Snapshot
from bevel_tui.views.object_health import ObjectHealth, health
from bevel_tui.views.overview import OverviewPlace, list_planned_releases

#: the kinds of objects that are shown, in this order
KINDS = (
    "Job", "StatefulSet", "Deployment", "DaemonSet", "Pod", "Service", "PersistentVolumeClaim", *ROUTE_KINDS,
    "Listener", "Host", "ConfigMap", "Secret",
)  # fmt: skip
_OWN = ("ConfigMap", "Secret")  # shown only if a plan or a label assigns them
_RELEASE_LABELS = ("app.kubernetes.io/instance", "app.kubernetes.io/release", "release")
_PlannedObjects = Mapping[tuple[str, str], tuple[str, ...]]


@dataclass(frozen=True, slots=True)
class ObjectRow:
    """An object. `missing`: the plan expects it and another object needs it, but it does not exist."""

    kind: str
    namespace: str
    name: str
    health: ObjectHealth
    missing: bool = False


@dataclass(frozen=True, slots=True)
class ReleaseRow:
    """A release. `name` None holds the objects without a release. `status` is Helm's; empty if Helm did not install the
    release.
    """

    namespace: str
    name: str | None
    status: str
    revision: int
    health: ObjectHealth
    objects: tuple[ObjectRow, ...]


def releases(snapshot: Snapshot, diagnosis: Diagnosis, place: OverviewPlace) -> tuple[ReleaseRow, ...]:
    """Releases in the order of the plan, then other releases, then objects without a release."""
    cluster = snapshot.cluster(place.cluster)
    if cluster is None:
        return ()
    steps = list_planned_releases(snapshot, place)
    planned = {(str(step.namespace), str(step.release)): (*step.renders, *step.produces) for step in steps}
    installed = {(r.namespace, r.name): r for r in cluster.releases if r.namespace in place.namespaces}
    applications = argocd_releases(cluster, (step for network in snapshot.networks for step in network.steps))
    objects = _ReleaseObjects(cluster, place, planned, diagnosis)
    rows = [objects.make_row(*key, installed.get(key), applications.get(key, "")) for key in {**planned, **installed}]
    for namespace in place.namespaces:
        others = objects.list_rows(namespace, None)
        if others:
            rows.append(ReleaseRow(namespace, None, "", 0, ObjectHealth(_find_worst(others)), others))
    return tuple(rows)


class _ReleaseObjects:
    """The objects of a place by their releases. `planned` has the keys of the objects of each (namespace, release)."""

    def __init__(
        self, cluster: ClusterSnapshot, place: OverviewPlace, planned: _PlannedObjects, diagnosis: Diagnosis
    ) -> None:
        self._cluster = cluster
        self._planned = planned
        self._by_release = _group_objects(cluster, place, planned)
        findings = [finding for finding in diagnosis.findings if finding.cluster == place.cluster]
        findings.sort(key=lambda finding: finding.severity == "error")  # the last one about an object counts
        self._findings = {(f.kind, f.namespace or "", f.name): f for f in findings if f.severity != "info"}
        # pods may remove a planned object after use, so it is missing only if another object needs it
        self._missed = {key for finding in findings for key in finding.blames}

    def make_row(self, namespace: str, name: str, release: ReleaseState | None, application: str) -> ReleaseRow:
        """`release` is Helm's record, and `application` that of Argo CD."""
        objects = self.list_rows(namespace, name)
        status, revision = (release.status, release.revision) if release is not None else ("", 0)
        state = _find_worst(objects)
        note = status
        finding = self._findings.get(("Release", namespace, name))
        if application:
            note = f"applied by {MANAGER}: {application}"
        elif not status and self._cluster.knows("Secret"):
            state = "skipped"
            note = "not installed"
        elif not status:
            note = "release not readable"
        elif status in ("failed", "superseded") or (finding is not None and finding.severity == "error"):
            state = "failed"
        elif status != "deployed":
            state = "waiting"
        return ReleaseRow(namespace, name, status, revision, ObjectHealth(state, note), objects)

    def list_rows(self, namespace: str, release: str | None) -> tuple[ObjectRow, ...]:
        """The objects of a release, with those that are missing. None stands for objects without a release."""
        rows = {
            f"{kind}/{namespace}/{obj.name}": ObjectRow(kind, namespace, obj.name, self._judge_object(kind, obj))
            for kind, obj in self._by_release.get((namespace, release), ())
        }
        for key in self._missed.intersection(self._planned.get((namespace, str(release)), ())) - rows.keys():
            kind, own_namespace, name = key.split("/", 2)
            if kind in KINDS and own_namespace == namespace:
                rows[key] = ObjectRow(kind, namespace, name, ObjectHealth("failed", "missing"), missing=True)
        return tuple(sorted(rows.values(), key=lambda row: (KINDS.index(row.kind), row.name)))

    def _judge_object(self, kind: str, obj: KubeObject) -> ObjectHealth:
        """An object may look well although something is wrong with it, such as a workload that somebody has scaled to 0."""
        own_health = health(obj, kind)
        finding = self._findings.get((kind, obj.namespace or "", obj.name))
        if finding is None or own_health.state in ("failed", "warning"):
            return own_health
        return ObjectHealth("failed" if finding.severity == "error" else "warning", f"{finding.code}, see the findings")


def _find_worst(objects: Iterable[ObjectRow]) -> str:
    states = {row.health.state for row in objects}
    return next((state for state in ("failed", "warning", "waiting") if state in states), "ok")


def _group_objects(
    cluster: ClusterSnapshot, place: OverviewPlace, planned: _PlannedObjects
) -> dict[tuple[str, str | None], list[tuple[str, KubeObject]]]:
    """The kinds and objects of each (namespace, release). An owner's kind comes before the kinds that it owns."""
    known = {key: release for (_, release), keys in planned.items() for key in keys}
    names = {release for _, release in planned} | {release.name for release in cluster.releases}
    groups: dict[tuple[str, str | None], list[tuple[str, KubeObject]]] = {}
    for kind in (*KINDS[:4], "ReplicaSet", *KINDS[4:]):
        for obj in cluster.of(kind):
            if obj.namespace not in place.namespaces:
                continue
            release = _find_release(kind, obj, known, names)
            if release is not None:
                known[f"{kind}/{obj.namespace}/{obj.name}"] = release
            if kind in KINDS and (release is not None or kind not in _OWN):
                groups.setdefault((str(obj.namespace), release), []).append((kind, obj))
    return groups


def _find_release(kind: str, obj: KubeObject, known: Mapping[str, str], names: Container[str]) -> str | None:
    for own_kind, name in [(kind, obj.name), *((owner.kind, owner.name) for owner in obj.owners)]:
        release = known.get(f"{own_kind}/{obj.namespace}/{name}")
        if release:
            return release
    return next((obj.labels[label] for label in _RELEASE_LABELS if obj.labels.get(label) in names), None)
