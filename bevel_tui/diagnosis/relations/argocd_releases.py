"""Find the releases in a snapshot that Argo CD manages, and that therefore have no Helm records."""

from __future__ import annotations

from collections.abc import Iterable, Mapping

from bevel_tui.diagnosis.object_fields import workload_of
from bevel_tui.kubernetes_objects.argocd import MANAGER, get_argocd_application
from bevel_tui.records.snapshot import ClusterSnapshot, Snapshot, SnapshotStep
from bevel_tui.text.shell import quoted


def argocd_releases(cluster: ClusterSnapshot, steps: Iterable[SnapshotStep]) -> Mapping[tuple[str, str], str]:
    """Return the Argo CD Application of each step's release, by (namespace, release). Other releases are omitted."""
    helm_releases = {(release.namespace, release.name) for release in cluster.releases}
    applications: dict[tuple[str, str], str] = {}
    for step in steps:
        place = (step.namespace or "", step.release or "")
        if not step.release or step.cluster != cluster.cluster or place in helm_releases:
            continue
        for key in step.renders:
            application = get_argocd_application(cluster.find(*key.split("/", 2)))
            if application:
                applications[place] = application
                break
    return applications


def advise_on_argocd(snapshot: Snapshot, cluster: str, kind: str, namespace: str | None, name: str) -> str | None:
    """Return advice for an object or release that Argo CD manages, or None if Argo CD does not manage it."""
    cluster_snapshot = snapshot.cluster(cluster)
    if cluster_snapshot is None:
        return None
    if kind == "Release":
        steps = (step for network in snapshot.networks for step in network.steps)
        application = argocd_releases(cluster_snapshot, steps).get((namespace or "", name), "")
    else:
        obj = cluster_snapshot.find(kind, namespace, name)
        application = get_argocd_application(obj)
        if not application and obj is not None:
            workload_kind, workload_name = workload_of(cluster_snapshot, obj, kind)
            application = get_argocd_application(cluster_snapshot.find(workload_kind, namespace, workload_name))
    if not application:
        return None
    return (
        f"{MANAGER} manages {kind} {name} through Application {application}, so bevel-tui does not change it.\n\n"
        "To make changes, edit its values in the Git repository. To reapply it:\n"
        f"  argocd app sync {quoted(application)}"
    )
