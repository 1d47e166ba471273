"""Refuse to delete a copy of the ledger unless another one has just been seen.

This applies to every run that deletes volumes of a ledger that is meant to go on, and separately to each channel and
each shared collection of private data. A node that responds is judged by its height. Any other node is judged by its
volume, which is current if the node runs, if the deleted nodes do not, or if no quorum can have committed without it.
Nodes that cannot be seen at all, such as a partner's, only count through the blocks that they still send.
"""

from __future__ import annotations

from collections.abc import Collection, Iterable, Iterator, Mapping, Sequence
from typing import NamedTuple

from bevel_tui.network.ledger.services import list_private_stores, list_services
from bevel_tui.network.model import Network
from bevel_tui.plan.decide.gate.destructive_changes import describe_last_copy, starts_new_ledger
from bevel_tui.plan.decide.obsolete_releases import PREFIX
from bevel_tui.plan.decide.proposal import PlannedProposal
from bevel_tui.plan.decide.removals.seen_nodes import SeenVolume, ask_nodes, find_volume
from bevel_tui.plan.observed.observed_state import pair_each
from bevel_tui.plan.observed.questions import NodeReadings
from bevel_tui.plan.step_queries import select_releases
from bevel_tui.platforms.common.membership import list_nodes, list_nodes_with_keys
from bevel_tui.platforms.common.permanent_facts import PermanentFacts
from bevel_tui.platforms.registry import platform
from bevel_tui.records.effects import Effect
from bevel_tui.records.steps import NamespaceStep, ReleaseStep, Step
from bevel_tui.text.enumerations import join_names

#: the roles of the nodes that store a ledger without channels
_STORING_ROLES = ("validator", "member", "steward", "notary", "node")
#: how many blocks a working voter may be behind a node that was asked a moment earlier
_VOTER_LAG = 1


class _Replicas(NamedTuple):
    """Data that several nodes store: those that the run deletes, and the others. `title` names it in a sentence."""

    title: str
    channel: str
    deleted: Sequence[ReleaseStep]
    others: Sequence[ReleaseStep]


def list_last_copies_in_purge(proposal: PlannedProposal) -> list[Effect]:
    """Return the losses of a purge that is limited to some organizations. Purging all of them is meant to end it."""
    facts = proposal.former_state or proposal.new_state  # without records, the preset is all that is known
    if facts is None or not proposal.command.purge:
        return []
    purged = [step for step in select_releases(proposal.all_steps) if proposal.running.is_own(step)]
    ending = {step.organization for step in purged}
    if all(one.managed for one in proposal.network.organizations):
        ending |= {one.name for one in facts.applied.organizations if one.cluster in proposal.attendance.lost_clusters}
    if ending.issuperset(one.name for one in facts.applied.organizations):
        return []
    return _list_last_copies(proposal, facts, purged, list_nodes_with_keys(facts))


def list_last_copies_in_deployment(proposal: PlannedProposal, removed: Sequence[Step]) -> list[Effect]:
    """Return the losses of a deployment that removes nodes. `removed` holds the steps whose objects exist."""
    facts = proposal.former_state
    if facts is None or starts_new_ledger(proposal.effects):
        return []
    step_ids = {step.id.removeprefix(PREFIX) for step in removed}
    deleted_namespaces = {(step.cluster, step.namespace) for step in removed if isinstance(step, NamespaceStep)}
    deleted = [
        step
        for step in select_releases(proposal.former_steps)
        if step.id in step_ids or (step.cluster, step.namespace) in deleted_namespaces
    ]
    return _list_last_copies(proposal, facts, deleted, list_nodes(proposal.network)) if deleted else []


def _list_last_copies(
    proposal: PlannedProposal,
    facts: PermanentFacts,
    deleted: Sequence[ReleaseStep],
    staying: Collection[tuple[str, str]],
) -> list[Effect]:
    network = facts.applied
    all_replicas = [one for one in _list_replicas(proposal, facts, deleted, staying) if one.deleted]
    steps = {step.id: step for one in all_replicas for step in (*one.deleted, *one.others)}
    volumes = dict(pair_each(lambda step_id: find_volume(proposal, network, steps[step_id]), steps))
    # The deleted nodes are asked first, so that blocks which arrive in between do not make the others look behind.
    readings = ask_nodes(proposal, network, (step for one in all_replicas for step in one.deleted))
    readings = {**readings, **ask_nodes(proposal, network, (step for one in all_replicas for step in one.others))}
    has_run = facts.is_complete or facts.completed is not None or not proposal.running.has_records
    effects = []
    for replicas in all_replicas:
        holders = [
            step
            for step in replicas.deleted
            if _may_have_blocks(volumes[step.id], _read_height(step, replicas.channel, readings), has_run=has_run)
        ]
        if holders and not _has_other_copy(network, replicas, volumes, readings):
            effects.append(_describe_loss(replicas, holders, is_joined=network.platform.joins_chain))
    return effects


