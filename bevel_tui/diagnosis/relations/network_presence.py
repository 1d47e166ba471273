"""Determine whether a network is deployed, stopped, or being changed by a run, and which of its parts are gone."""

from __future__ import annotations

from collections.abc import Container, Iterable, Iterator
from itertools import product

from bevel_tui.diagnosis.indexes import cache_in_snapshot
from bevel_tui.diagnosis.object_fields import split_key
from bevel_tui.diagnosis.relations.awaited_controllers import PROGRAMS
from bevel_tui.records.network_record import CREATED, HOME, UNFINISHED, founding_name, inventory_name
from bevel_tui.records.objects import Workload, WorkloadKind
from bevel_tui.records.snapshot import ClusterSnapshot, NetworkFacts, ReleaseState, Snapshot, SnapshotStep

#: seconds for which a Lease stays valid after its last renewal (clusters/state/lease.py)
_LEASE_SECONDS = 60.0


@cache_in_snapshot
def is_run_active(snapshot: Snapshot, network: str) -> bool:
    """Return whether a run holds the network's Lease in any cluster."""
    for cluster in snapshot.clusters:
        for lease in cluster.of("Lease"):
            spec = lease.spec
            if lease.name != f"bevel-tui-{network}" or not spec.flag("holderIdentity"):
                continue
            renewed = spec.time("renewTime")
            if renewed is not None and cluster.now - renewed < _LEASE_SECONDS:
                return True
    return False


def has_releases(snapshot: Snapshot, network: NetworkFacts) -> bool:
    """Return whether Helm has installed any of a network's releases, or True if the releases cannot be read.

    A gateway that belongs to another network does not count.
    """
    cluster_names = {step.cluster for step in network.steps if step.release and step.managed}
    for cluster in map(snapshot.cluster, cluster_names):
        if cluster is None or not shows_releases(cluster) or _has_release(cluster, network.name, network.steps):
            return True
    return not cluster_names


def shows_releases(cluster: ClusterSnapshot) -> bool:
    """Return whether a cluster's releases could be read, which requires access to Helm's Secrets."""
    return cluster.access.state == "ok" and cluster.knows("Secret")


def _has_release(cluster: ClusterSnapshot, network: str, steps: Iterable[SnapshotStep]) -> bool:
    planned = {(step.namespace, step.release) for step in steps if step.cluster == cluster.cluster}
    releases = (release for release in cluster.releases if release.network in {None, network})
    return any((release.namespace, release.name) in planned for release in releases)


def is_installed(cluster: ClusterSnapshot, step: SnapshotStep) -> bool:
    """Return whether Helm has a record of the step's release."""
    return any((release.namespace, release.name) == (step.namespace, step.release) for release in cluster.releases)


def has_claims(cluster: ClusterSnapshot, step: SnapshotStep) -> bool:
    """Return whether one of a release's StatefulSets has left claims behind, which shows that its node has run before."""
    endings = tuple(f"-{key.rpartition('/')[2]}-0" for key in step.renders if key.startswith("StatefulSet/"))
    claims = cluster.of("PersistentVolumeClaim")
    return any(claim.namespace == step.namespace and claim.name.endswith(endings) for claim in claims)


def has_kept_volume(snapshot: Snapshot, step: SnapshotStep) -> bool | None:
    """Return whether a node's release has left a claim. None means that it needs none, or that this is unknown."""
    cluster = snapshot.cluster(step.cluster)
    is_node = step.managed and step.organization and any(key.startswith("StatefulSet/") for key in step.renders)
    if not is_node or cluster is None or not cluster.knows("PersistentVolumeClaim"):
        return None
    return has_claims(cluster, step)


def find_deployed(cluster: ClusterSnapshot, step: SnapshotStep) -> ReleaseState | None:
    """Return the step's release if its last operation succeeded, and otherwise None."""
    wanted = (step.namespace, step.release, "deployed")
    return next((one for one in cluster.releases if (one.namespace, one.name, one.status) == wanted), None)


def list_observed_steps(snapshot: Snapshot) -> Iterator[tuple[NetworkFacts, ClusterSnapshot, SnapshotStep]]:
    """Yield (network, cluster, step) for each step whose cluster is in the snapshot."""
    for network, cluster in product(snapshot.networks, snapshot.clusters):
        yield from ((network, cluster, step) for step in network.steps if step.cluster == cluster.cluster)


def list_planned_releases(network: NetworkFacts, cluster: ClusterSnapshot) -> list[SnapshotStep]:
    """Return the steps that install the current operator's releases in a cluster."""
    return [step for step in network.steps if step.release and step.managed and step.cluster == cluster.cluster]


def find_needed(network: NetworkFacts, step_ids: set[str]) -> set[str]:
    """Return all direct and indirect dependencies of the given steps."""
    needs = {step.id: step.needs for step in network.steps}
    needed: set[str] = set()
    waiting = list(step_ids)
    while waiting:
        earlier = set(needs.get(waiting.pop(), ())) - needed
        needed |= earlier
        waiting += earlier
    return needed


def has_inventory(snapshot: Snapshot, network: str) -> bool:
    """Return whether any cluster has a network's inventory, which exists from the first change until `destroy`."""
    return any(cluster.find("ConfigMap", HOME, inventory_name(network)) is not None for cluster in snapshot.clusters)


