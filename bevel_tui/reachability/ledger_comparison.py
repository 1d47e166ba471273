"""Turn the evaluation from `channel_health` into results for the ``ledger-channels`` and ``ledger-blocks`` checks.

This module only formats results and makes no decisions. The nodes' metrics are taken from the results of the
``protocol`` check, so `LedgerMetrics.node` holds that check's target here.
"""

from __future__ import annotations

from collections.abc import Iterable, Iterator, Sequence

from bevel_tui.reachability.channel_health import ChannelHealth, evaluate_channels, select_majority_ledger
from bevel_tui.reachability.ledger_agreement import count_compared, list_protocol_results
from bevel_tui.reachability.ledger_facts import read_facts
from bevel_tui.reachability.ledger_probes import TRANSACTION
from bevel_tui.records.checks import CheckResult
from bevel_tui.records.commands import ANY_PRESET, BACK_UP_VOLUMES, bevel_tui_command
from bevel_tui.records.remedy import Remedy, advise
from bevel_tui.records.snapshot import LedgerMetrics

_CHANNELS = "ledger-channels"
_BLOCKS = "ledger-blocks"
#: problems that do not stop the ledger from working
_WARNINGS = frozenset({"ledger-behind", "ledger-missing-peers", "ledger-stopped-consenter"})
_PEER_BEHIND = (
    "Check the peer's log to see whether it can reach the orderers and the other peers in its organization. A peer that has just "
    "joined catches up automatically."
)
_NODE_BEHIND = (
    "Check whether the node has peers (ledger-peers, ledger-mesh), and whether its log reports blocks that it cannot import. "
    "A node that has just started catches up automatically."
)
_FORK = advise(
    "This node may have the only copy of its blocks, so back up its volume before you restart or reconnect it (",
    BACK_UP_VOLUMES,
    "). To find the first block that differs and the steps to repair the fork, run: ",
    bevel_tui_command(ANY_PRESET, "diagnose"),
)
_MISSING_PEERS = advise(
    "Peers that have just started find each other within a minute. If the peer's log reports that a certificate "
    "contains no IP SANs, the peers are advertising their pod IPs. To fix this, run: ",
    bevel_tui_command(ANY_PRESET, "close"),
)
_CONSENTERS = (
    "Check which orderers are running. Then check their logs to see whether they can reach each other at the addresses in "
    "the channel's configuration."
)


def _list_readings(results: Iterable[CheckResult]) -> list[LedgerMetrics]:
    readings = []
    for answer in list_protocol_results(results):
        # Peers of the same organization share everything after the first label of their hostname.
        readings += read_facts(
            answer.facts, LedgerMetrics(answer.cluster, answer.target.partition(".")[2], answer.target)
        )
    return readings


def _evaluate_channels(results: Iterable[CheckResult]) -> list[ChannelHealth]:
    """Evaluate each channel, ignoring nodes with a different genesis block, which ``ledger-agrees`` reports."""
    readings = [reading for reading in _list_readings(results) if reading.channel or reading.hashes]
    return list(evaluate_channels(select_majority_ledger(readings)).values())


def compare_nodes(results: Iterable[CheckResult], cluster: str) -> list[CheckResult]:
    """Return the problems of a cluster's nodes, or one passing result if there are none.

    Return [] if there is nothing to compare.
    """
    channels = _evaluate_channels(results)
    problems = [problem for channel in channels for problem in _report_problems(channel) if problem.cluster == cluster]
    own = [channel for channel in channels if any(node.cluster == cluster for node in channel.peers + channel.voters)]
    if problems or not own:
        return problems
    return [_confirm_channels(own, cluster)] if own[0].name else _confirm_blocks(own[0].peers, cluster)


def is_synchronized(results: Sequence[CheckResult]) -> bool:
    """Return whether every channel has all its voters active and all its peers at the same height."""
    channels = _evaluate_channels(results)
    return not any(one.find_voter_problem() or any(map(one.count_missing_blocks, one.peers)) for one in channels)


def _report_problems(channel: ChannelHealth) -> Iterator[CheckResult]:
    for peer in channel.peers:
        fork = channel.find_fork(peer)
        if fork:
            number, usual_hash = fork
            summary = f"block {number} on this node differs from most other nodes"
            evidence = (f"block {number} on this node: {peer.hashes[number]}", f"most nodes: {usual_hash}")
            yield _report_at(peer, "ledger-fork", summary, evidence, _FORK)
        elif lag := channel.find_lag(peer):
            yield _report_lag(peer, lag.front)
        elif siblings := channel.list_split_organization(peer):
            summary = f"the peer is not connected to all its organization's peers in channel {channel.name}, so it may miss private data"
            counts = (f"{other.node} is connected to {_count_peers(other.peers or 0)}" for other in siblings)
            yield _report_at(peer, "ledger-missing-peers", summary, counts, _MISSING_PEERS)
    code = channel.find_voter_problem()
    if code:
        yield _report_voters(channel, code)


