"""Read the state of each node in each of a network's services, once and without waiting for any node."""

from __future__ import annotations

from collections.abc import Mapping, Sequence

from bevel_tui.clusters.connected_cluster import ConnectedCluster
from bevel_tui.clusters.nodes.node_states import NodeReader
from bevel_tui.diagnosis.health.model import Health
from bevel_tui.diagnosis.health.stop_states import select_states
from bevel_tui.network.ledger.services import list_ledger_nodes, list_services
from bevel_tui.network.ledger.stop_rule import State, is_stoppable
from bevel_tui.network.model import Network
from bevel_tui.platforms.common.quorums import LedgerNode, Service
from bevel_tui.records.steps import Step


async def read_service_states(
    network: Network, steps: Sequence[Step], clusters: Mapping[str, ConnectedCluster]
) -> dict[Service, dict[LedgerNode, State]]:
    """Return the judge's states for the nodes whose releases are among `steps`.

    A contract's server cannot be probed from outside its cluster, so it counts as working if that is not connected.
    Its organization's other nodes then decide.
    """
    reader = NodeReader(network, steps, clusters)
    services = list_services(network)
    health = await reader.judge_nodes(
        [node for node in list_ledger_nodes(network) if node.id in reader.steps], services
    )
    hidden: dict[LedgerNode, State] = {
        node: "working" for node in health.verdict.nodes if node.cluster not in clusters and not is_stoppable(node)
    }
    return {service: _select_own_states(health, service) | hidden for service in services}


def _select_own_states(health: Health, service: Service) -> dict[LedgerNode, State]:
    """Return the states in a service. A voter without a leader is stalled, even if unseen voters may have one."""
    states = select_states(health, service)
    for observed in health.nodes if service.kind == "consensus" else ():
        figures = observed.find_figures(service.channel)
        if figures is not None and figures.has_leader is False and states.get(observed.node) == "working":
            states[observed.node] = "stalled"
    return states
