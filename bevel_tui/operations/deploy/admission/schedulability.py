"""Check whether the Kubernetes nodes can run new releases, considering taints, capacity and CPU architecture.

The checks do no I/O. A deployment is only refused if its pods would not fit even on empty nodes, because other pods may
finish or be evicted. Insufficient capacity is also just a warning if an autoscaler can add nodes, or if the preset sets
sizes explicitly. A size that bevel-tui chose for a new network is not explicit.
"""

from __future__ import annotations

import math
import re
from collections import defaultdict
from collections.abc import Iterable, Iterator, Sequence

from bevel_tui.network.model import Cluster, Network
from bevel_tui.operations.deploy.admission.planned_workloads import WORKLOADS, PlannedRelease
from bevel_tui.operations.deploy.admission.quotas import Usage, measure_pod, select_replaced_pods
from bevel_tui.plan.decide.obstacle import make_problem
from bevel_tui.plan.decide.proposal import DecidedProposal
from bevel_tui.plan.observed import capacity
from bevel_tui.plan.observed.node_hosts import count_hosts, measure_hosts
from bevel_tui.plan.observed.observed_state import ObservedState
from bevel_tui.plan.pod_settings import has_restricted_pods
from bevel_tui.platforms.common.volumes import get_size, list_claims
from bevel_tui.records.objects import JsonView, KubeObject, Pod, PodSpec, Workload
from bevel_tui.records.pods import RESOURCE_FIELDS, PodSettings
from bevel_tui.records.problem import Problem
from bevel_tui.text.enumerations import join_names
from bevel_tui.text.quantities import number, quantity

_ARCHITECTURE = "kubernetes.io/arch"
#: Name fragments that identify amd64-only images, even when they are pulled from a mirror.
_AMD64_IMAGES = ("hyperledger/bevel-", "hyperledger-labs/")
_CODES = {"cpu": "POD-SCHED-CPU", "memory": "POD-SCHED-MEM"}
_RESOURCE_NAMES = {"cpu": "CPU", "memory": "memory"}
_ENLARGE_VM = {
    "cpu": "If the cluster runs in a VM (Docker Desktop, Colima, minikube), give the VM more CPUs.",
    "memory": "If the cluster runs in a VM (Docker Desktop, Colima, minikube), give the VM more memory.",
}
_TERMINAL_PHASES = ("Succeeded", "Failed")
#: Taints that a controller removes automatically once a node is ready or its maintenance is over.
_TRANSIENT_TAINT = re.compile(
    r"^node\.(cloudprovider\.)?kubernetes\.io/|not-?ready$|uninitialized$|^ToBeDeleted|^karpenter\.sh/"
)


def check_schedulability(proposal: DecidedProposal, releases: Sequence[PlannedRelease]) -> list[Problem]:
    """Return the obstacles to scheduling the pods of new releases. All `releases` must be in the same cluster.

    The result is empty if the user is not allowed to list nodes.
    """
    new_releases = [release for release in releases if release.is_new]
    if not new_releases:
        return []
    running = proposal.running
    network = proposal.network
    first = new_releases[0].step
    cluster = network.cluster(first.cluster)
    nodes = _list_nodes(running, first.cluster)
    if not nodes:
        return []
    workloads = _list_workloads(new_releases)
    problems = [*_check_architecture(nodes, workloads), *_check_small_volumes(network, cluster, workloads)]
    # Skip the gateways, because their placeholder charts do not include tolerations.
    own_workloads = _list_workloads(release for release in new_releases if release.step.origin != "gateways")
    taints = find_blocking_taints(nodes, own_workloads)
    if taints:
        if not capacity.creates_nodes_for_pods(nodes):
            problems.append(_describe_taints(taints, can_grow=capacity.can_grow(running, cluster.name)))
    elif resource := find_insufficient_resource(nodes, workloads):
        remedy, is_certain = _advise_on_shortage(proposal, cluster)
        if not capacity.is_in_cloud(cluster.provider, nodes) and not capacity.can_grow(running, cluster.name):
            remedy = f"{remedy} {_ENLARGE_VM[resource]}"
        cause = _describe_shortage(nodes, workloads, resource)
        problems.append(make_problem(_CODES[resource], cause, remedy, is_certain=is_certain))
    return [problem.at_step(cluster.name, first.id) for problem in problems]


