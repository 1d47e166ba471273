"""A plan for Argo CD: an Application for each release, in sync waves, and a parent Application.

Argo CD renders charts itself, so an Application cannot contain secret values. The README lists the releases that need
some. An Application that needs a manual step first (`holds`) is not synced automatically.
"""

from __future__ import annotations

import re

from bevel_tui.operations.export import prerequisites
from bevel_tui.operations.export.flux import build_handoff_secrets
from bevel_tui.operations.export.manual_steps import find_holds
from bevel_tui.operations.export.releases import ExportPlan, export_values, release_folder
from bevel_tui.operations.export.yaml_text import dump_documents
from bevel_tui.records.objects import MutableObject
from bevel_tui.records.steps import ReleaseStep

NAMESPACE = "argocd"
WAVE = "argocd.argoproj.io/sync-wave"


def render_files(export_plan: ExportPlan, *, repository: str, branch: str, store: str | None) -> dict[str, str]:
    """File contents by path. Argo CD must know the clusters under the names of their contexts."""
    contents = {"root.yaml": dump_documents([_build_root(export_plan, repository, branch)])}
    for cluster in export_plan.clusters():
        objects = prerequisites.build_namespaces(export_plan, cluster)
        if store is not None:
            objects += [
                *prerequisites.build_external_secrets(export_plan, cluster, store),
                *build_handoff_secrets(export_plan, cluster, store),
            ]
        contents[f"groundwork/{cluster}/objects.yaml"] = dump_documents(objects)
        contents[f"apps/{cluster}-groundwork.yaml"] = dump_documents(
            [_build_groundwork(export_plan, cluster, repository, branch)]
        )
    held_releases = find_holds(export_plan, "argocd", store)
    for step in export_plan.releases:
        manifest = build_application(export_plan, step, repository, branch, held=step.id in held_releases)
        contents[f"apps/{application_name(export_plan, step)}.yaml"] = dump_documents([manifest])
    return contents


def application_name(export_plan: ExportPlan, step: ReleaseStep) -> str:
    """The name of a release's Application: unique over all clusters, with at most 63 characters."""
    return re.sub(r"[^a-z0-9-]", "-", f"{step.cluster}-{step.namespace}-{step.release}")[:63].strip("-")


def build_application(
    export_plan: ExportPlan, step: ReleaseStep, repository: str, branch: str, *, held: bool
) -> MutableObject:
    """The Application of a release. `held`: the user starts its sync."""
    plain, _ = export_values(step)
    sync: dict[str, object] = {
        "syncOptions": ["CreateNamespace=true", "ServerSideApply=true", "RespectIgnoreDifferences=true"]
    }
    if not held:
        sync["automated"] = {"prune": False, "selfHeal": False}
    sync["retry"] = {"limit": 5, "backoff": {"duration": "30s", "factor": 2, "maxDuration": "10m"}}
    return _build_manifest(
        application_name(export_plan, step),
        # wave 0 is for namespaces and projects
        export_plan.wave(step) + 1,
        {
            "repoURL": repository,
            "targetRevision": branch,
            "path": f"charts/{release_folder(step)}",
            "helm": {"releaseName": step.release, "valuesObject": plain},
        },
        {"name": export_plan.context(step.cluster), "namespace": step.namespace},
        sync,
    )


def _build_groundwork(export_plan: ExportPlan, cluster: str, repository: str, branch: str) -> MutableObject:
    return _build_manifest(
        f"{cluster}-groundwork",
        0,
        {"repoURL": repository, "targetRevision": branch, "path": f"groundwork/{cluster}"},
        {"name": export_plan.context(cluster), "namespace": "default"},
        {"automated": {"prune": False, "selfHeal": True}},
    )


def _build_root(export_plan: ExportPlan, repository: str, branch: str) -> MutableObject:
    return _build_manifest(
        export_plan.network.name,
        None,
        {"repoURL": repository, "targetRevision": branch, "path": "apps"},
        {"name": "in-cluster", "namespace": NAMESPACE},
        {"automated": {"prune": False, "selfHeal": True}},
    )


def _build_manifest(
    title: str, wave: int | None, source: dict[str, object], destination: dict[str, object], sync: dict[str, object]
) -> MutableObject:
    metadata: dict[str, object] = {"name": title, "namespace": NAMESPACE}
    if wave is not None:
        metadata["annotations"] = {WAVE: str(wave)}
    return {
        "apiVersion": "argoproj.io/v1alpha1",
        "kind": "Application",
        "metadata": metadata,
        "spec": {"project": "default", "source": source, "destination": destination, "syncPolicy": sync},
    }
