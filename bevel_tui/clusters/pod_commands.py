"""Run a platform's commands in pods of the checked clusters (`platforms.common.pod_commands`)."""

from __future__ import annotations

from collections.abc import Mapping, Sequence
from typing import Any

from bevel_tui.clusters.connected_cluster import ConnectedCluster
from bevel_tui.clusters.jobs import JobFailed, name_job, require_job_rights, run_job
from bevel_tui.network.model import Network
from bevel_tui.plan.pod_settings import apply_to_job
from bevel_tui.platforms.common.pod_commands import PodAnswer, PodCommand
from bevel_tui.reachability.probe_pod.job import ROLE, START
from bevel_tui.records.labels import network_labels
from bevel_tui.records.problem import Problem
from bevel_tui.records.restricted_job import SCRATCH, restricted_job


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
            return PodAnswer(await run_job(access, self._build_job(command), START + command.seconds))
        except JobFailed as failure:
            return PodAnswer(problem=failure.problem)

    def _build_job(self, command: PodCommand) -> dict[str, Any]:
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
            deadline=int(START) + command.seconds,
            volumes=(SCRATCH, *command.mounts),
        )
        return apply_to_job(self._network, command.cluster, job)
