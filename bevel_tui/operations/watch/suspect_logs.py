"""Read the logs that may explain a problem, from controllers that should have acted and from pods that run but do not
work.
"""

from __future__ import annotations

import asyncio
from collections import Counter, defaultdict
from collections.abc import Mapping

from bevel_tui.clusters.kube.client import KubeClient
from bevel_tui.diagnosis.causes.server_lookup import find_mentioned_servers
from bevel_tui.diagnosis.logs.log_lines import select_harmless_events, select_problem_lines
from bevel_tui.diagnosis.messages.log_topics import Topic, select_program_lines
from bevel_tui.diagnosis.messages.rejection_reasons import find_rejected_namespaces, select_rejections
from bevel_tui.diagnosis.object_fields import has_ready_containers
from bevel_tui.diagnosis.relations.ledger_nodes import is_on_dead_machine
from bevel_tui.diagnosis.rules.failing_containers import has_failed_last_run
from bevel_tui.diagnosis.rules.stalled_containers import find_overdue_containers, select_failing_loop
from bevel_tui.operations.watch.container_logs import (
    LogRequest,
    is_running,
    list_running_containers,
    read_logs,
    read_tail,
)
from bevel_tui.records.findings import FindingDraft
from bevel_tui.records.objects import Pod
from bevel_tui.records.snapshot import ClusterSnapshot

#: limits: lines and seconds of log per running container, and containers per query
_MAX_LINES = 600
_SINCE_SECONDS = 900
_MAX_CONTAINERS = 30
#: maximum number of pods per controller whose logs are read
_MAX_PODS = 3
#: maximum number of rejections to keep from a server's log
_MAX_REJECTIONS = 5


class LogReader:
    """Reads container logs and caches them, so that the rules and the comparison of siblings share one request."""

    def __init__(self, client: KubeClient, snapshot: ClusterSnapshot) -> None:
        self._client = client
        self._snapshot = snapshot
        self._lines: dict[str, tuple[str, ...] | None] = {}
        self._requested: set[str] = set()
        self._locks: dict[str, asyncio.Lock] = defaultdict(asyncio.Lock)

    async def read(self, requests: list[LogRequest]) -> dict[str, tuple[str, ...]]:
        """Return the log lines for each request, by key. An unreadable log has no lines, and is not awaited twice."""
        failed = self._requested - self._lines.keys()
        logs = await read_logs([request for request in requests if request.key not in failed], self.find_lines)
        self._requested.update(request.key for request in requests)
        return {request.key: logs.get(request.key, ()) for request in requests}

    async def find_lines(self, request: LogRequest) -> tuple[str, ...] | None:
        """Return one log, or None if it is unavailable. Only a finished read is cached."""
        async with self._locks[request.key]:
            if request.key not in self._lines:
                self._lines[request.key] = await self._fetch(request)
        return self._lines[request.key]

    async def _fetch(self, request: LogRequest) -> tuple[str, ...] | None:
        if is_on_dead_machine(self._snapshot, request.pod):
            return None
        if request.is_running:
            return await self._client.find_logs(*request.place, tail=_MAX_LINES, since=_SINCE_SECONDS)
        return await read_tail(self._client, request)


async def read_controller_logs(
    reader: LogReader, pods: tuple[Pod, ...], topics: Mapping[str, Topic]
) -> dict[str, tuple[str, ...]]:
    """Return the last log lines of failing controllers, and the warnings and errors of running ones.

    `topics` is keyed by ``namespace/pod``.
    """
    requests: list[LogRequest] = []
    for pod in _limit_pods(pods):
        for status in pod.all_statuses:
            if has_failed_last_run(status) and not status.is_ready:
                requests.append(LogRequest(pod, status.name, is_previous=not status.terminated, is_running=False))
            elif is_running(status):
                requests.append(LogRequest(pod, status.name))
    logs = await reader.read(requests[:_MAX_CONTAINERS])
    for request in requests[:_MAX_CONTAINERS]:
        if request.is_running:
            topic = topics.get(request.key.rpartition("/")[0], Topic())
            logs[request.key] = select_program_lines(logs[request.key], topic)
    return {key: lines for key, lines in logs.items() if lines}


