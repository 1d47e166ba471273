"""Track the batch settings that a channel has from its genesis block, and that therefore need no update. No I/O.

Only channels that several operators create get them this way, because for them an update takes a round of bundles. In
Fabric 2.2, a channel inherits the system channel's settings instead.
"""

from __future__ import annotations

from collections.abc import Container, Iterable, Mapping

from bevel_tui.platforms.common.organizations import founder
from bevel_tui.platforms.common.permanent_facts import Installed, PermanentFacts
from bevel_tui.platforms.fabric.configuration.stale_jobs import find_batch
from bevel_tui.platforms.fabric.names import channels, has_system_channel
from bevel_tui.platforms.fabric.settings import Batch
from bevel_tui.records.network import Network

#: the settings by channel
GenesisBatches = Mapping[str, Batch]


def choose_genesis_batches(network: Network, existing_channels: Container[str] = ()) -> GenesisBatches:
    """Return the settings that go into the genesis blocks of the new channels."""
    is_alone = all(organization.managed for organization in network.organizations)
    is_adopted = founder(network).state == "existing" and not existing_channels
    if is_alone or is_adopted or has_system_channel(network):
        return {}
    new_channels = (channel for channel in channels(network) if channel.name not in existing_channels)
    return {channel.name: channel.batch for channel in new_channels if channel.batch and channel.batch != Batch()}


def drop_replaced_batches(
    batches: GenesisBatches, recorded_state: PermanentFacts, releases: Iterable[Installed]
) -> GenesisBatches:
    """Return the settings that no update can have replaced, so that a return to the others takes an update.

    An edit that this operator has not signed yet does not count. If it is abandoned, the earlier signers may never have
    seen it, and would not sign the way back.
    """
    updates = (release.values.get("update") or {} for release in releases)
    replaced = {update["channel"] for update in updates if "batch" in update}
    if recorded_state.is_complete:
        applied = recorded_state.applied
        replaced |= {name for name in batches if find_batch(applied, name) not in (None, Batch(), batches[name])}
    return {name: batch for name, batch in batches.items() if name not in replaced}
