"""New releases against the Kubernetes nodes of their cluster: taints, room and architecture.

Pure. Only pods that do not fit on empty nodes are refused, because other pods may end or be evicted. An autoscaler can add
nodes that do not exist yet; then, and if the preset states sizes, a lack is a warning too.
"""

from __future__ import annotations

import math
import re
from collections import defaultdict
from collections.abc import Iterator, Sequence

from bevel_tui.network.model import Cluster, Network
from bevel_tui.operations.deploy.admission.planned_workloads import WORKLOADS, PlannedRelease, list_containers
from bevel_tui.operations.deploy.admission.quotas import Usage, measure_pod, select_replaced_pods
from bevel_tui.plan.decide.obstacle import Obstacle, make_problem
from bevel_tui.plan.pod_settings import has_restricted_pods
from bevel_tui.plan.running import capacity
from bevel_tui.plan.running.running import Running
from bevel_tui.platforms.common.volumes import get_size, list_claims
from bevel_tui.records.objects import Object, get_labels, get_pod_spec, get_spec, get_status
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
    cluster, nodes = network.cluster(first.cluster), running.list_if_allowed(first.cluster, "v1", "Node")
    if not nodes:
        return []
    workloads = [obj for release in new_releases for obj in release.objects if obj["kind"] in WORKLOADS]
    problems = [
        *_check_architecture(nodes, workloads),
        *_check_small_volumes(network, cluster, workloads),
    ]
    # the placeholders of the gateways' charts do not show their tolerations
    own_workloads = [
        obj
        for each in new_releases
        if each.step.origin != "gateways"
        for obj in each.objects
        if obj["kind"] in WORKLOADS
    ]
    if taints := find_blocking_taints(nodes, own_workloads):
        if not capacity.creates_nodes_for_pods(nodes):
            cause = (
                f"the new pods tolerate none of the nodes that they may use, which have the taints {', '.join(taints)}"
            )
            remedy = "Add nodes without these taints, or set `pods.tolerations` in the preset."
            problems.append(
                make_problem("POD-SCHED-TAINT", cause, remedy, is_certain=not capacity.can_grow(running, cluster.name))
            )
    elif resource := find_lacking_resource(nodes, workloads):
        problems.append(
            _describe_lack(network, cluster, nodes, resource, can_grow=capacity.can_grow(running, cluster.name))
        )
    return [Obstacle(cluster.name, first.id, problem) for problem in problems]


def judge_free_room(running: Running, releases: Sequence[PlannedRelease]) -> list[Obstacle]:
    """Warn if the new and the growing pods of one cluster do not fit beside those that run. Empty without the rights."""
    if not releases:
        return []
    cluster = releases[0].step.cluster
    nodes = running.list_if_allowed(cluster, "v1", "Node")
    if not nodes or capacity.can_grow(running, cluster):
        return []
    pods = running.list_if_allowed(cluster, "v1", "Pod")
    placed = [pod for pod in pods if get_spec(pod).get("nodeName") and get_status(pod).get("phase") not in _ENDED]
    growing = [release for release in releases if _needs_more_room(release, placed)]
    replaced = select_replaced_pods(growing, placed)
    workloads = [obj for release in growing for obj in release.objects]
    staying = [pod for pod in placed if pod not in replaced]
    resource = find_lacking_resource(nodes, workloads, staying) if placed else None
    if resource is None:
        return []
    cause = (
        f"the pods that already run leave too little {resource} for those of this deployment, which would stay Pending"
    )
    remedy = "Add nodes, remove other pods, or request less in `pods.resources`."
    return [Obstacle(cluster, growing[0].step.id, make_problem(_CODES[resource], cause, remedy, is_certain=False))]


def _needs_more_room(release: PlannedRelease, placed: Sequence[Object]) -> bool:
    planned = sum((usage for usage, _ in _list_lasting_pods(release.objects)), Usage())
    present = sum((measure_pod(get_spec(pod)) for pod in select_replaced_pods([release], placed)), Usage())
    return any(planned[f"requests.{name}"] > present[f"requests.{name}"] for name in _CODES)


def _list_lasting_pods(workloads: Sequence[Object]) -> list[tuple[Usage, Object]]:
    pods = []
    for workload in workloads:
        if workload["kind"] in ("StatefulSet", "Deployment"):
            spec = get_pod_spec(workload)
            pods += [(measure_pod(spec), spec)] * int(get_spec(workload).get("replicas", 1))
    return pods


def find_blocking_taints(nodes: Sequence[Object], workloads: Sequence[Object]) -> list[str]:
    """Return the taints that keep a pod from every node that its selector allows. Empty if each pod has a node."""
    for pod in map(get_pod_spec, workloads):
        selected = [node for node in nodes if (pod.get("nodeSelector") or {}).items() <= get_labels(node).items()]
        taints_by_node = [_list_untolerated(node, pod) for node in selected]
        if selected and all(taints_by_node):
            return sorted({taint for taints in taints_by_node for taint in taints})
    return []


