"""Let a peer catch up without its private data, and ask it which data it is missing. See `PrivateDataReader`.

Before a peer commits a block, it asks other peers for the block's private data for up to `pullRetryThreshold`, a minute
by default. With 0s it asks nobody, and leaves everything to its reconciler [fabric: gossip/privdata/pvtdataprovider.go].

The reconciler works back from the newest block in batches. If no known peer is a member of any collection in a batch, it
gives up until its next cycle, which fails at the same batch, so it never reaches older data [gossip/privdata/pull.go,
reconcile.go]. Data that a member fails to send within five seconds goes to a second list, of which only the newest batch
is retried, once an hour [core/ledger/pvtdatastorage/store.go]. A batch must therefore be large enough to get past lost
data, but no larger.

The peer's DeliverWithPrivateData service sends a block together with the private data that the peer has for it, and the
block has a hash for each private write. The difference is what is missing. The values themselves are discarded unread.
[fabric: core/peer/deliverevents.go; fabric-protos: peer/events.proto, ledger/rwset/rwset.proto, peer/collection.proto]
"""

from __future__ import annotations

import secrets
import time
from collections.abc import Iterator, Mapping, Sequence
from dataclasses import replace

from bevel_tui.platforms.common.private_stores import PrivateBlock, PrivateWrite
from bevel_tui.platforms.common.quorums import LedgerNode
from bevel_tui.platforms.fabric.messages.gateway_messages import Signer
from bevel_tui.platforms.fabric.names import find_msp_id, find_msp_owner, list_custom_msp_ids
from bevel_tui.platforms.fabric.node_identity import NODE_IDENTITY
from bevel_tui.protobuf import encode, read_bytes, read_fields, read_number, read_text
from bevel_tui.reachability.protocols.grpc_call import connect_grpc
from bevel_tui.reachability.protocols.streams import Target
from bevel_tui.records.network import Network

WAIT_VARIABLE = "CORE_PEER_GOSSIP_PVTDATA_PULLRETRYTHRESHOLD"
BATCH_VARIABLE = "CORE_PEER_GOSSIP_PVTDATA_RECONCILEBATCHSIZE"
#: A peer reads these only when it starts [fabric: gossip/service/config.go, gossip/privdata/config.go,
#: internal/peer/node/config.go]
CATCH_UP_VARIABLES = {
    WAIT_VARIABLE: "0s",
    BATCH_VARIABLE: "50",
    # Frequent cycles fetch shared data before many blocks with lost data are committed on top of it.
    "CORE_PEER_GOSSIP_PVTDATA_RECONCILESLEEPINTERVAL": "2s",
    "CORE_LEDGER_PVTDATASTORE_DEPRIORITIZEDDATARECONCILERINTERVAL": "15s",
}
#: the ConfigMap from which a peer takes the variables that its `env` does not set [fabric-peernode/templates]
SETTINGS_MAP = "{release}-config"
#: the system chaincode whose implicit collections hold the organizations' approvals
LIFECYCLE = "_lifecycle"

PORT = 7051
IDENTITY = NODE_IDENTITY
SYSTEM_CONTRACTS = frozenset({LIFECYCLE})
DELIVER_WITH_PRIVATE_DATA = "/protos.Deliver/DeliverWithPrivateData"
_DELIVER_SEEK_INFO = 5
_FAIL_IF_NOT_READY = 1
_ENDORSER_TRANSACTION = 3
#: the index of the validation codes in a block's metadata
_CODES = 2
#: how many blocks are requested at once
_CONCURRENT_BLOCKS = 25


async def read_blocks(
    network: Network,
    node: LedgerNode,
    secret: Mapping[str, bytes],
    target: Target,
    blocks: Sequence[tuple[str, int]],
) -> list[PrivateBlock]:
    """Return those of the (channel, number) pairs that the peer delivers."""
    msp_ids = list_custom_msp_ids(network)
    signer = Signer(find_msp_id(msp_ids, node.organization), secret["signcerts"], secret["keystore"])
    named = replace(target, host=f"{node.release}.{node.namespace}")  # a name in the node's certificate
    delivered = []
    async with connect_grpc(named, secret["tlscacerts"].decode()) as connection:
        for start in range(0, len(blocks), _CONCURRENT_BLOCKS):
            wanted = blocks[start : start + _CONCURRENT_BLOCKS]
            requests = [_make_request(channel, number, signer) for channel, number in wanted]
            for response in await connection.call_all(DELIVER_WITH_PRIVATE_DATA, requests, target.timeout):
                message = read_bytes(response, 4) if isinstance(response, bytes) else b""
                if message:
                    delivered.append(parse_block(message, msp_ids))
    return delivered


