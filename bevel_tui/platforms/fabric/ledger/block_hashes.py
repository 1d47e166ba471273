"""Read block header hashes from a peer's or orderer's Deliver service. See `HashReader`.

Only headers are comparable, because peers rewrite each block's metadata. A query through the Gateway service would not
do, since another peer may respond to it. The request is signed with the node's own identity, which may read its
channels [fabric-protos: orderer/ab.proto, peer/events.proto].
"""

from __future__ import annotations

import secrets
import time
from collections.abc import Mapping, Sequence
from dataclasses import replace

from bevel_tui.platforms.common.node_identity import NodeIdentity
from bevel_tui.platforms.common.quorums import LedgerNode
from bevel_tui.platforms.fabric.gateway_messages import Signer
from bevel_tui.platforms.fabric.ledger.ledger_blocks import hash_header
from bevel_tui.platforms.fabric.names import find_msp_id, list_custom_msp_ids
from bevel_tui.platforms.fabric.node_identity import NODE_IDENTITY
from bevel_tui.protobuf import encode, read_bytes, read_number
from bevel_tui.reachability.protocols.grpc_call import connect_grpc
from bevel_tui.reachability.protocols.streams import Target
from bevel_tui.records.network import Network

PORTS: Mapping[str, int] = {"peer": 7051, "orderer": 7050}
IDENTITY: NodeIdentity | None = NODE_IDENTITY
DELIVER = {"peer": "/protos.Deliver/Deliver", "orderer": "/orderer.AtomicBroadcast/Deliver"}
_DELIVER_SEEK_INFO = 5
_FAIL_IF_NOT_READY = 1
#: also respond without a Raft leader
_BEST_EFFORT = 1
#: Nodes that don't support this send the whole block.
_HEADER_WITH_SIGNATURES = 1


def count_unconfirmed(network: Network) -> int:
    """Return 0, because every block is final."""
    return 0


async def read_height(target: Target) -> int | None:
    """Return None, because the heights are in the nodes' metrics."""
    return None


async def read_hashes(
    network: Network, node: LedgerNode, secret: Mapping[str, bytes], target: Target, blocks: Sequence[tuple[str, int]]
) -> dict[tuple[str, int], str]:
    """Return the hashes of the blocks that the node delivers."""
    msp = find_msp_id(list_custom_msp_ids(network), node.organization)
    signer = Signer(msp, secret["signcerts"], secret["keystore"])
    requests = [make_seek_request(channel, number, signer) for channel, number in blocks]
    named = replace(target, host=f"{node.release}.{node.namespace}")  # a name in the node's certificate
    async with connect_grpc(named, secret["tlscacerts"].decode()) as connection:
        responses = await connection.call_all(DELIVER[node.role], requests, target.timeout)
    hashes = {}
    for (channel, number), response in zip(blocks, responses, strict=True):
        header = read_bytes(response, 2, 1) if isinstance(response, bytes) else b""
        if header and read_number(header, 1) == number:
            hashes[channel, number] = hash_header(number, read_bytes(header, 2), read_bytes(header, 3))
    return hashes


def make_seek_request(channel: str, number: int, signer: Signer) -> bytes:
    """Build the signed Deliver request for one block."""
    position = encode((3, encode((1, number))))
    options = ((3, _FAIL_IF_NOT_READY), (4, _BEST_EFFORT), (5, _HEADER_WITH_SIGNATURES))
    seek_info = encode((1, position), (2, position), *options)
    channel_header = encode((1, _DELIVER_SEEK_INFO), (3, encode((1, int(time.time())))), (4, channel))
    signature_header = encode((1, signer.identity), (2, secrets.token_bytes(24)))
    payload = encode((1, encode((1, channel_header), (2, signature_header))), (2, seek_info))
    return encode((1, payload), (2, signer.sign(payload)))
