"""Build drawings of the network that is being planned in the wizard, and of the networks on the dashboard."""

from __future__ import annotations

from bevel_tui.diagnosis.health.evaluate import evaluate_cluster_links, evaluate_health
from bevel_tui.diagnosis.relations.network_presence import is_installed
from bevel_tui.diagnosis.rules.helm import has_claims
from bevel_tui.network.wizard import choices, fields, questions, tables
from bevel_tui.network.wizard.answers import Draft
from bevel_tui.network.wizard.loss_outlook import LossOutlook, predict_losses
from bevel_tui.network.wizard.proposals import role_field
from bevel_tui.platforms.common.quorums import LedgerNode
from bevel_tui.platforms.registry import PLATFORMS
from bevel_tui.records.findings import Diagnosis
from bevel_tui.records.snapshot import ClusterSnapshot, Snapshot, SnapshotStep
from bevel_tui.views.checks import find_links
from bevel_tui.views.drawing import (
    AFFECTED,
    PLANNED,
    ClusterBox,
    Drawing,
    DrawnNode,
    OrganizationBox,
    dim_blocked_links,
    find_worst,
    name_role,
)
from bevel_tui.views.fault_marks import FaultMarks, locate_faults
from bevel_tui.views.overview import ClusterRow, OrganizationRow, Overview, find_network
from bevel_tui.views.state_labels import draw_sign, few, style

#: maximum number of symbols for one role; validation refuses larger counts, but the user may have typed one
_MAX_NODES = 100
_WORKLOADS = ("StatefulSet", "Deployment")


def describe_draft(draft: Draft) -> Drawing:
    """Return a drawing of the wizard's current answers and suggestions, marking the parts that have errors."""
    facts = [PLATFORMS[draft.platform].title]
    for table in tables.list_tables(draft)[1:]:
        names = [tables.name_entry(draft, root) for root in tables.list_entries(draft, table)]
        if names:
            facts.append(f"{table.title.lower()}: {few(names)}")
    outlook = predict_losses(draft)
    clusters = tuple(_plan_cluster(draft, index, outlook) for index in range(len(draft.clusters)))
    verdict = (draw_sign(outlook.state), (outlook.sentence, style(outlook.state)))
    return Drawing(clusters, facts=tuple(facts), verdict=verdict)


def _plan_cluster(draft: Draft, index: int, outlook: LossOutlook) -> ClusterBox:
    name = str(draft.get(("clusters", index, "name")))
    gateway = ""
    domain = ""
    numbers = [n for n in range(len(draft.organizations)) if draft.get(("organizations", n, "cluster")) == name]
    if draft.gateway != "none":
        gateway = choices.name_gateway(draft.gateway, draft.get(("gateway", "edition")))
        if not (draft.by_address or draft.has_address_names):
            domain = str(draft.get(("clusters", index, "domain")) or "")
    organizations = tuple(_plan_organization(draft, number) for number in numbers)
    state = _evaluate_answers(draft, "clusters", index)
    return ClusterBox(name, organizations, state, gateway, domain=domain, if_lost=outlook.clusters[name])


def _plan_organization(draft: Draft, index: int) -> OrganizationBox:
    name = str(draft.get(("organizations", index, "name")))
    state = _evaluate_answers(draft, "organizations", index)
    return OrganizationBox(name, _list_planned_nodes(draft, index), state, "" if index else "founder")


def _evaluate_answers(draft: Draft, *path: str | int) -> str:
    """Return "failed" if an answer under `path` has an error.

    Questions that have not been answered yet do not count.
    """
    errors = [problem for problem in draft.evaluate().at(path) if problem.severity == "error" and len(problem.path) > 2]
    return "failed" if any(draft.find_answer(error.path) is not None for error in errors) else "planned"


def _list_planned_nodes(draft: Draft, index: int) -> tuple[DrawnNode, ...]:
    nodes: list[DrawnNode] = []
    for key in questions.counted(draft):
        path = ("organizations", index, role_field(draft.platform), key)
        count = draft.get(path)
        count = fields.field(path).default if count is None else count
        role = key if key == "ipfs" else key.replace("ies", "y").removesuffix("s")
        nodes += [DrawnNode(role)] * min(_MAX_NODES, count if isinstance(count, int) else bool(count))
    return tuple(nodes)


def describe_snapshot(snapshot: Snapshot, overview: Overview, diagnosis: Diagnosis) -> Drawing:
    """Return a drawing of a snapshot's networks.

    A part is marked as faulty only if the diagnosis says so, and gets a check mark only if a check has passed.
    """
    marks = locate_faults(snapshot, diagnosis)
    # a cluster without organizations only hosts a network that is not shown
    rows = [row for row in overview.clusters if row.organizations or row.state != "ok" or not snapshot.networks]
    clusters = tuple(_describe_cluster(snapshot, row, marks) for row in rows)
    return Drawing(clusters, dim_blocked_links(_evaluate_links(snapshot, marks), clusters) | marks.mark_links())


