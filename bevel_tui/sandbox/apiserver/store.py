"""Stores the objects of a simulated cluster and notifies watchers of changes.

As in etcd, a single counter provides the resource versions for the whole cluster. Stored objects are never modified in
place; each change stores a new object, so watches and responses can share objects without copying them. Each resource
has a bounded history, and requests for older versions get 410 Expired.
"""

from __future__ import annotations

import asyncio
from collections import deque
from collections.abc import Callable, Iterator
from typing import Literal, NamedTuple

from pydantic_core import to_json

from bevel_tui.records.objects import MutableObject

Change = Literal["ADDED", "MODIFIED", "DELETED"]


class StoreEvent(NamedTuple):
    """A change to an object. `old` is its previous state (None for ADDED). For DELETED, `obj` is its last state."""

    version: int
    change: Change
    obj: MutableObject
    old: MutableObject | None


class StoreWatcher:
    """Buffers the events of one resource for a watch. Wait for events with `ready`, and collect them with `take`."""

    #: maximum number of pending events; as in the real watch cache, a watch that falls further behind is closed
    LIMIT = 20_000

    def __init__(self, namespace: str | None) -> None:
        self.namespace = namespace
        self.events: list[StoreEvent] = []
        self.closed = False
        self._ready = asyncio.Event()

    def feed(self, event: StoreEvent) -> None:
        if self.namespace is None or event.obj["metadata"].get("namespace") == self.namespace:
            self.events.append(event)
            if len(self.events) > self.LIMIT:
                self.closed = True
            self._ready.set()

    def close(self) -> None:
        """Close this watch."""
        self.closed = True
        self._ready.set()

    async def ready(self) -> None:
        """Wait until events are available or the watch is closed."""
        await self._ready.wait()

    def take(self) -> list[StoreEvent]:
        taken_events = self.events
        self.events = []
        if not self.closed:
            self._ready.clear()
        return taken_events


class ObjectCollection:
    """All objects of one resource."""

    def __init__(self, history: int) -> None:
        self.objects: dict[str, dict[str, MutableObject]] = {}
        self.events: deque[StoreEvent] = deque(maxlen=history)
        self.watchers: set[StoreWatcher] = set()
        #: version of the newest event that is no longer in the history
        self.horizon = 0

    def get(self, namespace: str | None, name: str) -> MutableObject | None:
        return self.objects.get(namespace or "", {}).get(name)

    def all(self, namespace: str | None) -> Iterator[MutableObject]:
        """Yield the objects in a namespace, or in all namespaces if it is None, sorted by namespace and name."""
        namespaces = sorted(self.objects) if namespace is None else [namespace]
        for namespace_name in namespaces:
            members = self.objects.get(namespace_name)
            if members:
                for name in sorted(members):
                    yield members[name]


