"""The one way to run a Job of bevel-tui: create it, follow its pod, read its log, and delete it.

The Job is deleted however the caller ends. If this process is killed, the cluster deletes it (`ttlSecondsAfterFinished`).
A pod that can never start (rights, quota, Pod Security, image, no room) ends the wait at once, with the cluster's message.
"""

from __future__ import annotations

import asyncio
import contextlib
import secrets
from collections.abc import AsyncIterator, Callable, Iterator
from dataclasses import dataclass
from datetime import UTC, datetime

from bevel_tui.clusters.connected_cluster import ConnectedCluster
from bevel_tui.clusters.create_missing import create_missing
from bevel_tui.clusters.interfaces import ClusterClient
from bevel_tui.clusters.kube.api_errors import ApiError, suppress_status
from bevel_tui.clusters.kube.job_copies import copy_job
from bevel_tui.clusters.mesh_sidecars import let_job_finish
from bevel_tui.clusters.survey.permissions import find_missing_rights
from bevel_tui.clusters.wait_until_gone import until_gone
from bevel_tui.diagnosis.relations import autoscaling
from bevel_tui.plan.running.rights import describe_needs, list_job_rights
from bevel_tui.reachability.probe_pod.job import ROLE
from bevel_tui.records.kubernetes.readiness import State, has_exited_successfully, judge_readiness
from bevel_tui.records.labels import NETWORK
from bevel_tui.records.objects import (
    KubeEvent,
    KubeObject,
    Object,
    Pod,
    Workload,
)
from bevel_tui.records.problem import Problem, ProblemError
from bevel_tui.records.restricted_job import KEPT
from bevel_tui.records.steps import ObjectRef
from bevel_tui.records.text.shell import kubectl
from bevel_tui.tasks import run_tasks

#: values of `Problem.code`: the user or the pod is not allowed; the pod cannot run; it has not ended in time
DENIED = "job-denied"
STUCK = "job-stuck"
LATE = "job-late"
_RIGHTS = "You need permission to create and delete Jobs, to watch pods and events, and to read logs in that namespace."
#: reasons of a waiting container that will not change without an intervention
_STUCK = frozenset(
    {"ErrImagePull", "ImagePullBackOff", "InvalidImageName", "CreateContainerConfigError", "ErrImageNeverPull"}
)
#: timeout in seconds for the deletion of a Job or its pod
_GONE = 60.0


class JobFailed(ProblemError):  # noqa: N818 - named after the event
    """A Job did not get as far as its caller needs. The cause is a clause without a full stop."""


def name_job(role: str) -> str:
    """A unique name for a Job."""
    return f"bevel-tui-{role}-{secrets.token_hex(4)}"


async def require_job_rights(access: ConnectedCluster, namespace: str) -> None:
    """Raise JobFailed with all rights that the user lacks, instead of the first one that a request would meet."""
    with _explain_api_errors(access, namespace):
        denied = await find_missing_rights(access.client, list_job_rights(namespace))
    if denied:
        cause = f"you do not have permission to start a pod in {access.name}: {'; '.join(describe_needs(denied))}"
        raise JobFailed(Problem(cause, _RIGHTS, code=DENIED))


async def run_job(access: ConnectedCluster, job: Object, seconds: float, *, tail: int = 1000) -> tuple[str, ...]:
    """Run a Job, and return the last `tail` log lines of its first container, whatever its exit code. Raises JobFailed.

    `seconds` count from the moment at which a node has room for the pod.
    """
    async with start_job(access, job) as started:
        return await started.read_result(seconds, tail=tail)


@contextlib.asynccontextmanager
async def start_job(access: ConnectedCluster, job: Object) -> AsyncIterator[StartedJob]:
    """Create a Job for a caller that talks to its pod, and delete it at the end. Raises JobFailed."""
    manifest = Workload(job)
    ref = manifest.ref
    with _explain_api_errors(access, str(ref.namespace)):
        await access.client.create(await let_job_finish(access.client, job))
    try:
        yield StartedJob(access, ref, manifest.pod_spec.containers[0].name)
    finally:
        await _delete_despite_cancellation(access.client, ref)


