"""The pods of a node, and the one judgement of whether they work.

The rule for stopping a node and every wait after a restart use `judge_pod`. So no command stops the next node on weaker
evidence than another command would.
"""

from __future__ import annotations

import re
import time
from collections.abc import Iterable, Mapping
from dataclasses import dataclass

from bevel_tui.clusters.connected_cluster import ConnectedCluster
from bevel_tui.clusters.nodes.node_answers import ask_program
from bevel_tui.clusters.nodes.node_roles import START_REPORT, reports_consensus, reports_start
from bevel_tui.network.model import Network
from bevel_tui.network.stop_rule import State
from bevel_tui.plan.running.node_roles import find_consensus_container, find_endorser
from bevel_tui.platforms.common.pod_roles import find_roles
from bevel_tui.platforms.registry import platform
from bevel_tui.records.objects import Object, Pod
from bevel_tui.records.steps import ObjectRef, ReleaseStep
from bevel_tui.tasks import gather_all


@dataclass(frozen=True, slots=True)
class NodePods:
    """The pods of a node. `replicas` has their number for each workload.

    With its `network`, a node works only if it answers and takes part in the ledger. Without, ready pods are enough.
    """

    access: ConnectedCluster
    namespace: str
    name: str
    replicas: Mapping[ObjectRef, int]
    chart: str = ""
    network: Network | None = None
    role: str = ""

    @classmethod
    def of_stateful_set(cls, access: ConnectedCluster, namespace: str, name: str) -> NodePods:
        """A node that is one StatefulSet with one pod."""
        return cls(access, namespace, name, {ObjectRef("apps/v1", "StatefulSet", name, namespace): 1})

    @classmethod
    def of_release(
        cls,
        access: ConnectedCluster,
        network: Network,
        step: ReleaseStep,
        workloads: Iterable[ObjectRef],
        role: str = "",
    ) -> NodePods:
        """A node of a ledger whose workloads have one pod each. A node that leaves the network needs its former `role`."""
        replicas = dict.fromkeys(workloads, 1)
        role = role or find_roles(network).get(step.id, "")
        return cls(access, str(step.namespace), step.release, replicas, step.chart, network, role)

    def owns(self, pod: Object) -> bool:
        """Whether a pod belongs to the node. The owners of a Deployment's pods are its ReplicaSets."""
        return any(
            (workload.kind, workload.name) == (owner.kind, owner.name)
            or (owner.kind == "ReplicaSet" and re.fullmatch(re.escape(workload.name) + r"-[a-z0-9]+", owner.name))
            for owner in Pod(pod).owners
            for workload in self.replicas
        )


def is_ready(pod: Pod) -> bool:
    """Whether Kubernetes sends requests to a pod. That alone does not mean that it works."""
    return pod.is_ready and not pod.is_being_deleted


async def judge_pod(node: NodePods, pod: Object, waited: float | None = None) -> State:
    """Whether a pod works: it is ready, no program in it hangs, and it has reported its start. Raises ApiError.

    A caller that has replaced the pod gives the seconds that it has `waited` since the pod became ready.
    """
    pod = Pod(pod)
    if not is_ready(pod):
        return "down"
    has_started = await _has_started(node, pod, waited)
    if (has_started or waited is None) and await _has_silent_program(node, pod):
        return "down"
    return "working" if has_started else "unknown"


async def _has_started(node: NodePods, pod: Pod, waited: float | None) -> bool:
    """A pod is ready before its node takes part in the ledger. The log of an older pod may no longer show its start."""
    ready_since = pod.condition("Ready").changed_at or 0.0
    if waited is None and time.time() - ready_since > START_REPORT:
        return True
    client = node.access.client
    voter = find_consensus_container(node.chart)
    endorser = find_endorser(node.chart)
    if voter is not None and not await reports_consensus(client, pod, voter):
        return False
    if endorser is None or _is_companion(node, pod) or (waited or 0.0) > START_REPORT:
        return True
    return await reports_start(client, pod, endorser)


def _is_companion(node: NodePods, pod: Pod) -> bool:
    """Whether a pod is a database or a tool beside the pod that runs the ledger's program."""
    program = find_consensus_container(node.chart) or find_endorser(node.chart)
    if program is None or len(node.replicas) == 1:
        return False
    return pod.owner.kind != program.kind or not re.fullmatch(program.workload, pod.owner.name)


async def _has_silent_program(node: NodePods, pod: Pod) -> bool:
    client = node.access.client
    network = node.network
    if network is None or _is_companion(node, pod):
        return False
    metrics = platform(network.platform.type).checks().node_metrics(network)
    if metrics is None:
        return False
    programs = metrics.list_programs(node.role, [container.name for container in pod.pod_spec.containers])
    seconds = network.probe.timeout
    replies = await gather_all(ask_program(client, node.namespace, pod.name, one, seconds) for one in programs)
    return any(reply.state == "silent" for reply in replies)
