"""Read each channel's configuration and chaincode definitions from the one peer that has the most blocks.

All queries go to system chaincodes, so none starts a chaincode. The orderers stop delivering to a peer as soon as a
change locks it out, so it never gets the block with that change. If all peers are behind, an orderer is therefore asked
whether their next block is a configuration block.
"""

from __future__ import annotations

from collections.abc import Awaitable, Callable, Sequence
from contextlib import suppress
from dataclasses import dataclass
from functools import partial

from bevel_tui.platforms.common.node_questions import NotAskedError, QuestionSession
from bevel_tui.platforms.fabric.configuration.block_contents import (
    BlockOrigin,
    ConfigBlock,
    find_commit,
    read_config_block,
    read_last_config,
)
from bevel_tui.platforms.fabric.configuration.channel_settings import ChannelConfig, decode_config
from bevel_tui.platforms.fabric.configuration.evaluate_configuration import (
    evaluate_channel,
    evaluate_definition,
    evaluate_undelivered,
    list_definition_differences,
)
from bevel_tui.platforms.fabric.configuration.preset_differences import list_owners
from bevel_tui.platforms.fabric.definitions.committed import list_places
from bevel_tui.platforms.fabric.definitions.ledger_messages import (
    LedgerDefinition,
    read_approved_definition,
    read_committed_definition,
)
from bevel_tui.platforms.fabric.messages.deliver_messages import DELIVER, make_seek_request
from bevel_tui.platforms.fabric.messages.gateway_messages import Signer
from bevel_tui.platforms.fabric.names import channels
from bevel_tui.platforms.fabric.queries.node_client import ADMIN, connect_node, query_peer, read_signer
from bevel_tui.platforms.fabric.settings import Chaincode
from bevel_tui.reachability.protocols.grpc_call import GrpcError
from bevel_tui.reachability.protocols.protobuf import encode, read_bytes, read_number
from bevel_tui.reachability.protocols.streams import ProbeError
from bevel_tui.records.ledger_configuration import LedgerConfiguration
from bevel_tui.records.snapshot import LedgerMetrics
from bevel_tui.system.tasks import gather_or_stop
from bevel_tui.text.printable import printable

#: for how many seconds a change counts as recent, and how many of them are read
_RECENT_SECONDS = 24 * 3600
_MOST_CHANGES = 4
#: How many blocks and bytes are searched for a commit. One that stops all transactions stays among the newest blocks.
_MOST_SEARCHED_BLOCKS = 20
_MOST_SEARCHED_BYTES = 2 << 20
_NOT_FOUND = 404


class _RefusedError(Exception):
    """A node has responded with an error."""

    def __init__(self, message: str, status: int = 0) -> None:
        super().__init__(message)
        self.status = status


_READ_ERRORS = (_RefusedError, NotAskedError, GrpcError, ProbeError, OSError)


async def read_configurations(session: QuestionSession) -> tuple[LedgerConfiguration, ...]:
    """Return the configurations for which this node is the best source, which for most nodes is none."""
    node = session.node
    all_figures = await session.read_figures()
    reads = []
    for channel in channels(session.network):
        figures = [one for one in all_figures if one.channel == channel.name and one.height is not None]
        orderer = _find_highest([one for one in figures if one.has_leader is not None])
        peer = _find_highest([one for one in figures if one.has_leader is None and one.peers is not None])
        if node.role == "peer" and node.organization in channel.participants:
            if peer is None or (peer.organization, peer.node) == (node.organization, node.release):
                reads.append(_read_from_peer(session, channel.name))
        elif orderer and peer and (orderer.organization, orderer.node) == (node.organization, node.release):
            reads.append(_read_from_orderer(session, channel.name, peer.height or 0, orderer.height or 0))
    return tuple(configuration for result in await gather_or_stop(*reads) for configuration in result)


def _find_highest(figures: Sequence[LedgerMetrics]) -> LedgerMetrics | None:
    return min(figures, key=lambda one: (-(one.height or 0), one.organization, one.node), default=None)


async def _read_history(
    newest: ConfigBlock, fetch_block: Callable[[int], Awaitable[bytes]], now: float
) -> list[ConfigBlock]:
    """Return a configuration block, followed by as many of its predecessors as its recent changes need."""
    blocks = [newest]
    with suppress(*_READ_ERRORS):  # a peer that joined from a snapshot does not have the older blocks
        while len(blocks) <= _MOST_CHANGES and blocks[-1].origin.number and _is_recent(blocks[-1].origin, now):
            block = await fetch_block(blocks[-1].origin.number - 1)
            blocks.append(read_config_block(block) or _require_config(await fetch_block(read_last_config(block))))
    return blocks


def _is_recent(origin: BlockOrigin, now: float) -> bool:
    return origin.time is not None and now - origin.time < _RECENT_SECONDS


def _require_config(block: bytes) -> ConfigBlock:
    config_block = read_config_block(block)
    if config_block is None:
        raise _RefusedError("the node did not return a configuration block")
    return config_block


