"""Serialize a node's ledger metrics into the `facts` of a ``protocol`` check result, and parse them back.

Facts are strings that appear in public events and stored snapshots. Only this module encodes and decodes them.
"""

from __future__ import annotations

from collections.abc import Mapping, Sequence
from dataclasses import replace

from bevel_tui.records.snapshot import LedgerMetrics

#: a blank node identity, for callers that already know which node a reading belongs to
UNNAMED = LedgerMetrics("", "", "")
#: how many hex digits of a block's hash are kept. The hash of a block that is not final yet is left empty
HASH_DIGITS = 16
#: facts with the start of a node's public key, and the same for its peers (in the result of ``ledger-peers``)
NODE = "node"
PEERS = "peers"
#: facts with two readings of a peer's "channel:length", and the time of each reading on this machine's clock
_FIRST = "first-heights"
_LAST = "last-heights"
_FIRST_AT = "first-read-at"
_LAST_AT = "last-read-at"
#: facts with a peer's count of other known peers as "channel:number", and an orderer's "channel:leader/active/all"
_KNOWN_PEERS = "known-peers"
_CONSENTERS = "consenters"
#: Facts for a chain without channels: recent blocks as "number:hash", the age of the latest block, and the longest
#: interval between two blocks, both in seconds.
_RECENT = "blocks"
_AGE = "newest-age"
_INTERVAL = "longest-interval"
#: the fact that is set if the latest block does not list the node's key among its validators
_UNLISTED = "unlisted"


def build_channel_metrics(
    node: LedgerMetrics, channel: str, length: int | None, peers: int | None, raft: Sequence[int]
) -> LedgerMetrics:
    """Return a node's metrics for one channel.

    `length` is the number of blocks, including the genesis block. For a Raft voter, `raft` holds three numbers: 1 if
    the node is the leader (otherwise 0), the number of active voters, and the total number of voters.
    """
    figures = replace(node, channel=channel, height=None if length is None else length - 1, peers=peers)
    if len(raft) != 3:
        return figures
    leads, active, size = raft
    others = max(active - 1, 0) if size > 1 else None
    figures = replace(figures, has_leader=bool(leads or active), peers=others)
    return replace(figures, is_leader=bool(leads), active_voters=active, voters=size)


def write_channel_facts(first: Sequence[LedgerMetrics], last: Sequence[LedgerMetrics]) -> dict[str, str]:
    """Encode two successive samples of a node's metrics as facts. Block heights are omitted for Raft voters."""
    voting = [one for one in last if one.voters is not None]
    if voting:
        return {_CONSENTERS: " ".join(f"{f.channel}:{f.is_leader:d}/{f.active_voters}/{f.voters}" for f in voting)}
    if not (first and last):
        return {}
    facts = {_FIRST: _write_lengths(first), _FIRST_AT: f"{first[0].asked:.1f}"}
    facts |= {_LAST: _write_lengths(last), _LAST_AT: f"{last[0].asked:.1f}"}
    known_peers = " ".join(f"{one.channel}:{one.peers}" for one in last if one.peers is not None)
    if known_peers:
        facts[_KNOWN_PEERS] = known_peers
    return facts


def _write_lengths(reading: Sequence[LedgerMetrics]) -> str:
    return " ".join(f"{figures.channel}:{figures.height + 1}" for figures in reading if figures.height is not None)


def write_chain_facts(reading: LedgerMetrics) -> dict[str, str]:
    """Encode the recent blocks of a node as facts, for a chain without channels."""
    hashes = " ".join(f"{number}:{block}" for number, block in sorted(reading.hashes.items(), reverse=True))
    facts = {_RECENT: hashes, _AGE: f"{reading.block_age:.0f}", _INTERVAL: f"{reading.longest_interval:.0f}"}
    return facts | {_UNLISTED: "yes"} if reading.is_unlisted else facts


def read_facts(facts: Mapping[str, str], node: LedgerMetrics = UNNAMED) -> list[LedgerMetrics]:
    """Decode the metrics in a check result's facts, and return them as copies of `node`.

    Return one copy per channel, a single copy for a chain without channels, or an empty list if the facts contain no
    metrics.
    """
    if facts.keys().isdisjoint({"block", "peer-count", "genesis"}):
        return _read_channels(facts, node)
    hashes = {int(number): block for number, block in (entry.split(":") for entry in facts.get(_RECENT, "").split())}
    reading = replace(
        node,
        height=max(hashes, default=int(facts["block"]) if "block" in facts else node.height),
        peers=int(facts["peer-count"]) if "peer-count" in facts else node.peers,
        genesis=facts.get("genesis"),
        hashes=hashes,
        block_age=float(facts[_AGE]) if _AGE in facts else None,
        longest_interval=float(facts.get(_INTERVAL, 0.0)),
        is_unlisted=_UNLISTED in facts,
    )
    return [reading]


def _read_channels(facts: Mapping[str, str], node: LedgerMetrics) -> list[LedgerMetrics]:
    first, last, peers, consenters = (_split_fact(facts, name) for name in (_FIRST, _LAST, _KNOWN_PEERS, _CONSENTERS))
    node = replace(node, asked=float(facts.get(_LAST_AT, node.asked)))
    all_figures = [build_channel_metrics(node, channel, None, None, raft) for channel, raft in consenters.items()]
    for channel, (length,) in last.items():
        figures = build_channel_metrics(node, channel, length, peers[channel][0] if channel in peers else None, ())
        is_unchanged = first.get(channel) == [length]
        all_figures.append(replace(figures, since=node.asked - float(facts[_FIRST_AT])) if is_unchanged else figures)
    return all_figures


def _split_fact(facts: Mapping[str, str], name: str) -> dict[str, list[int]]:
    entries = (entry.rpartition(":") for entry in facts.get(name, "").split())
    return {channel: [int(number) for number in numbers.split("/")] for channel, _, numbers in entries}
