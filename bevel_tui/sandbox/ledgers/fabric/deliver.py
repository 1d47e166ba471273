"""Simulates the Deliver service of peers and orderers, for requests that ask for a single block's header."""

from __future__ import annotations

from functools import partial

from bevel_tui.protobuf import encode, read_number, read_text
from bevel_tui.reachability.protocols.grpc_call import GrpcError, Status
from bevel_tui.sandbox.ledgers.fabric import blocks, replication
from bevel_tui.sandbox.ledgers.fabric.ledgers import Ledgers, digest
from bevel_tui.sandbox.workloads.shared_state import Component, World


def _deliver_header(port: int, world: World, component: Component, envelope: bytes) -> bytes:
    if component.serves.port != port:
        raise GrpcError(Status.UNIMPLEMENTED, "unknown service")
    ledgers = world.ledger(Ledgers)
    channel = ledgers.channels.get(read_text(envelope, 1, 1, 1, 4))
    if channel is None:
        return encode((1, 404))
    if read_text(envelope, 1, 1, 2, 1, 1) not in {*channel.members, *channel.block["orderer"]}:
        return encode((1, 403))
    replication.synchronize(world, channel)
    copy = ledgers.get_copies(digest(component.certificate or b"")).get(channel.name)
    number = read_number(envelope, 1, 2, 1, 3, 1)
    if copy is None or number >= copy.height:
        return encode((1, 404))
    previous, data = copy.get_header(number)
    return encode((2, encode((1, encode((1, number), (2, previous), (3, data))))))


DELIVER_METHODS = {
    "/protos.Deliver/Deliver": partial(_deliver_header, blocks.PEER_PORT),
    "/orderer.AtomicBroadcast/Deliver": partial(_deliver_header, blocks.ORDERER_PORT),
}
