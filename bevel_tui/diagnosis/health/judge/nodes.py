"""Decide whether a node is taking part, from its pod, its responses, its broken link and the other nodes' metrics.

A node can take part in one channel and not in another, so the result is a list of findings, each with its scope. The
worst one that applies is the answer.
"""

from __future__ import annotations

from collections.abc import Iterator

from bevel_tui.diagnosis.health.judge.evidence import Evidence
from bevel_tui.diagnosis.health.model import (
    DISABLING,
    Answer,
    BrokenLink,
    Link,
    NodeCode,
    Participation,
    describe_failures,
)
from bevel_tui.diagnosis.relations.ledger_nodes import NodeState
from bevel_tui.reachability.channel_health import ChannelHealth
from bevel_tui.records.snapshot import LedgerMetrics
from bevel_tui.text.enumerations import join_names

#: The links that hinder a node's own clients. The node still votes and endorses over its open connections.
_HINDERING_CODES: dict[Link, NodeCode] = {"requests": "requests-fail", "blocks": "behind", "download": "syncing"}


def judge_node(evidence: Evidence, state: NodeState) -> tuple[Participation, ...]:
    """Return the findings about a node. At least one of them applies to every channel."""
    if state.node in evidence.never_joined:
        return (Participation("no", "never-joined", f"{state.node} has not joined the ledger yet"),)
    if state.state == "down":
        return (_judge_down_node(state),)
    findings = [_judge_link(link) for link in evidence.links if link.state.node == state.node and link.link != "pod"]
    if state.is_working and (channels := evidence.joining.get(state.node)):
        reason = f"{state.node} is joining {join_names(channels, most=3)}, and does not vote yet"
        findings.append(Participation("no", "joining", reason, channels))
    if state.node in evidence.testimony:
        findings.append(evidence.testimony[state.node])
    if not evidence.joins_chain:
        findings += _compare_with_others(evidence, state)
    if state.is_working or (state.state == "unseen" and _is_vouched_for(evidence, state)):
        return (*findings, Participation("yes", "working"))
    return (*findings, _judge_unconfirmed_node(state))


def _judge_down_node(state: NodeState) -> Participation:
    reason = describe_failures([state])
    if state.unresponsive_processes:
        return Participation("no", "hung", reason)
    return Participation("no", "unready" if state.is_only_unready else "down", reason)


def _judge_unconfirmed_node(state: NodeState) -> Participation:
    if state.state == "absent":
        return Participation("unknown", "not-installed", f"{state.node} is not installed")
    return Participation("unknown", "unasked" if state.state == "ready" else "unseen", f"{state.node} was not queried")


def _judge_link(link: BrokenLink) -> Participation:
    if link.link in DISABLING:
        answer: Answer = "unknown" if link.is_unconfirmed else "no"
        return Participation(answer, DISABLING[link.link], link.reason, link.channels, link.contract)
    return Participation("yes", _HINDERING_CODES.get(link.link, "unreachable"), link.reason)


def _compare_with_others(evidence: Evidence, state: NodeState) -> Iterator[Participation]:
    for figures in state.figures:
        channel = evidence.channels[figures.channel]
        if figures.has_leader is False and channel.has_leader:
            yield _judge_leaderless_voter(state, figures, channel)
        elif state.node.role == "validator":
            yield from _judge_validator(state, figures, channel)
    if state.node.role == "orderer" and state.state == "unseen" and not state.figures:
        yield from _list_missed_channels(evidence, state)


def _judge_leaderless_voter(state: NodeState, figures: LedgerMetrics, channel: ChannelHealth) -> Participation:
    """Judge a voter that has no leader although others have one.

    A new leader takes a moment to reach its followers, so the voter is only cut off if the others miss it too.
    """
    channels = (channel.name,)
    if figures.asked < state.settled:
        return Participation("unknown", "starting", f"{state.node} has not found the leader yet", channels)
    # Only metrics say whom the leader misses, and we cannot see whether another operator's node has just started.
    is_uncounted = state.state == "unseen" and all(voter.voters is None for voter in channel.voters)
    if is_uncounted or any(channel.list_leaderless_voters(voter) for voter in channel.voters):
        return Participation("unknown", "no-leader", f"{state.node} has no leader", channels)
    return Participation("no", "cut-off", f"{state.node} is cut off from the other orderers", channels)


def _judge_validator(state: NodeState, figures: LedgerMetrics, channel: ChannelHealth) -> Iterator[Participation]:
    """Yield a finding for a validator that cannot vote on the next block, because it does not have the latest one."""
    lag = channel.find_lag(figures)
    if lag is None:
        return
    if figures.asked < state.settled:
        yield Participation("unknown", "starting", f"{state.node} has not caught up yet")
    elif lag.is_stuck:
        yield Participation("no", "cut-off", f"{state.node} is cut off from the other validators")
    else:
        yield Participation("no", "behind", f"{state.node} is {lag.blocks} blocks behind")


def _list_missed_channels(evidence: Evidence, state: NodeState) -> Iterator[Participation]:
    """Yield a finding for each channel in which the responding voters account for all that the leader hears from."""
    for channel in evidence.channels.values():
        led = [voter for voter in channel.voters if voter.has_leader]
        leader = next((voter for voter in led if voter.is_leader), None)
        if leader is not None and channel.has_leader and leader.active_voters == len(led):
            yield Participation("no", "cut-off", f"the leader has lost contact with {state.node}", (channel.name,))


def _is_vouched_for(evidence: Evidence, state: NodeState) -> bool:
    """Return whether a node whose pod cannot be seen is known to work, from its endpoints or from the other nodes."""
    testimony = evidence.testimony.get(state.node)
    if state.figures or (testimony is not None and testimony.answer == "yes"):
        return True
    led = [channel for channel in evidence.channels.values() if channel.voters]
    return state.node.role == "orderer" and bool(led) and all(_has_all_voters(channel, state) for channel in led)


def _has_all_voters(channel: ChannelHealth, state: NodeState) -> bool:
    """Return whether Raft reports every voter as active.

    Followers repeat the last count of a leader that has just been lost. A node of ours that cannot be seen may be that
    leader, so only the leader's own count vouches for it.
    """
    witnesses = [voter for voter in channel.voters if voter.is_leader or not state.node.managed]
    return any(voter.voters and voter.active_voters == voter.voters for voter in witnesses)
