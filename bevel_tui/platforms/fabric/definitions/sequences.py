"""The sequence numbers that presets have stated for each chaincode and channel. Pure.

Fabric counts definitions on each channel from 1, but a chaincode has one `sequence` in the preset. A channel that gets the chaincode
later therefore has lower numbers. Chaincodes with `source` need no record: their Jobs ask the ledger.
"""

from __future__ import annotations

from collections.abc import Mapping
from typing import NamedTuple

from bevel_tui.platforms.fabric.names import chaincodes
from bevel_tui.records.network import Network


class Sequences(NamedTuple):
    """The preset's `sequence` at the first definition on a channel, and at the last deployment."""

    first: int = 1
    last: int = 1


#: by ``chaincode/channel``
SequencesByPlace = Mapping[str, Sequences]


def list_sequences(recorded: SequencesByPlace, applied: Network) -> dict[str, Sequences]:
    """The recorded numbers, and those of the last deployment that have no record."""
    sequences = {
        f"{chaincode.name}/{channel}": Sequences(last=chaincode.sequence)
        for chaincode in chaincodes(applied)
        for channel in chaincode.channels
        if chaincode.source is None
    }
    return sequences | dict(recorded)


def record_sequences(recorded: SequencesByPlace, applied: Network, wanted: Network) -> dict[str, Sequences]:
    """The record after a deployment of `wanted`. It omits chaincodes that have never had another sequence than 1."""
    sequences = list_sequences(recorded, applied)
    known_names = {place.partition("/")[0] for place in sequences}
    for chaincode in chaincodes(wanted):
        for channel in chaincode.channels:
            place = f"{chaincode.name}/{channel}"
            if chaincode.source is not None:
                sequences.pop(place, None)
            elif place in sequences:
                sequences[place] = Sequences(min(sequences[place].first, chaincode.sequence), chaincode.sequence)
            else:
                sequences[place] = Sequences(
                    chaincode.sequence if chaincode.name in known_names else 1, chaincode.sequence
                )
    return {place: numbers for place, numbers in sequences.items() if numbers != Sequences()}
