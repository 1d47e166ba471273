"""Read the ledger of a Besu or GoQuorum network through its nodes' JSON-RPC API.

Each node announces new blocks over its WebSocket. If that is unreachable, the node's height is polled every second
instead. When a node fails to send a block, the error is reported with its height and another node is queried.
"""

from __future__ import annotations

import json
import re
from collections.abc import AsyncGenerator, Iterator, Mapping, Sequence
from contextlib import aclosing, contextmanager, suppress
from dataclasses import replace
from functools import partial
from typing import Any

from bevel_tui.platforms.common.access.ledger_access import LedgerAccess, LedgerUnreadable, NodeAccess
from bevel_tui.platforms.common.explorer.block_search import find_first_block
from bevel_tui.platforms.ethereum.explorer.ledger_entries import (
    list_contract_addresses,
    parse_transaction,
)
from bevel_tui.platforms.ethereum.explorer.ledger_methods import KnownContracts
from bevel_tui.platforms.ethereum.explorer.ledger_pod_reader import follow_in_pods
from bevel_tui.platforms.ethereum.explorer.ledger_proposers import Proposers
from bevel_tui.platforms.ethereum.names import name_node
from bevel_tui.platforms.ethereum.node_clients import create_client, with_block_timeout
from bevel_tui.reachability.joined_streams import join_streams
from bevel_tui.reachability.protocols.http_exchange import ResponseTooLongError
from bevel_tui.reachability.protocols.json_rpc import BATCH_SIZE, parse_quantity
from bevel_tui.reachability.protocols.streams import ProbeError, Target
from bevel_tui.reachability.protocols.tls import Trust
from bevel_tui.reachability.protocols.websocket import receive_messages
from bevel_tui.records.commands import CHECK
from bevel_tui.records.ledger import LedgerBlock, LedgerQuery, LedgerTransaction, NodeHeight
from bevel_tui.records.network import Network
from bevel_tui.records.objects import JsonView
from bevel_tui.records.remedy import advise
from bevel_tui.text.rpc_requests import format_request

#: seconds between polls of a node without a WebSocket, and how many polls to make before trying to reconnect
_POLL_SECONDS = 1.0
_POLLS = 30
#: blocks per request
_BLOCKS_PER_REQUEST = 10
_CHECK_REMEDY = advise("To test the nodes and their gateways, run `", CHECK, "`.")

#: the exceptions that parsing a malformed response can raise
_PARSE_ERRORS = (ValueError, KeyError, TypeError, AttributeError)


async def follow(
    network: Network, access: LedgerAccess, query: LedgerQuery
) -> AsyncGenerator[NodeHeight | LedgerBlock]:
    """Yield each node's height whenever it changes, and each block once."""
    nodes = await access.nodes("json-rpc")
    if all(node.target is None for node in nodes):
        phases = [follow_in_pods(network, access, nodes, query)]
    else:
        cursor = _Cursor(ChainReader(network, access, nodes), query)
        phases = [cursor.read_existing(), cursor.watch(access)] if query.follow else [cursor.read_existing()]
    for phase in phases:
        async with aclosing(phase) as entries:
            async for entry in entries:
                yield entry


