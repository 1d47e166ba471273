"""Determine whether a cluster can add nodes.

The current nodes of a managed cluster don't show its capacity, because they only cover what its pods have requested so
far.
"""

from __future__ import annotations

from collections.abc import Sequence

from bevel_tui.plan.observed.observed_state import Forbidden, ObservedState, UnknownKind
from bevel_tui.records.objects import KubeObject, Object
from bevel_tui.records.steps import ObjectRef

#: written by the cluster autoscaler, including on AKS, GKE and DOKS
_AUTOSCALER_STATUS = ObjectRef("v1", "ConfigMap", "cluster-autoscaler-status", "kube-system")
_COMPUTE_TYPE = "eks.amazonaws.com/compute-type"
#: cloud values of `clusters[].provider`, and prefixes of a node's providerID and labels
_CLOUD_PROVIDERS = ("aws", "azure", "gcp", "digitalocean")
_CLOUD_IDS = ("aws:", "azure:", "gce:", "digitalocean:", "ocid1.", "linode:", "ibm:", "scaleway:")
_CLOUD_LABELS = ("eks.amazonaws.com/", "kubernetes.azure.com/", "cloud.google.com/", "doks.digitalocean.com/")


def creates_nodes_for_pods(nodes: Sequence[Object]) -> bool:
    """Return whether the nodes come from a provisioner that creates nodes to fit pending pods.

    These are Karpenter, EKS Auto Mode, Fargate and GKE Autopilot.
    """
    return any(
        "karpenter.sh/nodepool" in node.labels
        or node.labels.get(_COMPUTE_TYPE) in ("auto", "fargate")
        or node.name.startswith("gk3-")
        for node in map(KubeObject, nodes)
    )


def can_grow(running: ObservedState, cluster: str) -> bool:
    """Return whether the cluster adds nodes automatically. Assume that it does if the user may not check.

    Raise NoAnswer if the cluster does not respond.
    """
    try:
        if creates_nodes_for_pods(running.list(cluster, "v1", "Node")) or running.get(cluster, _AUTOSCALER_STATUS):
            return True
        return bool(running.list(cluster, "karpenter.sh/v1", "NodePool"))  # Karpenter may not have created a node yet
    except UnknownKind:
        return False
    except Forbidden:
        return True


def is_in_cloud(provider: str, nodes: Sequence[Object]) -> bool:
    """Return whether the cluster runs in a cloud, judging by `provider` and the nodes.

    In a cloud, the size of a volume is not limited by the size of the node.
    """
    return provider in _CLOUD_PROVIDERS or any(
        node.spec.text("providerID").startswith(_CLOUD_IDS)
        or any(label.startswith(_CLOUD_LABELS) for label in node.labels)
        for node in map(KubeObject, nodes)
    )
