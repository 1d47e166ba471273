"""Put what is known about each peer's state into its saved claims, so that a backup of a wrong state says so.

`clusters.nodes.store_damage` finds the damage, and marks the claims in the cluster. Peers that differ without a majority
are only noted in the backup, because nothing shows which of them is wrong.
"""

from __future__ import annotations

from collections.abc import Callable, Mapping, Sequence
from dataclasses import replace

from bevel_tui.backup.backup_file import SavedVolume
from bevel_tui.backup.decide.damaged_volumes import DIFFERS, describe_marked_states
from bevel_tui.backup.decide.decide_volumes import NodeCopy, VolumeProposal
from bevel_tui.clusters.connected_cluster import ConnectedCluster
from bevel_tui.clusters.interfaces import ClusterClient
from bevel_tui.clusters.nodes.store_damage import store_damage
from bevel_tui.network.ledger.damage_marks import format_state_mark, read_state_mark
from bevel_tui.records.labels import PEER_STATE
from bevel_tui.records.objects import KubeObject
from bevel_tui.records.steps import ObjectRef
from bevel_tui.text.enumerations import join_names


async def mark_states(
    proposal: VolumeProposal,
    copies: Sequence[NodeCopy],
    clusters: Mapping[str, ConnectedCluster],
    tell: Callable[[str], None],
) -> list[NodeCopy]:
    """Return `copies` with the marks of their peers."""
    node_ids = {copy.node.id for copy in copies}
    peers = await store_damage(proposal.network, proposal.steps, clusters, node_ids, is_survey=True)
    marked = []
    unknown = []
    for copy in copies:
        peer = peers.get(copy.node.id)
        if peer is None:
            marked.append(copy)
            continue
        saved_mark = read_state_mark(KubeObject(volume.claim) for volume in copy.volumes.values())
        mark = saved_mark if saved_mark and saved_mark.is_proven else peer.mark
        annotations = format_state_mark(mark)
        if mark is None and peer.comparison == DIFFERS:
            annotations[PEER_STATE] = DIFFERS
        volumes = {name: _annotate(volume, annotations) for name, volume in copy.volumes.items()}
        notes = describe_marked_states(copy.node.organization, volumes.values())
        for note in notes:
            tell(note)
        if not notes and peer.comparison == "unknown":
            unknown.append(peer.name)
        marked.append(replace(copy, volumes=volumes))
    if unknown:
        tell(f"The state of {join_names(unknown, most=3)} could not be compared with that of other peers.")
    return marked


async def add_late_mark(copy: NodeCopy, client: ClusterClient) -> NodeCopy:
    """Return `copy` with the mark that its claims have got while the node waited for its turn. Raises ApiError."""
    refs = (ObjectRef("v1", "PersistentVolumeClaim", name, copy.node.namespace) for name in copy.volumes)
    mark = read_state_mark([KubeObject(await client.get(ref)) for ref in refs])
    if mark is None:
        return copy
    volumes = {name: _annotate(volume, format_state_mark(mark)) for name, volume in copy.volumes.items()}
    return replace(copy, volumes=volumes)


def _annotate(volume: SavedVolume, changes: Mapping[str, str | None]) -> SavedVolume:
    claim = KubeObject(volume.claim)
    annotations = {name: text for name, text in {**claim.annotations, **changes}.items() if text is not None}
    return replace(volume, claim={**volume.claim, "metadata": {**claim.meta, "annotations": annotations}})
