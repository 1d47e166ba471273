"""Collect the state of each ledger node: whether its pod is running, whether its processes respond, and its metrics.

A node is working if it responds. A node with an unresponsive process is ``down`` even if its pod is ready, unless only
clients need that process. A node that could not be observed is ``unseen``, which the health evaluation treats as
neither ready nor down. Containers keep running without a kubelet, so their nodes are ``unseen`` until others miss them.
"""

from __future__ import annotations

from collections.abc import Container, Iterator, Sequence
from dataclasses import dataclass, replace
from functools import lru_cache
from typing import Literal

from bevel_tui.diagnosis.object_fields import list_claim_names
from bevel_tui.diagnosis.relations.clocks import correct_block_age
from bevel_tui.diagnosis.relations.network_presence import list_gone_steps
from bevel_tui.network.ledger.services import list_ledger_nodes, list_services
from bevel_tui.network.load import parse_observed
from bevel_tui.platforms.common.node_inquiry import BlockPace
from bevel_tui.platforms.common.node_metrics import NodeMetrics, Program
from bevel_tui.platforms.common.pod_roles import MANAGER_PREFIX
from bevel_tui.platforms.common.quorums import LedgerNode, Service
from bevel_tui.platforms.registry import platform
from bevel_tui.reachability.channel_health import LATENESS
from bevel_tui.reachability.ledger_facts import NODE, PEERS, read_facts
from bevel_tui.records.checks import split_target
from bevel_tui.records.errors import BevelError
from bevel_tui.records.network import Network
from bevel_tui.records.objects import Pod
from bevel_tui.records.snapshot import (
    ClusterSnapshot,
    LedgerMetrics,
    NetworkFacts,
    PlannedEndpoint,
    ProcessQueryResult,
    RequestCounts,
    Snapshot,
    SnapshotStep,
)

#: Seconds that nodes need to discover each other after starting or joining. Simulated nodes need no time, but
#: timestamps are only accurate to the second.
_DISCOVERY_SECONDS = 60.0
SIMULATED_DISCOVERY_SECONDS = 2.0
#: minimum number of seconds between a container's start and a loss of readiness, because a restart changes both at once
_RESTART_MARGIN = 10.0
#: maximum number of seconds by which a StatefulSet creates a claim before its pod
_CREATION_MARGIN = 2.0
#: the codes of checks that found consensus to have stopped
_HALT_CODES = frozenset({"ledger-halted", "ledger-no-quorum", "ledger-no-leader"})
#: ``absent``: not installed yet
State = Literal["ready", "down", "absent", "unseen"]


@dataclass(frozen=True, slots=True)
class LedgerShape:
    """A ledger's structure according to the preset.

    `metrics` is None if its nodes have no usable metrics, and are asked with a `NodeInquiry` instead.
    """

    nodes: tuple[LedgerNode, ...]
    services: tuple[Service, ...]
    metrics: NodeMetrics | None
    network: Network
    has_round_timers: bool

    @property
    def pace(self) -> BlockPace | None:
        """How often the ledger makes blocks, or None if its nodes report nothing of the kind."""
        if self.metrics is not None:
            return BlockPace(self.metrics.block_period, self.metrics.longest_pause)
        inquiry = platform(self.network.platform.type).checks().inquiry
        return inquiry.find_pace(self.network) if inquiry else None

    def is_overdue(self, block_age: float | None) -> bool:
        """Return whether a working chain would have produced another block by now."""
        pace = self.pace
        return pace is not None and block_age is not None and block_age > pace.longest_pause + LATENESS


