"""Typed access to the settings that Besu and GoQuorum share. The platform registry imports this module."""

from __future__ import annotations

from typing import cast

from bevel_tui.platforms.ethereum.besu_settings import Besu
from bevel_tui.platforms.ethereum.quorum_settings import Quorum
from bevel_tui.records.network import Network


def read_settings(network: Network) -> Besu | Quorum:
    """Return the platform settings of a Besu or GoQuorum network."""
    if isinstance(network.platform, Besu):
        return network.platform.with_genesis_settings()
    return cast("Besu | Quorum", network.platform)
