"""Read the proposer, the validators and the vote from a block's header, and count the votes (no I/O).

The consensus APIs can also cast votes, so nodes do not offer them to clients. The headers have the same facts. A header
lists the validators from before its own vote. [besu: QbftExtraDataCodec.java, IbftExtraDataCodec.java, VoteTally.java]
"""

from __future__ import annotations

import re
from collections.abc import Mapping, Sequence
from dataclasses import replace
from itertools import pairwise
from typing import Any

from bevel_tui.platforms.common.quorums import count_majority
from bevel_tui.reachability.protocols.json_rpc import parse_number
from bevel_tui.records.chain_activity import BlockSummary, ValidatorChange, ValidatorVote

_ADDRESS = re.compile(r"0x[0-9a-f]{40}")
_VANITY_BYTES = 32
_ADD = b"\xff"


def parse_address(text: object) -> str:
    """Return an address in lower case, or an empty string if `text` is not an address."""
    address = str(text).lower()
    return address if _ADDRESS.fullmatch(address) else ""


def summarize_block(header: object, consensus: str) -> BlockSummary | None:
    """Return the summary of a block in its JSON-RPC form, or None if it is not a block."""
    if not isinstance(header, Mapping):
        return None
    number = parse_number(header.get("number"))
    timestamp = parse_number(header.get("timestamp"))
    if number is None or timestamp is None:
        return None
    block = BlockSummary(
        number,
        float(timestamp),
        gas_used=parse_number(header.get("gasUsed")) or 0,
        gas_limit=parse_number(header.get("gasLimit")) or 0,
        transactions=len(list_transactions(header)),
        base_fee=parse_number(header.get("baseFeePerGas")),
    )
    try:
        return _add_consensus(block, header, consensus)
    except (ValueError, IndexError):
        return block


def list_transactions(header: Mapping[str, Any]) -> list[Any]:
    """Return the hashes of a block's transactions."""
    hashes = header.get("transactions")
    return hashes if isinstance(hashes, list) else []


def _add_consensus(block: BlockSummary, header: Mapping[str, Any], consensus: str) -> BlockSummary:
    """With Clique and GoQuorum's IBFT, only a signature identifies the proposer, and recovering it takes too long."""
    extra = bytes.fromhex(str(header.get("extraData")).removeprefix("0x"))
    if consensus == "ibft":
        return replace(block, validators=_parse_validators(_split_list(extra[_VANITY_BYTES:])[0]))
    if consensus not in {"qbft", "ibft2"}:
        return block
    _, validators, vote, round_number, *_ = _split_list(extra)
    proposer = parse_address(header.get("miner")) if block.number else ""
    block = replace(block, proposer=proposer, validators=_parse_validators(validators))
    block = replace(block, round=int.from_bytes(_read_payload(round_number)[-4:]))
    if not _read_payload(vote):
        return block
    subject, kind = map(_read_payload, _split_list(vote))
    return replace(block, vote=ValidatorVote(proposer, f"0x{subject[:20].hex()}", kind == _ADD))


def _parse_validators(item: bytes) -> tuple[str, ...]:
    addresses = [_read_payload(part) for part in _split_list(item)]
    if any(len(address) != 20 for address in addresses):
        raise ValueError("the header lists something other than addresses")
    return tuple(sorted(f"0x{address.hex()}" for address in addresses))


def _measure_item(data: bytes) -> tuple[int, int]:
    """Return where the payload of the first RLP item starts and ends.

    Importing the `rlp` package takes longer than everything else that `status` does with the blocks.
    """
    prefix = data[0]
    if prefix < 0x80:
        return 0, 1
    length = prefix - (0xC0 if prefix >= 0xC0 else 0x80)
    start = 1
    if length > 55:
        start += length - 55
        length = int.from_bytes(data[1:start])
    if start + length > len(data):
        raise ValueError("the item is truncated")
    return start, start + length


def _read_payload(item: bytes) -> bytes:
    start, end = _measure_item(item)
    return item[start:end]


def _split_list(item: bytes) -> list[bytes]:
    if item[0] < 0xC0:
        raise ValueError("the item is not a list")
    rest = _read_payload(item)
    parts = []
    while rest:
        _, end = _measure_item(rest)
        parts.append(rest[:end])
        rest = rest[end:]
    return parts


def list_votes(blocks: Sequence[BlockSummary]) -> list[ValidatorVote]:
    """Return each validator's latest vote on each address, unless the last of the `blocks` shows its result."""
    votes: dict[tuple[str, str], ValidatorVote] = {}
    for block in blocks:
        # a decision discards all votes on its subject
        votes = {key: vote for key, vote in votes.items() if vote.is_addition != (vote.subject in block.validators)}
        if block.vote is not None:
            votes[block.vote.voter, block.vote.subject] = block.vote
    validators = blocks[-1].validators
    undecided = [vote for vote in votes.values() if vote.is_addition != (vote.subject in validators)]
    return [vote for vote in undecided if vote.voter in validators]


def predict_validators(blocks: Sequence[BlockSummary]) -> tuple[str, ...]:
    """Return the validators of the block that follows `blocks`.

    This matters most if the newest block's vote has cost the chain its quorum, because no later header will show it.
    """
    newest = blocks[-1]
    if newest.vote is None:
        return newest.validators
    supporters = [vote for vote in list_votes(blocks) if vote.subject == newest.vote.subject]
    if len(supporters) < count_majority(len(newest.validators)):
        return newest.validators
    return tuple(sorted({*newest.validators} ^ {newest.vote.subject}))


def list_changes(blocks: Sequence[BlockSummary]) -> list[ValidatorChange]:
    """Return the changes of the validator set that consecutive `blocks` decided, oldest first."""
    following = replace(blocks[-1], number=blocks[-1].number + 1, validators=predict_validators(blocks))
    changes = []
    for index, (deciding, first) in enumerate(pairwise([*blocks, following])):
        subjects = {*deciding.validators} ^ {*first.validators}
        if subjects and deciding.validators and first.validators:
            votes = tuple(vote for vote in list_votes(blocks[: index + 1]) if vote.subject in subjects)
            changes.append(ValidatorChange(first.number, deciding.time, deciding.validators, first.validators, votes))
    return changes
