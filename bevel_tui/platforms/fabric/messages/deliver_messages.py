"""Build requests for the Deliver service of peers and orderers [fabric-protos: orderer/ab.proto, peer/events.proto]."""

from __future__ import annotations

import secrets
import time

from bevel_tui.platforms.fabric.messages.gateway_messages import Signer
from bevel_tui.reachability.protocols.protobuf import encode

DELIVER = {"peer": "/protos.Deliver/Deliver", "orderer": "/orderer.AtomicBroadcast/Deliver"}
_DELIVER_SEEK_INFO = 5
_FAIL_IF_NOT_READY = 1
#: also respond without a Raft leader
_BEST_EFFORT = 1
#: Nodes that don't support this send the whole block.
_HEADER_WITH_SIGNATURES = 1


def make_seek_request(
    channel: str,
    number: int | None,
    signer: Signer,
    now: float | None = None,
    *,
    is_whole: bool = False,
    needs_leader: bool = False,
) -> bytes:
    """Build the signed Deliver request for one block, without its transactions unless `is_whole` is set.

    A `number` of None means the newest block. `now` is the time on the node's clock, if it may differ. With
    `needs_leader` or `is_whole`, an orderer without a Raft leader refuses.
    """
    position = encode((1, b"")) if number is None else encode((3, encode((1, number))))
    options = [] if is_whole or needs_leader else [(4, _BEST_EFFORT)]
    options += [] if is_whole else [(5, _HEADER_WITH_SIGNATURES)]
    seek_info = encode((1, position), (2, position), (3, _FAIL_IF_NOT_READY), *options)
    channel_header = encode((1, _DELIVER_SEEK_INFO), (3, encode((1, int(now or time.time())))), (4, channel))
    signature_header = encode((1, signer.identity), (2, secrets.token_bytes(24)))
    payload = encode((1, encode((1, channel_header), (2, signature_header))), (2, seek_info))
    return encode((1, payload), (2, signer.sign(payload)))
