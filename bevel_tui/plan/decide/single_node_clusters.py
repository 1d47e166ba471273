"""Adjust the production defaults for single-node clusters, such as kind or minikube on a laptop.

A new network gets the small size if the Kubernetes node is short of resources and the cluster cannot add nodes. The
choice is saved in the network's record.

On a single node, a disruption budget would block a drain forever, because an evicted pod has nowhere to go. Budgets are
therefore relaxed to permit all evictions. The first deployment after the cluster has gained a node restores them.

Explicit settings in the preset are never overridden, and nothing is adjusted if the user cannot list nodes.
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
from bevel_tui.plan.observed.capacity import can_grow, is_in_cloud
from bevel_tui.plan.observed.observed_state import ObservedState, pair_each, select_each
from bevel_tui.plan.pod_settings import has_restricted_pods
from bevel_tui.plan.step_queries import select_releases
from bevel_tui.records.errors import BevelError
from bevel_tui.records.events import Notice
from bevel_tui.records.objects import KubeObject
from bevel_tui.records.text.quantities import number

#: the fraction of a Kubernetes node that the network may request; system pods and Jobs need the rest
_USABLE = 0.6


def choose_small_sizes(proposal: Proposal) -> Proposal:
    """Switch a new network to the small size in each single-node cluster that is short of CPU or memory."""
    network = proposal.network
    if not has_restricted_pods(network) or network.pods.size is not None:
        return proposal
    names = [cluster.name for cluster in network.clusters if not cluster.pods.size]
    only_nodes = pair_each(lambda name: _find_fixed_node(proposal, name), names)
    small = [name for name, node in only_nodes if node and _is_too_small(node, proposal.plan, name)]
    if not small:
        return proposal
    notices = (
        Notice(
            level="warning",
            cluster=name,
            text=f"The only node in cluster {name} is too small for the production size, so pods and volumes use the "
            "small size. To override this, set `pods.size` in the preset.",
        )
        for name in small
    )
    network = with_small_size(network, set(small))
    return replace(proposal, network=network, plan=proposal.command.planner(network, None)).add_notices(notices)


def _find_fixed_node(proposal: Proposal, cluster: str) -> KubeObject | None:
    """Return the cluster's Kubernetes node if it has only one and cannot add more, otherwise None.

    A cloud cluster never qualifies, because it can get more nodes and volumes of any size.
    """
    node = _find_only_node(proposal.running, cluster)
    if node is None or is_in_cloud(proposal.network.cluster(cluster).provider, [node]):
        return None
    return None if can_grow(proposal.running, cluster) else node


def _is_too_small(node: KubeObject, plan: Plan, cluster: str) -> bool:
    needs = footprint(plan).get(cluster)
    allocatable = node.status.mapping("allocatable")
    requests = {} if needs is None else {"cpu": needs.millicores / 1000, "memory": needs.memory}
    return any(amount > _USABLE * (number(allocatable.get(name)) or float("inf")) for name, amount in requests.items())


def relax_budgets(proposal: Proposal) -> Proposal:
    """Relax the default disruption budgets in single-node clusters so that they permit all evictions."""
    network = proposal.network
    steps = proposal.plan.steps
    budgets = [
        (step, chart)
        for step, chart in product(select_releases(steps), (policy_chart, ambassador))
        if step.managed and chart.has_budget(step)
        if not network.pods.disruption_budget and not network.cluster(step.cluster).pods.disruption_budget
    ]
    blocking = select_each(lambda budget: _find_only_node(proposal.running, budget[0].cluster), budgets)
    lifted = {step.id: chart.relax_budgets(step) for step, chart in blocking}
    if not lifted:
        return proposal
    return replace(proposal, plan=replace(proposal.plan, steps=tuple(lifted.get(step.id, step) for step in steps)))


def _find_only_node(running: ObservedState, cluster: str) -> KubeObject | None:
    try:
        machines = running.list(cluster, "v1", "Node") if cluster in running.clusters else ()
    except BevelError:
        return None
    return KubeObject(machines[0]) if len(machines) == 1 else None
