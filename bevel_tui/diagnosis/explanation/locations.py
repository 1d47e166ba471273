"""Locate root findings in a network's topology."""

from __future__ import annotations

from collections.abc import Iterable, Iterator
from dataclasses import replace

from bevel_tui.diagnosis.catalogue import BY_CODE, list_codes
from bevel_tui.diagnosis.causes.ledger_causes import belongs_to
from bevel_tui.diagnosis.explanation.groups import list_consequences
from bevel_tui.diagnosis.explanation.model import CauseLocation, Part
from bevel_tui.diagnosis.health.broken_path import list_path_nodes
from bevel_tui.diagnosis.health.evaluate import evaluate_health
from bevel_tui.diagnosis.health.model import Direction, Health
from bevel_tui.diagnosis.relations.ledger_nodes import NodeState, list_node_pods
from bevel_tui.diagnosis.relations.network_presence import list_observed_steps
from bevel_tui.diagnosis.rules.blocked_links import list_blocked_directions
from bevel_tui.diagnosis.rules.cluster_resolvers import RESOLVER
from bevel_tui.diagnosis.rules.outages import PARTITION
from bevel_tui.records.findings import LINK_FINDING, Diagnosis, Finding
from bevel_tui.records.gateways.facts import ROUTE_KINDS
from bevel_tui.records.snapshot import NetworkFacts, Snapshot

#: the kinds of objects that represent a ledger node; others, such as machines and Secrets, keep their own names
_NODE_KINDS = frozenset({"Pod", "StatefulSet", "Deployment", "Ledger"})


def locate_cause(snapshot: Snapshot, diagnosis: Diagnosis, network: NetworkFacts, root: Finding) -> CauseLocation:
    """Return the location of one of a network's root causes."""
    health = evaluate_health(snapshot, network)
    if root.code == PARTITION and root.cluster in health.suspected_gateways:
        return CauseLocation(root, "gateway", root.cluster)
    links = _list_links(health) if root.code == PARTITION else _list_suspected_links(health, root)
    if root.code == LINK_FINDING:
        links = list_blocked_directions(snapshot, network, root)
    states = [] if links else _list_own_nodes(snapshot, diagnosis, health, root)
    nodes = tuple(state.node for state in states)
    organization = _find_organization(network, root, states)
    part = "link" if links else _choose_part(network, root, has_nodes=bool(nodes), organization=organization)
    if len(nodes) > 1 and _is_gateway_certificate(diagnosis, root):
        part = "gateway"
    affected_states = (
        *list_path_nodes(health),
        *(one for one in health.nodes if one.node.organization in health.blocked),
    )
    if part != "nodes":
        nodes = ()
    return CauseLocation(
        root,
        part,
        root.cluster,
        organization if part in {"nodes", "organization"} else "",
        nodes,
        root.name if root.kind in {"Domain", "Host"} else "",
        links,
        tuple(dict.fromkeys(state.node for state in affected_states if state.node not in nodes)),
        frozenset(host for state in states if state.node in nodes for host in state.hosts),
    )


def _is_gateway_certificate(diagnosis: Diagnosis, root: Finding) -> bool:
    """Return whether a root cause is a Secret that breaks routes and hostnames, but no pods."""
    kinds = {consequence.kind for consequence in diagnosis.consequences(root)}
    return root.kind == "Secret" and bool(kinds) and kinds <= {"Host", "Ledger", *ROUTE_KINDS}


def _list_suspected_links(health: Health, root: Finding) -> frozenset[Direction]:
    """Return the connections between clusters that remain suspects for a finding about a node's failed requests."""
    if root.code != "LEDGER-REQUESTS":
        return frozenset()
    own = (broken.fault for broken in health.broken_links if broken.state.node.namespace == root.namespace)
    pairs = (fault.failure.direction for fault in own if fault and "link" in fault.suspects)
    return frozenset((source, target) for source, target in pairs if source != target)


def _list_links(health: Health) -> frozenset[Direction]:
    """Return the broken connections between clusters, as (from, to) pairs.

    Stuck transactions do not show which direction is broken, so both directions are included for them.
    """
    if health.cuts or health.hanging_links:
        return health.cuts | health.hanging_links
    clusters = {state.node.organization: state.cluster for state in health.nodes}
    pairs = {(loss.source, loss.target) for loss in health.packet_losses}
    for state in health.stuck_pools:
        pairs.update(pair for other in clusters.values() for pair in ((state.cluster, other), (other, state.cluster)))
    return frozenset((source, target) for source, target in pairs if source != target)