@dataclass(frozen=True, slots=True)
class NodeState:
    """The observed state of one ledger node.

    - `cluster`: the cluster's name in the snapshot.
    - `workloads`: the keys of the node's workloads, as in plans.
    - `pod`: a ready pod, or else one that used to be ready and is still running.
    - `start`: identifies the current start of that pod's containers.
    - `ready_since`: when the pod became ready, on this machine's clock.
    - `settled`: when the node should have discovered its peers, on this machine's clock.
    - `unasked`: the `programs` in a ready pod for which there is no known response.
    - `relayed`: other organizations' responses to a request that this node forwarded.
    - `is_first_start`: the running containers started with empty volumes.
    - `has_silent_kubelet`: the node is ``unseen`` because its kubelet has stopped reporting.
    - `is_gone`: the node is ``down`` because its release or its namespace was deleted.
    - `outside_peers`: how many of its peers are outside the preset, or None if their keys could not be compared.
    """

    node: LedgerNode
    cluster: str
    state: State
    workloads: tuple[str, ...] = ()
    pod: str = ""
    settled: float = 0.0
    figures: tuple[LedgerMetrics, ...] = ()
    start: str = ""
    programs: tuple[Program, ...] = ()
    answers: tuple[ProcessQueryResult, ...] = ()
    unasked: tuple[str, ...] = ()
    relayed: tuple[ProcessQueryResult, ...] = ()
    ready_since: float = 0.0
    endpoints: tuple[PlannedEndpoint, ...] = ()
    is_first_start: bool = False
    has_silent_kubelet: bool = False
    outside_peers: int | None = None
    is_gone: bool = False

    @property
    def hosts(self) -> set[str]:
        """The hostnames of the node's endpoints."""
        return {endpoint.host for endpoint in self.endpoints}

    @property
    def is_external(self) -> bool:
        """Whether another operator runs the node where we cannot see its pod, so that only our nodes can test it."""
        return self.state == "unseen" and not self.node.managed

    @property
    def is_working(self) -> bool:
        """Whether the node's pod is ready and all of its processes respond."""
        return self.state == "ready" and not self.unasked

    @property
    def has_answered(self) -> bool:
        """Whether the node is working and has responded directly.

        `is_working` also accepts checks through its gateway.
        """
        return self.is_working and bool(self.answers)

    @property
    def is_only_unready(self) -> bool:
        """Whether the pod is no longer ready even though all of its processes respond.

        Such a node keeps its connections and may still vote.
        """
        return self.state == "down" and {answer.state for answer in self.answers} == {"answers"}

    @property
    def has_any_response(self) -> bool:
        """Whether any process in the pod has responded, which shows that its machine is running."""
        return any(answer.state == "answers" for answer in self.answers)

    @property
    def has_received_block(self) -> bool:
        """Whether the node is known to have received a block since it started."""
        if self.is_first_start:
            return any(figures.height for figures in self.figures)
        return any(one.block_age is not None and one.asked - one.block_age > self.ready_since for one in self.figures)

    @property
    def is_unreachable(self) -> bool:
        """Whether the API server failed to connect to the node's machine."""
        return any(answer.is_unreachable for answer in self.answers)

    @property
    def unresponsive_processes(self) -> tuple[str, ...]:
        """The names of the processes that are not responding."""
        return tuple(answer.program for answer in self.answers if answer.state == "silent")

    @property
    def requests(self) -> tuple[RequestCounts, ...]:
        """The node's counters for client requests."""
        return tuple(counts for answer in self.answers for counts in answer.requests)

    def is_searching(self, figures: LedgerMetrics) -> bool:
        """Return whether the node may have no peers only because it has just started.

        Without channels, blocks come from peers, so a node that has received one has lost its peers.
        """
        has_had_peers = not figures.channel and self.has_received_block
        return figures.peers == 0 and figures.asked < self.settled and not has_had_peers

    def find_figures(self, channel: str) -> LedgerMetrics | None:
        """Return the node's metrics for a channel, or None. Use "" for a ledger without channels."""
        return next((figures for figures in self.figures if figures.channel == channel), None)


@lru_cache(maxsize=32)
def read_shape(document: str) -> LedgerShape | None:
    """Return the `LedgerShape` of a network document, or None if the document is missing or from a newer version."""
    try:
        network = parse_observed(document, source="the snapshot")
    except BevelError:
        return None
    checks = platform(network.platform.type).checks()
    nodes = list_ledger_nodes(network)
    services = list_services(network)
    return LedgerShape(nodes, services, checks.node_metrics(network), network, bool(checks.round_timers))


