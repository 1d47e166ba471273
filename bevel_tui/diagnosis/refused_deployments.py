"""Keep findings and repairs from suggesting a deployment that bevel-tui would refuse.

Only `decide` knows what is refused. Its refusals are stored in the snapshot as check results, so a rule can advise a
deployment without knowing about them.
"""

from __future__ import annotations

from bevel_tui.diagnosis.lazy_regex import LazyRegex
from bevel_tui.records.checks import CheckResult
from bevel_tui.records.findings import Finding
from bevel_tui.records.snapshot import Snapshot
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
    if refusal.code != "ledger-lost-organization":
        return None
    cluster = snapshot.cluster(refusal.cluster)
    return in_context(RESTORE_COMMAND, cluster.context if cluster and cluster.context else refusal.cluster)


def replace_refused_command(snapshot: Snapshot, finding: Finding) -> Finding:
    """Return the finding, with the step that has to come first if its command would be refused."""
    network = find_network_to_deploy(finding.command)
    refusals = list_deploy_refusals(snapshot, network) if network else ()
    if not refusals:
        return finding
    command = build_unblocking_command(snapshot, refusals[0])
    first_step = "Restore the backup first." if command else "Resolve that first."
    remedy = f"{refusals[0].summary}, which blocks deployments. {first_step} Then: {finding.remedy}"
    return finding.model_copy(update={"remedy": remedy, "command": command, "effect": "changes" if command else None})
