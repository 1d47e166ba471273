"""Disruption budgets in clusters with one node.

An evicted pod finds no other node there, so a budget would block the drain for ever. The budget stays, but permits all
evictions. The first deployment after the cluster has grown makes it strict again.
"""

from __future__ import annotations

from dataclasses import replace
from typing import Any, cast

from bevel_tui.deploy.run.run_lifecycle import Run
from bevel_tui.kube.client import ApiError
from bevel_tui.plan import policy_chart
from bevel_tui.records.steps import ReleaseStep


async def lift_budgets_of_single_nodes(run: Run) -> None:
    """Change the run's plan. A budget that the preset asks for stays strict, and so does one where nodes cannot be listed."""
    lifted_steps: dict[str, ReleaseStep] = {}
    for step in run.plan.steps:
        if isinstance(step, ReleaseStep) and step.chart == policy_chart.NAME and "budget" in step.values:
            is_stated = run.network.pods.disruption_budget or run.network.cluster(step.cluster).pods.disruption_budget
            if step.managed and not is_stated and await _has_one_node(run, step.cluster):
                lifted_steps[step.id] = policy_chart.lift_budget(step)
    if lifted_steps:
        run.adopt(
            replace(cast("Any", run.plan), steps=tuple(lifted_steps.get(step.id, step) for step in run.plan.steps))
        )


async def _has_one_node(run: Run, cluster: str) -> bool:
    try:
        return cluster in run.clusters and len(await run.clusters[cluster].client.list("v1", "Node")) == 1
    except ApiError:
        return False
