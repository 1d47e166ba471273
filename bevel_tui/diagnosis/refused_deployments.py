"""Keep findings, checks and repairs from suggesting a deployment that bevel-tui would refuse.

Only `decide` knows what is refused. Its refusals are stored in the snapshot as check results, so a rule can advise a
deployment without knowing about them.
"""

from __future__ import annotations

from collections.abc import Sequence

from bevel_tui.diagnosis.lazy_regex import LazyRegex
from bevel_tui.records.checks import CheckResult
from bevel_tui.records.findings import Finding
from bevel_tui.records.snapshot import NetworkFacts, Snapshot
from bevel_tui.records.text.shell import in_context

#: the ID of the check results that hold the refusals
REFUSAL_CHECK = "ledger-organizations"
RESTORE_COMMAND = "bevel-tui restore FILE --key KEY-FILE --context CONTEXT"
#: the commands that run a deployment, or preview the one that a remedy asks for
_DEPLOYING_COMMAND = LazyRegex(r"(?:^|&& )bevel-tui (?:deploy|close|plan) (?P<network>\S+)")


def list_deploy_refusals(snapshot: Snapshot, network: str | None) -> list[CheckResult]:
    """Return the check results that explain why deploying the network would be refused."""
    results = (result for result in snapshot.checks if result.id == REFUSAL_CHECK and result.status == "failed")
    return [result for result in results if result.facts.get("network") == network]


def find_network_to_deploy(command: str | None) -> str | None:
    """Return the name of the network that a suggested command deploys or plans to deploy, if any."""
    match = _DEPLOYING_COMMAND.search(command or "")
    return match["network"] if match else None


def explain_refusal(refusal: CheckResult) -> str:
    """Return why a deployment is refused, and what to do about it."""
    return f"{refusal.summary}, so bevel-tui refuses to deploy. {refusal.remedy or ''}".rstrip()


def build_unblocking_command(snapshot: Snapshot, refusal: CheckResult) -> str | None:
    """Return the command that lifts a refusal, or None if the user has to choose between several ways."""
    if not _needs_backup(refusal):
        return None
    cluster = snapshot.cluster(refusal.cluster)
    return in_context(RESTORE_COMMAND, cluster.context if cluster and cluster.context else refusal.cluster)


def account_for_refusals(snapshot: Snapshot, finding: Finding) -> Finding:
    """Return the finding, with the step that has to come first if deploying its network would be refused.

    A command that deploys is replaced. Any other remedy gets a warning, because it may still lead to a deployment, for
    example after a change to the preset.
    """
    network_to_deploy = find_network_to_deploy(finding.command)
    for network in snapshot.networks:
        refusals = list_deploy_refusals(snapshot, network.name)
        if refusals and network.name == network_to_deploy:
            return _replace_command(snapshot, finding, refusals[0])
        if refusals and _needs_warning(snapshot, network, finding, refusals):
            first_step = _name_first_step(refusals[0])
            warning = f"Network {network.name} cannot be deployed now (see the other findings), so {first_step} before any deployment."
            return finding.model_copy(update={"remedy": f"{warning} {finding.remedy}"})
    return finding


def warn_about_refusals(remedy: str, refusals: Sequence[CheckResult]) -> str:
    """Return a check's remedy, preceded by the step that has to come before a deployment if one would be refused."""
    if not remedy or not refusals:
        return remedy
    return f"{refusals[0].summary}, so {_name_first_step(refusals[0])} before any deployment. {remedy}"


def _needs_backup(refusal: CheckResult) -> bool:
    return refusal.code == "ledger-lost-organization"


def _name_first_step(refusal: CheckResult) -> str:
    return "restore the backup" if _needs_backup(refusal) else "resolve that"


def _needs_warning(snapshot: Snapshot, network: NetworkFacts, finding: Finding, refusals: list[CheckResult]) -> bool:
    """Return whether a finding concerns the network, and does not already say how to lift a refusal."""
    for refusal in refusals:
        is_same_command = finding.command and finding.command == build_unblocking_command(snapshot, refusal)
        if is_same_command or finding.facts.check_code == refusal.code:
            return False
    namespaces = network.namespaces.get(finding.cluster)
    return namespaces is not None and finding.namespace in (None, *namespaces)


def _replace_command(snapshot: Snapshot, finding: Finding, refusal: CheckResult) -> Finding:
    command = build_unblocking_command(snapshot, refusal)
    first_step = "Restore the backup first." if command else "Resolve that first."
    remedy = f"{refusal.summary}, which blocks deployments. {first_step} Then: {finding.remedy}"
    return finding.model_copy(update={"remedy": remedy, "command": command, "effect": "changes" if command else None})
