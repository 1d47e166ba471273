"""Tell which channels only Fabric 3 can process, from the configurations that the ledger has reported.

bevel-tui never enables the capability, so only the ledger knows whether somebody has. This module does no I/O.
"""

from __future__ import annotations

from bevel_tui.platforms.common.permanent_facts import PermanentFacts
from bevel_tui.platforms.fabric.channel_members import name_list
from bevel_tui.platforms.fabric.configuration.channel_settings import SEPARATOR
from bevel_tui.platforms.fabric.images import read_version
from bevel_tui.platforms.fabric.names import channels
from bevel_tui.records.network import Network

#: [fabric: common/capabilities/channel.go]
V3_0 = "V3_0"


def has_v3_capability(recorded_state: PermanentFacts, channel: str) -> bool:
    """Return whether the ledger has reported that the channel has the capability `V3_0`."""
    settings = recorded_state.listed.members.get(name_list(channel, "settings"), {})
    return V3_0 in settings.get("Capabilities", "").split(SEPARATOR)


def list_unsupported_channels(recorded_state: PermanentFacts, wanted: Network) -> list[str]:
    """Return the channels that the nodes could no longer process after a downgrade to the version of `wanted`.

    This includes channels that leave the preset with the same edit, because the nodes keep them.
    """
    if _is_fabric_3(wanted) or not any(map(_is_fabric_3, (recorded_state.deployed, recorded_state.applied))):
        return []
    return [one.name for one in channels(recorded_state.applied) if has_v3_capability(recorded_state, one.name)]


def _is_fabric_3(network: Network) -> bool:
    return read_version(network).startswith("3.")
