"""Order the findings about a network by its `Health`.

The cause of a fault is the broken link that is nearest to the ledger. What running programs complain about is a consequence
of it, and an old complaint about links that work is no finding at all. The search along the dependencies of single objects
cannot know this, so this module corrects its result. An outage hangs directly below its root cause, where no list of
consequences hides it.
"""

from __future__ import annotations

from collections.abc import Iterable, Mapping

from bevel_tui.diagnosis.causes.log_relevance import has_logged_lost_backend, is_about_lost_backend
from bevel_tui.diagnosis.causes.shared_causes import has_silent_gateway
from bevel_tui.diagnosis.command_effects import find_effect
from bevel_tui.diagnosis.health.judge import judge_health
from bevel_tui.diagnosis.health.model import BrokenLink, Health
from bevel_tui.diagnosis.logs.log_lines import find_age, is_error, is_failure
from bevel_tui.diagnosis.rules.dependencies import DependencyGraph, DependencyNode, locate_finding, parse_key
from bevel_tui.diagnosis.rules.outages import HUNG, OUTAGE, PARTITION, ROUNDS, report_unreached_pod
from bevel_tui.diagnosis.rules.reachability import choose_finding_code
from bevel_tui.records.findings import Finding
from bevel_tui.records.snapshot import NetworkFacts, Snapshot

#: the codes of findings about a whole network
NETWORK_CODES = (PARTITION, ROUNDS, OUTAGE)
#: what running nodes show when they lack their peers
_COMPLAINTS = frozenset(
    {
        "LEDGER-PEERS",
        "LEDGER-HEIGHT",
        "LEDGER-BEHIND",
        "LEDGER-CHECK",
        "POD-LOG",
        "POD-CONNECT",
        "POD-LIVENESS",
    }
)
#: what Kubernetes and the pod's own log say about a program that hangs
_SIGNS_OF_HANG = frozenset({"POD-PROBE", "POD-LIVENESS", "POD-LOG", "POD-CONNECT", "POD-STALLED"})
#: problems that keep nodes apart, although the network between their clusters works
_SEPARATING = frozenset(
    {"NET-POLICY", "CLUSTER-DNS", "LEDGER-GENESIS", "CERT-ADDRESS", "CERT-EXPIRED", "CERT-UNKNOWN", "POD-RESOLVE"}
)
#: dependencies between a workload and its problem: ReplicaSet, pod, Kubernetes node
_FAR = 3
#: seconds after which a log line describes the past
_PAST = 60.0


def is_past_complaint(snapshot: Snapshot, finding: Finding) -> bool:
    """Whether a running node has logged a failed connection or a missing leader, and the nodes' answers show that it is over."""
    is_about_leader = finding.code.endswith("-LEADER")
    if not finding.facts.is_from_ready_pod or not (is_about_leader or finding.code == "POD-CONNECT"):
        return False
    network = next((network for network in snapshot.networks if _belongs_to(network, finding)), None)
    cluster = snapshot.cluster(finding.cluster)
    if network is None or cluster is None:
        return False
    health = judge_health(snapshot, network)
    if is_about_leader:  # a peer logs the refusal that it gets during an election, but not the end of that election
        orderers = [state for state in health.nodes if state.node.role == "orderer" and state.state == "ready"]
        return {leads for s in orderers for leads in {f.has_leader for f in s.figures} or {None}} == {True}
    ages = [find_age(line, cluster.now) for line in finding.evidence]
    has_working_nodes = any(state.answers for state in health.nodes) and all(s.is_working for s in health.nodes)
    is_old = bool(ages) and all(age is not None and age > _PAST for age in ages)
    return is_old and has_working_nodes and not (health.stopped or health.cuts)


def link_by_health(
    needs: DependencyGraph, findings: Mapping[str, Finding], outages: Iterable[Finding]
) -> dict[str, Finding]:
    """Return the linked `findings` by id, together with the `outages`, which have one of the `NETWORK_CODES`."""
    linked, outages = dict(findings), tuple(outages)
    for hang in [finding for finding in linked.values() if finding.code == HUNG]:
        _link_hang(linked, hang)
    for network in needs.snapshot.networks:
        health = judge_health(needs.snapshot, network)
        for broken in health.broken_links:
            if _is_cut_from_gateway(needs.snapshot, broken):
                _link_unreached_pod(needs.snapshot, linked, network, broken)
        own_outages = {outage.code: outage for outage in outages if outage.name == network.name}
        cause = _link_outages(needs, linked, network, health, own_outages)
        is_outage = cause is not None
        cause = cause or next((root for one in health.broken_links if (root := _find_cause(needs, linked, one))), None)
        if cause is None:
            continue
        root, explaining = _find_root(linked, cause), {finding.caused_by for finding in linked.values()}
        for finding in list(linked.values()):
            is_loose = finding.caused_by is None and finding.id != root.id and _belongs_to(network, finding)
            # a link that the ledger can do without does not explain a log that has consequences of its own
            if is_loose and _is_complaint(finding) and (is_outage or finding.id not in explaining):
                _set_cause(linked, finding, cause)
            elif is_outage and finding.kind == "Ledger" and _is_complaint(finding) and finding.id != root.id:
                # every node lacks the same blocks, and none of them is the cause for another
                earlier = linked.get(finding.caused_by or "")
                if earlier is not None and _is_complaint(earlier) and _belongs_to(network, finding):
                    _set_cause(linked, finding, cause)
    return linked


