"""Drop the findings about log lines that present answers disprove. A log keeps its errors for minutes after a repair."""

from __future__ import annotations

from math import inf

from bevel_tui.diagnosis.causes.ledger_causes import belongs_to
from bevel_tui.diagnosis.health.judge import judge_health
from bevel_tui.diagnosis.health.model import Health
from bevel_tui.diagnosis.logs.log_lines import find_age
from bevel_tui.diagnosis.object_fields import age
from bevel_tui.platforms.common.block_lag import LATENESS
from bevel_tui.records.checks import split_target
from bevel_tui.records.findings import Finding
from bevel_tui.records.snapshot import ClusterSnapshot, Snapshot

#: the id of the check that tests the same thing, by the code of a finding
_CHECKS = {"CERT-ADDRESS": "tls-handshake", "POD-RESOLVE": "dns-resolves", "LEDGER-GENESIS": "ledger-agrees"}
#: seconds after which a line is older than the checks, which do not record their time, and than the answers of the nodes
_BEFORE_CHECKS, _BEFORE_ANSWERS = 30.0, 60.0


def is_past_complaint(snapshot: Snapshot, finding: Finding) -> bool:
    """Whether a finding rests on the log of a ready pod, and the checks or the nodes show that its problem is over."""
    cluster = snapshot.cluster(finding.cluster)
    if not finding.facts.is_from_ready_pod or cluster is None:
        return False
    if finding.code in _CHECKS:
        return _has_passed_checks(snapshot, finding, find_age(finding.evidence[0], cluster.now))
    network = next((network for network in snapshot.networks if belongs_to(network, finding)), None)
    if network is None:
        return False
    health = judge_health(snapshot, network)
    if finding.code == "POD-LOG":
        return _precedes_halt(finding, health, cluster.now) or _precedes_readiness(finding, health, cluster)
    if finding.code.endswith("-LEADER"):  # a node logs the refusal during an election, but not the end of that election
        return _has_leader(health)
    ages = [find_age(line, cluster.now) or 0.0 for line in finding.evidence]
    return finding.code == "POD-CONNECT" and min(ages, default=0.0) > _BEFORE_ANSWERS and _has_working_nodes(health)


def _precedes_halt(finding: Finding, health: Health, now: float) -> bool:
    """Whether a chain that has stopped still made blocks after all the lines of a finding."""
    all_figures = (figures for state in health.nodes for figures in state.figures)
    halt_ages = [figures.block_age for figures in all_figures if figures.block_age is not None]
    return health.lacks_consensus and _find_newest_age(finding, now) > min(halt_ages, default=inf) + LATENESS


def _precedes_readiness(finding: Finding, health: Health, cluster: ClusterSnapshot) -> bool:
    """Whether a node that answers has logged all the lines of a finding before it became ready."""
    pod = cluster.find("Pod", finding.namespace, finding.name)
    if pod is None or not any(state.pod == pod.name and state.has_answered for state in health.nodes):
        return False
    ready_for = age(cluster, pod.condition("Ready").changed_at)
    return _find_newest_age(finding, cluster.now) > ready_for


def _find_newest_age(finding: Finding, now: float) -> float:
    """Seconds since the last line of a finding that has a time. 0 if none has."""
    return min((seconds for line in finding.evidence if (seconds := find_age(line, now)) is not None), default=0.0)


def _has_leader(health: Health) -> bool:
    answers = {figures.has_leader for state in health.nodes for figures in state.figures}
    return True in answers and False not in answers


def _has_working_nodes(health: Health) -> bool:
    is_asked = any(state.answers for state in health.nodes)
    return is_asked and all(state.is_working for state in health.nodes) and not (health.stopped or health.cuts)


def _has_passed_checks(snapshot: Snapshot, finding: Finding, line_age: float | None) -> bool:
    if line_age is not None and line_age < _BEFORE_CHECKS:
        return False
    # pods may use other name servers than this machine, and some nodes only resolve names when they start
    if finding.code == "POD-RESOLVE" and any(result.status == "failed" for result in snapshot.checks):
        return False
    results = [result for result in snapshot.checks if result.id == _CHECKS[finding.code]]
    if finding.code != "LEDGER-GENESIS":
        results = [result for result in results if f"Host//{split_target(result.target)[0]}" in finding.blames]
    is_known_to_be_older = line_age is not None or finding.code == "CERT-ADDRESS"
    return is_known_to_be_older and bool(results) and all(result.status == "ok" for result in results)