def _list_workloads(releases: Iterable[PlannedRelease]) -> list[Workload]:
    return [obj for release in releases for obj in release.objects if obj.kind in WORKLOADS]


def _list_placed_pods(running: ObservedState, cluster: str) -> list[Pod]:
    pods = map(Pod, running.list_if_allowed(cluster, "v1", "Pod"))
    return [pod for pod in pods if pod.pod_spec.node_name and pod.phase not in _TERMINAL_PHASES]


def _list_nodes(running: ObservedState, cluster: str) -> list[KubeObject]:
    return [KubeObject(node) for node in running.list_if_allowed(cluster, "v1", "Node")]


def _describe_taints(taints: Sequence[str], *, can_grow: bool) -> Problem:
    cause = f"every eligible Kubernetes node has a taint that the new pods do not tolerate: {', '.join(taints)}"
    remedy = "Add Kubernetes nodes without these taints, or set `pods.tolerations` in the preset."
    return make_problem("POD-SCHED-TAINT", cause, remedy, is_certain=not can_grow)


def check_free_capacity(running: ObservedState, releases: Sequence[PlannedRelease]) -> list[Problem]:
    """Warn if a cluster's new and resized pods do not fit alongside the pods that are already running.

    The result is empty if the user is not allowed to list nodes and pods.
    """
    if not releases:
        return []
    cluster = releases[0].step.cluster
    nodes = _list_nodes(running, cluster)
    if not nodes or capacity.can_grow(running, cluster):
        return []
    placed = _list_placed_pods(running, cluster)
    growing = [release for release in releases if _needs_more_capacity(release, placed)]
    replaced = select_replaced_pods(growing, placed)
    staying = [pod for pod in placed if pod not in replaced]
    resource = find_insufficient_resource(nodes, _list_workloads(growing), staying) if placed else None
    if resource is None:
        return []
    cause = (
        f"running pods leave too little {_RESOURCE_NAMES[resource]} for this deployment, so its pods would stay Pending"
    )
    remedy = "Add Kubernetes nodes, remove other pods, or lower the requests in `pods.resources`."
    return [make_problem(_CODES[resource], cause, remedy, is_certain=False).at_step(cluster, growing[0].step.id)]


def _needs_more_capacity(release: PlannedRelease, placed: Sequence[Pod]) -> bool:
    planned = sum((usage for usage, _ in _list_long_running_pods(release.objects)), Usage())
    present = sum((measure_pod(pod.pod_spec) for pod in select_replaced_pods([release], placed)), Usage())
    return any(planned[f"requests.{name}"] > present[f"requests.{name}"] for name in _CODES)


def _list_long_running_pods(workloads: Sequence[Workload]) -> list[tuple[Usage, PodSpec]]:
    pods = []
    for workload in workloads:
        if workload.kind in ("StatefulSet", "Deployment"):
            pods += [(measure_pod(workload.pod_spec), workload.pod_spec)] * workload.replicas
    return pods


def find_blocking_taints(nodes: Sequence[KubeObject], workloads: Sequence[Workload]) -> list[str]:
    """Return the taints that keep a pod off every node matching its selector, or an empty list if all pods can run."""
    for workload in workloads:
        selected = [node for node in nodes if workload.pod_spec.node_selector.items() <= node.labels.items()]
        taints_by_node = [_list_untolerated(node, workload.pod_spec) for node in selected]
        if selected and all(taints_by_node):
            return sorted({taint for taints in taints_by_node for taint in taints})
    return []


