"""Compare the channels of a Fabric network: block heights of peers, Raft leader, and active consenters. Pure.

The data are metrics of the operations services, which need no client certificate. They do not contain the hash of the
newest block: only clients with a certificate can read it. The judges of lag and of voters are those of the Ledger line, so this
module only words their results.
"""

from __future__ import annotations

from collections.abc import Iterable, Iterator, Sequence
from typing import NamedTuple

from bevel_tui.platforms.common.block_lag import find_lag
from bevel_tui.reachability.channel_facts import read_facts
from bevel_tui.reachability.ledger_agreement import list_node_answers
from bevel_tui.reachability.ledger_voters import count_voters, find_voter_problem
from bevel_tui.records.checks import CheckResult
from bevel_tui.records.snapshot import LedgerFigures

CHANNELS = "ledger-channels"
_CONSENTERS = (
    "Check which orderers are running. Then check their logs to see whether they can reach each other at the addresses in "
    "the channel's configuration."
)
#: problems with which a channel still works
_WARNINGS = frozenset({"ledger-behind", "ledger-missing-peers", "ledger-stopped-consenter"})


class _ChannelNodes(NamedTuple):
    """The readings of a channel's nodes. Their field `node` is the target of the check."""

    name: str
    peers: list[LedgerFigures]
    orderers: list[LedgerFigures]


def _read_channels(results: Iterable[CheckResult]) -> list[_ChannelNodes]:
    by_name: dict[str, _ChannelNodes] = {}
    for result in list_node_answers(results):
        # the peers of one organization share the rest of their host
        node = LedgerFigures(result.cluster, result.target.partition(".")[2], result.target)
        for figures in read_facts(result.facts, node):
            channel = by_name.setdefault(figures.channel, _ChannelNodes(figures.channel, [], []))
            (channel.peers if figures.voters is None else channel.orderers).append(figures)
    return [by_name[name] for name in sorted(by_name)]


def compare(results: Iterable[CheckResult], cluster: str) -> list[CheckResult]:
    """Problems of channels at the components of a cluster, or else one result for all of them.

    Empty if no component of the cluster reports channels.
    """
    problems: list[CheckResult | None] = []
    evidence = []
    for channel in _read_channels(results):
        for peer in channel.peers:
            problems.append(_report_missing_blocks(peer, channel) or _report_missing_peers(peer, channel))
        problems.append(_report_consenters(channel))
        if any(node.cluster == cluster for node in (*channel.peers, *channel.orderers)):
            evidence.append(_describe_channel(channel))
    own_problems = [problem for problem in problems if problem is not None and problem.cluster == cluster]
    if own_problems or not evidence:
        return own_problems
    summary = "every channel has a leader, and all its peers have the same blocks"
    return [_channel_result(cluster, f"the channels of {cluster}", summary, tuple(evidence))]


def is_synchronized(results: Sequence[CheckResult]) -> bool:
    """Whether every channel has all its consenters, and the same height at all its peers."""
    return not any(
        len({peer.height for peer in channel.peers}) > 1 or find_voter_problem(channel.orderers)
        for channel in _read_channels(results)
    )


def _count_blocks(figures: LedgerFigures) -> int:
    return (figures.height or 0) + 1


def _report_missing_blocks(peer: LedgerFigures, channel: _ChannelNodes) -> CheckResult | None:
    lag = find_lag(peer, channel.peers)
    if lag is None:
        return None
    front, front_blocks = lag.front.node, _count_blocks(lag.front)
    return _channel_result(
        peer.cluster,
        peer.node,
        f"it is behind in channel {channel.name}: it has {_count_blocks(peer)} blocks, but {front} has {front_blocks}",
        (f"{front}: {front_blocks} blocks",),
        "ledger-behind",
        "Check the peer's log to see whether it can reach the orderers and the other peers in its organization. A peer that has just "
        "joined catches up automatically.",
    )


def _report_missing_peers(peer: LedgerFigures, channel: _ChannelNodes) -> CheckResult | None:
    """Only its own organization counts: the peers of others are found through anchor peers, which takes longer."""
    siblings = [other for other in channel.peers if other.organization == peer.organization and other.peers is not None]
    if peer.peers is None or peer.peers >= len(siblings) - 1:
        return None
    return _channel_result(
        peer.cluster,
        peer.node,
        f"it is not connected to all peers of its organization in channel {channel.name}, so it can miss private data",
        tuple(f"{other.node} knows {_count_peers(other.peers or 0)}" for other in siblings),
        "ledger-missing-peers",
        "Peers that have just started find each other within a minute. If the peer's log says that a certificate "
        "contains no IP SANs, the peers announce their pods' addresses. This command corrects that: bevel-tui close --preset FILE",
    )


def _report_consenters(channel: _ChannelNodes) -> CheckResult | None:
    """The result belongs to the first orderer, so that only one cluster reports it."""
    orderers = channel.orderers
    code = find_voter_problem(orderers)
    if code is None:
        return None
    active, size = count_voters(orderers)
    stopped = f"{size - (active or len(orderers))} of {size} orderers are not participating"
    state = {
        "ledger-no-quorum": f"is not accepting transactions: {stopped}, and more than half must be active",
        "ledger-no-leader": "is not accepting transactions: its orderers have no leader",
        "ledger-stopped-consenter": f"is working, but {stopped}",
    }[code]
    evidence = tuple(
        f"{one.node}: leader {'yes' if one.is_leader else 'no'}, {one.active_voters} of {one.voters} active"
        for one in orderers
    )
    summary = f"channel {channel.name} {state}"
    return _channel_result(orderers[0].cluster, orderers[0].node, summary, evidence, code, _CONSENTERS)


def _describe_channel(channel: _ChannelNodes) -> str:
    text = f"{channel.name}: no blocks"
    if lengths := sorted(map(_count_blocks, channel.peers)):
        span = " to ".join(map(str, dict.fromkeys((lengths[0], lengths[-1]))))
        text = f"{channel.name}: {span} blocks at {_count_peers(len(lengths))}"
    if channel.orderers:
        active, size = count_voters(channel.orderers)
        text += f", {active} of {size} orderers active"
    return text


def _channel_result(
    cluster: str,
    target: str,
    summary: str,
    evidence: tuple[str, ...],
    code: str | None = None,
    remedy: str | None = None,
) -> CheckResult:
    return CheckResult(
        id=CHANNELS,
        cluster=cluster,
        target=target,
        status="ok" if code is None else "warning" if code in _WARNINGS else "failed",
        summary=summary,
        code=code,
        evidence=evidence,
        remedy=remedy,
    )


def describe_channels(results: Iterable[CheckResult]) -> Iterator[str]:
    """The state of each channel at the peers that report it, for the line about the ledger. Empty if none does."""
    if channels := [channel for channel in _read_channels(results) if channel.peers]:
        yield "; ".join(f"channel {_describe_channel(channel)}" for channel in channels)


def _count_peers(count: int) -> str:
    return "1 peer" if count == 1 else f"{count} peers"
