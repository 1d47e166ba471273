"""Report what a network's `Health` shows but no other finding accounts for, so that a diagnosis is never empty in a fault.

The usual case is a node that is restarting (LEDGER-RESTART). The rules for pods allow time for a start, and a restart
discards the node's responses and counters, even if a lasting fault has caused it.
"""

from __future__ import annotations

from collections.abc import Iterator, Sequence
from dataclasses import replace
from itertools import islice

from bevel_tui.diagnosis.causes.idle_nodes import report_idle_nodes
from bevel_tui.diagnosis.causes.ledger_causes import belongs_to
from bevel_tui.diagnosis.causes.node_errors import find_exit_error
from bevel_tui.diagnosis.finding import ClusterItem, locate
from bevel_tui.diagnosis.health.broken_path import sort_links
from bevel_tui.diagnosis.health.evaluate import evaluate_health
from bevel_tui.diagnosis.health.model import Health
from bevel_tui.diagnosis.health.shares import list_lapses
from bevel_tui.diagnosis.messages.general_remedies import find_remedy
from bevel_tui.diagnosis.object_fields import age
from bevel_tui.diagnosis.relations.ledger_nodes import NodeState, list_node_pods, read_shape
from bevel_tui.diagnosis.relations.network_presence import is_run_active, is_stopped
from bevel_tui.diagnosis.rules.dependencies import locate_finding
from bevel_tui.records.commands import bevel_tui_command, kubectl
from bevel_tui.records.findings import Facts, FindingDraft
from bevel_tui.records.objects import ContainerStatus, Pod
from bevel_tui.records.snapshot import ClusterSnapshot, NetworkFacts, Snapshot

RESTART = "LEDGER-RESTART"
#: For this many seconds after a container has exited, its node may not have found the others again.
_RECENT_SECONDS = 120.0
#: A container that exits sooner may only have been waiting for another one during a deployment.
_STARTED_SECONDS = 30.0


def report_unexplained_faults(snapshot: Snapshot, findings: Sequence[FindingDraft]) -> Iterator[FindingDraft]:
    """Yield the restarting nodes, blocked organizations and idle nodes that `findings` does not account for."""
    for network in snapshot.networks:
        if is_run_active(snapshot, network.name) or is_stopped(snapshot, network):
            continue
        health = evaluate_health(snapshot, network)
        faults = list(_report_first_faults(snapshot, network, health, findings))
        yield from faults
        lapses = list(list_lapses(health))
        if lapses:
            yield from report_idle_nodes(snapshot, health, lapses, [*findings, *faults])


def _report_first_faults(
    snapshot: Snapshot, network: NetworkFacts, health: Health, findings: Sequence[FindingDraft]
) -> Iterator[FindingDraft]:
    """Yield the restarting nodes and blocked organizations of a network for which `findings` has no error."""
    places = {(state.cluster, state.node.namespace) for state in health.nodes}
    problems = (one for one in findings if one.severity != "info")
    own = [one for one in problems if belongs_to(network, one) or (one.cluster, one.namespace) in places]
    if any(one.severity == "error" for one in own):
        return
    faults = list(_report_nodes(snapshot, network, health, findings))
    if any(one.kind == "Pod" for one in own):  # that says more than a warning that its node is not ready
        faults = [one for one in faults if one.severity == "error"]
    yield from faults
    if all(one.severity != "error" for one in faults):
        yield from islice(_report_blocked_clients(network, health), 1)


def _report_blocked_clients(network: NetworkFacts, health: Health) -> Iterator[FindingDraft]:
    for broken in sort_links(health):
        organization = broken.state.node.organization
        if organization in health.blocked and not broken.is_unconfirmed:
            yield _locate_node(broken.state).report(
                "LEDGER-REQUESTS",
                f"Clients of {organization} cannot send transactions: {health.organizations[organization].reason}.",
                "To test each hop between the clients and the node, run:",
                command=bevel_tui_command(network.name, "check"),
            )


def _report_nodes(
    snapshot: Snapshot, network: NetworkFacts, health: Health, findings: Sequence[FindingDraft]
) -> Iterator[FindingDraft]:
    """Yield the restarting nodes. A warning about a node's pod, such as that it cannot be scheduled, is the cause."""
    for state in health.nodes:
        cluster = snapshot.cluster(state.cluster)
        finding = _report_node(network, health, cluster, state) if cluster else None
        if cluster and finding:
            pods = {locate(cluster, "Pod", pod) for pod in list_node_pods(cluster, state)}
            causes = (one.id for one in findings if locate_finding(one) in pods and state.state == "down")
            yield replace(finding, caused_by=next(causes, None))


def _report_node(
    network: NetworkFacts, health: Health, cluster: ClusterSnapshot, state: NodeState
) -> FindingDraft | None:
    organization = health.organizations.get(state.node.organization)
    is_unproven = health.answer != "yes" or (organization is not None and organization.answer != "yes")
    for pod in list_node_pods(cluster, state):
        for container in pod.statuses:
            ended = container.terminated or container.last_terminated
            if not ended or pod.is_being_deleted or age(cluster, ended.finished_at) >= _RECENT_SECONDS:
                continue
            lifetime = age(cluster, ended.started_at) - age(cluster, ended.finished_at)
            had_started = state.state == "ready" and lifetime >= _STARTED_SECONDS
            if state.state == "down" or (had_started and is_unproven and not _is_unobserved(network, health)):
                return _report_exit(cluster, state, pod, container)
    if state.state != "down":
        return None
    is_blocking = state.node.organization in health.blocked
    effect = f", so clients of {state.node.organization} cannot send transactions" if is_blocking else ""
    finding = _locate_node(state).report(
        RESTART,
        f"Node {state.node} is not ready{effect}.",
        "It may only be restarting. Wait a minute, then run:",
        command=bevel_tui_command(network.name, "diagnose"),
    )
    return finding if is_blocking else replace(finding, severity="warning")


def _is_unobserved(network: NetworkFacts, health: Health) -> bool:
    """Return whether a ledger without metrics is only unknown because none of its nodes has been queried.

    A restart has then hidden nothing. It can be routine: a new Corda notary exits once the network map lists it.
    """
    shape = read_shape(network.document)
    has_metrics = shape is None or shape.metrics is not None
    return not has_metrics and health.is_asking and not any(state.answers for state in health.nodes)


def _locate_node(state: NodeState) -> ClusterItem:
    return ClusterItem(state.cluster, "Ledger", state.node.namespace, state.node.release)


def _report_exit(cluster: ClusterSnapshot, state: NodeState, pod: Pod, container: ContainerStatus) -> FindingDraft:
    ended = container.terminated or container.last_terminated
    progress = "has restarted" if state.state == "ready" else "is restarting"
    error = find_exit_error(cluster, pod, container)
    cause = (
        f"Node {state.node} {progress}, because container {container.name} exited with code {ended.exit_code} "
        f"{age(cluster, ended.finished_at):.0f} s ago."
    )
    previous = "" if container.terminated else " --previous"
    return _locate_node(state).report(
        RESTART,
        f"{cause} Its log shows: {error}" if error else cause,
        find_remedy(error)
        or "The restart may hide a lasting fault. Read the log of the run that ended, and diagnose again in a minute.",
        command=kubectl(pod.namespace, f"logs {pod.name} -c {container.name}{previous} --tail=50"),
        facts=Facts(quotation=error),
    )
