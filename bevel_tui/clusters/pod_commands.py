"""Run a platform's commands in pods of the checked clusters (`platforms.common.pod_commands`)."""

from __future__ import annotations

import secrets
from collections.abc import Mapping, Sequence
from typing import Any

from bevel_tui.clusters.connected_cluster import Access
from bevel_tui.clusters.labels import network_labels
from bevel_tui.clusters.probe_pod import PodRefused, log_of, needed_rights
from bevel_tui.kube.client import ApiError
from bevel_tui.network.model import Network
from bevel_tui.plan.pod_settings import apply_to_job
from bevel_tui.platforms.common.pod_commands import PodAnswer, PodCommand
from bevel_tui.reachability.probe_pod.job import ROLE, START
from bevel_tui.records.restricted_job import SCRATCH, restricted_job
from bevel_tui.records.shell import kubectl
from bevel_tui.records.steps import ObjectRef
from bevel_tui.survey.permissions import describe_needs, find_missing_rights

_LINES = 1000
_RIGHTS = "You need permission to create and delete Jobs, to watch pods and events, and to read logs in that namespace."


class ClusterPods:
    """Implements `Pods` for a run. `unwanted` is the reason why the user wants no pods, or empty."""

    def __init__(self, network: Network, clusters: Mapping[str, Access], unwanted: str = "") -> None:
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
            return PodAnswer(refused=self._unwanted)
        access = self._clusters[command.cluster]
        name = f"bevel-tui-{command.role}-{secrets.token_hex(4)}"
        ref = ObjectRef("batch/v1", "Job", name, command.namespace)
        see = f"See: {kubectl(access.context, command.namespace)} get pods,events -l {ROLE}={command.role}"
        try:
            if denied := await find_missing_rights(access.client, needed_rights(command.namespace)):
                message = f"you do not have permission to start a pod in {command.cluster}: {'; '.join(describe_needs(denied))}"
                return PodAnswer(refused=message, remedy=_RIGHTS)
            await access.client.create(self._build_job(name, command))
        except ApiError as error:
            return PodAnswer(refused=f"cluster {command.cluster} rejected the pod: {error.message}", remedy=see)
        try:
            return PodAnswer(await log_of(access, ref, command.role, START + command.seconds, tail=_LINES))
        except PodRefused as refusal:
            return PodAnswer(refused=refusal.words, remedy=refusal.remedy)
        except TimeoutError:
            message = f"Job {name} did not finish within {START + command.seconds:.0f} s"
            return PodAnswer(refused=message, remedy=see)
        except ApiError as error:
            return PodAnswer(refused=f"cluster {command.cluster} is not responding: {error.message}")

    def _build_job(self, name: str, command: PodCommand) -> dict[str, Any]:
        job = restricted_job(
            name,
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
