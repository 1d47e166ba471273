"""A log line only explains a link that is broken now, and only if it is newer than the last proof that this link has worked.

Programs log errors while they start, and a log keeps its errors for minutes after a repair. A line with a known meaning names its
link. Any other line may be about any link of its pod, so each proof for this pod counts.
"""

from __future__ import annotations

from collections.abc import Iterator, Sequence
from math import inf

from bevel_tui.diagnosis.causes.ledger_causes import belongs_to
from bevel_tui.diagnosis.health.judge import judge_health
from bevel_tui.diagnosis.health.model import Health
from bevel_tui.diagnosis.lazy_regex import LazyRegex
from bevel_tui.diagnosis.logs.log_lines import OLDEST, find_age
from bevel_tui.diagnosis.object_fields import age
from bevel_tui.diagnosis.relations.ledger_nodes import NodeState
from bevel_tui.reachability.ledger_judge import LATENESS
from bevel_tui.records.checks import split_target
from bevel_tui.records.findings import Finding
from bevel_tui.records.objects import Pod
from bevel_tui.records.snapshot import ClusterSnapshot, Snapshot

#: the id of the check that tests the same thing, by the code of a finding
_CHECKS = {"CERT-ADDRESS": "tls-handshake", "POD-RESOLVE": "dns-resolves", "LEDGER-GENESIS": "ledger-agrees"}
#: seconds after which a line is older than the checks, which do not record their time, and than the answers of the nodes
_BEFORE_CHECKS, _BEFORE_ANSWERS = 30.0, 60.0
_NO_PEERS = LazyRegex(r"\b0 peers\b")


def find_past_lines(snapshot: Snapshot, cluster: ClusterSnapshot) -> frozenset[tuple[str, str]]:
    """The lines that pods of networks have logged before their last proof, each after ``namespace/pod``."""
    past_lines: set[tuple[str, str]] = set()
    for key, log in cluster.logs.items():
        namespace, name, _ = key.split("/")
        pod = cluster.find("Pod", namespace, name)
        for network in snapshot.networks:
            is_shared = namespace == "kube-system" and cluster.cluster in network.clusters
            if pod and (is_shared or namespace in network.namespaces.get(cluster.cluster, ())):
                lines = _list_disproved_lines(judge_health(snapshot, network), cluster, pod, log)
                past_lines.update((f"{namespace}/{name}", line) for line in lines)
                break
    return frozenset(past_lines)


def _list_disproved_lines(health: Health, cluster: ClusterSnapshot, pod: Pod, log: Sequence[str]) -> Iterator[str]:
    """The proofs are the last block of a chain that has stopped, and for a node that answers: its readiness, its peers, and its
    answer itself if only the links of other nodes are broken."""
    proof_ages = list(_list_block_ages(health)) if health.lacks_consensus else []
    for state in health.nodes:
        if (state.node.namespace, state.pod) == (pod.namespace, pod.name) and state.has_answered:
            proof_ages.append(age(cluster, pod.condition("Ready").changed_at))
            if _is_beside_fault(health, state):
                proof_ages.append(_BEFORE_ANSWERS)
            if any(figures.peers for figures in state.figures):
                yield from filter(_NO_PEERS.search, log)
    yield from _list_older_lines(log, min(proof_ages, default=inf), cluster.now)


def _list_block_ages(health: Health) -> Iterator[float]:
    all_figures = (figures for state in health.nodes for figures in state.figures)
    return (figures.block_age + LATENESS for figures in all_figures if figures.block_age is not None)


def _is_beside_fault(health: Health, state: NodeState) -> bool:
    ends = {end.node for broken in health.broken_links for end in (broken.state, *broken.far_ends)}
    return bool(ends) and state.node not in ends and not (health.stopped or health.is_split)


def _list_older_lines(log: Sequence[str], seconds: float, now: float) -> Sequence[str]:
    """The beginning of a log, up to its first entry within `seconds`. Lines without a time belong to the entry beside them."""
    has_older_entry = False
    for number, line in enumerate(log):
        if (line_age := find_age(line, now)) is None:
            continue
        if not seconds < line_age < OLDEST:
            return log[:number] if has_older_entry else ()
        has_older_entry = True
    return log if has_older_entry else ()


def is_past_complaint(snapshot: Snapshot, finding: Finding) -> bool:
    """Whether a finding rests on a known line of a ready pod, and the checks or the nodes show that its link works."""
    cluster = snapshot.cluster(finding.cluster)
    if not finding.facts.is_from_ready_pod or cluster is None or finding.code == "POD-LOG":
        return False
    line_age = find_age(finding.evidence[0], cluster.now)
    if finding.code in _CHECKS:
        return _has_passed_checks(snapshot, finding, line_age)
    network = next((network for network in snapshot.networks if belongs_to(network, finding)), None)
    if network is None:
        return False
    health = judge_health(snapshot, network)
    if finding.code.endswith("-LEADER"):  # a node logs the refusal during an election, but not the end of that election
        return {figures.has_leader for state in health.nodes for figures in state.figures} - {None} == {True}
    return finding.code == "POD-CONNECT" and (line_age or 0.0) > _BEFORE_ANSWERS and _has_working_nodes(health)


def _has_working_nodes(health: Health) -> bool:
    is_asked = any(state.answers for state in health.nodes)
    return is_asked and all(state.is_working for state in health.nodes) and not (health.stopped or health.cuts)


def _has_passed_checks(snapshot: Snapshot, finding: Finding, line_age: float | None) -> bool:
    is_older = finding.code == "CERT-ADDRESS" if line_age is None else line_age >= _BEFORE_CHECKS
    # pods may use other name servers than this machine, and some nodes only resolve names when they start
    if finding.code == "POD-RESOLVE" and any(result.status == "failed" for result in snapshot.checks):
        return False
    results = [result for result in snapshot.checks if result.id == _CHECKS[finding.code]]
    if finding.code != "LEDGER-GENESIS":
        results = [result for result in results if f"Host//{split_target(result.target)[0]}" in finding.blames]
    return is_older and {result.status for result in results} == {"ok"}