class _Cursor:
    """Tracks the next block to yield and the nodes that have failed to send it."""

    def __init__(self, chain: ChainReader, query: LedgerQuery) -> None:
        self._chain = chain
        self._query = query
        #: None until a node has responded
        self._next: int | None = None
        self._problems: dict[str, str] = {}
        #: the node that had the most blocks at the start, and an explanation for each node that has forked from it
        self._reference: NodeAccess | None = None
        self._forks: dict[str, str] = {}
        #: the most recently yielded height of each node
        self._heights: dict[str, NodeHeight] = {}

    async def read_existing(self) -> AsyncGenerator[NodeHeight | LedgerBlock]:
        """Yield every node's height, and then the requested blocks that already exist.

        The node with the most blocks is queried first.
        """
        responding: list[tuple[NodeAccess, NodeHeight]] = []
        async with aclosing(self._chain.query_nodes()) as responses:
            async for node, height in responses:
                self._heights[node.endpoint.id] = height
                yield height
                if height.height is not None:
                    responding.append((node, height))
        for node, height in sorted(responding, key=lambda pair: -(pair[1].height or 0)):
            await self.compare_chain(node, height)
            async with aclosing(self.advance(node, height)) as blocks:
                async for block in blocks:
                    yield block
            changed = self.update_height(node, height)
            if changed:
                yield changed

    async def watch(self, access: LedgerAccess) -> AsyncGenerator[NodeHeight | LedgerBlock]:
        """Yield new blocks and height changes indefinitely."""
        sockets = {name_node(socket.endpoint): socket for socket in await access.nodes("ws")}
        watches = [_watch_node(access, node, sockets.get(name_node(node.endpoint))) for node in self._chain.nodes]
        async with aclosing(join_streams(watches)) as responses:
            async for node, height in responses:
                if height.height is not None and self._heights[node.endpoint.id].height is None:
                    await self._chain.identify(node)  # the node has just started
                    await self.compare_chain(node, height)
                changed = self.update_height(node, height)
                if changed:
                    yield changed
                async with aclosing(self.advance(node, height)) as blocks:
                    async for block in blocks:
                        yield block
                changed = self.update_height(node, height)
                if changed:
                    yield changed

    async def compare_chain(self, node: NodeAccess, height: NodeHeight) -> None:
        """Record whether a node's latest block differs from the same block on the reference node.

        A difference means that the node is on a fork, not just behind. The first node passed to this method becomes the
        reference.
        """
        self._forks.pop(node.endpoint.id, None)
        self._reference = self._reference or node
        if node is self._reference or not height.height:
            return
        request = [("eth_getBlockByNumber", [hex(height.height), False])]
        with suppress(ProbeError), _parsing(node):
            (own,) = await create_client(node).read_results(request)
            (other,) = await create_client(self._reference).read_results(request)
            if own and other and own["hash"] != other["hash"]:
                self._forks[node.endpoint.id] = (
                    f"its chain differs from {self._reference.endpoint.release}'s at block {height.height}; "
                    f"run `{CHECK.spell()}` before you restart a node"
                )

    async def advance(self, node: NodeAccess, height: NodeHeight) -> AsyncGenerator[LedgerBlock]:
        """Yield the next blocks up to a node's height. After an error, the next call resumes at the same block."""
        if height.height is None or node.endpoint.id in self._forks:
            return
        try:
            if self._next is None:
                self._next = await self._chain.find_start(node, height.height, self._query)
                self._problems.clear()
            async with aclosing(self._chain.read_blocks(node, self._next, height.height)) as blocks:
                async for block in blocks:
                    self._next = block.number + 1
                    self._problems.clear()
                    yield block
        except ProbeError as error:
            wanted = "blocks" if self._next is None else f"block {self._next}"
            self._problems[node.endpoint.id] = f"{wanted} cannot be read: {error.words}"

    def update_height(self, node: NodeAccess, height: NodeHeight) -> NodeHeight | None:
        """Return a node's height along with any error from reading its blocks, or None if neither has changed."""
        problem = self._forks.get(node.endpoint.id) or self._problems.get(node.endpoint.id, "")
        height = replace(height, problem=height.problem or problem)
        if height == self._heights[node.endpoint.id]:
            return None
        self._heights[node.endpoint.id] = height
        return height


async def read(
    network: Network, access: LedgerAccess, name: str, channel: str
) -> LedgerBlock | LedgerTransaction | None:
    """Return the block with this number or hash, the transaction with this hash, or None if there is neither.

    Raise LedgerUnreadable if the nodes cannot be queried.
    """
    chain = ChainReader(network, access, await access.nodes("json-rpc"))
    if not re.fullmatch(r"\d+|0x[0-9a-fA-F]{64}", name):
        return None
    if all(node.target is None for node in chain.nodes):
        return await _read_in_pod(network, access, chain.nodes, name)
    return await _read_at_nodes(chain, name)


async def _read_at_nodes(chain: ChainReader, name: str) -> LedgerBlock | LedgerTransaction | None:
    problems: list[str] = []
    responding_nodes: list[NodeAccess] = []
    async with aclosing(chain.query_nodes()) as responses:
        async for node, height in responses:
            if height.height is None:
                problems.append(f"{node.endpoint.release}: {height.problem}")
            else:
                responding_nodes.append(node)
    failures: list[str] = []
    for node in responding_nodes:
        try:
            entry = await chain.read_entry(node, name)
            if entry is not None:
                return entry
        except ProbeError as error:
            failures.append(f"{node.endpoint.release}: {error.words}")
    if failures or not responding_nodes:
        reasons = [*failures, *problems, "the network has no nodes in these clusters"]
        raise LedgerUnreadable(reasons[0], _CHECK_REMEDY.spell())
    return None


