"""Select the error in a node's log that most likely explains a restart or a lost channel.

The newest error is usually a consequence, which every failed request repeats. The cause is the last error before the
process exited, or the first one after it started.
"""

from __future__ import annotations

from bevel_tui.diagnosis.health.broken_path import PathPod
from bevel_tui.diagnosis.logs.log_lines import extract_message, find_age, is_error, select_error_lines
from bevel_tui.diagnosis.messages.general_remedies import find_remedy
from bevel_tui.diagnosis.messages.main_error import find_main_error
from bevel_tui.diagnosis.object_fields import age, quote, read_log
from bevel_tui.records.findings import Clue
from bevel_tui.records.objects import ContainerStatus, Pod
from bevel_tui.records.remedy import Basis
from bevel_tui.records.snapshot import ClusterSnapshot

#: how many seconds a node may take to open its ledgers
_STARTUP_SECONDS = 30.0
#: the kubelet's timestamps are in whole seconds
_ROUNDING = 1.0
_FIX_AND_RESTART = (
    "Fix the error in the node's log, then restart its pod. Keep its volumes, because the node had joined the channel."
)


def find_exit_error(cluster: ClusterSnapshot, pod: Pod, container: ContainerStatus) -> str:
    """Return the main error of a container's last run, or else the first one since its start. Return "" if there is none."""
    ended = age(cluster, (container.terminated or container.last_terminated).finished_at)
    log = read_log(cluster, pod, container.name)
    if container.running:
        log = tuple(line for line in log if (find_age(line, cluster.now) or 0.0) >= ended - _ROUNDING)
    lines = select_error_lines(log)
    if any(map(is_error, lines)):
        return quote(find_main_error(lines))
    return next((_shorten(line) for line in _list_startup_errors(cluster, pod, container)), "")


def explain_lost_channel(path_pod: PathPod, channels: tuple[str, ...]) -> Clue | None:
    """Quote the first error about one of `channels` that a node logged while it started."""
    for container in path_pod.pod.statuses:
        for line in _list_startup_errors(path_pod.cluster, path_pod.pod, container):
            if any(channel in line for channel in channels):
                error = _shorten(line)
                remedy = find_remedy(error) or _FIX_AND_RESTART
                return Clue(f"When it started, it logged: {error}", remedy, Basis.RELATED, error, (quote(line),))
    return None


def _list_startup_errors(cluster: ClusterSnapshot, pod: Pod, container: ContainerStatus) -> list[str]:
    if not container.running:
        return []
    started = age(cluster, container.running.started_at)
    errors = []
    for line in filter(is_error, read_log(cluster, pod, container.name)):
        line_age = find_age(line, cluster.now)
        if line_age is not None and started - _STARTUP_SECONDS <= line_age <= started + _ROUNDING:
            errors.append(line)
    return errors


def _shorten(line: str) -> str:
    """Return a line's message without the stack trace that was joined to it."""
    return quote(extract_message(line).partition("; ")[0])
