"""Read block header hashes from a peer's or orderer's Deliver service. See `HashReader`.

A peer adds the results of its own validation to each block's metadata. A query through the Gateway service would not
do, since another peer may respond to it. The request is signed with the node's own identity, which may read its
channels [fabric-protos: orderer/ab.proto, peer/events.proto].
"""

from __future__ import annotations

from collections.abc import Mapping, Sequence

from bevel_tui.platforms.common.access.ledger_access import NodeAccess
from bevel_tui.platforms.common.definition.recovery import BlockDigest, BlockDigests
from bevel_tui.platforms.common.node_questions import QuestionSession
from bevel_tui.platforms.fabric.messages.block_format import hash_header
from bevel_tui.platforms.fabric.messages.deliver_messages import DELIVER, make_seek_request
from bevel_tui.platforms.fabric.queries.node_client import connect_node, read_signer
from bevel_tui.reachability.protocols.grpc_call import GrpcError, Status
from bevel_tui.reachability.protocols.protobuf import read_bytes, read_fields, read_number
from bevel_tui.records.network import Network
from bevel_tui.system.tasks import gather_or_stop

PORTS: Mapping[str, int] = {"peer": 7051, "orderer": 7050}
#: [fabric-protos: common/common.proto, BlockMetadataIndex]
_TRANSACTIONS_FILTER = 2
_COMMIT_HASH = 4


def count_unconfirmed(network: Network) -> int:
    """Return 0, because every block is final."""
    return 0


async def read_hashes(session: QuestionSession, blocks: Sequence[tuple[str, int]]) -> BlockDigests:
    """Return the hashes of the blocks that the node delivers."""
    signer, connection = await gather_or_stop(read_signer(session, session.node.release), connect_node(session))
    requests = [make_seek_request(channel, number, signer, session.read_time()) for channel, number in blocks]
    responses = await connection.call_all(DELIVER[session.node.role], requests, session.seconds)
    digests: dict[tuple[str, int], BlockDigest | None] = {}
    for (channel, number), response in zip(blocks, responses, strict=True):
        if isinstance(response, GrpcError):
            if response.status == Status.UNAVAILABLE:
                raise ConnectionError(response.message)
            if response.status == Status.DEADLINE_EXCEEDED:
                digests[channel, number] = None
        elif digest := _digest_block(read_bytes(response, 2), number, session.node.role):
            digests[channel, number] = digest
    return digests


async def read_public_hashes(node: NodeAccess, blocks: Sequence[tuple[str, int]]) -> BlockDigests:
    """Return nothing, because a request needs an identity from the node's own cluster."""
    return {}


def _digest_block(block: bytes, number: int, role: str) -> BlockDigest | None:
    header = read_bytes(block, 1)
    if not header or read_number(header, 1) != number:
        return None
    block_hash = hash_header(number, read_bytes(header, 2), read_bytes(header, 3))
    if role != "peer":
        return BlockDigest(block_hash)
    metadata = dict(enumerate(read_fields(read_bytes(block, 3)).get(1, ())))
    commit_hash = read_bytes(metadata.get(_COMMIT_HASH, b""), 1)
    return BlockDigest(block_hash, commit_hash.hex(), tuple(metadata.get(_TRANSACTIONS_FILTER, b"")))
