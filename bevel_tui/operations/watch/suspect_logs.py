"""Read the logs that may explain a problem: those of the programs that should have acted, and of pods that run but do not work."""

from __future__ import annotations

import asyncio
from collections import Counter
from collections.abc import Mapping
from typing import NamedTuple

from bevel_tui.clusters.kube.client import ApiError, KubeClient
from bevel_tui.diagnosis.causes.server_lookup import find_mentioned_servers
from bevel_tui.diagnosis.logs.log_lines import select_complaints, select_harmless_events
from bevel_tui.diagnosis.messages.log_topics import Topic, select_program_lines
from bevel_tui.diagnosis.messages.rejection_reasons import find_rejected_namespaces, select_rejections
from bevel_tui.diagnosis.object_fields import containers, has_ready_containers
from bevel_tui.diagnosis.rules.failing_containers import has_failed_last_run
from bevel_tui.diagnosis.rules.stalled_containers import find_overdue_containers, select_failing_loop
from bevel_tui.operations.watch.container_logs import read_tail
from bevel_tui.records.findings import Finding
from bevel_tui.records.objects import Object, find_owner, get_name, get_namespace
from bevel_tui.records.snapshot import ClusterSnapshot

#: limits for logs: lines and seconds of a running container, containers for one purpose, requests at once
_LINES, _SINCE, _CONTAINERS, _AT_ONCE = 400, 900, 30, 6
#: maximum number of pods of one program whose logs are read
_PODS = 3
#: maximum number of rejections that are kept of a server's log
_REJECTIONS = 5


class _LogRequest(NamedTuple):
    pod: Object
    container: str
    #: the log of the run before the last restart
    is_previous: bool = False
    is_running: bool = True

    @property
    def key(self) -> str:
        return f"{get_namespace(self.pod)}/{get_name(self.pod)}/{self.container}"


class LogReader:
    """Reads each log once, for all who ask for it."""

    def __init__(self, client: KubeClient) -> None:
        self._client = client
        self._limit = asyncio.Semaphore(_AT_ONCE)
        self._lines: dict[str, tuple[str, ...]] = {}

    async def read(self, requests: list[_LogRequest]) -> dict[str, tuple[str, ...]]:
        """Return the lines for each request by its key. A log that cannot be read is empty."""
        new_requests = {request.key: request for request in requests if request.key not in self._lines}
        logs = await asyncio.gather(*map(self._fetch, new_requests.values()))
        self._lines |= zip(new_requests, logs, strict=True)
        return {request.key: self._lines[request.key] for request in requests}

    async def _fetch(self, request: _LogRequest) -> tuple[str, ...]:
        where, pod_name = str(get_namespace(request.pod)), get_name(request.pod)
        async with self._limit:
            try:
                if request.is_running:
                    return await self._client.logs(where, pod_name, request.container, tail=_LINES, since=_SINCE)
                return await read_tail(self._client, request.pod, request.container, previous=request.is_previous)
            except ApiError:
                return ()


async def read_program_logs(
    reader: LogReader, pods: tuple[Object, ...], topics: Mapping[str, Topic]
) -> dict[str, tuple[str, ...]]:
    """Return the last lines of programs that fail, and the complaints of those that run. `topics` are by ``namespace/pod``."""
    requests: list[_LogRequest] = []
    for pod in _limit_pods(pods):
        for container, entry in containers(pod):
            state = entry.get("state") or {}
            if has_failed_last_run(entry) and not entry.get("ready"):
                requests.append(_LogRequest(pod, container, is_previous="terminated" not in state, is_running=False))
            elif "running" in state:
                requests.append(_LogRequest(pod, container))
    logs = await reader.read(requests[:_CONTAINERS])
    for request in requests[:_CONTAINERS]:
        if request.is_running:
            topic = topics.get(request.key.rpartition("/")[0], Topic())
            logs[request.key] = select_program_lines(logs[request.key], topic)
    return {key: lines for key, lines in logs.items() if lines}


