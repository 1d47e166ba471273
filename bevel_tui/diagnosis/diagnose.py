"""The diagnosis pipeline: apply the rules, derive remedies, link causes, add evidence and mask secrets.

To keep rules small, each looks at only one kind of object. Anything that involves several findings happens here, after
all rules have run.
"""

from __future__ import annotations

from bevel_tui.diagnosis.causes.circumstances import add_circumstances
from bevel_tui.diagnosis.causes.more_evidence import add_evidence
from bevel_tui.diagnosis.causes.outdated_log_lines import find_outdated_lines
from bevel_tui.diagnosis.causes.path_explanations import explain_paths
from bevel_tui.diagnosis.causes.root_causes import link_causes, order_findings
from bevel_tui.diagnosis.causes.server_errors import add_server_errors
from bevel_tui.diagnosis.causes.shared_causes import find_shared_causes
from bevel_tui.diagnosis.command_effects import find_effect
from bevel_tui.diagnosis.finding import Pending, mask_finding
from bevel_tui.diagnosis.indexes import cache_in_snapshot
from bevel_tui.diagnosis.lazy_regex import LazyRegex
from bevel_tui.diagnosis.refused_deployments import account_for_refusals
from bevel_tui.diagnosis.relations.rollouts import downgrade_rollout_crashes, is_transient
from bevel_tui.diagnosis.rules.all_rules import MULTI_CLUSTER_RULES, apply_rules, collect_findings
from bevel_tui.diagnosis.rules.api_access import is_cluster_responding
from bevel_tui.diagnosis.rules.dependencies import DependencyGraph
from bevel_tui.diagnosis.rules.fallback_rules import report_unrecognized_problems
from bevel_tui.diagnosis.rules.not_yet_created import find_pending_objects
from bevel_tui.diagnosis.rules.running_logs import report_unrecognized_log_errors
from bevel_tui.diagnosis.rules.shortages import report_shortages
from bevel_tui.records.findings import Diagnosis, Finding, insert_context
from bevel_tui.records.snapshot import ClusterSnapshot, Snapshot
from bevel_tui.records.text.shell import quoted, use_kubeconfig

_NETWORK_COMMAND = LazyRegex(r"(^|&& )bevel-tui (?!restore )")


def diagnose(snapshot: Snapshot, kubeconfig: str | None = None) -> Diagnosis:
    """Diagnose a snapshot.

    The root causes of a broken path come first, then the others by severity, each followed by its consequences. If
    `kubeconfig` is given, the suggested commands use it instead of the default one.
    """
    return Diagnosis(findings=tuple(map(mask_finding, add_evidence(snapshot, find_problems(snapshot, kubeconfig)))))


def find_problems(snapshot: Snapshot, kubeconfig: str | None = None) -> tuple[Finding, ...]:
    """Return the same findings as `diagnose`, but unmasked and without the additional evidence.

    A cluster's findings are cached with its snapshot, so in a stream of snapshots only the clusters that changed are
    diagnosed again.
    """
    findings: list[Finding] = []
    for cluster in snapshot.clusters:
        pending = find_pending_objects(snapshot, cluster)
        past_lines = find_outdated_lines(snapshot, cluster)
        findings += _diagnose_cluster(cluster, pending, past_lines)
    findings += (
        _insert_cluster_context(snapshot, finding)
        for rule in (*MULTI_CLUSTER_RULES, report_shortages)
        for finding in rule(snapshot)
    )
    findings = [f.model_copy(update={"severity": "info"}) if is_transient(snapshot, f) else f for f in findings]
    findings = list(downgrade_rollout_crashes(findings))
    explained = explain_paths(snapshot, _add_shared_causes(snapshot, link_causes(snapshot, findings)), findings)
    usable = (account_for_refusals(snapshot, finding) for finding in explained)
    return tuple(_insert_kubeconfig(snapshot, finding, kubeconfig) for finding in usable)


@cache_in_snapshot
def diagnose_objects(cluster: ClusterSnapshot, pending: Pending) -> tuple[Finding, ...]:
    """Return the masked findings about the objects that a deployment watches, linked and ordered as in `diagnose`.

    Unlike `diagnose`, this keeps the findings about objects that are only waiting as expected, and does not change
    severities.
    """
    findings = apply_rules(cluster, pending)
    if len(findings) < 2 or all(finding.severity == "info" for finding in findings):
        return findings
    unordered = {finding.id: finding for finding in findings}
    linked = link_causes(Snapshot(cluster.now, (cluster,)), findings).findings
    ordered = [unordered.pop(one.id).model_copy(update={"caused_by": one.caused_by}) for one in linked]
    return (*ordered, *unordered.values())


@cache_in_snapshot
def _diagnose_cluster(
    cluster: ClusterSnapshot, pending: Pending, past_lines: frozenset[tuple[str, str]]
) -> list[Finding]:
    findings = collect_findings(cluster, pending)
    if is_cluster_responding(cluster):
        findings += (*report_unrecognized_log_errors(cluster, past_lines), *report_unrecognized_problems(cluster))
    if not findings:
        return []
    from bevel_tui.diagnosis.remedies.remedies_from_objects import (
        derive_remedies,
    )  # imported lazily, because a healthy network needs no remedies

    refined = add_circumstances(cluster, add_server_errors(cluster, derive_remedies(cluster, findings)))
    return [insert_context(finding, cluster.context or cluster.cluster) for finding in refined]


def _add_shared_causes(snapshot: Snapshot, diagnosis: Diagnosis) -> tuple[Finding, ...]:
    findings_by_id = {finding.id: finding for finding in diagnosis.findings}
    for shared_cause, members in find_shared_causes(snapshot, diagnosis.roots):
        finding = shared_cause
        if finding.kind == "Service":  # a gateway; other shared causes reuse a member's remedy and command
            finding = _insert_cluster_context(snapshot, finding)
        findings_by_id[finding.id] = finding.model_copy(update={"effect": find_effect(finding.command)})
        for member in members:
            findings_by_id[member.id] = findings_by_id[member.id].model_copy(update={"caused_by": finding.id})
    if len(findings_by_id) == len(diagnosis.findings):
        return diagnosis.findings
    return tuple(order_findings(DependencyGraph(snapshot), findings_by_id))


def _insert_cluster_context(snapshot: Snapshot, finding: Finding) -> Finding:
    cluster = snapshot.cluster(finding.cluster)
    return insert_context(finding, cluster.context if cluster and cluster.context else finding.cluster)


def _insert_kubeconfig(snapshot: Snapshot, finding: Finding, kubeconfig: str | None) -> Finding:
    """Add the kubeconfig to a finding's commands.

    kubectl and Helm get the cluster's own kubeconfig. bevel-tui gets the shared one, because it reads any per-cluster
    kubeconfigs from the preset.
    """
    cluster = snapshot.cluster(finding.cluster)
    cluster_kubeconfig = cluster.kubeconfig if cluster and cluster.kubeconfig else kubeconfig
    if not cluster_kubeconfig:
        return finding
    command = use_kubeconfig(finding.command, cluster_kubeconfig) if finding.command else None
    if command and kubeconfig and _NETWORK_COMMAND.search(command):
        command = f"{command} --kubeconfig {quoted(kubeconfig)}"
    remedy = use_kubeconfig(finding.remedy, cluster_kubeconfig)
    return finding.model_copy(update={"remedy": remedy, "command": command})
