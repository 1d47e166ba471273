"""Ask a peer or an orderer for its newest blocks through its gateway, as a member of its channels.

This is how an operator learns about other operators' nodes, whose metrics have no route. An orderer without a leader
refuses a request that needs one, which shows whether it has one [fabric: common/deliver/deliver.go].
"""

from __future__ import annotations

import base64
import ssl
from collections.abc import Mapping, Sequence
from contextlib import suppress
from dataclasses import replace

from bevel_tui.platforms.common.access.ledger_access import NodeAccess
from bevel_tui.platforms.common.node_questions import NotAskedError, QuestionSession
from bevel_tui.platforms.common.quorums import LedgerNode
from bevel_tui.platforms.fabric.channel_members import list_orderers
from bevel_tui.platforms.fabric.charts.chart_facts import ORDERER_TLS
from bevel_tui.platforms.fabric.charts.orderer_roots import ROOT_PREFIX
from bevel_tui.platforms.fabric.messages.block_format import find_certificates
from bevel_tui.platforms.fabric.messages.deliver_messages import DELIVER, make_seek_request
from bevel_tui.platforms.fabric.names import channels
from bevel_tui.platforms.fabric.queries.node_client import query_peer, read_signer
from bevel_tui.platforms.fabric.settings import Channel
from bevel_tui.reachability.ledger_facts import UNNAMED
from bevel_tui.reachability.protocols.client_certificate import create_client_context
from bevel_tui.reachability.protocols.grpc_call import GrpcError, open_grpc
from bevel_tui.reachability.protocols.protobuf import read_bytes, read_number
from bevel_tui.reachability.protocols.streams import ProbeError
from bevel_tui.records.ledger_configuration import UNTELLING_CONSENTERS
from bevel_tui.records.network import Network
from bevel_tui.records.snapshot import LedgerMetrics
from bevel_tui.system.tasks import gather_all

_NOT_FOUND = 404
_NO_LEADER = 503
_FAILURES = (NotAskedError, GrpcError, ProbeError, OSError, ssl.SSLError, ValueError)


async def read_signed_heights(
    own_nodes: Sequence[QuestionSession], node: LedgerNode, access: NodeAccess
) -> Sequence[LedgerMetrics] | None:
    """See `SignedHeadRequest`.

    A channel that is left out means that the node does not have it. So the result is None if any channel is unknown,
    including one that none of our own organizations may read.
    """
    if not own_nodes or access.target is None:
        return None
    wanted = [one for one in channels(own_nodes[0].network) if _is_member(node, one)]
    readers = {channel.name: _choose_reader(own_nodes, node, channel) for channel in wanted}
    known_readers = {name: reader for name, reader in readers.items() if reader is not None}
    if not wanted or len(known_readers) < len(wanted):
        return None
    with suppress(*_FAILURES):
        requests = await _make_requests(known_readers, needs_leader=False)
        if node.role == "orderer":
            requests += await _make_requests(known_readers, needs_leader=True)
        roots = access.trust.pem if access.trust else await _collect_roots(own_nodes, node, wanted)
        async with open_grpc(access.target, create_client_context(roots)) as connection:
            responses = await connection.call_all(DELIVER[node.role], requests, access.target.timeout)
        count = len(known_readers)
        leaders = [_read_leader(own_nodes[0].network, response) for response in responses[count:]]
        heads = dict(zip(known_readers, responses[:count], strict=True))
        return _read_responses(heads, dict(zip(known_readers, leaders, strict=False)))
    return None


async def _make_requests(readers: Mapping[str, QuestionSession], *, needs_leader: bool) -> list[bytes]:
    requests = []
    for channel, reader in readers.items():
        signer = await read_signer(reader, reader.node.release)
        requests.append(make_seek_request(channel, None, signer, reader.read_time(), needs_leader=needs_leader))
    return requests


def _read_leader(network: Network, response: bytes | GrpcError) -> bool | None:
    """Return whether an orderer has a leader, or None if its response to a request that needs one does not show that."""
    if isinstance(response, GrpcError):
        return None
    if read_number(response, 1) == _NO_LEADER:
        return False
    return True if read_bytes(response, 2) and len(list_orderers(network)) != UNTELLING_CONSENTERS else None


def _is_member(node: LedgerNode, channel: Channel) -> bool:
    return node.role == "orderer" or node.organization in channel.participants


def _choose_reader(own_nodes: Sequence[QuestionSession], node: LedgerNode, channel: Channel) -> QuestionSession | None:
    """Return a node whose identity may read the channel. Peers only deliver to the channel's participants."""
    participants = [one for one in own_nodes if one.node.organization in channel.participants]
    orderers = [one for one in own_nodes if one.node.role == node.role == "orderer"]
    return next(iter((*participants, *orderers)), None)


def _read_responses(
    responses: Mapping[str, bytes | GrpcError], leaders: Mapping[str, bool | None]
) -> list[LedgerMetrics] | None:
    heights = []
    for channel, response in responses.items():
        if isinstance(response, GrpcError):
            return None
        if block := read_bytes(response, 2):
            height = read_number(block, 1, 1)
            heights.append(replace(UNNAMED, channel=channel, height=height, has_leader=leaders.get(channel)))
        elif read_number(response, 1) != _NOT_FOUND:
            return None
    return heights


async def _collect_roots(own_nodes: Sequence[QuestionSession], node: LedgerNode, wanted: Sequence[Channel]) -> str:
    """Return the certificates in the channel's configuration, to verify a node whose cluster cannot be read.

    A peer has the current configuration. The ConfigMaps are older, but they remain while none of our nodes is running.
    """
    channel = wanted[0]
    members = [one for one in own_nodes if _is_member(one.node, channel)]
    for peer in (one for one in members if one.node.role == "peer"):
        if roots := find_certificates(await _read_config_block(peer, channel)):
            return roots
    stored = await gather_all(_read_stored_roots(one, node, channel) for one in members)
    return find_certificates(b"\n".join(stored))


async def _read_config_block(peer: QuestionSession, channel: Channel) -> bytes:
    with suppress(*_FAILURES):
        signer = await read_signer(peer, peer.node.release)
        return (await query_peer(peer, signer, "", "cscc", ("GetConfigBlock", channel.name))).payload
    return b""


async def _read_stored_roots(own: QuestionSession, node: LedgerNode, channel: Channel) -> bytes:
    names = (f"{channel.name}-genesis", f"{own.node.release}-{ORDERER_TLS}", ROOT_PREFIX + node.organization)
    genesis, *others = await gather_all(map(own.read_config_map, names))
    blocks = map(base64.b64decode, genesis.values())
    return b"\n".join((*blocks, *(text.encode() for data in others for text in data.values())))
