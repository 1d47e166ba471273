"""Save the volumes of organizations' nodes as encrypted copies of their files, or as VolumeSnapshots."""

from __future__ import annotations

import asyncio
from collections.abc import Callable, Iterable, Iterator, Mapping, Sequence
from contextlib import contextmanager
from dataclasses import dataclass, field, replace
from functools import partial
from pathlib import Path

from bevel_tui.clusters.connect_clusters import close_connections, cluster_error, connect_some
from bevel_tui.clusters.connected_cluster import ConnectedCluster
from bevel_tui.clusters.kube.client import ApiError
from bevel_tui.clusters.nodes.node_control import StartedByOthers, run_while_stopped, start_node, wait_until_working
from bevel_tui.clusters.nodes.node_pods import NodePods
from bevel_tui.clusters.nodes.node_stops import NodeStops
from bevel_tui.clusters.operation import NetworkOperation, StopSignal
from bevel_tui.network.model import Network
from bevel_tui.operations.backup import volume_snapshots
from bevel_tui.operations.backup.backup_file import Backup, SavedVolume, file_stem, rename_new
from bevel_tui.operations.backup.decide.decide_volumes import Method, NodeCopy, VolumeProposal, decide_volumes
from bevel_tui.operations.backup.decide.volume_nodes import VolumeNode, advise_pause
from bevel_tui.operations.backup.volume_encryption import encrypt
from bevel_tui.operations.backup.volume_pod import CONCURRENT_PODS, delete_leftover_pods, run_volume_pod
from bevel_tui.plan.running.node_roles import find_endorser
from bevel_tui.platforms.common.organizations import namespace_of
from bevel_tui.platforms.common.pod_roles import find_roles
from bevel_tui.records.errors import BevelError, Code
from bevel_tui.records.labels import network_labels
from bevel_tui.tasks import gather_all

#: callback for progress messages, a sentence each
ReportProgress = Callable[[str], None]


@dataclass(frozen=True, slots=True)
class _SaveSettings:
    """The settings for saving volumes."""

    network: Network
    recipients: Sequence[str]
    folder: Path
    tell: ReportProgress
    clusters: Mapping[str, ConnectedCluster]
    stop_signal: StopSignal

    def find_pods(self, node: VolumeNode) -> NodePods:
        access, role = self.clusters[node.cluster], find_roles(self.network).get(node.id, "")
        return NodePods(access, node.namespace, node.release, node.replicas, node.chart, self.network, role)


@dataclass(slots=True)
class _SavedVolumes:
    """The volumes that were saved for the backup of one organization. After an error there are none."""

    backup: Backup
    volumes: list[SavedVolume] = field(default_factory=list)
    error: BevelError | None = None

    @contextmanager
    def record_error(self) -> Iterator[None]:
        """Keep an error of this organization, so that the others continue. Raises BevelError(usage), which concerns all."""
        try:
            yield
        except ApiError as error:
            self.error = cluster_error(None, error)
        except BevelError as error:
            if error.code is Code.USAGE:
                raise
            self.error = error


async def save(
    network: Network,
    backups: Sequence[Backup],
    recipients: Sequence[str],
    folder: Path,
    *,
    method: Method = "copy",
    releases: Sequence[str] = (),
    kubeconfig: str | None = None,
    tell: ReportProgress = lambda text: None,
    on_failure: Callable[[str, BevelError], None] | None = None,
) -> tuple[Backup, ...]:
    """Save the volumes of the backups' organizations, or only those of `releases` if any are named, and return
    the backups with them.

    Each node is stopped for its copy when `network.stop_rule` permits it. Files in `folder` are named ``.NAME.part`` until `publish`.
    `on_failure` gets the errors of single organizations; other errors are raised (BevelError). After any error, the files
    of the affected organizations are deleted and the nodes are started again.
    """
    results = {backup.organization: _SavedVolumes(backup) for backup in backups}
    own_organizations = [org for org in network.organizations if org.managed]
    clusters, unreachable = await connect_some(network, {org.cluster for org in own_organizations}, kubeconfig)
    homes = {
        org.name: (clusters[org.cluster], namespace_of(network, org))
        for org in own_organizations
        if org.cluster in clusters
    }
    for result in results.values():
        result.error = unreachable.get(result.backup.cluster)
    is_finished = False
    try:
        if any(result.error is None for result in results.values()):
            rule = partial(decide_volumes, organizations=results.keys(), method=method, releases=releases)
            stop_signal = StopSignal()
            async with NetworkOperation(network, clusters).hold(rule, stop_signal) as proposal:
                settings = _SaveSettings(proposal.network, recipients, folder, tell, clusters, stop_signal)
                await execute(settings, proposal, homes, results)
        await _finish_organizations(results, homes, tell, on_failure)
        is_finished = True
    except ApiError as error:
        raise cluster_error(None, error) from None
    finally:
        for name, result in results.items():
            if result.volumes and (result.error is not None or not is_finished):
                await _delete_saved_volumes(result, *homes[name], folder)
        await close_connections(clusters.values())
    return tuple(replace(result.backup, volumes=tuple(result.volumes)) for result in results.values())


