"""Run the probe in a pod of a cluster: create a Job, follow its pod, read its log, delete the Job.

The Job is also deleted if the run is stopped. If this process is killed, the cluster deletes the Job
(`ttlSecondsAfterFinished`), and the next probe deletes those that remain from earlier ones. If the cluster does not
allow the pod (rights, quota, Pod Security, images), the result contains the cluster's message.
"""

from __future__ import annotations

import asyncio
import contextlib
import secrets
import time
from collections.abc import Mapping, Sequence
from dataclasses import dataclass
from datetime import UTC, datetime
from typing import Any

from bevel_tui.clusters.connected_cluster import Access
from bevel_tui.clusters.labels import NETWORK, network_labels
from bevel_tui.diagnosis.relations import autoscaling
from bevel_tui.kube.client import ApiError
from bevel_tui.kube.readiness import has_exited_successfully
from bevel_tui.network.model import Network
from bevel_tui.plan.pod_settings import apply_to_job
from bevel_tui.platforms.common.organizations import namespace_of
from bevel_tui.reachability.probe_pod.cluster_paths import Look
from bevel_tui.reachability.probe_pod.job import CONTAINER, ROLE, ROLE_PROBE, START, job, longest_duration
from bevel_tui.reachability.probe_pod.script import Question, read
from bevel_tui.records.objects import find_condition, get_spec, get_status
from bevel_tui.records.restricted_job import KEPT
from bevel_tui.records.shell import kubectl
from bevel_tui.records.steps import ObjectRef
from bevel_tui.survey.permissions import Need, describe_needs, find_missing_rights

#: reasons of a waiting container that will not change without an intervention
_STUCK = frozenset(
    {"ErrImagePull", "ImagePullBackOff", "InvalidImageName", "CreateContainerConfigError", "ErrImageNeverPull"}
)
#: maximum number of log lines; enough for 500 hosts with three lines each
_LINES = 5000


@dataclass(frozen=True, slots=True)
class Place:
    """The place of the probe's pod. It runs in a namespace of the ledger, so that the same quotas and
    NetworkPolicies apply."""

    namespace: str
    #: these two belong to the released API and have no effect: the pod policy sets the pull secret and the placement
    pull_secret: str | None = None
    placement: Mapping[str, Any] | None = None


def needed_rights(namespace: str) -> frozenset[Need]:
    """The rights to run the probe in this namespace."""
    rights = {
        ("batch", "jobs"): ("create", "list", "delete"),
        ("", "pods"): ("list", "watch"),
        ("", "events"): ("list", "watch"),
        ("", "pods/log"): ("get",),
    }
    return frozenset(Need(namespace, *resource, verb) for resource, verbs in rights.items() for verb in verbs)


def place_in(network: Network, cluster: str) -> Place | None:
    """The namespace of this operator's first organization in a cluster. None without such
    an organization."""
    ours = [o for o in network.organizations if o.cluster == cluster and o.managed]
    return Place(namespace_of(network, ours[0])) if ours else None


class PodRefused(Exception):  # noqa: N818 - named after the event
    """A Job's pod will never end by itself. `words` contains the reason, `remedy` the correction."""

    def __init__(self, words: str, remedy: str) -> None:
        super().__init__(words)
        self.words = words
        self.remedy = remedy


async def run_probe(
    access: Access, network: Network, place: Place, questions: Sequence[Question], *, patience: float
) -> Look:
    """Run the probe in a pod. `patience` is the timeout of a connection in seconds.

    Errors of the cluster are not raised. `skipped` contains the reason instead.
    """
    started = time.perf_counter()
    policies = await _list_egress_policies(access, place.namespace)
    base = Look(access.name, namespace=place.namespace, context=access.context, policies=policies)

    def made(**fields: Any) -> Look:
        took = time.perf_counter() - started
        return Look(
            base.cluster, namespace=base.namespace, context=base.context, policies=policies, took=took, **fields
        )

    name = f"bevel-tui-probe-{secrets.token_hex(4)}"
    ref = ObjectRef("batch/v1", "Job", name, place.namespace)
    labels = network_labels(network.name)
    body = apply_to_job(
        network, access.name, job(name, place.namespace, labels, network.probe_image, questions, timeout=patience)
    )
    try:
        denied = await find_missing_rights(access.client, needed_rights(place.namespace))
        if denied:
            message = f"you do not have permission to start a pod and read its log: {'; '.join(describe_needs(denied))}"
            return made(skipped=message, remedy=_RIGHTS)
        await delete_old_jobs(access, network.name, place.namespace)
        await access.client.create(body)
    except ApiError as error:
        return made(skipped=_describe_refusal(error), remedy=_RIGHTS)
    try:
        lines = await log_of(access, ref, CONTAINER, START + longest_duration(questions, patience), tail=_LINES)
    except PodRefused as refusal:
        return made(skipped=refusal.words, remedy=refusal.remedy)
    except TimeoutError:
        message = f"the test pod did not finish within {START + longest_duration(questions, patience):.0f} s"
        return made(skipped=message, remedy=_suggest_command(access, place.namespace))
    except ApiError as error:
        return made(skipped=_describe_refusal(error), remedy=_RIGHTS)
    sight = read(lines)
    if not sight.complete:
        last = lines[-1].strip() if lines else "nothing"
        message = f"the test pod stopped early; its last log line was {last[:120]!r}"
        return made(skipped=message, remedy="Use an image with sh, curl and openssl (probe.image in the preset).")
    return made(sight=sight)


