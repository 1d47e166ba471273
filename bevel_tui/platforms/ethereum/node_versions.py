"""The versions of Besu and GoQuorum that can start with the choices of a preset. `versions.toml` has the limits."""

from __future__ import annotations

from bevel_tui.platforms.common.versions.supported_node_versions import VersionLimit, find_obstacle, has_own_charts
from bevel_tui.platforms.common.versions.version_facts import read_current, read_limits
from bevel_tui.platforms.ethereum.settings import read_settings
from bevel_tui.records.network import Network

#: tags of Besu's image that follow its newest release
NEWEST_TAGS = ("latest", "develop")


def find_obstacle_of(network: Network) -> VersionLimit | None:
    """The reason why Bevel's charts do not start the nodes of a Besu or GoQuorum network with its version, or None."""
    platform = read_settings(network)
    tag = network.platform.read_version()
    return find_obstacle(
        read_limits(platform.type),
        read_current("besu") if platform.type == "besu" and tag in NEWEST_TAGS else tag,
        platform.consensus,
        platform.transaction_manager,
    )


def find_refusal(network: Network) -> VersionLimit | None:
    """Like `find_obstacle_of`. None if the network has charts of its own, which may start the version."""
    return None if has_own_charts(network) else find_obstacle_of(network)
