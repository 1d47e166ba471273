"""Find out whose transactions a block has passed over in a Besu node's pool.

Besu lists the hash and the arrival time of each transaction in both kinds of pool. A pool without old transactions needs
no further request. Otherwise, a sample identifies the senders, and each sender's next transaction is looked up, because
all the others wait for it. [besu: TxPoolBesuTransactions.java, TxPoolBesuPendingTransactions.java]
"""

from __future__ import annotations

from collections.abc import Mapping, Sequence
from dataclasses import replace
from datetime import datetime
from typing import Any, NamedTuple

from bevel_tui.platforms.ethereum.activity.headers import parse_address
from bevel_tui.reachability.protocols.json_rpc import RpcCall, RpcConnection, parse_number
from bevel_tui.records.chain_activity import BlockSummary, ChainActivity, WaitingSender

COUNT_POOL: RpcCall = ("txpool_besuStatistics", [])
LIST_POOL: RpcCall = ("txpool_besuTransactions", [])
#: the list of a larger pool would take too long to download and parse
MAX_LISTED = 20_000
#: a transaction is overdue if it has waited this many seconds
_OVERDUE_SECONDS = 10.0
#: how many transactions each of the four parts of the sample has
_SAMPLE_PART = 6
#: a sender is advancing if its nonce has changed within this many blocks
_ADVANCING_BLOCKS = 2


class _PoolEntry(NamedTuple):
    since: float
    hash: str
    is_local: bool


def count_pool(statistics: object) -> int | None:
    """Return the number of transactions in the response to `COUNT_POOL`, or None if the node rejected it."""
    if not isinstance(statistics, dict):
        return None
    counts = (statistics.get("localCount"), statistics.get("remoteCount"))
    return sum(count for count in counts if isinstance(count, int))


async def add_waiting_senders(
    connection: RpcConnection, activity: ChainActivity, listing: list[Any], now: float
) -> ChainActivity:
    """Add the pool to `activity`, given the response to `LIST_POOL` and the time on the node's clock.

    Raise ProbeError if the node does not respond.
    """
    newest = activity.blocks[-1]
    entries = {entry.hash: entry for entry in filter(None, map(_parse_entry, listing))}
    overdue = sorted(entry for entry in entries.values() if entry.since <= max(newest.time, now) - _OVERDUE_SECONDS)
    calls = [("eth_getTransactionByHash", [entry.hash]) for entry in _choose_sample(overdue)]
    by_sender: dict[str, list[Mapping[str, Any]]] = {}
    for transaction in await connection.read_results(calls):
        if _is_pending(transaction, entries):
            by_sender.setdefault(parse_address(transaction["from"]), []).append(transaction)
    accounts = await _read_accounts(connection, list(by_sender), newest.number)
    firsts = await _find_first_transactions(connection, by_sender, accounts)
    senders = []
    for sender, account in accounts.items():
        first = firsts[sender]
        if _is_pending(first, entries) and _read_nonce(first) >= account.nonce:
            waiting = _describe_sender(first, entries[first["hash"]], account, newest)
            senders.append(replace(waiting, transactions=len(by_sender[sender])))
    return replace(activity, pool=tuple(senders), overdue=len(overdue))


def _parse_entry(entry: Any) -> _PoolEntry | None:
    try:
        since = datetime.fromisoformat(entry["addedToPoolAt"]).timestamp()
        return _PoolEntry(since, str(entry["hash"]), bool(entry.get("isReceivedFromLocalSource")))
    except (KeyError, TypeError, ValueError):
        return None


def _choose_sample(overdue: Sequence[_PoolEntry]) -> list[_PoolEntry]:
    """Choose from both ends, from the middle and from the node's own clients, so that a flood hides no other sender."""
    local = [entry for entry in overdue if entry.is_local]
    spread = overdue[:: len(overdue) // _SAMPLE_PART + 1]
    return list(dict.fromkeys([*overdue[:_SAMPLE_PART], *spread, *overdue[-_SAMPLE_PART:], *local[:_SAMPLE_PART]]))


def _is_pending(transaction: Any, entries: Mapping[str, _PoolEntry]) -> bool:
    if not isinstance(transaction, dict) or transaction.get("blockNumber") is not None:
        return False
    return str(transaction.get("hash")) in entries and bool(parse_address(transaction.get("from")))


def _read_nonce(transaction: Mapping[str, Any]) -> int:
    return parse_number(transaction.get("nonce")) or 0


class _SenderAccount(NamedTuple):
    nonce: int
    earlier_nonce: int | None
    balance: int | None


async def _read_accounts(connection: RpcConnection, senders: Sequence[str], height: int) -> dict[str, _SenderAccount]:
    calls: list[RpcCall] = []
    for sender in senders:
        calls.append(("eth_getTransactionCount", [sender, "latest"]))
        calls.append(("eth_getTransactionCount", [sender, hex(max(height - _ADVANCING_BLOCKS, 0))]))
        calls.append(("eth_getBalance", [sender, "latest"]))
    numbers = [parse_number(result) for result in await connection.read_results(calls)]
    accounts = {}
    for index, sender in enumerate(senders):
        nonce, earlier_nonce, balance = numbers[3 * index : 3 * index + 3]
        if nonce is not None:
            accounts[sender] = _SenderAccount(nonce, earlier_nonce, balance)
    return accounts


async def _find_first_transactions(
    connection: RpcConnection,
    sampled: Mapping[str, Sequence[Mapping[str, Any]]],
    accounts: Mapping[str, _SenderAccount],
) -> dict[str, Any]:
    """Return each sender's transaction with its next nonce, or the lowest in the sample if the pool has none."""
    firsts: dict[str, Any] = {sender: min(sampled[sender], key=_read_nonce) for sender in accounts}
    senders = [sender for sender, account in accounts.items() if _read_nonce(firsts[sender]) > account.nonce]
    filters = [{"from": {"eq": sender}, "nonce": {"eq": hex(accounts[sender].nonce)}} for sender in senders]
    matches = await connection.read_results([("txpool_besuPendingTransactions", [1, one]) for one in filters])
    for sender, match in zip(senders, matches, strict=True):
        if isinstance(match, list) and match:
            firsts[sender] = match[0]
    return firsts


def _describe_sender(
    first: Mapping[str, Any], entry: _PoolEntry, account: _SenderAccount, newest: BlockSummary
) -> WaitingSender:
    gas = parse_number(first.get("gas")) or 0
    highest_price = parse_number(first.get("maxFeePerGas")) or parse_number(first.get("gasPrice")) or 0
    tip = parse_number(first.get("maxPriorityFeePerGas"))
    price = highest_price if tip is None else min(highest_price, (newest.base_fee or 0) + tip)
    cost = gas * highest_price + (parse_number(first.get("value")) or 0)
    return WaitingSender(
        parse_address(first["from"]),
        1,
        _read_nonce(first),
        gas,
        price,
        next_nonce=account.nonce,
        since=entry.since,
        is_local=entry.is_local,
        is_funded=account.balance is None or account.balance >= cost,
        is_advancing=account.earlier_nonce is not None and account.earlier_nonce < account.nonce,
    )