def _report_lag(node: LedgerMetrics, front: LedgerMetrics) -> CheckResult:
    if node.channel:
        summary = f"the peer is behind in channel {node.channel} (at block {node.height or 0} of {front.height})"
        return _report_at(node, "ledger-behind", summary, [f"{front.node}: latest block {front.height}"], _PEER_BEHIND)
    summary = f"the node is behind (at block {node.height} of {front.height})"
    ages = f"this node's latest block is {node.block_age:.0f} s old, but block {front.height} on {front.node} is only {front.block_age:.0f} s old"
    return _report_at(node, "ledger-behind", summary, [ages], _NODE_BEHIND)


def _report_voters(channel: ChannelHealth, code: str) -> CheckResult:
    """Report a problem with a channel's orderers.

    The result is attributed to the first orderer, so that only one cluster reports the problem.
    """
    active, size = channel.count_voters()
    stopped = f"{size - (active or len(channel.voters))} of {size} orderers are not participating"
    name = f"channel {channel.name}"
    summary = {
        "ledger-no-quorum": f"{name} is not accepting transactions: {stopped}, and more than half must be active",
        "ledger-no-leader": f"{name} is not accepting transactions: its orderers have no leader",
        "ledger-stopped-consenter": f"{stopped} in {name}",
    }[code]
    evidence = (
        f"{voter.node}: leader {'yes' if voter.is_leader else 'no'}, {voter.active_voters} of {voter.voters} active"
        for voter in channel.voters
    )
    return _report_at(channel.voters[0], code, summary, evidence, _CONSENTERS)


def _report_at(
    node: LedgerMetrics, code: str, summary: str, evidence: Iterable[str], remedy: str | Remedy
) -> CheckResult:
    return CheckResult(
        id=_CHANNELS if node.channel else _BLOCKS,
        cluster=node.cluster,
        target=node.node,
        status="warning" if code in _WARNINGS else "failed",
        summary=summary,
        code=code,
        evidence=tuple(evidence),
    ).with_advice(remedy)


def _confirm_channels(channels: Sequence[ChannelHealth], cluster: str) -> CheckResult:
    summary = "every channel has a leader, and none of the peers that responded is behind"
    target = f"the channels of {cluster}"
    evidence = tuple(map(_describe_channel, channels))
    return CheckResult(id=_CHANNELS, cluster=cluster, target=target, status="ok", summary=summary, evidence=evidence)


def _confirm_blocks(nodes: Sequence[LedgerMetrics], cluster: str) -> list[CheckResult]:
    compared = [number for node in nodes for number in node.hashes if all(one.hashes.get(number) for one in nodes)]
    if len(nodes) < 2:
        return []
    number = max(compared, default=0)
    target = f"the nodes of {cluster}"
    summary = (
        f"the nodes in {cluster} have the same blocks as all other nodes that responded, at least up to block {number}"
    )
    evidence = tuple(f"{node.node}: latest block {node.height}" for node in nodes if node.cluster == cluster)
    return [CheckResult(id=_BLOCKS, cluster=cluster, target=target, status="ok", summary=summary, evidence=evidence)]


def describe_channels(results: Iterable[CheckResult]) -> Iterator[str]:
    """Describe each channel's state for the "Ledger" status line. Yield nothing if no peer reports a channel."""
    results = tuple(results)
    channels = [channel for channel in _evaluate_channels(results) if channel.peers]
    has_sent = _has_sent_transaction(results)
    if channels:
        yield "; ".join(f"channel {_describe_channel(channel, has_sent=has_sent)}" for channel in channels)


def _has_sent_transaction(results: Iterable[CheckResult]) -> bool:
    return any((result.id, result.status) == (TRANSACTION, "ok") for result in results)


def _describe_channel(channel: ChannelHealth, *, has_sent: bool = False) -> str:
    text = f"{channel.name}: no blocks"
    heights = sorted(peer.height or 0 for peer in channel.peers)
    if heights and has_sent:  # the heights may have been read before the transaction
        text = f"{channel.name}: {_count_peers(len(heights))}"
    elif heights:
        span = f"block {heights[0]}" if heights[0] == heights[-1] else f"blocks {heights[0]} to {heights[-1]}"
        text = f"{channel.name}: {_count_peers(len(heights))} at {span}"
    active, size = channel.count_voters()
    return f"{text}, {active} of {size} orderers active" if channel.voters else text


def describe_blocks(results: Sequence[CheckResult]) -> Iterator[str]:
    """Describe the blocks that all nodes have in common, for the "Ledger" status line.

    Yield nothing if no node reports its blocks. In a new network, some nodes may not have any block but the genesis
    block yet, in which case the description only mentions that block.

    If a test transaction succeeded, the latest block number is omitted, because the status line already shows the
    transaction's block, which is more recent.
    """
    readings = _list_readings(results)
    heights = [max(reading.hashes) for reading in readings if reading.hashes]
    chains = [reading.genesis for reading in readings if reading.genesis]
    has_sent = _has_sent_transaction(results)
    if len(chains) > max(len(heights), 1) and len(set(chains)) == 1:
        yield f"{count_compared(len(chains), results)} have the same genesis block"
    elif len(heights) > 1:
        latest = "" if has_sent else f" (latest: {min(heights)})"
        yield f"{count_compared(len(heights), results)} have the same blocks{latest}"
    elif heights and not has_sent:
        yield f"block {heights[0]}"


def _count_peers(count: int) -> str:
    return "1 peer" if count == 1 else f"{count} peers"
