"""Read the logs of failed and of running containers for a snapshot."""

from __future__ import annotations

import asyncio
import time

from bevel_tui.clusters.kube.client import ApiError, KubeClient
from bevel_tui.diagnosis.logs.log_lines import TAIL, is_cut_stack_dump, select_tail
from bevel_tui.diagnosis.object_fields import containers
from bevel_tui.diagnosis.rules.failing_containers import has_failed_last_run
from bevel_tui.diagnosis.rules.running_logs import RECENT, select_known_lines
from bevel_tui.records.objects import Object, find_owner, get_name, get_namespace, get_status

AT_ONCE = 6
#: number of lines for a crash in which Go prints the stacks of all goroutines
_LONG_TAIL = 5000


async def read_tail(client: KubeClient, pod: Object, container: str, *, previous: bool) -> tuple[str, ...]:
    """Read the end of a failed container's log, including the error above a long stack dump."""
    pod_namespace = str(get_namespace(pod))
    lines = await client.logs(pod_namespace, get_name(pod), container, previous=previous, tail=TAIL)
    if is_cut_stack_dump(lines):
        lines = await client.logs(pod_namespace, get_name(pod), container, previous=previous, tail=_LONG_TAIL)
    return select_tail(lines)


class ContainerLogs:
    """Last log lines of containers that failed, read once per restart. Lines of deleted pods are kept for a while."""

    def __init__(self) -> None:
        self.lines: dict[str, tuple[str, ...]] = {}
        #: uid, container, restart count, and state: running but not ready, ended, or restarted since
        self._read: set[tuple[str, str, int, str]] = set()
        self._limit = asyncio.Semaphore(AT_ONCE)

    def wanted(self, pods: tuple[Object, ...]) -> list[tuple[Object, str, bool]]:
        """Return the logs that have not been read yet, as (pod, container, previous run)."""
        unread_logs = []
        for pod in pods:
            for container, entry in containers(pod):
                state = entry.get("state") or {}
                unready = "running" in state and not entry.get("ready") and _is_not_ready(pod)
                failed = has_failed_last_run(entry)
                if not failed and not unready:
                    continue
                previous = failed and not state.get("terminated")
                how = "before" if previous else "ended" if failed else "running"
                key = (str(pod["metadata"].get("uid")), container, int(entry.get("restartCount") or 0), how)
                if key not in self._read:
                    self._read.add(key)
                    unread_logs.append((pod, container, previous))
        return unread_logs

    async def read(self, client: KubeClient, wanted: list[tuple[Object, str, bool]]) -> bool:
        """Read these logs. Return True if there are new lines. Errors are ignored, because a log is optional evidence."""

        async def one(pod: Object, container: str, previous: bool) -> bool:
            async with self._limit:
                try:
                    lines = await read_tail(client, pod, container, previous=previous)
                except ApiError:
                    return False
            if lines:
                self.lines[f"{get_namespace(pod)}/{get_name(pod)}/{container}"] = lines
            return bool(lines)

        return any(await asyncio.gather(*(one(*each) for each in wanted)))


class RunningLogs:
    """Recent log lines of running components. Some problems only appear there.

    At most `CONTAINERS` containers are read, `LINES` lines and `BYTES` bytes of each, at intervals of at least `EVERY`
    seconds.
    """

    EVERY, SINCE, LINES, BYTES, CONTAINERS = 60.0, RECENT, 400, 1 << 16, 120

    def __init__(self) -> None:
        self.lines: dict[str, tuple[str, ...]] = {}
        self._due = 0.0

    async def read(self, client: KubeClient, pods: tuple[Object, ...]) -> bool:
        """Read the logs again if the interval has passed. Return True if the lines have changed. Errors are ignored."""
        current_time = time.monotonic()
        if current_time < self._due:
            return False
        self._due = current_time + self.EVERY
        limit = asyncio.Semaphore(AT_ONCE)

        async def one(where: str, pod: str, container: str) -> tuple[str, tuple[str, ...]]:
            async with limit:
                try:
                    lines = await client.logs(where, pod, container, tail=self.LINES, since=self.SINCE, size=self.BYTES)
                except ApiError:
                    lines = ()
            return f"{where}/{pod}/{container}", select_known_lines(lines)

        running_containers = [
            (str(get_namespace(pod)), get_name(pod), container)
            for pod in pods
            if (find_owner(pod) or ("", ""))[0] == "StatefulSet"
            for container, entry in containers(pod)
            if entry.get("ready") and "running" in (entry.get("state") or {})
        ]
        logs = await asyncio.gather(*(one(*each) for each in running_containers[: self.CONTAINERS]))
        last_lines, self.lines = self.lines, {key: lines for key, lines in logs if lines}
        return last_lines != self.lines


def _is_not_ready(pod: Object) -> bool:
    conditions = get_status(pod).get("conditions") or ()
    return any(c.get("type") == "Ready" and c.get("status") == "False" for c in conditions)
