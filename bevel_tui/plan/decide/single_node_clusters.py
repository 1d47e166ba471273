"""Clusters with one node, such as kind or minikube on a laptop, for which the defaults of production do not work.

A new network gets the small size if the node lacks room and the cluster is surely small; its record keeps that. A disruption budget would block the
drain for ever, because an evicted pod finds no other node. So it permits all evictions, until the first deployment after
the cluster has grown. What the preset states stays, and so does everything if the user cannot list nodes.
"""

from __future__ import annotations

from dataclasses import replace
from itertools import product

from bevel_tui.gateways import ambassador
from bevel_tui.network.defaults import with_small_size
from bevel_tui.plan import policy_chart
from bevel_tui.plan.decide.proposal import Proposal
from bevel_tui.plan.footprint import footprint
from bevel_tui.plan.graph import Plan
from bevel_tui.plan.pod_settings import has_restricted_pods
from bevel_tui.plan.running.capacity import can_grow, is_in_cloud
from bevel_tui.plan.running.running import Running, pair_each, select_each
from bevel_tui.plan.step_queries import select_releases
from bevel_tui.records.errors import BevelError
from bevel_tui.records.events import Notice
from bevel_tui.records.objects import KubeObject
from bevel_tui.records.text.quantities import number

#: the part of a node for the network's requests; Kubernetes' own pods and the Jobs need the rest
_USABLE = 0.6


def choose_small_sizes(proposal: Proposal) -> Proposal:
    """Return the proposal for a new network, with the small size in each cluster whose only node lacks room."""
    network = proposal.network
    if not has_restricted_pods(network) or network.pods.size is not None:
        return proposal
    names = [cluster.name for cluster in network.clusters if not cluster.pods.size]
    only_nodes = pair_each(lambda name: _find_fixed_node(proposal, name), names)
    small = [name for name, node in only_nodes if node and _lacks_room(node, proposal.plan, name)]
    if not small:
        return proposal
    notices = (
        Notice(
            level="warning",
            cluster=name,
            text=f"The only node of cluster {name} lacks room for the production size, so its pods and volumes get the "
            "small size. To decide yourself, set `pods.size` in the preset.",
        )
        for name in small
    )
    network = with_small_size(network, set(small))
    return replace(proposal, network=network, plan=proposal.command.planner(network, None)).add_notices(notices)


def _find_fixed_node(proposal: Proposal, cluster: str) -> KubeObject | None:
    """The only node of a cluster that is surely small. A cluster in a cloud can get more nodes, and volumes of any size."""
    node = _find_only_node(proposal.running, cluster)
    if node is None or is_in_cloud(proposal.network.cluster(cluster).provider, [node]):
        return None
    return None if can_grow(proposal.running, cluster) else node


def _lacks_room(node: KubeObject, plan: Plan, cluster: str) -> bool:
    needs = footprint(plan).get(cluster)
    room = node.status.mapping("allocatable")
    requests = {} if needs is None else {"cpu": needs.millicores / 1000, "memory": needs.memory}
    return any(amount > _USABLE * (number(room.get(name)) or float("inf")) for name, amount in requests.items())


def lift_budgets(proposal: Proposal) -> Proposal:
    """Return the proposal in which the default disruption budgets of single nodes permit all evictions."""
    network = proposal.network
    steps = proposal.plan.steps
    budgets = [
        (step, chart)
        for step, chart in product(select_releases(steps), (policy_chart, ambassador))
        if step.managed and chart.has_budget(step)
        if not network.pods.disruption_budget and not network.cluster(step.cluster).pods.disruption_budget
    ]
    blocking = select_each(lambda budget: _find_only_node(proposal.running, budget[0].cluster), budgets)
    lifted = {step.id: chart.lift_budgets(step) for step, chart in blocking}
    if not lifted:
        return proposal
    return replace(proposal, plan=replace(proposal.plan, steps=tuple(lifted.get(step.id, step) for step in steps)))


def _find_only_node(running: Running, cluster: str) -> KubeObject | None:
    try:
        machines = running.list(cluster, "v1", "Node") if cluster in running.clusters else ()
    except BevelError:
        return None
    return KubeObject(machines[0]) if len(machines) == 1 else None
