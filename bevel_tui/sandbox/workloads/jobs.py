"""Simulates the Job controller, which starts pods until enough have succeeded or the backoff limit is reached."""

from __future__ import annotations

from datetime import datetime

from bevel_tui.clusters.kube.client import ApiError
from bevel_tui.reachability.probe_pod.job import ROLE
from bevel_tui.records.objects import MutableObject, Object, Pod, Workload
from bevel_tui.sandbox.clock import moment, timestamp
from bevel_tui.sandbox.workloads.controller import object_key
from bevel_tui.sandbox.workloads.pod_templates import WorkloadController
from bevel_tui.sandbox.workloads.shared_state import Site, World


class Jobs(WorkloadController):
    """The Job controller of one cluster. CronJobs are not simulated."""

    kind = "Job"

    def __init__(self, world: World, site: Site) -> None:
        super().__init__(world, site)
        self._not_before: dict[str, float] = {}

    async def _sync(self, job: MutableObject) -> None:
        status = dict(Workload(job).status)
        spec = job["spec"]
        if any(c["type"] in {"Complete", "Failed"} and c["status"] == "True" for c in status.get("conditions") or ()):
            await self._delete_expired(job, status)
            return
        pods = self._list_dependents(job)
        active = [p for p in pods if phase(p) in {"Pending", "Running"} and not p["metadata"].get("deletionTimestamp")]
        succeeded = sum(phase(p) == "Succeeded" for p in pods)
        failed = sum(phase(p) == "Failed" for p in pods)
        completions = spec.get("completions") or 1
        counts = {
            "startTime": status.get("startTime", timestamp()),
            "active": len(active),
            "ready": sum(is_ready(p) for p in active),
            "succeeded": succeeded,
            "failed": failed,
            "terminating": 0,
            "uncountedTerminatedPods": {},
        }
        if not spec.get("suspend") and _has_used_up_retries(spec, active, failed):
            await self._fail(job, active, counts, "BackoffLimitExceeded", "Job has reached the specified backoff limit")
            return
        if succeeded >= completions:
            message = "Reached expected number of succeeded pods"
            conditions = build_conditions(("SuccessCriteriaMet", "Complete"), "CompletionsReached", message)
            await self.writer.status(job, {**counts, "completionTime": timestamp(), "conditions": conditions})
            self._record_event(job, "Normal", "Completed", "Job completed")
            return
        remaining_seconds = seconds_until_deadline(job, counts["startTime"], self.clock.speed)
        if remaining_seconds is not None:
            if remaining_seconds <= 0:
                message = "Job was active longer than specified deadline"
                await self._fail(job, active, counts, "DeadlineExceeded", message)
                return
            self._add_later(object_key(job), remaining_seconds + 0.05)
        await self.writer.status(job, counts)
        missing_pods = min(spec.get("parallelism", 1), completions - succeeded) - len(active)
        if not spec.get("suspend") and missing_pods > 0:
            await self._start_pods(job, missing_pods, failed)

    async def _fail(
        self, job: MutableObject, active: list[MutableObject], counts: Object, reason: str, message: str
    ) -> None:
        for pod in active:
            await self.writer.delete(pod)
            if reason == "BackoffLimitExceeded":
                self._record_event(job, "Normal", "SuccessfulDelete", f"Deleted pod: {pod['metadata']['name']}")
        ended_counts = {**counts, "active": 0, "ready": 0, "failed": counts["failed"] + len(active)}
        conditions = build_conditions(("FailureTarget", "Failed"), reason, message)
        await self.writer.status(job, {**ended_counts, "conditions": conditions})
        self._record_event(job, "Warning", reason, message)

    async def _delete_expired(self, job: MutableObject, status: Object) -> None:
        """Delete a finished Job and its pods after ttlSecondsAfterFinished, like the TTL controller."""
        ttl = job["spec"].get("ttlSecondsAfterFinished")
        if ttl is None:
            return
        ended = [c["lastTransitionTime"] for c in status["conditions"] if c["type"] in {"Complete", "Failed"}]
        remaining_seconds = ttl / _choose_speed(job, self.clock.speed) - seconds_since(ended[0])
        if remaining_seconds > 0:
            self._add_later(object_key(job), remaining_seconds + 0.05)
            return
        for pod in self._list_dependents(job):
            await self.writer.delete(pod)
        await self.writer.delete(job)

    async def _start_pods(self, job: MutableObject, missing_pods: int, failed: int) -> None:
        uid = job["metadata"]["uid"]
        clock_time = self.clock.now()
        if failed:
            # Like the real controller, back off for 10 s and double the delay with every failed pod.
            due = self._not_before.setdefault(f"{uid}/{failed}", clock_time + 10 * 2 ** (failed - 1))
            if clock_time < due:
                self._add_later(object_key(job), (due - clock_time) / self.clock.speed + 0.01)
                return
        labels = {
            "batch.kubernetes.io/controller-uid": uid,
            "batch.kubernetes.io/job-name": job["metadata"]["name"],
            "controller-uid": uid,
            "job-name": job["metadata"]["name"],
        }
        for _ in range(missing_pods):
            try:
                if not await self._create_pod(job, labels):
                    return
            except ApiError:
                self._add_later(object_key(job), 10 / self.clock.speed)
                return


def _has_used_up_retries(spec: Object, active: list[MutableObject], failed: int) -> bool:
    limit: int = spec.get("backoffLimit", 6)
    if spec["template"]["spec"].get("restartPolicy") == "OnFailure":
        restarts = sum(container.restarts for pod in active for container in Pod(pod).all_statuses)
        return restarts > 0 and restarts >= limit
    return failed > limit


def seconds_until_deadline(job: Object, started: str, speed: float) -> float | None:
    """Return the wall-clock seconds left until a Job's activeDeadlineSeconds expires, or None if it has no deadline."""
    deadline = job["spec"].get("activeDeadlineSeconds")
    if deadline is None:
        return None
    return float(deadline / _choose_speed(job, speed) - seconds_since(started))


def _choose_speed(job: Object, sandbox_speed: float) -> float:
    """Return the speed factor for a Job's time limits.

    Jobs that bevel-tui creates itself are not sped up, because bevel-tui interacts with them and reads their logs in
    real time.
    """
    return 1.0 if ROLE in Workload(job).labels else sandbox_speed


def seconds_since(stamp: str) -> float:
    """Return the wall-clock seconds that have elapsed since an API timestamp."""
    return (moment() - datetime.fromisoformat(stamp)).total_seconds()


def phase(pod: Object) -> str:
    """Return a pod's phase, or Pending if it has no status yet."""
    status = pod.get("status") or {}  # This runs for every pod, and using a view is six times slower.
    return str(status.get("phase") or "Pending")


def is_ready(pod: Object) -> bool:
    """Return whether a pod's Ready condition is true and the pod is not being deleted."""
    if pod["metadata"].get("deletionTimestamp"):
        return False
    status = pod.get("status") or {}  # Avoid a view for speed, as in `phase`.
    conditions = status.get("conditions") or ()
    return any(condition["type"] == "Ready" and condition["status"] == "True" for condition in conditions)


def build_conditions(types: tuple[str, ...], reason: str, message: str) -> list[dict[str, object]]:
    """Build conditions of the given types that have just become true."""
    times = dict.fromkeys(("lastProbeTime", "lastTransitionTime"), timestamp())
    return [{"type": kind, "status": "True", "reason": reason, "message": message, **times} for kind in types]