def _list_replicas(
    proposal: PlannedProposal,
    facts: PermanentFacts,
    deleted: Sequence[ReleaseStep],
    staying: Collection[tuple[str, str]],
) -> Iterator[_Replicas]:
    steps = select_releases(proposal.former_steps or proposal.plan.steps)
    deleted_nodes = {(step.organization, step.release) for step in deleted}

    def divide(title: str, channel: str, nodes: Collection[tuple[str, str]]) -> _Replicas:
        holders = [step for step in steps if (step.organization, step.release) in nodes]
        going = [step for step in holders if (step.organization, step.release) in deleted_nodes]
        others = [step for step in holders if step not in going and (step.organization, step.release) in staying]
        return _Replicas(title, channel, going, others)

    map_channel_nodes = platform(facts.applied.platform.type).map_channel_nodes
    if map_channel_nodes is None:
        yield divide("the ledger", "", [node for role in _STORING_ROLES for node in list_nodes_with_keys(facts, role)])
    else:
        for channel, nodes in map_channel_nodes(facts).items():
            yield divide(f"channel {channel}", channel, nodes)
    for store in list_private_stores(facts.applied):
        shared = divide(store.title, store.channel, [(node.organization, node.release) for node in store.holders])
        # data that no other node is meant to have is part of deleting its owner
        if shared.others and not (store.is_implicit or store.is_divided):
            yield shared


def _read_height(step: ReleaseStep, channel: str, readings: NodeReadings) -> int | None:
    """Return a node's height, which is 0 if it responds without that channel, or None if it is unknown."""
    channels = readings.get(step.id)
    if channels is None:
        return None
    return channels[channel].height if channel in channels else 0


def _may_have_blocks(volume: SeenVolume | None, height: int | None, *, has_run: bool) -> bool:
    """Return whether a node may have blocks. A height of 0 only counts if no deployment has ever finished."""
    if height or (height == 0 and not has_run):
        return bool(height)
    return volume is None or volume.has_data


def _has_other_copy(
    network: Network, replicas: _Replicas, volumes: Mapping[str, SeenVolume | None], readings: NodeReadings
) -> bool:
    heights = (_read_height(step, replicas.channel, readings) for step in replicas.deleted)
    newest = max((height for height in heights if height is not None), default=None)
    quorums = [service.quorum for service in list_services(network) if service.kind == "consensus"]
    voters = {node for quorum in quorums for node in quorum.list_nodes()}
    voter_ids = {node.id for node in voters}
    deleted_voters = {node for node in voters if any(step.id == node.id for step in replicas.deleted)}
    if not any(quorum.is_met(deleted_voters) for quorum in quorums) and _is_receiving(network, replicas, readings):
        return True
    deleted_volumes = (volumes[step.id] for step in replicas.deleted)
    may_be_ahead = newest is not None or any(volume is None or volume.is_running for volume in deleted_volumes)
    stopped_ids = set()
    for step in replicas.others:
        height = _read_height(step, replicas.channel, readings)
        volume = volumes[step.id]
        if height is not None:
            lag = _VOTER_LAG if step.id in voter_ids else 0
            if newest == 0 or (height > 0 and height + lag >= (newest or 0)):
                return True
        elif volume is not None and volume.has_data:
            if volume.is_running or not may_be_ahead:
                return True
            stopped_ids.add(step.id)
    other_voters = {node for node in voters if node.id not in stopped_ids}
    return bool(quorums) and not any(quorum.is_met(other_voters) for quorum in quorums)


def _is_receiving(network: Network, replicas: _Replicas, readings: NodeReadings) -> bool:
    """Return whether a deleted node has a recent block, and more peers than the other deleted nodes can account for."""
    metrics = platform(network.platform.type).checks().node_metrics(network)
    heads = (readings.get(step.id, {}).get(replicas.channel) for step in replicas.deleted)
    return metrics is not None and any(
        head is not None and (head.peers or 0) >= len(replicas.deleted) and metrics.has_recent_block(head)
        for head in heads
    )


def _describe_loss(replicas: _Replicas, holders: Sequence[ReleaseStep], *, is_joined: bool) -> Effect:
    deleted = _name_nodes(holders)
    sentence = f"deleting {deleted} would delete the last copy of {replicas.title}, because no other node stores it"
    if replicas.others or is_joined:
        others = _name_nodes(replicas.others) if replicas.others else "the partners' nodes"
        sentence = (
            f"deleting {deleted} may delete the last copy of {replicas.title}, because no current copy was seen on "
            f"{others}"
        )
    result = f"{deleted} may have had the last copy of {replicas.title}"
    return describe_last_copy(replicas.title, sentence, result)


def _name_nodes(steps: Iterable[ReleaseStep]) -> str:
    return join_names([f"{step.organization}/{step.release}" for step in steps], most=4)
