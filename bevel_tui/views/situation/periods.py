"""Follow incidents and outages from one situation to the next.

Only a confirmed state opens or closes them. If the start was not observed, it is the earliest time that the pods or the
latest block prove, and views say "at least".
"""

from __future__ import annotations

from collections.abc import Sequence
from dataclasses import replace

from bevel_tui.diagnosis.health.channel_answers import list_spared_channels
from bevel_tui.diagnosis.health.evaluate import evaluate_health
from bevel_tui.diagnosis.relations.ledger_nodes import read_shape
from bevel_tui.records.snapshot import NetworkFacts, Snapshot
from bevel_tui.views.situation.model import MarkedNode, Onset, Outage, Situation

#: the time between two observations counts as observed if they are at most this many seconds apart
LONGEST_GAP = 60.0
#: a smaller difference between clocks, in seconds, is noise that would make the times jump
_SKEW_ERROR = 2.0
#: more than the pulse can draw; the history remembers earlier outages
_KEPT_OUTAGES = 50


def convert_time(snapshot: Snapshot, cluster_name: str, time: float | None) -> float | None:
    """Convert a time from a cluster's clock to this machine's."""
    cluster = snapshot.cluster(cluster_name)
    if time is None or cluster is None:
        return None
    skew = cluster.access.skew or 0.0
    return min(snapshot.taken, time - skew if abs(skew) > _SKEW_ERROR else time)


def find_failure_time(snapshot: Snapshot, nodes: Sequence[MarkedNode]) -> float | None:
    """Return since when none of these nodes has been ready, or None unless all their pods show it."""
    times = []
    for node in nodes:
        pods = [pod for pod in node.pods if not pod.has_ended]
        if not pods or any(pod.is_ready for pod in pods):
            return None
        for pod in pods:
            time = convert_time(snapshot, node.step.cluster, pod.condition("Ready").changed_at or pod.created_at)
            if time is None:
                return None
            times.append(time)
    return max(times, default=None)


def add_periods(current: Situation, previous: Situation | None, snapshot: Snapshot, network: NetworkFacts) -> Situation:
    """Return `current` with the incident and the outages that continue from `previous`, or begin now."""
    previous = previous or current
    state = current.state
    now = current.taken
    health = evaluate_health(snapshot, network)
    is_working = state.name == "running" or (health.answer == "yes" and state.name not in ("unknown", "deploying"))
    outages = list(previous.outages)
    outage = previous.open_outage
    is_unbroken = outage is not None and now - outage.last_seen <= LONGEST_GAP
    if outage and (is_working or not state.has_nodes):
        last_seen = now if is_unbroken and previous.state.name == "down" else outage.last_seen
        outages[-1] = outage._replace(last_seen=last_seen, end=now)
    elif outage and is_unbroken and state.name == "down":
        spared = outage.spared & list_spared_channels(health)
        outages[-1] = outage._replace(last_seen=now, spared=spared)
    elif state.name == "down":
        if outage:  # the ledger may have worked in between
            outages[-1] = outage._replace(end=outage.last_seen)
        outages.append(_open_outage(current, previous, snapshot, network))
    onset = previous.onset if state.has_nodes and state.name != "running" else None
    if onset is None and state.name in ("down", "degraded"):
        failed_at = find_failure_time(snapshot, [node for node in current.nodes if node.condition.state == "failed"])
        start = outages[-1].start if state.name == "down" else max(failed_at or now, previous.healthy_at)
        onset = Onset(start, start - previous.healthy_at <= LONGEST_GAP)
    # Before the first checks have finished, an old fault may merely not have been found yet.
    is_checked = bool(snapshot.checks)
    return replace(
        current,
        onset=onset,
        outages=tuple(outages[-_KEPT_OUTAGES:]),
        worked_at=now if is_checked and is_working else previous.worked_at,
        healthy_at=now if is_checked and state.name == "running" else previous.healthy_at,
    )


def _open_outage(current: Situation, previous: Situation, snapshot: Snapshot, network: NetworkFacts) -> Outage:
    health = evaluate_health(snapshot, network)
    starts = [current.taken]
    names = {str(state.node) for state in health.failed_nodes}
    nodes = [node for node in current.nodes if node.name in names]
    failed_at = find_failure_time(snapshot, nodes)
    may_have_voted = any(state.is_only_unready for state in health.failed_nodes)
    if failed_at is not None and len(nodes) == len(names) and not may_have_voted:
        starts.append(max(failed_at, previous.worked_at))
    shape = read_shape(network.document)
    # A reading from an old snapshot has no time, which makes its block time negative.
    block_times = [count.block_time for count in health.quorums if count.block_time and count.block_time > 0]
    has_blocks = bool(block_times) and any(
        count.height for count in health.quorums
    )  # the genesis block's timestamp is arbitrary
    if health.is_consensus_down and has_blocks and shape and shape.metrics and shape.metrics.block_period:
        starts.append(max(block_times) + shape.metrics.longest_pause)
    start = max([min(starts), *(outage.end or outage.last_seen for outage in previous.outages[-1:])])
    is_start_known = start - previous.worked_at <= LONGEST_GAP
    return Outage(start, current.taken, is_start_known=is_start_known, spared=list_spared_channels(health))
