"""Sample the nodes' metrics again while one sample leaves open whether they are stuck, electing or failing requests."""

from __future__ import annotations

import asyncio
import time
from collections import defaultdict
from collections.abc import Callable, Sequence
from dataclasses import replace
from functools import partial
from itertools import chain

from bevel_tui.clusters.measure_pods import run_optional
from bevel_tui.clusters.nodes.node_clocks import compare_with_clock
from bevel_tui.clusters.nodes.node_querier import NodeQuerier, identify_start
from bevel_tui.clusters.nodes.node_samples import has_failed_or_pending, is_inconclusive, needs_election_time
from bevel_tui.diagnosis.health.judge.consensus import ELECTION_SECONDS, is_stopped_by
from bevel_tui.diagnosis.health.lagging_voters import list_inactive_followers
from bevel_tui.diagnosis.health.lost_clusters import list_silent_nodes
from bevel_tui.diagnosis.health.peer_counts import list_suspect_pools
from bevel_tui.diagnosis.relations.clocks import correct_block_age
from bevel_tui.diagnosis.relations.ledger_nodes import NodeState, read_shape
from bevel_tui.platforms.common.quorums import NodeQuorum
from bevel_tui.reachability.channel_health import LATENESS, STUCK, evaluate_channels
from bevel_tui.records.snapshot import LedgerMetrics, Snapshot
from bevel_tui.system.tasks import gather_all, gather_or_stop

#: seconds between polls of a node that may be stuck
POLL_INTERVAL = 0.5
#: After a block from the future, a command waits until the next one is overdue, if that is due within this many seconds.
_MAX_AWAITED_PAUSE = 60.0
#: seconds between counter samples; long enough to catch a client that sends one request per second
_SAMPLE_INTERVAL = 1.2
#: how many seconds a command samples the counters in total
_MAX_SAMPLING_SECONDS = 12.0


async def poll_request_counts(
    querier: NodeQuerier, states: Sequence[NodeState], since: float, *, has_errors: bool, is_last: bool
) -> None:
    """Resample the nodes that have clients until all counts are conclusive or the pending requests are overdue.

    `since` is the time of the last sample. With `is_last`, only one more is taken.
    """
    used = {
        start for start, own in querier.requests.items() if any(one.passed or has_failed_or_pending(one) for one in own)
    }
    states = [state for state in states if identify_start(state) in used]
    steps = defaultdict(set, {start: {counts.step for counts in own} for start, own in querier.requests.items()})
    # a pending request has usually finished by now, whereas errors only recur with a client's next request
    pause = _SAMPLE_INTERVAL if has_errors else 0.0
    asked = since
    deadline = since + min(querier.metrics.choose_request_timeout(querier.seconds), _MAX_SAMPLING_SECONDS)
    while asked <= deadline:
        await asyncio.sleep(asked + pause - time.time())
        pause = _SAMPLE_INTERVAL
        asked = time.time()
        await gather_all(map(querier.read_metrics, states))
        all_counts = [
            counts for start, own in querier.requests.items() for counts in own if counts.step in steps[start]
        ]
        if is_last or not any(is_inconclusive(counts, all_counts, asked - since) for counts in all_counts):
            return


async def poll_stalled_nodes(querier: NodeQuerier, states: Sequence[NodeState]) -> None:
    """Keep polling nodes that appear to be stalled, until they make progress or are confirmed as stuck."""
    states = [replace(state, figures=querier.figures.get(state.node.id, ())) for state in states]
    longest_wait = querier.metrics.longest_wait
    if not querier.metrics.block_period:
        await gather_or_stop(*(_poll(querier, state, STUCK, lambda one: one.since) for state in _list_lagging(states)))
    elif longest_wait is not None and longest_wait <= querier.seconds:
        pools = list_suspect_pools(states)
        await gather_or_stop(*(_poll(querier, state, longest_wait, lambda one: one.waited) for state in pools))


