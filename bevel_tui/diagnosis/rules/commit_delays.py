"""Explain why clients wait for commits at a peer, by comparing its height with those of the other nodes.

The symptom is the same whether one peer is slow, no peer receives blocks, or the orderers create none. The heights tell
these apart.
"""

from __future__ import annotations

from typing import NamedTuple

from bevel_tui.diagnosis.health.model import VOTER_ROLES, Health
from bevel_tui.diagnosis.relations.ledger_nodes import NodeState

#: The nodes are read at slightly different times, so the heights of healthy nodes differ by a few blocks.
_TOLERATED_LAG = 5
_SEND_TEST = "To send a test transaction, run:"


class CommitDelay(NamedTuple):
    """What the heights show, as a sentence without a full stop, and a remedy that introduces `subcommand`."""

    finding: str
    remedy: str
    subcommand: str


class _Heights(NamedTuple):
    """A node's height on one channel, and the highest among the other peers and the voters, if they are known."""

    channel: str
    own: int
    peers: int | None
    voters: int | None

    @property
    def newest(self) -> int:
        return max(self.own, self.peers or 0, self.voters or 0)


def explain_commit_delay(health: Health, state: NodeState) -> CommitDelay:
    """Return what the heights say about a node at which commits time out."""
    heights = max(_list_heights(health, state), key=lambda one: one.newest - one.own, default=None)
    if heights is None or (heights.peers is None and heights.voters is None):
        remedy = "Its height could not be compared with another node's. Read its log and those of the orderers."
        return CommitDelay("", f"{remedy} {_SEND_TEST}", "check --transaction")
    if heights.newest - heights.own <= _TOLERATED_LAG:
        return CommitDelay(
            "It is not behind the other nodes, so the delay comes before the blocks are created",
            "Check the channel's batch timeout against the clients' deadlines, and read the leading orderer's log for "
            f"dropped transactions and slow disk writes. {_SEND_TEST}",
            "check --transaction",
        )
    position = f"It is at block {heights.own:,} of {heights.newest:,} on channel {heights.channel}"
    if heights.peers is not None and heights.newest - heights.peers <= _TOLERATED_LAG:
        return CommitDelay(
            f"{position}, while other peers keep up",
            "Send clients to another peer until this one has caught up. If its height is rising, check its disk, its state "
            "database and its CPU. If not, read its log. To test its connections to the orderers, run:",
            "check",
        )
    return CommitDelay(
        f"{position}, and no peer keeps up with the orderers",
        "If the peers' heights are rising, reduce the load, or give them faster disks and more CPU. If not, their logs "
        "show why they receive no blocks. To test their connections to the orderers, run:",
        "check",
    )


def is_keeping_up(health: Health, state: NodeState) -> bool:
    """Return whether a node is known to be level with the other nodes on all of its channels."""
    compared = [one for one in _list_heights(health, state) if one.peers is not None or one.voters is not None]
    return bool(compared) and all(one.newest - one.own <= _TOLERATED_LAG for one in compared)


def _list_heights(health: Health, state: NodeState) -> list[_Heights]:
    voters = [one for one in health.nodes if one.node.role in VOTER_ROLES]
    peers = [one for one in health.nodes if one.node.role not in VOTER_ROLES and one.node != state.node]
    heights = []
    for figures in state.figures:
        if figures.height is not None:
            channel = figures.channel
            heights.append(
                _Heights(channel, figures.height, _find_highest(peers, channel), _find_highest(voters, channel))
            )
    return heights


def _find_highest(states: list[NodeState], channel: str) -> int | None:
    readings = (state.find_figures(channel) for state in states)
    return max((one.height for one in readings if one and one.height is not None), default=None)
