"""Adapt findings to this machine.

This adds locally recorded logs, makes commands refer to the user's preset, and replaces Helm commands if Helm is not
installed.
"""

from __future__ import annotations

import shutil
from dataclasses import replace

from bevel_tui.diagnosis.catalogue import list_codes
from bevel_tui.diagnosis.refused_deployments import list_deploy_refusals
from bevel_tui.diagnosis.relations.network_presence import has_inventory, is_stopped, list_observed_steps
from bevel_tui.records.commands import ShellCommand, bevel_tui_command
from bevel_tui.records.findings import Diagnosis, Finding
from bevel_tui.records.remedy import Remedy
from bevel_tui.records.snapshot import Snapshot
from bevel_tui.views.report.recorded_logs import complete_findings
from bevel_tui.views.situation.causes import locate_roots
from bevel_tui.views.snapshots.one_network import find_network_name

#: the kinds of objects that represent a ledger node; others, such as machines and Secrets, keep their own names
_NODE_KINDS = frozenset({"Pod", "StatefulSet", "Deployment", "Ledger"})


def adapt_findings(diagnosis: Diagnosis, snapshot: Snapshot, *, preset_option: str = "") -> Diagnosis:
    """Return the diagnosis with commands that work when pasted on this machine.

    For `preset_option`, see `use_own_preset`.
    """
    has_helm = shutil.which("helm") is not None
    findings = []
    for finding in add_node_names(complete_findings(diagnosis, snapshot), snapshot).findings:
        remedy = None if has_helm else _advise_without_helm(finding, snapshot)
        advice = remedy or finding.advice
        command = use_own_preset(advice.command, snapshot, preset_option)
        findings.append(finding if command == finding.advice.command else finding.with_advice(advice, command))
    return diagnosis.model_copy(update={"findings": tuple(findings)})


def use_own_preset(command: ShellCommand | None, snapshot: Snapshot, preset_option: str) -> ShellCommand | None:
    """Make a command use `preset_option`, such as ``--preset my.yaml``, if its network cannot be found by name.

    The name is preferred, because it selects the deployed preset rather than a file with undeployed edits.
    """
    has_own_kubeconfigs = any(cluster.kubeconfig for cluster in snapshot.clusters)
    for network in snapshot.networks if preset_option else ():
        is_found = not has_own_kubeconfigs and (has_inventory(snapshot, network.name) or is_stopped(snapshot, network))
        if command and not is_found and any(step.network == network.name for step in command.steps):
            return replace(command, preset_option=preset_option)
    return command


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
    cluster = snapshot.cluster(finding.cluster)
    if cluster is None or not finding.facts.log_meaning:
        return finding
    pod = cluster.find("Pod", finding.namespace, finding.name)
    if pod is None or pod.owner.kind != "Job":
        return finding
    job = f"Job/{finding.namespace}/{pod.owner.name}"
    for _, _, step in list_observed_steps(snapshot):
        if step.cluster == finding.cluster and step.organization and job in step.renders:
            return finding.with_facts(replace(finding.facts, job_step=f"{step.organization}/{step.release}"))
    return finding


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
    if finding.code == "CHANGED" and not finding.facts.is_image_changed:
        dashboard = bevel_tui_command(network, "dashboard").bind(command.access)
        return Remedy("Select this finding in the dashboard, and undo the change.", dashboard)
    is_adopted = any(release.namespace == finding.namespace and release.network is None for release in cluster.releases)
    if is_adopted or list_deploy_refusals(snapshot, network) or command.program != "helm" or command.then:
        return None
    return Remedy("Deploy again to restore the release's objects.", bevel_tui_command(network).bind(command.access))
