"""Start again what had failed before a step began. The user may have corrected the cause in the meantime.

After such a correction, the pod may stay in back-off for minutes, and the controller's last event still reports the old
error. The new attempt would fail at once with the old cause. So `OldFindings` remembers the objects at the start of the
wait; it compares no clocks, because the cluster's may differ. A finding counts again when the objects show a newer
failure, or when the controller must have retried long ago.
"""

from __future__ import annotations

import asyncio
from collections.abc import Hashable, Iterable
from dataclasses import dataclass, field

from bevel_tui.clusters.jobs import recreate_job
from bevel_tui.clusters.kube.client import ApiError
from bevel_tui.diagnosis.object_fields import events_about, reports_back_off
from bevel_tui.operations.deploy.install.outdated_pods import find_stuck_pods, is_backing_off, may_fail_once_more
from bevel_tui.operations.deploy.install.release_objects import ReleaseObjects, find_workload
from bevel_tui.records.errors import BevelError, Code
from bevel_tui.records.findings import Finding
from bevel_tui.records.kubernetes.readiness import judge_readiness
from bevel_tui.records.objects import KubeEvent, Pod, Workload
from bevel_tui.records.snapshot import ClusterSnapshot
from bevel_tui.records.steps import ObjectRef
from bevel_tui.records.text.shell import kubectl

#: seconds within which a watch must report an object that was created again
_SEEN = 30.0
#: seconds after which an unchanged finding counts: kubelet and scheduler retry after 300 s at the latest, a controller
#: after up to 1000 s (client-go, DefaultControllerRateLimiter)
PATIENCE = 1030.0

#: kinds that Kubernetes retries by itself; findings about other kinds always count
_TRIED_AGAIN = {"Pod", "Job", "StatefulSet", "DaemonSet", "Deployment", "ReplicaSet", "PersistentVolumeClaim"}
#: the code of a Job that has failed finally and is not retried
_GAVE_UP = "JOB-BACKOFF"

Signs = tuple[Hashable, ...]