_RIGHTS = (
    "You need permission to create and delete Jobs, to watch pods and events, and to read logs in that "
    "namespace. To test without a pod, use --from here, or set probe.pods: false in the preset."
)


def _suggest_command(access: Access, namespace: str) -> str:
    return f"See: {kubectl(access.context, namespace)} get pods,events -l {ROLE}={ROLE_PROBE}"


def _describe_refusal(error: ApiError) -> str:
    if error.status == 0:
        return f"the cluster is not responding: {error.message}"
    return f"the cluster rejected the pod: {error.message}"


async def log_of(access: Access, ref: ObjectRef, container: str, seconds: float, *, tail: int) -> tuple[str, ...]:
    """Wait until a Job's pod has ended, read the container's last `tail` log lines, and delete the Job in any case.

    Raises PodRefused if the pod will never end, TimeoutError `seconds` after a node had room for it, and ApiError.
    """
    try:
        pod = await _wait_for_end(access, ref, seconds)
        return await access.client.logs(str(ref.namespace), pod, container, tail=tail)
    finally:
        await _ensure_job_deletion(access, ref)


class _SchedulingWait:
    """A pod that no node takes, and how long an autoscaler may still need. The time does not count as the pod's."""

    def __init__(self, seconds: float, limit: asyncio.Timeout) -> None:
        self.message = ""
        self.pod = asyncio.get_running_loop().create_future()
        self._seconds = seconds
        self._limit = limit

    def refused(self, pod: str, message: str) -> None:
        """Note the scheduler's refusal. It repeats it, which does not give the autoscaler more time."""
        if not self.message:
            self._reset_limit(autoscaling.ANSWERING)
        self.message = message
        if not self.pod.done():
            self.pod.set_result(pod)

    def scheduled(self) -> None:
        """A node takes the pod, so that its own time begins."""
        if self.message:
            self.message = ""
            self._reset_limit(self._seconds)

    def answered(self, event: Mapping[str, Any]) -> bool:
        """Follow an autoscaler's event. Returns False if it adds no node."""
        answer = autoscaling.find_newest_answer([event])
        if answer.kind == "adds" and self.message:
            self._reset_limit(autoscaling.PROVISIONING)
        return answer.kind != "refuses" or not self.message

    def _reset_limit(self, seconds: float) -> None:
        self._limit.reschedule(asyncio.get_running_loop().time() + seconds)


async def _wait_for_end(access: Access, ref: ObjectRef, seconds: float) -> str:
    """Wait until the Job's pod has ended, and return its name. Raises PodRefused if it will never end."""
    see = _suggest_command(access, str(ref.namespace))
    limit = asyncio.timeout(seconds)
    unscheduled = _SchedulingWait(seconds, limit)
    tasks: list[asyncio.Task[Any]] = []
    try:
        async with limit:
            pods = asyncio.create_task(_watch_pod(access, ref, unscheduled))
            event_watches = {
                asyncio.create_task(_watch_refusals(access, ref)),
                asyncio.create_task(_watch_autoscaler(access, ref, unscheduled)),
            }
            tasks = [pods, *event_watches]
            while event_watches and not pods.done():
                ended_tasks, _ = await asyncio.wait({pods, *event_watches}, return_when=asyncio.FIRST_COMPLETED)
                for task in ended_tasks & event_watches:
                    task.result()  # raises, or has returned because events cannot be read
                event_watches -= ended_tasks
            return await pods
    except TimeoutError:
        if unscheduled.message:
            raise PodRefused(f"the pod cannot be scheduled: {unscheduled.message}", see) from None
        raise
    finally:
        for task in tasks:
            task.cancel()
        await asyncio.gather(*tasks, return_exceptions=True)


