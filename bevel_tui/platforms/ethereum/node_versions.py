"""Check whether a Besu or GoQuorum version supports a preset's settings, using the limits in `versions.toml`."""

from __future__ import annotations

from bevel_tui.platforms.common.versions.supported_node_versions import VersionLimit, find_obstacle, has_own_charts
from bevel_tui.platforms.common.versions.version_facts import read_current, read_limits
from bevel_tui.platforms.ethereum.settings import read_settings
from bevel_tui.records.network import Network

#: Besu image tags that track the latest release
NEWEST_TAGS = ("latest", "develop")


def find_version_obstacle(network: Network) -> VersionLimit | None:
    """Return why Bevel's charts cannot run the network's version of Besu or GoQuorum, or None if they can."""
    platform = read_settings(network)
    tag = network.platform.read_version()
    return find_obstacle(
        read_limits(platform.type),
        read_current("besu") if platform.type == "besu" and tag in NEWEST_TAGS else tag,
        platform.consensus,
        platform.transaction_manager,
    )


def find_refusal(network: Network) -> VersionLimit | None:
    """Return why the network's version must be refused, or None if it is allowed.

    Unlike `find_version_obstacle`, this allows any version if the network uses custom charts, which may support it.
    """
    return None if has_own_charts(network) else find_version_obstacle(network)
