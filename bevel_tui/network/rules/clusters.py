"""Validation rules for clusters, which must be distinct, be in use, and have a provisioner for their volumes."""

from __future__ import annotations

from collections.abc import Iterator

from bevel_tui.network.model import Network
from bevel_tui.platforms.registry import PLATFORMS, platform
from bevel_tui.records.preset_problem import PresetProblem, error, warning


def check_unique_clusters(network: Network) -> Iterator[PresetProblem]:
    """Refuse clusters that share a name or a context, which would give one cluster two inventories and two gateways."""
    earlier_names: set[str] = set()
    by_key: dict[tuple[str, str], str] = {}
    foreign_names = _list_foreign_clusters(network)
    for i, cluster in enumerate(network.clusters):
        if cluster.name in earlier_names:
            yield error(
                "cluster-duplicate", ("clusters", i, "name"), f"two clusters are named {cluster.name}; rename one"
            )
        earlier_names.add(cluster.name)
        if not cluster.context or cluster.name in foreign_names:
            continue
        key = (cluster.kubeconfig or "", cluster.context)
        if key in by_key:
            yield error(
                "cluster-same",
                ("clusters", i, "context"),
                f"{by_key[key]} and {cluster.name} have the same context `{cluster.context}`, so they are the same "
                f"cluster; list it once, and use it for both organizations",
            )
        by_key.setdefault(key, cluster.name)


def _list_foreign_clusters(network: Network) -> set[str]:
    """Return the clusters of a consortium whose contexts may be from other operators' kubeconfigs."""
    if network.consortium is None:
        return set()
    is_selected = not all(organization.managed for organization in network.organizations)
    own_names = {one.cluster for one in network.organizations if one.managed and is_selected}
    return {cluster.name for cluster in network.clusters} - own_names


def check_used_clusters(network: Network) -> Iterator[PresetProblem]:
    """Warn about a cluster without an organization, because bevel-tui installs nothing there."""
    used_clusters = {o.cluster for o in network.organizations}
    for i, cluster in enumerate(network.clusters):
        if cluster.name not in used_clusters:
            yield warning(
                "cluster-unused",
                ("clusters", i, "name"),
                f"no organization runs in cluster {cluster.name}, so bevel-tui installs nothing there",
            )


def check_storage(network: Network) -> Iterator[PresetProblem]:
    """Refuse storage parameters without a provisioner, because an existing StorageClass would be used instead."""
    for i, cluster in enumerate(network.clusters):
        if cluster.storage.parameters and not cluster.storage.provisioner:
            if cluster.storage.class_name:
                consequence = "with `class`, that StorageClass's parameters apply"
            else:
                consequence = "without one, the cluster's default StorageClass is used"
            text = f"parameters need a `provisioner`; {consequence}"
            yield error("storage-parameters", ("clusters", i, "storage", "parameters"), text)


def check_addresses(network: Network) -> Iterator[PresetProblem]:
    """Warn if `public_ip` is set on a platform whose nodes do not connect by IP address."""
    if platform(network.platform.type).nodes_by_address:
        return
    for i, cluster in enumerate(network.clusters):
        if cluster.public_ip is not None:
            users = ", ".join(record.title for record in PLATFORMS.values() if record.nodes_by_address)
            message = f"only {users} uses `public_ip`; if the gateway is behind NAT or your own load balancer, set `gateway_address` instead"
            yield warning("public-ip-unused", ("clusters", i, "public_ip"), message)


#: Kubernetes' limit on the total size of an object's annotations, in bytes
MAX_ANNOTATION_BYTES = 256 * 1024


def check_annotations(network: Network) -> Iterator[PresetProblem]:
    """Refuse gateway annotations that exceed Kubernetes' size limit. [apimachinery: TotalAnnotationSizeLimitB]"""
    for i, cluster in enumerate(network.clusters):
        size = sum(len(key.encode()) + len(text.encode()) for key, text in cluster.gateway_annotations.items())
        if size > MAX_ANNOTATION_BYTES:
            yield error(
                "annotations-long",
                ("clusters", i, "gateway_annotations"),
                f"the annotations total {size} bytes; Kubernetes accepts at most {MAX_ANNOTATION_BYTES} per object",
            )


RULES = (check_unique_clusters, check_used_clusters, check_storage, check_addresses, check_annotations)
