"""Whether the clusters would admit the changing releases. Only they know their policies, so their opinion is an observation."""

from __future__ import annotations

from collections.abc import Sequence
from dataclasses import dataclass, field, replace

from bevel_tui.plan.decide.obstacle import Obstacle
from bevel_tui.plan.decide.proposal import Proposal
from bevel_tui.plan.running.running import Question
from bevel_tui.records.errors import BevelError, Code
from bevel_tui.records.events import Notice


@dataclass(frozen=True, slots=True)
class AdmissionTrial(Question[Sequence[Obstacle]]):
    """What the clusters would refuse of the decided steps, found by dry runs of the rendered charts."""

    is_large = True
    proposal: Proposal = field(compare=False, repr=False)


def judge_obstacles(proposal: Proposal) -> Proposal:
    """Add the obstacles. The certain ones reject the proposal, and the others are warnings."""
    try:
        obstacles = proposal.running.answer(AdmissionTrial(proposal))
    except BevelError as error:
        if proposal.command.scope != "execution":
            raise
        return replace(proposal, rejection=error)  # Helm may quote a password that only the decisions can mask
    warnings = [
        Notice(level="warning", cluster=each.cluster, text=str(each)) for each in obstacles if not each.is_certain
    ]
    proposal = replace(proposal, obstacles=tuple(obstacles)).add_notices(warnings)
    certain = [obstacle for obstacle in obstacles if obstacle.is_certain]
    if not certain:
        return proposal
    rejection = BevelError(
        Code.NOT_ADMITTED,
        "The clusters would reject a part of this deployment. Nothing was changed.",
        details=tuple(f"cluster {each.cluster}: {each.problem.cause} [{each.code}]" for each in certain),
        remedy=" ".join(dict.fromkeys(each.problem.remedy for each in certain)),
    )
    return replace(proposal, rejection=rejection)
