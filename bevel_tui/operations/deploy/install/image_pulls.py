"""Prove that a cluster can pull a node's new images before the first node is stopped for them.

Only a kubelet knows which credentials, mirrors and cached images it has. So a Job pulls the images with the workload's
pull secrets and placement. It mounts no volume, and does not start the images' programs. It prefers the Kubernetes node
of the running pod, where the pulled image shortens the restart.

Only a failed pull stops the run. If the pod cannot run, the run says so and continues: `rollout` still keeps a
missing image from reaching a second node.
"""

from __future__ import annotations

import asyncio
import contextlib
import json
from collections.abc import Iterable, Sequence
from dataclasses import dataclass

from bevel_tui.clusters import jobs
from bevel_tui.clusters.connected_cluster import ConnectedCluster
from bevel_tui.clusters.kube.client import ApiError
from bevel_tui.diagnosis.rules.images import paraphrase_pull_error
from bevel_tui.kubernetes_objects.restricted_job import restricted_job
from bevel_tui.network.model import Network
from bevel_tui.operations.deploy.run.run_context import RunContext
from bevel_tui.plan.decide.decision import NewImages, will_change
from bevel_tui.plan.pod_settings import apply_to_job
from bevel_tui.reachability.probe_pod.job import ROLE, START
from bevel_tui.records.errors import BevelError, Code
from bevel_tui.records.events import LogLine, Notice
from bevel_tui.records.labels import network_labels
from bevel_tui.records.objects import ContainerStatus, JsonView, KubeEvent, MutableObject, Pod
from bevel_tui.records.problem import Problem
from bevel_tui.records.steps import ObjectRef, SecretStep
from bevel_tui.system.tasks import gather_or_stop, run_tasks
from bevel_tui.text.enumerations import join_names

_ROLE = "pull"
#: Seconds for a pull that the kubelet has begun. Kubernetes reports no progress in between.
_PULL_SECONDS = 900
#: The reasons for which a container waits if its pull has failed, and those that only occur after a successful pull.
_FAILED_REASONS = frozenset({"ErrImagePull", "ImagePullBackOff", "InvalidImageName", "ErrImageNeverPull"})
_LATER_REASONS = frozenset({"CreateContainerConfigError", "CreateContainerError", "RunContainerError"})
#: the kubelet's own rate limit, which says nothing about the image [kubernetes: pkg/kubelet/images/helpers.go]
_THROTTLED = "pull QPS exceeded"


async def require_images(ctx: RunContext) -> None:
    """Test the new images in all clusters before the run changes anything. Raises BevelError if a pull fails.

    The images that need a pull secret from this run are left to `require_images_of`.
    """
    await _test_pulls(ctx, (each for each in ctx.proposal.nodes.new_images if not _needs_new_secret(ctx, each)))


async def require_images_of(ctx: RunContext, step_id: str) -> None:
    """Test a node's new images that `require_images` could not test yet. Raises BevelError if a pull fails."""
    own = (each for each in ctx.proposal.nodes.new_images if each.step_id == step_id)
    await _test_pulls(ctx, (each for each in own if _needs_new_secret(ctx, each)))


def _needs_new_secret(ctx: RunContext, new: NewImages) -> bool:
    names = {secret.text("name") for secret in JsonView(new.pod).parts("imagePullSecrets")}
    secrets = (step for step in ctx.plan.steps if isinstance(step, SecretStep) and step.name in names)
    own = (step for step in secrets if (step.cluster, step.namespace) == (new.cluster, new.workload.namespace))
    return any(will_change(step, ctx.proposal.decisions) for step in own)


async def _test_pulls(ctx: RunContext, all_new: Iterable[NewImages]) -> None:
    """Start one pod for all workloads that pull the same images in the same way."""
    pulls: dict[str, NewImages] = {}
    for new in all_new:
        pulls.setdefault(json.dumps([new.cluster, new.workload.namespace, new.images, new.pod], sort_keys=True), new)
    if not pulls:
        return
    images = join_names(sorted({image for new in pulls.values() for image in new.images}), most=3)
    if not ctx.network.probe.pods:
        _report_untested(ctx, images, "the preset disables pods for checks (probe.pods)")
        return
    ctx.emit(Notice(text=f"Pulling {images} before a node is stopped."))
    await gather_or_stop(*(_test_pull(ctx, new) for new in pulls.values()))


def _report_untested(ctx: RunContext, images: str, reason: str) -> None:
    text = f"The pull of {images} was not tested, because {reason}. If it fails, one node stays down."
    ctx.emit(Notice(level="warning", text=text, code="image-untested"))


async def _test_pull(ctx: RunContext, new: NewImages) -> None:
    pull = await pull_images(ctx.network, ctx.clusters[new.cluster], new)
    if pull.obstacle:
        _report_untested(ctx, f"{join_names(new.images)} in cluster {new.cluster}", pull.obstacle)
    pull.require_success(ctx, new.cluster)


