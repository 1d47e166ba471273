"""The Job controller: it starts pods until enough have succeeded or the backoff limit is reached."""

from __future__ import annotations

from datetime import datetime

from bevel_tui.clusters.kube.client import ApiError
from bevel_tui.reachability.probe_pod.job import ROLE
from bevel_tui.records.objects import MutableObject, Object, Pod, Workload
from bevel_tui.sandbox.clock import Clock, moment, timestamp
from bevel_tui.sandbox.workloads.api_writes import ClusterWriter
from bevel_tui.sandbox.workloads.pod_templates import Controller, dependents
from bevel_tui.sandbox.workloads.watch_cache import WatchCache
from bevel_tui.sandbox.workloads.work_queue import Key


class Jobs(Controller):
    """The Job controller of one cluster. CronJobs are not simulated."""

    kind = "Job"
    dependent = "Pod"

    def __init__(self, view: WatchCache, cluster_writer: ClusterWriter, clock: Clock) -> None:
        super().__init__(view, cluster_writer)
        self.clock = clock
        self._not_before: dict[str, float] = {}

    async def reconcile(self, key: Key) -> None:
        """Do the next step for one Job."""
        job = self.view.get("Job", *key)
        if job is None or job["metadata"].get("deletionTimestamp"):
            return
        status = dict(Workload(job).status)
        spec = job["spec"]
        if any(c["type"] in {"Complete", "Failed"} and c["status"] == "True" for c in status.get("conditions") or ()):
            await self._delete_expired(job, key, status)
            return
        pods = dependents(self.view, "Pod", job)
        active = [p for p in pods if phase(p) in {"Pending", "Running"} and not p["metadata"].get("deletionTimestamp")]
        succeeded = sum(phase(p) == "Succeeded" for p in pods)
        failed = sum(phase(p) == "Failed" for p in pods)
        completions = spec.get("completions") or 1
        limit = spec.get("backoffLimit", 6)
        current_time = timestamp()
        counts = {
            "startTime": status.get("startTime", current_time),
            "active": len(active),
            "ready": sum(is_ready(p) for p in active),
            "succeeded": succeeded,
            "failed": failed,
            "terminating": 0,
            "uncountedTerminatedPods": {},
        }
        if not spec.get("suspend") and self._used_up(spec, active, failed, limit):
            for pod in active:
                await self.cluster_writer.delete(pod)
                self.cluster_writer.event(
                    job, "Normal", "SuccessfulDelete", f"Deleted pod: {pod['metadata']['name']}", self.component
                )
            message = "Job has reached the specified backoff limit"
            counts |= {"active": 0, "ready": 0, "failed": failed + len(active)}
            counts["conditions"] = build_conditions(
                ("FailureTarget", "Failed"), "BackoffLimitExceeded", message, current_time
            )
            await self.cluster_writer.status(job, counts)
            self.cluster_writer.event(job, "Warning", "BackoffLimitExceeded", message, self.component)
            return
        if succeeded >= completions:
            counts["completionTime"] = current_time
            counts["conditions"] = build_conditions(
                ("SuccessCriteriaMet", "Complete"),
                "CompletionsReached",
                "Reached expected number of succeeded pods",
                current_time,
            )
            await self.cluster_writer.status(job, counts)
            self.cluster_writer.event(job, "Normal", "Completed", "Job completed", self.component)
            return
        remaining_seconds = seconds_until_deadline(job, counts["startTime"], self.clock.speed)
        if remaining_seconds is not None:
            if remaining_seconds <= 0:
                await self._fail_overdue(job, active, counts)
                return
            self.queue.add_later(key, remaining_seconds + 0.05)
        await self.cluster_writer.status(job, counts)
        missing_pods = min(spec.get("parallelism", 1), completions - succeeded) - len(active)
        if not spec.get("suspend") and missing_pods > 0:
            await self._start_pods(job, key, missing_pods, failed)

    async def _fail_overdue(self, job: MutableObject, active: list[MutableObject], counts: MutableObject) -> None:
        """Fail a Job after its activeDeadlineSeconds and delete its pods."""
        for pod in active:
            await self.cluster_writer.delete(pod)
        message = "Job was active longer than specified deadline"
        counts |= {"active": 0, "ready": 0, "failed": counts["failed"] + len(active)}
        counts["conditions"] = build_conditions(("FailureTarget", "Failed"), "DeadlineExceeded", message, timestamp())
        await self.cluster_writer.status(job, counts)
        self.cluster_writer.event(job, "Warning", "DeadlineExceeded", message, self.component)

    async def _delete_expired(self, job: MutableObject, key: Key, status: Object) -> None:
        """Delete a finished Job and its pods after ttlSecondsAfterFinished, like the TTL controller."""
        ttl = job["spec"].get("ttlSecondsAfterFinished")
        if ttl is None:
            return
        ended = [c["lastTransitionTime"] for c in status["conditions"] if c["type"] in {"Complete", "Failed"}]
        remaining_seconds = ttl / _choose_speed(job, self.clock.speed) - seconds_since(ended[0])
        if remaining_seconds > 0:
            self.queue.add_later(key, remaining_seconds + 0.05)
            return
        for pod in dependents(self.view, "Pod", job):
            await self.cluster_writer.delete(pod)
        await self.cluster_writer.delete(job)

    def _used_up(self, spec: Object, active: list[MutableObject], failed: int, limit: int) -> bool:
        if spec["template"]["spec"].get("restartPolicy") == "OnFailure":
            restarts = sum(restart_count(p) for p in active)
            return restarts > 0 and restarts >= limit
        return failed > limit

    async def _start_pods(self, job: MutableObject, key: Key, missing_pods: int, failed: int) -> None:
        uid = job["metadata"]["uid"]
        clock_time = self.clock.now()
        if failed:
            # 10 s, doubled with every failed pod, like the controller's pod replacement backoff
            due = self._not_before.setdefault(f"{uid}/{failed}", clock_time + 10 * 2 ** (failed - 1))
            if clock_time < due:
                self.queue.add_later(key, (due - clock_time) / self.clock.speed + 0.01)
                return
        labels = {
            "batch.kubernetes.io/controller-uid": uid,
            "batch.kubernetes.io/job-name": key[1],
            "controller-uid": uid,
            "job-name": key[1],
        }
        for _ in range(missing_pods):
            try:
                if not await self._create_pod(job, labels):
                    return
            except ApiError:
                self.queue.add_later(key, 10 / self.clock.speed)
                return