def list_node_states(snapshot: Snapshot, network: NetworkFacts, shape: LedgerShape | None = None) -> list[NodeState]:
    """Return the state of each ledger node, or an empty list if the network's document cannot be read.

    Pass a `shape` if the nodes differ from those in that document, as they do during a deployment.
    """
    shape = shape or read_shape(network.document)
    if shape is None:
        return []
    steps = {step.id: step for step in network.steps}
    last_job = max(_list_job_ends(snapshot, network), default=0.0)
    figures = collect_figures(snapshot, network)
    answering_hosts = {split_target(c.target)[0] for c in snapshot.checks if (c.id, c.status) == ("protocol", "ok")}
    states = []
    for node in shape.nodes:
        cluster_name = network.organizations.get(node.organization, node.cluster)
        endpoints = tuple(network.list_endpoints(node.organization, node.release))
        unseen = NodeState(node, cluster_name, "unseen", endpoints=endpoints)
        state = _add_answers(_read_pods(snapshot, unseen, steps.get(node.id), shape.metrics), snapshot, network)
        cluster = snapshot.cluster(state.cluster)
        # ignore the stale responses that a watch retains from a cluster or pod that is gone
        if state.state != "down" and (cluster is None or cluster.access.state == "ok"):
            readings = figures.get((node.organization, node.release), ())
            state = replace(state, figures=tuple(_use_ledger_clock(snapshot, one) for one in readings))
            state = replace(state, settled=_find_settled_time(shape, state, cluster, last_job))
        if state.state == "ready":
            state = replace(state, unasked=tuple(_list_unqueried(state, answering_hosts)))
        states.append(state)
    states = _mark_gone_nodes(snapshot, network, states)
    return _count_outside_peers(snapshot, _mark_silent_kubelets(snapshot, shape, states))


def _mark_gone_nodes(snapshot: Snapshot, network: NetworkFacts, states: list[NodeState]) -> list[NodeState]:
    """Mark the missing nodes that have run before as down. If none is left, the network is not installed."""
    absent = {state.node.id for state in states if state.state == "absent"}
    if not absent or all(state.node.id in absent for state in states if state.node.managed):
        return states
    gone = list_gone_steps(snapshot, network, absent)
    return [replace(one, state="down", is_gone=True, figures=()) if one.node.id in gone else one for one in states]


def _use_ledger_clock(snapshot: Snapshot, figures: LedgerMetrics) -> LedgerMetrics:
    if figures.block_age is None:
        return figures
    return replace(figures, block_age=correct_block_age(snapshot, figures.block_age))


def _mark_silent_kubelets(snapshot: Snapshot, shape: LedgerShape, states: list[NodeState]) -> list[NodeState]:
    """Mark the nodes on a machine that is not reporting as unseen, unless there is evidence that it is down."""
    if any(check.status == "failed" and check.code in _HALT_CODES for check in snapshot.checks):
        return states
    by_machine: dict[tuple[str, str], list[NodeState]] = {}
    for state in states:
        cluster = snapshot.cluster(state.cluster)
        if cluster is None or state.state != "down":
            continue
        for pod in index_pods(cluster).get(state.workloads[0], ()) if state.workloads else ():
            if pod.phase == "Running" and is_on_dead_machine(cluster, pod):
                by_machine.setdefault((state.cluster, pod.pod_spec.node_name), []).append(state)
    unseen: set[LedgerNode] = set()
    for neighbours in by_machine.values():
        if not any(is_missed(shape, state, states) for state in neighbours):
            unseen.update(state.node for state in neighbours)
    return [replace(one, state="unseen", has_silent_kubelet=True) if one.node in unseen else one for one in states]


