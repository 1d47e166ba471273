"""The notaries that the parameters of a Corda network list. Pure."""

from __future__ import annotations

from collections.abc import Iterator

from bevel_tui.platforms.common.membership import Membership, list_nodes, list_nodes_with_keys, list_permanent_members
from bevel_tui.platforms.common.permanent_facts import PermanentFacts
from bevel_tui.records.network import Network

_ADVICE = (
    "nobody can use the states that name this notary; move them to another one (NotaryChangeFlow) before you consent"
)


def list_memberships(past: PermanentFacts, wanted: Network) -> Iterator[Membership]:
    """A list for each notary, because each state names one notary and no other can stand in for it."""
    notaries = (*list_nodes(past.founding, "notary"), *list_nodes_with_keys(past, "notary"))
    for member in list_permanent_members(past, notaries):
        yield Membership(
            service="its notarization",
            role="notary",
            members=(member,),
            needed=1,
            advice=_ADVICE,
            subject=member.release,
        )
