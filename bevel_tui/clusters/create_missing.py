"""Create Kubernetes objects unless they already exist."""

from __future__ import annotations

from bevel_tui.clusters.interfaces import ClusterClient
from bevel_tui.clusters.kube.client import ApiError
from bevel_tui.records.objects import Object


async def create_missing(client: ClusterClient, obj: Object) -> bool:
    """Create an object unless it already exists, and return whether it was created. May raise ApiError."""
    try:
        await client.create(obj)
    except ApiError as error:
        if error.reason != "AlreadyExists":
            raise
        return False
    return True
