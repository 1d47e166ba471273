"""The gateways whose addresses a network needs for its host names. A deployment installs them before everything else."""

from __future__ import annotations

from dataclasses import replace

from bevel_tui.plan.decide import auto_domains
from bevel_tui.plan.decide.proposal import Proposal
from bevel_tui.plan.step_queries import add_needed_ids, map_needs
from bevel_tui.records.errors import BevelError, Code
from bevel_tui.records.steps import AddressStep, Step


def select_gateway_steps(steps: tuple[Step, ...], clusters: tuple[str, ...]) -> tuple[Step, ...]:
    """Return the steps that give the gateways of these clusters an address."""
    address_ids = [step.id for step in steps if isinstance(step, AddressStep) and step.cluster in clusters]
    needed_ids = add_needed_ids(map_needs(steps), address_ids)
    return tuple(step for step in steps if step.id in needed_ids)


def judge_missing_addresses(proposal: Proposal) -> Proposal:
    """Reject the proposal unless this operator installs every gateway whose address is missing."""
    undecided = auto_domains.find_undecided(proposal.plan)
    foreign = [
        s.cluster
        for s in proposal.plan.steps
        if isinstance(s, AddressStep) and not s.managed and s.cluster in undecided
    ]
    if not foreign:
        return proposal
    error = BevelError(
        Code.GATEWAY_ADDRESS,
        f"Another operator installs the gateway in cluster {', '.join(foreign)}, so its address is unknown here.",
        remedy="Agree on a domain for each cluster, and set it in every operator's preset: clusters[].domain.",
    )
    return replace(proposal, rejection=error)