def _choose_part(network: NetworkFacts, root: Finding, *, has_nodes: bool, organization: str) -> Part:
    gateways = {one.gateway.partition("/")[0] for one in network.endpoints if one.cluster == root.cluster}
    if root.kind == "Domain" or BY_CODE[root.code].group in {"names", "zones"}:
        return "name"
    if root.kind in {"Host", "IngressClass"} or (
        root.namespace in gateways and not _find_organization(network, root, ())
    ):
        return "gateway"
    if has_nodes:
        return "nodes"
    return "organization" if organization else "cluster"


def _find_organization(network: NetworkFacts, root: Finding, states: Iterable[NodeState]) -> str:
    names = {state.node.organization for state in states}
    if not names and root.namespace:
        place = (root.cluster, root.namespace)
        names = {step.organization or "" for step in network.steps if (step.cluster, step.namespace) == place} - {""}
    return names.pop() if len(names) == 1 else ""


def _list_own_nodes(snapshot: Snapshot, diagnosis: Diagnosis, health: Health, root: Finding) -> list[NodeState]:
    """Return the ledger nodes that a root cause is about.

    If the cause is about another kind of object, follow its consequences until some of them are about ledger nodes, and
    return those nodes.
    """
    if root.code in list_codes("network-wide"):
        return list(health.missed_nodes) or list_path_nodes(health)
    if root.kind in {"Cluster", RESOLVER}:
        return []
    if root.code in list_codes("shared-by-links"):
        kinds = {broken.link for broken in health.broken_links if _is_about(snapshot, root, broken.state)}
        return [broken.state for broken in health.broken_links if broken.link in kinds]
    findings = [root]
    while findings:
        states = [state for state in health.nodes if any(_is_about(snapshot, one, state) for one in findings)]
        if states:
            return states
        findings = [consequence for finding in findings for consequence in diagnosis.consequences(finding)]
    return []


def _is_about(snapshot: Snapshot, finding: Finding, state: NodeState) -> bool:
    cluster = snapshot.cluster(state.cluster)
    if finding.cluster != state.cluster or finding.namespace not in {None, state.node.namespace}:
        return False
    pods = list_node_pods(cluster, state) if cluster else []
    if finding.kind == "Node":
        machines = {finding.name, *(key.removeprefix("Node//") for key in finding.blames)}
        return any(pod.pod_spec.node_name in machines for pod in pods)
    if finding.kind in {"Ledger", "Release"}:
        return finding.name == state.node.release
    if finding.kind == "Host":
        return finding.name.partition(":")[0] in state.hosts
    if finding.kind == "Service":
        return finding.name in {state.node.release, *(endpoint.service_name for endpoint in state.endpoints)}
    key = f"{finding.kind}/{finding.namespace}/{finding.name}"
    return key in state.workloads or (finding.kind == "Pod" and any(pod.name == finding.name for pod in pods))


def locate_roots(snapshot: Snapshot, diagnosis: Diagnosis, network: NetworkFacts) -> Iterator[CauseLocation]:
    """Yield the locations of the root findings that concern a network, directly or through a consequence."""
    for root in diagnosis.roots:
        findings = (root, *list_consequences(diagnosis, root))
        if root.severity != "info" and any(belongs_to(network, finding) for finding in findings):
            yield locate_cause(snapshot, diagnosis, network, root)


def add_node_names(diagnosis: Diagnosis, snapshot: Snapshot) -> Diagnosis:
    """Return the diagnosis with node names added.

    If a root cause affects a single ledger node, that node's name and organization are added to its facts. A known
    line in a Job's log gets the name of the Job's step.
    """
    named = {}
    causes = [cause for network in snapshot.networks for cause in locate_roots(snapshot, diagnosis, network)]
    for cause in causes:
        root = cause.finding
        if len(cause.nodes) == 1 and root.kind in _NODE_KINDS and root.code not in list_codes("names-no-node"):
            facts = replace(root.facts, organization=cause.nodes[0].organization, node=cause.nodes[0].release)
            named[root.id] = root.with_facts(facts)
    findings = (named.get(finding.id, finding) for finding in diagnosis.findings)
    return Diagnosis(findings=tuple(_add_job_step(finding, snapshot) for finding in findings))


def _add_job_step(finding: Finding, snapshot: Snapshot) -> Finding:
    if not (finding.facts.job and finding.facts.log_meaning):
        return finding
    job = f"Job/{finding.namespace}/{finding.facts.job}"
    for _, _, step in list_observed_steps(snapshot):
        if step.cluster == finding.cluster and step.organization and job in step.renders:
            return finding.with_facts(replace(finding.facts, job_step=f"{step.organization}/{step.release}"))
    return finding