def seconds_until_deadline(job: Object, started: str, speed: float) -> float | None:
    """The real seconds until a Job's activeDeadlineSeconds have passed. None without a deadline."""
    deadline = job["spec"].get("activeDeadlineSeconds")
    if deadline is None:
        return None
    return float(deadline / _choose_speed(job, speed) - seconds_since(started))


def _choose_speed(job: Object, sandbox_speed: float) -> float:
    """The speed of a Job's time limits. bevel-tui talks to its own Jobs and reads their logs in real time."""
    return 1.0 if ROLE in Workload(job).labels else sandbox_speed


def seconds_since(stamp: str) -> float:
    """The seconds since a timestamp of the API, by the machine's clock."""
    return (moment() - datetime.fromisoformat(stamp.replace("Z", "+00:00"))).total_seconds()


def phase(pod: Object) -> str:
    """A pod's phase (Pending if it has no status)."""
    status = pod.get("status") or {}  # a view takes six times as long, and the controllers call this for each pod
    return str(status.get("phase") or "Pending")


def is_ready(pod: Object) -> bool:
    """Whether a pod's Ready condition is true and the pod is not being deleted."""
    if pod["metadata"].get("deletionTimestamp"):
        return False
    status = pod.get("status") or {}  # without a view, as in `phase`
    conditions = status.get("conditions") or ()
    return any(condition["type"] == "Ready" and condition["status"] == "True" for condition in conditions)


def restart_count(pod: Object) -> int:
    """The number of restarts of all containers of a pod, including init containers."""
    return sum(container.restarts for container in Pod(pod).all_statuses)


def build_conditions(types: tuple[str, ...], reason: str, message: str, now: str) -> list[dict[str, object]]:
    """Conditions that became true at the same time."""
    return [
        {
            "type": kind,
            "status": "True",
            "reason": reason,
            "message": message,
            "lastProbeTime": now,
            "lastTransitionTime": now,
        }
        for kind in types
    ]
