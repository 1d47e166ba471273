"""Determine which notaries are listed in a Corda network's parameters (no I/O)."""

from __future__ import annotations

from collections.abc import Iterator, Mapping

from bevel_tui.platforms.common.membership import Membership, list_nodes, list_nodes_with_keys, list_permanent_members
from bevel_tui.platforms.common.naming import NamedRelease
from bevel_tui.platforms.common.permanent_facts import PermanentFacts
from bevel_tui.records.network import Network, Organization

#: only a deployment changes the network parameters, so there is no list to read
ROLES = ()
_ADVICE = "states assigned to this notary become unusable; move them to another notary (NotaryChangeFlow) first"


def list_memberships(recorded_state: PermanentFacts, wanted: Network) -> Iterator[Membership]:
    """Yield a separate membership for each notary, because each Corda state is tied to one specific notary."""
    notaries = (*list_nodes(recorded_state.founding, "notary"), *list_nodes_with_keys(recorded_state, "notary"))
    for member in list_permanent_members(recorded_state, notaries):
        yield Membership(
            service="its notarization",
            role="notary",
            members=(member,),
            needed=1,
            advice=_ADVICE,
            subject=member.release,
        )


def find_key(
    organization: Organization, release: NamedRelease, namespace: str, secrets: Mapping[str, Mapping[str, bytes]]
) -> str | None:
    """Return None, because the records identify a notary by its release."""
    return None
