"""The volumes of Bevel's charts: the values with their sizes, and claims that use an existing StorageClass.

Bevel's charts create one StorageClass for each release. That needs a cluster-wide permission, and loses the settings of
the cluster's own class, such as expansion and retention.
"""

from __future__ import annotations

import copy
from collections.abc import Mapping
from dataclasses import dataclass
from typing import Literal

from bevel_tui.records.network import Cluster, Network
from bevel_tui.records.objects import JsonView, KubeObject, Object, Workload
from bevel_tui.records.pods import Role

#: name of the patch `use_cluster_class`
CLUSTER_CLASS = "cluster-storage-class"


@dataclass(frozen=True, slots=True)
class VolumeSize:
    """A chart's value with the size of a volume.

    A ``ledger`` has the size in the preset's `volume`, and a ``database`` that in `database_volume`. Only the `volume` of
    its own role applies to a ``fixed`` one, which does not grow with the ledger.
    """

    path: str
    kind: Literal["ledger", "database", "fixed"]
    #: the role of its pod, if it is not that of the release
    role: Role | None = None


def uses_cluster_class(network: Network, cluster: Cluster) -> bool:
    """Whether claims use a StorageClass that the cluster has. Otherwise, the charts create their own."""
    return network.founded_with_current_defaults and cluster.storage.provisioner is None


def with_cluster_class(manifest: Object, values: Mapping[str, object]) -> Object:
    """Return an object of a placeholder chart as `use_cluster_class` would change it."""
    if not list_claims(manifest):
        return manifest
    changed = copy.deepcopy(manifest)
    name = JsonView(values).text("global", "storageClass")
    for claim in list_claims(changed):
        claim["spec"].pop("storageClassName", None)
        if name:
            claim["spec"]["storageClassName"] = name
    return changed


def list_claims(obj: Object) -> list[Object]:
    """Return the claim templates of a StatefulSet, or the object itself if it is a claim."""
    return [obj] if obj["kind"] == "PersistentVolumeClaim" else [claim.json for claim in Workload(obj).claim_templates]


def get_size(claim: Object) -> str:
    """Return the size that a claim or a template requests."""
    return KubeObject(claim).spec.text("resources", "requests", "storage") or "0"
