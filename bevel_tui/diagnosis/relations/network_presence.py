"""Whether a network is deployed, stopped, or being changed by a run."""

from __future__ import annotations

from collections.abc import Container

from bevel_tui.diagnosis.relations.awaited_controllers import PROGRAMS
from bevel_tui.records.network_record import HOME, founding_name, inventory_name
from bevel_tui.records.objects import get_metadata, get_spec, parse_time
from bevel_tui.records.snapshot import ClusterSnapshot, NetworkFacts, Snapshot, SnapshotStep

#: seconds after its last renewal for which a Lease is valid (clusters/state/lease.py)
_LEASE = 60.0


def at_work(snapshot: Snapshot, network: str) -> bool:
    """Whether a run holds the network's Lease in any cluster."""
    for cluster in snapshot.clusters:
        for lease in cluster.of("Lease"):
            spec = get_spec(lease)
            if get_metadata(lease).get("name") != f"bevel-tui-{network}" or not spec.get("holderIdentity"):
                continue
            renewed = parse_time(spec.get("renewTime"))
            if renewed is not None and cluster.now - renewed < _LEASE:
                return True
    return False


def has_releases(snapshot: Snapshot, network: NetworkFacts) -> bool:
    """Whether Helm has installed releases of a network. Also True if the releases cannot be read. A gateway of
    another network does not count."""
    clusters = {cluster.cluster: cluster for cluster in snapshot.clusters}
    homes = {step.cluster for step in network.steps if step.release and step.managed}
    planned = {(step.cluster, step.namespace, step.release) for step in network.steps}
    for name in homes:
        cluster = clusters.get(name)
        if cluster is None or cluster.access.state != "ok" or not cluster.knows("Secret"):
            return True
        for release in cluster.releases:
            may_belong = release.network in {None, network.name}
            if may_belong and (name, release.namespace, release.name) in planned:
                return True
    return not homes


def is_installed(cluster: ClusterSnapshot, step: SnapshotStep) -> bool:
    """Whether Helm has a record of the step's release."""
    return any((release.namespace, release.name) == (step.namespace, step.release) for release in cluster.releases)


def has_inventory(snapshot: Snapshot, network: str) -> bool:
    """Whether a cluster has the inventory of a network. It exists from the first change until `destroy`."""
    return any(cluster.find("ConfigMap", HOME, inventory_name(network)) is not None for cluster in snapshot.clusters)


def is_stopped(snapshot: Snapshot, network: NetworkFacts) -> bool:
    """Whether a network was removed with its data kept: only its founding record is left. Its gateway may have stayed."""
    record = founding_name(network.name)
    has_founding = any(cluster.find("ConfigMap", HOME, record) is not None for cluster in snapshot.clusters)
    if not has_founding or has_inventory(snapshot, network.name) or at_work(snapshot, network.name):
        return False
    planned = {(step.cluster, step.namespace, step.release) for step in network.steps if step.organization}
    return not _has_workloads(snapshot, network, PROGRAMS) and not any(
        release.network in {None, network.name} and (cluster.cluster, release.namespace, release.name) in planned
        for cluster in snapshot.clusters
        for release in cluster.releases
    )


def may_be_deployed(snapshot: Snapshot, network: NetworkFacts) -> bool:
    """Whether any part of a network is deployed, or should be. A network that was never deployed, or is stopped, does not
    answer, and this is not a problem."""
    if is_stopped(snapshot, network):
        return False
    return (
        has_releases(snapshot, network)
        or has_inventory(snapshot, network.name)
        or _has_workloads(snapshot, network, {"Job", *PROGRAMS})
    )


def _has_workloads(snapshot: Snapshot, network: NetworkFacts, kinds: Container[str]) -> bool:
    """Whether workloads of an organization exist. Argo CD installs them without Helm's releases."""
    clusters = {cluster.cluster: cluster for cluster in snapshot.clusters}
    return any(
        step.organization
        and step.cluster in clusters
        and clusters[step.cluster].find(kind, object_namespace or None, object_name) is not None
        for step in network.steps
        for kind, object_namespace, object_name in (key.split("/", 2) for key in step.renders)
        if kind in kinds
    )
