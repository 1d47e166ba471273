"""The list of validators that a Besu or GoQuorum ledger keeps. Votes change it. Pure."""

from __future__ import annotations

from collections.abc import Iterator

from bevel_tui.platforms.common.membership import Member, Membership
from bevel_tui.platforms.common.organizations import founder
from bevel_tui.platforms.common.permanent_facts import PermanentFacts
from bevel_tui.platforms.common.quorums import count_majority
from bevel_tui.platforms.ethereum.history import count_voting
from bevel_tui.records.network import Network

#: the value for ``--allow-destructive`` that overrules the recorded validators
VALIDATORS = "validators"
VOTE_OUT_FIRST = "set its validators to 0 and deploy first, so that they are voted out while they run"


def list_memberships(past: PermanentFacts, wanted: Network) -> Iterator[Membership]:
    """The validators that vote on a removal. Those of an organization that stays run until they are voted out."""
    staying, first = {organization.name for organization in wanted.organizations}, founder(past.applied).name
    if first not in staying:  # without the founder, the ledger begins again
        return
    members = tuple(
        Member(name, f"validator-{number}" if name == first else f"validator-{name}-{number}", True, name in staying)
        for name, count in count_voting(past).items()
        for number in range(1, count + 1)
    )
    yield Membership(
        service="the ledger",
        role="validator",
        members=members,
        needed=count_majority(len(members)),
        advice=VOTE_OUT_FIRST,
        keeps_leavers=False,
        code="too-few-voters",
        consent=VALIDATORS,
    )
