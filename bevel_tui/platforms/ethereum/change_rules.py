"""Changes that a running Besu or GoQuorum network does not support, with their reasons. Pure."""

from __future__ import annotations

from collections.abc import Iterator

from bevel_tui.platforms.common.permanent_facts import PermanentFacts
from bevel_tui.platforms.ethereum.names import ethereum_roles
from bevel_tui.platforms.ethereum.node_versions import find_refusal
from bevel_tui.platforms.ethereum.settings import read_settings
from bevel_tui.records.effects import Effect
from bevel_tui.records.network import Network


def list_effects(past: PermanentFacts, wanted: Network) -> Iterator[Effect]:
    """A member can get or lose its Tessera only at its installation, because an install hook creates the keys. No node
    starts with a version that lacks the options of its chart."""
    applied = past.applied
    old_manager, new_manager = (read_settings(network).transaction_manager for network in (applied, wanted))
    if old_manager != new_manager and _list_member_owners(applied) & _list_member_owners(wanted):
        yield Effect(
            "platform.transaction_manager",
            str(old_manager),
            str(new_manager),
            "never",
            "",
            "the transaction manager's keys are created by a hook that runs only when a node is first installed: remove the members from "
            "the preset, deploy, and add them again",
        )
    old_tag, new_tag = (network.platform.read_version() for network in (applied, wanted))
    obstacle = find_refusal(wanted)
    if obstacle is not None and (old_tag != new_tag or find_refusal(applied) is None):
        yield Effect("platform.version", old_tag, new_tag, "never", "", str(obstacle))


def _list_member_owners(network: Network) -> set[str]:
    return {owner.name for owner in network.organizations if ethereum_roles(network, owner).members}


def bound(past: PermanentFacts, organization: str) -> str | None:
    """Always None, because only the genesis binds an organization to its place."""
    return None
