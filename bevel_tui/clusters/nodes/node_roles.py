"""Determine a node's role from its log, since a node that is responding may not have joined the others yet."""

from __future__ import annotations

import re
from collections.abc import Iterable

from bevel_tui.charts.pod_behaviour import Behaviour, Leadership
from bevel_tui.clusters.interfaces import ClusterClient
from bevel_tui.clusters.kube.client import ApiError
from bevel_tui.diagnosis.logs.log_lines import remove_escape_codes
from bevel_tui.platforms.common.checks import LedgerRebuild, LedgerRecovery
from bevel_tui.records.objects import Object, Pod

#: maximum number of log lines to read; a node logs its consensus messages soon after it restarts
_LINES = 2000
#: a node logs little else during a rebuild
_REBUILD_LINES = 200
#: seconds after which a ready node is assumed to have started, because higher log levels hide the startup message
STARTUP_LOG_TIMEOUT = 120.0


async def reports_consensus(client: ClusterClient, pod: Object, node: Behaviour) -> bool:
    """Return whether the pod's log shows it participating in consensus.

    Raise ApiError if the cluster does not respond.
    """
    if node.consensus is None:
        return True
    logs = await _read_logs(client, Pod(pod), node)
    return all(any(re.fullmatch(node.consensus.pattern, line) for line in lines) for lines in logs)


async def reports_start(client: ClusterClient, pod: Object, endorser: Behaviour) -> bool:
    """Return whether the pod's log shows that it accepts transactions.

    Raise ApiError if the cluster does not respond.
    """
    return any(
        endorser.endorser_line in line for lines in await _read_logs(client, Pod(pod), endorser) for line in lines
    )


async def read_rebuild(client: ClusterClient, pod: Pod, recovery: LedgerRecovery | None) -> LedgerRebuild | None:
    """Return the rebuild that the pod's log shows as unfinished. Raise ApiError if the cluster does not respond."""
    if recovery is None or recovery.find_rebuild is None:
        return None
    for container in pod.pod_spec.containers:
        if any(port.number("containerPort") == recovery.rebuild_port for port in container.ports):
            return recovery.find_rebuild(await _read_log(client, pod, container.name, _REBUILD_LINES))
    return None


async def count_led_channels(client: ClusterClient, pod: Object, node: Behaviour) -> int:
    """Return the number of channels that the pod's node leads. Raise ApiError if the cluster does not respond.

    Return 0 if the ledger has no stable leader or the log cannot be read. A leader logs every block, so the end of its
    log covers all active channels.
    """
    if node.consensus is None or node.consensus.leadership is None:
        return 0
    logs = await _read_logs(client, Pod(pod), node)
    return sum(len(find_led_channels(lines, node.consensus.leadership)) for lines in logs)


def find_led_channels(lines: Iterable[str], leadership: Leadership) -> set[str]:
    """Return the channels that a node leads as of the end of its log."""
    channels: set[str] = set()
    for line in lines:
        match = re.search(leadership.held, line)
        if match:
            channels.add(match[1])
        elif match := re.search(leadership.changed, line):
            channels.discard(match[1])
    return channels


async def _read_logs(client: ClusterClient, pod: Pod, node: Behaviour) -> list[list[str]]:
    """Return the log lines of each container in the pod that matches `node`."""
    names = [container.name for container in pod.pod_spec.containers if re.fullmatch(node.container, container.name)]
    return [await _read_log(client, pod, name, _LINES) for name in names]


async def _read_log(client: ClusterClient, pod: Pod, container: str, tail: int) -> list[str]:
    try:
        lines = await client.logs(str(pod.namespace), pod.name, container, tail=tail)
    except ApiError as error:
        if error.status == 0:
            raise
        lines = ()  # the pod was just replaced, or has no log yet
    return [remove_escape_codes(line).strip() for line in lines]
