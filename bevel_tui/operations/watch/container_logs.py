"""Read the logs of failed and of running containers for a snapshot."""

from __future__ import annotations

import asyncio
import time
from collections.abc import Awaitable, Callable, Iterable, Sequence
from typing import NamedTuple

from bevel_tui.clusters.kube.client import ApiError, KubeClient
from bevel_tui.diagnosis.logs.log_lines import TAIL, is_cut_stack_dump, select_tail
from bevel_tui.diagnosis.rules.failing_containers import has_failed_last_run
from bevel_tui.diagnosis.rules.running_logs import RECENT, select_known_lines
from bevel_tui.records.objects import ContainerStatus, Pod
from bevel_tui.tasks import gather_or_stop

AT_ONCE = 6
#: number of lines for a crash in which Go prints the stacks of all goroutines
_LONG_TAIL = 5000


class LogRequest(NamedTuple):
    """The log of a container. `is_previous`: that of its run before the last restart."""

    pod: Pod
    container: str
    is_previous: bool = False
    is_running: bool = True

    @property
    def place(self) -> tuple[str, str, str]:
        """The names of the namespace, the pod and the container."""
        return str(self.pod.namespace), self.pod.name, self.container

    @property
    def key(self) -> str:
        """The key in the logs of a snapshot."""
        return "/".join(self.place)


def list_running_containers(*pods: Pod) -> list[LogRequest]:
    """The containers that run and are ready."""
    return [LogRequest(pod, one.name) for pod in pods for one in pod.all_statuses if one.is_ready and is_running(one)]


def is_running(status: ContainerStatus) -> bool:
    """Whether a container runs. The details of that state can be empty."""
    return status.value("state", "running") is not None


async def read_tail(client: KubeClient, request: LogRequest) -> tuple[str, ...]:
    """Read the end of a failed container's log, including the error above a long stack dump."""
    lines = await client.logs(*request.place, previous=request.is_previous, tail=TAIL)
    if is_cut_stack_dump(lines):
        lines = await client.logs(*request.place, previous=request.is_previous, tail=_LONG_TAIL)
    return select_tail(lines)


async def read_logs(
    requests: Sequence[LogRequest], read: Callable[[LogRequest], Awaitable[tuple[str, ...]]]
) -> dict[str, tuple[str, ...]]:
    """Read a few logs at a time, and return them by their keys. One that cannot be read is empty: it is optional evidence."""
    limit = asyncio.Semaphore(AT_ONCE)

    async def read_one(request: LogRequest) -> tuple[str, tuple[str, ...]]:
        try:
            async with limit:
                return request.key, await read(request)
        except ApiError:
            return request.key, ()

    return dict(await gather_or_stop(*map(read_one, requests)))


class ContainerLogs:
    """Last log lines of containers that failed, read once per restart. Lines of deleted pods are kept for a while."""

    def __init__(self) -> None:
        self.lines: dict[str, tuple[str, ...]] = {}
        #: uid, container, restart count, and state: running but not ready, ended, or restarted since
        self._read: set[tuple[str, str, int, str]] = set()

    def _take_unread(self, pod: Pod) -> list[LogRequest]:
        requests = []
        for status in pod.all_statuses:
            if has_failed_last_run(status):
                state = "ended" if status.terminated else "restarted"
            elif is_running(status) and not status.is_ready and pod.condition("Ready").is_false:
                state = "running"
            else:
                continue
            key = (pod.uid, status.name, status.restarts, state)
            if key not in self._read:
                self._read.add(key)
                requests.append(LogRequest(pod, status.name, is_previous=state == "restarted"))
        return requests

    async def read(self, client: KubeClient, pods: Iterable[Pod]) -> bool:
        """Read the unread logs. Return True if there are new lines."""

        async def keep_tail(request: LogRequest) -> tuple[str, ...]:
            if lines := await read_tail(client, request):
                self.lines[request.key] = lines  # at once, because a reading that is cut short is not repeated
            return lines

        logs = await read_logs([request for pod in pods for request in self._take_unread(pod)], keep_tail)
        return any(logs.values())


class RunningLogs:
    """Recent log lines of running components. Some problems only appear there.

    At most `CONTAINERS` containers are read, `LINES` lines and `BYTES` bytes of each, at intervals of at least `EVERY`
    seconds.
    """

    EVERY, SINCE, LINES, BYTES, CONTAINERS = 60.0, RECENT, 400, 1 << 16, 120

    def __init__(self) -> None:
        self.lines: dict[str, tuple[str, ...]] = {}
        self._due = 0.0

    async def read(self, client: KubeClient, pods: Iterable[Pod]) -> bool:
        """Read the logs again if the interval has passed. Return True if the lines have changed. Errors are ignored."""
        if time.monotonic() < self._due:
            return False
        self._due = time.monotonic() + self.EVERY

        async def read_known_lines(request: LogRequest) -> tuple[str, ...]:
            lines = await client.logs(*request.place, tail=self.LINES, since=self.SINCE, size=self.BYTES)
            return select_known_lines(lines)

        requests = list_running_containers(*(pod for pod in pods if pod.owner.kind == "StatefulSet"))
        logs = await read_logs(requests[: self.CONTAINERS], read_known_lines)
        last_lines, self.lines = self.lines, {key: lines for key, lines in logs.items() if lines}
        return last_lines != self.lines
