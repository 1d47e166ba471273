"""Detect changes that a running Substrate network does not support, and explain why (no I/O)."""

from __future__ import annotations

from collections.abc import Iterator

from bevel_tui.platforms.common.permanent_facts import PermanentFacts
from bevel_tui.platforms.substrate.names import key_releases
from bevel_tui.records.effects import GENESIS, Effect
from bevel_tui.records.network import Network


def list_effects(recorded_state: PermanentFacts, wanted: Network) -> Iterator[Effect]:
    """Yield an effect for each organization with new nodes.

    The genesis lists all validators, members and permitted nodes, and Bevel has no chart for adding more.
    """
    founding_keys = {
        key for organization in recorded_state.founding.organizations for key in key_releases(organization)
    }
    for index, organization in enumerate(wanted.organizations):
        new = [key for key in key_releases(organization) if key not in founding_keys]
        if new:
            yield Effect(
                f"organizations[{index}].substrate",
                "not admitted",
                ", ".join(new),
                "found",
                GENESIS,
                "the genesis lists all nodes that are allowed to join; only calls from the sudo account can admit more, and Bevel "
                "has no chart for these calls",
            )


def bound(recorded_state: PermanentFacts, organization: str) -> str | None:
    """Return None, because only organizations in the genesis are tied to their cluster and namespace."""
    return None
