"""New releases against the Kubernetes nodes of their cluster: room, architecture, and what the provider means for domains.

Nothing here concerns a release that runs. The room is that of empty nodes without taints, so the sum can only be too
favourable. An autoscaler can add room that no node shows yet; then, and if the preset states sizes, a lack is a warning.
"""

from __future__ import annotations

import re
from collections.abc import Iterator, Sequence
from contextlib import suppress

from bevel_tui.clusters.connected_cluster import Access
from bevel_tui.deploy.admission.obstacle import Obstacle
from bevel_tui.deploy.admission.planned_workloads import WORKLOADS, PlannedRelease, list_containers
from bevel_tui.deploy.admission.quotas import Usage, measure_pod
from bevel_tui.kube.client import ApiError
from bevel_tui.network.model import Cluster, Network
from bevel_tui.plan.pod_settings import has_restricted_pods
from bevel_tui.platforms.common.volumes import get_size, list_claims
from bevel_tui.records import address_names
from bevel_tui.records.objects import Object, get_labels, get_pod_spec, get_spec, get_status
from bevel_tui.records.pods import RESOURCE_FIELDS, PodSettings
from bevel_tui.records.quantities import number, quantity
from bevel_tui.records.steps import ObjectRef
from bevel_tui.survey.providers import detect_provider

_ARCHITECTURE = "kubernetes.io/arch"
#: parts of the names of images that exist only for amd64, also in a mirror
_AMD64_IMAGES = ("hyperledger/bevel-", "hyperledger-labs/")
#: names that public DNS cannot have, or that belong to nobody (RFC 2606)
_RESERVED_DOMAIN = re.compile(r"(^|\.)(test|example|invalid|localhost|example\.(com|net|org))$")
_CLOUDS = ("EKS", "AKS", "GKE", "DOKS")
#: the cluster autoscaler writes the ConfigMap; Karpenter and Auto Mode of EKS label their nodes
_AUTOSCALER_STATUS = ObjectRef("v1", "ConfigMap", "cluster-autoscaler-status", "kube-system")
_KARPENTER = "karpenter.sh/nodepool"
_CODES = {"cpu": "POD-SCHED-CPU", "memory": "POD-SCHED-MEM"}

#: a problem without its place: code, cause, remedy, and whether it is certain
Problem = tuple[str, str, str, bool]


async def check_first_run(access: Access, network: Network, releases: Sequence[PlannedRelease]) -> list[Obstacle]:
    """Return the obstacles for the new releases among `releases`. Empty if the user may not list nodes. Raises ApiError."""
    new_releases = [release for release in releases if release.is_new]
    try:
        nodes = await access.client.list("v1", "Node") if new_releases else []
    except ApiError as error:
        if error.status != 403:
            raise
        return []
    if not nodes:
        return []
    cluster = network.cluster(access.name)
    workloads = [obj for release in new_releases for obj in release.objects if obj["kind"] in WORKLOADS]
    problems = [
        *_check_architecture(nodes, workloads),
        *_check_domain(network, cluster, nodes),
        *_check_small_volumes(network, cluster, workloads),
    ]
    if resource := find_lacking_resource(nodes, workloads):
        problems.append(_describe_lack(network, cluster, nodes, resource, await _has_autoscaler(access, nodes)))
    return [Obstacle(problem[0], access.name, new_releases[0].step.id, *problem[1:]) for problem in problems]


def find_lacking_resource(nodes: Sequence[Object], workloads: Sequence[Object]) -> str | None:
    """Return ``cpu`` or ``memory`` if the lasting pods do not fit on the nodes. The largest pod is placed first."""
    offers = [get_status(node).get("allocatable") or {} for node in nodes]
    rooms = [{name: 1000 * (number(offer.get(name)) or float("inf")) for name in _CODES} for offer in offers]
    pods: list[Usage] = []
    for workload in workloads:
        if workload["kind"] in ("StatefulSet", "Deployment"):
            pods += [measure_pod(get_pod_spec(workload))] * int(get_spec(workload).get("replicas", 1))
    for pod in sorted(pods, key=lambda pod: (pod["requests.memory"], pod["requests.cpu"]), reverse=True):
        needs = {name: pod[f"requests.{name}"] for name in _CODES}
        room = next((room for room in rooms if all(room[name] >= needs[name] for name in needs)), None)
        if room is None:
            return "memory" if all(room["memory"] < needs["memory"] for room in rooms) else "cpu"
        for name, amount in needs.items():
            room[name] -= amount
    return None


async def _has_autoscaler(access: Access, nodes: Sequence[Object]) -> bool:
    """Whether nodes may be added. That is assumed for a user who may not look."""
    with suppress(ApiError):
        has_status = await access.client.get(_AUTOSCALER_STATUS) is not None
        return has_status or any(_KARPENTER in get_labels(node) for node in nodes)
    return True


def _describe_lack(
    network: Network, cluster: Cluster, nodes: Sequence[Object], resource: str, can_grow: bool
) -> Problem:
    largest = max((str((get_status(node).get("allocatable") or {}).get(resource, 0)) for node in nodes), key=quantity)
    cause = (
        f"the new pods request more {resource} than the cluster's nodes have (number of nodes: {len(nodes)}; "
        f"the largest has {largest})"
    )
    is_sized = any(
        place.size or place.model_fields_set & {*RESOURCE_FIELDS.values()} for place in _list_places(network, cluster)
    )
    if is_sized or not has_restricted_pods(network):
        return _CODES[resource], cause, "Add nodes, or request less in `pods.resources`.", False
    remedy = "Add nodes, or set `pods.size: small` in the preset. If nodes will be added, set `pods.size: production`."
    return _CODES[resource], cause, remedy, not can_grow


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
        yield "PVC-FULL", cause, "For more, set `pods.volume` and `pods.database_volume` in the preset.", False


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
        yield "POD-IMG-ARCH", cause, remedy, False


def _check_domain(network: Network, cluster: Cluster, nodes: Sequence[Object]) -> Iterator[Problem]:
    if network.gateway.type == "none" or cluster.domain is None:
        return
    version = str((get_status(nodes[0]).get("nodeInfo") or {}).get("kubeletVersion", ""))
    provider = detect_provider(version, "", nodes, ())
    own_domain = (
        f"Use a domain of your own: --domain {cluster.name}={cluster.name}.YOUR-DOMAIN, or `clusters[].domain`."
    )
    if address_names.is_placeholder(cluster.domain):
        if provider == "EKS" and cluster.existing_gateway is None:
            cause = "the domain `auto` needs an IP address, but the load balancers of EKS only have host names"
            yield "DNS-ZONE", cause, own_domain, True
    elif provider in _CLOUDS and _RESERVED_DOMAIN.search(cluster.domain) and network.dns_mode(cluster) != "skip":
        cause = f"{cluster.domain} cannot be in public DNS, and the ledger keeps its host names for ever"
        yield "DNS-ZONE", cause, own_domain if provider == "EKS" else f"{own_domain} Without one: --domain auto.", False