async def _watch_pod(access: Access, ref: ObjectRef, unscheduled: _SchedulingWait) -> str:
    async for change, pod in access.client.watch("v1", "Pod", ref.namespace, labels=f"job-name={ref.name}"):
        if change == "SYNCED":
            continue
        name = str(pod["metadata"]["name"])
        status = get_status(pod)
        if status.get("phase") == "Succeeded" or has_exited_successfully(pod):
            return name
        if status.get("phase") == "Failed" and status.get("containerStatuses"):
            return name
        if change == "DELETED" or status.get("phase") == "Failed":
            message = f"the pod was stopped: {status.get('message') or status.get('reason') or 'deleted'}"
            raise PodRefused(message, _suggest_command(access, str(ref.namespace)))
        for container in status.get("containerStatuses") or ():
            waiting = (container.get("state") or {}).get("waiting") or {}
            if waiting.get("reason") in _STUCK:
                message = f"the pod's image cannot be used: {waiting.get('message') or waiting['reason']}"
                raise PodRefused(message, "Set probe.image in the preset to an image that this cluster can pull.")
        scheduled = find_condition(pod, "PodScheduled") or {}
        if scheduled.get("status") == "True":
            unscheduled.scheduled()
        elif scheduled.get("reason") == "Unschedulable":
            unscheduled.refused(name, str(scheduled.get("message")))
    raise AssertionError("a watch has no end")


async def _watch_autoscaler(access: Access, ref: ObjectRef, unscheduled: _SchedulingWait) -> None:
    """Follow the autoscaler's events about a pod that no node takes. Raises PodRefused if it adds no node. Returns if
    events cannot be read."""
    pod = await unscheduled.pod
    fields = f"involvedObject.kind=Pod,involvedObject.name={pod}"
    with contextlib.suppress(ApiError):
        async for change, event in access.client.watch("v1", "Event", ref.namespace, fields=fields):
            if change in ("ADDED", "MODIFIED") and not unscheduled.answered(event):
                message = (
                    f"the pod cannot be scheduled, and the autoscaler is not adding a node: {event.get('message')}"
                )
                raise PodRefused(message, _suggest_command(access, str(ref.namespace)))


async def _watch_refusals(access: Access, ref: ObjectRef) -> None:
    """Watch for events that the cluster refuses the Job's pod (quota, Pod Security). Raises PodRefused then. Returns
    if events cannot be read."""
    try:
        fields = f"involvedObject.kind=Job,involvedObject.name={ref.name}"
        async for change, event in access.client.watch("v1", "Event", ref.namespace, fields=fields):
            if change in ("ADDED", "MODIFIED") and event.get("reason") == "FailedCreate":
                message = str(event.get("message") or "").removeprefix("Error creating: ")
                raise PodRefused(f"the cluster rejected the pod: {message}", _RIGHTS)
    except ApiError:
        return


async def _list_egress_policies(access: Access, namespace: str) -> tuple[str, ...]:
    """The NetworkPolicies that restrict outgoing connections of all pods in a namespace. Empty if they cannot be
    read."""
    try:
        policies = await access.client.list("networking.k8s.io/v1", "NetworkPolicy", namespace)
    except ApiError:
        return ()
    return tuple(
        sorted(
            str(policy["metadata"]["name"])
            for policy in policies
            if "Egress" in (get_spec(policy).get("policyTypes") or ())
            and not any((get_spec(policy).get("podSelector") or {}).values())
        )
    )


async def _ensure_job_deletion(access: Access, ref: ObjectRef) -> None:
    """Delete a Job, even if the run is being cancelled. In that case the deletion has two seconds."""
    deletion = asyncio.ensure_future(_delete_job(access, ref))
    try:
        await asyncio.shield(deletion)
    except asyncio.CancelledError:
        with contextlib.suppress(TimeoutError, asyncio.CancelledError):
            await asyncio.wait_for(deletion, 2.0)
        raise


async def _delete_job(access: Access, ref: ObjectRef) -> None:
    with contextlib.suppress(ApiError):  # the cluster deletes it by itself later
        await access.client.delete(ref, propagation="Background")


async def delete_old_jobs(access: Access, network: str, namespace: str) -> int:
    """Delete Jobs in a namespace that remain from earlier probes and are past their deadline.

    Returns their number. Raises ApiError.
    """
    swept = 0
    for old_job in await access.client.list(
        "batch/v1", "Job", namespace, labels=f"{ROLE}={ROLE_PROBE},{NETWORK}={network}"
    ):
        deadline = float(get_spec(old_job).get("activeDeadlineSeconds") or 0.0) + KEPT
        created = datetime.fromisoformat(str(old_job["metadata"]["creationTimestamp"]).replace("Z", "+00:00"))
        if (datetime.now(UTC) - created).total_seconds() > deadline:
            meta = old_job["metadata"]
            ref = ObjectRef("batch/v1", "Job", meta["name"], meta.get("namespace"))
            swept += await access.client.delete(ref, uid=meta.get("uid"))
    return swept
