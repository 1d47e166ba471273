"""Advise on how to repair a forked ledger, or a peer with the wrong state.

If most voters are on one branch, only that branch can grow, and the other nodes can download it. They need no backup
for that, but their own volumes have the only copy of their branch, so those are saved first. Otherwise, the choice of a
branch is a business decision, which is left to the user.
"""

from __future__ import annotations

from collections.abc import Sequence

from bevel_tui.diagnosis.health.compared_states import CRASHED_STEP, UNCOMPARED_STEP
from bevel_tui.diagnosis.health.forks import list_divergences
from bevel_tui.diagnosis.health.model import BrokenLink, Health
from bevel_tui.diagnosis.relations.ledger_nodes import NodeState, read_shape
from bevel_tui.diagnosis.rules.resync_repair import advise_on_resync, list_resync_steps
from bevel_tui.network.ledger.ledger_forks import Divergence
from bevel_tui.platforms.common.quorums import LedgerNode, count_majority
from bevel_tui.records.commands import bevel_tui_command
from bevel_tui.records.remedy import Remedy
from bevel_tui.records.snapshot import NetworkFacts, Snapshot
from bevel_tui.text.enumerations import join_names

_NO_MAJORITY = (
    "No branch is known to have a majority of the nodes that produce blocks, so you have to choose the one to keep. Stop "
    "all clients and back up all volumes ({backup}), because each branch may have the only copy of "
    "confirmed transactions. Then scale the nodes on the other branches to 0, delete their claims, and deploy. See "
    "docs/recovery.md#a-fork-without-a-majority."
)
_NO_STATE_MAJORITY = (
    "No state is known to have a majority of the channel's peers, so find out which peer is wrong before you delete "
    "anything. Start any stopped peers, or add a peer, which validates all blocks again, and repeat the diagnosis. You can "
    "also ask another operator for that block's validation codes. See docs/recovery.md#a-peer-with-the-wrong-state."
)
_NO_STATE_EVIDENCE = (
    "This snapshot is missing the peer's validation codes, so don't rebuild it yet. Run `bevel-tui diagnose` on the running "
    "network, with permission for pods/portforward and the peers' Secrets. If the state is wrong, it prints the steps to "
    "rebuild the peer."
)


def advise_on_state(snapshot: Snapshot, network: NetworkFacts, health: Health, broken: BrokenLink) -> Remedy:
    """Return the steps that rebuild the peers with the wrong state, or say how to find out which ones those are.

    A new state database is not enough, because the peer would fill it according to the wrong codes in its own blocks.
    """
    if broken.is_unconfirmed and broken.step != CRASHED_STEP:
        return Remedy(_NO_STATE_EVIDENCE if broken.step == UNCOMPARED_STEP else _NO_STATE_MAJORITY)
    states = [link.state for link in health.list_similar_links(broken)]
    return advise_on_resync(snapshot, network, health, states, has_wrong_state=True)


def advise_on_fork(snapshot: Snapshot, network: NetworkFacts, health: Health) -> Remedy:
    """Return the steps that bring the nodes on the minority's branches back, or say that there is no majority."""
    by_channel = list_divergences(snapshot, network, health.nodes)
    minority = {divergence.node for divergences in by_channel.values() for divergence in divergences}
    if not all(_has_majority(network, health, *item, minority) for item in by_channel.items()):
        return Remedy(_NO_MAJORITY).fill(
            backup=bevel_tui_command(network.name, "backup --volumes copy --new-key branches.key")
        )
    states = [state for state in health.nodes if state.node in minority]
    remedy = Remedy(
        f"Most of the nodes that produce blocks agree, so keep their branch, and let {_join_nodes(states)} download it. "
        "Transactions that are only on the other branch must be sent again."
    )
    if any(_is_longer(health, channel, minority) for channel in by_channel):
        remedy += " The other branch has more blocks, so check whether it is the one that you need."
    down = [state for state in health.nodes if state.state == "down" and state.node not in minority]
    if down:
        remedy += f" Run `bevel-tui diagnose` again afterwards, because {_join_nodes(down)} could not be compared."
    return remedy + list_resync_steps(snapshot, network, states)


def _has_majority(
    network: NetworkFacts, health: Health, channel: str, divergences: Sequence[Divergence], minority: set[LedgerNode]
) -> bool:
    """Return whether most of a channel's voters are known to be on one branch, and keep their volumes in the repair."""
    shape = read_shape(network.document)
    services = [one for one in (shape.services if shape else ()) if (one.kind, one.channel) == ("consensus", channel)]
    voters = {node for service in services for node in service.quorum.list_nodes()}
    reported = health.channels[channel].count_voters()[1] if channel in health.channels else 0
    agreeing = voters.intersection(*(divergence.others for divergence in divergences)) - minority
    return len(agreeing) >= count_majority(max(len(voters), reported))


def _is_longer(health: Health, channel: str, minority: set[LedgerNode]) -> bool:
    heights = {True: 0, False: 0}
    for state in health.nodes:
        figures = state.find_figures(channel)
        if figures is not None:
            heights[state.node in minority] = max(heights[state.node in minority], figures.height or 0)
    return heights[True] > heights[False]


def _join_nodes(states: Sequence[NodeState]) -> str:
    return join_names([str(state.node) for state in states])
