"""Moved to `plan.running.cluster_identities`."""

from collections.abc import Mapping

from bevel_tui.clusters.connected_cluster import Access
from bevel_tui.clusters.gather import gather_all
from bevel_tui.kube.client import ApiError
from bevel_tui.plan.running.cluster_identities import (
    KEY,
    SYSTEM,
    UNKNOWN,
    describe_other_cluster,
    find_namesakes,
    recorded_uids,
)
from bevel_tui.records.objects import get_metadata

__all__ = ["KEY", "SYSTEM", "UNKNOWN", "describe_other_cluster", "find_namesakes", "recorded_uids"]


async def read_uid(access: Access) -> str:
    """Return the identity of a cluster. Empty if the user may not read it, or the cluster does not respond."""
    try:
        namespace = await access.client.get(SYSTEM)
    except ApiError:
        return ""
    return str(get_metadata(namespace or {}).get("uid") or "")


async def read_uids(clusters: Mapping[str, Access]) -> dict[str, str]:
    """Return the identity of each cluster that tells it."""
    uids = await gather_all(read_uid(access) for access in clusters.values())
    return {name: uid for name, uid in zip(clusters, uids, strict=True) if uid}
