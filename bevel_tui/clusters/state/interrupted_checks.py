"""Record that the in-cluster checks are pending, so that they are not skipped after an interrupted run.

A run that makes changes finishes by checking the connections between clusters. If it is interrupted before then, the
next run has nothing to change and would not normally start any pods. To cover this, a run that makes changes annotates
its inventories, and removes the annotations once every cluster has been checked. An annotation in any one cluster makes
the next run perform the checks, whichever machine it runs on. The annotation's value also indicates whether the test
transaction of the first deployment still has to be sent.
"""

from __future__ import annotations

from collections.abc import Iterable
from contextlib import suppress

from bevel_tui.clusters.connected_cluster import ConnectedCluster
from bevel_tui.clusters.kube.client import ApiError
from bevel_tui.clusters.state import inventory
from bevel_tui.records.objects import KubeObject
from bevel_tui.tasks import gather_all

#: maximum number of attempts to update the annotation when other clients modify the object concurrently
_MAX_ATTEMPTS = 3
AGAIN = (
    "The last run stopped before the in-cluster checks. This run performs them, even though there is nothing to change."
)


async def add_marks(accesses: Iterable[ConnectedCluster], network: str, what: str) -> None:
    """Add the pending-checks annotation to each existing inventory that does not have it. May raise ApiError."""
    await gather_all(_set_mark(access, network, what) for access in accesses)


async def remove_marks(accesses: Iterable[ConnectedCluster], network: str) -> None:
    """Remove the pending-checks annotation. Errors are ignored, because at worst the next run repeats the checks."""

    async def remove(access: ConnectedCluster) -> None:
        with suppress(ApiError):
            await _set_mark(access, network, None)

    await gather_all(map(remove, accesses))


async def _set_mark(access: ConnectedCluster, network: str, mark_text: str | None) -> None:
    for attempts_left in reversed(range(_MAX_ATTEMPTS)):
        stored_inventory = await access.client.get(inventory.ref(network))
        is_marked = inventory.OWED in KubeObject(stored_inventory).annotations
        if stored_inventory is None or is_marked == (mark_text is not None):
            return
        annotations = stored_inventory["metadata"].setdefault("annotations", {}) or {}
        if mark_text is not None:
            annotations[inventory.OWED] = mark_text
        else:
            del annotations[inventory.OWED]
        if not annotations:
            del stored_inventory["metadata"]["annotations"]
        stored_inventory["metadata"].pop("managedFields", None)
        try:
            await access.client.replace(stored_inventory)
            return
        except ApiError as error:
            if error.reason != "Conflict" or not attempts_left:
                raise
