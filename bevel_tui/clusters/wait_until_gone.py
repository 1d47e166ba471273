"""Wait for an object to be deleted."""

from __future__ import annotations

from collections.abc import Callable
from typing import Literal

from bevel_tui.clusters.interfaces import ClusterClient
from bevel_tui.records.kubernetes.readiness import is_being_deleted
from bevel_tui.records.objects import Object
from bevel_tui.records.steps import ObjectRef


async def wait_until_deleted(
    client: ClusterClient, ref: ObjectRef, unless: Callable[[Object], bool] = lambda _: False
) -> Literal[True]:
    """Wait until a terminating object is gone, or until `unless` returns True for it. May raise ApiError."""
    async for change, obj in client.watch(ref.api_version, ref.kind, ref.namespace, fields=f"metadata.name={ref.name}"):
        if change == "SYNCED":
            if not is_being_deleted(await client.get(ref)):
                break  # the object is gone, though a new one with the same name may exist
        elif obj["metadata"]["name"] == ref.name and (change == "DELETED" or unless(obj)):
            break
    return True