@dataclass(frozen=True, slots=True)
class ImagePull:
    """What a test pod has found: the statuses of its containers, or the `obstacle` that kept it from trying."""

    statuses: Sequence[ContainerStatus] = ()
    obstacle: str = ""

    @property
    def failure(self) -> ContainerStatus | None:
        """The container whose pull has failed, if any."""
        return next(filter(_has_failed, self.statuses), None)

    def require_success(self, ctx: RunContext, cluster: str) -> None:
        """Raise BevelError if a pull has failed. The kubelet's message is logged, and only quoted if it is unknown."""
        failure = self.failure
        if failure is None:
            return
        message = failure.waiting.message or failure.waiting.reason
        ctx.emit(LogLine(cluster=cluster, source="kubelet", text=message))
        reason = paraphrase_pull_error(message, failure.image)
        raise BevelError(
            Code.NOT_ADMITTED,
            f"Cluster {cluster} cannot pull the image {failure.image}, so no node was stopped for it.",
            details=(f"The pull failed because {reason}." if reason else message,),
            remedy="Correct the version or the image in the preset. If it is right, check that the registry has the "
            "image, and that the cluster can reach it and log in. Then deploy again.",
        )


async def pull_images(network: Network, access: ConnectedCluster, new: NewImages) -> ImagePull:
    """Pull a workload's images in a test pod."""
    namespace = str(new.workload.namespace)
    try:
        await jobs.require_job_permissions(access, namespace)
        await jobs.delete_leftover_jobs(access, network.name, namespace, _ROLE)
        machine = Pod(await access.client.get(ObjectRef("v1", "Pod", new.workload.first_pod, namespace)))
        async with jobs.start_job(access, _build_job(network, new, machine.pod_spec.node_name)) as job:
            return ImagePull(await _wait_for_pull(job))
    except jobs.JobFailed as error:
        return ImagePull(obstacle=error.problem.cause)
    except ApiError as error:
        return ImagePull(obstacle=f"a request has failed ({error.message})")
    except TimeoutError:
        return ImagePull(obstacle="the test pod did not start in time")


def _build_job(network: Network, new: NewImages, machine: str) -> MutableObject:
    job = restricted_job(
        jobs.name_job(_ROLE),
        str(new.workload.namespace),
        {**network_labels(network.name), ROLE: _ROLE},
        container=_ROLE,
        image="",
        script="exit 0",  # an image without a shell fails to start, which proves its pull too
        arguments=(),
        environment={},
        memory="32Mi",
        deadline=int(START) + _PULL_SECONDS,
    )
    job = apply_to_job(network, new.cluster, job)
    spec = job["spec"]["template"]["spec"]
    for field in ("imagePullSecrets", "nodeSelector", "tolerations", "affinity"):  # Jobs have settings of their own
        spec.pop(field, None)
    spec.update(json.loads(json.dumps(new.pod)))
    (model,) = spec["containers"]
    spec["containers"] = [
        {**model, "name": f"{_ROLE}-{number}", "image": image, "imagePullPolicy": policy or "IfNotPresent"}
        for number, (image, policy) in enumerate(new.images.items())
    ]
    if machine:
        preference = {"matchFields": [{"key": "metadata.name", "operator": "In", "values": [machine]}]}
        affinity = spec.setdefault("affinity", {}).setdefault("nodeAffinity", {})
        affinity["preferredDuringSchedulingIgnoredDuringExecution"] = [{"weight": 100, "preference": preference}]
    return job


async def _wait_for_pull(job: jobs.StartedJob) -> Sequence[ContainerStatus]:
    """Return the statuses once a pull has failed or all have succeeded. Raises JobFailed, ApiError or TimeoutError."""
    async with (
        asyncio.timeout(START) as limit,
        run_tasks(_watch_pod(job), _watch_events(job, limit)) as tasks,
    ):
        ended, _ = await asyncio.wait(tasks, return_when=asyncio.FIRST_COMPLETED)
        return (tasks[0] if tasks[0] in ended else tasks[1]).result() or ()


async def _watch_pod(job: jobs.StartedJob) -> Sequence[ContainerStatus]:
    async for change, obj in job.access.client.watch("v1", "Pod", job.ref.namespace, labels=f"job-name={job.ref.name}"):
        pod = Pod(obj)
        statuses = [status for status in pod.statuses if status.name.startswith(_ROLE)]
        if any(map(_has_failed, statuses)) or (statuses and all(map(_is_pulled, statuses))):
            return statuses
        scheduled = pod.condition("PodScheduled")
        if scheduled.reason == "Unschedulable":
            raise jobs.JobFailed(Problem(f"the test pod cannot be scheduled ({scheduled.message})"))
        if change == "DELETED" or pod.phase == "Failed":
            break
    raise jobs.JobFailed(Problem("the test pod was stopped"))


def _has_failed(status: ContainerStatus) -> bool:
    return status.waiting.reason in _FAILED_REASONS and _THROTTLED not in status.waiting.message


def _is_pulled(status: ContainerStatus) -> bool:
    has_run = bool(status.running or status.terminated.reason == "StartError")
    return has_run or status.flag("imageID") or status.waiting.reason in _LATER_REASONS


async def _watch_events(job: jobs.StartedJob, limit: asyncio.Timeout) -> None:
    """Extend `limit` when a pull begins, and raise JobFailed if the cluster rejects the pod. Never returns."""
    with contextlib.suppress(ApiError):
        async for _, obj in job.access.client.watch("v1", "Event", job.ref.namespace):
            event = KubeEvent(obj)
            if not event.subject.name.startswith(job.ref.name):
                continue
            if event.reason == "FailedCreate":
                message = event.message.removeprefix("Error creating: ")
                raise jobs.JobFailed(Problem(f"the cluster rejected the test pod ({message})"))
            if event.reason == "Pulling" and not limit.expired():
                limit.reschedule(asyncio.get_running_loop().time() + _PULL_SECONDS)
    await asyncio.Event().wait()
