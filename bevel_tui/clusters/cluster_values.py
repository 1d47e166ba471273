"""Values that only the cluster knows. They are filled in just before Helm gets the values.

Bevel's charts create one StorageClass per release and know the provisioner of four clouds only. On other clusters, the
provisioner of the default StorageClass is used. Vault needs the address of the API server. Indy writes the addresses of
all gateways into its genesis.
"""

from __future__ import annotations

from collections.abc import Awaitable, Callable, Mapping
from typing import Any

from bevel_tui.clusters.interfaces import ClusterClient
from bevel_tui.plan.object_values import put_object_values
from bevel_tui.records.errors import BevelError, Code
from bevel_tui.records.objects import get_annotations
from bevel_tui.records.steps import ClusterFact, ObjectRef, ObjectValue, find_placeholders

DEFAULT_CLASS = "storageclass.kubernetes.io/is-default-class"


ADDRESSES = frozenset({"gateway-address", "node-address"})
#: returns the address that a fact refers to, in any cluster
AddressOf = Callable[[ClusterFact], Awaitable[str]]


async def fill_cluster_values(tree: Any, client: ClusterClient, address_of: AddressOf | None = None) -> Any:
    """Return a copy of a tree of values with every `ClusterFact` replaced.

    Raises BevelError(STEP_FAILED) if the StorageClass or an address is missing, and ApiError.
    """
    # in the order of the tree, without duplicates: the order decides which of several errors is reported
    facts = dict.fromkeys(_find_facts(tree))
    addresses = {fact: await address_of(fact) for fact in facts if fact.what in ADDRESSES and address_of is not None}
    classes = {
        fact.storage_class: await _read_storage_class(client, fact.storage_class)
        for fact in facts
        if fact.what in ("provisioner", "parameters")
    }

    def put(node: Any) -> Any:
        if isinstance(node, ClusterFact):
            if node.what == "server":
                return client.server
            if node.what in ADDRESSES:
                return addresses[node]
            return classes[node.storage_class].get(node.what) or ({} if node.what == "parameters" else "")
        if isinstance(node, Mapping):
            return {key: put(value) for key, value in node.items()}
        if isinstance(node, list | tuple):
            return [put(value) for value in node]
        return node

    return put(tree) if facts else tree


def _find_facts(tree: Any) -> list[ClusterFact]:
    if isinstance(tree, ClusterFact):
        return [tree]
    children = tree.values() if isinstance(tree, Mapping) else tree if isinstance(tree, list | tuple) else ()
    return [fact for child in children for fact in _find_facts(child)]


async def _read_storage_class(client: ClusterClient, name: str | None) -> Mapping[str, Any]:
    if name is not None:
        storage_class = await client.get(ObjectRef("storage.k8s.io/v1", "StorageClass", name))
        if storage_class is None:
            raise BevelError(
                Code.STEP_FAILED,
                f"the cluster has no StorageClass {name}, which the preset uses",
                remedy="Create the StorageClass, or specify a different one in the preset (clusters, storage.class).",
            )
        return storage_class
    classes = await client.list("storage.k8s.io/v1", "StorageClass")
    default = [c for c in classes if get_annotations(c).get(DEFAULT_CLASS) == "true"]
    if not default:
        raise BevelError(
            Code.STEP_FAILED,
            "the cluster has no default StorageClass, and Bevel has no provisioner for its provider",
            remedy="Set a StorageClass in the preset (clusters, storage.class or storage.provisioner), or mark one as the "
            "default.",
        )
    # Kubernetes uses the newest default class for a claim without a class ("Storage Classes", default).
    return max(default, key=lambda c: str(c["metadata"].get("creationTimestamp") or ""))


async def fill_object_values(tree: Any, client: ClusterClient) -> Any:
    """Return a copy of a tree of values with every `ObjectValue` replaced. Raises BevelError(STEP_FAILED) and ApiError."""
    refs = dict.fromkeys(value.ref for value in find_placeholders(tree, ObjectValue))
    return put_object_values(tree, {ref: await client.get(ref) for ref in refs}.get)
