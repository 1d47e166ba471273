"""Adjust the production defaults for single-node clusters, such as kind or minikube on a laptop.

A new network gets the small size if all Kubernetes nodes run on one host that is short of resources, and the cluster
cannot add nodes. The choice is saved in the network's record.

On a single node, a disruption budget would block a drain forever, because an evicted pod has nowhere to go. Budgets are
therefore relaxed to permit all evictions. The first deployment after the cluster has gained a node restores them.

Explicit settings in the preset are never overridden, and nothing is adjusted if the user cannot list nodes.
"""

from __future__ import annotations

from collections.abc import Sequence
from dataclasses import replace
from itertools import product

from bevel_tui.gateways import ambassador
from bevel_tui.network.defaults import with_small_size
from bevel_tui.plan import policy_chart
from bevel_tui.plan.decide.proposal import DraftProposal, PlannedProposal
from bevel_tui.plan.footprint import Footprint, footprint
from bevel_tui.plan.observed.capacity import can_grow, is_in_cloud
from bevel_tui.plan.observed.node_hosts import count_hosts, has_hidden_limit, identify_host, measure_hosts
from bevel_tui.plan.observed.observed_state import ObservedState, pair_each, select_each
from bevel_tui.plan.pod_settings import has_restricted_pods
from bevel_tui.plan.step_queries import select_releases
from bevel_tui.records.errors import BevelError
from bevel_tui.records.events import Notice
from bevel_tui.records.objects import KubeObject

#: the fraction of a host that the network may request; system pods and Jobs need the rest
_USABLE = 0.6


def choose_small_sizes(proposal: DraftProposal) -> DraftProposal:
    """Switch a new network to the small size in each cluster whose only host is short of CPU or memory."""
    network = proposal.network
    if not has_restricted_pods(network) or network.pods.size is not None:
        return proposal
    names = [cluster.name for cluster in network.clusters if not cluster.pods.size]
    candidates = {
        name: nodes for name, nodes in pair_each(lambda name: _list_fixed_nodes(proposal, name), names) if nodes
    }
    if not candidates:
        return proposal
    footprints = footprint(proposal.plan)
    hosts = {name: identify_host(nodes[0]) for name, nodes in candidates.items()}
    notices = {}
    for name, nodes in candidates.items():
        on_same_host = [needs for other, needs in footprints.items() if hosts.get(other) == hosts[name]]
        reason = _explain_small_size(name, nodes, on_same_host)
        if reason:
            text = f"{reason}, so pods and volumes use the small size. To override this, set `pods.size` in the preset."
            notices[name] = Notice(level="warning", cluster=name, text=text)
    if not notices:
        return proposal
    network = with_small_size(network, notices.keys())
    plan = proposal.command.planner(network, None)
    proposal = replace(proposal, network=network, plan=plan, downsized_clusters=frozenset(notices))
    return proposal.add_notices(notices.values())


def _list_fixed_nodes(proposal: DraftProposal, cluster: str) -> list[KubeObject]:
    """Return the cluster's Kubernetes nodes if they run on one host and it cannot add more, otherwise an empty list.

    A cloud cluster never qualifies, because it can get more nodes and volumes of any size.
    """
    nodes = _list_nodes(proposal.running, cluster)
    has_one_host = count_hosts(nodes) == 1 or any(map(has_hidden_limit, nodes))
    if not has_one_host or is_in_cloud(proposal.network.cluster(cluster).provider, nodes):
        return []
    return [] if can_grow(proposal.running, cluster) else nodes


def _explain_small_size(cluster: str, nodes: Sequence[KubeObject], on_same_host: Sequence[Footprint]) -> str | None:
    """Return why the cluster needs the small size, if it does. `on_same_host` has each cluster on the nodes' host."""
    needs = sum(on_same_host, Footprint())
    requests = {"cpu": needs.millicores / 1000, "memory": needs.memory}
    if any(amount > _USABLE * measure_hosts(nodes, resource) for resource, amount in requests.items()):
        if len(on_same_host) > 1:
            return f"Cluster {cluster} shares its host with another cluster, and the production size does not fit"
        if len(nodes) > 1:
            return f"The Kubernetes nodes in cluster {cluster} share one host that is too small for the production size"
        return f"The only node in cluster {cluster} is too small for the production size"
    if any(map(has_hidden_limit, nodes)):
        return f"Cluster {cluster} runs in minikube, which does not report its memory limit"
    return None


def relax_budgets(proposal: PlannedProposal) -> PlannedProposal:
    """Relax the default disruption budgets in single-node clusters so that they permit all evictions."""
    network = proposal.network
    steps = proposal.plan.steps
    budgets = [
        (step, chart)
        for step, chart in product(select_releases(steps), (policy_chart, ambassador))
        if step.managed and chart.has_budget(step)
        if not network.pods.disruption_budget and not network.cluster(step.cluster).pods.disruption_budget
    ]
    blocking = select_each(lambda budget: len(_list_nodes(proposal.running, budget[0].cluster)) == 1, budgets)
    lifted = {step.id: chart.relax_budgets(step) for step, chart in blocking}
    if not lifted:
        return proposal
    return replace(proposal, plan=replace(proposal.plan, steps=tuple(lifted.get(step.id, step) for step in steps)))


def _list_nodes(running: ObservedState, cluster: str) -> list[KubeObject]:
    try:
        nodes = running.list(cluster, "v1", "Node") if cluster in running.clusters else ()
    except BevelError:
        return []
    return [KubeObject(node) for node in nodes]