def is_missed(shape: LedgerShape, state: NodeState, states: Sequence[NodeState], *, counts_halt: bool = True) -> bool:
    """Return whether a request to a node was lost, or the nodes that should be connected to it see only each other.

    With `counts_halt`, a chain that has stopped is enough.
    """
    node = state.node
    reads = [read for other in states for read in other.relayed if read.partner == node.organization]
    if state.unresponsive_processes or (node.role == "peer" and any(read.state == "silent" for read in reads)):
        return True
    if node.role == "chaincode":
        own_counts = (one for other in states if other.node.organization == node.organization for one in other.requests)
        return any(counts.step == "chaincode" and counts.recent_failed for counts in own_counts)
    if shape.metrics is None or node.role not in shape.metrics.roles:
        return False
    for channel in shape.metrics.list_channels(node) or ("",):
        witnesses = [other for other in states if not channel or other.node.role == node.role]
        readings = list(filter(None, (other.find_figures(channel) for other in witnesses)))
        is_halted = counts_halt and all(shape.is_overdue(one.block_age) for one in readings)
        counts = [one.peers for one in readings if one.peers is not None]
        if (readings and is_halted) or (counts and max(counts) < len(readings)):
            return True
    return False


def _count_outside_peers(snapshot: Snapshot, states: list[NodeState]) -> list[NodeState]:
    """Fill in `outside_peers`, provided that checks have read the key of every node that may be running."""
    keys = {split_target(check.target)[0]: check.facts[NODE] for check in snapshot.checks if NODE in check.facts}
    if any(state.state in {"ready", "unseen"} and state.hosts.isdisjoint(keys) for state in states):
        return states
    lists = {split_target(check.target)[0]: check.facts[PEERS] for check in snapshot.checks if PEERS in check.facts}
    counted = []
    for state in states:
        peer_keys = {key for host in state.hosts for key in lists.get(host, "").split()}
        # the list can be older than the metrics
        is_current = any(figures.peers == len(peer_keys) for figures in state.figures)
        counted.append(replace(state, outside_peers=len(peer_keys - {*keys.values()})) if is_current else state)
    return counted


def _find_settled_time(shape: LedgerShape, state: NodeState, cluster: ClusterSnapshot | None, last_job: float) -> float:
    """Return the time by which a node should have discovered its peers.

    A node that has just started could explain a halted chain, but not if the chain produced a block after the node
    started. In that case, the result is no later than the time of that block.
    """
    started = max(state.ready_since, last_job)
    discovery = SIMULATED_DISCOVERY_SECONDS if cluster is not None and cluster.simulated else _DISCOVERY_SECONDS
    halts = [one.asked - (one.block_age or 0.0) for one in state.figures if shape.is_overdue(one.block_age)]
    return min([started + discovery, *(halt for halt in halts if halt > started)])


def _add_answers(state: NodeState, snapshot: Snapshot, network: NetworkFacts) -> NodeState:
    start = (network.name, state.node.organization, state.node.release, state.start)
    answers = [one for one in snapshot.answers if (one.network, one.organization, one.node, one.start) == start]
    relayed = tuple(answer for answer in answers if answer.partner and not answer.contract)
    state = replace(state, answers=tuple(answer for answer in answers if not answer.partner), relayed=relayed)
    only_for_clients = {program.name for program in state.programs if program.is_for_clients}
    return state if only_for_clients.issuperset(state.unresponsive_processes) else replace(state, state="down")


def _list_unqueried(state: NodeState, answering_hosts: Container[str]) -> Iterator[str]:
    """Yield the names of a node's processes for which there is no known response.

    A successful check through the gateway also counts as a response. This is needed for users who cannot forward ports,
    and for older snapshots.
    """
    answered = {answer.program for answer in state.answers if answer.state == "answers"}
    if state.figures:
        answered.add(state.node.role)
    for program in (program for program in state.programs if program.name not in answered):
        if not any(e.id.endswith(f"/{program.witness}") and e.host in answering_hosts for e in state.endpoints):
            yield program.name


