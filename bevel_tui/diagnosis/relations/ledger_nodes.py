"""What a snapshot knows about each node of a ledger: whether its pod runs, since when, and what it reports.

A node that could not be looked at is ``unseen``, which is neither ready nor down. Verdicts keep these three apart.
"""

from __future__ import annotations

from collections.abc import Iterable, Iterator
from dataclasses import dataclass, replace
from functools import lru_cache
from typing import Literal

from bevel_tui.diagnosis.object_fields import age, workload_of
from bevel_tui.network.load import parse_stored
from bevel_tui.network.services import list_ledger_nodes, list_services
from bevel_tui.platforms.common.node_metrics import NodeMetrics
from bevel_tui.platforms.common.pod_roles import MANAGER_PREFIX
from bevel_tui.platforms.common.quorums import LedgerNode, Service
from bevel_tui.platforms.registry import platform
from bevel_tui.records.errors import BevelError
from bevel_tui.records.objects import (
    Object,
    find_condition,
    get_metadata,
    get_name,
    get_namespace,
    get_spec,
    get_status,
    has_ready_condition,
)
from bevel_tui.records.snapshot import ClusterSnapshot, LedgerFigures, NetworkFacts, PlannedStep, Snapshot

#: seconds in which nodes find each other after a start or a join. Simulated nodes need no time, but timestamps have whole seconds
_DISCOVERY, _SIMULATED_DISCOVERY = 60.0, 2.0

#: ``absent``: not installed yet
State = Literal["ready", "down", "absent", "unseen"]


@dataclass(frozen=True, slots=True)
class LedgerShape:
    """What the preset says about a ledger. `metrics` is None if only the pods of its nodes can be judged."""

    nodes: tuple[LedgerNode, ...]
    services: tuple[Service, ...]
    metrics: NodeMetrics | None


@dataclass(frozen=True, slots=True)
class NodeState:
    """`cluster` is the name in the snapshot. `pod` is a ready one. `workloads` are keys as in plans.

    `settled` is the time on this machine's clock from which the node should know the others.
    """

    node: LedgerNode
    cluster: str
    state: State
    workloads: tuple[str, ...] = ()
    pod: str = ""
    settled: float = 0.0
    figures: tuple[LedgerFigures, ...] = ()

    def find_figures(self, channel: str) -> LedgerFigures | None:
        """What the node reports about a channel; "" on a ledger without channels."""
        return next((figures for figures in self.figures if figures.channel == channel), None)


@lru_cache(maxsize=32)
def read_shape(document: str) -> LedgerShape | None:
    """None if the document of a network is missing, or was written by a newer version."""
    try:
        network = parse_stored(document, source="the snapshot")
    except BevelError:
        return None
    metrics = platform(network.platform.type).checks().node_metrics(network)
    return LedgerShape(list_ledger_nodes(network), list_services(network), metrics)


def list_node_states(snapshot: Snapshot, network: NetworkFacts) -> list[NodeState]:
    """The state of each node. Empty if the network's document cannot be read."""
    shape = read_shape(network.document)
    if shape is None:
        return []
    steps = {step.id: step for step in network.steps}
    last_job = max(_list_job_ends(snapshot, network), default=0.0)
    figures = _collect_figures(snapshot, network, shape.metrics)
    states = []
    for node in shape.nodes:
        name = network.organizations.get(node.organization, node.cluster)
        state = _read_pods(snapshot, NodeState(node, name, "unseen"), steps.get(node.id))
        cluster = snapshot.cluster(name)
        # a watch keeps the last answers from a cluster or a pod that is gone
        if state.state != "down" and (cluster is None or cluster.access.state == "ok"):
            own_figures = tuple(figures.get((node.organization, node.release), ()))
            state = replace(state, settled=max(state.settled, last_job), figures=own_figures)
        states.append(state)
    return states


