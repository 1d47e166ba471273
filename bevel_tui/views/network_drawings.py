"""The drawings of a network that is being planned in the wizard, and of one that the dashboard watches."""

from __future__ import annotations

from bevel_tui.diagnosis.health.judge import judge_health, judge_links
from bevel_tui.diagnosis.health.model import BrokenLink, Health
from bevel_tui.diagnosis.relations.network_presence import is_installed
from bevel_tui.diagnosis.rules.helm import has_claims
from bevel_tui.network.wizard import choices, fields, questions, tables
from bevel_tui.network.wizard.answers import Draft
from bevel_tui.network.wizard.proposals import role_field
from bevel_tui.platforms.registry import PLATFORMS
from bevel_tui.records.findings import Diagnosis
from bevel_tui.records.snapshot import ClusterSnapshot, Snapshot, SnapshotStep
from bevel_tui.views.checks import find_links
from bevel_tui.views.drawing import ClusterBox, Drawing, DrawnNode, OrganizationBox, find_worst, name_role
from bevel_tui.views.overview import ClusterRow, OrganizationRow, Overview, find_network
from bevel_tui.views.state_labels import few

#: the most signs for one role; the rules refuse larger numbers, but the user may have typed one
_MOST_NODES = 100
_WORKLOADS = ("StatefulSet", "Deployment")


def describe_draft(draft: Draft) -> Drawing:
    """The network of the answers and proposals so far. Parts with errors are marked."""
    facts = [PLATFORMS[draft.platform].title]
    for table in tables.list_tables(draft)[1:]:
        if names := [tables.name_entry(draft, root) for root in tables.list_entries(draft, table)]:
            facts.append(f"{table.title.lower()}: {few(names)}")
    return Drawing(tuple(_plan_cluster(draft, index) for index in range(len(draft.clusters))), facts=tuple(facts))


def _plan_cluster(draft: Draft, index: int) -> ClusterBox:
    name, gateway, domain = str(draft.get(("clusters", index, "name"))), "", ""
    numbers = [n for n in range(len(draft.organizations)) if draft.get(("organizations", n, "cluster")) == name]
    if draft.gateway != "none":
        gateway = choices.name_gateway(draft.gateway, draft.get(("gateway", "edition")))
        if not (draft.by_address or draft.has_address_names):
            domain = str(draft.get(("clusters", index, "domain")) or "")
    organizations = tuple(_plan_organization(draft, number) for number in numbers)
    return ClusterBox(name, organizations, _judge_answers(draft, "clusters", index), gateway, domain=domain)


def _plan_organization(draft: Draft, index: int) -> OrganizationBox:
    name, state = str(draft.get(("organizations", index, "name"))), _judge_answers(draft, "organizations", index)
    return OrganizationBox(name, _list_planned_nodes(draft, index), state, "" if index else "founder")


def _judge_answers(draft: Draft, *path: str | int) -> str:
    """A missing answer is no error before its question was asked."""
    errors = [problem for problem in draft.judge().at(path) if problem.severity == "error" and len(problem.path) > 2]
    return "failed" if any(draft.find_answer(error.path) is not None for error in errors) else "planned"


def _list_planned_nodes(draft: Draft, index: int) -> tuple[DrawnNode, ...]:
    nodes: list[DrawnNode] = []
    for key in questions.counted(draft):
        path = ("organizations", index, role_field(draft.platform), key)
        count = draft.get(path)
        count = fields.field(path).default if count is None else count
        role = key if key == "ipfs" else key.replace("ies", "y").removesuffix("s")
        nodes += [DrawnNode(role)] * min(_MOST_NODES, count if isinstance(count, int) else bool(count))
    return tuple(nodes)


