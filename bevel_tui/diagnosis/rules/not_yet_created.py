"""Missing objects that may still be created. Waiting for them is not a problem while a deployment is running.

A deployment holds a Lease in every cluster that it changes. While a Lease is held, all objects in its network's plan
may still be created. Without a Lease, this applies only to the results of running Jobs.
"""

from __future__ import annotations

from bevel_tui.diagnosis.finding import Pending
from bevel_tui.diagnosis.object_fields import age, split_key
from bevel_tui.diagnosis.relations.network_presence import (
    at_work,
    has_inventory,
    is_installed,
    list_observed_steps,
    list_rendered,
    shows_releases,
)
from bevel_tui.records.network_record import CREATED, HOME, founding_name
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
    labels = {label for record in records if record for label in record.labels}
    return frozenset(label.removeprefix(CREATED) for label in labels if label.startswith(CREATED))


def is_gone(snapshot: Snapshot, network: NetworkFacts, organization: str) -> bool:
    """Whether an organization has neither releases nor keys. False if this cannot be read."""
    steps = [
        step
        for step in network.steps
        # other steps, such as a handoff, may lie in a cluster in which the organization's namespace is not read
        if step.organization == organization and step.managed and (step.release or step.kind == "keys")
    ]
    return any(step.release for step in steps) and all(_has_left_nothing(snapshot, step) for step in steps)


def _has_left_nothing(snapshot: Snapshot, step: SnapshotStep) -> bool:
    cluster = snapshot.cluster(step.cluster)
    if cluster is None or not shows_releases(cluster) or not cluster.covers(step.namespace):
        return False
    keys = step.renders if step.kind == "keys" else step.produces
    has_secret = any(cluster.find(*split_key(key)) for key in keys if key.startswith("Secret/"))
    return not has_secret and not is_installed(cluster, step)


def find_pending_objects(snapshot: Snapshot, cluster: ClusterSnapshot) -> Pending:
    """The planned objects that this cluster lacks and that may still be created."""
    refs = set()
    for network, home, step in list_observed_steps(snapshot):
        if home.cluster == cluster.cluster and (at_work(snapshot, network.name) or _may_be_written(cluster, step)):
            for kind, namespace, name in map(split_key, (*step.renders, *step.produces)):
                if not cluster.knows(kind) or cluster.find(kind, namespace, name) is None:
                    refs.add(ObjectRef("", kind, name, namespace or None))
    return frozenset(refs)


def _may_be_written(cluster: ClusterSnapshot, step: SnapshotStep) -> bool:
    """Whether a Job of the step is still running or has just ended, so that it may create the object."""
    jobs = (job for job in list_rendered(cluster, step, "Job") if not job.condition("Failed").is_true)
    return any(age(cluster, job.condition("Complete").changed_at) < _LAG for job in jobs)
