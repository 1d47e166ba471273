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

from collections.abc import Iterator, Mapping, Sequence

from bevel_tui.platforms.common.node_questions import QuestionSession
from bevel_tui.platforms.common.private_stores import PrivateBlock, PrivateWrite
from bevel_tui.platforms.fabric.messages.deliver_messages import make_seek_request
from bevel_tui.platforms.fabric.names import find_msp_owner, list_custom_msp_ids
from bevel_tui.platforms.fabric.queries.node_client import connect_node, read_signer
from bevel_tui.reachability.protocols.protobuf import read_bytes, read_fields, read_number, read_text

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

SYSTEM_CONTRACTS = frozenset({LIFECYCLE})
DELIVER_WITH_PRIVATE_DATA = "/protos.Deliver/DeliverWithPrivateData"
_ENDORSER_TRANSACTION = 3
#: the index of the validation codes in a block's metadata
_CODES = 2
#: how many blocks are requested at once
_CONCURRENT_BLOCKS = 25


async def read_blocks(session: QuestionSession, blocks: Sequence[tuple[str, int]]) -> list[PrivateBlock]:
    """Return those of the (channel, number) pairs that the peer delivers."""
    msp_ids = list_custom_msp_ids(session.network)
    signer = await read_signer(session, session.node.release)
    connection = await connect_node(session)
    delivered = []
    for start in range(0, len(blocks), _CONCURRENT_BLOCKS):
        wanted = blocks[start : start + _CONCURRENT_BLOCKS]
        requests = [make_seek_request(channel, number, signer, is_whole=True) for channel, number in wanted]
        for response in await connection.call_all(DELIVER_WITH_PRIVATE_DATA, requests, session.seconds):
            message = read_bytes(response, 4) if isinstance(response, bytes) else b""
            if message:
                delivered.append(parse_block(message, msp_ids))
    return delivered


def parse_block(message: bytes, msp_ids: Mapping[str, str]) -> PrivateBlock:
    """Parse a BlockAndPrivateData message. Raise ValueError if its validation codes are missing."""
    block = read_bytes(message, 1)
    number = read_number(block, 1, 1)
    held = set(_list_held_writes(message, number))
    codes = b"".join(_read_all(block, 3, 1)[_CODES : _CODES + 1])
    writes: list[PrivateWrite] = []
    members: list[tuple[tuple[str, str], frozenset[str]]] = []
    for position, (envelope, code) in enumerate(zip(_read_all(block, 2, 1), codes, strict=True)):
        payload = read_bytes(envelope, 1)
        if code or read_number(payload, 1, 1, 1) != _ENDORSER_TRANSACTION:
            continue
        action = read_bytes(payload, 2, 1, 2)  # Payload.data, Transaction.actions, TransactionAction.payload
        writes += (PrivateWrite(number, position, *names) for names in _list_written_collections(action))
        members += _list_defined_collections(action, msp_ids)
    absent = tuple(write for write in writes if write not in held)
    return PrivateBlock(number, absent, tuple(members), tuple(writes))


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
