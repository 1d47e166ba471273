"""Missing objects that may still be created. Waiting for them is not a problem while a deployment is running.

A deployment holds a Lease in every cluster that it changes. While a Lease is held, all objects in its network's plan
may still be created. Without a Lease, this applies only to the results of running Jobs.
"""

from __future__ import annotations

from bevel_tui.diagnosis.finding import Pending
from bevel_tui.diagnosis.object_fields import age
from bevel_tui.diagnosis.relations.network_presence import at_work, has_inventory
from bevel_tui.records.network_record import CREATED, HOME, founding_name
from bevel_tui.records.objects import find_condition
from bevel_tui.records.snapshot import ClusterSnapshot, NetworkFacts, Snapshot, SnapshotStep
from bevel_tui.records.steps import ObjectRef

#: seconds after the end of a Job in which its results may not have been observed yet
_LAG = 15.0


def lost_organizations(snapshot: Snapshot, network: NetworkFacts) -> frozenset[str]:
    """The organizations that had keys according to the network's records, and have neither releases nor keys now."""
    if not has_inventory(snapshot, network.name):
        return frozenset()
    return frozenset(name for name in with_keys(snapshot, network.name) if is_gone(snapshot, network, name))


def with_keys(snapshot: Snapshot, network: str) -> frozenset[str]:
    """The organizations that have, or had, keys according to the network's records."""
    records = [cluster.find("ConfigMap", HOME, founding_name(network)) for cluster in snapshot.clusters]
    labels = {label for record in records if record for label in record["metadata"].get("labels") or ()}
    return frozenset(label.removeprefix(CREATED) for label in labels if label.startswith(CREATED))


def is_gone(snapshot: Snapshot, network: NetworkFacts, organization: str) -> bool:
    """Whether an organization has neither releases nor keys. False if this cannot be read."""
    clusters = {cluster.cluster: cluster for cluster in snapshot.clusters}
    organization_steps = [
        step
        for step in network.steps
        # other steps, such as a handoff, may lie in a cluster in which the organization's namespace is not read
        if step.organization == organization and step.managed and (step.release or step.kind == "keys")
    ]
    for step in organization_steps:
        cluster = clusters.get(step.cluster)
        if cluster is None or cluster.access.state != "ok":
            return False
        if not cluster.knows("Secret") or not cluster.covers(step.namespace):
            return False
        if any((release.namespace, release.name) == (step.namespace, step.release) for release in cluster.releases):
            return False
        keys = step.renders if step.kind == "keys" else step.produces if step.release else ()
        secrets = [key.split("/", 2) for key in keys if key.startswith("Secret/")]
        if any(
            cluster.find(kind, secret_namespace, secret_name) is not None
            for kind, secret_namespace, secret_name in secrets
        ):
            return False
    return any(step.release for step in organization_steps)


def find_pending_objects(snapshot: Snapshot, cluster: ClusterSnapshot) -> Pending:
    """The planned objects that this cluster lacks and that may still be created."""
    refs = []
    for network in snapshot.networks:
        working = at_work(snapshot, network.name)
        key = ("planned", id(network))
        if key not in snapshot.memo:
            snapshot.memo[key] = _by_cluster(network)
        for step, kind, namespace, name in snapshot.memo[key].get(cluster.cluster, ()):
            if cluster.knows(kind) and cluster.find(kind, namespace, name) is not None:
                continue
            if working or _may_be_written(cluster, step):
                refs.append(ObjectRef("", kind, name, namespace))
    return frozenset(refs)


def _by_cluster(network: NetworkFacts) -> dict[str, list[tuple[SnapshotStep, str, str | None, str]]]:
    objects_by_cluster: dict[str, list[tuple[SnapshotStep, str, str | None, str]]] = {}
    for step in network.steps:
        for key in (*step.renders, *step.produces):
            kind, namespace, name = key.split("/", 2)
            objects_by_cluster.setdefault(step.cluster, []).append((step, kind, namespace or None, name))
    return objects_by_cluster


def _may_be_written(cluster: ClusterSnapshot, step: SnapshotStep) -> bool:
    """Whether a Job of the step is still running or has just ended, so that it may create the object."""
    for key in step.renders:
        kind, namespace, name = key.split("/", 2)
        obj = cluster.find(kind, namespace or None, name)
        if obj is None:
            continue
        if kind == "Job":
            failed = find_condition(obj, "Failed")
            complete = find_condition(obj, "Complete")
            if failed is not None and failed.get("status") == "True":
                continue
            if complete is None or age(cluster, complete.get("lastTransitionTime")) < _LAG:
                return True
    return False
