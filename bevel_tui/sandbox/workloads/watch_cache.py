"""The simulator's cache of one cluster, fed by one watch per kind, with functions to wait for changes.

The module does not poll. Answers to the simulator's own writes update the cache immediately, so that a controller
does not repeat an action because its watch is late.
"""

from __future__ import annotations

import asyncio
import logging
from collections import defaultdict
from collections.abc import AsyncIterator, Callable, Iterable, Mapping
from typing import TypeVar

from bevel_tui.clusters.kube.client import ApiError, KubeClient
from bevel_tui.records.gateways.facts import AMBASSADOR_API, GATEWAY_API, GATEWAY_API_ROUTES
from bevel_tui.records.objects import WITHOUT_HELM_RECORDS, KubeObject, MutableObject, Object
from bevel_tui.records.steps import ObjectRef
from bevel_tui.tasks import gather_or_stop, stop_tasks

Listener = Callable[[str, str, MutableObject], None]
T = TypeVar("T")

log = logging.getLogger(__name__)

#: kinds that are watched in every simulated cluster: kind -> apiVersion
CORE: Mapping[str, str] = {
    "Namespace": "v1",
    "Node": "v1",
    "Pod": "v1",
    "Service": "v1",
    "ConfigMap": "v1",
    "Secret": "v1",
    "ServiceAccount": "v1",
    "PersistentVolumeClaim": "v1",
    "PersistentVolume": "v1",
    "StorageClass": "storage.k8s.io/v1",
    "Deployment": "apps/v1",
    "ReplicaSet": "apps/v1",
    "StatefulSet": "apps/v1",
    "DaemonSet": "apps/v1",
    "Job": "batch/v1",
    "EndpointSlice": "discovery.k8s.io/v1",
    "Ingress": "networking.k8s.io/v1",
    "NetworkPolicy": "networking.k8s.io/v1",
    "CustomResourceDefinition": "apiextensions.k8s.io/v1",
}
#: kinds of the gateways, watched after their CRDs are established
ROUTES: Mapping[str, str] = {
    **dict.fromkeys(("Mapping", "TCPMapping", "Listener", "Host", "TLSContext"), AMBASSADOR_API),
    **dict.fromkeys(("Gateway", "ReferenceGrant", *GATEWAY_API_ROUTES), GATEWAY_API),
}
API_VERSIONS: Mapping[str, str] = {
    **CORE,
    **ROUTES,
    **dict.fromkeys(("Endpoints", "Event", "Binding", "ResourceQuota", "LimitRange"), "v1"),
    "ValidatingWebhookConfiguration": "admissionregistration.k8s.io/v1",
    "Lease": "coordination.k8s.io/v1",
}

#: seconds between attempts while an API server is away
AWAY = 0.5
#: Helm's release records are excluded, because they are large and numerous, and no pod mounts them
_FIELDS = {"Secret": WITHOUT_HELM_RECORDS}


def object_ref(kind: str, namespace: str | None, name: str) -> ObjectRef:
    """The reference of an object whose kind the sandbox watches."""
    return ObjectRef(API_VERSIONS[kind], kind, name, namespace)


def build_object(
    kind: str, namespace: str | None, name: str, metadata: Object | None = None, **fields: object
) -> MutableObject:
    """A new object of a kind that the sandbox knows. `metadata` has further fields, such as labels."""
    place = {"name": name, "namespace": namespace} if namespace else {"name": name}
    return {"apiVersion": API_VERSIONS[kind], "kind": kind, "metadata": place | dict(metadata or ()), **fields}


def _resource_version(obj: Object) -> int:
    try:
        return int(obj["metadata"].get("resourceVersion", 0))
    except (TypeError, ValueError):
        return 0