class Store:
    """All object collections of one cluster. `history` is the number of changes retained for each resource."""

    def __init__(self, history: int = 1000) -> None:
        self.version = 1
        self.history = history
        self._collections: dict[str, ObjectCollection] = {}
        #: owner UID -> keys of its dependents
        self._dependents: dict[str, set[tuple[str, str, str]]] = {}
        self._by_uid: dict[str, tuple[str, str, str]] = {}
        #: called after every change; a listener must not modify the store directly, but may schedule a change
        self.listeners: list[Callable[[str, StoreEvent], None]] = []

    def collection(self, resource: str) -> ObjectCollection:
        collection = self._collections.get(resource)
        if collection is None:
            collection = self._collections[resource] = ObjectCollection(self.history)
        return collection

    def resources(self) -> list[str]:
        """Return the resources that have at least one object."""
        return [name for name, c in self._collections.items() if any(c.objects.values())]

    def get(self, resource: str, namespace: str | None, name: str) -> MutableObject | None:
        collection = self._collections.get(resource)
        return collection.get(namespace, name) if collection else None

    def by_uid(self, uid: str) -> tuple[str, str, str] | None:
        """Return the ``(resource, namespace, name)`` key of the object with the given UID, if any."""
        return self._by_uid.get(uid)

    def dependents(self, uid: str) -> list[tuple[str, str, str]]:
        """Return the keys of the objects owned by `uid`, in a stable order."""
        return sorted(self._dependents.get(uid, ()))

    def put(self, resource: str, obj: MutableObject) -> MutableObject:
        """Store a new or changed object under the next resource version, and return the stored object."""
        meta = obj["metadata"]
        namespace = meta.get("namespace") or ""
        name = meta["name"]
        collection = self.collection(resource)
        old = collection.get(namespace, name)
        self.version += 1
        obj = {**obj, "metadata": {**meta, "resourceVersion": str(self.version)}}
        collection.objects.setdefault(namespace, {})[name] = obj
        key = (resource, namespace, name)
        self._by_uid[meta["uid"]] = key
        if old is None or _owner_uids(old) != _owner_uids(obj):
            self._index_owners(key, old, obj)
        self._publish_event(
            resource, collection, StoreEvent(self.version, "ADDED" if old is None else "MODIFIED", obj, old)
        )
        return obj

    def remove(self, resource: str, namespace: str | None, name: str) -> MutableObject | None:
        """Remove an object and return its last state, stamped with the resource version of the deletion."""
        collection = self.collection(resource)
        members = collection.objects.get(namespace or "", {})
        old = members.pop(name, None)
        if old is None:
            return None
        if not members:
            collection.objects.pop(namespace or "", None)
        self.version += 1
        last = {**old, "metadata": {**old["metadata"], "resourceVersion": str(self.version)}}
        self._by_uid.pop(old["metadata"]["uid"], None)
        self._index_owners((resource, namespace or "", name), old, None)
        self._publish_event(resource, collection, StoreEvent(self.version, "DELETED", last, old))
        return last

    def watch(self, resource: str, namespace: str | None) -> StoreWatcher:
        """Return a watcher that receives all future events for a resource. Call `unwatch` to stop it."""
        watcher = StoreWatcher(namespace)
        self.collection(resource).watchers.add(watcher)
        return watcher

    def unwatch(self, resource: str, watcher: StoreWatcher) -> None:
        self.collection(resource).watchers.discard(watcher)

    def since(self, resource: str, version: int) -> list[StoreEvent] | None:
        """Return the events after `version`, or None if some of them are no longer in the history."""
        collection = self.collection(resource)
        if version < collection.horizon:
            return None
        return [event for event in collection.events if event.version > version]

    def close_watches(self, resource: str | None = None) -> int:
        """Close all watches, or only those on `resource`, and return how many were closed."""
        closed = 0
        for name, collection in self._collections.items():
            if resource in {None, name}:
                for watcher in collection.watchers:
                    watcher.close()
                    closed += 1
        return closed

    def compact(self) -> None:
        """Discard the event history, like a compaction in etcd."""
        for collection in self._collections.values():
            collection.events.clear()
            collection.horizon = self.version

    def _publish_event(self, resource: str, collection: ObjectCollection, event: StoreEvent) -> None:
        if len(collection.events) == collection.events.maxlen and collection.events:
            collection.horizon = collection.events[0].version
        collection.events.append(event)
        for watcher in collection.watchers:
            watcher.feed(event)
        for listener in self.listeners:
            listener(resource, event)

    def _index_owners(self, key: tuple[str, str, str], old: MutableObject | None, new: MutableObject | None) -> None:
        for uid in _owner_uids(old):
            keys = self._dependents.get(uid)
            if keys:
                keys.discard(key)
                if not keys:
                    del self._dependents[uid]
        for uid in _owner_uids(new):
            self._dependents.setdefault(uid, set()).add(key)


def _owner_uids(obj: MutableObject | None) -> set[str]:
    return {ref.get("uid", "") for ref in obj["metadata"].get("ownerReferences") or ()} if obj else set()


def dumps(value: object) -> bytes:
    """Serialize a value as compact UTF-8 JSON.

    The standard `json` module is avoided because it would take a tenth of the sandbox's CPU time.
    """
    return to_json(value)