async def _read_from_orderer(
    session: QuestionSession, channel: str, newest_of_peers: int, newest: int
) -> list[LedgerConfiguration]:
    """Return the channel's configuration if the block that the peers need next has changed it."""
    if newest <= newest_of_peers:
        return []
    with suppress(*_READ_ERRORS):
        fetch_block = partial(_deliver_block, session, await read_signer(session, session.node.release), channel)
        if read_config_block(await fetch_block(newest_of_peers + 1)):
            block = await fetch_block(newest)
            current = read_config_block(block) or _require_config(await fetch_block(read_last_config(block)))
            blocks = await _read_history(current, fetch_block, session.read_time())
            return [evaluate_undelivered(session.network, channel, blocks, newest_of_peers)]
    return []


async def _deliver_block(session: QuestionSession, signer: Signer, channel: str, number: int) -> bytes:
    connection = await connect_node(session)
    # Although this asks for the header, a configuration block is always sent in full.
    request = make_seek_request(channel, number, signer, session.read_time())
    return read_bytes(await connection.call(DELIVER["orderer"], request, session.seconds), 2)


async def _read_from_peer(session: QuestionSession, channel: str) -> list[LedgerConfiguration]:
    try:
        reader, newest = await _open_reader(session, channel)
    except _READ_ERRORS as error:
        return [LedgerConfiguration(channel, unread=_describe_error(session, error))]
    config = decode_config(newest.config, list_owners(session.network))
    chaincodes = [chaincode for _, chaincode in list_places(session.network) if chaincode.channel == channel]
    blocks, definitions = await gather_or_stop(
        _read_history(newest, reader.fetch_block, session.read_time()),
        gather_or_stop(*(reader.read_definition(chaincode, config) for chaincode in chaincodes)),
    )
    return [evaluate_channel(session.network, channel, blocks), *filter(None, definitions)]


async def _open_reader(session: QuestionSession, channel: str) -> tuple[_PeerReader, ConfigBlock]:
    """Read the newest configuration block as the administrator, or as the peer itself if that is not possible."""
    with suppress(_RefusedError, NotAskedError):
        reader = _PeerReader(session, await read_signer(session, ADMIN), channel)
        return reader, await reader.fetch_config_block()
    reader = _PeerReader(session, await read_signer(session, session.node.release), channel)
    return reader, await reader.fetch_config_block()


def _describe_error(session: QuestionSession, error: Exception) -> str:
    return printable(str(error), 300) or f"no response within {session.seconds:g} s"


@dataclass(frozen=True, slots=True)
class _PeerReader:
    """Queries one peer about one channel."""

    session: QuestionSession
    signer: Signer
    channel: str

    async def _query(self, chaincode: str, *arguments: str | bytes) -> bytes:
        # outside a channel, the peer does not send a second, signed copy of the result
        channel = self.channel if chaincode == "_lifecycle" else ""
        response = await query_peer(self.session, self.signer, channel, chaincode, arguments)
        if response.status != 200:
            raise _RefusedError(response.message, response.status)
        return response.payload

    async def fetch_config_block(self) -> ConfigBlock:
        return _require_config(await self._query("cscc", "GetConfigBlock", self.channel))

    async def fetch_block(self, number: int) -> bytes:
        return await self._query("qscc", "GetBlockByNumber", self.channel, str(number))

    async def read_definition(self, chaincode: Chaincode, config: ChannelConfig) -> LedgerConfiguration | None:
        """Return a chaincode's record, or None if it is not committed. Only an outside change costs more requests."""
        network = self.session.network
        try:
            result = await self._query("_lifecycle", "QueryChaincodeDefinition", encode((1, chaincode.name)))
        except _READ_ERRORS as error:
            if isinstance(error, _RefusedError) and error.status == _NOT_FOUND:
                return None
            return LedgerConfiguration(self.channel, chaincode.name, unread=_describe_error(self.session, error))
        definition = read_committed_definition(chaincode.name, result)
        if not list_definition_differences(network, chaincode, definition):
            return evaluate_definition(network, chaincode, definition, config)
        previous, origin = await gather_or_stop(self._read_previous(definition), self._find_origin(definition))
        return evaluate_definition(network, chaincode, definition, config, previous, origin)

    async def _read_previous(self, definition: LedgerDefinition) -> LedgerDefinition | None:
        """Return what this organization approved before. The ledger's state has no earlier committed definitions."""
        if definition.sequence > 1:
            with suppress(*_READ_ERRORS):
                arguments = encode((1, definition.name), (2, definition.sequence - 1))
                result = await self._query("_lifecycle", "QueryApprovedChaincodeDefinition", arguments)
                return read_approved_definition(definition.name, result)
        return None

    async def _find_origin(self, definition: LedgerDefinition) -> BlockOrigin | None:
        with suppress(*_READ_ERRORS):
            height = read_number(await self._query("qscc", "GetChainInfo", self.channel), 1)
            searched_bytes = 0
            for number in reversed(range(max(height - _MOST_SEARCHED_BLOCKS, 1), height)):
                block = await self.fetch_block(number)
                origin = find_commit(block, definition.name, definition.sequence)
                searched_bytes += len(block)
                if origin or searched_bytes > _MOST_SEARCHED_BYTES:
                    return origin
        return None
