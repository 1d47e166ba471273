"""The diagnosis pipeline: apply the rules, collect clues, link causes, compare siblings and finish the findings.

To keep rules small, each looks at only one kind of object, and reports drafts. Other evidence is added as a `Clue`,
whose remedy is only a candidate until `finish_finding` chooses.
"""

from __future__ import annotations

from collections.abc import Iterable
from dataclasses import replace
from operator import is_

from bevel_tui.diagnosis.causes.awaited_operators import drop_awaited_findings
from bevel_tui.diagnosis.causes.change_symptoms import add_symptoms
from bevel_tui.diagnosis.causes.circumstances import list_circumstance_finders
from bevel_tui.diagnosis.causes.identical_changes import merge_identical_changes
from bevel_tui.diagnosis.causes.more_evidence import add_evidence
from bevel_tui.diagnosis.causes.outdated_log_lines import drop_expired_lines, drop_lines, find_outdated_lines
from bevel_tui.diagnosis.causes.path_explanations import explain_paths
from bevel_tui.diagnosis.causes.root_causes import escalate_warnings, link_causes, order_findings
from bevel_tui.diagnosis.causes.server_errors import find_server_error
from bevel_tui.diagnosis.causes.shared_causes import find_shared_causes
from bevel_tui.diagnosis.causes.unexplained_faults import report_unexplained_faults
from bevel_tui.diagnosis.finding import Pending, find_access
from bevel_tui.diagnosis.finish import finish_finding
from bevel_tui.diagnosis.health.evaluate import evaluate_health
from bevel_tui.diagnosis.indexes import cache_in_snapshot
from bevel_tui.diagnosis.relations.endangered_volumes import hold_back_stops
from bevel_tui.diagnosis.relations.network_presence import is_run_active
from bevel_tui.diagnosis.relations.rollouts import downgrade_rollout_crashes, is_transient
from bevel_tui.diagnosis.remedies.lost_cluster_remedies import explain_lost_cluster
from bevel_tui.diagnosis.remedies.remedies_from_objects import derive_remedy
from bevel_tui.diagnosis.rules.all_rules import MULTI_CLUSTER_RULES, collect_findings
from bevel_tui.diagnosis.rules.api_access import is_cluster_responding
from bevel_tui.diagnosis.rules.clock_skew import report_wrong_clocks
from bevel_tui.diagnosis.rules.dependencies import DependencyGraph
from bevel_tui.diagnosis.rules.failed_changes import add_failed_changes
from bevel_tui.diagnosis.rules.fallback_rules import report_unrecognized_problems
from bevel_tui.diagnosis.rules.not_yet_created import find_pending_objects
from bevel_tui.diagnosis.rules.running_logs import report_unrecognized_log_errors
from bevel_tui.diagnosis.siblings.agreement import list_disagreements
from bevel_tui.diagnosis.siblings.first_suspects import SiblingComparison
from bevel_tui.diagnosis.siblings.replicas import list_replicas
from bevel_tui.diagnosis.unchosen_access import report_unchosen_access
from bevel_tui.records.findings import Diagnosis, FindingDraft
from bevel_tui.records.snapshot import ClusterSnapshot, NetworkFacts, Snapshot


def diagnose(snapshot: Snapshot, kubeconfig: str | None = None) -> Diagnosis:
    """Diagnose a snapshot.

    The root causes of a broken path come first, then the others by severity, each followed by its consequences. If
    `kubeconfig` is given, the suggested commands use it instead of the default one.
    """
    problems = hold_back_stops(snapshot, add_evidence(snapshot, find_problems(snapshot)))
    drafts = (*problems, *report_unchosen_access(snapshot))
    findings = (finish_finding(draft, find_access(snapshot, draft.cluster, kubeconfig), snapshot) for draft in drafts)
    return add_symptoms(Diagnosis(findings=tuple(findings)))


def find_problems(snapshot: Snapshot) -> list[FindingDraft]:
    """Return the findings of `diagnose` apart from ACCESS-UNCHOSEN, but unfinished and without the additional evidence.

    A cluster's findings are cached with its snapshot, so in a stream of snapshots only the clusters that changed are
    diagnosed again.
    """
    # A snapshot's health is replaced when it is evaluated with the previous one, which outdates the findings.
    healths = [evaluate_health(snapshot, network) for network in snapshot.networks]
    earlier_healths, problems = snapshot.memo.get("problems", ((), None))
    if problems is None or not all(map(is_, healths, earlier_healths)):
        problems = _apply_rules(snapshot)
        snapshot.memo["problems"] = (healths, problems)
    return list(problems)


