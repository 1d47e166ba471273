"""Simulates a peer whose CouchDB has lost a chaincode's database.

The peer panics once, and creates the database again, empty. From then on, it marks the transactions that the others
accept as read conflicts, and its endorsements don't match theirs. Its blocks' headers stay the same. The validation
codes are stored with the blocks, so only replacing that volume repairs the peer.
"""

from __future__ import annotations

import hashlib
from dataclasses import replace

from bevel_tui.sandbox.ledgers.fabric import blocks
from bevel_tui.sandbox.ledgers.fabric.ledgers import Ledgers, SimulatedChannel, WrittenBlock
from bevel_tui.sandbox.ledgers.fabric.written_blocks import add_block, describe_call, identify_node, make_creator
from bevel_tui.sandbox.workloads.shared_state import World

_READ_CONFLICT = 11
MISSING_DATABASE = (
    "panic: Cannot commit block to the ledger due to error handling CouchDB request. Error:not_found,  Status Code:404,  "
    "Reason:Database does not exist."
)


def has_lost_state(world: World, channel: str, peer: str) -> bool:
    """Return whether a peer's state of a channel is wrong."""
    volume = world.ledger(Ledgers).volumes.get(peer)
    return volume is not None and channel in volume.lost_states


def list_validated_blocks(world: World, channel: str, peer: str) -> tuple[WrittenBlock, ...]:
    """Return a peer's blocks after the genesis block, with its own validation codes."""
    ledgers = world.ledger(Ledgers)
    written = ledgers.get_copies(peer)[channel].blocks
    if not has_lost_state(world, channel, peer):
        return written
    intact_count = ledgers.volumes[peer].lost_states[channel] - 1
    return (*written[:intact_count], *map(_invalidate, written[intact_count:]))


def _invalidate(block: WrittenBlock) -> WrittenBlock:
    is_application_call = block.transaction.get("version", "syscc") != "syscc"
    return replace(block, code=block.code or _READ_CONFLICT) if is_application_call else block


def hash_commits(validated: tuple[WrittenBlock, ...]) -> bytes:
    """Return a hash that depends on all of these blocks and their codes, like the last one's commit hash."""
    last = validated[-1]
    return hashlib.sha256(last.previous + last.data + bytes(block.code for block in validated)).digest()


def drop_database(world: World, channel: SimulatedChannel) -> None:
    """Delete the database of a peer of the channel's last member, and let the first member write three times."""
    running = blocks.running_nodes(world, blocks.PEER_PORT)
    members = list(channel.members)
    peers = [peer for peer in running if peer in channel.peers]
    peers = [peer for peer in peers if identify_node(world, peer, blocks.PEER_PORT)[0] == members[-1]]
    if not peers:
        return
    peer = min(peers, key=lambda peer: running[peer].pod["metadata"]["name"])
    world.ledger(Ledgers).volumes[peer].lost_states.setdefault(channel.name, channel.height)
    chaincode = next(iter(channel.committed), "assets")
    for _ in range(3):
        add_block(world, channel, describe_call(make_creator(members[0], b""), chaincode, "1", ["Update"], []))
    running[peer].crash(world, blocks.PEER_PORT, MISSING_DATABASE)
