"""Identify missing objects that may still be created, so that waiting for them is not reported as a problem.

A deployment holds a Lease in every cluster that it changes. While the Lease is held, any object in the network's plan
may still be created. Without a Lease, only the results of running Jobs can still appear.
"""

from __future__ import annotations

from bevel_tui.diagnosis.finding import Pending
from bevel_tui.diagnosis.object_fields import age, split_key
from bevel_tui.diagnosis.relations.network_presence import (
    is_run_active,
    list_observed_steps,
    list_rendered,
)
from bevel_tui.records.snapshot import ClusterSnapshot, Snapshot, SnapshotStep
from bevel_tui.records.steps import ObjectRef

#: how long after a Job completes its results may still be absent from the snapshot
_RESULT_GRACE_SECONDS = 15.0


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