async def read_suspect_logs(
    reader: LogReader, snapshot: ClusterSnapshot, suspects: tuple[Pod, ...]
) -> dict[str, tuple[str, ...]]:
    """Return the warnings and errors logged by the suspect pods, and by the servers that those lines mention."""
    logs = await _read_complaints(reader, snapshot, suspects)
    servers: dict[tuple[str | None, str], Pod] = {}
    for pod in suspects:
        lines = (line for request in list_running_containers(pod) for line in logs.get(request.key, ()))
        servers |= {(server.namespace, server.name): server for server in find_mentioned_servers(snapshot, pod, lines)}
    return await _read_complaints(reader, snapshot, tuple(servers.values())) | logs


async def _read_complaints(
    reader: LogReader, snapshot: ClusterSnapshot, suspects: tuple[Pod, ...]
) -> dict[str, tuple[str, ...]]:
    """Return the warnings and errors logged by the suspect pods, excluding those that healthy pods also log.

    For a pod without any, return its last log lines instead.
    """
    requests = list_running_containers(*suspects)[:_MAX_CONTAINERS]
    peers = list_running_containers(*_find_healthy_peers(snapshot, suspects))
    fetched_logs = await reader.read([*peers, *requests])
    common_complaints = {complaint for peer in peers for complaint in select_problem_lines(fetched_logs[peer.key])}
    logs: dict[str, tuple[str, ...]] = {}
    for request in requests:
        lines = fetched_logs[request.key]
        logs[request.key] = tuple(select_problem_lines(lines, common_complaints).values()) or select_harmless_events(
            lines
        )
    return {key: lines for key, lines in logs.items() if lines}


async def read_rejections(
    reader: LogReader, snapshot: ClusterSnapshot, findings: tuple[FindingDraft, ...]
) -> dict[str, tuple[str, ...]]:
    """Return the latest log lines in which servers explain why they rejected a client.

    This is for clients that were rejected without being given a reason. Only servers in the same namespace as such a
    client are read.
    """
    places = find_rejected_namespaces(findings) if findings else set()  # it loads the log patterns of all platforms
    requests = list_running_containers(*(pod for pod in snapshot.of("Pod") if pod.namespace in places))
    logs = await reader.read(requests[:_MAX_CONTAINERS])
    rejections = {key: select_rejections(lines) for key, lines in logs.items()}
    return {key: lines[-_MAX_REJECTIONS:] for key, lines in rejections.items() if lines}


async def read_overdue_logs(reader: LogReader, snapshot: ClusterSnapshot) -> dict[str, tuple[str, ...]]:
    """Return the repeated errors logged by containers that should have finished long ago."""
    requests = [LogRequest(pod, container) for pod, container in find_overdue_containers(snapshot)][:_MAX_CONTAINERS]
    logs = await reader.read(requests)
    repeated_errors = {key: select_failing_loop(lines) for key, lines in logs.items()}
    return {key: lines for key, lines in repeated_errors.items() if lines}


def _limit_pods(programs: tuple[Pod, ...]) -> list[Pod]:
    """Return at most `_MAX_PODS` pods per controller, preferring those that are not ready."""
    counts: Counter[object] = Counter()
    chosen_pods = []
    for pod in sorted(programs, key=has_ready_containers):
        program = pod.namespace, pod.owner.kind, pod.owner.name
        counts[program] += 1
        if counts[program] <= _MAX_PODS:
            chosen_pods.append(pod)
    return chosen_pods


def _find_healthy_peers(snapshot: ClusterSnapshot, suspects: tuple[Pod, ...]) -> list[Pod]:
    """Return up to `_MAX_PODS` ready pods that use the same images as the suspects."""
    if not suspects:
        return []
    images = {status.image for pod in suspects for status in pod.all_statuses}
    suspect_names = {(pod.namespace, pod.name) for pod in suspects}
    others = (pod for pod in snapshot.of("Pod") if (pod.namespace, pod.name) not in suspect_names)
    return [pod for pod in others if any(one.is_ready and one.image in images for one in pod.all_statuses)][:_MAX_PODS]
