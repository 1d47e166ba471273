"""Run a platform's commands in pods of the checked clusters (`platforms.common.pod_commands`)."""

from __future__ import annotations

import asyncio
from collections.abc import Mapping, Sequence

from bevel_tui.clusters.connected_cluster import ConnectedCluster
from bevel_tui.clusters.jobs import LATE, JobFailed, StartedJob, name_job, require_job_rights, start_job
from bevel_tui.network.model import Network
from bevel_tui.plan.pod_settings import apply_to_job
from bevel_tui.platforms.common.pod_commands import UNFINISHED, PodAnswer, PodCommand
from bevel_tui.reachability.probe_pod.job import ROLE, START
from bevel_tui.records.labels import network_labels
from bevel_tui.records.objects import MutableObject
from bevel_tui.records.problem import Problem
from bevel_tui.records.restricted_job import SCRATCH, restricted_job

#: seconds by which Kubernetes ends a pod later than our wait for it, so that the wait can tell why
_GRACE = 15


class ClusterPods:
    """Implements `Pods` for a run. `unwanted` is the reason why the user wants no pods, or empty."""

    def __init__(self, network: Network, clusters: Mapping[str, ConnectedCluster], unwanted: str = "") -> None:
        self._network = network
        self._clusters = clusters
        self._unwanted = unwanted

    @property
    def clusters(self) -> Sequence[str]:
        """The names of the checked clusters."""
        return sorted(self._clusters)

    async def run(self, command: PodCommand) -> PodAnswer:
        """Create the Job, wait for its end, read its log and delete it."""
        if self._unwanted:
            return PodAnswer(problem=Problem(self._unwanted))
        access = self._clusters[command.cluster]
        try:
            await require_job_rights(access, command.namespace)
            async with start_job(access, self._build_job(command)) as job:
                return await _read_answer(job, START + command.seconds)
        except JobFailed as failure:
            return PodAnswer(problem=failure.problem)

    def _build_job(self, command: PodCommand) -> MutableObject:
        job = restricted_job(
            name_job(command.role),
            command.namespace,
            {**network_labels(self._network.name), ROLE: command.role},
            container=command.role,
            image=command.image,
            script=command.script,
            arguments=command.arguments,
            environment={"HOME": "/tmp", **command.environment},  # noqa: S108 - only in the pod
            memory=command.memory,
            deadline=int(START) + command.seconds + _GRACE,
            volumes=(SCRATCH, *command.mounts),
        )
        return apply_to_job(self._network, command.cluster, job)


async def _read_answer(job: StartedJob, seconds: float) -> PodAnswer:
    """Raises JobFailed, unless the script has started and only did not end."""
    loop = asyncio.get_running_loop()
    deadline = loop.time() + seconds
    await job.wait_for_start(seconds)
    # a pod that has waited for a new machine still gets the time for its script
    left = max(deadline - loop.time(), seconds - START)
    try:
        return PodAnswer(await job.read_result(left, tail=1000))
    except JobFailed as failure:
        if failure.problem.code != LATE:
            raise
        remedy = "To find the cause, run bevel-tui diagnose."
        return PodAnswer(problem=Problem(f"its sender got no answer within {left:.0f} s", remedy, code=UNFINISHED))