def _list_untolerated(node: KubeObject, pod: PodSpec) -> list[str]:
    untolerated = []
    for taint in node.spec.parts("taints"):
        key = taint.text("key")
        value = taint.text("value")
        effect = taint.text("effect")
        if effect == "PreferNoSchedule" or _TRANSIENT_TAINT.search(key):
            continue
        if not any(_is_tolerated(taint, toleration) for toleration in pod.parts("tolerations")):
            untolerated.append(f"{key}={value}:{effect}" if value else f"{key}:{effect}")
    return untolerated


def _is_tolerated(taint: JsonView, toleration: JsonView) -> bool:
    has_value = toleration.text("operator") == "Exists" or toleration.text("value") == taint.text("value")
    return has_value and all(toleration.text(part) in ("", taint.text(part)) for part in ("key", "effect"))


def _measure_free_capacity(nodes: Sequence[KubeObject], placed: Sequence[Pod]) -> list[dict[str, float]]:
    """Return each node's free CPU and memory, in thousandths. An amount that a node does not report is unlimited."""
    used: defaultdict[str, Usage] = defaultdict(Usage)
    for pod in placed:
        used[pod.pod_spec.node_name] += measure_pod(pod.pod_spec)
    capacities = []
    for node in nodes:
        allocatable = node.status.mapping("allocatable")
        usage = used[node.name]
        capacities.append(
            {name: 1000 * (number(allocatable.get(name)) or math.inf) - usage[f"requests.{name}"] for name in _CODES}
        )
    return capacities


def find_insufficient_resource(
    nodes: Sequence[KubeObject], workloads: Sequence[Workload], placed: Sequence[Pod] = ()
) -> str | None:
    """Return the resource (``cpu`` or ``memory``) that runs out when scheduling the workloads, or None if they fit.

    Only long-running pods count. They are scheduled largest first, on the capacity that the `placed` pods leave free.
    """
    capacities = _measure_free_capacity(nodes, placed)
    pods = _list_long_running_pods(workloads)
    for usage, spec in sorted(pods, key=lambda pod: (pod[0]["requests.memory"], pod[0]["requests.cpu"]), reverse=True):
        cpu = usage["requests.cpu"]
        memory = usage["requests.memory"]
        tolerated = [free for node, free in zip(nodes, capacities, strict=True) if not _list_untolerated(node, spec)]
        with_memory = [free for free in tolerated or capacities if free["memory"] >= memory]
        if not with_memory:
            return "memory"
        free = next((free for free in with_memory if free["cpu"] >= cpu), None)
        if free is None:
            return "cpu"
        free["cpu"] -= cpu
        free["memory"] -= memory
    # The scheduler overcommits a host that several nodes share. That only slows down a CPU, but memory runs out.
    return "memory" if _sum_requests(workloads, "memory") > measure_hosts(nodes, "memory") else None


def _sum_requests(workloads: Sequence[Workload], resource: str) -> float:
    """Return the cores or bytes that the long-running pods request."""
    return sum(usage[f"requests.{resource}"] for usage, _ in _list_long_running_pods(workloads)) / 1000


def _describe_shortage(nodes: Sequence[KubeObject], workloads: Sequence[Workload], resource: str) -> str:
    requested = _format_amount(_sum_requests(workloads, resource), resource)
    largest = _format_amount(max(number(node.status.text("allocatable", resource)) or 0 for node in nodes), resource)
    if len(nodes) == 1:
        return f"the new pods request {requested}, but the cluster's only Kubernetes node has {largest}"
    tainted = len([node for node in nodes if _list_untolerated(node, PodSpec())])
    node_count = (
        f"{len(nodes)} Kubernetes nodes ({tainted} with taints)" if tainted else f"{len(nodes)} Kubernetes nodes"
    )
    if count_hosts(nodes) == 1:
        return f"the new pods request {requested}, but the cluster's {node_count} share one host with {largest}"
    return f"the new pods request {requested} and do not fit on the cluster's {node_count}; the largest has {largest}"


