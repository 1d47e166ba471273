"""What a snapshot knows about each node of a ledger: whether its pod runs, whether its programs answer, and what it reports.

A node works if it answers. One whose program is silent is ``down``, even if its pod is ready, unless only clients need that program.
A node that could not be looked at is ``unseen``, which is neither ready nor down. Verdicts keep these three apart.
"""

from __future__ import annotations

from collections.abc import Container, Iterable, Iterator
from dataclasses import dataclass, replace
from functools import lru_cache
from typing import Literal

from bevel_tui.diagnosis.object_fields import age, workload_of
from bevel_tui.network.load import parse_stored
from bevel_tui.network.services import list_ledger_nodes, list_services
from bevel_tui.platforms.common.node_metrics import NodeMetrics, Program
from bevel_tui.platforms.common.pod_roles import MANAGER_PREFIX
from bevel_tui.platforms.common.quorums import LedgerNode, Service
from bevel_tui.platforms.registry import platform
from bevel_tui.records.checks import split_target
from bevel_tui.records.errors import BevelError
from bevel_tui.records.network import Network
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
from bevel_tui.records.snapshot import (
    ClusterSnapshot,
    LedgerFigures,
    NetworkFacts,
    ProgramAnswer,
    RequestCounts,
    Snapshot,
    SnapshotStep,
)

#: seconds in which nodes find each other after a start or a join. Simulated nodes need no time, but timestamps have whole seconds
_DISCOVERY, _SIMULATED_DISCOVERY = 60.0, 2.0

#: seconds by which the loss of readiness must follow the start of a container. A restart changes both at once
_STARTED = 10.0

#: ``absent``: not installed yet
State = Literal["ready", "down", "absent", "unseen"]


@dataclass(frozen=True, slots=True)
class LedgerShape:
    """What the preset says about a ledger. `metrics` is None if only the pods of its nodes can be judged."""

    nodes: tuple[LedgerNode, ...]
    services: tuple[Service, ...]
    metrics: NodeMetrics | None
    network: Network
    has_round_timers: bool


@dataclass(frozen=True, slots=True)
class NodeState:
    """`cluster` is the name in the snapshot. `workloads` are keys as in plans.

    - `pod`: a ready one, or else one that was ready and still runs. `start` identifies their start.
    - `settled`: the time on this machine's clock from which the node should know the others.
    - `unasked`: the `programs` of a ready pod from which no answer is known.
    - `relayed`: the answers of other organizations to a request that this node has passed on.
    """

    node: LedgerNode
    cluster: str
    state: State
    workloads: tuple[str, ...] = ()
    pod: str = ""
    settled: float = 0.0
    figures: tuple[LedgerFigures, ...] = ()
    start: str = ""
    programs: tuple[Program, ...] = ()
    answers: tuple[ProgramAnswer, ...] = ()
    unasked: tuple[str, ...] = ()
    relayed: tuple[ProgramAnswer, ...] = ()

    @property
    def is_working(self) -> bool:
        """Whether its pod is ready and all its programs answer."""
        return self.state == "ready" and not self.unasked

    @property
    def has_answered(self) -> bool:
        """Whether it works, and its own answers show that. `is_working` also accepts the checks through its gateway."""
        return self.is_working and bool(self.answers)

    @property
    def silent_programs(self) -> tuple[str, ...]:
        """The names of the programs that hang."""
        return tuple(answer.program for answer in self.answers if answer.state == "silent")

    @property
    def requests(self) -> tuple[RequestCounts, ...]:
        """What its clients have met."""
        return tuple(counts for answer in self.answers for counts in answer.requests)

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
    checks = platform(network.platform.type).checks()
    nodes, services = list_ledger_nodes(network), list_services(network)
    return LedgerShape(nodes, services, checks.node_metrics(network), network, bool(checks.round_timers))


