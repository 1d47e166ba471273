"""Tell from a channel's configuration whether an update has been applied. No I/O.

`update` is the value of that name in the update's releases. The tests are those with which its Jobs find that nothing is
left to do (the ``*_done.sh`` files in `charts.channel_update_scripts`).
"""

from __future__ import annotations

import json
from collections.abc import Mapping
from typing import Any

from bevel_tui.platforms.fabric.configuration import channel_settings
from bevel_tui.platforms.fabric.configuration.channel_settings import CONSENTERS, ChannelConfig, parse_quantity

_BATCH_FIELDS = {
    "timeout": channel_settings.BATCH_TIMEOUT,
    "max_message_count": channel_settings.MAX_MESSAGES,
    "preferred_max_bytes": channel_settings.PREFERRED_BYTES,
}


def has_result(update: Mapping[str, Any], config: ChannelConfig) -> bool:
    """Return whether the configuration is as the update would leave it."""
    member = update["member"]
    consenters = _read_items(config, CONSENTERS)
    endpoints = _read_items(config, f"Orderer/{member}/Endpoints")
    if "batch" in update:
        return _has_batch(json.loads(update["batch"]), config)
    if "path" in update:
        return _has_addresses(json.loads(update["path"]), json.loads(update["addresses"]), config)
    if "orderer" in update:
        return update["orderer"] in consenters
    if "leaver" in update:
        other_members = (msp for msp in config.msps.get("Orderer", ()) if msp != member)
        foreign = {address for msp in other_members for address in _read_items(config, f"Orderer/{msp}/Endpoints")}
        return not any(address.startswith(f"{update['leaver']}.") for address in consenters - foreign)
    if "endpoints" in update:
        return endpoints & consenters == consenters.intersection(update["orderers"])
    group = "Orderer" if "admission" in update else "Application"
    return (member in config.msps.get(group, ())) == bool(update["joins"])


def _read_items(config: ChannelConfig, key: str) -> set[str]:
    return set(config.settings[key].items) if key in config.settings else set()


def _has_batch(batch: Mapping[str, Any], config: ChannelConfig) -> bool:
    wanted = {_BATCH_FIELDS[key]: str(item) for entry in batch.values() for key, item in entry["value"].items()}
    values = config.values
    return all(parse_quantity(values.get(field, "")) == parse_quantity(text) for field, text in wanted.items())


def _has_addresses(path: list[str], value: Mapping[str, Any], config: ChannelConfig) -> bool:
    _, group, _, msp, _, name = path
    wanted = {
        *value.get("addresses", ()),
        *(f"{peer['host']}:{peer['port']}" for peer in value.get("anchor_peers", ())),
    }
    return msp not in config.msps.get(group, ()) or wanted <= _read_items(config, f"{group}/{msp}/{name}")


def describe_result(update: Mapping[str, Any], owners: Mapping[str, str]) -> str:
    """Return what the update brings about, as a noun phrase. `owners` maps MSP IDs to organizations."""
    channel = update["channel"]
    name = owners.get(update["member"], update["member"])
    if "batch" in update:
        return f"the batch settings of channel {channel}"
    if "path" in update or "endpoints" in update:
        return f"the addresses of {name} in channel {channel}"
    if "orderer" in update:
        name = f"{name}/{update['orderer'].partition('.')[0]}"
    elif "leaver" in update:
        name = f"{name}/{update['leaver']}"
    place = f"the ordering organizations of channel {channel}" if "admission" in update else f"channel {channel}"
    return f"the admission of {name} to {place}" if update["joins"] else f"the removal of {name} from {place}"