@dataclass(frozen=True, slots=True)
class StartedJob:
    """A Job that exists until the context of `start_job` ends."""

    access: ConnectedCluster
    ref: ObjectRef
    container: str

    async def wait_for_start(self, seconds: float) -> str:
        """Return the name of the pod when its container runs or has run. Raises JobFailed."""
        return await _PodWait(self, _has_started, "start", seconds).wait()

    async def read_result(self, seconds: float, *, tail: int) -> tuple[str, ...]:
        """As `run_job`."""
        pod = await _PodWait(self, _has_ended, "finish", seconds).wait()
        with _explain_api_errors(self.access, str(self.ref.namespace)):
            return await self.access.client.logs(str(self.ref.namespace), pod, self.container, tail=tail)


def _has_ended(pod: Pod) -> bool:
    has_failed = pod.phase == "Failed" and bool(pod.statuses)
    return has_failed or pod.phase == "Succeeded" or has_exited_successfully(pod)


def _has_started(pod: Pod) -> bool:
    return _has_ended(pod) or any({"running", "terminated"} & status.part("state").keys() for status in pod.statuses)


class _PodWait:
    """One wait for a Job's pod. The time in which an autoscaler adds a node does not count as the pod's."""

    def __init__(self, job: StartedJob, has_arrived: Callable[[Pod], bool], goal: str, seconds: float) -> None:
        self._access = job.access
        self._ref = job.ref
        self._has_arrived = has_arrived
        self._goal = goal
        self._seconds = seconds
        self._limit = asyncio.timeout(seconds)
        #: the scheduler's message while no node takes the pod
        self._unschedulable = ""
        self._unschedulable_pod: asyncio.Future[str] = asyncio.get_running_loop().create_future()

    async def wait(self) -> str:
        """Return the name of the pod. Raises JobFailed."""
        pod = asyncio.create_task(self._watch_pod())
        try:
            async with run_tasks(pod, self._watch_refusals(), self._watch_autoscaler()) as tasks, self._limit:
                pending = set(tasks)
                while not pod.done():
                    ended, pending = await asyncio.wait(pending, return_when=asyncio.FIRST_COMPLETED)
                    for task in ended - {pod}:
                        task.result()  # raises, or has returned because the user may not read events
                with _explain_api_errors(self._access, str(self._ref.namespace)):
                    return pod.result()
        except TimeoutError:
            if self._unschedulable:
                raise self._fail(f"the pod cannot be scheduled: {self._unschedulable}") from None
            raise self._fail(f"Job {self._ref.name} did not {self._goal} within {self._seconds:.0f} s", LATE) from None

    def _fail(self, cause: str, code: str = STUCK, remedy: str = "") -> JobFailed:
        return JobFailed(Problem(cause, remedy or _suggest_command(self._access, str(self._ref.namespace)), code=code))

    def _reset_limit(self, seconds: float) -> None:
        self._limit.reschedule(asyncio.get_running_loop().time() + seconds)

    async def _watch_pod(self) -> str:
        labels = f"job-name={self._ref.name}"
        async for change, obj in self._access.client.watch("v1", "Pod", self._ref.namespace, labels=labels):
            if change == "SYNCED":
                continue
            pod = Pod(obj)
            if self._has_arrived(pod):
                return pod.name
            if change == "DELETED" or pod.phase == "Failed":
                reason = pod.status.text("message") or pod.status.text("reason") or "deleted"
                raise self._fail(f"the pod was stopped: {reason}")
            self._require_image(pod)
            self._follow_scheduler(pod)
        raise AssertionError("a watch has no end")

    def _require_image(self, pod: Pod) -> None:
        for status in pod.statuses:
            if status.waiting.reason in _STUCK:
                cause = f"the pod's image cannot be used: {status.waiting.message or status.waiting.reason}"
                raise self._fail(cause, remedy="Set probe.image in the preset to an image that this cluster can pull.")

    def _follow_scheduler(self, pod: Pod) -> None:
        scheduled = pod.condition("PodScheduled")
        if scheduled.is_true and self._unschedulable:
            self._unschedulable = ""
            self._reset_limit(self._seconds)
        elif scheduled.reason == "Unschedulable":
            if not self._unschedulable:  # the scheduler repeats its refusal, which gives the autoscaler no more time
                self._reset_limit(autoscaling.ANSWERING)
            self._unschedulable = scheduled.message or scheduled.reason
            if not self._unschedulable_pod.done():
                self._unschedulable_pod.set_result(pod.name)

    async def _watch_events(self, kind: str, name: str) -> AsyncIterator[KubeEvent]:
        """The events about an object. They end if the user may not read them."""
        fields = f"involvedObject.kind={kind},involvedObject.name={name}"
        with contextlib.suppress(ApiError):
            async for change, event in self._access.client.watch("v1", "Event", self._ref.namespace, fields=fields):
                if change in ("ADDED", "MODIFIED"):
                    yield KubeEvent(event)

    async def _watch_autoscaler(self) -> None:
        async for event in self._watch_events("Pod", await self._unschedulable_pod):
            answer = autoscaling.find_newest_answer([event]).kind if self._unschedulable else ""
            if answer == "adds":
                self._reset_limit(autoscaling.PROVISIONING)
            elif answer == "refuses":
                raise self._fail(
                    f"the pod cannot be scheduled, and the autoscaler is not adding a node: {event.message}"
                )

    async def _watch_refusals(self) -> None:
        async for event in self._watch_events("Job", self._ref.name):
            if event.reason == "FailedCreate":
                message = event.message.removeprefix("Error creating: ")
                raise self._fail(f"the cluster rejected the pod: {message}", DENIED)


