"""What the files of an export would do to a network that runs. They come from its preset alone, and lack its past."""

from __future__ import annotations

from bevel_tui.plan.decide.proposal import Proposal
from bevel_tui.records.errors import BevelError, Code
from bevel_tui.records.steps import ReleaseStep


def list_differing_releases(proposal: Proposal) -> list[str]:
    """Return the ids of the releases that run with other values than an export has, or that it lacks.

    Raises BevelError(DESTRUCTIVE) if nodes with the exported values would leave the ledger.
    """
    if proposal.former_record is None:
        return []
    rules = proposal.former_record.describe_own_rules()
    if rules:
        raise BevelError(
            Code.DESTRUCTIVE,
            f"An export cannot contain the {rules}. Nodes from its files would leave the ledger of {proposal.network.name}.",
            remedy="Keep managing this network with `bevel-tui deploy`. For a new network, export the preset's file.",
        )
    exported = proposal.command.planner(proposal.network, None).steps
    values = {step.id: step.values for step in exported if isinstance(step, ReleaseStep)}
    running = (step for step in proposal.former_steps if isinstance(step, ReleaseStep) and step.managed)
    return [step.id for step in running if values.get(step.id) != step.values]
