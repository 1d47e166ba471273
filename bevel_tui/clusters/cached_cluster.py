"""Reads release records and live objects in parallel, before any decision.

If a cluster does not respond here, the run ends with exit code 3. Nothing has been changed at this point.
"""

from __future__ import annotations

import asyncio
import contextlib
from dataclasses import dataclass, field
from typing import Any

from bevel_tui.clusters.connect_clusters import cluster_error
from bevel_tui.clusters.interfaces import Cluster, Objects
from bevel_tui.clusters.object_watches import drop_unused_fields
from bevel_tui.clusters.read_revisions import release_records
from bevel_tui.clusters.state import inventory
from bevel_tui.helm.argocd_applications import API, KIND
from bevel_tui.helm.release_records import unpacked
from bevel_tui.kube.client import ApiError
from bevel_tui.network.load import parse_stored
from bevel_tui.network.model import Network
from bevel_tui.records.errors import BevelError
from bevel_tui.records.objects import WITHOUT_HELM_RECORDS
from bevel_tui.records.release_revision import Record
from bevel_tui.records.steps import ObjectRef

#: maximum number of parallel requests per cluster
_AT_ONCE = 8


@dataclass(frozen=True, slots=True)
class StoredRecord:
    """A record of Helm with its place. `content` is the Secret or ConfigMap; it may contain passwords."""

    kind: str
    namespace: str
    content: dict[str, Any] = field(repr=False)


class CachedCluster:
    """The state of one cluster, read on demand and cached. This class never writes.

    Methods raise BevelError(CLUSTER_UNREACHABLE or ACCESS_DENIED).
    """

    def __init__(self, client: Cluster) -> None:
        self._client = client
        self._limit = asyncio.Semaphore(_AT_ONCE)
        self._records: dict[str, asyncio.Task[dict[str, tuple[Record, ...]]]] = {}
        self._lists: dict[tuple[str, str, str], asyncio.Task[dict[str, dict[str, Any]]]] = {}
        self._objects: dict[ObjectRef, asyncio.Task[dict[str, Any] | None]] = {}
        self._applications: asyncio.Task[Objects] | None = None
        self._everywhere: dict[tuple[str, str, str | None], asyncio.Task[Objects]] = {}

    async def records(self, namespace: str, release: str) -> tuple[Record, ...]:
        """Return all revisions of a release, oldest first."""
        if namespace not in self._records:
            self._records[namespace] = asyncio.create_task(self._read_records(namespace))
        return (await self._records[namespace]).get(release, ())

    async def get(self, ref: ObjectRef) -> dict[str, Any] | None:
        """Return one object, values included."""
        if ref not in self._objects:
            self._objects[ref] = asyncio.create_task(self._read_object(ref))
        return await self._objects[ref]

    async def find(self, ref: ObjectRef) -> dict[str, Any] | None:
        """Return one object without the values of Secrets and ConfigMaps.

        Namespaced objects are read with one list per kind.
        """
        if ref.namespace is None:
            return await self.get(ref)
        key = (ref.api_version, ref.kind, ref.namespace)
        if key not in self._lists:
            self._lists[key] = asyncio.create_task(self._read_list(*key))
        return (await self._lists[key]).get(ref.name)

    async def applications(self) -> Objects:
        """Argo CD's Applications; none where it does not run, or where they may not be read."""
        if self._applications is None:
            self._applications = asyncio.create_task(list_applications(self._client))
        return await self._applications

    async def inventory(self, network: str) -> Network | None:
        """Return the network that bevel-tui has applied to this cluster. None if there is none, or if it is unreadable."""
        stored = await self.get(inventory.ref(network))
        text = ((stored or {}).get("data") or {}).get(inventory.NETWORK_KEY)
        try:
            return (
                None
                if text is None
                else await asyncio.to_thread(parse_stored, text, source=f"the inventory of {network}")
            )
        except BevelError:  # of a newer version
            return None

    async def everywhere(self, api_version: str, kind: str, labels: str | None = None) -> Objects:
        """Return the objects of a kind in all namespaces; none if the user may not list them or the kind does not exist."""
        key = (api_version, kind, labels)
        if key not in self._everywhere:
            self._everywhere[key] = asyncio.create_task(self._list_everywhere(*key))
        return await self._everywhere[key]

    async def stored_elsewhere(self, namespace: str, release: str) -> StoredRecord | None:
        """Return the newest record of a release that Helm does not keep in a Secret of the release's namespace.

        Flux keeps it in the namespace of the HelmRelease (``storageNamespace``), and ``HELM_DRIVER=configmap`` in a
        ConfigMap. Only the record itself says which namespace its release has. None if there is none, or if the user
        may not list these objects in all namespaces.
        """
        labels = f"owner=helm,name={release}"
        stored = [*await self.everywhere("v1", "Secret", labels), *await self.everywhere("v1", "ConfigMap", labels)]
        versioned_records: list[tuple[int, StoredRecord]] = []
        for stored_object in stored:
            place = str(stored_object["metadata"].get("namespace"))
            if stored_object["kind"] == "Secret" and place == namespace:
                continue
            with contextlib.suppress(ValueError):
                record = await asyncio.to_thread(unpacked, stored_object)
                if record.get("namespace") == namespace:
                    versioned_records.append(
                        (int(record.get("version") or 0), StoredRecord(stored_object["kind"], place, stored_object))
                    )
        return max(versioned_records, key=lambda entry: entry[0])[1] if versioned_records else None

    async def _list_everywhere(self, api_version: str, kind: str, labels: str | None) -> Objects:
        async with self._limit:
            try:
                return await self._client.list(api_version, kind, labels=labels)
            except ApiError as error:
                if error.status in (403, 404):
                    return []
                raise cluster_error(self._client, error) from None

    async def _read_records(self, namespace: str) -> dict[str, tuple[Record, ...]]:
        async with self._limit:
            try:
                return await release_records(self._client, namespace)
            except ApiError as error:
                raise cluster_error(self._client, error) from None

    async def _read_object(self, ref: ObjectRef) -> dict[str, Any] | None:
        async with self._limit:
            try:
                return await self._client.get(ref)
            except ApiError as error:
                raise cluster_error(self._client, error) from None

    async def _read_list(self, api_version: str, kind: str, namespace: str) -> dict[str, dict[str, Any]]:
        fields = WITHOUT_HELM_RECORDS if kind == "Secret" else None
        async with self._limit:
            try:
                items = await self._client.list(api_version, kind, namespace, fields=fields)
            except ApiError as error:
                if error.status == 404:  # the kind does not exist (no CRD)
                    return {}
                raise cluster_error(self._client, error) from None
        return {obj["metadata"]["name"]: drop_unused_fields(obj) for obj in items}


async def list_applications(client: Cluster) -> Objects:
    """Argo CD's Applications of a cluster; none where it does not run, or where they may not be read. Raises ApiError."""
    try:
        return await client.list(API, KIND)
    except ApiError as error:
        if error.status in (403, 404):
            return []
        raise