@dataclass(slots=True)
class EarlierFailures:
    """Pods and Jobs of one release that failed before its step."""

    objects: ReleaseObjects
    #: uids of pods that were in back-off; None until `remember`
    _backed_off: frozenset[str] | None = None
    _failed_jobs: frozenset[str] = frozenset()
    _deleted: set[str] = field(default_factory=set)

    def remember(self) -> None:
        """Record what has failed. Only the first call has an effect."""
        if self._backed_off is not None:
            return
        pods = self.objects.list_pods()
        jobs = map(Workload, self.objects.object_cache.objects().get("Job", ()))
        self._backed_off = frozenset(pod.uid for pod in pods if is_backing_off(pod))
        self._failed_jobs = frozenset(job.uid for job in jobs if judge_readiness("Job", job).state == "failed")
        # attempts of an earlier run do not count as this step's errors
        self.objects.history |= frozenset(pod.uid for pod in pods)

    async def restart(self) -> None:
        """Delete or create again what Kubernetes would not try again, or only later. Raises ApiError and BevelError."""
        await self._delete_stuck_pods()
        backed_off = self._backed_off
        self._backed_off = frozenset()
        if backed_off:
            await self._end_back_off(backed_off)
        failed_jobs = self._failed_jobs
        self._failed_jobs = frozenset()
        if failed_jobs:
            await self._recreate_jobs(failed_jobs)

    async def _delete_stuck_pods(self) -> None:
        """Delete pods of former templates that Kubernetes would never replace."""
        pods = self.objects.list_pods()
        for ref in self.objects.targets:
            stateful_set = self.objects.find(ref) if ref.kind == "StatefulSet" else None
            if stateful_set is None:
                continue
            for pod in find_stuck_pods(stateful_set, pods):
                if pod.uid not in self._deleted:
                    self._deleted.add(pod.uid)
                    await self._delete_stuck_pod(pod, ref.name)

    async def _delete_stuck_pod(self, pod: Pod, stateful_set: str) -> None:
        name = pod.name
        namespace = self.objects.step.namespace
        access = self.objects.access
        try:
            is_deleted = await access.client.delete(ObjectRef("v1", "Pod", name, namespace), uid=pod.uid)
        except ApiError as error:
            if error.status == 409:  # a new pod has the name now
                return
            if error.status != 403:
                raise
            raise BevelError(
                Code.STEP_FAILED,
                f"Pod {namespace}/{name} uses an outdated template from StatefulSet {stateful_set}, and never became ready. "
                "Kubernetes does not replace such a pod, and you do not have permission to delete it.",
                remedy=f"Ask someone with this permission to run: {kubectl(access.context, namespace)} delete pod {name}",
            ) from None
        if is_deleted:
            self._report(
                f"bevel-tui is deleting pod {namespace}/{name}: it uses an outdated template from StatefulSet "
                f"{stateful_set} and never became ready, and Kubernetes does not replace such a pod."
            )

    async def _end_back_off(self, backed_off: frozenset[str]) -> None:
        """Delete these pods if they still wait for their next attempt. The new pods start without a delay."""
        snapshot = self.objects.take_snapshot()
        own_workloads = self.objects.own_workloads(hooks=False)
        for pod in snapshot.of("Pod"):
            workload = find_workload(snapshot, pod, "Pod")
            if pod.uid not in backed_off - self._deleted or workload not in own_workloads or not is_backing_off(pod):
                continue
            job = self.objects.object_cache.get("Job", workload.name) if workload.kind == "Job" else None
            if job is None or may_fail_once_more(Workload(job)):
                await self._delete_waiting_pod(pod)

    async def _delete_waiting_pod(self, pod: Pod) -> None:
        ref = ObjectRef("v1", "Pod", pod.name, self.objects.step.namespace)
        try:
            is_deleted = await self.objects.access.client.delete(ref, uid=pod.uid)
        except ApiError as error:
            if error.status not in {403, 409}:
                raise
            return  # the kubelet tries again by itself, only later
        if is_deleted:
            self._report(
                f"Pod {ref.namespace}/{ref.name} was waiting to retry. bevel-tui is deleting it so that a new pod starts immediately."
            )

    async def _recreate_jobs(self, failed_jobs: frozenset[str]) -> None:
        """Create these Jobs again if they belong to this release."""
        for ref in self.objects.targets:
            job = self.objects.find(ref) if ref.kind == "Job" else None
            if job is None or job.uid not in failed_jobs or judge_readiness("Job", job).state != "failed":
                continue
            self._report(
                f"bevel-tui is recreating Job {ref.namespace}/{ref.name} because the Job failed before this step started."
            )
            await recreate_job(self.objects.access.client, ref, "failed")
            await self._wait_for_new_job(ref, job.uid)

    async def _wait_for_new_job(self, ref: ObjectRef, former_uid: str) -> None:
        """Wait until the watch reports the new Job. Raises TimeoutError."""
        object_cache = self.objects.object_cache
        async with asyncio.timeout(_SEEN):
            while (job := self.objects.find(ref)) is None or job.uid == former_uid:
                await object_cache.changed(object_cache.stamp, 1.0)

    def _report(self, text: str) -> None:
        self.objects.ctx.notify(self.objects.step, text)


def failure_signs(snapshot: ClusterSnapshot, finding: Finding) -> Signs:
    """Return values that change when the object of a finding fails again.

    These are its uid, the counts of its events, and the restart counts of its containers. Events that only report a
    back-off are left out, because nothing was tried again.
    """
    obj = snapshot.find(finding.kind, finding.namespace, finding.name)
    if obj is None:
        return ()
    events = map(KubeEvent, events_about(snapshot, obj, finding.kind))
    counts = ((event.name, event.count, event.last_seen_at) for event in events if not reports_back_off(event))
    return (obj.uid, *counts, *((status.name, status.restarts) for status in Pod(obj).all_statuses))


@dataclass(slots=True)
class OldFindings:
    """State at the start of one wait. `now` is in seconds of a monotonic clock."""

    _seen: dict[str, Signs] = field(default_factory=dict)
    _since: float | None = None

    def judge(self, snapshot: ClusterSnapshot, findings: Iterable[Finding], now: float) -> list[Finding]:
        """Return the findings. Those without a new failure since the start of the wait are no longer terminal."""
        findings = list(findings)
        if self._since is None:
            self._since = now
            self._seen = {finding.id: failure_signs(snapshot, finding) for finding in findings if _is_retried(finding)}
        if now - self._since >= PATIENCE:
            return findings
        return [
            finding.model_copy(update={"terminal": False})
            if _is_retried(finding) and self._seen.get(finding.id) == failure_signs(snapshot, finding)
            else finding
            for finding in findings
        ]


def _is_retried(finding: Finding) -> bool:
    return finding.terminal and finding.kind in _TRIED_AGAIN and finding.code != _GAVE_UP
