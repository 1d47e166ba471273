"""Determine which nodes a Substrate chain lists (no I/O).

The recorded members are always those in the genesis, because no chart changes them.
"""

from __future__ import annotations

import json
from collections.abc import Iterator, Mapping

from bevel_tui.platforms.common import base58
from bevel_tui.platforms.common.membership import Membership, list_nodes, list_permanent_members
from bevel_tui.platforms.common.naming import NamedRelease
from bevel_tui.platforms.common.permanent_facts import PermanentFacts
from bevel_tui.platforms.substrate.expected_objects import KEYS_KEY, keys_secret
from bevel_tui.platforms.substrate.names import keys_of
from bevel_tui.platforms.substrate.settings import count_needed_validators
from bevel_tui.records.network import Network, Organization

AUTHORITIES = "authorities"
ROLES = ("validator", "member")
_ADVICE = "the genesis lists the validators, so keep enough of them in the preset"


def list_memberships(recorded_state: PermanentFacts, wanted: Network) -> Iterator[Membership]:
    """Yield two sets of nodes: the validators, and the permitted member nodes. Only the validators need a quorum."""
    for role in ("validator", "member"):
        members = list_permanent_members(recorded_state, list_nodes(recorded_state.founding, role))
        is_voting = role == "validator"
        yield Membership(
            service="block finalization",
            role=role,
            members=members,
            needed=count_needed_validators(len(members)) if is_voting else 0,
            list_name=AUTHORITIES if is_voting else "",
            count_needed=count_needed_validators,
            advice=_ADVICE,
        )


def find_key(
    organization: Organization, release: NamedRelease, namespace: str, secrets: Mapping[str, Mapping[str, bytes]]
) -> str:
    """Return a node's public Aura key, taken from between the prefix and the 2-byte checksum of its SS58 address."""
    address = json.loads(secrets[keys_secret(keys_of(organization, release))][KEYS_KEY])["data"]["aura_addr"]
    return f"0x{base58.decode(address)[-34:-2].hex()}"