def _apply_rules(snapshot: Snapshot) -> list[FindingDraft]:
    findings: list[FindingDraft] = []
    for cluster in snapshot.clusters:
        pending = find_pending_objects(snapshot, cluster)
        current = drop_expired_lines(snapshot, cluster)
        findings += _diagnose_cluster(current, pending, find_outdated_lines(snapshot, current))
    findings += (finding for rule in MULTI_CLUSTER_RULES for finding in rule(snapshot))
    findings = [replace(f, severity="info") if is_transient(snapshot, f) else f for f in findings]
    findings = [one.add(explain_lost_cluster(snapshot, one)) for one in downgrade_rollout_crashes(findings)]
    linked = link_causes(snapshot, findings)
    merged = merge_identical_changes(snapshot, linked)
    if len(merged) < len(linked):
        merged = _order(snapshot, merged)
    attributed = add_failed_changes(snapshot, merged)
    if attributed is not merged:
        merged = _order(snapshot, attributed)
    explained = explain_paths(snapshot, _add_shared_causes(snapshot, tuple(merged)), findings)
    others = list(report_unexplained_faults(snapshot, explained))
    problems = _order(snapshot, [*explained, *others]) if others else explained
    for network in snapshot.networks:
        problems = _compare_siblings(snapshot, network, problems)
    return drop_awaited_findings(snapshot, problems)


def _compare_siblings(snapshot: Snapshot, network: NetworkFacts, findings: list[FindingDraft]) -> list[FindingDraft]:
    replicas = list_replicas(snapshot, network)
    # A deployment changes one node after the other, and an absent organization follows later.
    current = [replica for replica in replicas if replica.node.organization not in network.pending]
    disagreements = [] if is_run_active(snapshot, network.name) else list_disagreements(current)
    if not disagreements and not (findings and replicas):
        return findings
    comparison = SiblingComparison(network, evaluate_health(snapshot, network), replicas, findings)
    comparison.explain(disagreements)
    compared = list(comparison.findings.values())
    return _order(snapshot, compared) if len(compared) > len(findings) else compared


@cache_in_snapshot
def diagnose_objects(cluster: ClusterSnapshot, pending: Pending) -> tuple[FindingDraft, ...]:
    """Return the drafts about the objects that a deployment watches, linked and ordered as in `diagnose`.

    Unlike `diagnose`, this keeps the findings about objects that are only waiting as expected, and does not change
    severities.
    """
    alone = Snapshot(cluster.now, (cluster,))
    of_objects = (_link_to_job(cluster, finding) for finding in collect_findings(cluster, pending))
    findings = tuple(hold_back_stops(alone, (*of_objects, *report_wrong_clocks(alone))))
    if len(findings) < 2 or all(finding.severity == "info" for finding in findings):
        return findings
    unordered = {finding.id: finding for finding in findings}
    linked = link_causes(alone, findings)
    ordered = [replace(unordered.pop(one.id), caused_by=one.caused_by) for one in linked]
    return (*ordered, *unordered.values())


@cache_in_snapshot
def _diagnose_cluster(
    cluster: ClusterSnapshot, pending: Pending, past_lines: frozenset[tuple[str, str]]
) -> list[FindingDraft]:
    findings = collect_findings(cluster, pending)
    if is_cluster_responding(cluster):
        findings += (*report_unrecognized_log_errors(cluster, past_lines), *report_unrecognized_problems(cluster))
    if not findings:
        return []
    current = drop_lines(cluster, past_lines) if past_lines else cluster
    explained = []
    for finding in findings:
        draft = _link_to_job(cluster, finding)
        # An old line may still explain why a container has exited.
        source = current if finding.facts.is_from_ready_pod else cluster
        for find_clue in (derive_remedy, find_server_error, *list_circumstance_finders(finding)):
            draft = draft.add(find_clue(source, draft))
        explained.append(draft)
    return explained


def _link_to_job(cluster: ClusterSnapshot, finding: FindingDraft) -> FindingDraft:
    pod = cluster.find("Pod", finding.namespace, finding.name) if finding.kind == "Pod" else None
    if pod is None or pod.owner.kind != "Job":
        return finding
    return replace(finding, facts=replace(finding.facts, job=pod.owner.name))


def _add_shared_causes(snapshot: Snapshot, findings: tuple[FindingDraft, ...]) -> tuple[FindingDraft, ...]:
    findings_by_id = {finding.id: finding for finding in findings}
    for finding, members in find_shared_causes(snapshot, [one for one in findings if one.caused_by is None]):
        findings_by_id[finding.id] = finding
        for member in members:
            findings_by_id[member.id] = replace(findings_by_id[member.id], caused_by=finding.id)
    if len(findings_by_id) == len(findings):
        return findings
    return tuple(_order(snapshot, findings_by_id.values()))


def _order(snapshot: Snapshot, findings: Iterable[FindingDraft]) -> list[FindingDraft]:
    findings_by_id = escalate_warnings({finding.id: finding for finding in findings})
    return list(order_findings(DependencyGraph(snapshot), findings_by_id))
