"""New releases against the Kubernetes nodes of their cluster: taints, room and architecture.

Pure. Only pods that do not fit on empty nodes are refused, because other pods may end or be evicted. An autoscaler can add
nodes that do not exist yet; then, and if the preset states sizes, a lack is a warning too.
"""

from __future__ import annotations

import math
import re
from collections import defaultdict
from collections.abc import Iterable, Iterator, Sequence

from bevel_tui.network.model import Cluster, Network
from bevel_tui.operations.deploy.admission.planned_workloads import WORKLOADS, PlannedRelease
from bevel_tui.operations.deploy.admission.quotas import Usage, measure_pod, select_replaced_pods
from bevel_tui.plan.decide.obstacle import Obstacle, make_problem
from bevel_tui.plan.pod_settings import has_restricted_pods
from bevel_tui.plan.running import capacity
from bevel_tui.plan.running.running import Running
from bevel_tui.platforms.common.volumes import get_size, list_claims
from bevel_tui.records.objects import JsonView, KubeObject, Pod, PodSpec, Workload
from bevel_tui.records.pods import RESOURCE_FIELDS, PodSettings
from bevel_tui.records.problem import Problem
from bevel_tui.records.text.quantities import number, quantity

_ARCHITECTURE = "kubernetes.io/arch"
#: parts of the names of images that exist only for amd64, also in a mirror
_AMD64_IMAGES = ("hyperledger/bevel-", "hyperledger-labs/")
_CODES = {"cpu": "POD-SCHED-CPU", "memory": "POD-SCHED-MEM"}
_ENDED = ("Succeeded", "Failed")
#: taints that a controller removes by itself, when a node is ready or its maintenance has ended
_PASSING_TAINT = re.compile(
    r"^node\.(cloudprovider\.)?kubernetes\.io/|not-?ready$|uninitialized$|^ToBeDeleted|^karpenter\.sh/"
)


def judge_new_releases(running: Running, network: Network, releases: Sequence[PlannedRelease]) -> list[Obstacle]:
    """Return the obstacles for the new ones among the releases of one cluster. Empty if the user may not list nodes."""
    new_releases = [release for release in releases if release.is_new]
    if not new_releases:
        return []
    first = new_releases[0].step
    cluster = network.cluster(first.cluster)
    nodes = _list_nodes(running, first.cluster)
    if not nodes:
        return []
    workloads = _list_workloads(new_releases)
    problems = [*_check_architecture(nodes, workloads), *_check_small_volumes(network, cluster, workloads)]
    # the placeholders of the gateways' charts do not show their tolerations
    own_workloads = _list_workloads(release for release in new_releases if release.step.origin != "gateways")
    taints = find_blocking_taints(nodes, own_workloads)
    if taints:
        if not capacity.creates_nodes_for_pods(nodes):
            problems.append(_describe_taints(taints, can_grow=capacity.can_grow(running, cluster.name)))
    elif resource := find_lacking_resource(nodes, workloads):
        can_grow = capacity.can_grow(running, cluster.name)
        problems.append(_describe_lack(network, cluster, nodes, resource, can_grow=can_grow))
    return [Obstacle(cluster.name, first.id, problem) for problem in problems]


def _list_workloads(releases: Iterable[PlannedRelease]) -> list[Workload]:
    return [obj for release in releases for obj in release.objects if obj.kind in WORKLOADS]


def _list_placed_pods(running: Running, cluster: str) -> list[Pod]:
    pods = map(Pod, running.list_if_allowed(cluster, "v1", "Pod"))
    return [pod for pod in pods if pod.pod_spec.node_name and pod.phase not in _ENDED]


def _list_nodes(running: Running, cluster: str) -> list[KubeObject]:
    return [KubeObject(node) for node in running.list_if_allowed(cluster, "v1", "Node")]


