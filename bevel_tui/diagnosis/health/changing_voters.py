"""Find a channel's consenters while a change is unfinished, when the stored preset only says who they will be.

A new orderer follows the channel before it votes, and an orderer that the preset has dropped votes until its removal.
Outside an unfinished change, an orderer that only follows is a fault.
"""

from __future__ import annotations

from collections.abc import Sequence

from bevel_tui.diagnosis.configuration.readings import list_configurations
from bevel_tui.diagnosis.relations.ledger_nodes import NodeState
from bevel_tui.diagnosis.relations.new_members import has_unfinished_change
from bevel_tui.platforms.common.quorums import LedgerNode, count_majority
from bevel_tui.records.ledger_configuration import CONSENTERS
from bevel_tui.records.snapshot import ListedVoters, NetworkFacts, Snapshot


def list_changing_voters(
    snapshot: Snapshot, network: NetworkFacts, states: Sequence[NodeState]
) -> tuple[ListedVoters, ...]:
    """Return the consenters of each channel in which they are known to differ from the preset's orderers."""
    orderers = [state for state in states if state.node.role == "orderer"]
    if not orderers or not has_unfinished_change(snapshot, network):
        return ()
    lists = []
    for channel in sorted({figures.channel for state in states for figures in state.figures}):
        names = _name_consenters(_read_consenters(snapshot, network, channel), orderers, channel)
        releases = {state.node.release: state.node for state in orderers}
        if names and set(names) != releases.keys():
            nodes = tuple((releases[name].organization, name) for name in names if name in releases)
            strangers = tuple(name for name in names if name not in releases)
            lists.append(ListedVoters(channel, count_majority(len(names)), nodes, strangers))
    return tuple(lists)


def list_joining_channels(voters: Sequence[ListedVoters], node: LedgerNode) -> tuple[str, ...]:
    """Return the channels, among those of `list_changing_voters`, in which an orderer is not a consenter yet."""
    outside = (one.channel for one in voters if (node.organization, node.release) not in one.nodes)
    return tuple(outside) if node.role == "orderer" else ()


def _read_consenters(snapshot: Snapshot, network: NetworkFacts, channel: str) -> list[str]:
    """Return the release names in a channel's configuration, which are the first labels of the consenters' hosts."""
    for configuration in list_configurations(snapshot, network.name):
        setting = configuration.find_setting(CONSENTERS)
        if configuration.channel == channel and setting:
            return [address.partition(".")[0] for address in setting.items]
    return []


def _name_consenters(configured: list[str], orderers: Sequence[NodeState], channel: str) -> list[str]:
    """Return the `configured` names if Raft's own count agrees, because the peer that reported them may be behind.

    Otherwise, only the orderers that report being followers are known not to vote. Without any, return no names.
    """
    readings = {state.node.release: state.find_figures(channel) for state in orderers}
    size = max((figures.voters or 0 for figures in readings.values() if figures), default=0)
    if configured and size in (0, len(configured)):
        return configured
    names = [name for name, figures in readings.items() if figures is None or figures.voters]
    if not size or len(names) == len(readings):
        return []
    return [*names, *(f"consenter {number + 1}" for number in range(len(names), size))]
