"""Marks for checks from inside the clusters that a run did not complete. The next run on any machine makes them.

A run with changes ends with checks of the connections between clusters. If it is interrupted before them, the next run
has nothing to change and would not start pods. A run with changes therefore marks its inventories with an annotation,
and removes the marks when the checks of every cluster have ended. One mark is sufficient. Its
text says whether the first deployment's transaction is pending, too.
"""

from __future__ import annotations

from collections.abc import Iterable
from contextlib import suppress

from bevel_tui.clusters.connected_cluster import ConnectedCluster
from bevel_tui.clusters.kube.client import ApiError
from bevel_tui.clusters.state import inventory
from bevel_tui.records.objects import KubeObject
from bevel_tui.tasks import gather_all

#: maximum number of attempts to change an annotation if other clients change the object too
_TRIES = 3
AGAIN = "The last run stopped before the in-cluster checks. This run performs those checks, even though it changes nothing else."


async def add_marks(accesses: Iterable[ConnectedCluster], network: str, what: str) -> None:
    """Add the mark to existing inventories that have none. Raises ApiError."""
    await gather_all(_set_mark(access, network, what) for access in accesses)


async def remove_marks(accesses: Iterable[ConnectedCluster], network: str) -> None:
    """Remove the mark. Errors are ignored, because they only cause additional checks in the next run."""

    async def remove(access: ConnectedCluster) -> None:
        with suppress(ApiError):
            await _set_mark(access, network, None)

    await gather_all(map(remove, accesses))


async def _set_mark(access: ConnectedCluster, network: str, mark_text: str | None) -> None:
    for attempts_left in reversed(range(_TRIES)):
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
