"""Simulates administrators who change a channel or a chaincode definition with Fabric's own tools."""

from __future__ import annotations

from collections.abc import Callable
from dataclasses import replace
from typing import Any

from bevel_tui.protobuf import encode
from bevel_tui.sandbox.ledgers.fabric.config_messages import CONFIG
from bevel_tui.sandbox.ledgers.fabric.ledgers import SimulatedChannel
from bevel_tui.sandbox.ledgers.fabric.written_blocks import add_block, describe_call, make_creator, serialize_identity
from bevel_tui.sandbox.workloads.shared_state import World


def update_channel(
    world: World, channel: SimulatedChannel, path: str, change: Callable[[SimulatedChannel], object]
) -> None:
    """Apply `change` in a configuration block. The organizations of the group that starts `path` sign it."""
    signers = list(channel.block["orderer"] if path.startswith("Orderer") else channel.members)
    change(channel)
    transaction = {"type": CONFIG, "creator": make_creator(signers[0], b""), "signers": signers, "changed": [path]}
    add_block(world, channel, transaction)


def commit_definition(world: World, channel: SimulatedChannel, name: str, **changes: Any) -> None:
    """Let all members approve and commit the next definition of a chaincode, with `changes` to its fields."""
    definition = replace(channel.committed[name], sequence=channel.committed[name].sequence + 1, **changes)
    channel.approvals[name, definition.sequence] = dict.fromkeys(channel.members, definition)
    channel.committed[name] = definition
    arguments = ("CommitChaincodeDefinition", encode((1, definition.sequence), (2, name), (3, definition.version)))
    endorsers = [serialize_identity(msp, b"") for msp in channel.members]
    creator = make_creator(next(iter(channel.members)), b"")
    add_block(world, channel, describe_call(creator, "_lifecycle", "syscc", arguments, endorsers))
