"""Determine which nodes an Indy pool counts as members (no I/O).

A node remains a member until its steward or a trustee demotes it, and Bevel has no chart for that transaction.
"""

from __future__ import annotations

from collections.abc import Iterator, Mapping
from dataclasses import replace

from bevel_tui.platforms import names_and_ports
from bevel_tui.platforms.common.membership import Member, Membership, list_nodes_with_keys
from bevel_tui.platforms.common.naming import NamedRelease
from bevel_tui.platforms.common.organizations import namespace_of
from bevel_tui.platforms.common.permanent_facts import PermanentFacts
from bevel_tui.platforms.indy import history
from bevel_tui.platforms.indy.settings import count_needed_stewards
from bevel_tui.records.network import Network, Organization

STEWARDS = "stewards"
ROLES = ("steward",)
_ADVICE = "first add stewards, or have a trustee demote these nodes (a NODE transaction with empty `services`)"


def list_memberships(recorded_state: PermanentFacts, wanted: Network) -> Iterator[Membership]:
    """Yield the pool's membership: every steward that has ever joined, plus those that are joining now.

    A steward counts as having its keys for as long as its organization exists, because the keys are retained.
    """
    owners = {
        (owner.cluster, namespace_of(network, owner), release.name): owner.name
        for network in (recorded_state.founding, recorded_state.deployed, recorded_state.applied, wanted)
        for owner, release in names_and_ports.nodes(network)
    }
    listed = history.list_ports(recorded_state)
    with_keys = {
        *recorded_state.joined,
        *(owner.name for one in (recorded_state.deployed, recorded_state.applied) for owner in one.organizations),
    }
    members: dict[tuple[str, str], Member] = {}
    for place in history.after(recorded_state, wanted):
        owner = owners.get(place) or place[2].rpartition("-steward-")[0]
        members.setdefault(
            (owner, place[2]), Member(owner, place[2], has_key=owner in with_keys or place not in listed)
        )
    needed = count_needed_stewards(len(members))
    pool = Membership(
        service="the pool",
        role="steward",
        members=tuple(members.values()),
        needed=needed,
        list_name=STEWARDS,
        count_needed=count_needed_stewards,
        advice=_ADVICE,
    )
    yield pool
    # A new steward is added by a transaction, which the present ones have to order.
    former = set(list_nodes_with_keys(recorded_state))
    present = tuple(
        replace(member, runs_until_removed=member.has_key)
        for member in pool.members
        if member.node in former or not member.has_key
    )
    yield replace(pool, members=present, needed=count_needed_stewards(len(present)), is_interim=True)


def find_key(
    organization: Organization, release: NamedRelease, namespace: str, secrets: Mapping[str, Mapping[str, bytes]]
) -> None:
    """Return None, because the pool permanently binds each key to an alias, which is the release name."""
