"""Report each node that has stopped doing its share, unless a more specific finding accounts for it (LEDGER-IDLE)."""

from __future__ import annotations

from collections.abc import Iterator, Sequence

from bevel_tui.diagnosis.catalogue import list_codes
from bevel_tui.diagnosis.finding import ClusterItem, locate
from bevel_tui.diagnosis.health.broken_path import PathPod
from bevel_tui.diagnosis.health.model import Health
from bevel_tui.diagnosis.health.shares import Lapse
from bevel_tui.diagnosis.relations.ledger_nodes import NodeState, list_node_pods
from bevel_tui.diagnosis.rules.dependencies import locate_finding, parse_key
from bevel_tui.diagnosis.rules.outages import OUTAGE, PARTITION
from bevel_tui.records.commands import CHECK, kubectl
from bevel_tui.records.findings import Facts, FindingDraft
from bevel_tui.records.remedy import advise
from bevel_tui.records.snapshot import ClusterSnapshot, Snapshot

IDLE = "LEDGER-IDLE"
_REMEDY = advise(
    "The ledger cannot rely on this node, so repair it before you stop another. Test its connections with `",
    CHECK,
    "`, and read its log:",
)


def report_idle_nodes(
    snapshot: Snapshot, health: Health, lapses: Sequence[Lapse], findings: Sequence[FindingDraft]
) -> Iterator[FindingDraft]:
    """Yield a finding at the pod of each node that `findings` leaves out. Other rules report a missing pod."""
    # A quoted warning or an open port does not say that a node has stopped.
    vague = {"POD-LOG", *list_codes("breaks-no-link")}
    problems = [one for one in findings if one.severity != "info" and one.code not in vague]
    for state, reason in lapses:
        cluster = snapshot.cluster(state.cluster)
        if cluster is None or state.state == "unseen" or _is_reported(cluster, health, state, problems):
            continue
        for pod in list_node_pods(cluster, state)[:1]:
            yield locate(cluster, "Pod", pod).report(
                IDLE,
                f"Node {reason}." if reason.startswith(str(state.node)) else f"Node {state.node} is idle: {reason}.",
                _REMEDY,
                command=kubectl(pod.namespace, f"logs {pod.name} --all-containers --tail=50"),
                facts=Facts(names_node=True),
            )


def _is_reported(cluster: ClusterSnapshot, health: Health, state: NodeState, problems: Sequence[FindingDraft]) -> bool:
    codes = {problem.code for problem in problems}
    if PARTITION in codes and any(state.cluster in cut for cut in health.cuts):
        return True
    if OUTAGE in codes and state in health.failed_nodes:
        return True
    # A node that the others cannot reach is reported at its name, its gateway or its route.
    has_failed_host = any(one.kind == "Host" and one.name.partition(":")[0] in state.hosts for one in problems)
    if any(broken.state is state and (broken.host or has_failed_host) for broken in health.broken_links):
        return True
    return not set(_list_items(cluster, health, state)).isdisjoint(map(locate_finding, problems))


def _list_items(cluster: ClusterSnapshot, health: Health, state: NodeState) -> Iterator[ClusterItem]:
    """Yield the objects at which other rules report a node. One finding stands for all similar links."""
    alike = [state]
    for broken in health.broken_links:
        if broken.state is state:
            alike += (link.state for link in health.list_similar_links(broken))
    yield from (ClusterItem(one.cluster, "Ledger", one.node.namespace, one.node.release) for one in alike)
    yield from (parse_key(state.cluster, key) for key in state.workloads)
    for pod in list_node_pods(cluster, state):
        path_pod = PathPod(cluster, pod, state)
        yield from path_pod.list_items() if state.state == "down" else [path_pod.item]
