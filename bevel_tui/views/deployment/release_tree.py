"""The releases of an organization, each with its objects.

An object belongs to a release if the plan says so, if its labels say so, or if it is owned by such an object. All
others are listed without a release.
"""

from __future__ import annotations

from collections.abc import Iterable, Mapping
from dataclasses import dataclass

from bevel_tui.diagnosis.relations.argocd_releases import argocd_releases
from bevel_tui.records.argocd import MANAGER
from bevel_tui.records.findings import Diagnosis, Finding
from bevel_tui.records.gateways.facts import ROUTE_KINDS
from bevel_tui.records.objects import Object, get_metadata
from bevel_tui.records.snapshot import ClusterSnapshot, Snapshot
from bevel_tui.views.object_health import ObjectHealth, health
from bevel_tui.views.overview import OverviewPlace

#: the kinds of objects that are shown, in this order
KINDS = (
    "Job", "StatefulSet", "Deployment", "DaemonSet", "Pod", "Service", "PersistentVolumeClaim", *ROUTE_KINDS,
    "Listener", "Host", "ConfigMap", "Secret",
)  # fmt: skip
_OWN = ("ConfigMap", "Secret")  # shown only if a plan or a label assigns them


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
    planned = {
        (step.namespace or "", step.release): (*step.renders, *step.produces)
        for network in snapshot.networks
        if network.name == place.network
        for step in network.steps
        if step.release and step.cluster == place.cluster and step.namespace in place.namespaces
    }
    installed_releases = {(r.namespace, r.name): r for r in cluster.releases if r.namespace in place.namespaces}
    troubled = {
        (f.kind, f.namespace or "", f.name): f
        for f in sorted(diagnosis.findings, key=lambda f: f.severity == "error")  # the last one counts
        if f.cluster == place.cluster and f.severity != "info"
    }
    # pods may remove such an object after use, so it is missing only if another object needs it
    missed = {key for f in diagnosis.findings if f.cluster == place.cluster for key in f.blames}
    owners = _Owners(cluster, place, planned)
    applications = argocd_releases(cluster, (step for network in snapshot.networks for step in network.steps))
    rows = []
    for namespace, name in dict.fromkeys((*planned, *installed_releases)):
        state = installed_releases.get((namespace, str(name)))
        expected = [key for key in planned.get((namespace, str(name)), ()) if key in missed]
        objects = _object_rows(owners.objects(namespace, str(name)), expected, namespace, troubled)
        status = state.status if state is not None else ""
        application = applications.get((namespace, str(name)), "")
        rows.append(
            ReleaseRow(
                namespace,
                name,
                status,
                state.revision if state is not None else 0,
                ObjectHealth(_worst_health(objects).state, f"applied by {MANAGER}: {application}")
                if application
                else _release_health(status, objects, troubled.get(("Release", namespace, str(name))))
                if status or cluster.knows("Secret")
                else ObjectHealth(_worst_health(objects).state, "release not readable"),
                objects,
            )
        )
    for namespace in place.namespaces:
        other_rows = _object_rows(owners.objects(namespace, None), (), namespace, troubled)
        if other_rows:
            rows.append(ReleaseRow(namespace, None, "", 0, _worst_health(other_rows), other_rows))
    return tuple(rows)


def _release_health(status: str, objects: Iterable[ObjectRow], trouble: Finding | None) -> ObjectHealth:
    if not status:
        return ObjectHealth("skipped", "not installed")
    if (trouble is not None and trouble.severity == "error") or status in ("failed", "superseded"):
        return ObjectHealth("failed", status)
    if status != "deployed":
        return ObjectHealth("waiting", status)
    return ObjectHealth(_worst_health(objects).state, status)


def _worst_health(objects: Iterable[ObjectRow]) -> ObjectHealth:
    order = ("failed", "warning", "waiting")
    object_states = {row.health.state for row in objects}
    state = next((state for state in order if state in object_states), "ok")
    return ObjectHealth(state)


def _health_with_finding(observed_health: ObjectHealth, finding: Finding | None) -> ObjectHealth:
    """The health of an object. An object may look well although something is wrong with it, such as a workload that
    somebody has scaled to 0."""
    if finding is None or observed_health.state in ("failed", "warning"):
        return observed_health
    return ObjectHealth("failed" if finding.severity == "error" else "warning", f"{finding.code}, see the findings")


class _Owners:
    """Finds the release of each object."""

    def __init__(
        self, cluster: ClusterSnapshot, place: OverviewPlace, planned: dict[tuple[str, str], tuple[str, ...]]
    ) -> None:
        releases_by_object = {key: release for (_, release), keys in planned.items() for key in keys}
        names = {release for _, release in planned} | {release.name for release in cluster.releases}
        self._by_release: dict[tuple[str, str | None], list[Object]] = {}
        owner_of: dict[tuple[str, str, str], str | None] = {}
        for kind in (*KINDS[:4], "ReplicaSet", *KINDS[4:]):
            for obj in cluster.of(kind):
                meta = get_metadata(obj)
                namespace, name = str(meta.get("namespace") or ""), str(meta.get("name"))
                if namespace not in place.namespaces:
                    continue
                labels = meta.get("labels") or {}
                release = releases_by_object.get(f"{kind}/{namespace}/{name}")
                for owner in meta.get("ownerReferences") or ():
                    release = release or owner_of.get((str(owner.get("kind")), namespace, str(owner.get("name"))))
                for label in ("app.kubernetes.io/instance", "app.kubernetes.io/release", "release"):
                    release = release or (labels.get(label) if labels.get(label) in names else None)
                owner_of[kind, namespace, name] = release
                if kind == "ReplicaSet" or (kind in _OWN and release is None):
                    continue
                self._by_release.setdefault((namespace, release), []).append(obj)

    def objects(self, namespace: str, release: str | None) -> list[Object]:
        return self._by_release.get((namespace, release), [])


def _object_rows(
    objects: Iterable[Object],
    expected: Iterable[str],
    namespace: str,
    troubled: Mapping[tuple[str, str, str], Finding],
) -> tuple[ObjectRow, ...]:
    rows = []
    for obj in objects:
        meta = get_metadata(obj)
        place = (str(obj.get("kind")), str(meta.get("namespace") or ""), str(meta.get("name")))
        rows.append(ObjectRow(*place, _health_with_finding(health(obj), troubled.get(place))))
    existing_keys = {(row.kind, row.namespace, row.name) for row in rows}
    for key in expected:
        kind, object_namespace, name = key.split("/", 2)
        if kind in KINDS and object_namespace == namespace and (kind, object_namespace, name) not in existing_keys:
            rows.append(ObjectRow(kind, object_namespace, name, ObjectHealth("failed", "missing"), missing=True))
    return tuple(sorted(rows, key=lambda row: (KINDS.index(row.kind), row.name)))
