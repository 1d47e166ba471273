"""Follow the log of a short-lived pod while its script runs."""

from __future__ import annotations

import asyncio
from collections.abc import AsyncGenerator
from contextlib import aclosing

from bevel_tui.clusters.connected_cluster import ConnectedCluster
from bevel_tui.clusters.jobs import JobFailed, require_job_rights, start_job
from bevel_tui.clusters.kube.client import ApiError
from bevel_tui.platforms.common.access.ledger_access import PodUnavailable
from bevel_tui.platforms.common.pod_commands import PodCommand
from bevel_tui.reachability.probe_pod.job import START
from bevel_tui.records.objects import Object
from bevel_tui.tasks import run_tasks

#: log lines that are read after a lost connection
_LINES = 100_000
#: log lines that are read after the end of the pod
_LAST = 1000
#: seconds before a lost connection is opened again
_PAUSE = 0.5


async def follow_pod_lines(access: ConnectedCluster, command: PodCommand, job: Object) -> AsyncGenerator[str]:
    """Run `job` and yield the lines of its container until it ends. Raises PodUnavailable."""
    count = 0
    try:
        await require_job_rights(access, command.namespace)
        async with start_job(access, job) as started:
            pod = await started.wait_for_start(START + command.seconds)
            ending = asyncio.create_task(started.read_result(START + command.seconds, tail=_LAST))
            async with run_tasks(ending), aclosing(_follow_log(access, command, pod, ending)) as lines:
                async for line in lines:
                    count += 1
                    yield line
                last_lines = await ending
    except JobFailed as failure:
        if count:  # the cluster ended the pod after its deadline
            return
        raise PodUnavailable(failure.problem.cause, failure.problem.remedy or None) from None
    if not count and not last_lines:
        raise PodUnavailable(f"the pod in {command.cluster} exited without output")
    for line in last_lines[count:] if count < _LAST else ():  # the stream may have ended before the last lines
        yield line


async def _follow_log(
    access: ConnectedCluster, command: PodCommand, pod: str, ending: asyncio.Task[tuple[str, ...]]
) -> AsyncGenerator[str]:
    """Yield each line once until `ending` is done, over as many connections as that takes."""
    newest = ("", 0)
    while True:
        place = ("", 0)
        try:
            lines = access.client.follow_logs(command.namespace, pod, command.role, tail=_LINES, timestamps=True)
            async for line in lines:
                time, _, text = line.partition(" ")
                place = (time, place[1] + 1 if time == place[0] else 0)
                if place > newest:  # a new connection begins with the first line again
                    newest = place
                    yield text
        except ApiError:
            pass  # the connection was lost, or the pod is gone
        await asyncio.wait({ending}, timeout=_PAUSE)
        if ending.done():
            return
