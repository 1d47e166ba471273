"""Read a node's newest blocks, and search the earlier ones for the last change of the validator set."""

from __future__ import annotations

from collections.abc import Iterable, Sequence
from dataclasses import replace

from bevel_tui.platforms.ethereum.activity.headers import (
    list_changes,
    list_transactions,
    list_votes,
    parse_address,
    predict_validators,
    summarize_block,
)
from bevel_tui.reachability.protocols.json_rpc import RpcCall, RpcConnection, parse_number
from bevel_tui.records.chain_activity import BlockSummary, ChainActivity, SenderShare, ValidatorChange

#: the maximum size of a response in bytes
MAX_RESPONSE = 8 << 20
#: the newest blocks should include this many turns of each validator
_TURNS = 3
_MIN_BLOCKS = 8
_MAX_BLOCKS = 64
#: the sizes of a header, and of each transaction hash in it
_HEADER_BYTES = 4000
_HASH_BYTES = 70
#: how many blocks back a change of the validators is still found
_SEARCH_DEPTH = 4096
#: into how many parts each step of the search divides its range
_SEARCH_PARTS = 8
#: the senders of this many blocks are sampled, with this many transactions from each
_SAMPLED_BLOCKS = 5
_SAMPLED_TRANSACTIONS = 8


def request_block(number: int) -> RpcCall:
    """Return the call for a block with only the hashes of its transactions."""
    return "eth_getBlockByNumber", [hex(number), False]


class BlockReader:
    """Reads blocks from one node. Its methods raise ProbeError if the node does not respond."""

    def __init__(self, connection: RpcConnection, consensus: str) -> None:
        self._connection = connection
        self._consensus = consensus
        self._hashes: dict[int, list[str]] = {}

    def summarize(self, header: object) -> BlockSummary | None:
        """Return the summary of a block that the node has sent."""
        block = summarize_block(header, self._consensus)
        if block is not None and isinstance(header, dict):
            self._hashes[block.number] = list_transactions(header)
        return block

    async def add_history(self, activity: ChainActivity) -> ChainActivity:
        """Add the blocks before the newest one, and what they show about the validators."""
        blocks = await self._read_preceding(activity.blocks[-1])
        activity = replace(activity, blocks=tuple(blocks))
        if not blocks[-1].validators:
            return activity
        validators = predict_validators(blocks)
        open_votes = tuple(vote for vote in list_votes(blocks) if vote.is_addition != (vote.subject in validators))
        return replace(activity, validators=validators, changes=tuple(list_changes(blocks)), open_votes=open_votes)

    async def find_earlier_changes(self, oldest: BlockSummary) -> list[ValidatorChange]:
        """Return the last changes of the validator set before block `oldest`, if they are recent."""
        (changed,) = await self._read_blocks([max(oldest.number - _SEARCH_DEPTH, 0)]) or [oldest]
        unchanged = oldest
        if not oldest.validators or changed.validators == oldest.validators:
            return []
        while unchanged.number - changed.number > 1:
            step = -((changed.number - unchanged.number) // _SEARCH_PARTS)
            blocks = await self._read_blocks(range(unchanged.number - step, changed.number, -step))
            if not blocks:
                return []
            for block in blocks:
                if block.validators != oldest.validators:
                    changed = block
                    break
                unchanged = block
        return [
            change for change in list_changes(await self._read_preceding(unchanged)) if change.number <= oldest.number
        ]

    async def add_senders(self, activity: ChainActivity) -> ChainActivity:
        """Add the senders of the newest blocks. Whole blocks can be of any size, so only a sample is read."""
        blocks = list(activity.blocks)
        samples = {}
        for block in blocks[-_SAMPLED_BLOCKS:]:
            hashes = self._hashes.get(block.number, [])
            samples[block.number] = hashes[:: len(hashes) // _SAMPLED_TRANSACTIONS + 1]
        names = [str(name) for sample in samples.values() for name in sample]
        results = await self._connection.read_results([("eth_getTransactionByHash", [name]) for name in names])
        transactions = dict(zip(names, results, strict=True))
        for index, block in enumerate(blocks):
            if block.number in samples:
                senders = _count_senders(transactions[str(name)] for name in samples[block.number])
                blocks[index] = replace(block, senders=senders)
        return replace(activity, blocks=tuple(blocks))

    async def _read_preceding(self, newest: BlockSummary) -> list[BlockSummary]:
        """Return consecutive blocks that end with `newest`."""
        wanted = min(max(_TURNS * len(newest.validators), _MIN_BLOCKS), _MAX_BLOCKS)
        affordable = MAX_RESPONSE // 2 // (_HEADER_BYTES + _HASH_BYTES * newest.transactions)
        first = max(newest.number - min(wanted, affordable), 0)
        blocks = [newest]
        for block in await self._read_blocks(range(newest.number - 1, first - 1, -1)):
            if block.number != blocks[0].number - 1:
                break
            blocks.insert(0, block)
        return blocks

    async def _read_blocks(self, numbers: Sequence[int]) -> list[BlockSummary]:
        headers = await self._connection.read_results([request_block(number) for number in numbers])
        blocks = zip(numbers, map(self.summarize, headers), strict=True)
        return [block for number, block in blocks if block is not None and block.number == number]


def _count_senders(transactions: Iterable[object]) -> tuple[SenderShare, ...]:
    shares: dict[str, SenderShare] = {}
    for transaction in transactions:
        if isinstance(transaction, dict) and (sender := parse_address(transaction.get("from"))):
            share = shares.get(sender, SenderShare(sender, 0, 0))
            gas = parse_number(transaction.get("gas")) or 0
            shares[sender] = SenderShare(sender, share.transactions + 1, share.gas + gas)
    return tuple(shares.values())
