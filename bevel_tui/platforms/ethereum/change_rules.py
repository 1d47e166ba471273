"""Detect changes that a running Besu or GoQuorum network does not support, and explain why (no I/O)."""

from __future__ import annotations

from collections.abc import Iterator

from bevel_tui.platforms.common.permanent_facts import PermanentFacts
from bevel_tui.platforms.ethereum.names import ethereum_roles
from bevel_tui.platforms.ethereum.node_versions import find_refusal
from bevel_tui.platforms.ethereum.settings import read_settings
from bevel_tui.records.effects import Effect
from bevel_tui.records.network import Network


def list_effects(recorded_state: PermanentFacts, wanted: Network) -> Iterator[Effect]:
    """Yield an effect for each unsupported change of the transaction manager or version.

    Tessera can only be enabled or disabled when a member is installed, because an install hook creates its keys. A node
    cannot start with a version that does not support the options its chart passes.
    """
    applied = recorded_state.applied
    old_manager, new_manager = (read_settings(network).transaction_manager for network in (applied, wanted))
    if old_manager != new_manager and _list_member_owners(applied) & _list_member_owners(wanted):
        yield Effect(
            "platform.transaction_manager",
            str(old_manager),
            str(new_manager),
            "never",
            "",
            "the transaction manager's keys are created by a hook that runs only when a node is first installed; remove the member nodes from "
            "the preset, deploy, and add them again",
        )
    old_tag, new_tag = (network.platform.read_version() for network in (applied, wanted))
    obstacle = find_refusal(wanted)
    if obstacle is not None and (old_tag != new_tag or find_refusal(applied) is None):
        yield Effect("platform.version", old_tag, new_tag, "never", "", str(obstacle))


def _list_member_owners(network: Network) -> set[str]:
    return {owner.name for owner in network.organizations if ethereum_roles(network, owner).members}


def bound(recorded_state: PermanentFacts, organization: str) -> str | None:
    """Return None, because only organizations in the genesis are tied to their cluster and namespace."""
    return None
