"""Follow the log of a short-lived pod while its script runs."""

from __future__ import annotations

import asyncio
from collections.abc import AsyncGenerator
from contextlib import aclosing

from bevel_tui.clusters.connected_cluster import ConnectedCluster
from bevel_tui.clusters.jobs import JobFailed, require_job_permissions, start_job
from bevel_tui.clusters.kube.client import ApiError
from bevel_tui.platforms.common.access.ledger_access import PodUnavailable
from bevel_tui.platforms.common.pod_commands import PodCommand
from bevel_tui.reachability.probe_pod.job import START
from bevel_tui.records.objects import Object
from bevel_tui.tasks import run_tasks

#: how many log lines to request when connecting or reconnecting
_LINES = 100_000
#: how many log lines to read after the pod has exited
_FINAL_LINES = 1000
#: seconds to wait before reconnecting
_PAUSE = 0.5


async def follow_pod_lines(access: ConnectedCluster, command: PodCommand, job: Object) -> AsyncGenerator[str]:
    """Run `job` and yield its container's log lines until it exits. Raise PodUnavailable if it produces no output."""
    count = 0
    try:
        await require_job_permissions(access, command.namespace)
        async with start_job(access, job) as started:
            pod = await started.wait_for_start(START + command.seconds)
            ending = asyncio.create_task(started.read_result(START + command.seconds, tail=_FINAL_LINES))
            async with run_tasks(ending), aclosing(_follow_log(access, command, pod, ending)) as lines:
                async for line in lines:
                    count += 1
                    yield line
                last_lines = await ending
    except JobFailed as failure:
        if count:  # the cluster stopped the pod at its deadline
            return
        raise PodUnavailable(failure.problem.cause, failure.problem.remedy or None) from None
    if not count and not last_lines:
        raise PodUnavailable(f"the pod in {command.cluster} exited without output")
    for line in last_lines[count:] if count < _FINAL_LINES else ():  # the stream may have ended before the last lines
        yield line


async def _follow_log(
    access: ConnectedCluster, command: PodCommand, pod: str, ending: asyncio.Task[tuple[str, ...]]
) -> AsyncGenerator[str]:
    """Yield each log line exactly once until the `ending` task is done, reconnecting as often as necessary."""
    newest = ("", 0)
    while True:
        place = ("", 0)
        try:
            lines = access.client.follow_logs(command.namespace, pod, command.role, tail=_LINES, timestamps=True)
            async for line in lines:
                time, _, text = line.partition(" ")
                place = (time, place[1] + 1 if time == place[0] else 0)
                if place > newest:  # each new connection starts from the first line again
                    newest = place
                    yield text
        except ApiError:
            pass  # the connection was lost, or the pod is gone
        await asyncio.wait({ending}, timeout=_PAUSE)
        if ending.done():
            return
