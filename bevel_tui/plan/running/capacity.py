"""What a cluster can become. The nodes of a managed cluster show only what its present pods have asked for."""

from __future__ import annotations

from collections.abc import Sequence

from bevel_tui.plan.running.running import Forbidden, Running, UnknownKind
from bevel_tui.records.objects import KubeObject, Object
from bevel_tui.records.steps import ObjectRef

#: the cluster autoscaler writes it, also in AKS, GKE and DOKS
_AUTOSCALER_STATUS = ObjectRef("v1", "ConfigMap", "cluster-autoscaler-status", "kube-system")
_COMPUTE_TYPE = "eks.amazonaws.com/compute-type"
#: values of `clusters[].provider`, and beginnings of a node's providerID and labels
_CLOUD_PROVIDERS = ("aws", "azure", "gcp", "digitalocean")
_CLOUD_IDS = ("aws:", "azure:", "gce:", "digitalocean:", "ocid1.", "linode:", "ibm:", "scaleway:")
_CLOUD_LABELS = ("eks.amazonaws.com/", "kubernetes.azure.com/", "cloud.google.com/", "doks.digitalocean.com/")


def creates_nodes_for_pods(nodes: Sequence[Object]) -> bool:
    """Whether these nodes come from Karpenter, EKS Auto Mode, Fargate or GKE Autopilot, which make a node that fits a pod."""
    return any(
        "karpenter.sh/nodepool" in node.labels
        or node.labels.get(_COMPUTE_TYPE) in ("auto", "fargate")
        or node.name.startswith("gk3-")
        for node in map(KubeObject, nodes)
    )


def can_grow(running: Running, cluster: str) -> bool:
    """Whether the cluster adds nodes by itself. That is assumed for a user who may not read that. Raises NoAnswer."""
    try:
        if creates_nodes_for_pods(running.list(cluster, "v1", "Node")) or running.get(cluster, _AUTOSCALER_STATUS):
            return True
        return bool(running.list(cluster, "karpenter.sh/v1", "NodePool"))  # it may not have made a node yet
    except UnknownKind:
        return False
    except Forbidden:
        return True


def is_in_cloud(provider: str, nodes: Sequence[Object]) -> bool:
    """Whether the preset's `provider` or the nodes name a cloud. Its volumes do not depend on the size of a node."""
    return provider in _CLOUD_PROVIDERS or any(
        node.spec.text("providerID").startswith(_CLOUD_IDS)
        or any(label.startswith(_CLOUD_LABELS) for label in node.labels)
        for node in map(KubeObject, nodes)
    )