def _describe_taints(taints: Sequence[str], *, can_grow: bool) -> Problem:
    cause = f"the new pods tolerate none of the nodes that they may use, which have the taints {', '.join(taints)}"
    remedy = "Add nodes without these taints, or set `pods.tolerations` in the preset."
    return make_problem("POD-SCHED-TAINT", cause, remedy, is_certain=not can_grow)


def judge_free_room(running: Running, releases: Sequence[PlannedRelease]) -> list[Obstacle]:
    """Warn if the new and the growing pods of one cluster do not fit beside those that run. Empty without the rights."""
    if not releases:
        return []
    cluster = releases[0].step.cluster
    nodes = _list_nodes(running, cluster)
    if not nodes or capacity.can_grow(running, cluster):
        return []
    placed = _list_placed_pods(running, cluster)
    growing = [release for release in releases if _needs_more_room(release, placed)]
    replaced = select_replaced_pods(growing, placed)
    staying = [pod for pod in placed if pod not in replaced]
    resource = find_lacking_resource(nodes, _list_workloads(growing), staying) if placed else None
    if resource is None:
        return []
    cause = (
        f"the pods that already run leave too little {resource} for those of this deployment, which would stay Pending"
    )
    remedy = "Add nodes, remove other pods, or request less in `pods.resources`."
    return [Obstacle(cluster, growing[0].step.id, make_problem(_CODES[resource], cause, remedy, is_certain=False))]


def _needs_more_room(release: PlannedRelease, placed: Sequence[Pod]) -> bool:
    planned = sum((usage for usage, _ in _list_lasting_pods(release.objects)), Usage())
    present = sum((measure_pod(pod.pod_spec) for pod in select_replaced_pods([release], placed)), Usage())
    return any(planned[f"requests.{name}"] > present[f"requests.{name}"] for name in _CODES)


def _list_lasting_pods(workloads: Sequence[Workload]) -> list[tuple[Usage, PodSpec]]:
    pods = []
    for workload in workloads:
        if workload.kind in ("StatefulSet", "Deployment"):
            pods += [(measure_pod(workload.pod_spec), workload.pod_spec)] * workload.replicas
    return pods


def find_blocking_taints(nodes: Sequence[KubeObject], workloads: Sequence[Workload]) -> list[str]:
    """Return the taints that keep a pod from every node that its selector allows. Empty if each pod has a node."""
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
        if effect == "PreferNoSchedule" or _PASSING_TAINT.search(key):
            continue
        if not any(_is_tolerated(taint, toleration) for toleration in pod.parts("tolerations")):
            untolerated.append(f"{key}={value}:{effect}" if value else f"{key}:{effect}")
    return untolerated


def _is_tolerated(taint: JsonView, toleration: JsonView) -> bool:
    has_value = toleration.text("operator") == "Exists" or toleration.text("value") == taint.text("value")
    return has_value and all(toleration.text(part) in ("", taint.text(part)) for part in ("key", "effect"))


def _measure_free_room(nodes: Sequence[KubeObject], placed: Sequence[Pod]) -> list[dict[str, float]]:
    """What each node has left of each resource, in thousandths. A node that does not tell has no limit."""
    used: defaultdict[str, Usage] = defaultdict(Usage)
    for pod in placed:
        used[pod.pod_spec.node_name] += measure_pod(pod.pod_spec)
    rooms = []
    for node in nodes:
        offer = node.status.mapping("allocatable")
        usage = used[node.name]
        rooms.append(
            {name: 1000 * (number(offer.get(name)) or math.inf) - usage[f"requests.{name}"] for name in _CODES}
        )
    return rooms


