"""Read the logs of a release's containers, both as evidence for the diagnosis and to report them as events."""

from __future__ import annotations

import asyncio
import re
from dataclasses import dataclass, field
from typing import Literal, NamedTuple

from bevel_tui.clusters.kube.client import ApiError
from bevel_tui.diagnosis.logs.log_lines import remove_escape_codes, select_error_lines
from bevel_tui.operations.deploy.install.job_errors import JobErrors
from bevel_tui.operations.deploy.install.release_objects import ReleaseObjects, find_workload
from bevel_tui.platforms.registry import platform
from bevel_tui.records.events import JOB_PROGRESS, LogLine
from bevel_tui.records.findings import Finding
from bevel_tui.records.objects import Pod
from bevel_tui.records.operator_waits import OperatorWait
from bevel_tui.records.snapshot import ClusterSnapshot
from bevel_tui.records.steps import ObjectRef

_LOG_LINES = 40
#: Seconds between reads of the logs of running containers.
_READ_INTERVAL_SECONDS = 2.0
_NUMBERS = re.compile(r"[0-9a-f]{8,}|\d+")


def count_overlap(before: tuple[str, ...], now: tuple[str, ...]) -> int:
    """Return how many lines at the start of `now` repeat the end of `before`, given two successive tails of a log."""
    for length in range(min(len(before), len(now)), 0, -1):
        if before[-length:] == now[:length]:
            return length
    return 0


class _EndedContainer(NamedTuple):
    """A terminated container whose log needs to be read.

    - `restarts`: the kubelet is restarting it, so the relevant log is the previous one
    - `failed`: it exited with an error, rather than being stopped along with its pod
    - `job`: the name of its Job, if this step started it
    """

    pod: Pod
    name: str
    restarts: bool
    failed: bool
    job: str | None


