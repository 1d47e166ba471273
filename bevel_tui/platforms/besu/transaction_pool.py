"""Determine which transaction pool the preset selects for a Besu node.

Besu does not start if it gets an option of another pool, so a node with the sequenced pool must not get the layered
pool's options. [besu: TransactionPoolOptions.java, profiles/enterprise-private.toml]
"""

from __future__ import annotations

from bevel_tui.platforms.besu import versions
from bevel_tui.platforms.besu.storage_format import PRIVATE_PROFILES
from bevel_tui.platforms.common.pod_roles import read_preset_env
from bevel_tui.records.network import Network
from bevel_tui.records.pods import Role


def has_sequenced_pool(network: Network, cluster: str, role: Role) -> bool:
    """Return whether the role's `env` selects the sequenced pool, or the legacy one, which has the same options."""
    variables = read_preset_env(network, cluster, role)
    if "BESU_TX_POOL" in variables:
        return str(variables["BESU_TX_POOL"]).upper() in ("SEQUENCED", "LEGACY")
    is_private = str(variables.get("BESU_PROFILE")).upper() in PRIVATE_PROFILES
    return is_private and versions.has_change(versions.read_version(network), "profiles")