def describe_snapshot(snapshot: Snapshot, overview: Overview, diagnosis: Diagnosis) -> Drawing:
    """The running networks of a snapshot, with the states of the overview."""
    # a cluster without organizations only has a network that is not shown
    rows = [row for row in overview.clusters if row.organizations or row.state != "ok" or not snapshot.networks]
    clusters = tuple(_describe_cluster(snapshot, row, diagnosis) for row in rows)
    return Drawing(clusters, judge_links(snapshot) | find_links(snapshot.checks))


def _describe_cluster(snapshot: Snapshot, cluster: ClusterRow, diagnosis: Diagnosis) -> ClusterBox:
    organizations, gateway_states = [], []
    for row in cluster.organizations:
        if row.place.organization is None:
            gateway_states.append(row.state)
            continue
        nodes = tuple(node for _, node in list_running_nodes(snapshot, row, diagnosis))
        note = "" if row.height is None else f"block {row.height}"
        organizations.append(OrganizationBox(row.place.organization, nodes, row.state, note, row.place.network))
    gateway = " ".join(cluster.addresses) or ("gateway" if gateway_states else "")
    domains = dict.fromkeys(name for network in snapshot.networks if (name := network.domains.get(cluster.cluster)))
    gateway_state = find_worst(gateway_states)
    return ClusterBox(cluster.cluster, tuple(organizations), cluster.state, gateway, gateway_state, ", ".join(domains))


def list_running_nodes(
    snapshot: Snapshot, row: OrganizationRow, diagnosis: Diagnosis
) -> list[tuple[SnapshotStep, DrawnNode]]:
    """The nodes of an organization with the steps of their releases. A release with an endpoint is a node."""
    place, cluster, organization = row.place, snapshot.cluster(row.place.cluster), row.place.organization or ""
    network = find_network(snapshot, place)
    broken = _judge_connections(judge_health(snapshot, network), organization)
    nodes = []
    for step in network.steps:
        release = str(step.release)
        is_here = (step.cluster, step.organization) == (place.cluster, place.organization)
        if not is_here or not network.list_endpoints(organization, release):
            continue
        if row.state in {"unknown", "stopped"}:
            state: str = row.state
        elif cluster is None:
            state = "unknown"
        else:
            state = broken.get(release) or _judge_node(cluster, step, diagnosis)
        nodes.append((step, DrawnNode(name_role(release, organization), state)))
    return nodes


def _judge_connections(health: Health, organization: str) -> dict[str, str]:
    """The states of an organization's nodes that are cut off or have a broken link, by release."""
    states = {}
    for state in health.nodes:
        is_cut_off = any(state.cluster in cut for cut in health.cuts)
        if state.state == "ready" and state.node.organization == organization and is_cut_off:
            states[state.node.release] = "warning"
    for broken in health.broken_links:
        # a pod that is not ready may only be waiting, which `_judge_node` tells apart
        if broken.link != "pod" and broken.state.node.organization == organization:
            states[broken.state.node.release] = judge_link(broken)
    return states


def judge_link(broken: BrokenLink) -> str:
    """The state of a node with a broken link. One that is only behind, or has no vote, still answers."""
    return "warning" if broken.is_doubt or broken.link in ("blocks", "download", "vote") else "failed"


def _judge_node(cluster: ClusterSnapshot, step: SnapshotStep, diagnosis: Diagnosis) -> str:
    """Whether the workloads of a release have a ready pod. A node without one has failed if its namespace has an error."""
    has_errors = any(
        (f.cluster, f.namespace, f.severity) == (cluster.cluster, step.namespace, "error") for f in diagnosis.findings
    )
    for kind, namespace, name in (key.split("/", 2) for key in step.renders):
        workload = cluster.find(kind, namespace, name)
        if kind not in _WORKLOADS or (workload is not None and workload.status.flag("readyReplicas")):
            continue
        if not cluster.knows(kind):
            return "unknown"
        if workload is None and not has_claims(cluster, step) and not is_installed(cluster, step):
            return "planned"
        return "failed" if has_errors else "waiting"
    return "ok"
