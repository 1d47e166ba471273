"""Adapt findings to this machine.

This adds locally recorded logs, makes commands refer to the user's preset, and replaces Helm commands if Helm is not
installed.
"""

from __future__ import annotations

import shutil
from collections.abc import Sequence
from dataclasses import replace

from bevel_tui.diagnosis.diagnose import diagnose
from bevel_tui.diagnosis.explanation.failed_checks import explain_checks
from bevel_tui.diagnosis.explanation.locations import add_node_names
from bevel_tui.diagnosis.explanation.model import CauseList
from bevel_tui.diagnosis.refused_deployments import list_deploy_refusals
from bevel_tui.diagnosis.relations.network_presence import has_inventory, is_stopped
from bevel_tui.records.checks import CheckResult
from bevel_tui.records.commands import ShellCommand, bevel_tui_command
from bevel_tui.records.findings import Diagnosis, Finding
from bevel_tui.records.invocation import get_invocation
from bevel_tui.records.remedy import Remedy
from bevel_tui.records.snapshot import Snapshot
from bevel_tui.views.network_state import explain_networks
from bevel_tui.views.report.recorded_logs import complete_findings
from bevel_tui.views.snapshots.one_network import find_network_name, select_network


def adapt_findings(
    diagnosis: Diagnosis, snapshot: Snapshot, *, preset_option: str = "", is_in_dashboard: bool = False
) -> Diagnosis:
    """Return the diagnosis with commands that work when pasted on this machine.

    For `preset_option`, see `use_own_preset`. The dashboard has its own key for undoing a manual change.
    """
    has_helm = shutil.which("helm") is not None
    findings = []
    for finding in add_node_names(complete_findings(diagnosis, snapshot), snapshot).findings:
        has_means = has_helm or (is_in_dashboard and _needs_undo(finding))
        remedy = None if has_means else _advise_without_helm(finding, snapshot)
        advice = remedy or finding.advice
        command = use_own_preset(advice.command, snapshot, preset_option)
        findings.append(finding if command == finding.advice.command else finding.with_advice(advice, command))
    return diagnosis.model_copy(update={"findings": tuple(findings)})


def explain_results(
    results: Sequence[CheckResult], snapshot: Snapshot, network: str, kubeconfig: str | None
) -> tuple[CauseList, list[CheckResult]]:
    """Diagnose a snapshot together with the results of `check`, and return these with their causes."""
    # The results have priority, because they were also traced from pods.
    checks = {(one.id, one.cluster, one.target, one.vantage): one for one in (*snapshot.checks, *results)}
    snapshot = replace(snapshot, checks=tuple(checks.values()))
    snapshot, diagnosis = select_network(snapshot, diagnose(snapshot, kubeconfig), network)
    explanation = explain_networks(snapshot, adapt_findings(diagnosis, snapshot))
    return explanation, explain_checks(results, snapshot, explanation)


def use_own_preset(command: ShellCommand | None, snapshot: Snapshot, preset_option: str) -> ShellCommand | None:
    """Make a command use `preset_option`, such as ``my.yaml``, if its network cannot be found by name.

    The name is preferred, because it selects the deployed preset rather than a file with undeployed edits.
    """
    has_own_kubeconfigs = any(cluster.kubeconfig for cluster in snapshot.clusters)
    for network in snapshot.networks if preset_option else ():
        is_found = not has_own_kubeconfigs and (has_inventory(snapshot, network.name) or is_stopped(snapshot, network))
        if command and not is_found and any(step.network == network.name for step in command.steps):
            return replace(command, preset_option=preset_option).complete(get_invocation())
    return command


def _advise_without_helm(finding: Finding, snapshot: Snapshot) -> Remedy | None:
    """Return a remedy that restores a network's objects as a Helm rollback would, but without Helm.

    Return None if the finding does not need Helm or is not part of a network. Redeploying is not always an option,
    because it does not repair adopted releases, and it only reverts some manual changes.
    """
    cluster = snapshot.cluster(finding.cluster)
    command = finding.advice.command
    network = find_network_name(snapshot, finding.cluster, finding.namespace)
    if cluster is None or network is None or command is None or all(step.program != "helm" for step in command.steps):
        return None
    if _needs_undo(finding):
        dashboard = bevel_tui_command(network, "dashboard").bind(command.access)
        return Remedy("Select this finding in the dashboard, and undo the change.", dashboard)
    is_adopted = any(release.namespace == finding.namespace and release.network is None for release in cluster.releases)
    if is_adopted or list_deploy_refusals(snapshot, network) or command.program != "helm" or command.then:
        return None
    return Remedy("Deploy again to restore the release's objects.", bevel_tui_command(network).bind(command.access))


def _needs_undo(finding: Finding) -> bool:
    """Return whether a finding is about a manual change that deploying again would not revert."""
    return finding.code == "CHANGED" and not finding.facts.is_image_changed
