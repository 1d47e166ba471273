"""Compare the peers before their volumes are saved, so that a backup of a wrong state says so.

The mark is an annotation of the saved claim. A stopped peer cannot be compared, so the repair puts the same annotation on
its claims in the cluster, and a restore brings it back with them.
"""

from __future__ import annotations

from collections.abc import Callable, Mapping, Sequence
from dataclasses import replace
from typing import get_args

from bevel_tui.backup.backup_file import SavedVolume
from bevel_tui.backup.decide.backup_notes import describe_marked_states
from bevel_tui.backup.decide.decide_volumes import NodeCopy, VolumeProposal
from bevel_tui.clusters.connected_cluster import ConnectedCluster
from bevel_tui.clusters.nodes.compared_blocks import read_peer_states
from bevel_tui.network.ledger.peer_states import StateOutcome
from bevel_tui.records.labels import PEER_STATE
from bevel_tui.records.objects import KubeObject
from bevel_tui.text.enumerations import join_names


async def mark_states(
    proposal: VolumeProposal,
    copies: Sequence[NodeCopy],
    clusters: Mapping[str, ConnectedCluster],
    tell: Callable[[str], None],
) -> list[NodeCopy]:
    """Return `copies` with the marks that the comparison supports. A peer that was not compared keeps its own."""
    stopped_ids = {node.id for node in proposal.nodes if node.is_stopped}
    outcomes = await read_peer_states(clusters, proposal.network, proposal.steps, stopped_ids)
    by_id = {node.id: min(own.values(), key=get_args(StateOutcome).index) for node, own in outcomes.items()}
    marked = []
    unknown = []
    for copy in copies:
        outcome = by_id.get(copy.node.id)
        volumes = copy.volumes
        if outcome and outcome != "unknown":
            volumes = {name: _mark_volume(volume, outcome) for name, volume in volumes.items()}
        notes = describe_marked_states(copy.node.organization, volumes.values())
        for note in notes:
            tell(note)
        if outcome == "unknown" and not notes:
            unknown.append(f"{copy.node.organization}/{copy.node.release}")
        marked.append(replace(copy, volumes=volumes))
    if unknown:
        tell(f"The state of {join_names(unknown, most=3)} could not be compared with that of other peers.")
    return marked


def _mark_volume(volume: SavedVolume, outcome: str) -> SavedVolume:
    claim = KubeObject(volume.claim)
    annotations = dict(claim.annotations)
    if outcome == "same":
        annotations.pop(PEER_STATE, None)
    else:
        annotations[PEER_STATE] = outcome
    return replace(volume, claim={**volume.claim, "metadata": {**claim.meta, "annotations": annotations}})