def list_node_states(snapshot: Snapshot, network: NetworkFacts) -> list[NodeState]:
    """The state of each node. Empty if the network's document cannot be read."""
    shape = read_shape(network.document)
    if shape is None:
        return []
    steps = {step.id: step for step in network.steps}
    last_job = max(_list_job_ends(snapshot, network), default=0.0)
    figures = _collect_figures(snapshot, network, shape.metrics)
    answers: dict[tuple[str, str, str], list[ProgramAnswer]] = {}
    for answer in (answer for answer in snapshot.answers if answer.network == network.name):
        answers.setdefault((answer.organization, answer.node, answer.start), []).append(answer)
    answering_hosts = {split_target(c.target)[0] for c in snapshot.checks if (c.id, c.status) == ("protocol", "ok")}
    states = []
    for node in shape.nodes:
        name = network.organizations.get(node.organization, node.cluster)
        state = _read_pods(snapshot, NodeState(node, name, "unseen"), steps.get(node.id), shape.metrics)
        own_answers = answers.get((node.organization, node.release, state.start), ())
        state = replace(
            state,
            answers=tuple(answer for answer in own_answers if not answer.partner),
            relayed=tuple(answer for answer in own_answers if answer.partner and not answer.contract),
        )
        if set(state.silent_programs) - {program.name for program in state.programs if program.is_for_clients}:
            state = replace(state, state="down")
        cluster = snapshot.cluster(name)
        # a watch keeps the last answers from a cluster or a pod that is gone
        if state.state != "down" and (cluster is None or cluster.access.state == "ok"):
            own_figures = tuple(figures.get((node.organization, node.release), ()))
            state = replace(state, settled=max(state.settled, last_job), figures=own_figures)
        if state.state == "ready":
            state = replace(state, unasked=tuple(_list_unasked(network, state, answering_hosts)))
        states.append(state)
    return states


def _list_unasked(network: NetworkFacts, state: NodeState, answering_hosts: Container[str]) -> Iterator[str]:
    """The checks through the gateway stand in for users who may not forward ports, and in earlier snapshots."""
    answered = {answer.program for answer in state.answers if answer.state == "answers"}
    if state.figures:
        answered.add(state.node.role)
    for program in (program for program in state.programs if program.name not in answered):
        endpoints = network.list_endpoints(state.node.organization, state.node.release)
        if not any(e.id.endswith(f"/{program.witness}") and e.host in answering_hosts for e in endpoints):
            yield program.name


def _read_pods(
    snapshot: Snapshot, unseen: NodeState, step: SnapshotStep | None, metrics: NodeMetrics | None
) -> NodeState:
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
        return _add_pod(replace(unseen, state="ready", workloads=workloads, settled=settled), pod, metrics)
    if running_pod := next((pod for pod in pods.get(workloads[0], ()) if _has_lost_readiness(cluster, pod)), None):
        return _add_pod(replace(unseen, state="down", workloads=workloads), running_pod, metrics)
    has_workload = any(key in pods or cluster.find(*key.split("/")) for key in workloads)
    is_installed = has_workload or any((r.namespace, r.name) == (namespace, step.release) for r in cluster.releases)
    can_read_pods = cluster.knows("Pod") or any(get_namespace(pod) == namespace for pod in cluster.of("Pod"))
    if not can_read_pods or not (is_installed or step.managed):
        return unseen
    return replace(unseen, state="down" if is_installed else "absent", workloads=workloads)


def _add_pod(state: NodeState, pod: Object, metrics: NodeMetrics | None) -> NodeState:
    restarts = sum(int(entry.get("restartCount") or 0) for entry in get_status(pod).get("containerStatuses") or ())
    containers = [container["name"] for container in get_spec(pod).get("containers") or ()]
    programs = metrics.list_programs(state.node.role, containers) if metrics else ()
    return replace(state, pod=get_name(pod), start=f"{get_metadata(pod).get('uid')}/{restarts}", programs=programs)


def _has_lost_readiness(cluster: ClusterSnapshot, pod: Object) -> bool:
    """Whether a pod has stopped being ready although all its containers have kept running."""
    ready = find_condition(pod, "Ready") or {}
    if ready.get("status") != "False" or get_metadata(pod).get("deletionTimestamp"):
        return False
    unready_for = age(cluster, ready.get("lastTransitionTime"))
    starts = [(entry.get("state") or {}).get("running") for entry in get_status(pod).get("containerStatuses") or ()]
    return bool(starts) and all(
        start and age(cluster, start.get("startedAt")) > unready_for + _STARTED for start in starts
    )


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
        split_target(check.target)[0]: check.facts
        for check in snapshot.checks
        if check.id == "protocol" and check.facts
    }
    # a check may be older than the loss of a channel
    read = {(one.organization, one.node) for one in snapshot.answers if one.has_metrics and one.network == network.name}
    for endpoint in network.endpoints:
        key = (endpoint.organization, endpoint.release)
        if endpoint.host not in facts_by_host or key in read or (collected.get(key) and snapshot.answers):
            continue
        node = LedgerFigures(endpoint.cluster, *key, network=network.name, asked=snapshot.taken)
        checked = metrics.read_facts(facts_by_host[endpoint.host], stored.get(key, [node])[0])
        # earlier versions read the metrics once, so only the checks show a height that does not change
        since = {one.channel: one.since for one in checked}
        collected[key] = [
            replace(one, since=since.get(one.channel, one.since)) for one in collected.get(key, ())
        ] or checked
    return collected
