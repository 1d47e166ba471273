"""The simulator's writes to a cluster: those that controllers and kubelets make, and their Events.

Every answer updates the `WatchCache` immediately. Objects that were deleted in the meantime cause no error.
"""

from __future__ import annotations

import asyncio
import hashlib
import logging
from collections.abc import Awaitable, Callable
from typing import TypeVar

from bevel_tui.clusters.kube.client import ApiError, KubeClient
from bevel_tui.records.objects import KubeObject, MutableObject, Object
from bevel_tui.sandbox.clock import timestamp
from bevel_tui.sandbox.workloads.watch_cache import AWAY, WatchCache, object_ref

log = logging.getLogger(__name__)

T = TypeVar("T")


def owner_reference(owner: Object) -> dict[str, object]:
    """The owner reference from a dependent to its controller."""
    return {
        "apiVersion": owner["apiVersion"],
        "kind": owner["kind"],
        "name": owner["metadata"]["name"],
        "uid": owner["metadata"]["uid"],
        "controller": True,
        "blockOwnerDeletion": True,
    }


def controlled_by(obj: Object) -> Object | None:
    """The controller reference of an object, or None."""
    for reference in obj["metadata"].get("ownerReferences") or ():
        if reference.get("controller"):
            return dict(reference)
    return None


async def insist(request: Callable[[], Awaitable[T]]) -> T:
    """Retry until the API server answers, as controllers and kubelets do, because it may be restarting. Raises
    ApiError."""
    while True:
        try:
            return await request()
        except ApiError as error:
            if error.status:
                raise
        await asyncio.sleep(AWAY)


class ClusterWriter:
    """Writes to one cluster."""

    def __init__(self, client: KubeClient, view: WatchCache) -> None:
        self.client = client
        self.view = view
        self._events: asyncio.Queue[tuple[MutableObject, str, str, str, str]] = asyncio.Queue()
        self._counts: dict[str, int] = {}

    async def create(self, obj: Object) -> MutableObject | None:
        """Create an object. Returns None if it exists. Raises ApiError for other refusals."""
        try:
            created_object = await insist(lambda: self.client.create(obj))
        except ApiError as error:
            if error.status == 409:
                return None
            raise
        self.view.put(created_object)
        return created_object

    async def status(self, obj: Object, status: Object) -> None:
        """Write a status, unless it equals the one in the cache."""
        meta = obj["metadata"]
        kind, namespace, name = obj["kind"], meta.get("namespace"), meta["name"]
        current_object = self.view.get(kind, namespace, name) or obj
        have = KubeObject(current_object).status
        # servers omit zeros and empty lists, as Go does
        if all((have.get(key) or None) == (value or None) for key, value in status.items()):
            return
        await self.patch(kind, namespace, name, {"status": dict(status)}, subresource="status")

    async def patch(
        self, kind: str, namespace: str | None, name: str, body: Object, *, subresource: str | None = None
    ) -> MutableObject | None:
        """Apply a merge patch. Returns None if the object does not exist."""
        try:
            patched_object = await insist(
                lambda: self.client.patch(object_ref(kind, namespace, name), body, subresource=subresource)
            )
        except ApiError as error:
            if error.status == 404:
                return None
            raise
        self.view.put(patched_object)
        return patched_object

    async def bind(self, pod: Object, node: str) -> None:
        """Assign a pod to a node, as the scheduler does. Raises ApiError."""
        namespace, name = pod["metadata"]["namespace"], pod["metadata"]["name"]
        path = f"/api/v1/namespaces/{namespace}/pods/{name}/binding"
        body = {
            "apiVersion": "v1",
            "kind": "Binding",
            "metadata": {"name": name, "namespace": namespace},
            "target": {"apiVersion": "v1", "kind": "Node", "name": node},
        }
        try:
            await insist(lambda: self.client.request("POST", path, body=body))
        except ApiError as error:
            if error.status != 409:  # the answer to an earlier attempt was lost
                raise

    async def delete(self, obj: Object) -> None:
        """Delete an object without a grace period, as a kubelet does after the last container has ended."""
        meta = obj["metadata"]
        path = await self.client.path(object_ref(obj["kind"], meta.get("namespace"), meta["name"]))
        body: dict[str, object] = {
            "apiVersion": "v1",
            "kind": "DeleteOptions",
            "gracePeriodSeconds": 0,
            "propagationPolicy": "Background",
            "preconditions": {"uid": meta["uid"]},
        }
        try:
            await insist(lambda: self.client.request("DELETE", path, body=body))
        except ApiError as error:
            if error.status not in {404, 409}:
                raise

    # ------------------------------------------------------------ events

    def event(self, about: MutableObject, kind: str, reason: str, message: str, component: str) -> None:
        """Record an Event (`kind` Normal or Warning) about an object. A repeated Event increases its count. Returns
        immediately."""
        self._events.put_nowait((about, kind, reason, message, component))

    async def write_events(self) -> None:
        """Write the recorded Events until cancelled (one task per cluster)."""
        while True:
            subject, kind, reason, message, component = await self._events.get()
            try:
                await self._write_event(subject, kind, reason, message, component)
            except ApiError as error:
                log.debug("an event was not written: %s", error)  # the namespace is going, most likely

    async def _write_event(self, subject: MutableObject, kind: str, reason: str, message: str, component: str) -> None:
        meta = subject["metadata"]
        namespace = meta.get("namespace") or "default"
        digest = hashlib.sha256(f"{meta.get('uid')}{kind}{reason}{message}{component}".encode()).hexdigest()[:16]
        name = f"{meta['name'][:230]}.{digest}"
        key = f"{namespace}/{name}"
        current_time = timestamp()
        self._counts[key] = count = self._counts.get(key, 0) + 1
        if count > 1:
            path = f"/api/v1/namespaces/{namespace}/events/{name}"
            body = {"count": count, "lastTimestamp": current_time}
            try:
                await self.client.request("PATCH", path, body=body, content_type="application/merge-patch+json")
                return
            except ApiError as error:
                if error.status != 404:
                    raise
        await self.client.create(
            {
                "apiVersion": "v1",
                "kind": "Event",
                "metadata": {"name": name, "namespace": namespace},
                "involvedObject": {
                    "apiVersion": subject["apiVersion"],
                    "kind": subject["kind"],
                    "name": meta["name"],
                    "namespace": meta.get("namespace", ""),
                    "uid": meta.get("uid", ""),
                },
                "type": kind,
                "reason": reason,
                "message": message,
                "source": {"component": component},
                "reportingComponent": component,
                "reportingInstance": "",
                "firstTimestamp": current_time,
                "lastTimestamp": current_time,
                "count": count,
            }
        )