def _make_request(channel: str, number: int, signer: Signer) -> bytes:
    position = encode((3, encode((1, number))))
    seek_info = encode((1, position), (2, position), (3, _FAIL_IF_NOT_READY))
    channel_header = encode((1, _DELIVER_SEEK_INFO), (3, encode((1, int(time.time())))), (4, channel))
    signature_header = encode((1, signer.identity), (2, secrets.token_bytes(24)))
    payload = encode((1, encode((1, channel_header), (2, signature_header))), (2, seek_info))
    return encode((1, payload), (2, signer.sign(payload)))


def parse_block(message: bytes, msp_ids: Mapping[str, str]) -> PrivateBlock:
    """Parse a BlockAndPrivateData message. Raise ValueError if its validation codes are missing."""
    block = read_bytes(message, 1)
    number = read_number(block, 1, 1)
    held = set(_list_held_writes(message, number))
    codes = b"".join(_read_all(block, 3, 1)[_CODES : _CODES + 1])
    absent = []
    members: list[tuple[tuple[str, str], frozenset[str]]] = []
    for position, (envelope, code) in enumerate(zip(_read_all(block, 2, 1), codes, strict=True)):
        payload = read_bytes(envelope, 1)
        if code or read_number(payload, 1, 1, 1) != _ENDORSER_TRANSACTION:
            continue
        action = read_bytes(payload, 2, 1, 2)  # Payload.data, Transaction.actions, TransactionAction.payload
        writes = (PrivateWrite(number, position, *names) for names in _list_written_collections(action))
        absent += [write for write in writes if write not in held]
        members += _list_defined_collections(action, msp_ids)
    return PrivateBlock(number, tuple(absent), tuple(members))


def _read_all(message: bytes, *path: int) -> list[bytes]:
    """Return all values of the repeated field at the end of a path."""
    return read_fields(read_bytes(message, *path[:-1])).get(path[-1], [])


def _list_held_writes(message: bytes, number: int) -> Iterator[PrivateWrite]:
    for entry in _read_all(message, 2):  # a map from the transaction's position to its TxPvtReadWriteSet
        for namespace in _read_all(entry, 2, 2):
            for collection in _read_all(namespace, 2):
                yield PrivateWrite(number, read_number(entry, 1), read_text(namespace, 1), read_text(collection, 1))


def _list_written_collections(action: bytes) -> Iterator[tuple[str, str]]:
    # ChaincodeActionPayload.action, proposal_response_payload, extension, results, TxReadWriteSet.ns_rwset
    for namespace in _read_all(action, 2, 1, 2, 1, 2):
        for collection in _read_all(namespace, 3):
            if read_fields(read_bytes(collection, 2)).keys() & {2, 3}:  # hashed_writes, metadata_writes
                yield read_text(namespace, 1), read_text(collection, 1)


def _list_defined_collections(
    action: bytes, msp_ids: Mapping[str, str]
) -> Iterator[tuple[tuple[str, str], frozenset[str]]]:
    call = read_bytes(action, 1, 1, 1)  # chaincode_proposal_payload, input, chaincode_spec
    arguments = _read_all(call, 3, 1)
    if read_text(call, 2, 2) != LIFECYCLE or len(arguments) < 2 or arguments[0] != b"CommitChaincodeDefinition":
        return
    for config in _read_all(arguments[1], 7, 1):
        identities = _read_all(config, 1, 2, 1, 3)  # static_collection_config, member_orgs_policy, signature_policy
        organizations = frozenset(find_msp_owner(msp_ids, read_text(identity, 2, 1)) for identity in identities)
        yield (read_text(arguments[1], 2), read_text(config, 1, 1)), organizations