def _read_pods(
    snapshot: Snapshot, unseen: NodeState, step: SnapshotStep | None, metrics: NodeMetrics | None
) -> NodeState:
    cluster = snapshot.cluster(unseen.cluster)
    if step is None or cluster is None or cluster.access.state != "ok" or not cluster.covers(unseen.node.namespace):
        return unseen
    workloads = _list_workloads(step)
    if not workloads:
        return unseen
    pods = index_pods(cluster)
    ready_pods = [[pod for pod in pods.get(key, ()) if _is_serving(cluster, pod)] for key in workloads]
    if all(ready_pods):
        pod = ready_pods[0][0]
        ready_since = snapshot.taken - _measure_age(cluster, pod.condition("Ready").changed_at)
        ready = replace(unseen, state="ready", workloads=workloads, ready_since=ready_since)
        return _add_pod(replace(ready, is_first_start=_is_first_start(cluster, pod)), pod, metrics)
    for pod in pods.get(workloads[0], ()):
        if _has_lost_readiness(cluster, pod):
            return _add_pod(replace(unseen, state="down", workloads=workloads), pod, metrics)
    state = _classify_missing_pod(cluster, unseen.node.namespace, step)
    return unseen if state == "unseen" else replace(unseen, state=state, workloads=workloads)


def _is_first_start(cluster: ClusterSnapshot, pod: Pod) -> bool:
    """Return whether a pod has never restarted, and was created together with its volume claims."""
    claims = [cluster.find("PersistentVolumeClaim", pod.namespace, name) for name in list_claim_names(pod)]
    if not claims or any(status.restarts for status in pod.statuses):
        return False
    earliest = (pod.meta.time("creationTimestamp") or cluster.now) - _CREATION_MARGIN
    return all(claim is not None and (claim.meta.time("creationTimestamp") or 0.0) >= earliest for claim in claims)


def _list_workloads(step: SnapshotStep) -> tuple[str, ...]:
    """Return the keys of the workloads that make up a node.

    If there is a StatefulSet, any Deployments are ignored, because they are tools such as Fabric's CLI. The node's own
    workload comes before that of its database.
    """
    keys = [key for key in step.renders if f"/{MANAGER_PREFIX}" not in key]
    keys.sort(key=lambda key: key.endswith("-db"))
    stateful_sets = tuple(key for key in keys if key.startswith("StatefulSet/"))
    return stateful_sets or tuple(key for key in keys if key.startswith("Deployment/"))


def _classify_missing_pod(cluster: ClusterSnapshot, namespace: str, step: SnapshotStep) -> State:
    if not cluster.knows("Pod") and all(pod.namespace != namespace for pod in cluster.of("Pod")):
        return "unseen"
    has_workload = any(key in index_pods(cluster) or cluster.find(*key.split("/")) for key in _list_workloads(step))
    if has_workload or any((one.namespace, one.name) == (namespace, step.release) for one in cluster.releases):
        return "down"
    return "absent" if step.managed else "unseen"


def _add_pod(state: NodeState, pod: Pod, metrics: NodeMetrics | None) -> NodeState:
    restarts = sum(status.restarts for status in pod.statuses)
    containers = [container.name for container in pod.pod_spec.containers]
    role = state.node.role
    programs = metrics.list_programs(role, containers) if metrics else (Program(role, role, 0),)
    return replace(state, pod=pod.name, start=f"{pod.meta.get('uid')}/{restarts}", programs=programs)


def _has_lost_readiness(cluster: ClusterSnapshot, pod: Pod) -> bool:
    """Return whether a pod is no longer ready even though all of its containers have kept running."""
    ready = pod.condition("Ready")
    if not ready.is_false or pod.is_being_deleted or not pod.statuses:
        return False
    shortest_run = min(_measure_age(cluster, status.running.started_at) for status in pod.statuses)
    return shortest_run > _measure_age(cluster, ready.changed_at) + _RESTART_MARGIN


def _measure_age(cluster: ClusterSnapshot, moment: float | None) -> float:
    return 0.0 if moment is None else max(0.0, cluster.now - moment)


def index_pods(cluster: ClusterSnapshot) -> dict[str, list[Pod]]:
    """Return a cluster's pods, grouped by the key of their workload, whether or not that still exists."""
    if "pods by workload" not in cluster.memo:
        index: dict[str, list[Pod]] = {}
        for pod in cluster.of("Pod"):
            workload = pod.workload
            index.setdefault(f"{workload.kind}/{pod.namespace}/{workload.name}", []).append(pod)
        cluster.memo["pods by workload"] = index
    pods: dict[str, list[Pod]] = cluster.memo["pods by workload"]
    return pods


