"""Export a plan for Argo CD, as a parent Application and one Application per release, ordered by sync waves.

Argo CD renders the charts itself, so an Application cannot contain secret values; the README lists the releases that
need them. An Application that has to wait for a manual step (see `find_holds`) is not synced automatically.
"""

from __future__ import annotations

import re

from bevel_tui.interop.export import prerequisites
from bevel_tui.interop.export.manual_steps import find_holds
from bevel_tui.interop.export.releases import ExportPlan, ExportTarget, export_values, release_folder
from bevel_tui.records.objects import Object
from bevel_tui.records.steps import ReleaseStep
from bevel_tui.text.yaml_documents import dump_documents

NAMESPACE = "argocd"
WAVE = "argocd.argoproj.io/sync-wave"
_SELF_HEALING = {"automated": {"prune": False, "selfHeal": True}}


def render_files(export_plan: ExportPlan, target: ExportTarget) -> dict[str, str]:
    """Return the contents of the Argo CD files by path.

    Each cluster must be registered in Argo CD under its context name.
    """

    def render_application(name: str, wave: int | None, source: Object, destination: Object, sync: Object) -> str:
        annotations = {} if wave is None else {"annotations": {WAVE: str(wave)}}
        source = {"repoURL": target.repository, "targetRevision": target.branch, **source}
        application = {
            "apiVersion": "argoproj.io/v1alpha1",
            "kind": "Application",
            "metadata": {"name": name, "namespace": NAMESPACE, **annotations},
            "spec": {"project": "default", "source": source, "destination": destination, "syncPolicy": sync},
        }
        return dump_documents([application])

    home = {"name": "in-cluster", "namespace": NAMESPACE}
    contents = {"root.yaml": render_application(export_plan.network.name, None, {"path": "apps"}, home, _SELF_HEALING)}
    for cluster in export_plan.clusters():
        name = f"{cluster}-groundwork"
        folder = f"groundwork/{cluster}"
        objects = prerequisites.build_namespaces(export_plan, cluster)
        objects += prerequisites.build_store_objects(export_plan, cluster, target.store)
        contents[f"{folder}/objects.yaml"] = dump_documents(objects)
        destination = {"name": export_plan.context(cluster), "namespace": "default"}
        contents[f"apps/{name}.yaml"] = render_application(name, 0, {"path": folder}, destination, _SELF_HEALING)
    held_releases = find_holds(export_plan, target)
    for step in export_plan.releases:
        name, wave = name_application(step), export_plan.wave(step) + 1  # wave 0 is for namespaces and projects
        helm = {"releaseName": step.release, "valuesObject": export_values(step)[0]}
        source = {"path": f"charts/{release_folder(step)}", "helm": helm}
        destination = {"name": export_plan.context(step.cluster), "namespace": str(step.namespace)}
        sync = _describe_sync(is_held=step.id in held_releases)
        contents[f"apps/{name}.yaml"] = render_application(name, wave, source, destination, sync)
    return contents


def name_application(step: ReleaseStep) -> str:
    """Return the name of a release's Application, which is unique across clusters and at most 63 characters long."""
    return re.sub(r"[^a-z0-9-]", "-", f"{step.cluster}-{step.namespace}-{step.release}")[:63].strip("-")


def _describe_sync(*, is_held: bool) -> Object:
    """Return a release's sync policy. A held release must be synced manually."""
    return {
        "syncOptions": ["CreateNamespace=true", "ServerSideApply=true", "RespectIgnoreDifferences=true"],
        **({} if is_held else {"automated": {"prune": False, "selfHeal": False}}),
        "retry": {"limit": 5, "backoff": {"duration": "30s", "factor": 2, "maxDuration": "10m"}},
    }
