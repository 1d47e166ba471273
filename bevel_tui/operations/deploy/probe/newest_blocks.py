"""The newest block of each node, which tells who still has the ledger after others have lost their volumes."""

from __future__ import annotations

from collections.abc import Mapping
from dataclasses import replace

from bevel_tui.clusters.connected_cluster import ConnectedCluster
from bevel_tui.operations.deploy.run.reachability_interface import Reachability
from bevel_tui.plan.decide.lost_volumes import list_transaction_endpoints
from bevel_tui.plan.running.questions import NewestBlocks
from bevel_tui.records.steps import (
    CheckStep,
    ReleaseStep,
)
from bevel_tui.tasks import gather_all


async def read_newest_blocks(
    reach: Reachability, clusters: Mapping[str, ConnectedCluster], question: NewestBlocks
) -> dict[str, int]:
    """Ask the nodes from this machine."""
    network, steps = question.network, question.steps
    nodes = [step for step in steps if isinstance(step, ReleaseStep) and step.id in question.nodes]
    by_cluster: dict[str, dict[str, str]] = {}
    endpoints = []
    for step in nodes:
        for endpoint in list_transaction_endpoints(network, step):
            by_cluster.setdefault(step.cluster, {})[endpoint.url] = step.id
            endpoints.append(endpoint)
    blocks_by_step: dict[str, int] = {}

    async def ask(check: CheckStep, near: ConnectedCluster) -> None:
        steps_by_url = by_cluster[check.cluster]
        narrowed_check = replace(
            check, endpoints=tuple(endpoint for endpoint in endpoints if endpoint.cluster == check.cluster)
        )
        async for result in reach.elsewhere(near, narrowed_check):
            if result.id == "protocol" and result.target in steps_by_url and "block" in result.facts:
                blocks_by_step[steps_by_url[result.target]] = int(result.facts["block"])

    near = next(iter(clusters.values()))
    checks = [step for step in steps if isinstance(step, CheckStep) and step.cluster in by_cluster]
    await gather_all(ask(check, clusters.get(check.cluster, near)) for check in checks)
    return blocks_by_step
