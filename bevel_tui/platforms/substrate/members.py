"""The nodes that a Substrate chain lists: those of its genesis, because Bevel has no chart that changes them. Pure."""

from __future__ import annotations

from collections.abc import Iterator

from bevel_tui.platforms.common.membership import Membership, list_nodes, list_permanent_members
from bevel_tui.platforms.common.permanent_facts import PermanentFacts
from bevel_tui.platforms.substrate.settings import count_needed_validators
from bevel_tui.records.network import Network

_ADVICE = "the genesis lists the validators, so keep enough of them in the preset"


def list_memberships(past: PermanentFacts, wanted: Network) -> Iterator[Membership]:
    """The validators, and the admitted member nodes. The chain needs none of the latter."""
    for role in ("validator", "member"):
        members = list_permanent_members(past, list_nodes(past.founding, role))
        needed = count_needed_validators(len(members)) if role == "validator" else 0
        yield Membership(
            service="the finalization of blocks", role=role, members=members, needed=needed, advice=_ADVICE
        )