def _suggest_command(access: ConnectedCluster, namespace: str) -> str:
    return f"See: {kubectl(access.context, namespace)} get pods,events"


@contextlib.contextmanager
def _explain_api_errors(access: ConnectedCluster, namespace: str) -> Iterator[None]:
    try:
        yield
    except ApiError as error:
        if error.status == 0:
            raise JobFailed(Problem(f"cluster {access.name} is not responding: {error.message}", code=STUCK)) from None
        remedy = _RIGHTS if error.status == 403 else _suggest_command(access, namespace)
        raise JobFailed(
            Problem(f"cluster {access.name} rejected the pod: {error.message}", remedy, code=DENIED)
        ) from None


async def _delete_despite_cancellation(client: ClusterClient, ref: ObjectRef) -> None:
    """If the caller is being cancelled, the deletion has two seconds."""

    async def delete() -> None:
        with contextlib.suppress(ApiError):  # the cluster deletes it by itself later
            await client.delete(ref, propagation="Background")

    deletion = asyncio.ensure_future(delete())
    try:
        await asyncio.shield(deletion)
    except asyncio.CancelledError:
        with contextlib.suppress(TimeoutError, asyncio.CancelledError):
            await asyncio.wait_for(deletion, 2.0)
        raise


async def delete_leftover_jobs(
    access: ConnectedCluster, network: str, namespace: str, role: str, *, has_lease: bool = False
) -> None:
    """Delete the Jobs of a role that killed runs have left. Raises JobFailed.

    Another run may use a Job until its deadline. A caller with the network's Lease deletes all of them, and waits until
    their pods have released their volumes.
    """
    client = access.client
    labels = f"{ROLE}={role},{NETWORK}={network}"
    with _explain_api_errors(access, namespace):
        for job in map(KubeObject, await client.list("batch/v1", "Job", namespace, labels=labels)):
            if has_lease or _is_expired(job):
                await client.delete(ObjectRef("batch/v1", "Job", job.name, namespace), uid=job.uid or None)
        if not has_lease:
            return
        with contextlib.suppress(TimeoutError):  # a pod on a lost machine stays; the new one then reports its own cause
            async with asyncio.timeout(_GONE):
                for pod in map(Pod, await client.list("v1", "Pod", namespace, labels=labels)):
                    await until_gone(client, ObjectRef("v1", "Pod", pod.name, namespace))


def _is_expired(job: KubeObject) -> bool:
    created = datetime.fromisoformat(job.meta["creationTimestamp"])
    return (datetime.now(UTC) - created).total_seconds() > job.spec.number("activeDeadlineSeconds") + KEPT


async def replace_job(client: ClusterClient, ref: ObjectRef, job: Object) -> None:
    """Let a Job of a chart run again: delete it and create a copy. Raises ApiError, and TimeoutError if it stays."""
    await client.delete(ref, uid=str(job["metadata"]["uid"]))
    with suppress_status(409):  # a finalizer delays the deletion, or another client was first
        await client.create(copy_job(job))
        return
    async with asyncio.timeout(_GONE):
        await until_gone(client, ref)
    await create_missing(client, copy_job(job))


async def recreate_job(client: ClusterClient, ref: ObjectRef, state: State) -> None:
    """Delete a Job and create it again, if it still has this state. Raises ApiError."""
    job = await client.get(ref)
    if job is None or judge_readiness("Job", job).state != state:
        return
    await replace_job(client, ref, job)
