"""Nodes that take part in consensus or endorse transactions: their containers, and what their logs say about their role."""

from __future__ import annotations

import re
from collections.abc import Iterable
from functools import cache

from bevel_tui.clusters.interfaces import Cluster
from bevel_tui.diagnosis.logs.log_lines import remove_escape_codes
from bevel_tui.kube.client import ApiError
from bevel_tui.records.objects import Object
from bevel_tui.records.pod_behaviour import Behaviour, Leadership
from bevel_tui.records.steps import ObjectRef, ReleaseStep

#: maximum number of log lines to read; after a restart a node's messages about consensus are among the first ones
_LINES = 2000
#: seconds after which a ready node counts as started, because one with a higher log level does not report its start
START_REPORT = 120.0


@cache
def _list_containers(chart: str) -> tuple[Behaviour, ...]:
    """The containers of a chart. Empty for a chart that no platform describes."""
    from bevel_tui.plan.chart_manifests import behaviours

    return behaviours()[chart].pods if chart in behaviours() else ()


def find_consensus_container(chart: str) -> Behaviour | None:
    """The container of a chart that takes part in consensus."""
    return next((container for container in _list_containers(chart) if container.consensus is not None), None)


def find_endorser(chart: str) -> Behaviour | None:
    """The container of a chart that signs transactions for its organization."""
    return next((container for container in _list_containers(chart) if container.endorser_line), None)


def list_consensus_sets(step: ReleaseStep) -> list[ObjectRef]:
    """The StatefulSets of a release whose pods take part in consensus."""
    node = find_consensus_container(step.chart)
    if node is None:
        return []
    return [i.ref for i in step.expects if i.ref.kind == node.kind and re.fullmatch(node.workload, i.ref.name)]


async def reports_consensus(client: Cluster, pod: Object, node: Behaviour) -> bool:
    """Whether the pod's log shows that it takes part in consensus. Raises ApiError if the cluster does not answer."""
    if node.consensus is None:
        return True
    for lines in await _read_logs(client, pod, node):
        if not any(re.fullmatch(node.consensus.pattern, line) for line in lines):
            return False
    return True


async def reports_start(client: Cluster, pod: Object, endorser: Behaviour) -> bool:
    """Whether the pod's log shows that it accepts transactions. Raises ApiError if the cluster does not answer."""
    return any(endorser.endorser_line in line for lines in await _read_logs(client, pod, endorser) for line in lines)


async def count_led_channels(client: Cluster, stateful_set: ObjectRef, node: Behaviour) -> int:
    """The number of channels that the node of a StatefulSet leads. Raises ApiError if the cluster does not answer.

    The result is 0 if the ledger has no lasting leader, or if the log cannot be read. A leader logs each block, so the end
    of its log shows all channels that have transactions.
    """
    if node.consensus is None or node.consensus.leadership is None:
        return 0
    pod = await client.get(ObjectRef("v1", "Pod", f"{stateful_set.name}-0", stateful_set.namespace))
    if pod is None:
        return 0
    logs = await _read_logs(client, pod, node)
    return sum(len(find_led_channels(lines, node.consensus.leadership)) for lines in logs)


def find_led_channels(lines: Iterable[str], leadership: Leadership) -> set[str]:
    """The channels that a node leads at the end of its log."""
    channels: set[str] = set()
    for line in lines:
        if match := re.search(leadership.held, line):
            channels.add(match[1])
        elif match := re.search(leadership.changed, line):
            channels.discard(match[1])
    return channels


async def _read_logs(client: Cluster, pod: Object, node: Behaviour) -> list[list[str]]:
    """The lines of each container of the pod that `node` describes."""
    name, namespace = str(pod["metadata"]["name"]), str(pod["metadata"]["namespace"])
    logs = []
    for container in pod["spec"]["containers"]:
        if not re.fullmatch(node.container, container["name"]):
            continue
        try:
            lines = await client.logs(namespace, name, container["name"], tail=_LINES)
        except ApiError as error:
            if error.status == 0:
                raise
            lines = ()  # the pod was just replaced, or has no log yet
        logs.append([remove_escape_codes(line).strip() for line in lines])
    return logs
