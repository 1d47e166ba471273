"""The ledger nodes of a snapshot as rows of a table, each with its state in a few words.

The state names what is broken nearest to the ledger: the pod, then the program, then the way to the node.
"""

from __future__ import annotations

from collections.abc import Iterator, Sequence
from dataclasses import dataclass
from typing import NamedTuple

from bevel_tui.diagnosis.health.judge import judge_health
from bevel_tui.diagnosis.health.model import Health
from bevel_tui.diagnosis.relations.ledger_nodes import NodeState
from bevel_tui.records.checks import split_target
from bevel_tui.records.findings import Diagnosis, Finding
from bevel_tui.records.objects import Object, get_name, get_spec, get_status
from bevel_tui.records.snapshot import NetworkFacts, Snapshot
from bevel_tui.views.checks import is_leader
from bevel_tui.views.network_drawings import list_running_nodes
from bevel_tui.views.objects import ScreenSubject, find_pods
from bevel_tui.views.overview import OrganizationRow, Overview


class Condition(NamedTuple):
    """A state of `state_labels`, a few words for the table, and a clause with more if there is more to say."""

    state: str
    words: str
    reason: str = ""


@dataclass(frozen=True, slots=True)
class NodeRow:
    """A node by the name of its release. With several channels, `height` is the highest and `peers` the lowest figure.

    `cause` is the root cause of a finding about the node's workload or pods.
    """

    name: str
    organization: OrganizationRow
    condition: Condition
    version: str
    height: int | None
    peers: int | None
    restarts: int | None
    workload: ScreenSubject | None
    pod: str
    addresses: tuple[str, ...]
    cause: Finding | None

    @property
    def key(self) -> str:
        """What tells the row from all others."""
        place = self.organization.place
        return f"{place.cluster} {place.network} {place.organization} {self.name}"


def list_node_rows(snapshot: Snapshot, overview: Overview, diagnosis: Diagnosis) -> list[NodeRow]:
    """The nodes of all organizations: those with a problem first, the others in the order of the overview."""
    networks = {network.name: network for network in snapshot.networks}
    rows = [
        node
        for cluster in overview.clusters
        for organization in cluster.organizations
        for node in _list_rows(snapshot, networks[organization.place.network], organization, diagnosis)
    ]
    return sorted(rows, key=lambda row: {"failed": 0, "warning": 1}.get(row.condition.state, 2))


def _list_rows(
    snapshot: Snapshot, network: NetworkFacts, organization: OrganizationRow, diagnosis: Diagnosis
) -> Iterator[NodeRow]:
    place, health = organization.place, judge_health(snapshot, network)
    leaders = {split_target(check.target)[0] for check in snapshot.checks if is_leader(check)}
    for release, node in list_running_nodes(snapshot, organization, diagnosis):
        identity = (place.cluster, place.organization, release)
        state = next((s for s in health.nodes if (s.cluster, s.node.organization, s.node.release) == identity), None)
        figures = [
            each
            for each in snapshot.ledgers
            if (each.cluster, each.organization, each.node) == identity and each.network in {"", place.network}
        ]
        workloads = [
            ScreenSubject(place.cluster, *key.split("/", 2))
            for step in network.steps
            if (step.cluster, step.organization, step.release) == identity
            for key in step.renders
            if key.startswith(("StatefulSet/", "Deployment/"))
        ]
        pods = find_pods(snapshot, workloads[0]) if workloads else []
        statuses = [status for pod in pods for status in get_status(pod).get("containerStatuses") or ()]
        endpoints = [e for e in network.endpoints if (e.cluster, e.organization, e.release) == identity]
        condition = _judge_condition(node.state, pods, state, health)
        if condition.state == "ok" and leaders.intersection(endpoint.host for endpoint in endpoints):
            condition = condition._replace(words="leader")
        yield NodeRow(
            release,
            organization,
            condition,
            _read_version(pods, network.platform, node.role),
            max((each.height for each in figures if each.height is not None), default=None),
            min((each.peers for each in figures if each.peers is not None), default=None),
            sum(int(status.get("restartCount") or 0) for status in statuses) if pods else None,
            workloads[0] if workloads else None,
            get_name(pods[0]) if pods else "",
            tuple(dict.fromkeys(f"{endpoint.host}:{endpoint.port}" for endpoint in endpoints if endpoint.host)),
            _find_cause(diagnosis, workloads, pods),
        )


def _judge_condition(drawn_state: str, pods: Sequence[Object], state: NodeState | None, health: Health) -> Condition:
    if drawn_state == "stopped":
        return Condition("stopped", "stopped", "its data is kept")
    if state is not None and state.silent_programs:
        return Condition("failed", "no answer", f"its pod runs, but {state.silent_programs[0]} does not answer")
    if state is None or state.state == "unseen":
        return Condition(drawn_state, "running" if drawn_state == "ok" else "unknown")
    if state.state != "ready":
        return Condition("waiting" if drawn_state == "ok" else drawn_state, _describe_pods(pods))
    broken = next((link for link in health.broken_links if link.state.node == state.node), None)
    if broken is not None:
        is_behind = broken.link == "blocks"
        return Condition("warning" if is_behind else "failed", "behind" if is_behind else "unreachable", broken.reason)
    if others := sorted({end for cut in health.cuts if state.cluster in cut for end in cut} - {state.cluster}):
        return Condition("warning", "isolated", f"its cluster has no connection with {' and '.join(others)}")
    if any(figures.has_leader is False for figures in state.figures):
        return Condition("warning", "no leader")
    return Condition("ok", "healthy") if state.is_working else Condition("ok", "running", "its program was not asked")


def _describe_pods(pods: Sequence[Object]) -> str:
    """The word that `kubectl get pods` shows for a pod that is not ready."""
    for status in map(get_status, pods):
        for container in (*(status.get("initContainerStatuses") or ()), *(status.get("containerStatuses") or ())):
            for details in (container.get("state") or {}).values():
                if (reason := (details or {}).get("reason")) not in (None, "Completed"):
                    return str(reason)
        return "not ready" if status.get("phase") in (None, "Running") else str(status["phase"])
    return "no pod"


def _find_cause(diagnosis: Diagnosis, workloads: Sequence[ScreenSubject], pods: Sequence[Object]) -> Finding | None:
    places = {(workload.cluster, workload.namespace) for workload in workloads}
    names = {*(workload.name for workload in workloads), *map(get_name, pods)}
    for finding in diagnosis.findings:
        if finding.name in names and (finding.cluster, finding.namespace) in places:
            return diagnosis.chain(finding)[-1]
    return None


def _read_version(pods: Sequence[Object], platform: str, role: str) -> str:
    """The tag of the node's image. Its pod also has helpers, whose images are not named after the ledger and the role."""
    images = [
        str(container.get("image", "")).partition("@")[0].rpartition("/")[2]
        for pod in pods
        for container in get_spec(pod).get("containers") or ()
    ]
    ledger = platform.partition("-")[0]
    image = max(images, key=lambda name: (ledger in name, f"-{role.lower()}" in name), default="")
    return image.partition(":")[2]
