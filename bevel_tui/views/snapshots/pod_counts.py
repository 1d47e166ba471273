"""Count an organization's pods. The first frame of `status` needs this before the diagnosis has been imported."""

from __future__ import annotations

from collections.abc import Iterable

from bevel_tui.records.objects import Pod

ENDED_PHASES = frozenset({"Succeeded", "Failed"})


def count_ready_pods(pods: Iterable[Pod]) -> tuple[int, int]:
    """Return (ready, total) for the long-running pods, ignoring those that belong to Jobs or were evicted."""
    running = [
        pod for pod in pods if pod.phase not in ENDED_PHASES and all(owner.kind != "Job" for owner in pod.owners)
    ]
    return sum(pod.is_ready for pod in running), len(running)
