"""Findings as this machine can use them: with the logs that it has recorded, the user's preset, and without Helm where
there is none."""

from __future__ import annotations

import shutil

from bevel_tui.diagnosis.finding import bevel_tui_command
from bevel_tui.records.findings import Diagnosis, Finding
from bevel_tui.records.snapshot import Snapshot
from bevel_tui.views.own_preset import use_own_preset
from bevel_tui.views.report.kept_logs import complete_findings


def adapt_findings(diagnosis: Diagnosis, snapshot: Snapshot, *, preset_option: str = "") -> Diagnosis:
    """The findings with commands that work when they are pasted here. `preset_option` as in `use_own_preset`."""
    has_helm = shutil.which("helm") is not None
    findings = []
    for finding in complete_findings(diagnosis, snapshot).findings:
        command, remedy = finding.command, finding.remedy
        if command and command.startswith("helm ") and not has_helm:
            deploy_command = _deploy_command(finding, snapshot)
            if deploy_command is not None:
                command, remedy = deploy_command, "Deploy again to restore the release's objects."
        if command:
            command = use_own_preset(command, snapshot, preset_option)
        findings.append(
            finding if command == finding.command else finding.model_copy(update={"command": command, "remedy": remedy})
        )
    return diagnosis.model_copy(update={"findings": tuple(findings)})


def _deploy_command(finding: Finding, snapshot: Snapshot) -> str | None:
    """The deployment that restores the objects of the network, as a rollback by Helm would.

    None outside a network, and among adopted releases, which a deployment does not repair.
    """
    cluster = snapshot.cluster(finding.cluster)
    if cluster is not None and any(r.namespace == finding.namespace and r.network is None for r in cluster.releases):
        return None
    for network in snapshot.networks:
        if cluster is not None and finding.namespace in network.namespaces.get(finding.cluster, ()):
            return bevel_tui_command(network.name)
    return None
