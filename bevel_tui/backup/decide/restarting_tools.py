"""Tell whether Argo CD or Flux would start a node again while a backup has it stopped.

A tool whose settings cannot be read is not refused, because `run_while_stopped` discards a copy if the node starts.

[argo-cd: docs/user-guide/auto_sync.md] [helm-controller: docs/spec/v2/helmreleases.md]
"""

from __future__ import annotations

from bevel_tui.backup.decide.volume_nodes import VolumeNode
from bevel_tui.kubernetes_objects.argocd import get_argocd_application
from bevel_tui.plan.observed.installed_values import FLUX_NAME
from bevel_tui.plan.observed.observed_state import ObservedState, UnknownKind
from bevel_tui.records.commands import kubectl
from bevel_tui.records.objects import KubeObject
from bevel_tui.text.shell import quoted

#: the label that holds the namespace of an object's HelmRelease
_FLUX_NAMESPACE = "helm.toolkit.fluxcd.io/namespace"


def find_restarting_tool(running: ObservedState, node: VolumeNode) -> str:
    """Return the Application or HelmRelease that is seen to undo a change of the node's replicas, or ""."""
    workload = node.workloads[0]
    application = get_argocd_application(workload)
    if application:
        namespace, _, name = application.rpartition("/")
        spec = _find_object(running, node.cluster, "argoproj.io/v1alpha1", "Application", namespace, name).spec
        automated = spec.part("syncPolicy", "automated")
        is_healing = automated.flag("selfHeal") and automated.get("enabled") is not False
        # an exception may cover the replicas
        return f"Argo CD's Application {application}" if is_healing and not spec.get("ignoreDifferences") else ""
    if FLUX_NAME not in workload.labels:
        return ""
    name = workload.labels[FLUX_NAME]
    namespace = workload.labels.get(_FLUX_NAMESPACE, node.namespace)
    spec = _find_object(running, node.cluster, "helm.toolkit.fluxcd.io/v2", "HelmRelease", namespace, name).spec
    drift = spec.part("driftDetection")
    is_healing = drift.text("mode") == "enabled" and not spec.flag("suspend")
    return f"Flux's HelmRelease {name}" if is_healing and not drift.get("ignore") else ""


def _find_object(
    running: ObservedState, cluster: str, api_version: str, kind: str, namespace: str, name: str
) -> KubeObject:
    """Return the object, or an empty one if it cannot be read. Without a namespace, it may be in any."""
    try:
        objects = running.list_if_allowed(cluster, api_version, kind, namespace or None)
    except UnknownKind:
        return KubeObject()
    return next((obj for obj in map(KubeObject, objects) if obj.name == name), KubeObject())


def describe_how_to_pause(node: VolumeNode, context: str) -> str:
    """Return instructions for pausing the controller that manages the node.

    Unless they are paused, Argo CD and Flux restart a stopped node within seconds.
    """
    workload = node.workloads[0]
    labels = workload.labels
    application = get_argocd_application(workload)
    if application:
        command = f"argocd app set {quoted(application)} --sync-policy none"
        return f"Disable automated sync for the Application, and re-enable it after the backup: {command}"
    if FLUX_NAME in labels:
        target = f"{labels[FLUX_NAME]} -n {labels.get(_FLUX_NAMESPACE, node.namespace)} --context {context}"
        return f"Suspend the HelmRelease, and resume it after the backup: flux suspend helmrelease {target}"
    show = kubectl(node.namespace, f"get {workload.kind.lower()} {workload.name} --show-managed-fields -o yaml")
    command = show.for_context(context).spell()
    return f"Pause the controller that sets the number of replicas. To find its name, run: {command}"
