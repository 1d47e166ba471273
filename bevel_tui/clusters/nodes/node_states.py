"""Determine whether ledger nodes are working.

Nodes are queried in their pods if this operator has access to them, and through their endpoints otherwise.
"""

from __future__ import annotations

from collections.abc import Iterable, Mapping, Sequence
from dataclasses import dataclass, replace

from bevel_tui.clusters.connected_cluster import ConnectedCluster
from bevel_tui.clusters.kube.client import ApiError
from bevel_tui.clusters.nodes.node_control import read_pods
from bevel_tui.clusters.nodes.node_pods import NodePods, evaluate_pod, is_ready
from bevel_tui.clusters.nodes.node_queries import read_figures
from bevel_tui.clusters.nodes.node_roles import count_led_channels
from bevel_tui.network.model import Network
from bevel_tui.network.stop_rule import State
from bevel_tui.plan.observed.node_roles import find_consensus_container, list_consensus_sets
from bevel_tui.platforms.common.quorums import LedgerNode
from bevel_tui.platforms.registry import platform
from bevel_tui.reachability.ledger_facts import read_facts
from bevel_tui.records.checks import CheckResult
from bevel_tui.records.objects import Pod
from bevel_tui.records.snapshot import LedgerMetrics
from bevel_tui.records.steps import Endpoint, ObjectRef, ReleaseStep
from bevel_tui.tasks import gather_all

#: suffixes of the check codes that mean the gateway responded but its backend is not running
_WITHOUT_BACKEND = ("-backend", "-closed")


@dataclass(frozen=True, slots=True)
class NodeReader:
    """Reads the state of a network's nodes.

    `steps` maps node IDs to releases, and `clusters` holds the open connections.
    """

    network: Network
    steps: Mapping[str, ReleaseStep]
    clusters: Mapping[str, ConnectedCluster]

    async def read_states(self, nodes: Iterable[LedgerNode]) -> dict[LedgerNode, State]:
        """Return the state of each node. Other operators' nodes are omitted if there is no way to query them."""
        by_namespace: dict[tuple[str, str], list[LedgerNode]] = {}
        for node in nodes:
            by_namespace.setdefault((node.cluster, node.namespace), []).append(node)
        parts = await gather_all(map(self._read_namespace, by_namespace.values()))
        return {node: state for part in parts for node, state in part.items()}

    async def _read_namespace(self, nodes: Sequence[LedgerNode]) -> dict[LedgerNode, State]:
        access = self.clusters.get(nodes[0].cluster)
        if access is not None:
            try:
                pods = [Pod(pod) for pod in await access.client.list("v1", "Pod", nodes[0].namespace)]
                states = await gather_all(self._evaluate_workloads(access, node, pods) for node in nodes)
                return dict(zip(nodes, states, strict=True))
            except ApiError:
                pass  # the endpoints may still respond
        nodes = [node for node in nodes if node.managed or self._list_endpoints(node)]
        return dict(zip(nodes, map(_evaluate_probe_results, await gather_all(map(self._ask, nodes))), strict=True))

    async def _evaluate_workloads(self, access: ConnectedCluster, node: LedgerNode, pods: Sequence[Pod]) -> State:
        """Return the state of the node's first workload that is not working, or "working" if they all are.

        `pods` are all the pods in the namespace. May raise ApiError.
        """
        step = self.steps[node.id]
        for workload in list_workloads(step):
            own = NodePods.of_release(access, self.network, step, [workload], node.role)
            pod = next((pod for pod in pods if is_ready(pod) and own.owns(pod)), None)
            state: State = "down" if pod is None else await evaluate_pod(own, pod)
            if state != "working":
                return state
        return "working"

    async def count_led_channels(self, node: LedgerNode) -> int:
        """Return the number of channels that a node leads, or 0 if that cannot be determined."""
        step = self.steps[node.id]
        container = find_consensus_container(step.chart)
        stateful_sets = list_consensus_sets(step)
        if container is None or not stateful_sets or node.cluster not in self.clusters:
            return 0
        if container.consensus is None or container.consensus.leadership is None:
            return 0
        own = NodePods.of_stateful_set(self.clusters[node.cluster], node.namespace, stateful_sets[0].name)
        try:
            return sum([await count_led_channels(own.access.client, pod, container) for pod in await read_pods(own)])
        except ApiError:
            return 0

    async def count_known_peers(self, peers: Sequence[LedgerNode]) -> dict[tuple[LedgerNode, str], int]:
        """Return how many other peers each peer knows on each channel. Peers that do not report a count are omitted."""
        all_figures = await gather_all(map(self.read_figures, peers))
        return {
            (peer, figures.channel): figures.peers
            for peer, own_figures in zip(peers, all_figures, strict=True)
            for figures in own_figures
            if figures.peers is not None
        }

    async def read_figures(self, node: LedgerNode) -> Sequence[LedgerMetrics]:
        """Read a node's metrics through a forwarded port, falling back to its endpoints.

        Return nothing if neither responds.
        """
        metrics = platform(self.network.platform.type).checks().node_metrics(self.network)
        if metrics is None:
            return ()
        access = self.clusters.get(node.cluster)
        workloads = list_workloads(self.steps[node.id])
        if access is not None and workloads:
            pod = f"{workloads[0].name}-0"
            seconds = self.network.probe.timeout
            readings = await read_figures(access.client, node.namespace, pod, metrics, seconds)
            if readings is not None:
                return readings
        return read_facts({name: value for result in await self._ask(node) for name, value in result.facts.items()})

    def _list_endpoints(self, node: LedgerNode) -> list[Endpoint]:
        """Return the node's endpoints that can be located from the preset alone.

        They have no CA certificate attached, because verifying their certificates is up to the node's owner.
        """
        return [
            replace(endpoint, trust=None)
            for endpoint in self.steps[node.id].endpoints
            if endpoint.exposed and endpoint.address is None and not endpoint.node_port
        ]

    async def _ask(self, node: LedgerNode) -> list[CheckResult]:
        """Probe a node's endpoints anonymously, without any credentials."""
        from bevel_tui.clusters.gateway_access import make_resolver, read_dialer
        from bevel_tui.reachability.checks import check_cluster

        endpoints = self._list_endpoints(node)
        if not endpoints:
            return []
        near = self.clusters.get(node.cluster) or next(iter(self.clusters.values()))
        dialer = await read_dialer(near)
        checks = platform(self.network.platform.type).checks()
        results = check_cluster(
            node.cluster,
            endpoints,
            None,
            addresses=(),
            service_ports=None,
            resolver=make_resolver(near, self.network, dialer),
            dialer=dialer,
            trust={},
            probes={**checks.probes, **checks.preliminary_probes},
            timeout=self.network.probe.timeout,
            foreign=True,
        )
        return [result async for result in results]


def _evaluate_probe_results(results: Sequence[CheckResult]) -> State:
    """Derive a node's state from probe results.

    A successful connection is not enough, because the gateway accepts connections even if the node is down.
    """
    if any((result.code or "").endswith(_WITHOUT_BACKEND) for result in results):
        return "down"
    return "working" if any((result.id, result.status) == ("protocol", "ok") for result in results) else "unknown"


def list_workloads(step: ReleaseStep) -> list[ObjectRef]:
    """Return the workloads that make up a node.

    If it has a StatefulSet, its Deployments are just tools and are excluded.
    """
    stateful_sets, deployments = (
        [item.ref for item in step.expects if item.ref.kind == kind] for kind in ("StatefulSet", "Deployment")
    )
    return list_consensus_sets(step) or stateful_sets or deployments
