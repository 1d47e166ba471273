"""Permanent facts of a running Fabric network: its channels at their creation, the updates of their
configurations, and the sequences of its chaincodes."""

from __future__ import annotations

import json
from collections.abc import Mapping
from dataclasses import asdict, dataclass, field

from bevel_tui.platforms.common.permanent_facts import Installed, Past
from bevel_tui.platforms.fabric.channel_members import Update, list_orderers, plan_member_updates, plan_orderer_updates
from bevel_tui.platforms.fabric.definitions.sequences import Sequences, SequencesByPlace, record_sequences
from bevel_tui.platforms.fabric.names import channels
from bevel_tui.records.network import Network


@dataclass(frozen=True, slots=True)
class Channels:
    """By channel: its participants and orderers at its creation. `updates`: later changes of both."""

    participants: Mapping[str, tuple[str, ...]] = field(default_factory=dict)
    consenters: Mapping[str, tuple[str, ...]] = field(default_factory=dict)
    updates: tuple[Update, ...] = ()
    sequences: SequencesByPlace = field(default_factory=dict)


def channels_of(past: Past) -> Channels:
    """The channels in a past. Empty for a new network."""
    return past.ledger if isinstance(past.ledger, Channels) else Channels()


def after(past: Past, network: Network) -> Channels:
    """The history after a deployment of `network`."""
    old_channels = channels_of(past)
    participants = {
        channel.name: old_channels.participants.get(channel.name, channel.participants) for channel in channels(network)
    }
    all_of_it = list_orderers(network)
    consenters = {name: old_channels.consenters.get(name, all_of_it) for name in participants}
    updates, _ = plan_member_updates(network, participants, old_channels.updates)
    updates, _ = plan_orderer_updates(network, consenters, updates)
    return Channels(participants, consenters, updates, record_sequences(old_channels.sequences, past.applied, network))


def settle(past: Past, releases: Mapping[str, Installed]) -> Channels:
    """The history, in which every planned update counts as made."""
    return channels_of(past)


def grew(past: Past) -> bool:
    """Whether a member needs this history in addition to the preset."""
    history = channels_of(past)
    return bool(history.updates) or any(numbers.first > 1 for numbers in history.sequences.values())


def to_data(ledger: Channels) -> dict[str, str]:
    """The entries for the ConfigMap."""
    return {
        "channels.json": _to_json({name: list(members) for name, members in sorted(ledger.participants.items())}),
        "consenters.json": _to_json(
            {name: list(orderer_names) for name, orderer_names in sorted(ledger.consenters.items())}
        ),
        "updates.json": _to_json([asdict(update) for update in ledger.updates]),
        **({"sequences.json": _to_json(ledger.sequences)} if ledger.sequences else {}),
    }


def of_data(data: Mapping[str, str], founding: Network) -> Channels:
    """Read the entries. Raises ValueError, KeyError or TypeError for invalid data."""
    participants = json.loads(data.get("channels.json") or "{}")
    # data from before orderers could change has the founding orderers
    ordering = json.loads(data.get("consenters.json") or "{}") or dict.fromkeys(participants, list_orderers(founding))
    return Channels(
        {name: tuple(members) for name, members in participants.items()},
        {name: tuple(orderer_names) for name, orderer_names in ordering.items()},
        tuple(
            Update(**{**update, "signers": tuple(update["signers"])})
            for update in json.loads(data.get("updates.json") or "[]")
        ),
        {place: Sequences(*numbers) for place, numbers in json.loads(data.get("sequences.json") or "{}").items()},
    )


def _to_json(value: object) -> str:
    return json.dumps(value, indent=1, sort_keys=True)
