"""Find the peers whose state is lost or differs, and name the nodes whose blocks or state could not be compared."""

from __future__ import annotations

from collections.abc import Collection, Iterator, Mapping, Sequence

from bevel_tui.diagnosis.health.model import BrokenLink, join_node_names
from bevel_tui.diagnosis.health.stored_states import find_logged_crash, judge_peer
from bevel_tui.diagnosis.relations.ledger_nodes import NodeState, read_shape
from bevel_tui.network.ledger.ledger_forks import VOTER_ROLES, ChannelReadings
from bevel_tui.network.ledger.peer_states import (
    StateDifference,
    find_disputed_transaction,
    find_state_differences,
    has_same_state,
)
from bevel_tui.platforms.common.node_metrics import NodeMetrics
from bevel_tui.platforms.common.quorums import LedgerNode, count_majority
from bevel_tui.platforms.registry import platform
from bevel_tui.records.snapshot import LedgerMetrics, NetworkFacts, Snapshot

#: the `BrokenLink.step` of a peer that was restarted after it had lost a database, before it could be asked about it
CRASHED_STEP = "crashed"
#: the `BrokenLink.step` of a peer that is suspected, but has no validation codes to compare
UNCOMPARED_STEP = "uncompared"
_REPLICA_ROLES = frozenset({"peer", "member", *VOTER_ROLES})
#: A peer that has run this many proposals is in use, so an idle channel does not explain its lack of transactions.
_MIN_PROPOSALS = 20
_MIN_MISSED_TRANSACTIONS = 2


def collect_readings(
    snapshot: Snapshot, network: NetworkFacts, states: Sequence[NodeState]
) -> dict[str, dict[LedgerNode, LedgerMetrics]]:
    """Return what each node has reported, by channel."""
    by_channel: dict[str, dict[LedgerNode, LedgerMetrics]] = {}
    for state in states:
        readings = list(state.figures)
        if not readings and state.pod:  # nodes without metrics have no `figures`
            place = (network.name, state.node.organization, state.node.release)
            readings = [one for one in snapshot.ledgers if (one.network, one.organization, one.node) == place]
        for reading in readings:
            by_channel.setdefault(reading.channel, {})[state.node] = reading
    return by_channel


def find_state_links(snapshot: Snapshot, network: NetworkFacts, states: Sequence[NodeState]) -> Iterator[BrokenLink]:
    """Yield a link for each peer and channel whose state differs. It is unconfirmed unless a majority contradicts it.

    The links of peers that have lost a database come last, because a comparison also names the first wrong block.
    """
    shape = read_shape(network.document)
    peers = {state.node: state for state in states if state.node.role == "peer" and state.state != "absent"}
    if shape is None or shape.metrics is None:
        return
    lost = {node: link for node, state in peers.items() for link in _find_lost_state(snapshot, state)}
    for channel, readings in sorted(collect_readings(snapshot, network, list(peers.values())).items()):
        members = [state for node, state in peers.items() if channel in shape.metrics.list_channels(node)]
        for difference in _compare_states(readings, len(members), lost):
            yield BrokenLink(
                "state",
                peers[difference.node],
                difference.describe(channel),
                (channel,),
                error=_describe_evidence(difference, readings, shape.metrics),
                is_unconfirmed=not difference.is_wrong,
            )
        yield from _find_suspects(channel, members)
    yield from lost.values()


def _compare_states(
    readings: ChannelReadings, peer_count: int, lost: Collection[LedgerNode]
) -> Iterator[StateDifference]:
    """Yield the differences in a channel. A `lost` peer can be outvoted, but cannot help to outvote another."""
    witnesses = {node: reading for node, reading in readings.items() if node not in lost}
    yield from find_state_differences(witnesses, peer_count)
    for node in readings:
        if node in lost:
            differences = find_state_differences({**witnesses, node: readings[node]}, peer_count)
            yield from (one for one in differences if one.node == node and one.is_wrong)


def _find_lost_state(snapshot: Snapshot, state: NodeState) -> Iterator[BrokenLink]:
    """Yield a link if a peer's claims or its last crash show that its state is damaged."""
    mark = judge_peer(snapshot, state)
    if mark is None:
        return
    step = ""
    if not mark.is_proven:  # as long as the pod has the log, another diagnosis can settle it
        step = UNCOMPARED_STEP if find_logged_crash(snapshot, state) else CRASHED_STEP
    reason = mark.describe(state.node)
    yield BrokenLink("state", state, reason, error=mark.evidence, is_unconfirmed=not mark.is_proven, step=step)


def _describe_evidence(difference: StateDifference, readings: ChannelReadings, metrics: NodeMetrics) -> str:
    number = difference.number
    node = difference.node
    other = difference.others[0]
    index = find_disputed_transaction(readings[node], readings[other], number) or 0
    own_name = metrics.name_validation_code(readings[node].validation_codes[number][index])
    other_name = metrics.name_validation_code(readings[other].validation_codes[number][index])
    return f"transaction {index} of block {number} is {own_name} on {node}, but {other_name} on {other}"


