"""Keep findings, checks and repairs from suggesting a deployment that bevel-tui would refuse.

Only `decide` knows what is refused. Its refusals are stored in the snapshot as check results, so a rule can advise a
deployment without knowing about them.
"""

from __future__ import annotations

from collections.abc import Sequence
from dataclasses import replace

from bevel_tui.diagnosis.finding import find_access
from bevel_tui.records.checks import CheckResult
from bevel_tui.records.commands import ShellCommand, bevel_tui_command
from bevel_tui.records.findings import FindingDraft
from bevel_tui.records.remedy import Remedy
from bevel_tui.records.snapshot import NetworkFacts, Snapshot

#: the ID of the check results that hold the refusals
REFUSAL_CHECK = "ledger-organizations"
#: the finding codes for a deleted key, and for a refusal that blocks no missing release
LOST_KEY = "JOB-RESULT-GONE"
BLOCKED = "LEDGER-BLOCKED"
_LOST_ORGANIZATION = "ledger-lost-organization"
RESTORE_COMMAND = bevel_tui_command("", "restore FILE --key KEY-FILE")


def list_deploy_refusals(snapshot: Snapshot, network: str | None) -> list[CheckResult]:
    """Return the check results that explain why deploying the network would be refused."""
    results = (result for result in snapshot.checks if result.id == REFUSAL_CHECK and result.status == "failed")
    return [result for result in results if result.facts.get("network") == network]


def has_unlifted_refusal(snapshot: Snapshot, network: str) -> bool:
    """Return whether the latest reading found a refusal, even if a run has outdated that reading since."""
    results = (one for one in snapshot.checks if one.id == REFUSAL_CHECK and one.facts.get("network") == network)
    return any(result.status in ("failed", "skipped") for result in results)


def is_cause_of_refusal(candidate: FindingDraft, refusal: FindingDraft) -> bool:
    """Return whether `candidate` reports a deleted key, and already gives the remedy of `refusal`."""
    if (candidate.code, refusal.facts.check_code) != (LOST_KEY, _LOST_ORGANIZATION):
        return False
    is_same_place = (candidate.cluster, candidate.namespace) == (refusal.cluster, refusal.namespace)
    return is_same_place and candidate.facts.refused_secret == refusal.facts.refused_secret


def explain_refusal(refusal: CheckResult) -> str:
    """Return why a deployment is refused, and what to do about it."""
    return f"{refusal.summary}, so bevel-tui refuses to deploy. {refusal.remedy or ''}".rstrip()


def build_unblocking_command(refusal: CheckResult) -> ShellCommand | None:
    """Return the command that lifts a refusal, or None if the user has to choose between several ways."""
    return RESTORE_COMMAND if _needs_backup(refusal) else None


def account_for_refusals(snapshot: Snapshot, finding: FindingDraft, kubeconfig: str | None) -> Remedy:
    """Return a finding's remedy, with the step that has to come first if deploying its network would be refused.

    A command that deploys is replaced. Any other remedy gets a warning, because it may still lead to a deployment, for
    example after a change to the preset.
    """
    remedy = finding.advice
    for network in snapshot.networks:
        refusals = list_deploy_refusals(snapshot, network.name)
        if refusals and remedy.command and remedy.command.deployed_network == network.name:
            command = build_unblocking_command(refusals[0])
            first_step = "Restore the backup first." if command else "Resolve that first."
            remedy = f"{refusals[0].summary}, which blocks deployments. {first_step} Then: " + remedy
            return replace(
                remedy, command=command and command.bind(find_access(snapshot, refusals[0].cluster, kubeconfig))
            )
        if refusals and _needs_warning(network, finding, refusals):
            first_step = _name_first_step(refusals[0])
            warning = f"Network {network.name} cannot be deployed now (see the other findings), so {first_step} before any deployment."
            return f"{warning} " + remedy
    return remedy


def warn_about_refusals(remedy: Remedy, refusals: Sequence[CheckResult]) -> Remedy:
    """Return a check's remedy, preceded by the step that has to come before a deployment if one would be refused."""
    if not remedy or not refusals:
        return remedy
    return f"{refusals[0].summary}, so {_name_first_step(refusals[0])} before any deployment. " + remedy


def _needs_backup(refusal: CheckResult) -> bool:
    return refusal.code == _LOST_ORGANIZATION


def _name_first_step(refusal: CheckResult) -> str:
    return "restore the backup" if _needs_backup(refusal) else "resolve that"


def _needs_warning(network: NetworkFacts, finding: FindingDraft, refusals: list[CheckResult]) -> bool:
    """Return whether a finding concerns the network, and does not already say how to lift a refusal."""
    for refusal in refusals:
        is_restore = (finding.cluster, finding.advice.command) == (refusal.cluster, RESTORE_COMMAND)
        if (is_restore and _needs_backup(refusal)) or finding.facts.check_code == refusal.code:
            return False
    namespaces = network.namespaces.get(finding.cluster)
    return namespaces is not None and finding.namespace in (None, *namespaces)
