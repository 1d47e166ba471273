"""The comparison of a watched cluster with its releases.

A watch keeps too few fields for it, so the objects are read whole. That happens once for each namespace, and again only after
the watch has seen a change there.
"""

from __future__ import annotations

import asyncio
import contextlib
import time
from collections.abc import Collection
from functools import partial
from itertools import chain

from bevel_tui.clusters.connected_cluster import ConnectedCluster
from bevel_tui.clusters.observe import evaluate
from bevel_tui.clusters.read_answers import Readers
from bevel_tui.clusters.read_revisions import unpack_record
from bevel_tui.plan.decide.steps.manual_changes import list_namespace_changes
from bevel_tui.plan.running.running import Running
from bevel_tui.plan.running.running_cluster import RunningCluster
from bevel_tui.plan.running.step_questions import UnpackedRecord
from bevel_tui.records.errors import BevelError
from bevel_tui.records.kubernetes.changed_objects import WORKLOADS
from bevel_tui.records.snapshot import ChangedObject, ClusterSnapshot
from bevel_tui.tasks import gather_or_stop

#: kinds that no release contains, or whose changes say nothing about one
_RESTLESS_KINDS = frozenset({"Pod", "Event", "EndpointSlice", "ReplicaSet", "Job", "Lease", "ResourceQuota"})
#: seconds after which a namespace is compared again, because roles and budgets are not watched
_AGAIN = 300.0


class ClusterComparison:
    """The changed objects of one cluster, by namespace."""

    def __init__(self) -> None:
        self._changes: dict[str, tuple[ChangedObject, ...]] = {}
        #: the versions of a namespace's objects at its last comparison, and the time of that
        self._compared: dict[str, tuple[int, float]] = {}
        self._lock = asyncio.Lock()

    async def update(
        self, access: ConnectedCluster, snapshot: ClusterSnapshot, namespaces: Collection[str]
    ) -> tuple[ChangedObject, ...]:
        """Compare these namespaces and the earlier ones, as far as they have changed. Return all changes. Raises no errors."""
        async with self._lock:
            released = {release.namespace for release in snapshot.releases}
            versions = _hash_versions(snapshot, released & {*namespaces, *self._changes})
            await gather_or_stop(*(self._compare(access, *each) for each in versions.items()))
            return tuple(chain.from_iterable(self._changes.get(namespace, ()) for namespace in sorted(versions)))

    async def _compare(self, access: ConnectedCluster, namespace: str, version: int) -> None:
        last_version, last_time = self._compared.get(namespace, (None, 0.0))
        if version == last_version and time.monotonic() - last_time < _AGAIN:
            return
        with contextlib.suppress(BevelError):  # the diagnosis reports a cluster that does not answer
            rule = partial(_list_changes, access.name, namespace)
            readers: Readers = {UnpackedRecord: unpack_record}
            self._changes[namespace] = await evaluate(rule, Running(""), {access.name: access}, readers)
            self._compared[namespace] = (version, time.monotonic())


def _list_changes(cluster: str, namespace: str, running: Running) -> tuple[ChangedObject, ...]:
    return list_namespace_changes(RunningCluster(running, cluster), namespace)


def _hash_versions(snapshot: ClusterSnapshot, namespaces: Collection[str]) -> dict[str, int]:
    """Return for each namespace a number that changes with its objects. The status of a workload does not count."""
    versions: dict[str, set[tuple[object, ...]]] = {namespace: set() for namespace in namespaces}
    for kind in snapshot.objects.keys() - _RESTLESS_KINDS:
        field = "generation" if kind in WORKLOADS else "resourceVersion"
        for obj in snapshot.of(kind):
            if obj.namespace in versions:
                versions[obj.namespace].add((obj.uid, obj.meta.get(field)))
    return {namespace: hash(frozenset(pairs)) for namespace, pairs in versions.items()}
