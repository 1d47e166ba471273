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
from bevel_tui.sandbox.workloads.watch_cache import AWAY, WatchCache, build_object, object_ref

log = logging.getLogger(__name__)

T = TypeVar("T")


def owned_by(owner: Object) -> dict[str, object]:
    """The part of a dependent's metadata that names its controller."""
    meta = owner["metadata"]
    reference = {"apiVersion": owner["apiVersion"], "kind": owner["kind"], "name": meta["name"], "uid": meta["uid"]}
    return {"ownerReferences": [{**reference, "controller": True, "blockOwnerDeletion": True}]}


def controlled_by(obj: Object) -> Object | None:
    """The controller reference of an object, or None."""
    for reference in obj["metadata"].get("ownerReferences") or ():
        if reference.get("controller"):
            return dict(reference)
    return None


async def insist(request: Callable[[], Awaitable[T]], *harmless_statuses: int) -> T | None:
    """Retry until the API server answers, as controllers and kubelets do, because it may be restarting. Returns None
    for a refusal with a harmless status, and raises ApiError for others."""
    while True:
        try:
            return await request()
        except ApiError as error:
            if error.status in harmless_statuses:
                return None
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
        return self._remember(await insist(lambda: self.client.create(obj), 409))

    def _remember(self, answer: MutableObject | None) -> MutableObject | None:
        if answer is not None:
            self.view.put(answer)
        return answer

    async def status(self, obj: Object, status: Object) -> None:
        """Write a status, unless it equals the one in the cache."""
        meta = obj["metadata"]
        have = KubeObject(self.view.get(obj["kind"], meta.get("namespace"), meta["name"]) or obj).status
        # servers omit zeros and empty lists, as Go does
        if any((have.get(key) or None) != (value or None) for key, value in status.items()):
            await self.update_status(obj, **status)

    async def update(self, obj: Object, **parts: object) -> MutableObject | None:
        """Merge parts, such as ``spec``, into an object. Returns None if it does not exist."""
        return await self.patch(obj["kind"], obj["metadata"].get("namespace"), obj["metadata"]["name"], parts)

    async def update_status(self, obj: Object, **fields: object) -> None:
        """Merge fields into the status of an object."""
        meta = obj["metadata"]
        await self.patch(obj["kind"], meta.get("namespace"), meta["name"], {"status": fields}, subresource="status")

    async def patch(
        self, kind: str, namespace: str | None, name: str, body: Object, *, subresource: str | None = None
    ) -> MutableObject | None:
        """Apply a merge patch. Returns None if the object does not exist."""
        ref = object_ref(kind, namespace, name)
        return self._remember(await insist(lambda: self.client.patch(ref, body, subresource=subresource), 404))

    async def bind(self, pod: Object, node: str) -> None:
        """Assign a pod to a node, as the scheduler does. Raises ApiError."""
        namespace = pod["metadata"]["namespace"]
        name = pod["metadata"]["name"]
        path = f"/api/v1/namespaces/{namespace}/pods/{name}/binding"
        body = build_object("Binding", namespace, name, target={"apiVersion": "v1", "kind": "Node", "name": node})
        await insist(lambda: self.client.request("POST", path, body=body), 409)  # an earlier attempt lost its answer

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
        await insist(lambda: self.client.request("DELETE", path, body=body), 404, 409)

    # ------------------------------------------------------------ events

    def event(self, about: MutableObject, kind: str, reason: str, message: str, component: str) -> None:
        """Record an Event (`kind` Normal or Warning) about an object. A repeated Event increases its count. Returns
        immediately."""
        self._events.put_nowait((about, kind, reason, message, component))

    async def write_events(self) -> None:
        """Write the recorded Events until cancelled (one task per cluster)."""
        while True:
            try:
                await self._write_event(*await self._events.get())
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
        involved = {
            "apiVersion": subject["apiVersion"],
            "kind": subject["kind"],
            **{field: meta.get(field, "") for field in ("name", "namespace", "uid")},
        }
        event = build_object(
            "Event", namespace, name, involvedObject=involved, type=kind, reason=reason, message=message
        )
        source = {"source": {"component": component}, "reportingComponent": component, "reportingInstance": ""}
        occurrences = {"firstTimestamp": current_time, "lastTimestamp": current_time, "count": count}
        await self.client.create(event | source | occurrences)