def _find_suspects(channel: str, members: Sequence[NodeState]) -> Iterator[BrokenLink]:
    """Yield the uncompared peers that are in use and have never accepted a transaction, while a majority does.

    This is no proof, because the counters' second sample has no height: the peer may just have stopped receiving blocks.
    """
    for state in members:
        figures = state.find_figures(channel)
        if figures is None or figures.validation_codes or figures.uncompared:
            continue
        if figures.committed != 0 or figures.asked < state.settled:
            continue
        proposals = sum(counts.passed for counts in state.requests if counts.contract and counts.channel == channel)
        if proposals < _MIN_PROPOSALS or _count_accepted_since(state, figures) != 0:
            continue
        others = [one for one in members if (_count_accepted_since(one, figures) or 0) >= _MIN_MISSED_TRANSACTIONS]
        if len(others) >= count_majority(len(members)):
            reason = (
                f"the state of {state.node} in channel {channel} may have diverged: it has marked no transaction as "
                f"valid since it started, unlike {join_node_names(others)}"
            )
            error = f"{state.node} is at block {figures.height} like the others, and has run {proposals} proposals"
            yield BrokenLink("state", state, reason, (channel,), error=error, is_unconfirmed=True, step=UNCOMPARED_STEP)


def _count_accepted_since(state: NodeState, start: LedgerMetrics) -> int | None:
    """Return how many transactions a peer has marked as valid since the block of `start`, or None if that is unknown."""
    figures = state.find_figures(start.channel)
    counts = next((counts for counts in state.requests if counts.step == "validation"), None)
    if figures is None or figures.committed is None or counts is None or counts.asked <= figures.asked:
        return None
    if figures.height != start.height or len(state.figures) > 1:  # the counter covers all of a peer's channels
        return None
    return counts.passed - figures.committed


def list_uncompared(snapshot: Snapshot, network: NetworkFacts, states: Sequence[NodeState]) -> Iterator[str]:
    """Yield a phrase to follow "Not tested:" for each reason why nodes were left out of the comparison.

    Nodes that are down are reported anyway.
    """
    shape = read_shape(network.document)
    if shape is None or "hash_reader" not in platform(shape.network.platform.type).modules:
        return
    replicas = [state for state in states if state.node.role in _REPLICA_ROLES and state.state in {"ready", "unseen"}]
    if len(replicas) < 2 or not any(state.answers for state in replicas):
        return
    by_channel = collect_readings(snapshot, network, replicas)
    gaps: dict[tuple[str, str], list[NodeState]] = {}
    for state in replicas:
        if reason := _explain_missing_blocks(state, by_channel):
            gaps.setdefault(("blocks", reason), []).append(state)
        elif state.node.role == "peer" and (reason := _explain_missing_state(state.node, by_channel)):
            gaps.setdefault(("state", reason), []).append(state)
    for (subject, reason), affected in gaps.items():
        yield f"the {subject} of {join_node_names(affected)} ({reason})"


def _explain_missing_blocks(state: NodeState, by_channel: Mapping[str, ChannelReadings]) -> str:
    own = [readings[state.node] for readings in by_channel.values() if state.node in readings]
    failure = next((reading.uncompared for reading in own if reading.uncompared), "")
    if failure or any(reading.hashes for reading in own):
        return failure
    if state.state == "unseen":
        return "not visible from here" if state.node.managed else "run by another operator"
    refusal = next((answer.detail for answer in state.answers if answer.state == "unasked"), "")
    has_comparison = any(reading.hashes for readings in by_channel.values() for reading in readings.values())
    is_without_channel = any(answer.has_metrics for answer in state.answers) and "" not in by_channel
    return refusal or ("no block height was reported" if has_comparison and not (own or is_without_channel) else "")


def _explain_missing_state(node: LedgerNode, by_channel: Mapping[str, ChannelReadings]) -> str:
    for readings in by_channel.values():
        own = readings.get(node)
        others = [one for peer, one in readings.items() if peer.role == "peer" and peer != node and one.hashes]
        if own is None or not own.hashes or not others:
            continue
        if not own.validation_codes:
            return "the snapshot has no commit hashes or validation codes"
        if any(has_same_state(own, other) for other in others):
            continue
        is_different = any(node in (one.node, *one.others) for one in find_state_differences(readings, 0))
        is_on_same_branch = any(own.hashes.items() <= other.hashes.items() for other in others)
        if is_different or not is_on_same_branch:
            continue
        if any(one.is_search_incomplete for one in (own, *others)):
            return (
                "no matching commit hash, and the earlier blocks did not arrive; try again, or increase probe.timeout"
            )
        return "no matching commit hash, so only some blocks' validation codes were compared"
    return ""