def list_causes_on_paths(needs: DependencyGraph, findings: Mapping[str, Finding]) -> frozenset[str]:
    """The ids of the root causes that have broken a link of a ledger."""
    links = (one for network in needs.snapshot.networks for one in judge_health(needs.snapshot, network).broken_links)
    causes = [cause for one in links if (cause := _find_cause(needs, findings, one))]
    causes += [_find_root(findings, finding) for finding in findings.values() if finding.code in NETWORK_CODES]
    return frozenset(cause.id for cause in causes)


def _link_hang(linked: dict[str, Finding], hang: Finding) -> None:
    """A hang that was observed explains the failed probes of its pod. One that was inferred yields to any other finding there."""
    others = [f for f in linked.values() if locate_finding(f) == locate_finding(hang) and f.id != hang.id]
    better = next((finding for finding in others if finding.code != "POD-LOG"), None)
    if hang.facts.is_guess and better is not None:
        del linked[hang.id]
        for finding in [finding for finding in linked.values() if finding.caused_by == hang.id]:
            _set_cause(linked, finding, None if finding.id == better.id else better)
        return
    if hang.caused_by in linked and linked[hang.caused_by].code in _SIGNS_OF_HANG:
        _set_cause(linked, hang, None)
    for finding in others:
        if finding.code in _SIGNS_OF_HANG and finding.caused_by is None:
            _set_cause(linked, finding, hang)


def _is_cut_from_gateway(snapshot: Snapshot, broken: BrokenLink) -> bool:
    """Whether a node answers, and its gateway says that it does not. With TLS passthrough, only the gateway's log says so."""
    state, cluster = broken.state, snapshot.cluster(broken.state.cluster)
    if broken.check is None or cluster is None or not state.has_answered:
        return False
    if broken.check.code == "tls-closed":
        return has_logged_lost_backend(cluster, state.node.namespace, state.node.release)
    return broken.check.code == "protocol-backend"


def _link_unreached_pod(
    snapshot: Snapshot, linked: dict[str, Finding], network: NetworkFacts, broken: BrokenLink
) -> None:
    """A gateway that logs the loss of a node which answers is a witness. If it has lost all nodes, it is the suspect."""
    hosts = {e.host for e in network.list_endpoints(broken.state.node.organization, broken.state.node.release)}
    failures = [f for f in linked.values() if f.kind == "Host" and f.name.partition(":")[0] in hosts]
    roots = [_find_root(linked, failure) for failure in failures]
    if not roots or any(has_silent_gateway(snapshot, failure) for failure in failures):
        return
    if all(root in failures or root.facts.is_guess or is_about_lost_backend(root) for root in roots):
        cause = _add(linked, report_unreached_pod(broken), None)
        guesses = {root.id for root in roots if root.facts.is_guess}
        for finding in (*roots, *failures, *(f for f in linked.values() if f.caused_by in guesses)):
            _set_cause(linked, finding, cause)
        for guess in guesses:
            del linked[guess]


def _link_outages(
    needs: DependencyGraph,
    linked: dict[str, Finding],
    network: NetworkFacts,
    health: Health,
    outages: Mapping[str, Finding],
) -> Finding | None:
    """Add the findings about a whole network. Returns the one that explains the complaints of its nodes, if there is one."""
    own = [finding for finding in linked.values() if _belongs_to(network, finding)]
    errors = [finding for finding in own if _is_complaint(finding) and finding.severity == "error"]
    obstacles = [_find_root(linked, finding) for finding in _list_obstacles(needs, network, health, own)]
    if PARTITION in outages:
        return _add(linked, outages[PARTITION], next((root for root in obstacles if not _is_complaint(root)), None))
    # if the services work, the outage only stands in for a broken link that is not reported yet
    if OUTAGE not in outages or (not health.stopped and any(finding.severity == "error" for finding in own)):
        return None
    if blamed := _list_blamed(needs, linked, [parse_key("", key) for key in outages[OUTAGE].blames]):
        return _add(linked, outages[OUTAGE], _find_root(linked, blamed[0]))
    roots = [_find_root(linked, finding) for finding in errors]
    if ROUNDS in outages and not any(_explains_halt(root, health) for root in roots):
        return _add(linked, outages[OUTAGE], _add(linked, outages[ROUNDS], None))
    _add(linked, outages[OUTAGE], next(iter(roots + obstacles), None))
    return None


