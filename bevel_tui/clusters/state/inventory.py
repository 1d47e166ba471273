"""Inventory of a network in each cluster: a ConfigMap in namespace ``bevel-tui``.

It holds the applied Network, in which secrets are references. With it, every command works
without the preset. It is written before any other change, and only if its content differs.
"""

from __future__ import annotations

import asyncio

import bevel_tui
from bevel_tui.clusters.create_missing import create_missing
from bevel_tui.clusters.interfaces import ClusterClient
from bevel_tui.clusters.wait_until_gone import until_gone
from bevel_tui.plan.running.cluster_identities import MOVED_TO
from bevel_tui.plan.running.stored_records import (
    MATRIX,
    NETWORK_KEY,
    OWED,
    TRANSACTION,
    inventory_ref,
    read_backup_time,
)
from bevel_tui.records.errors import BevelError, Code
from bevel_tui.records.kubernetes.readiness import is_being_deleted
from bevel_tui.records.labels import HOME, RESTORED, network_labels, object_name
from bevel_tui.records.objects import KubeObject, MutableObject, Object, get_mutable
from bevel_tui.records.steps import ObjectRef

#: maximum seconds to wait for the deletion of bevel-tui's namespace
GONE = 90.0

ref = inventory_ref
__all__ = ["MATRIX", "NETWORK_KEY", "OWED", "TRANSACTION", "ref"]


def document(network: str, text: str, plan: str, cluster: str, *, owed: str | None = None) -> MutableObject:
    """Return the inventory as an object. `text` is the Network as YAML, `plan` the id of the plan.

    `owed` is the text of the mark for pending checks.
    """
    meta: MutableObject = {"name": object_name(network), "namespace": HOME, "labels": network_labels(network)}
    if owed is not None:
        meta["annotations"] = {OWED: owed}
    return {
        "apiVersion": "v1",
        "kind": "ConfigMap",
        "metadata": meta,
        "data": {"cluster": cluster, NETWORK_KEY: text, "plan": plan, "version": bevel_tui.__version__},
    }


async def write(client: ClusterClient, wanted: MutableObject, *, replaces_labels: bool = False) -> bool:
    """Store an inventory or another record. Return False if it exists with the same content. Raises ApiError."""
    record = await client.get(ObjectRef("v1", "ConfigMap", wanted["metadata"]["name"], HOME))
    if record is None:
        await ensure_home(client)
        return await create_missing(client, wanted) or await write(client, wanted, replaces_labels=replaces_labels)
    if is_current(record, wanted["data"]):
        return False
    record["data"], metadata = wanted["data"], record["metadata"]
    for mark in (RESTORED, MOVED_TO):
        get_mutable(metadata, "annotations").pop(mark, None)
    if replaces_labels:
        metadata["labels"] = {}
    for kind in ("labels", "annotations"):
        if kind in wanted["metadata"]:
            metadata[kind] = {**get_mutable(metadata, kind), **wanted["metadata"][kind]}
    metadata.pop("managedFields", None)
    await client.replace(record)
    return True


def is_current(record: Object | None, data: dict[str, str]) -> bool:
    """Whether a ConfigMap has this data. A record from a backup is not current, even if its data is equal."""
    return record is not None and record.get("data") == data and not read_backup_time(record)


async def read(client: ClusterClient, network: str) -> dict[str, str] | None:
    """Return the data of an inventory, or None. Raises ApiError."""
    record = await client.get(ref(network))
    return None if record is None else dict(KubeObject(record).data)


async def remove(client: ClusterClient, network: str) -> bool:
    """Delete an inventory. Return False if it did not exist. Raises ApiError."""
    return await client.delete(ref(network))


async def ensure_home(client: ClusterClient) -> None:
    """Create bevel-tui's namespace if it does not exist.

    If it is being deleted, wait first. Raises ApiError or BevelError.
    """
    home = ObjectRef("v1", "Namespace", HOME)
    namespace = await client.get(home)
    if is_being_deleted(namespace):  # a network was removed shortly before
        try:
            async with asyncio.timeout(GONE):
                await until_gone(client, home)
        except TimeoutError:
            message = f"Namespace {HOME} has been terminating for more than {GONE:.0f} s."
            remedy = f"Find and fix the cause: kubectl get namespace {HOME} -o yaml"
            raise BevelError(Code.ACCESS_DENIED, message, remedy=remedy) from None
        namespace = await client.get(home)
    if namespace is None:
        labels = {key: value for key, value in network_labels("").items() if value}
        manifest = {"apiVersion": "v1", "kind": "Namespace", "metadata": {"name": HOME, "labels": labels}}
        await create_missing(client, manifest)
