"""The ledger's own answer about its members.

The records know what deployments have done. Only the ledger knows what its administrators have done since, such as the
demotion of a node. Its nodes may be out of reach, so the records remain the fallback.
"""

from __future__ import annotations

from collections.abc import Mapping
from dataclasses import dataclass, field

from bevel_tui.network.membership import list_membership_effects
from bevel_tui.network.model import Network
from bevel_tui.plan.graph import Plan
from bevel_tui.plan.running.running import Question, Running
from bevel_tui.platforms.common.permanent_facts import PermanentFacts
from bevel_tui.platforms.registry import platform


@dataclass(frozen=True, slots=True)
class LedgerMembers(Question[Mapping[str, str] | None]):
    """The name of each voting member by its key. None if no node answers."""

    name: str
    network: Network = field(compare=False, repr=False)
    plan: Plan = field(compare=False, repr=False)


def find_listed_members(
    running: Running, past: PermanentFacts, wanted: Network, former_plan: Plan
) -> Mapping[str, str] | None:
    """The answer to `LedgerMembers`. It is only asked for a change that concerns a member."""
    if "member_reader" not in platform(past.founding.platform.type).modules or not list_membership_effects(
        past, wanted
    ):
        return None
    return running.answer(LedgerMembers(running.network, past.applied, former_plan))