def is_stopped(snapshot: Snapshot, network: NetworkFacts) -> bool:
    """Return whether a network was removed with its data retained.

    Such a network has no inventory, releases or workloads, except possibly a gateway. It is recognized by its founding
    record, the ConfigMap that holds the ledger's permanent settings.
    """
    record = founding_name(network.name)
    has_founding = any(cluster.find("ConfigMap", HOME, record) is not None for cluster in snapshot.clusters)
    if not has_founding or has_inventory(snapshot, network.name) or is_run_active(snapshot, network.name):
        return False
    steps = [step for step in network.steps if step.organization]
    if any(_has_release(cluster, network.name, steps) for cluster in snapshot.clusters):
        return False
    return not _has_workloads(snapshot, network, PROGRAMS)


def may_be_deployed(snapshot: Snapshot, network: NetworkFacts) -> bool:
    """Return whether any part of a network is deployed, or should be.

    If not, the network was never deployed or is stopped, so it is normal that it does not respond.
    """
    if is_stopped(snapshot, network):
        return False
    is_recorded = has_releases(snapshot, network) or has_inventory(snapshot, network.name)
    return is_recorded or _has_workloads(snapshot, network, {"Job", *PROGRAMS})


def _has_workloads(snapshot: Snapshot, network: NetworkFacts, kinds: Container[str]) -> bool:
    for step in network.steps:
        cluster = snapshot.cluster(step.cluster) if step.organization else None
        if cluster and has_rendered(cluster, step, kinds):
            return True
    return False


def list_rendered(cluster: ClusterSnapshot, step: SnapshotStep, kind: WorkloadKind) -> list[Workload]:
    """Return a step's workloads of one kind, skipping any that do not exist."""
    keys = (split_key(key) for key in step.renders if key.startswith(f"{kind}/"))
    workloads = (cluster.find(kind, namespace, name) for _, namespace, name in keys)
    return [workload for workload in workloads if workload]


def has_rendered(cluster: ClusterSnapshot, step: SnapshotStep, kinds: Container[str] = PROGRAMS) -> bool:
    """Return whether any of a step's workloads exist.

    This also detects releases from Argo CD and Flux, which leave no Helm record in the namespace.
    """
    return any(cluster.find(*key.split("/", 2)) for key in step.renders if key.partition("/")[0] in kinds)


def find_lost_organizations(snapshot: Snapshot, network: NetworkFacts) -> frozenset[str]:
    """Return the organizations that had keys according to the network's records, but now have no releases or keys."""
    if not has_inventory(snapshot, network.name):
        return frozenset()
    return frozenset(
        name for name in find_organizations_with_keys(snapshot, network.name) if is_gone(snapshot, network, name)
    )


def is_fully_applied(snapshot: Snapshot, network: str) -> bool:
    """Return whether a network is running, and its last deployment has made all of its changes."""
    records = (cluster.find("ConfigMap", HOME, inventory_name(network)) for cluster in snapshot.clusters)
    inventories = [record for record in records if record is not None]
    return bool(inventories) and all(UNFINISHED not in inventory.annotations for inventory in inventories)


def list_gone_steps(snapshot: Snapshot, network: NetworkFacts, missing: Container[str]) -> set[str]:
    """Return the IDs of those `missing` nodes that have run before, as opposed to those that have yet to be installed."""
    if not has_inventory(snapshot, network.name) or is_run_active(snapshot, network.name):
        return set()
    is_finished = is_fully_applied(snapshot, network.name)
    lost = find_lost_organizations(snapshot, network)
    gone = set()
    for step in network.steps:
        cluster = snapshot.cluster(step.cluster) if step.id in missing else None
        if cluster and (step.organization in lost or (is_finished and has_claims(cluster, step))):
            gone.add(step.id)
    return gone


def find_organizations_with_keys(snapshot: Snapshot, network: str) -> frozenset[str]:
    """Return the organizations that have or once had keys, according to the network's records."""
    records = [cluster.find("ConfigMap", HOME, founding_name(network)) for cluster in snapshot.clusters]
    labels = {label for record in records if record for label in record.labels}
    return frozenset(label.removeprefix(CREATED) for label in labels if label.startswith(CREATED))


def is_gone(snapshot: Snapshot, network: NetworkFacts, organization: str) -> bool:
    """Return whether an organization has no releases or keys left, or False if they cannot be read."""
    steps = [
        step
        for step in network.steps
        # other steps, such as a handoff, may target a cluster in which the organization's namespace is not read
        if step.organization == organization and step.managed and (step.release or step.kind == "keys")
    ]
    return any(step.release for step in steps) and all(_is_fully_removed(snapshot, step) for step in steps)


def _is_fully_removed(snapshot: Snapshot, step: SnapshotStep) -> bool:
    cluster = snapshot.cluster(step.cluster)
    if cluster is None or not shows_releases(cluster) or not cluster.covers(step.namespace):
        return False
    keys = step.renders if step.kind == "keys" else step.produces
    has_secret = any(cluster.find(*split_key(key)) for key in keys if key.startswith("Secret/"))
    return not has_secret and not is_installed(cluster, step)