async def _finish_organizations(
    results: Mapping[str, _SavedVolumes],
    homes: Mapping[str, tuple[ConnectedCluster, str]],
    tell: ReportProgress,
    on_failure: Callable[[str, BevelError], None] | None,
) -> None:
    """Wait for each organization's snapshots, and report or raise its error."""
    for name, result in results.items():
        if result.error is None:
            with result.record_error():
                result.volumes = await _wait_for_snapshots(result.volumes, *homes[name], tell)
        if result.error is not None:
            if on_failure is None:
                raise result.error
            on_failure(name, result.error)


async def execute(
    settings: _SaveSettings,
    proposal: VolumeProposal,
    homes: Mapping[str, tuple[ConnectedCluster, str]],
    results: Mapping[str, _SavedVolumes],
) -> None:
    """Stop each node in its turn, save its volumes, and fill `results`. `homes` has each organization's cluster and namespace."""
    for name, result in results.items():
        result.error = result.error or proposal.failures.get(name)
        if result.error is None:
            with result.record_error():
                await delete_leftover_pods(*homes[name], settings.network.name)
    await _start_left_nodes(settings, [node for node in proposal.nodes if node.is_left_stopped])
    copies = {copy.node.id: copy for copy in proposal.copies}
    stops = NodeStops(settings.network, proposal.steps, settings.clusters)
    places = asyncio.Semaphore(CONCURRENT_PODS)

    async def save_lane(lane: Sequence[VolumeNode]) -> None:
        for node in lane:
            result = results[node.organization]
            async with places:
                if result.error is None:
                    with result.record_error():
                        await _save_node(settings, copies[node.id], proposal.nodes, stops, result)

    for lanes in await plan_rounds([copy.node for copy in proposal.copies], stops):
        await gather_all(map(save_lane, lanes))


async def _start_left_nodes(settings: _SaveSettings, nodes: Sequence[VolumeNode]) -> None:
    for node in nodes:  # all at once, because they may need each other for a quorum
        await start_node(settings.find_pods(node))
    for node in nodes:
        await wait_until_working(settings.find_pods(node))
        settings.tell(f"An earlier backup left {node.release} stopped. The node is now running again.")


async def plan_rounds(
    nodes: Sequence[VolumeNode], stops: NodeStops
) -> tuple[list[list[VolumeNode]], list[list[VolumeNode]]]:
    """Two rounds of lanes. Peers are in the first one, so that the copies of the voters contain every block that they have.

    Nodes on which no service depends, such as a CA, have a lane for each organization.
    """
    by_ledger_node = {ledger_node: node for node in nodes if (ledger_node := stops.find_node(node.id))}
    ledger_lanes, _ = await stops.plan_lanes(list(by_ledger_node))
    lanes = [[by_ledger_node[ledger_node] for ledger_node in lane] for lane in ledger_lanes]
    other_lanes: dict[str, list[VolumeNode]] = {}
    for node in nodes:
        if node not in by_ledger_node.values():
            other_lanes.setdefault(node.organization, []).append(node)
    peer_lanes = [lane for lane in lanes if find_endorser(lane[0].chart) is not None]
    return peer_lanes, [*(lane for lane in lanes if lane not in peer_lanes), *other_lanes.values()]


async def _delete_saved_volumes(result: _SavedVolumes, access: ConnectedCluster, namespace: str, folder: Path) -> None:
    volumes, result.volumes = result.volumes, []
    for volume in volumes:
        if volume.file:
            _partial_path(folder, volume.file).unlink(missing_ok=True)
    if snapshot_names := [volume.snapshot["name"] for volume in volumes if volume.snapshot]:
        await volume_snapshots.delete_snapshots(access, namespace, snapshot_names)


