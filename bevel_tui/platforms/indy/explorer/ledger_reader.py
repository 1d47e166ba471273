"""Read the domain, pool and config ledgers of an Indy pool."""

from __future__ import annotations

import json
from collections.abc import AsyncGenerator, Sequence
from contextlib import aclosing

from bevel_tui.platforms.common.access.ledger_access import LedgerAccess, NodeAccess, PodUnavailable
from bevel_tui.platforms.indy.explorer.ledger_transactions import read_entry
from bevel_tui.platforms.indy.names import CLIENTS, LEDGERS
from bevel_tui.platforms.indy.pool_queries import Pool, query_node, read_size
from bevel_tui.reachability.joined_streams import join_streams
from bevel_tui.reachability.protocols.streams import ProbeError
from bevel_tui.records.ledger import LedgerBlock, LedgerQuery, LedgerTransaction, NodeHeight
from bevel_tui.records.network import Network

#: seconds between polls for the next transaction, and between polls for the size of a node's ledger
_POLL_SECONDS = 1.0
_SIZE_POLL_SECONDS = 5
#: how many of each ledger's latest transactions to search for an ID
_SEARCH_DEPTH = 100


async def follow(
    network: Network, access: LedgerAccess, query: LedgerQuery
) -> AsyncGenerator[NodeHeight | LedgerBlock]:
    """Yield node heights and transactions, with each transaction as its own block and each ledger as a channel.

    See `LedgerReader.follow`.
    """
    ledgers = [name for name in LEDGERS if query.channel in {"", name}]
    if not ledgers:
        raise PodUnavailable(f"Indy has no ledger named {query.channel}; its ledgers are {', '.join(LEDGERS)}")
    nodes = await access.nodes(CLIENTS)
    pool = Pool(access, list(nodes), _find_stewards(nodes))
    streams: list[AsyncGenerator[NodeHeight | LedgerBlock]] = [_follow_node(pool, n, ledgers, query) for n in nodes]
    streams += [_follow_ledger(pool, ledger, query) for ledger in ledgers]
    async with aclosing(join_streams(streams)) as items:
        async for item in items:
            yield item


async def _follow_node(
    pool: Pool, node: NodeAccess, ledgers: Sequence[str], query: LedgerQuery
) -> AsyncGenerator[NodeHeight | LedgerBlock]:
    """Yield the size of each of a node's ledgers whenever it changes."""
    reported: dict[str, NodeHeight] = {}
    while True:
        seen_entries = pool.entries
        problem = ""
        for ledger in ledgers:
            size = None
            if not problem:  # query an unresponsive node only once per round
                try:
                    size = read_size(await query_node(node, ledger, 1))
                except ProbeError as error:
                    problem = error.words
            height = NodeHeight(
                node=node.endpoint.release,
                organization=node.endpoint.organization,
                cluster=node.endpoint.cluster,
                channel=ledger,
                height=size,
                problem=problem,
            )
            if reported.get(ledger) != height:
                reported[ledger] = height
                yield height
        if not query.follow:
            return
        for _ in range(_SIZE_POLL_SECONDS):
            await pool.access.pause(1.0)
            if pool.entries != seen_entries:
                break


async def _follow_ledger(pool: Pool, ledger: str, query: LedgerQuery) -> AsyncGenerator[NodeHeight | LedgerBlock]:
    newest = read_size(await pool.get_transaction(ledger, 1))
    number = max(1, newest - query.blocks + 1)
    if query.since is not None:
        number = await _find_first(pool, ledger, newest, query.since)
    while query.follow or number <= newest:
        try:
            entry = read_entry(ledger, await pool.get_transaction(ledger, number), pool.organizations)
        except PodUnavailable:  # the reason is reported with the nodes' heights
            entry = None
        if entry is None and not query.follow:
            return
        if entry is None:
            await pool.access.pause(_POLL_SECONDS)
            continue
        pool.entries += 1
        yield entry
        number += 1


async def _find_first(pool: Pool, ledger: str, newest: int, since: float) -> int:
    """Return the number of the first transaction at or after `since`. Genesis transactions have no timestamp."""
    earlier = 0
    later = newest + 1
    while later - earlier > 1:
        middle = (earlier + later) // 2
        entry = read_entry(ledger, await pool.get_transaction(ledger, middle), {})
        if entry is not None and (entry.time or 0) >= since:
            later = middle
        else:
            earlier = middle
    return later


async def read(
    network: Network, access: LedgerAccess, name: str, channel: str
) -> LedgerBlock | LedgerTransaction | None:
    """Return the transaction with this number or ID. See `LedgerReader.read`.

    A number refers to the domain ledger unless `channel` is given. IDs are only looked up among the latest
    transactions.
    """
    nodes = await access.nodes(CLIENTS)
    pool = Pool(access, list(nodes), _find_stewards(nodes))
    ledgers = [ledger for ledger in LEDGERS if channel in {"", ledger}]
    if name.isdecimal():
        if not ledgers:
            return None
        return read_entry(ledgers[0], await pool.get_transaction(ledgers[0], int(name)), pool.organizations)
    for ledger in ledgers:
        newest = read_size(await pool.get_transaction(ledger, 1))
        for number in range(newest, max(0, newest - _SEARCH_DEPTH), -1):
            entry = read_entry(ledger, await pool.get_transaction(ledger, number), pool.organizations)
            if entry is not None and entry.transactions[0].id == name:
                return entry.transactions[0]
    return None


def _find_stewards(nodes: Sequence[NodeAccess]) -> dict[str, str]:
    """Map the DID of each steward in the pool genesis to its organization."""
    owners = {node.endpoint.release: node.endpoint.organization for node in nodes}
    stewards = {}
    for line in "\n".join({node.trust.pem for node in nodes if node.trust is not None}).splitlines():
        try:
            transaction = json.loads(line)["txn"]
            stewards[str(transaction["metadata"]["from"])] = owners[transaction["data"]["data"]["alias"]]
        except (ValueError, KeyError, TypeError):
            continue
    return stewards
