"""Writes objects and Events to a cluster on behalf of the simulated controllers and kubelets.

Every response updates the `WatchCache` immediately. Writing to an object that has since been deleted is not an error.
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


def build_owner_metadata(owner: Object) -> dict[str, object]:
    """Return the metadata that marks `owner` as the controller of a dependent object."""
    meta = owner["metadata"]
    reference = {"apiVersion": owner["apiVersion"], "kind": owner["kind"], "name": meta["name"], "uid": meta["uid"]}
    return {"ownerReferences": [{**reference, "controller": True, "blockOwnerDeletion": True}]}


def get_controller_reference(obj: Object) -> Object | None:
    """Return the owner reference of an object's controller, or None if it has none."""
    for reference in obj["metadata"].get("ownerReferences") or ():
        if reference.get("controller"):
            return dict(reference)
    return None


async def retry_request(request: Callable[[], Awaitable[T]], *harmless_statuses: int) -> T | None:
    """Retry a request until the API server responds, as real controllers and kubelets do while it restarts.

    Return None if the request fails with one of `harmless_statuses`, and raise ApiError for any other error status.
    """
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
    """Writes objects and Events to one cluster and keeps its cache up to date."""

    def __init__(self, client: KubeClient, view: WatchCache) -> None:
        self.client = client
        self.view = view
        self._events: asyncio.Queue[tuple[MutableObject, str, str, str, str]] = asyncio.Queue()
        self._counts: dict[str, int] = {}

    async def create(self, obj: Object) -> MutableObject | None:
        """Create an object, or return None if it already exists. Raise ApiError for any other error."""
        return self._update_cache(await retry_request(lambda: self.client.create(obj), 409))

    def _update_cache(self, response: MutableObject | None) -> MutableObject | None:
        if response is not None:
            self.view.put(response)
        return response

    async def status(self, obj: Object, status: Object) -> None:
        """Write an object's status, unless the cached status already matches."""
        meta = obj["metadata"]
        current = KubeObject(self.view.get(obj["kind"], meta.get("namespace"), meta["name"]) or obj).status
        # The API server omits zeros and empty lists, like Go's omitempty.
        if any((current.get(key) or None) != (value or None) for key, value in status.items()):
            await self.update_status(obj, **status)

    async def update(self, obj: Object, **parts: object) -> MutableObject | None:
        """Merge top-level fields such as ``spec`` into an object. Return None if the object does not exist."""
        return await self.patch(obj["kind"], obj["metadata"].get("namespace"), obj["metadata"]["name"], parts)

    async def update_status(self, obj: Object, **fields: object) -> None:
        """Merge fields into the status of an object."""
        meta = obj["metadata"]
        await self.patch(obj["kind"], meta.get("namespace"), meta["name"], {"status": fields}, subresource="status")

    async def patch(
        self, kind: str, namespace: str | None, name: str, body: Object, *, subresource: str | None = None
    ) -> MutableObject | None:
        """Apply a merge patch and return the updated object, or None if it does not exist."""
        ref = object_ref(kind, namespace, name)
        return self._update_cache(
            await retry_request(lambda: self.client.patch(ref, body, subresource=subresource), 404)
        )

    async def bind(self, pod: Object, node: str) -> None:
        """Bind a pod to a node, as the scheduler does. Raise ApiError on failure."""
        namespace = pod["metadata"]["namespace"]
        name = pod["metadata"]["name"]
        path = f"/api/v1/namespaces/{namespace}/pods/{name}/binding"
        body = build_object("Binding", namespace, name, target={"apiVersion": "v1", "kind": "Node", "name": node})
        await retry_request(
            lambda: self.client.request("POST", path, body=body), 409
        )  # An earlier attempt already bound it.

    async def delete(self, obj: Object) -> None:
        """Delete an object without a grace period, as the kubelet does once a pod's last container has exited."""
        meta = obj["metadata"]
        path = await self.client.path(object_ref(obj["kind"], meta.get("namespace"), meta["name"]))
        body: dict[str, object] = {
            "apiVersion": "v1",
            "kind": "DeleteOptions",
            "gracePeriodSeconds": 0,
            "propagationPolicy": "Background",
            "preconditions": {"uid": meta["uid"]},
        }
        await retry_request(lambda: self.client.request("DELETE", path, body=body), 404, 409)

    # ------------------------------------------------------------ events

    def event(self, about: MutableObject, kind: str, reason: str, message: str, component: str) -> None:
        """Queue an Event about an object and return immediately.

        `kind` is Normal or Warning. Repeating an Event increments its count.
        """
        self._events.put_nowait((about, kind, reason, message, component))

    async def write_events(self) -> None:
        """Write queued Events until cancelled. Each cluster runs one such task."""
        while True:
            try:
                await self._write_event(*await self._events.get())
            except ApiError as error:
                log.debug("could not write event: %s", error)  # The namespace is probably terminating.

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