def find_lacking_resource(
    nodes: Sequence[KubeObject], workloads: Sequence[Workload], placed: Sequence[Pod] = ()
) -> str | None:
    """Return ``cpu`` or ``memory`` if the lasting pods do not fit beside the `placed` ones. The largest is placed first."""
    rooms = _measure_free_room(nodes, placed)
    pods = _list_lasting_pods(workloads)
    for usage, spec in sorted(pods, key=lambda pod: (pod[0]["requests.memory"], pod[0]["requests.cpu"]), reverse=True):
        cpu = usage["requests.cpu"]
        memory = usage["requests.memory"]
        tolerated = [room for node, room in zip(nodes, rooms, strict=True) if not _list_untolerated(node, spec)]
        with_memory = [room for room in tolerated or rooms if room["memory"] >= memory]
        if not with_memory:
            return "memory"
        room = next((room for room in with_memory if room["cpu"] >= cpu), None)
        if room is None:
            return "cpu"
        room["cpu"] -= cpu
        room["memory"] -= memory
    return None


def _describe_lack(
    network: Network, cluster: Cluster, nodes: Sequence[KubeObject], resource: str, *, can_grow: bool
) -> Problem:
    largest = max((node.status.text("allocatable", resource) or "0" for node in nodes), key=quantity)
    tainted = len([node for node in nodes if _list_untolerated(node, PodSpec())])
    cause = (
        f"the new pods request more {resource} than the cluster's nodes have (number of nodes: {len(nodes)}"
        f"{f', of which {tainted} have taints' if tainted else ''}; the largest has {largest})"
    )
    is_sized = any(
        place.size or place.model_fields_set & {*RESOURCE_FIELDS.values()} for place in _list_places(network, cluster)
    )
    if is_sized or not has_restricted_pods(network):
        remedy = "Add nodes, or request less in `pods.resources`."
        is_certain = False
    elif can_grow:
        remedy = "The cluster's autoscaler must be allowed to add nodes."
        is_certain = False
    else:
        remedy = (
            "Add nodes, or set `pods.size: small` in the preset. If nodes will be added, set `pods.size: production`."
        )
        is_certain = True
    return make_problem(_CODES[resource], cause, remedy, is_certain=is_certain)


def _list_places(network: Network, cluster: Cluster) -> list[PodSettings]:
    return [place for pods in (network.pods, cluster.pods) for place in (pods, *pods.roles.values())]


def _check_small_volumes(network: Network, cluster: Cluster, workloads: Sequence[Workload]) -> Iterator[Problem]:
    """A cluster gets the small size for a lack of cores, which says nothing about its disks."""
    if cluster.provider == "kind":  # its volumes are folders without a limit
        return
    if cluster.pods.size != "small" or any(place.volume for place in _list_places(network, cluster)):
        return
    sizes = [get_size(claim) for workload in workloads for claim in list_claims(workload)]
    if sizes:
        cause = (
            f"the largest volume has {max(sizes, key=quantity)}, which is only enough for a trial: cluster {cluster.name} "
            "has the small size, which is the default if a cluster's only node lacks room"
        )
        yield make_problem(
            "PVC-FULL", cause, "For more, set `pods.volume` and `pods.database_volume` in the preset.", is_certain=False
        )


def _check_architecture(nodes: Sequence[KubeObject], workloads: Sequence[Workload]) -> Iterator[Problem]:
    """Nodes may emulate amd64, as those of Docker Desktop do."""
    architectures = {node.labels.get(_ARCHITECTURE, "amd64") for node in nodes}
    unpinned = [workload for workload in workloads if workload.pod_spec.node_selector.get(_ARCHITECTURE) != "amd64"]
    images = {container.image for workload in unpinned for container in workload.pod_spec.all_containers}
    unfit = sorted(image for image in images if any(part in image for part in _AMD64_IMAGES))
    if unfit and (others := sorted(architectures - {"amd64"})):
        cause = f"the cluster has {' and '.join(others)} nodes, which need emulation for {', '.join(unfit)}"
        remedy = "Add amd64 nodes, or replace these images in `pods.images`."
        if "amd64" in architectures:
            remedy = f"Set `pods.node_selector: {{{_ARCHITECTURE}: amd64}}` in the preset."
        yield make_problem("POD-IMG-ARCH", cause, remedy, is_certain=False)