def _read_pods(snapshot: Snapshot, unseen: NodeState, step: PlannedStep | None) -> NodeState:
    cluster, namespace = snapshot.cluster(unseen.cluster), unseen.node.namespace
    if step is None or cluster is None or cluster.access.state != "ok" or not cluster.covers(namespace):
        return unseen
    keys = (key for key in step.renders if key.startswith(("StatefulSet/", "Deployment/")))
    workloads = tuple(key for key in keys if f"/{MANAGER_PREFIX}" not in key)
    if not workloads:
        return unseen
    pods = _index_pods(cluster)
    ready_pods = [[pod for pod in pods.get(key, ()) if _is_serving(cluster, pod)] for key in workloads]
    if all(ready_pods):
        pod = ready_pods[0][0]
        settled = _find_settling(snapshot, cluster, (find_condition(pod, "Ready") or {}).get("lastTransitionTime"))
        return replace(unseen, state="ready", workloads=workloads, pod=get_name(pod), settled=settled)
    has_workload = any(key in pods or cluster.find(*key.split("/")) for key in workloads)
    is_installed = has_workload or any((r.namespace, r.name) == (namespace, step.release) for r in cluster.releases)
    can_read_pods = cluster.knows("Pod") or any(get_namespace(pod) == namespace for pod in cluster.of("Pod"))
    if not can_read_pods or not (is_installed or step.managed):
        return unseen
    return replace(unseen, state="down" if is_installed else "absent", workloads=workloads)


def _index_pods(cluster: ClusterSnapshot) -> dict[str, list[Object]]:
    """The pods by the key of their workload."""
    if "pods by workload" not in cluster.memo:
        index: dict[str, list[Object]] = {}
        for pod in cluster.of("Pod"):
            kind, name = workload_of(cluster, pod, "Pod")
            index.setdefault(f"{kind}/{get_namespace(pod)}/{name}", []).append(pod)
        cluster.memo["pods by workload"] = index
    pods: dict[str, list[Object]] = cluster.memo["pods by workload"]
    return pods


def _is_serving(cluster: ClusterSnapshot, pod: Object) -> bool:
    """The kubelet of a lost Kubernetes node cannot take back the readiness of its pods."""
    host = cluster.find("Node", None, str(get_spec(pod).get("nodeName")))
    is_lost = (find_condition(host or {}, "Ready") or {}).get("status") == "Unknown"
    return has_ready_condition(pod) and not get_metadata(pod).get("deletionTimestamp") and not is_lost


def _find_settling(snapshot: Snapshot, cluster: ClusterSnapshot, timestamp: object) -> float:
    """The time on this machine's clock at which the nodes have got over an event in a cluster."""
    return snapshot.taken - age(cluster, timestamp) + (_SIMULATED_DISCOVERY if cluster.simulated else _DISCOVERY)


def _list_job_ends(snapshot: Snapshot, network: NetworkFacts) -> Iterator[float]:
    """Jobs join peers to channels and admit validators, after which the nodes begin to look for each other."""
    for step in network.steps:
        cluster = snapshot.cluster(step.cluster)
        for key in step.renders:
            job = cluster.find(*key.split("/")) if cluster is not None and key.startswith("Job/") else None
            if cluster is not None and (ended := get_status(job or {}).get("completionTime")):
                yield _find_settling(snapshot, cluster, ended)


def _collect_figures(
    snapshot: Snapshot, network: NetworkFacts, metrics: NodeMetrics | None
) -> dict[tuple[str, str], Iterable[LedgerFigures]]:
    """The figures by organization and node: from its metrics, or else from the facts of its checks."""
    if metrics is None:
        return {}
    stored: dict[tuple[str, str], list[LedgerFigures]] = {}
    for figures in snapshot.ledgers:
        if figures.network in {"", network.name}:
            stored.setdefault((figures.organization, figures.node), []).append(figures)
    collected: dict[tuple[str, str], Iterable[LedgerFigures]] = {
        key: [one for one in several if one.channel or one.block_age is not None] for key, several in stored.items()
    }
    facts_by_host = {
        check.target.rpartition("://")[2].partition(":")[0]: check.facts
        for check in snapshot.checks
        if check.id == "protocol" and check.facts
    }
    for endpoint in network.endpoints:
        key = (endpoint.organization, endpoint.release)
        if not collected.get(key) and endpoint.host in facts_by_host:
            node = LedgerFigures(endpoint.cluster, *key, network=network.name, asked=snapshot.taken)
            collected[key] = metrics.read_facts(facts_by_host[endpoint.host], stored.get(key, [node])[0])
    return collected
