"""Commands in pods, for users who may not start any."""

from __future__ import annotations

from pathlib import Path
from typing import Any

from bevel_tui.clusters.connected_cluster import ConnectedCluster
from bevel_tui.clusters.jobs import DENIED
from bevel_tui.clusters.pod_commands import ClusterPods
from bevel_tui.platforms.common.pod_commands import PodCommand

COMMAND = PodCommand(cluster="east", namespace="alpha", role="greeting", image="alpine", script="echo hello")


async def test_a_user_without_the_rights_gets_their_names(harness: Any) -> None:
    harness.clusters["east"].denied = {("create", "jobs")}
    writes = harness.writes()
    access = ConnectedCluster("east", "east", Path("kubeconfig"), harness.clusters["east"])
    answer = await ClusterPods(harness.network, {"east": access}).run(COMMAND)
    assert answer.problem.code == DENIED
    assert all(fact in answer.refused for fact in ("east", "alpha", "create jobs.batch"))
    assert harness.writes() == writes


async def test_a_user_who_wants_no_pods_gets_none(harness: Any) -> None:
    answer = await ClusterPods(harness.network, {}, "only this machine checks").run(COMMAND)
    assert answer.refused == "only this machine checks"
