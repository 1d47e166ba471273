"""Identify missing objects that may still be created, so that waiting for them is not reported as a problem.

A deployment holds a Lease in every cluster that it changes. While the Lease is held, any object in the network's plan
may still be created. Without a Lease, only the results of running Jobs can still appear.
"""

from __future__ import annotations

from bevel_tui.diagnosis.finding import Pending
from bevel_tui.diagnosis.object_fields import age, split_key
from bevel_tui.diagnosis.relations.network_presence import (
    has_inventory,
    is_installed,
    is_run_active,
    list_observed_steps,
    list_rendered,
    shows_releases,
)
from bevel_tui.records.network_record import CREATED, HOME, founding_name
from bevel_tui.records.snapshot import ClusterSnapshot, NetworkFacts, Snapshot, SnapshotStep
from bevel_tui.records.steps import ObjectRef

#: how long after a Job completes its results may still be absent from the snapshot
_RESULT_GRACE_SECONDS = 15.0


def find_lost_organizations(snapshot: Snapshot, network: NetworkFacts) -> frozenset[str]:
    """Return the organizations that had keys according to the network's records, but now have no releases or keys."""
    if not has_inventory(snapshot, network.name):
        return frozenset()
    return frozenset(
        name for name in find_organizations_with_keys(snapshot, network.name) if is_gone(snapshot, network, name)
    )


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


def find_pending_objects(snapshot: Snapshot, cluster: ClusterSnapshot) -> Pending:
    """Return the planned objects that are missing from `cluster` but may still be created."""
    refs = set()
    for network, step_cluster, step in list_observed_steps(snapshot):
        if step_cluster.cluster == cluster.cluster and (
            is_run_active(snapshot, network.name) or _has_recently_active_job(cluster, step)
        ):
            for kind, namespace, name in map(split_key, (*step.renders, *step.produces)):
                if not cluster.knows(kind) or cluster.find(kind, namespace, name) is None:
                    refs.add(ObjectRef("", kind, name, namespace or None))
    return frozenset(refs)


def _has_recently_active_job(cluster: ClusterSnapshot, step: SnapshotStep) -> bool:
    """Return whether one of a step's Jobs is still running or has just finished, so that its results may still appear."""
    jobs = (job for job in list_rendered(cluster, step, "Job") if not job.condition("Failed").is_true)
    return any(age(cluster, job.condition("Complete").changed_at) < _RESULT_GRACE_SECONDS for job in jobs)
