"""Read from the nodes' `NodeDial`s which clusters can open connections to each other. One connection proves a link."""

from __future__ import annotations

from collections.abc import Iterator, Sequence

from bevel_tui.diagnosis.health.model import Direction, Participation
from bevel_tui.diagnosis.indexes import group_pairs
from bevel_tui.diagnosis.relations.ledger_nodes import LedgerShape, NodeState
from bevel_tui.platforms.common.quorums import LedgerNode
from bevel_tui.reachability.channel_health import LATENESS
from bevel_tui.reachability.trace.elimination import Observation
from bevel_tui.records.node_dials import NodeDial
from bevel_tui.records.trace import OUTCOME_WORDS


def _group_dials(states: Sequence[NodeState]) -> dict[Direction, list[NodeDial]]:
    dials = ((state.cluster, dial) for state in states for answer in state.answers for dial in answer.dials)
    return group_pairs(((origin, dial.cluster), dial) for origin, dial in dials)


def _find_failures(states: Sequence[NodeState]) -> dict[Direction, NodeDial]:
    failures = {}
    for direction, dials in _group_dials(states).items():
        tried = [dial for dial in dials if dial.outcome]
        if tried and all(dial.outcome != "ok" for dial in tried):
            failures[direction] = tried[0]
    return failures


def read_dialled_links(states: Sequence[NodeState]) -> dict[Direction, bool]:
    """Return whether a new connection has succeeded, for each direction in which one was tried."""
    failures = _find_failures(states)
    tried = (direction for direction, dials in _group_dials(states).items() if any(dial.outcome for dial in dials))
    return {direction: direction not in failures for direction in tried}


def describe_failed_links(states: Sequence[NodeState]) -> dict[Direction, str]:
    """Return a clause for each direction in which every new connection has failed."""
    return {
        (origin, target): f"the nodes in {origin} cannot open connections to those in {target}"
        for origin, target in _find_failures(states)
    }


def describe_untested_links(states: Sequence[NodeState]) -> dict[Direction, str]:
    """Return a clause for each direction in which no connection could be tried."""
    return {
        (origin, target): f"the connection from {origin} to {target} could not be tested ({dials[0].detail})"
        for (origin, target), dials in _group_dials(states).items()
        if not any(dial.outcome for dial in dials)
    }


def list_dial_cuts(shape: LedgerShape, states: Sequence[NodeState]) -> set[Direction]:
    """Return the failed directions that affect the nodes now.

    Connections that are already open can outlast a fault. So on a ledger that keeps making blocks, one must be overdue.
    """
    failed = set(_find_failures(states))
    pace = shape.pace
    if pace is None:
        return failed
    ages = group_pairs((state.cluster, one.block_age or 0.0) for state in states for one in state.figures)
    stalled = {cluster for cluster, own in ages.items() if min(own) > pace.period + 3 * LATENESS}
    return {direction for direction in failed if stalled.intersection(direction)}


def list_dial_observations(states: Sequence[NodeState]) -> Iterator[Observation]:
    """Yield one observation for each direction that was tested."""
    failures = _find_failures(states)
    for direction, dials in _group_dials(states).items():
        dial = failures.get(direction) or next((one for one in dials if one.outcome == "ok"), None)
        if dial is not None and dial.outcome is not None:
            error = "" if dial.outcome == "ok" else f"{dial.host}:{dial.port} {OUTCOME_WORDS[dial.outcome]}"
            yield Observation("probe", *direction, dial.outcome, host=dial.host, port=dial.port, error=error)


def vouch_for_dialled_nodes(states: Sequence[NodeState]) -> dict[LedgerNode, Participation]:
    """Return the testimony for the nodes that we cannot see, but that have kept a connection from one of ours."""
    dials = (dial for own in _group_dials(states).values() for dial in own)
    reached = {(dial.cluster, dial.release) for dial in dials if dial.outcome == "ok"}
    unseen = (state for state in states if state.state == "unseen")
    return {one.node: Participation("yes", "working") for one in unseen if (one.cluster, one.node.release) in reached}