def list_node_pods(cluster: ClusterSnapshot, state: NodeState) -> list[Pod]:
    """Return all of a ledger node's pods that have not terminated, whether or not they are ready."""
    return [pod for key in state.workloads for pod in index_pods(cluster).get(key, ()) if not pod.has_ended]


def is_on_dead_machine(cluster: ClusterSnapshot, pod: Pod) -> bool:
    """Return whether a pod's kubelet has stopped reporting.

    The Lease shows this long before the Node's condition does.
    """
    name = pod.pod_spec.node_name
    host = cluster.find("Node", None, name)
    measured = cluster.measurements.machines.get(name)
    return bool(measured and measured.is_dead) or (host is not None and host.condition("Ready").status == "Unknown")


def _is_serving(cluster: ClusterSnapshot, pod: Pod) -> bool:
    """Return whether a pod can serve requests.

    Readiness is not enough, because pods on a dead machine still appear ready.
    """
    return pod.is_ready and not pod.is_being_deleted and not is_on_dead_machine(cluster, pod)


def _list_job_ends(snapshot: Snapshot, network: NetworkFacts) -> Iterator[float]:
    """Yield the completion times of a network's Jobs.

    Jobs join peers to channels and admit validators, after which the nodes start to discover each other.
    """
    for cluster in snapshot.clusters:
        for key in (key for step in network.steps if step.cluster == cluster.cluster for key in step.renders):
            job = cluster.find(*key.split("/")) if key.startswith("Job/") else None
            ended = job.status.time("completionTime") if job is not None else None
            if ended:
                yield snapshot.taken - _measure_age(cluster, ended)


def collect_figures(snapshot: Snapshot, network: NetworkFacts) -> dict[tuple[str, str], list[LedgerMetrics]]:
    """Return each node's `LedgerMetrics` by (organization, release).

    The values come from the metrics that the node exposes, or else from the results of its checks.
    """
    stored: dict[tuple[str, str], list[LedgerMetrics]] = {}
    for figures in snapshot.ledgers:
        if figures.network in {"", network.name}:
            stored.setdefault((figures.organization, figures.node), []).append(figures)
    readings = {key: list(filter(_is_complete, several)) for key, several in stored.items()}
    facts_by_host = {split_target(c.target)[0]: c.facts for c in snapshot.checks if c.id == "protocol" and c.facts}
    asked = {(one.network, one.organization, one.node) for one in snapshot.answers if one.has_metrics}
    for endpoint in (endpoint for endpoint in network.endpoints if endpoint.host in facts_by_host):
        key = (endpoint.organization, endpoint.release)
        blank = LedgerMetrics(endpoint.cluster, *key, network=network.name, asked=snapshot.taken)
        checked = list(filter(_is_complete, read_facts(facts_by_host[endpoint.host], stored.get(key, [blank])[0])))
        # prefer the metrics, because a check may predate the loss of a channel
        has_metrics = (network.name, *key) in asked or bool(readings.get(key) and snapshot.answers)
        readings[key] = _merge_figures(readings.get(key, []), checked, has_metrics=has_metrics)
    return readings


def _is_complete(figures: LedgerMetrics) -> bool:
    return bool(figures.channel) or figures.block_age is not None


def _merge_figures(
    stored: list[LedgerMetrics], checked: list[LedgerMetrics], *, has_metrics: bool
) -> list[LedgerMetrics]:
    if has_metrics:  # only checks compare validator keys
        return [replace(figures, is_unlisted=any(one.is_unlisted for one in checked)) for figures in stored]
    # earlier versions read the metrics only once, so only the checks can show that a height is not changing
    since = {figures.channel: figures.since for figures in checked}
    return [replace(figures, since=since.get(figures.channel, figures.since)) for figures in stored] or checked