def _explains_halt(root: Finding, health: Health) -> bool:
    """Whether a finding names another reason for missing blocks than waiting validators, such as a block that they refuse."""
    if root.code == "LEDGER-HEIGHT":
        return any(map(is_failure, root.evidence))
    if root.code == "POD-LOG":
        validators = {(s.cluster, s.node.namespace, s.pod) for s in health.nodes if s.node.role == "validator"}
        return (root.cluster, root.namespace, root.name) in validators and any(map(is_error, root.evidence))
    return root.code not in {"POD-LIVENESS", "POD-CONNECT", "LEDGER-CHECK"}


def _add(linked: dict[str, Finding], outage: Finding, cause: Finding | None) -> Finding:
    effect = find_effect(outage.command) if outage.command else None
    linked[outage.id] = outage.model_copy(update={"caused_by": cause.id if cause else None, "effect": effect})
    return linked[outage.id]


def _set_cause(linked: dict[str, Finding], finding: Finding, cause: Finding | None) -> None:
    linked[finding.id] = linked[finding.id].model_copy(update={"caused_by": cause.id if cause else None})


def _find_cause(needs: DependencyGraph, findings: Mapping[str, Finding], broken: BrokenLink) -> Finding | None:
    """The root cause of a broken link. None if only a complaint describes it, or if it is a normal wait."""
    state = broken.state
    if broken.check is not None:
        candidates = [f for f in findings.values() if f.kind == "Host" and f.name.partition(":")[0] == broken.host]
        about_domain = ("Domain", broken.check.cluster, choose_finding_code(broken.check))
        candidates += [f for f in findings.values() if (f.kind, f.cluster, f.code) == about_domain]
    else:
        candidates = _list_blamed(needs, findings, [parse_key(state.cluster, key) for key in state.workloads])
    roots = (_find_root(findings, candidate) for candidate in candidates if candidate.severity == "error")
    return next((root for root in roots if not _is_complaint(root)), None)


def _belongs_to(network: NetworkFacts, finding: Finding) -> bool:
    is_shared = finding.namespace in {None, "kube-system"} and finding.cluster in network.clusters
    return is_shared or finding.namespace in network.namespaces.get(finding.cluster, ())


def _is_complaint(finding: Finding) -> bool:
    is_from_running_node = finding.kind == "Ledger" or finding.facts.is_from_ready_pod
    return is_from_running_node and (finding.code in _COMPLAINTS or finding.code.endswith("-LEADER"))


def _find_root(findings: Mapping[str, Finding], finding: Finding) -> Finding:
    finding = findings.get(finding.id, finding)
    while finding.caused_by is not None and finding.caused_by in findings:
        finding = findings[finding.caused_by]
    return finding


def _list_blamed(
    needs: DependencyGraph, findings: Mapping[str, Finding], dependencies: list[DependencyNode]
) -> list[Finding]:
    """The problems of workloads and of what they depend on, the closest first."""
    for _ in range(_FAR):
        dependencies = list(
            dict.fromkeys([*dependencies, *(need for dependency in dependencies for need in needs.of(dependency))])
        )
    by_dependency: dict[DependencyNode, Finding] = {}
    for finding in findings.values():
        for key in finding.blames if finding.kind == "Node" else ():
            by_dependency.setdefault(parse_key(finding.cluster, key), finding)
        if finding.code not in {"EXPOSED", "POD-LOG"}:
            by_dependency.setdefault(locate_finding(finding), finding)
    return [
        by_dependency[dependency]
        for dependency in dependencies
        if dependency in by_dependency and dependency.kind not in {"Cluster", "Namespace"}
    ]


def _list_obstacles(
    needs: DependencyGraph, network: NetworkFacts, health: Health, findings: Iterable[Finding]
) -> list[Finding]:
    """The errors on the way to the nodes, in the separated clusters if there are any."""
    clusters = {cluster for cut in health.cuts for cluster in cut} or set(network.clusters)
    hosts = {e.host for s in health.nodes for e in network.list_endpoints(s.node.organization, s.node.release)}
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
