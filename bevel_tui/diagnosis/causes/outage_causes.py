"""The place of a partition or an outage among the other findings.

Both are about a whole network, so the search along the dependencies of one object does not fit. A partition explains what its
running nodes complain about. An outage hangs directly below its root cause, where no list of consequences hides it.
"""

from __future__ import annotations

from collections.abc import Iterable, Mapping

from bevel_tui.diagnosis.command_effects import find_effect
from bevel_tui.diagnosis.rules.dependencies import Needs, Thing, locate_finding, parse_key
from bevel_tui.diagnosis.rules.outages import OUTAGE, PARTITION
from bevel_tui.diagnosis.rules.verdict import judge_ledger
from bevel_tui.records.findings import Finding
from bevel_tui.records.snapshot import NetworkFacts, Snapshot

#: what running nodes show when they lack their peers
_SYMPTOMS = frozenset({"LEDGER-PEERS", "LEDGER-HEIGHT", "LEDGER-BEHIND", "LEDGER-CHECK", "POD-LOG", "POD-CONNECT"})
#: problems that keep nodes apart, although the network between their clusters works
_SEPARATING = frozenset(
    {"NET-POLICY", "CLUSTER-DNS", "LEDGER-GENESIS", "CERT-ADDRESS", "CERT-EXPIRED", "CERT-UNKNOWN", "POD-RESOLVE"}
)
#: dependencies between a workload and its problem: ReplicaSet, pod, Kubernetes node
_FAR = 3


def link_outages(needs: Needs, findings: Mapping[str, Finding], outages: Iterable[Finding]) -> dict[str, Finding]:
    """Return the linked `findings` by id, together with the `outages` of networks."""
    linked = dict(findings)
    for outage in outages:
        network = next(network for network in needs.snapshot.networks if network.name == outage.name)
        own = [finding for finding in linked.values() if _belongs_to(network, finding)]
        symptoms = [finding for finding in own if _is_symptom(finding)]
        causes = _list_obstacles(needs, network, own)
        if outage.code == OUTAGE:
            errors = [symptom for symptom in symptoms if symptom.severity == "error"]
            causes = _list_blamed(needs, linked, outage) + errors + causes
        roots = [_find_root(linked, cause) for cause in causes]
        root = next((root for root in roots if outage.code == OUTAGE or not _is_symptom(root)), None)
        effect = find_effect(outage.command) if outage.command else None
        linked[outage.id] = outage.model_copy(update={"caused_by": root.id if root else None, "effect": effect})
        for symptom in symptoms if outage.code == PARTITION else ():
            if symptom.caused_by is None:
                linked[symptom.id] = symptom.model_copy(update={"caused_by": outage.id})
    return linked


def is_past_election(snapshot: Snapshot, finding: Finding) -> bool:
    """Whether a log has reported a missing leader, and every running orderer has one again.

    A peer logs the refusal that it gets during an election, but not the end of that election.
    """
    if finding.code != "FAB-LEADER" or not finding.facts.is_from_ready_pod:
        return False
    answers: set[bool | None] = set()
    for network in snapshot.networks:
        for state in judge_ledger(snapshot, network).nodes if _belongs_to(network, finding) else ():
            if state.node.role == "orderer" and state.state == "ready":
                answers |= {figures.has_leader for figures in state.figures} or {None}
    return answers == {True}


def _belongs_to(network: NetworkFacts, finding: Finding) -> bool:
    is_shared = finding.namespace in {None, "kube-system"} and finding.cluster in network.clusters
    return is_shared or finding.namespace in network.namespaces.get(finding.cluster, ())


def _is_symptom(finding: Finding) -> bool:
    is_from_running_node = finding.kind == "Ledger" or finding.facts.is_from_ready_pod
    return is_from_running_node and (finding.code in _SYMPTOMS or finding.code.endswith("-LEADER"))


def _find_root(findings: Mapping[str, Finding], finding: Finding) -> Finding:
    while finding.caused_by is not None and finding.caused_by in findings:
        finding = findings[finding.caused_by]
    return finding


def _list_blamed(needs: Needs, findings: Mapping[str, Finding], outage: Finding) -> list[Finding]:
    """The problems of the workloads that an outage blames and of what they depend on, the closest first."""
    things = [parse_key(outage.cluster, key) for key in outage.blames]
    for _ in range(_FAR):
        things = list(dict.fromkeys([*things, *(need for thing in things for need in needs.of(thing))]))
    by_thing: dict[Thing, Finding] = {}
    for finding in findings.values():
        for key in finding.blames if finding.kind == "Node" else ():
            by_thing.setdefault(parse_key(finding.cluster, key), finding)
        by_thing.setdefault(locate_finding(finding), finding)
    blamed = [by_thing[thing] for thing in things if thing in by_thing and thing.kind not in {"Cluster", "Namespace"}]
    return [finding for finding in blamed if finding.code not in {"EXPOSED", "POD-LOG"}]


def _list_obstacles(needs: Needs, network: NetworkFacts, findings: Iterable[Finding]) -> list[Finding]:
    """The errors on the way to the nodes, in the separated clusters if there are any."""
    verdict = judge_ledger(needs.snapshot, network)
    clusters = {cluster for link in verdict.broken_links for cluster in link} or set(network.clusters)
    releases = {(state.node.organization, state.node.release) for state in verdict.nodes}
    hosts = {e.host for e in network.endpoints if (e.organization, e.release) in releases}
    lost = {cluster.cluster for cluster in needs.snapshot.clusters if cluster.access.state == "unreachable"}
    return [
        finding
        for finding in findings
        if finding.cluster in clusters
        and finding.severity == "error"
        and (
            finding.code in _SEPARATING or finding.kind == "Domain" or finding.name in hosts or finding.cluster in lost
        )
    ]
