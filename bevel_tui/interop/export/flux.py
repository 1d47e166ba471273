"""Export a plan for Flux. Each cluster gets its namespaces, a GitRepository, and one HelmRelease per release.

The Flux instance in each cluster reads its own directory. Releases are ordered with dependsOn, which only works within
a cluster, so a release that depends on another cluster or on a manual step is suspended (see `find_holds`). The README
explains when to resume it.
"""

from __future__ import annotations

from itertools import pairwise
from typing import Any

from bevel_tui.interop.export import prerequisites
from bevel_tui.interop.export.manual_steps import find_holds
from bevel_tui.interop.export.releases import ExportPlan, ExportTarget, MissingValue, export_values, release_folder
from bevel_tui.records.objects import MutableObject
from bevel_tui.records.steps import ReleaseStep
from bevel_tui.text.yaml_documents import dump_documents

#: the namespace of Flux's objects
NAMESPACE = "flux-system"
#: matches bevel-tui's own timeout for a release
TIMEOUT = "15m"
#: the strategy for a failed install or upgrade; requires Flux 2.7 (helm-controller 1.4) or newer
_RETRY_STRATEGY = {"name": "RetryOnFailure", "retryInterval": "1m"}


def render_files(export_plan: ExportPlan, target: ExportTarget) -> dict[str, str]:
    """Return the contents of the Flux files by path."""
    contents: dict[str, str] = {}
    held_releases = find_holds(export_plan, target)
    for cluster in export_plan.clusters():
        folder = f"clusters/{cluster}"
        contents[f"{folder}/00-namespaces.yaml"] = dump_documents(prerequisites.build_namespaces(export_plan, cluster))
        contents[f"{folder}/01-source.yaml"] = dump_documents([_build_source(export_plan, target)])
        external_secrets = prerequisites.build_store_objects(export_plan, cluster, target.store)
        if external_secrets:
            contents[f"{folder}/02-external-secrets.yaml"] = dump_documents(external_secrets)
        for step in export_plan.releases:
            if step.cluster == cluster:
                release = build_release(export_plan, step, held=step.id in held_releases)
                contents[f"{folder}/releases/{step.namespace}-{step.release}.yaml"] = dump_documents([release])
    return contents


def _build_source(export_plan: ExportPlan, target: ExportTarget) -> MutableObject:
    return {
        "apiVersion": "source.toolkit.fluxcd.io/v1",
        "kind": "GitRepository",
        "metadata": {"name": export_plan.network.name, "namespace": NAMESPACE},
        "spec": {"interval": "1m", "url": target.repository, "ref": {"branch": target.branch}},
    }


def build_release(export_plan: ExportPlan, step: ReleaseStep, *, held: bool) -> MutableObject:
    """Build the HelmRelease for a release. If `held` is true, it is suspended until the user resumes it."""
    plain, _ = export_values(step)
    # Flux must not wait for objects that become ready only after a later release
    action = {"strategy": _RETRY_STRATEGY, **({"disableWait": True} if step.later else {})}
    spec: dict[str, object] = {
        "interval": "10m",
        "timeout": TIMEOUT,
        "releaseName": step.release,
        "chart": {
            "spec": {
                "chart": f"./charts/{release_folder(step)}",
                "reconcileStrategy": "Revision",
                "sourceRef": {"kind": "GitRepository", "name": export_plan.network.name, "namespace": NAMESPACE},
            }
        },
        # do not uninstall a failed release, because the hooks in Bevel's charts would delete its keys
        "install": action,
        "upgrade": action,
        "values": plain,
    }
    needs = [earlier for earlier in export_plan.before(step) if earlier.cluster == step.cluster]
    if needs:
        spec["dependsOn"] = [{"name": need.release, "namespace": need.namespace} for need in needs]
    if held:
        spec["suspend"] = True
    gaps = prerequisites.list_secret_gaps(step)
    if gaps:
        secret = prerequisites.VALUES_SECRET.format(step.release)
        spec["valuesFrom"] = [{"kind": "Secret", "name": secret, "valuesKey": prerequisites.VALUES_KEY}]
        for gap in gaps:
            _remove_enclosing_list(plain, gap)
    return {
        "apiVersion": "helm.toolkit.fluxcd.io/v2",
        "kind": "HelmRelease",
        "metadata": {"name": step.release, "namespace": step.namespace},
        "spec": spec,
    }


def _remove_enclosing_list(plain: dict[str, Any], gap: MissingValue) -> None:
    """Remove the list that contains the secret `gap` from `plain`, the values written into the HelmRelease.

    The Secret holds the complete list, and a list in `plain` would override it.
    """
    place: Any = plain
    for part, following in pairwise(gap.path):
        if isinstance(following, int):
            place.pop(part, None)
            return
        place = place.get(part) or {}