async def _read_in_pod(
    network: Network, access: LedgerAccess, nodes: Sequence[NodeAccess], name: str
) -> LedgerBlock | LedgerTransaction | None:
    heights: dict[tuple[str, str], NodeHeight] = {}
    async with aclosing(follow_in_pods(network, access, nodes, LedgerQuery(follow=False), name)) as entries:
        async for entry in entries:
            if isinstance(entry, LedgerBlock):
                return next((t for t in entry.transactions if t.id.lower() == name.lower()), entry)
            heights[entry.organization, entry.node] = entry
    responding = [height for height in heights.values() if height.height is not None]
    for height in responding or heights.values():
        if height.problem:
            raise LedgerUnreadable(f"{height.node}: {height.problem}", _CHECK_REMEDY.spell())
    return None


class ChainReader:
    """Reads the blocks of a chain and identifies their proposers."""

    def __init__(self, network: Network, access: LedgerAccess, nodes: Sequence[NodeAccess]) -> None:
        self._known = KnownContracts()
        self._look_up = partial(self._known.look_up, network, access)
        self.nodes = nodes
        self.is_quorum = network.platform.type == "quorum"
        self.proposers = Proposers(network)

    async def find_start(self, node: NodeAccess, newest: int, query: LedgerQuery) -> int:
        """Return the number of the first block that matches the query. Raise ProbeError if a request fails."""
        if query.since is None:
            return max(newest + 1 - query.blocks, 0)

        async def read_time(number: int) -> float:
            header = await create_client(node).call("eth_getBlockByNumber", hex(number), False)
            with _parsing(node):
                return float(parse_quantity(JsonView(header).get("timestamp") or "0x0"))

        first = await find_first_block(read_time, newest, query.since)
        return first if await read_time(first) >= query.since else newest + 1

    async def read_blocks(self, node: NodeAccess, first: int, last: int) -> AsyncGenerator[LedgerBlock]:
        """Yield blocks `first` to `last` from one node. Raise ProbeError if a request fails or a block is missing."""
        for start in range(first, last + 1, _BLOCKS_PER_REQUEST):
            numbers = [hex(number) for number in range(start, min(start + _BLOCKS_PER_REQUEST, last + 1))]
            blocks = await _request_blocks(node, "eth_getBlockByNumber", numbers)
            receipts = await _prefetch_receipts(node, blocks)
            for block in blocks:
                if block is None:
                    raise ProbeError("answer", "the node does not have it")
                yield await self.complete_block(node, JsonView(block), receipts)

    async def read_entry(self, node: NodeAccess, name: str) -> LedgerBlock | LedgerTransaction | None:
        """Return the block with this number or hash, or the transaction with this hash, if the node has it.

        Raise ProbeError if a request fails.
        """
        method, key = ("eth_getBlockByNumber", hex(int(name))) if name.isdigit() else ("eth_getBlockByHash", name)
        (block,) = await _request_blocks(node, method, [key])
        if block is not None:
            return await self.complete_block(node, JsonView(block))
        if name.isdigit():
            return None
        requests = [("eth_getTransactionByHash", [name]), ("eth_getTransactionReceipt", [name])]
        transaction, receipt = await create_client(node).read_results(requests, required=True)
        with _parsing(node):
            if not transaction or not transaction.get("blockNumber"):
                return None
            await self._look_up(list_contract_addresses([transaction], [receipt or {}]))
            return parse_transaction(transaction, receipt, quorum=self.is_quorum, known=self._known)

    async def complete_block(
        self, node: NodeAccess, block: JsonView, receipts: Mapping[str, Any] | None = None
    ) -> LedgerBlock:
        """Parse a block, adding its transactions' results and its proposer. Raise ProbeError if a request fails."""
        with _parsing(node):
            if receipts is None:
                receipts = await _request_receipts(node, _list_hashes(block))
            await self._look_up(list_contract_addresses(block["transactions"], receipts.values()))
            return self.proposers.build_block(block, receipts, self._known)

    def query_nodes(self) -> AsyncGenerator[tuple[NodeAccess, NodeHeight]]:
        """Query each node once for its height and signing address, and yield the heights as they arrive."""
        return join_streams([self._query_node(node) for node in self.nodes])

    async def _query_node(self, node: NodeAccess) -> AsyncGenerator[tuple[NodeAccess, NodeHeight]]:
        height = await _query_height(node)
        if height.height is not None:
            await self.identify(node)
        yield node, height

    async def identify(self, node: NodeAccess) -> None:
        """Record the address that a node signs blocks with, if the node reports its key."""
        with suppress(ProbeError):
            (identity,) = await create_client(node).read_results([(self.proposers.identity_method, [])])
            self.proposers.note_node(node.endpoint, identity)


