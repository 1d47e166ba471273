"""Run a platform's commands in pods in the clusters being checked (see `platforms.common.pod_commands`)."""

from __future__ import annotations

import asyncio
from collections.abc import Mapping, Sequence

from bevel_tui.clusters.connected_cluster import ConnectedCluster
from bevel_tui.clusters.jobs import LATE, JobFailed, StartedJob, name_job, require_job_permissions, start_job
from bevel_tui.kubernetes_objects.restricted_job import SCRATCH, restricted_job
from bevel_tui.network.model import Network
from bevel_tui.plan.pod_settings import apply_to_job
from bevel_tui.platforms.common.pod_commands import UNFINISHED, PodCommand, PodOutput
from bevel_tui.reachability.probe_pod.job import ROLE, START
from bevel_tui.records.commands import DIAGNOSE
from bevel_tui.records.labels import network_labels
from bevel_tui.records.objects import MutableObject
from bevel_tui.records.problem import Problem

#: extra seconds on the Job's deadline, so that our own wait times out first and can report the reason
_GRACE = 15


class ClusterPods:
    """Implements `Pods` for a run. If the user has disabled pods, `unwanted` is the reason to report."""

    def __init__(self, network: Network, clusters: Mapping[str, ConnectedCluster], unwanted: str = "") -> None:
        self._network = network
        self._clusters = clusters
        self._unwanted = unwanted

    @property
    def clusters(self) -> Sequence[str]:
        """The names of the clusters being checked."""
        return sorted(self._clusters)

    async def run(self, command: PodCommand) -> PodOutput:
        """Run the command as a Job and return its log. The Job is deleted afterwards."""
        if self._unwanted:
            return PodOutput(problem=Problem(self._unwanted))
        access = self._clusters[command.cluster]
        try:
            await require_job_permissions(access, command.namespace)
            async with start_job(access, self._build_job(command)) as job:
                return await _read_output(job, START + command.seconds)
        except JobFailed as failure:
            return PodOutput(problem=failure.problem)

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


async def _read_output(job: StartedJob, seconds: float) -> PodOutput:
    """Wait for the Job and return its log.

    If the script starts but times out, return that as a problem. Raise JobFailed for any other failure.
    """
    loop = asyncio.get_running_loop()
    deadline = loop.time() + seconds
    await job.wait_for_start(seconds)
    # A pod that had to wait for a new machine still gets the full time for its script.
    left = max(deadline - loop.time(), seconds - START)
    try:
        return PodOutput(await job.read_result(left, tail=1000))
    except JobFailed as failure:
        if failure.problem.code != LATE:
            raise
        remedy = f"To find the cause, run {DIAGNOSE.spell()}."
        return PodOutput(problem=Problem(f"the sender got no response within {left:.0f} s", remedy, code=UNFINISHED))
