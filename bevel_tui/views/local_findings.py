"""Findings as this machine can use them: with the logs that it has recorded, the user's preset, and without Helm where
there is none."""

from __future__ import annotations

import shutil

from bevel_tui.diagnosis.finding import bevel_tui_command
from bevel_tui.records.findings import Diagnosis, Finding
from bevel_tui.records.snapshot import Snapshot
from bevel_tui.views.one_network import find_network_name
from bevel_tui.views.own_preset import use_own_preset
from bevel_tui.views.report.kept_logs import complete_findings


def adapt_findings(diagnosis: Diagnosis, snapshot: Snapshot, *, preset_option: str = "") -> Diagnosis:
    """The findings with commands that work when they are pasted here. `preset_option` as in `use_own_preset`."""
    has_helm = shutil.which("helm") is not None
    findings = []
    for finding in complete_findings(diagnosis, snapshot).findings:
        command, remedy = finding.command, finding.remedy
        if command and not has_helm:
            command, remedy = _advise_without_helm(finding, snapshot) or (command, remedy)
        if command:
            command = use_own_preset(command, snapshot, preset_option)
        findings.append(finding.model_copy(update={"command": command, "remedy": remedy}))
    return diagnosis.model_copy(update={"findings": tuple(findings)})


def _advise_without_helm(finding: Finding, snapshot: Snapshot) -> tuple[str, str] | None:
    """The command and the remedy that restore the objects of a network, as a rollback by Helm would.

    None if the finding needs no Helm, and outside a network. A deployment repairs no adopted release, and few manual changes.
    """
    cluster, command = snapshot.cluster(finding.cluster), finding.command or ""
    network = find_network_name(snapshot, finding.cluster, finding.namespace)
    if cluster is None or network is None:
        return None
    if finding.code == "CHANGED" and not finding.facts.is_image_changed and "helm --kube-context" in command:
        return bevel_tui_command(network, "dashboard"), "Select this finding in the dashboard, and undo the change."
    is_adopted = any(release.namespace == finding.namespace and release.network is None for release in cluster.releases)
    if is_adopted or not command.startswith("helm "):
        return None
    return bevel_tui_command(network), "Deploy again to restore the release's objects."
