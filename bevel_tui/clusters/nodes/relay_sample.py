"""Choose which peers relay a read to which organizations, so that the reads grow with the number of peers. Does no I/O.

A path fails because of its sender, its target, or what the organizations of their two clusters share. So in a large
network, each peer only reads from one organization in each cluster, and each organization is read from each cluster. A lost
read is followed up on all paths of its sender and its target, which gives the judge what a test of all pairs would.
Only a fault that affects one pair of organizations and nothing else can be missed.
"""

from __future__ import annotations

from collections import Counter
from collections.abc import Container, Sequence
from typing import NamedTuple

from bevel_tui.diagnosis.indexes import group_pairs
from bevel_tui.platforms.common.node_metrics import RelayedRead
from bevel_tui.platforms.common.quorums import LedgerNode
from bevel_tui.records.snapshot import ProcessQueryResult

#: A peer with up to this many partners reads from all of them.
_FEW_PARTNERS = 6


class RelayPath(NamedTuple):
    """A read that a peer could relay. `direction` has the clusters of the sender and of the target."""

    sender: LedgerNode
    read: RelayedRead
    direction: tuple[str, str]

    @property
    def target(self) -> str:
        """The organization that the read is for."""
        return self.read.organization


def choose_sample(paths: Sequence[RelayPath]) -> list[RelayPath]:
    """Return paths that include every sender and every target in each direction, and spread the load evenly."""
    partner_counts = Counter(path.sender for path in paths)
    chosen = {path for path in paths if partner_counts[path.sender] <= _FEW_PARTNERS}
    received = Counter((path.direction, path.target) for path in chosen)
    for (sender, direction), own in group_pairs(((path.sender, path.direction), path) for path in paths).items():
        if partner_counts[sender] > _FEW_PARTNERS:
            path = min(own, key=lambda one: received[one.direction, one.target])
            chosen.add(path)
            received[direction, path.target] += 1
    sent = Counter(path.sender for path in chosen)
    for destination, own in group_pairs(((path.direction, path.target), path) for path in paths).items():
        if not received[destination]:
            path = min(own, key=lambda one: sent[one.sender])
            chosen.add(path)
            sent[path.sender] += 1
    return [path for path in paths if path in chosen]


def choose_follow_ups(
    paths: Sequence[RelayPath],
    sample: Sequence[RelayPath],
    answers: Sequence[ProcessQueryResult],
    observed: Container[str],
) -> list[RelayPath]:
    """Return the paths to test after the `sample` has got its `answers`.

    `observed` has the organizations whose peers have reported their metrics. For the others, a read is the only sign of
    life, so every peer sends one. Nothing follows in a direction in which no read arrived, because that fault is shared.
    """
    states = {(answer.organization, answer.node, answer.partner): answer.state for answer in answers}
    outcomes = {path: states.get((path.sender.organization, path.sender.release, path.target)) for path in sample}
    working = {path.direction for path, state in outcomes.items() if state == "answers"}
    lost = [path for path, state in outcomes.items() if state == "silent" and path.direction in working]
    senders = {path.sender for path in lost if path.target in observed}
    targets = {path.target for path in lost}
    untested = (path for path in paths if path not in outcomes and path.direction in working)
    return [
        path for path in untested if path.sender in senders or path.target in targets or path.target not in observed
    ]