class WatchCache:
    """The cache of one cluster, with notifications of changes. Call `start` before use and `stop` at the end."""

    def __init__(self, client: KubeClient) -> None:
        self.client = client
        self._objects: dict[str, dict[tuple[str | None, str], MutableObject]] = defaultdict(dict)
        self._listeners: dict[str, list[Listener]] = defaultdict(list)
        self._waiters: dict[str, set[asyncio.Future[None]]] = defaultdict(set)
        self._tasks: dict[str, asyncio.Task[None]] = {}

    # ------------------------------------------------------------ reading

    def get(self, kind: str, namespace: str | None, name: str) -> MutableObject | None:
        """One object from the cache."""
        return self._objects[kind].get((namespace, name))

    def read(self, kind: str, namespace: str | None, name: str) -> KubeObject:
        """Like `get`, as a view. It is empty if the object does not exist."""
        return KubeObject(self.get(kind, namespace, name))

    def read_all(self, kind: str, namespace: str | None = None) -> list[KubeObject]:
        """Like `all`, as views."""
        return [KubeObject(obj) for obj in self.all(kind, namespace)]

    def all(self, kind: str, namespace: str | None = None) -> list[MutableObject]:
        """All objects of a kind, or those in one namespace."""
        objects = self._objects[kind]
        if namespace is None:
            return list(objects.values())
        return [obj for (object_namespace, _), obj in objects.items() if object_namespace == namespace]

    async def until(self, kinds: Iterable[str], question: Callable[[], T | None]) -> T:
        """Wait until `question` returns a true value, and return it. It is called now and after every change of one
        of `kinds`."""
        kinds = tuple(kinds)
        while not (answer := question()):
            waiter: asyncio.Future[None] = asyncio.get_running_loop().create_future()
            for kind in kinds:
                self._waiters[kind].add(waiter)
            try:
                await waiter
            finally:
                for kind in kinds:
                    self._waiters[kind].discard(waiter)
        return answer

    async def follow_problem(self, kinds: Iterable[str], find_problem: Callable[[], str | None]) -> AsyncIterator[str]:
        """Yield a problem, and each other one that follows from a change of `kinds`, until there is none."""

        def has_changed() -> bool:
            return find_problem() != problem

        while problem := find_problem():
            yield problem
            await self.until(kinds, has_changed)

    def listen(self, kinds: Iterable[str], listener: Listener) -> None:
        """Call ``listener(change, kind, object)`` for every existing object and every change."""
        for kind in kinds:
            self._listeners[kind].append(listener)
            for obj in list(self._objects[kind].values()):
                listener("ADDED", kind, obj)

    # ------------------------------------------------------------ feeding

    def put(self, obj: MutableObject) -> None:
        """Update the cache with an object from the server's answer, unless the cache has a newer version."""
        kind = obj["kind"]
        meta = obj["metadata"]
        key = (meta.get("namespace"), meta["name"])
        old = self._objects[kind].get(key)
        if old is not None:
            if _resource_version(obj) <= _resource_version(old):
                return
            if meta.get("deletionTimestamp") and _is_deleted(obj):
                self.drop(obj)
                return
        self._objects[kind][key] = obj
        self._notify("ADDED" if old is None else "MODIFIED", kind, obj)

    def drop(self, obj: MutableObject) -> None:
        """Remove a deleted object from the cache."""
        kind = obj["kind"]
        meta = obj["metadata"]
        key = (meta.get("namespace"), meta["name"])
        old = self._objects[kind].get(key)
        if old is not None and old["metadata"].get("uid") == meta.get("uid", old["metadata"].get("uid")):
            del self._objects[kind][key]
            self._notify("DELETED", kind, old)

    def _notify(self, change: str, kind: str, obj: MutableObject) -> None:
        for listener in list(self._listeners[kind]):
            try:
                listener(change, kind, obj)
            except Exception:
                log.exception("a listener for %s failed", kind)
        for waiter in list(self._waiters[kind]):
            if not waiter.done():
                waiter.set_result(None)

    # ------------------------------------------------------------ lifecycle

    async def start(self) -> None:
        """Open the watches. Returns when every kind has been listed once."""
        ready = [self._follow(kind, version) for kind, version in CORE.items()]
        self.listen(["CustomResourceDefinition"], self._route_kinds)
        await gather_or_stop(*ready)

    async def stop(self) -> None:
        """End all watches."""
        await stop_tasks(*self._tasks.values())
        self._tasks.clear()

    def _follow(self, kind: str, api_version: str) -> asyncio.Future[None]:
        synced: asyncio.Future[None] = asyncio.get_running_loop().create_future()
        self._tasks[kind] = asyncio.create_task(self._watch(kind, api_version, synced), name=f"watch {kind}")
        return synced

    async def _watch(self, kind: str, api_version: str, synced: asyncio.Future[None]) -> None:
        """Feed the cache until the server no longer has the kind. After any other error the watch is opened again: an
        API server that is busy or away answers later."""
        while True:
            try:
                await self._feed(kind, api_version, synced)
            except ApiError as error:
                if synced.done() and error.status != 404:
                    log.info("the watch of %s is opened again: %s", kind, error)
                    await asyncio.sleep(AWAY)
                    continue
                if not synced.done():
                    synced.set_exception(error)
                for obj in self.all(kind):
                    self.drop(obj)
                return

    async def _feed(self, kind: str, api_version: str, synced: asyncio.Future[None]) -> None:
        """Feed the cache from one watch. Objects that were deleted before it began are dropped. Raises ApiError."""
        old_objects = {obj["metadata"].get("uid"): obj for obj in self.all(kind)}
        async for change, obj in self.client.watch(api_version, kind, fields=_FIELDS.get(kind)):
            if change == "SYNCED":
                for deleted in old_objects.values():
                    self.drop(deleted)
                old_objects = {}
                if not synced.done():
                    synced.set_result(None)
            elif change == "DELETED":
                obj.setdefault("kind", kind)
                self.drop(obj)
            else:
                obj.setdefault("apiVersion", api_version)
                obj.setdefault("kind", kind)
                old_objects.pop(obj["metadata"].get("uid"), None)
                self.put(obj)

    def _route_kinds(self, change: str, _: str, crd: MutableObject) -> None:
        definition = KubeObject(crd)
        kind = definition.spec.text("names", "kind")
        if kind not in ROUTES or definition.name.partition(".")[2] != ROUTES[kind].partition("/")[0]:
            return
        running = self._tasks.get(kind)
        if change == "DELETED":
            if running is not None:
                running.cancel()
            for obj in self.all(kind):
                self.drop(obj)
        elif definition.condition("Established").is_true and (running is None or running.done()):
            # the result is not awaited, because routes apply only after the watch has reported them
            self._follow(kind, ROUTES[kind]).add_done_callback(lambda f: f.cancelled() or f.exception())


def _is_deleted(obj: Object) -> bool:
    """Whether an object is the last state of a deleted one, as in some answers to DELETE: no grace period and no
    finalizers."""
    meta = obj["metadata"]
    return meta.get("deletionGracePeriodSeconds") == 0 and not meta.get("finalizers")