def _list_untolerated(node: Object, pod: Object) -> list[str]:
    def tolerates(toleration: Object, taint: Object) -> bool:
        has_value = toleration.get("operator") == "Exists" or (toleration.get("value") or "") == (
            taint.get("value") or ""
        )
        return has_value and all(toleration.get(part) in (None, "", taint[part]) for part in ("key", "effect"))

    return [
        f"{taint['key']}{'=' + taint['value'] if taint.get('value') else ''}:{taint['effect']}"
        for taint in get_spec(node).get("taints") or ()
        if taint["effect"] != "PreferNoSchedule" and not _PASSING_TAINT.search(taint["key"])
        if not any(tolerates(toleration, taint) for toleration in pod.get("tolerations") or ())
    ]


def _measure_free_room(nodes: Sequence[Object], placed: Sequence[Object]) -> list[dict[str, float]]:
    """What each node has left of each resource, in thousandths. A node that does not tell has no limit."""
    used: defaultdict[str | None, Usage] = defaultdict(Usage)
    for spec in map(get_spec, placed):
        used[spec["nodeName"]] += measure_pod(spec)
    rooms = []
    for node in nodes:
        offer, usage = get_status(node).get("allocatable", {}), used[node["metadata"].get("name")]
        rooms.append(
            {name: 1000 * (number(offer.get(name)) or math.inf) - usage[f"requests.{name}"] for name in _CODES}
        )
    return rooms


def find_lacking_resource(
    nodes: Sequence[Object], workloads: Sequence[Object], placed: Sequence[Object] = ()
) -> str | None:
    """Return ``cpu`` or ``memory`` if the lasting pods do not fit beside the `placed` ones. The largest is placed first."""
    rooms = _measure_free_room(nodes, placed)
    pods = _list_lasting_pods(workloads)
    for usage, spec in sorted(pods, key=lambda pod: (pod[0]["requests.memory"], pod[0]["requests.cpu"]), reverse=True):
        needs = {name: usage[f"requests.{name}"] for name in _CODES}
        open_rooms = [
            room for node, room in zip(nodes, rooms, strict=True) if not _list_untolerated(node, spec)
        ] or rooms
        room = next((room for room in open_rooms if all(room[name] >= needs[name] for name in needs)), None)
        if room is None:
            return "memory" if all(room["memory"] < needs["memory"] for room in open_rooms) else "cpu"
        for name, amount in needs.items():
            room[name] -= amount
    return None


def _describe_lack(
    network: Network, cluster: Cluster, nodes: Sequence[Object], resource: str, *, can_grow: bool
) -> Problem:
    largest = max((str((get_status(node).get("allocatable") or {}).get(resource, 0)) for node in nodes), key=quantity)
    tainted = sum(bool(_list_untolerated(node, {})) for node in nodes)
    cause = (
        f"the new pods request more {resource} than the cluster's nodes have (number of nodes: {len(nodes)}"
        f"{f', of which {tainted} have taints' if tainted else ''}; the largest has {largest})"
    )
    is_sized = any(
        place.size or place.model_fields_set & {*RESOURCE_FIELDS.values()} for place in _list_places(network, cluster)
    )
    if is_sized or not has_restricted_pods(network):
        return make_problem(
            _CODES[resource], cause, "Add nodes, or request less in `pods.resources`.", is_certain=False
        )
    if can_grow:
        return make_problem(
            _CODES[resource], cause, "The cluster's autoscaler must be allowed to add nodes.", is_certain=False
        )
    remedy = "Add nodes, or set `pods.size: small` in the preset. If nodes will be added, set `pods.size: production`."
    return make_problem(_CODES[resource], cause, remedy)


def _list_places(network: Network, cluster: Cluster) -> list[PodSettings]:
    return [place for pods in (network.pods, cluster.pods) for place in (pods, *pods.roles.values())]


def _check_small_volumes(network: Network, cluster: Cluster, workloads: Sequence[Object]) -> Iterator[Problem]:
    """A cluster gets the small size for a lack of cores, which says nothing about its disks."""
    if cluster.provider == "kind":  # its volumes are folders without a limit
        return
    if cluster.pods.size != "small" or any(place.volume for place in _list_places(network, cluster)):
        return
    if sizes := [get_size(claim) for workload in workloads for claim in list_claims(workload)]:
        cause = (
            f"with the small size, the largest volume has {max(sizes, key=quantity)}, which is only enough for a trial"
        )
        yield make_problem(
            "PVC-FULL", cause, "For more, set `pods.volume` and `pods.database_volume` in the preset.", is_certain=False
        )


def _check_architecture(nodes: Sequence[Object], workloads: Sequence[Object]) -> Iterator[Problem]:
    """Nodes may emulate amd64, as those of Docker Desktop do."""
    architectures = {get_labels(node).get(_ARCHITECTURE, "amd64") for node in nodes}
    pods = [
        pod for pod in map(get_pod_spec, workloads) if (pod.get("nodeSelector") or {}).get(_ARCHITECTURE) != "amd64"
    ]
    images = {str(container.get("image")) for pod in pods for container in list_containers(pod)}
    unfit = sorted(image for image in images if any(part in image for part in _AMD64_IMAGES))
    if unfit and (others := sorted(architectures - {"amd64"})):
        cause = f"the cluster has {' and '.join(others)} nodes, which need emulation for {', '.join(unfit)}"
        remedy = "Add amd64 nodes, or replace these images in `pods.images`."
        if "amd64" in architectures:
            remedy = f"Set `pods.node_selector: {{{_ARCHITECTURE}: amd64}}` in the preset."
        yield make_problem("POD-IMG-ARCH", cause, remedy, is_certain=False)