async def poll_next_block(querier: NodeQuerier, snapshot: Snapshot, states: Sequence[NodeState]) -> None:
    """Wait for another block if the latest one proves nothing, because it is in the future or the voters are silent."""
    witnesses = [state for state in states if querier.figures.get(state.node.id)]
    if not querier.metrics.block_period or not witnesses:
        return
    age = min(one.block_age or 0.0 for state in witnesses for one in querier.figures[state.node.id])
    heard = {state.node for state in querier.all_states} - list_silent_nodes(snapshot, querier.all_states)
    heard = {node for node in heard if node.id not in querier.hung}
    shape = read_shape(querier.network.document)
    quorums = [service.quorum for service in (shape.services if shape else ()) if service.kind == "consensus"]
    age = correct_block_age(snapshot, age)
    if age < -LATENESS and quorums and await _is_stopped_by_clocks(querier, snapshot, witnesses, quorums[0]):
        return
    period = querier.metrics.longest_pause if querier.hung else querier.metrics.block_period  # busy voters miss rounds
    is_unproven = age <= period and not all(quorum.is_met(heard) for quorum in quorums)
    if is_unproven or age < -LATENESS:
        seconds = min(querier.metrics.block_period, LATENESS) + POLL_INTERVAL
        if age < -LATENESS and querier.metrics.longest_pause < _MAX_AWAITED_PAUSE:
            seconds = querier.metrics.longest_pause + LATENESS + POLL_INTERVAL
        await _poll(querier, witnesses[0], seconds, lambda one: one.since)


async def _is_stopped_by_clocks(
    querier: NodeQuerier, snapshot: Snapshot, states: Sequence[NodeState], quorum: NodeQuorum
) -> bool:
    """Read the voters' clocks, and return whether too many are behind their latest block for another to follow."""

    async def read_clock(state: NodeState) -> None:
        (figures,) = querier.figures[state.node.id]
        querier.figures[state.node.id] = (
            await compare_with_clock(querier.clients[state.cluster], snapshot, state, figures),
        )

    voters = [state for state in states if state.node in quorum.list_nodes()]
    await run_optional([partial(read_clock, state) for state in voters])
    return is_stopped_by(quorum, {one.node for one in voters if querier.figures[one.node.id][0].has_future_block})


async def poll_leaderless_voters(querier: NodeQuerier, states: Sequence[NodeState]) -> None:
    """Keep polling voters without a leader for as long as an election takes, if nothing else can settle that."""
    voters = [state for state in states if any(one.voters for one in querier.figures.get(state.node.id, ()))]
    deadline = time.monotonic() + ELECTION_SECONDS + POLL_INTERVAL
    while time.monotonic() < deadline and _may_be_electing(querier):
        await asyncio.sleep(POLL_INTERVAL)
        await gather_all(map(querier.read_metrics, voters))


def _may_be_electing(querier: NodeQuerier) -> bool:
    orderers = [state for state in querier.all_states if state.node.role == "orderer"]
    down_count = sum(state.state == "down" or state.node.id in querier.hung for state in orderers)
    channels = querier.list_channels()
    return any(needs_election_time(channel, down_count) for channel in channels)


async def poll_voters_behind(querier: NodeQuerier, states: Sequence[NodeState]) -> None:
    """Read the voters again while they seem to be behind a peer, which may only have been read after them."""
    voters = [state for state in states if any(one.voters for one in querier.figures.get(state.node.id, ()))]
    deadline = time.time() + STUCK
    asked = 0.0
    while asked < deadline and _has_voters_behind(querier):
        await asyncio.sleep(POLL_INTERVAL if asked else 0.0)
        asked = time.time()
        await gather_all(map(querier.read_metrics, voters))


def _has_voters_behind(querier: NodeQuerier) -> bool:
    channels = querier.list_channels()
    return any(channel.find_voter_behind(peer) for channel in channels for peer in channel.peers)


async def _poll(
    querier: NodeQuerier, state: NodeState, seconds: float, read_duration: Callable[[LedgerMetrics], float]
) -> None:
    """Poll a node until the duration returned by `read_duration` resets, or for about `seconds`."""
    deadline = time.monotonic() + seconds + POLL_INTERVAL
    while time.monotonic() < deadline:
        await asyncio.sleep(POLL_INTERVAL)
        await querier.read_metrics(state)
        if not all(map(read_duration, querier.figures[state.node.id])):
            return


def _list_lagging(states: Sequence[NodeState]) -> list[NodeState]:
    channels = evaluate_channels(chain.from_iterable(state.figures for state in states)).values()
    behind = {peer for channel in channels for peer in channel.peers if channel.count_missing_blocks(peer)}
    behind = {peer for peer in behind if peer.peers is not None}  # without gossip, a peer has not loaded its channel
    behind.update(*map(list_inactive_followers, channels))
    own = (state for state in states if state.programs)  # other operators' nodes only serve as a comparison
    return [state for state in own if behind.intersection(state.figures) and state.settled <= time.time()]
