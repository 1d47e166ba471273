"""Create objects that may exist already."""

from __future__ import annotations

from bevel_tui.clusters.interfaces import ClusterClient
from bevel_tui.clusters.kube.client import ApiError
from bevel_tui.records.objects import Object


async def create_missing(client: ClusterClient, obj: Object) -> bool:
    """Create an object. Returns False if it exists already, and does not change it then. Raises ApiError."""
    try:
        await client.create(obj)
    except ApiError as error:
        if error.reason != "AlreadyExists":
            raise
        return False
    return True