def _format_amount(amount: float, resource: str) -> str:
    return f"{amount / 2**30:.1f} GiB of memory" if resource == "memory" else f"{round(amount, 2):g} CPU"


def _advise_on_shortage(proposal: DecidedProposal, cluster: Cluster) -> tuple[str, bool]:
    """Return the remedy for pods that do not fit, and whether to refuse the deployment."""
    network = proposal.network
    lower_requests = "Add Kubernetes nodes, or lower the requests in `pods.resources`."
    if _has_explicit_size(proposal, cluster):
        return lower_requests, False
    if capacity.can_grow(proposal.running, cluster.name):
        return "Make sure that the cluster's autoscaler is allowed to add Kubernetes nodes.", False
    if not has_restricted_pods(network):  # the requests are the charts' own
        return lower_requests, proposal.former_state is None
    if cluster.name in proposal.downsized_clusters:
        return (
            f"Even the small size does not fit. Use fewer ledger nodes, as in the preset {network.platform.type}-laptop, "
            "or set `pods.size: small` to deploy anyway."
        ), True
    return (
        "Add Kubernetes nodes, or set `pods.size: small` in the preset. If you plan to add nodes later, set `pods.size: production`.",
        True,
    )


def _has_explicit_size(proposal: DecidedProposal, cluster: Cluster) -> bool:
    """Return whether the sizes in the cluster come from the preset, or from the record of a running network."""
    for settings in _list_pod_settings(proposal.network, cluster):
        is_automatic = settings is cluster.pods and cluster.name in proposal.downsized_clusters
        if (settings.size and not is_automatic) or settings.model_fields_set & {*RESOURCE_FIELDS.values()}:
            return True
    return False


def _list_pod_settings(network: Network, cluster: Cluster) -> list[PodSettings]:
    return [settings for pods in (network.pods, cluster.pods) for settings in (pods, *pods.roles.values())]


def _check_small_volumes(network: Network, cluster: Cluster, workloads: Sequence[Workload]) -> Iterator[Problem]:
    """Warn that volumes are only large enough for testing if the cluster uses the pod size ``small``.

    That size is chosen when the cluster is short of CPU, so the volumes are small even if there is plenty of disk
    space.
    """
    if cluster.provider == "kind":  # kind's volumes are directories with no size limit
        return
    if cluster.pods.size != "small" or any(settings.volume for settings in _list_pod_settings(network, cluster)):
        return
    sizes = [get_size(claim) for workload in workloads for claim in list_claims(workload)]
    if sizes:
        cause = (
            f"the largest volume is {max(sizes, key=quantity)}, which is only enough for testing: cluster {cluster.name} "
            "uses the small size"
        )
        yield make_problem(
            "PVC-FULL",
            cause,
            "For larger volumes, set `pods.volume` and `pods.database_volume` in the preset.",
            is_certain=False,
        )


def _check_architecture(nodes: Sequence[KubeObject], workloads: Sequence[Workload]) -> Iterator[Problem]:
    """Warn about amd64-only images on nodes with another architecture.

    This is not an error, because some nodes, such as Docker Desktop's, can emulate amd64.
    """
    architectures = {node.labels.get(_ARCHITECTURE, "amd64") for node in nodes}
    unpinned = [workload for workload in workloads if workload.pod_spec.node_selector.get(_ARCHITECTURE) != "amd64"]
    images = {container.image for workload in unpinned for container in workload.pod_spec.all_containers}
    amd64_only = sorted(image for image in images if any(part in image for part in _AMD64_IMAGES))
    others = sorted(architectures - {"amd64"})
    if amd64_only and others:
        cause = f"the cluster has {join_names(others)} Kubernetes nodes, which need emulation to run {', '.join(amd64_only)}"
        remedy = "Add amd64 nodes, or replace these images in `pods.images`."
        if "amd64" in architectures:
            remedy = f"Set `pods.node_selector: {{{_ARCHITECTURE}: amd64}}` in the preset."
        yield make_problem("POD-IMG-ARCH", cause, remedy, is_certain=False)
