"""Check how exported files would affect a running network.

An export is generated from the preset alone, so it does not reflect the network's recorded state.
"""

from __future__ import annotations

from bevel_tui.plan.decide.proposal import Proposal
from bevel_tui.records.commands import next_command
from bevel_tui.records.errors import BevelError, Code
from bevel_tui.records.remedy import advise
from bevel_tui.records.steps import ReleaseStep


def refuse_own_rules(name: str, rules: str) -> None:
    """Raise BevelError(DESTRUCTIVE) if a network's ledger has `rules`, as its record's `describe_own_rules` gives them."""
    if rules:
        raise BevelError(
            Code.DESTRUCTIVE,
            f"An export cannot include the {rules}, so nodes deployed from it could not follow the ledger of {name}.",
            remedy=advise(
                "Keep managing this network with `",
                next_command("deploy"),
                "`. For a new network, give the preset another `name`, or other contexts.",
            ),
        )


def list_differing_releases(proposal: Proposal) -> list[str]:
    """Return the IDs of the running releases that are missing from an export or have different values in it.

    Raise BevelError(DESTRUCTIVE) if nodes with the exported values could no longer follow the ledger.
    """
    if proposal.last.record is None:
        return []
    refuse_own_rules(proposal.network.name, proposal.last.record.describe_own_rules())
    exported = proposal.command.planner(proposal.network, None).steps
    values = {step.id: step.values for step in exported if isinstance(step, ReleaseStep)}
    running = (step for step in proposal.former_steps if isinstance(step, ReleaseStep) and step.managed)
    return [step.id for step in running if values.get(step.id) != step.values]
