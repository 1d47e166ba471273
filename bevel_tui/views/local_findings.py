"""Findings as this machine can use them: with the logs that it has recorded, the user's preset, and without Helm where
there is none."""

from __future__ import annotations

import shutil
from dataclasses import replace

from bevel_tui.diagnosis.finding import bevel_tui_command
from bevel_tui.diagnosis.rules.outages import OUTAGE, ROUNDS
from bevel_tui.records.findings import Diagnosis, Finding
from bevel_tui.records.snapshot import Snapshot
from bevel_tui.views.fault_marks import locate_faults
from bevel_tui.views.one_network import find_network_name
from bevel_tui.views.own_preset import use_own_preset
from bevel_tui.views.report.kept_logs import complete_findings

#: the kinds of objects that stand for a node. Others, such as a machine or a Secret, keep their own name
_NODE_KINDS = frozenset({"Pod", "StatefulSet", "Deployment", "Ledger"})


def adapt_findings(diagnosis: Diagnosis, snapshot: Snapshot, *, preset_option: str = "") -> Diagnosis:
    """The findings with commands that work when they are pasted here. `preset_option` as in `use_own_preset`."""
    has_helm = shutil.which("helm") is not None
    findings = []
    for finding in add_node_names(complete_findings(diagnosis, snapshot), snapshot).findings:
        command = finding.command
        remedy = finding.remedy
        if command and not has_helm:
            command, remedy = _advise_without_helm(finding, snapshot) or (command, remedy)
        if command:
            command = use_own_preset(command, snapshot, preset_option)
        findings.append(finding.model_copy(update={"command": command, "remedy": remedy}))
    return diagnosis.model_copy(update={"findings": tuple(findings)})


def add_node_names(diagnosis: Diagnosis, snapshot: Snapshot) -> Diagnosis:
    """The findings, where each root cause at a single ledger node has that node in its facts."""
    named = {}
    for cause in locate_faults(snapshot, diagnosis).causes:
        root = cause.finding
        if len(cause.nodes) == 1 and root.kind in _NODE_KINDS and root.code not in (OUTAGE, ROUNDS):
            facts = replace(root.facts, organization=cause.nodes[0].organization, node=cause.nodes[0].release)
            named[root.id] = root.with_facts(facts)
    return Diagnosis(findings=tuple(named.get(finding.id, finding) for finding in diagnosis.findings))


def _advise_without_helm(finding: Finding, snapshot: Snapshot) -> tuple[str, str] | None:
    """The command and the remedy that restore the objects of a network, as a rollback by Helm would.

    None if the finding needs no Helm, and outside a network. A deployment repairs no adopted release, and few manual changes.
    """
    cluster = snapshot.cluster(finding.cluster)
    command = finding.command or ""
    network = find_network_name(snapshot, finding.cluster, finding.namespace)
    if cluster is None or network is None:
        return None
    if finding.code == "CHANGED" and not finding.facts.is_image_changed and "helm --kube-context" in command:
        return bevel_tui_command(network, "dashboard"), "Select this finding in the dashboard, and undo the change."
    is_adopted = any(release.namespace == finding.namespace and release.network is None for release in cluster.releases)
    if is_adopted or not command.startswith("helm "):
        return None
    return bevel_tui_command(network), "Deploy again to restore the release's objects."