def publish(folder: Path, volumes: Iterable[SavedVolume]) -> None:
    """Rename the complete files of `save` to their final names. Existing files are not replaced. Raises
    BevelError(usage)."""
    for volume in volumes:
        if volume.file:
            try:
                problem = (
                    "" if rename_new(_partial_path(folder, volume.file), folder / volume.file) else "It exists already"
                )
            except OSError as error:
                problem = str(error.strerror)
            if problem:
                message = f"{folder / volume.file} cannot be written: {problem}."
                raise BevelError(Code.USAGE, message, remedy="Name another folder.")


def _partial_path(folder: Path, name: str) -> Path:
    return folder / f".{name}.part"


async def _save_node(
    settings: _SaveSettings, copy: NodeCopy, everywhere: Sequence[VolumeNode], stops: NodeStops, result: _SavedVolumes
) -> None:
    """Add the volumes of one node to `result`. Snapshots are taken, but may not be stored yet."""
    node, volumes, kinds = copy.node, copy.volumes, copy.snapshot_classes
    is_ambiguous = sum(other_node.release == node.release for other_node in everywhere) > 1
    name = f"{node.release} of {node.organization}" if is_ambiguous else node.release
    if ledger_node := stops.find_node(node.id):
        async for report in stops.wait_for_turn(ledger_node, settings.stop_signal.check):
            settings.tell(report.text)
    settings.stop_signal.check()
    settings.tell(f"{name}: stopping it to {'copy' if kinds is None else 'take snapshots of'} its volumes")
    try:
        if kinds is None:
            await run_while_stopped(settings.find_pods(node), partial(_copy_volumes, settings, node, volumes, result))
        else:
            await run_while_stopped(
                settings.find_pods(node), partial(_take_snapshots, settings, node, volumes, kinds, result)
            )
    except StartedByOthers as pod:
        raise BevelError(
            Code.STEP_FAILED,
            f"Another program started pod {pod} in cluster {node.cluster} while the volumes of {node.release} were being "
            "saved. The volumes were not saved, because their content may have changed in the meantime.",
            remedy=advise_pause(node, settings.clusters[node.cluster].context),
        ) from None
    stops.note_return(node.id)
    settings.tell(f"{name}: it runs again")


async def _copy_volumes(
    settings: _SaveSettings, node: VolumeNode, volumes: Mapping[str, SavedVolume], result: _SavedVolumes
) -> None:
    async with run_volume_pod(
        settings.clusters[node.cluster], settings.network, node.namespace, node.claims, node.pod_spec
    ) as pod:
        for claim, volume in volumes.items():
            name = f"{file_stem(result.backup)}.{claim}.tar.gz.age"
            async with pod.archive(claim) as stream:
                written = await encrypt(stream.read, _partial_path(settings.folder, name), settings.recipients)
                # the end of the stream can still raise an error, and the file must be deleted then
                result.volumes.append(replace(volume, file=name, size=written.size, digest=written.digest))


async def _take_snapshots(
    settings: _SaveSettings,
    node: VolumeNode,
    volumes: Mapping[str, SavedVolume],
    kinds: Mapping[str, str],
    result: _SavedVolumes,
) -> None:
    time_digits = "".join(letter for letter in result.backup.taken if letter.isdigit())
    names = await volume_snapshots.take_snapshots(
        settings.clusters[node.cluster], node.namespace, kinds, time_digits, network_labels(settings.network.name)
    )
    for volume, name in zip(volumes.values(), names, strict=True):
        result.volumes.append(replace(volume, snapshot={"name": name}))


async def _wait_for_snapshots(
    volumes: Sequence[SavedVolume], access: ConnectedCluster, namespace: str, tell: ReportProgress
) -> list[SavedVolume]:
    """Wait until the snapshots among the volumes are stored, and return the volumes with their handles."""
    names = [volume.snapshot["name"] for volume in volumes if volume.snapshot]
    if names:
        tell(f"waiting for the provider to store the snapshots ({len(names)})")
    stored_snapshots = {
        snapshot["name"]: snapshot for snapshot in await volume_snapshots.wait_until_stored(access, namespace, names)
    }
    return [
        replace(volume, snapshot=stored_snapshots[volume.snapshot["name"]]) if volume.snapshot else volume
        for volume in volumes
    ]