async def read_suspect_logs(
    reader: LogReader, snapshot: ClusterSnapshot, suspects: tuple[Object, ...]
) -> dict[str, tuple[str, ...]]:
    """Return the complaints of running pods, and those of the servers that they mention."""
    logs = await _read_complaints(reader, snapshot, suspects)
    servers: dict[tuple[str | None, str], Object] = {}
    for pod in suspects:
        lines = (line for request in _list_running(pod) for line in logs.get(request.key, ()))
        servers |= {
            (get_namespace(each), get_name(each)): each for each in find_mentioned_servers(snapshot, pod, lines)
        }
    return await _read_complaints(reader, snapshot, tuple(servers.values())) | logs


async def _read_complaints(
    reader: LogReader, snapshot: ClusterSnapshot, suspects: tuple[Object, ...]
) -> dict[str, tuple[str, ...]]:
    """Return the complaints of running pods, without those that pods without a problem have too. Pods without a complaint give
    their last lines."""
    requests = [request for pod in suspects for request in _list_running(pod)][:_CONTAINERS]
    peers = [request for pod in _find_healthy_peers(snapshot, suspects) for request in _list_running(pod)]
    fetched_logs = await reader.read([*peers, *requests])
    common_complaints = {complaint for peer in peers for complaint in select_complaints(fetched_logs[peer.key])}
    logs: dict[str, tuple[str, ...]] = {}
    for request in requests:
        lines = fetched_logs[request.key]
        logs[request.key] = tuple(select_complaints(lines, common_complaints).values()) or select_harmless_events(lines)
    return {key: lines for key, lines in logs.items() if lines}


async def read_rejections(
    reader: LogReader, snapshot: ClusterSnapshot, findings: tuple[Finding, ...]
) -> dict[str, tuple[str, ...]]:
    """Return the last rejections of the servers beside clients that were not told the reason."""
    places = find_rejected_namespaces(findings)
    requests = [request for pod in snapshot.of("Pod") if get_namespace(pod) in places for request in _list_running(pod)]
    logs = await reader.read(requests[:_CONTAINERS])
    return {key: rejections[-_REJECTIONS:] for key, lines in logs.items() if (rejections := select_rejections(lines))}


async def read_overdue_logs(reader: LogReader, snapshot: ClusterSnapshot) -> dict[str, tuple[str, ...]]:
    """Return the repeated errors of containers that should have finished long ago."""
    requests = [_LogRequest(pod, container) for pod, container in find_overdue_containers(snapshot)][:_CONTAINERS]
    logs = await reader.read(requests)
    return {key: loop for key, lines in logs.items() if (loop := select_failing_loop(lines))}


def _list_running(pod: Object) -> list[_LogRequest]:
    """The containers of a pod that run and are ready."""
    return [
        _LogRequest(pod, container)
        for container, entry in containers(pod)
        if entry.get("ready") and "running" in (entry.get("state") or {})
    ]


def _limit_pods(programs: tuple[Object, ...]) -> list[Object]:
    """The pods of programs, at most `_PODS` of each. Those that are not ready are first."""
    counts: Counter[object] = Counter()
    chosen_pods = []
    for pod in sorted(programs, key=has_ready_containers):
        program = get_namespace(pod), find_owner(pod)
        counts[program] += 1
        if counts[program] <= _PODS:
            chosen_pods.append(pod)
    return chosen_pods


def _find_healthy_peers(snapshot: ClusterSnapshot, suspects: tuple[Object, ...]) -> list[Object]:
    """Ready pods with the same images as the suspects, at most `_PODS`."""
    images = {entry.get("image") for pod in suspects for _, entry in containers(pod)}
    suspect_names = {(get_namespace(pod), get_name(pod)) for pod in suspects}
    peers = [
        pod
        for pod in (snapshot.of("Pod") if images else ())
        if (get_namespace(pod), get_name(pod)) not in suspect_names
        and any(entry.get("ready") and entry.get("image") in images for _, entry in containers(pod))
    ]
    return peers[:_PODS]
