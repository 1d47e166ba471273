"""Moved to `plan.running.cluster_identities`."""

from bevel_tui.plan.running.cluster_identities import (
    KEY,
    SYSTEM,
    UNKNOWN,
    describe_other_cluster,
    find_namesakes,
    recorded_uids,
)

__all__ = ["KEY", "SYSTEM", "UNKNOWN", "describe_other_cluster", "find_namesakes", "recorded_uids"]