@contextmanager
def _parsing(node: NodeAccess) -> Iterator[None]:
    """Convert errors from parsing a node's malformed response into ProbeError."""
    try:
        yield
    except _PARSE_ERRORS as error:
        message = f"{node.endpoint.release} responded in an unknown format ({type(error).__name__}: {error})"
        raise ProbeError("answer", message) from None


def _list_hashes(block: Mapping[str, Any]) -> list[str]:
    return [str(entry["hash"]) for entry in block["transactions"] if isinstance(entry, Mapping)]


async def _request_receipts(node: NodeAccess, hashes: Sequence[str]) -> dict[str, Any]:
    requests = [("eth_getTransactionReceipt", [name]) for name in hashes]
    results = await create_client(with_block_timeout(node)).read_results(requests)
    return {name: receipt for name, receipt in zip(hashes, results, strict=True) if receipt}


async def _prefetch_receipts(node: NodeAccess, blocks: Sequence[Any]) -> dict[str, Any] | None:
    """Fetch the receipts of several small blocks in one round trip. Return None if each block needs its own."""
    try:
        hashes = [name for block in blocks for name in _list_hashes(block)]
    except _PARSE_ERRORS:  # reported when that block is parsed
        return None
    return await _request_receipts(node, hashes) if len(hashes) <= BATCH_SIZE else None


async def _request_blocks(node: NodeAccess, method: str, keys: Sequence[str]) -> list[Any]:
    """Fetch the blocks with these numbers or hashes. Raise ProbeError if a request fails.

    A block that is too large is fetched with only its transaction hashes.
    """
    client = create_client(with_block_timeout(node))
    try:
        return await client.read_results([(method, [key, True]) for key in keys], required=True)
    except ResponseTooLongError:
        if len(keys) == 1:
            return [await client.call(method, keys[0], False)]
    return [block for key in keys for block in await _request_blocks(node, method, [key])]


async def _query_height(node: NodeAccess) -> NodeHeight:
    try:
        response = await create_client(node).call("eth_blockNumber")
        return _make_height(node, parse_quantity(response))
    except ProbeError as error:
        return _make_height(node, None, error.words)
    except ValueError:
        return _make_height(node, None, "the node did not report its latest block")


def _make_height(node: NodeAccess, height: int | None, problem: str = "") -> NodeHeight:
    endpoint = node.endpoint
    return NodeHeight(
        node=endpoint.release,
        organization=endpoint.organization,
        cluster=endpoint.cluster,
        height=height,
        problem=problem,
    )


async def _watch_node(
    access: LedgerAccess, node: NodeAccess, socket: NodeAccess | None
) -> AsyncGenerator[tuple[NodeAccess, NodeHeight]]:
    """Yield a node's height after each new block, or poll it every second while its WebSocket is unavailable."""
    while True:
        if socket is not None and socket.target is not None:
            try:
                async with aclosing(_receive_heads(socket.target, socket.trust)) as numbers:
                    async for number in numbers:
                        yield node, await _query_height(node) if number is None else _make_height(node, number)
            except ProbeError:
                pass
        for _ in range(_POLLS):
            yield node, await _query_height(node)
            await access.pause(_POLL_SECONDS)


async def _receive_heads(socket: Target, trust: Trust | None = None) -> AsyncGenerator[int | None]:
    """Yield None once the node has accepted the subscription, and then the number of each new block.

    Stop if the node does not support subscriptions. Raise ProbeError if the connection is lost.
    """
    subscribe_request = format_request("eth_subscribe", "newHeads")
    async with aclosing(receive_messages(socket, subscribe_request, trust)) as messages:
        async for message in messages:
            try:
                response = json.loads(message)
                if response.get("method") == "eth_subscription":
                    yield parse_quantity(response["params"]["result"]["number"])
                elif response.get("result"):
                    yield None
                else:
                    return
            except _PARSE_ERRORS:
                return