@dataclass(slots=True)
class ReleaseLogs:
    """Collects and reports the container logs of one release while its step is running."""

    objects: ReleaseObjects
    #: The errors of the release's Jobs, across all attempts.
    job_errors: JobErrors = field(default_factory=JobErrors)
    #: The other operators that a Job is waiting for, once an attempt during this step has confirmed it.
    operator_wait: OperatorWait | None = None
    #: The most recently read lines, keyed by ``namespace/pod/container``.
    _reported: dict[str, tuple[str, ...]] = field(default_factory=dict)
    #: The log lines already reported as the cause of a problem, with numbers normalized.
    _causes: set[str] = field(default_factory=set)
    #: The last line logged by a Job that is waiting for the ledger.
    _progress: str = ""
    _followed_at: float = float("-inf")

    async def fetch(self, snapshot: ClusterSnapshot) -> bool:
        """Read the logs of the release's containers, and return whether there is new evidence of a failure.

        Failed containers are read once per restart. Successful Job containers are read too, because their pods get
        deleted. Running containers are read while a user is watching the step.
        """
        await self._follow_running(snapshot)
        ctx = self.objects.ctx
        cluster = self.objects.step.cluster
        ended_containers = self._find_ended_containers(snapshot)
        for container in ended_containers:
            source = f"{container.pod.namespace}/{container.pod.name}/{container.name}"
            lines = await self._read(container.pod, container.name, previous=container.restarts)
            if container.failed and not container.restarts and await self._has_restarted(container):
                # That log came from the new attempt, so it does not show why the first one failed.
                lines = await self._read(container.pod, container.name, previous=True)
            if lines and container.failed:
                ctx.failure_logs.setdefault(cluster, {})[source] = lines
            if container.job is not None:
                now = asyncio.get_running_loop().time()
                self.job_errors.ended(container.job, container.name, lines, now, failed=container.failed)
            self._report(source, lines, "problem" if container.failed else "output")
        return any(container.failed for container in ended_containers)

    def _find_ended_containers(self, snapshot: ClusterSnapshot) -> list[_EndedContainer]:
        """Return the relevant containers that have terminated since the last call."""
        fetched = self.objects.ctx.fetched_logs
        own_workloads = self.objects.own_workloads(hooks=True)
        watched_workloads = own_workloads | self.objects.needed_workloads(partly=True)
        ended_containers = []
        for pod in snapshot.of("Pod"):
            workload = find_workload(snapshot, pod, "Pod")
            is_own_job = workload in own_workloads and workload.kind == "Job" and pod.uid not in self.objects.history
            for status in pod.all_statuses:
                end = status.terminated or status.last_terminated
                # A container that runs again has counted the restart, but still reports the end of its previous run.
                key = (pod.uid, status.name, status.restarts - 1 if status.running else status.restarts)
                # A container that was killed along with its pod does not explain the failure.
                failed = end.exit_code != 0 and not pod.is_being_deleted
                # A container that is ready again has got over the error of its previous run.
                is_relevant = is_own_job or (failed and not status.is_ready and workload in watched_workloads)
                if end and is_relevant and key not in fetched:
                    fetched.add(key)
                    job = workload.name if is_own_job else None
                    ended_containers.append(_EndedContainer(pod, status.name, not status.terminated, failed, job))
        return ended_containers

    async def _follow_running(self, snapshot: ClusterSnapshot) -> None:
        """Report the progress of long-running Jobs and, if a user is watching this step, all container output."""
        step = self.objects.step
        control = self.objects.ctx.control
        now = asyncio.get_running_loop().time()
        is_watched = control is not None and control.watched == step.id
        if not (is_watched or step.waits_up_to) or now - self._followed_at < _READ_INTERVAL_SECONDS:
            return
        self._followed_at = now
        own_workloads = self.objects.own_workloads(hooks=True)
        for pod in snapshot.of("Pod"):
            if find_workload(snapshot, pod, "Pod") in own_workloads:
                await self._follow_pod(pod, is_watched=is_watched)

    async def _follow_pod(self, pod: Pod, *, is_watched: bool) -> None:
        step = self.objects.step
        for status in pod.all_statuses:
            if not status.running:
                continue
            lines = await self._read(pod, status.name)
            if is_watched:
                self._report(f"{pod.namespace}/{pod.name}/{status.name}", lines, "output")
            if step.waits_up_to and lines and lines[-1] != self._progress:
                self._record_progress(lines[-1])

    def _record_progress(self, line: str) -> None:
        ctx = self.objects.ctx
        step = self.objects.step
        text = remove_escape_codes(line)
        wait = platform(ctx.network.platform.type).checks().read_job_wait(ctx.network, step, text)
        # the first line may be older than the step, and the Job may be about to finish
        self.operator_wait = wait if self._progress else None
        self._progress = line
        if wait is None:
            ctx.notify(step, text, code=JOB_PROGRESS)

    async def _has_restarted(self, container: _EndedContainer) -> bool:
        """Return whether a terminated container is already running again.

        This can happen because the kubelet restarts a container immediately after its first failure.
        """
        try:
            pod = Pod(
                await self.objects.access.client.get(
                    ObjectRef("v1", "Pod", container.pod.name, container.pod.namespace)
                )
            )
        except ApiError:
            return False
        return any(status.name == container.name and "running" in status.part("state") for status in pod.all_statuses)

    async def _read(self, pod: Pod, container: str, *, previous: bool = False) -> tuple[str, ...]:
        client = self.objects.access.client
        try:
            return await client.logs(str(pod.namespace), pod.name, container, previous=previous, tail=_LOG_LINES)
        except ApiError:
            return ()  # the diagnosis also works without logs

    def report_failure(self, snapshot: ClusterSnapshot, finding: Finding) -> None:
        """Emit the logs related to a terminal finding as events, because the pods may soon be gone."""
        if finding.kind == "Job":
            prefix = f"{finding.namespace}/{finding.name}-"
        elif finding.kind == "Pod":
            prefix = f"{finding.namespace}/{finding.name}/"
        else:
            return
        for source, lines in snapshot.logs.items():
            if source.startswith(prefix):
                self._report(source, lines, "problem")

    def _report(self, source: str, lines: tuple[str, ...], content_kind: Literal["problem", "output"]) -> None:
        """Emit the lines of a log that have not been reported yet."""
        previous_lines = self._reported.get(source, ())
        if previous_lines == lines:
            return
        self._reported[source] = lines
        new_lines = lines[count_overlap(previous_lines, lines) :]
        error_lines = set(select_error_lines(new_lines)) if content_kind == "problem" else set()
        step = self.objects.step
        for line in map(remove_escape_codes, new_lines):
            line_without_numbers = _NUMBERS.sub("0", line)  # retries differ only in times and ports
            is_cause = line.rstrip() in error_lines and line_without_numbers not in self._causes
            if is_cause:
                self._causes.add(line_without_numbers)
            kind: Literal["problem", "output"] = "problem" if is_cause else "output"
            self.objects.ctx.emit(LogLine(step=step.id, cluster=step.cluster, source=source, text=line, about=kind))