def _evaluate_links(snapshot: Snapshot, marks: FaultMarks) -> dict[tuple[str, str], str]:
    """Return the state of each link between clusters, combining the reports of the nodes and the probe pods.

    The nodes' reports are not enough, because existing connections survive when a gateway or DNS name breaks.
    """
    healths = [evaluate_health(snapshot, network) for network in snapshot.networks]
    unreachable = {one.state.cluster for health in healths for one in health.broken_links if one.is_at_ingress}
    reported = evaluate_cluster_links(snapshot)
    cuts = {link: state for link, state in reported.items() if state == "failed"}
    links = reported | find_links(snapshot.checks) | cuts
    for (start, end), state in links.items():
        is_explained = (start, end) in cuts and (marks.has_error(start) or marks.has_error(end))
        if is_explained or (state == "ok" and end in unreachable):
            links[start, end] = AFFECTED
    return links


def _describe_cluster(snapshot: Snapshot, row: ClusterRow, marks: FaultMarks) -> ClusterBox:
    name = row.cluster
    organizations = tuple(
        _describe_organization(snapshot, one, marks) for one in row.organizations if one.place.organization
    )
    has_gateway = len(organizations) < len(row.organizations)
    gateway_mark = marks.mark_part("gateway", name)
    domain_mark = marks.mark_part("name", name)
    if row.note or not organizations:  # nothing in the cluster can be read
        state: str = row.state
    else:
        own_marks = (marks.mark_part("cluster", name), gateway_mark, domain_mark)
        state = find_worst((*own_marks, *(organization.state for organization in organizations)))
    network_domains = (network.domains.get(name) for network in snapshot.networks)
    domains = dict.fromkeys(domain for domain in network_domains if domain)
    return ClusterBox(
        name,
        organizations,
        state,
        " ".join(row.addresses) or ("gateway" if has_gateway or gateway_mark else ""),
        gateway_mark or _evaluate_gateway(snapshot, name),
        ", ".join(domains),
        domain_state=domain_mark or PLANNED,
    )


def _evaluate_gateway(snapshot: Snapshot, cluster: str) -> str:
    """Return a gateway's state, which is ok only if it accepted every test connection from this machine."""
    statuses = {check.status for check in snapshot.checks if (check.cluster, check.id) == (cluster, "tcp-connect")}
    if "failed" in statuses:
        return AFFECTED
    return "ok" if "ok" in statuses else PLANNED


def _describe_organization(snapshot: Snapshot, row: OrganizationRow, marks: FaultMarks) -> OrganizationBox:
    place = row.place
    name = row.place.organization or ""
    nodes = tuple(node for _, node in list_running_nodes(snapshot, row, marks))
    states = [node.state for node in nodes] or [row.state]
    state = find_worst((marks.mark_part("organization", place.cluster, name), *states))
    return OrganizationBox(name, nodes, state, "" if row.height is None else f"block {row.height}", place.network)


def list_running_nodes(
    snapshot: Snapshot, row: OrganizationRow, marks: FaultMarks
) -> list[tuple[SnapshotStep, DrawnNode]]:
    """Return (step, node) for each of an organization's ledger nodes, and for its other releases that have an endpoint."""
    place = row.place
    cluster = snapshot.cluster(row.place.cluster)
    organization = row.place.organization or ""
    network = find_network(snapshot, place)
    states = evaluate_health(snapshot, network).nodes
    ledger_nodes = {one.node.release: one.node for one in states if one.node.organization == organization}
    nodes = []
    for step in network.steps:
        release = str(step.release)
        ledger_node = ledger_nodes.get(release)
        has_endpoint = bool(network.list_endpoints(organization, release))
        is_here = (step.cluster, step.organization) == (place.cluster, place.organization)
        if not is_here or not (has_endpoint or ledger_node):
            continue
        if row.state in {"unknown", "stopped"} or cluster is None:
            state = "stopped" if row.state == "stopped" else "unknown"
        else:
            state = _mark_node(_evaluate_workloads(cluster, step), step, ledger_node, marks)
        role = ledger_node.role if ledger_node and not has_endpoint else name_role(release, organization)
        nodes.append((step, DrawnNode(role, state)))
    return nodes


def _mark_node(state: str, step: SnapshotStep, ledger_node: LedgerNode | None, marks: FaultMarks) -> str:
    """Return the state to draw for a node, which is its fault mark if it has one and otherwise its workloads' `state`.

    A component that is not a ledger node, such as a CA, has no mark of its own, so its organization's mark is used.
    """
    if ledger_node is not None:
        mark = marks.mark_node(ledger_node)
    else:
        mark = marks.mark_part("organization", step.cluster, step.organization or "") if state == "waiting" else ""
    if mark and (mark, state) != (AFFECTED, PLANNED):
        return mark
    return AFFECTED if state == "waiting" and marks.has_error(step.cluster) else state


def _evaluate_workloads(cluster: ClusterSnapshot, step: SnapshotStep) -> str:
    """Return a release's state, based on whether each of its workloads has a ready pod."""
    for kind, namespace, name in (key.split("/", 2) for key in step.renders):
        workload = cluster.find(kind, namespace, name)
        if kind not in _WORKLOADS or (workload is not None and workload.status.flag("readyReplicas")):
            continue
        if not cluster.knows(kind):
            return "unknown"
        is_new = workload is None and not has_claims(cluster, step) and not is_installed(cluster, step)
        return PLANNED if is_new else "waiting"
    return "ok"
