"""Fill in the Helm values that have to be read from the cluster, just before the values are passed to Helm.

There are three kinds of such values:

- The storage provisioner. Bevel's charts create one StorageClass per release, but only know the provisioners of four
  clouds. Other clusters use the provisioner of their default StorageClass.
- The address of the API server, which Vault needs.
- The addresses of all gateways, which Indy writes into its genesis.
"""

from __future__ import annotations

from collections.abc import Awaitable, Callable
from typing import Any

from bevel_tui.clusters.interfaces import ClusterClient
from bevel_tui.diagnosis.preflight.storage import find_default_class
from bevel_tui.plan.object_values import resolve_object_values
from bevel_tui.records.errors import BevelError, Code
from bevel_tui.records.objects import KubeObject
from bevel_tui.records.steps import ClusterFact, ObjectRef, ObjectValue, find_placeholders
from bevel_tui.text.json_trees import map_leaves

ADDRESSES = frozenset({"gateway-address", "node-address"})
#: looks up the address that a `ClusterFact` refers to, which may be in another cluster
AddressOf = Callable[[ClusterFact], Awaitable[str]]


async def fill_cluster_values(tree: object, client: ClusterClient, address_of: AddressOf | None = None) -> Any:
    """Return a copy of the values with every `ClusterFact` placeholder filled in.

    Raise BevelError(STEP_FAILED) if the StorageClass or an address is missing, and ApiError if a request fails.
    """
    # Remove duplicates but preserve the order, which determines which of several errors is reported.
    facts = dict.fromkeys(find_placeholders(tree, ClusterFact))
    addresses = {fact: await address_of(fact) for fact in facts if fact.what in ADDRESSES and address_of is not None}
    class_names = [fact.storage_class for fact in facts if fact.what in ("provisioner", "parameters")]
    classes = {name: await _read_storage_class(client, name) for name in class_names}

    def fill(leaf: object) -> object:
        if not isinstance(leaf, ClusterFact):
            return leaf
        match leaf.what:
            case "server":
                return client.server
            case "provisioner":
                return classes[leaf.storage_class].text("provisioner")
            case "parameters":
                return classes[leaf.storage_class].mapping("parameters")
        return addresses[leaf]

    return map_leaves(tree, fill) if facts else tree


async def _read_storage_class(client: ClusterClient, name: str | None) -> KubeObject:
    if name is not None:
        storage_class = await client.get(ObjectRef("storage.k8s.io/v1", "StorageClass", name))
        if storage_class is None:
            raise BevelError(
                Code.STEP_FAILED,
                f"the preset uses StorageClass {name}, which does not exist in the cluster",
                remedy="Create the StorageClass, or specify a different one in the preset (clusters, storage.class).",
            )
        return KubeObject(storage_class)
    default_class = find_default_class(await client.list("storage.k8s.io/v1", "StorageClass"))
    if default_class is None:
        raise BevelError(
            Code.STEP_FAILED,
            "the cluster has no default StorageClass, and Bevel has no provisioner for this provider",
            remedy="Set a StorageClass in the preset (clusters, storage.class or storage.provisioner), or mark one as the "
            "default.",
        )
    return default_class


async def fill_object_values(tree: object, client: ClusterClient) -> Any:
    """Return a copy of the values with every `ObjectValue` placeholder filled in.

    May raise BevelError(STEP_FAILED) or ApiError.
    """
    refs = dict.fromkeys(value.ref for value in find_placeholders(tree, ObjectValue))
    return resolve_object_values(tree, {ref: await client.get(ref) for ref in refs}.get)
