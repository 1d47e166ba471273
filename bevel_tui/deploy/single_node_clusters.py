"""Clusters with one node, such as kind or minikube on a laptop, for which the defaults of production do not work.

A new network gets the small size if the node lacks room; its record keeps that. A disruption budget would block the
drain for ever, because an evicted pod finds no other node. So it permits all evictions, until the first deployment after
the cluster has grown. What the preset states stays, and so does everything if the user cannot list nodes.
"""

from __future__ import annotations

from dataclasses import replace
from itertools import product
from typing import Any, cast

from bevel_tui.clusters.state.other_networks import Planner
from bevel_tui.deploy.run.run_lifecycle import Run
from bevel_tui.gateways import ambassador
from bevel_tui.kube.client import ApiError
from bevel_tui.network.defaults import with_small_size
from bevel_tui.plan import policy_chart
from bevel_tui.plan.footprint import footprint
from bevel_tui.plan.graph import Plan
from bevel_tui.plan.pod_settings import has_restricted_pods
from bevel_tui.records.events import Notice
from bevel_tui.records.objects import Object, get_status
from bevel_tui.records.quantities import number
from bevel_tui.records.steps import ReleaseStep

#: the part of a node for the network's requests; Kubernetes' own pods and the Jobs need the rest
_USABLE = 0.6


async def choose_small_sizes(run: Run, planner: Planner) -> None:
    """Change the network and the plan of a run that creates the network."""
    if run.command != "deploy" or not has_restricted_pods(run.network) or run.network.pods.size is not None:
        return
    small_clusters = set()
    for cluster in run.network.clusters:
        node = None if cluster.pods.size else await _find_only_node(run, cluster.name)
        needs = footprint(cast("Plan", run.plan)).get(cluster.name) if node else None
        if node is None or needs is None:
            continue
        room = get_status(node).get("allocatable") or {}
        requests = {"cpu": needs.millicores / 1000, "memory": needs.memory}
        if any(amount > _USABLE * (number(room.get(name)) or float("inf")) for name, amount in requests.items()):
            small_clusters.add(cluster.name)
            text = (
                f"The only node of cluster {cluster.name} lacks room for the production size, so its pods and volumes "
                "get the small size. To decide yourself, set `pods.size` in the preset."
            )
            run.emit(Notice(level="warning", cluster=cluster.name, text=text))
    if small_clusters:
        run.network = with_small_size(run.network, small_clusters)
        run.adopt(planner(run.network, None))


async def lift_budgets(run: Run) -> None:
    """Change the run's final plan."""
    lifted_steps: dict[str, ReleaseStep] = {}
    for step, chart in product(run.plan.steps, (policy_chart, ambassador)):
        if isinstance(step, ReleaseStep) and chart.has_budget(step):
            is_stated = run.network.pods.disruption_budget or run.network.cluster(step.cluster).pods.disruption_budget
            if step.managed and not is_stated and await _find_only_node(run, step.cluster):
                lifted_steps[step.id] = chart.lift_budgets(step)
    if lifted_steps:
        run.adopt(
            replace(cast("Any", run.plan), steps=tuple(lifted_steps.get(step.id, step) for step in run.plan.steps))
        )


async def _find_only_node(run: Run, cluster: str) -> Object | None:
    try:
        nodes = await run.clusters[cluster].client.list("v1", "Node") if cluster in run.clusters else ()
    except ApiError:
        return None
    return nodes[0] if len(nodes) == 1 else None
