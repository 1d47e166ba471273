"""Simulates the Deliver service of peers and orderers, for requests that ask for a single block."""

from __future__ import annotations

from collections.abc import Callable
from functools import partial

from bevel_tui.platforms.fabric.queries.private_blocks import DELIVER_WITH_PRIVATE_DATA
from bevel_tui.reachability.protocols.grpc_call import GrpcError, Status
from bevel_tui.reachability.protocols.protobuf import encode, read_bytes, read_fields, read_number, read_text
from bevel_tui.sandbox.ledgers.fabric import blocks, config_queries, lost_state, private_data, replication
from bevel_tui.sandbox.ledgers.fabric.config_messages import CONFIG
from bevel_tui.sandbox.ledgers.fabric.ledgers import Ledgers, SimulatedChannel, digest
from bevel_tui.sandbox.workloads.shared_state import Component, World

#: the field of a SeekPosition that asks for the newest block
_NEWEST = 1
_Encoder = Callable[[World, SimulatedChannel, str, int], bytes]


def _deliver(port: int, encode_block: _Encoder, world: World, component: Component, envelope: bytes) -> bytes:
    if component.serves.port != port:
        raise GrpcError(Status.UNIMPLEMENTED, "unknown service")
    ledgers = world.ledger(Ledgers)
    channel = ledgers.channels.get(read_text(envelope, 1, 1, 1, 4))
    if channel is None:
        return encode((1, 404))
    replication.synchronize(world, channel)
    node = digest(component.certificate or b"")
    copy = ledgers.get_copies(node).get(channel.name)
    is_follower = node in channel.orderers and not channel.is_served_by(node)
    if copy is None or is_follower:
        return encode((1, 404))
    is_best_effort = bool(read_number(envelope, 1, 2, 4))
    if port == blocks.ORDERER_PORT and not is_best_effort and not _has_leader(world, channel, node):
        return encode((1, 503))
    if not channel.has_organization(read_text(envelope, 1, 1, 2, 1, 1)):
        return encode((1, 403))
    start = read_bytes(envelope, 1, 2, 1)
    number = copy.height - 1 if _NEWEST in read_fields(start) else read_number(start, 3, 1)
    return encode_block(world, channel, node, number) if 0 <= number < copy.height else encode((1, 404))


def _has_leader(world: World, channel: SimulatedChannel, orderer: str) -> bool:
    replication.synchronize(world, channel, ends_election=True)
    running = blocks.running_nodes(world, blocks.ORDERER_PORT)
    return channel.choose_leader(blocks.find_quorum(world, channel, running, orderer)) is not None


def _encode_for_orderer(world: World, channel: SimulatedChannel, node: str, number: int) -> bytes:
    """Encode a block's header and metadata, or all of a configuration block."""
    if not channel.head.contains(world.ledger(Ledgers).get_copies(node)[channel.name]):
        return _encode_header(world, channel, node, number)  # the contents of another branch are not simulated
    block = config_queries.encode_block(world, channel, number)
    if number and channel.blocks[number - 1].transaction["type"] != CONFIG:
        block = encode((1, read_bytes(block, 1)), (3, read_bytes(block, 3)))
    return encode((2, block))


def _encode_header(world: World, channel: SimulatedChannel, node: str, number: int) -> bytes:
    previous, data = world.ledger(Ledgers).get_copies(node)[channel.name].get_header(number)
    return encode((2, encode((1, encode((1, number), (2, previous), (3, data))))))


def _encode_with_metadata(world: World, channel: SimulatedChannel, node: str, number: int) -> bytes:
    """Encode a block's header with the peer's validation codes and commit hash. The genesis block has no such hash."""
    validated = lost_state.list_validated_blocks(world, channel.name, node)[:number]
    codes = bytes([validated[-1].code if number else 0])
    commit_hash = encode((1, lost_state.hash_commits(validated))) if number else b""
    metadata = encode((1, b""), (1, b""), (1, codes), (1, b""), (1, commit_hash))
    header = read_bytes(_encode_header(world, channel, node, number), 2, 1)
    return encode((2, encode((1, header), (3, metadata))))


def _encode_with_private_data(world: World, channel: SimulatedChannel, node: str, number: int) -> bytes:
    """Encode a block whose transaction has only its type and hashed writes, and the private data that a peer has."""
    blocks_of_peer = world.ledger(Ledgers).get_copies(node)[channel.name].blocks
    written = private_data.list_writes(blocks_of_peer[number - 1]) if number else []
    hashed_write = encode((2, encode((1, b"key hash"))))
    results = encode(
        *((2, encode((1, write.contract), (3, encode((1, write.name), (2, hashed_write))))) for write in written)
    )
    action = encode((2, encode((1, encode((2, encode((1, results))))))))
    header = encode((1, encode((1, blocks_of_peer[number - 1].transaction["type"] if number else 1))))
    payload = encode((1, header), (2, encode((1, encode((2, action))))))
    codes = bytes([blocks_of_peer[number - 1].code if number else 0])
    metadata = encode((1, b""), (1, b""), (1, codes))
    block = encode((1, encode((1, number))), (2, encode((1, encode((1, payload))))), (3, metadata))
    private_data.reconcile(world, channel, node)
    held = [write for write in written if private_data.has_write(world, channel, node, number, write)]
    values = encode(*((2, encode((1, write.contract), (2, encode((1, write.name), (2, b"value"))))) for write in held))
    return encode((4, encode((1, block), *([(2, encode((2, values)))] if held else []))))


DELIVER_METHODS = {
    DELIVER_WITH_PRIVATE_DATA: partial(_deliver, blocks.PEER_PORT, _encode_with_private_data),
    "/protos.Deliver/Deliver": partial(_deliver, blocks.PEER_PORT, _encode_with_metadata),
    "/orderer.AtomicBroadcast/Deliver": partial(_deliver, blocks.ORDERER_PORT, _encode_for_orderer),
}
