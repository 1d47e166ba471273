"""Volumes in backups: copied from stopped nodes, encrypted on the way, and checked before they are restored."""

from __future__ import annotations

import asyncio
import tracemalloc
from collections.abc import AsyncIterator
from contextlib import AbstractAsyncContextManager
from dataclasses import replace
from pathlib import Path
from types import SimpleNamespace
from typing import Literal

import pyrage
import pytest
import pytest_asyncio

from bevel_tui import api
from bevel_tui.backup import volume_snapshots
from bevel_tui.backup.backup_file import Backup, SavedVolume
from bevel_tui.backup.check_archives import find_damaged_archives
from bevel_tui.backup.decide.damaged_volumes import (
    build_damage_error,
    select_ahead_of_blocks,
    select_omitted,
)
from bevel_tui.backup.volume_encryption import compute_digest, decrypt, encrypt
from bevel_tui.clusters.kube.client import KubeClient
from bevel_tui.clusters.nodes import node_stops
from bevel_tui.kubernetes_objects.argocd import TRACKING
from bevel_tui.records.errors import BevelError, Code
from bevel_tui.records.events import RunFinished
from bevel_tui.records.labels import RESTORED, STOPPED
from bevel_tui.records.objects import KubeObject
from bevel_tui.records.steps import ObjectRef
from bevel_tui.sandbox.apiserver.volume_files import pack_files
from bevel_tui.sandbox.process import ClusterSpec, RunningSandbox, serve
from tests.backup.snapshot_controller import VERSION, SnapshotController
from tests.operations.deploy.commands import run_bevel_tui
from tests.operations.deploy.raft_logs import log_leadership
from tests.operations.simulated_runs import make_options

pytestmark = [pytest.mark.sandbox, pytest.mark.timeout(300), pytest.mark.asyncio(loop_scope="module")]

NETWORK = api.load("fabric-one-cluster")
PEER_CLAIMS = ("datadir-couchdb-peer", "datadir-peer")
CONTEXT = NETWORK.clusters[0].context
DOMAINS = [cluster.domain for cluster in NETWORK.clusters if cluster.domain]
SPACE, CA = "supplychain-net", "fabric-ca-server-supplychain-ca"
KEY = pyrage.x25519.Identity.generate()
PUBLIC, PRIVATE = [str(KEY.to_public())], [str(KEY).encode()]


@pytest_asyncio.fixture(scope="module", loop_scope="module")
async def running(tmp_path_factory: pytest.TempPathFactory) -> AsyncIterator[RunningSandbox]:
    async with cluster(tmp_path_factory.mktemp("sandbox")) as running:
        await deploy(running)
        yield running


def cluster(folder: Path) -> AbstractAsyncContextManager[RunningSandbox]:
    return serve([ClusterSpec(CONTEXT)], speed=50, state_dir=folder, domains=DOMAINS)


async def events(running: RunningSandbox, *allowed: str) -> list[object]:
    return [event async for event in api.deploy(NETWORK, make_options(running, allow_destructive=allowed))]


async def deploy(running: RunningSandbox, *allowed: str) -> None:
    last = (await events(running, *allowed))[-1]
    assert isinstance(last, RunFinished) and last.exit_code == 0, last.error


async def save(
    running: RunningSandbox, folder: Path, *releases: str, method: Literal["copy", "snapshot"] = "copy"
) -> tuple[Backup, list[str]]:
    said: list[str] = []
    kubeconfig = str(running.kubeconfig)
    backup = (await api.take_backup(NETWORK, kubeconfig=kubeconfig))[0]
    backup = await api.save_volumes(
        NETWORK, backup, PUBLIC, folder, method=method, releases=releases, kubeconfig=kubeconfig, tell=said.append
    )
    sealed = api.seal_backup(backup, PUBLIC)
    api.publish_volumes(backup, folder)
    return api.unseal_backup(sealed, PRIVATE), said


async def interrupted_restore(empty: RunningSandbox, backup: Backup, folder: Path) -> None:
    """A restore that ends before the first volume is complete; a deployment is refused then."""

    def cancel_once(message: str) -> None:
        if not filling.cancelling():
            filling.cancel()

    filling = asyncio.create_task(
        api.restore_volumes(backup, CONTEXT, folder, PRIVATE, kubeconfig=str(empty.kubeconfig), tell=cancel_once)
    )
    await asyncio.wait({filling})
    assert filling.cancelled()
    assert "its volumes are incomplete" in str(await events(empty))


async def test_orderers_are_stopped_in_turn_with_the_leader_last(running: RunningSandbox, tmp_path: Path) -> None:
    away: list[int] = []

    async def follow() -> None:
        ready = dict.fromkeys(("orderer1", "orderer2", "orderer3"), True)
        async with await KubeClient.connect(CONTEXT, str(running.kubeconfig)) as client:
            async for _, found in client.watch("apps/v1", "StatefulSet", SPACE):
                name = (found.get("metadata") or {}).get("name", "").removeprefix("fabric-orderernode-")
                if name in ready:
                    ready[name] = (found.get("status") or {}).get("readyReplicas") == 1
                    away.append(list(ready.values()).count(False))

    log_leadership(running, CONTEXT, "orderer3")
    watching = asyncio.create_task(follow())
    _, said = await save(running, tmp_path, "orderer1", "orderer2", "orderer3")
    await ended(watching)
    assert max(away) == 1
    assert [line.partition(":")[0] for line in said if "stopping" in line] == ["orderer2", "orderer1", "orderer3"]


async def scale(client: KubeClient, name: str, replicas: int) -> None:
    await client.patch(ObjectRef("apps/v1", "StatefulSet", name, SPACE), {"spec": {"replicas": replicas}})
    async for _, found in client.watch("apps/v1", "StatefulSet", SPACE, fields=f"metadata.name={name}"):
        if found and found["status"].get("readyReplicas", 0) == replicas:
            return


async def test_stopped_orderer_is_saved_and_the_quorum_keeps_running(
    running: RunningSandbox, tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setattr(node_stops, "TIMEOUT_SECONDS", 0.0)
    stopped = ObjectRef("apps/v1", "StatefulSet", "fabric-orderernode-orderer2", SPACE)
    async with await KubeClient.connect(CONTEXT, str(running.kubeconfig)) as client:
        await scale(client, stopped.name, 0)
        try:
            backup, said = await save(running, tmp_path, "orderer2")
            assert [volume.name for volume in backup.volumes] == [f"datadir-{stopped.name}-0"]
            assert [line for line in said if line.startswith("orderer")] == [
                "orderer2: copying volumes; the node stays stopped"
            ]
            assert (await client.get(stopped))["spec"]["replicas"] == 0
            with pytest.raises(BevelError) as raised:
                await save(running, tmp_path / "second", "orderer1")
            assert raised.value.details == (
                f"{SPACE}/datadir-fabric-orderernode-orderer1-0 is not saved. bevel-tui did not stop supplychain/orderer1: "
                "channel allchannel needs a quorum of 2 of 3 orderers, and supplychain/orderer2 is down.",
            )
        finally:
            await scale(client, stopped.name, 1)


async def test_backup_waits_until_a_peer_reports_its_start(
    running: RunningSandbox, tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    logs, late_lines = running.clusters[CONTEXT].logs, []
    append = logs.append

    def hold_back_start(*place_and_text: str, **options: bool) -> None:
        if "Started peer" in place_and_text[-1]:
            late_lines.append(place_and_text)
        else:
            append(*place_and_text, **options)

    monkeypatch.setattr(logs, "append", hold_back_start)
    saving = asyncio.create_task(save(running, tmp_path, "peer0"))
    while not late_lines and not saving.done():
        await asyncio.sleep(0.05)
    assert not (await asyncio.wait({saving}, timeout=2))[0], "it has not waited"
    append(*late_lines[0])
    await asyncio.wait_for(saving, 60)


async def test_failed_organization_does_not_cost_the_others_their_volumes(
    running: RunningSandbox, tmp_path: Path
) -> None:
    kubeconfig, failed_organizations = str(running.kubeconfig), []
    backups = await api.take_backup(NETWORK, kubeconfig=kubeconfig)
    async with await KubeClient.connect(CONTEXT, kubeconfig) as client:
        quota = {
            "apiVersion": "v1",
            "kind": "ResourceQuota",
            "metadata": {"name": "no-jobs", "namespace": "carrier-net"},
        }
        await client.create({**quota, "spec": {"hard": {"count/jobs.batch": "0"}}})
        try:
            supplychain, carrier = await api.save_network_volumes(
                NETWORK,
                backups,
                PUBLIC,
                tmp_path,
                releases=("supplychain-ca", "carrier-ca"),
                kubeconfig=kubeconfig,
                on_failure=lambda organization, error: failed_organizations.append(organization),
            )
        finally:
            await client.delete(ObjectRef("v1", "ResourceQuota", "no-jobs", "carrier-net"))
    assert failed_organizations == ["carrier"] and carrier.volumes == ()
    assert [path.name for path in tmp_path.glob(".*.part")] == [f".{supplychain.volumes[0].file}.part"]


async def test_unreachable_cluster_is_not_reported_as_unknown_release(running: RunningSandbox, tmp_path: Path) -> None:
    backup = (await api.take_backup(NETWORK, kubeconfig=str(running.kubeconfig)))[0]
    (tmp_path / "empty").write_text("apiVersion: v1\nkind: Config\n")
    with pytest.raises(BevelError, match="no context"):
        await api.save_volumes(
            NETWORK, backup, PUBLIC, tmp_path, releases=["peer0"], kubeconfig=str(tmp_path / "empty")
        )


async def test_a_cancelled_copy_starts_its_node_again(running: RunningSandbox, tmp_path: Path) -> None:
    folder = tmp_path / "backups"
    copying = asyncio.create_task(save(running, folder, "supplychain-ca"))
    async with await KubeClient.connect(CONTEXT, str(running.kubeconfig)) as client:
        async for _, found in client.watch("apps/v1", "StatefulSet", SPACE, fields=f"metadata.name={CA}"):
            if STOPPED in ((found.get("metadata") or {}).get("labels") or {}):
                break
        copying.cancel()
        await asyncio.wait({copying})
        found = await client.get(ObjectRef("apps/v1", "StatefulSet", CA, SPACE))
    assert found is not None and found["spec"]["replicas"] == 1
    assert STOPPED not in (found["metadata"].get("labels") or {})
    assert not folder.exists() or not list(folder.iterdir())


async def test_a_node_that_another_program_starts_is_not_copied(running: RunningSandbox, tmp_path: Path) -> None:
    """Argo CD with selfHeal sets the replicas back that Git contains."""
    node = ObjectRef("apps/v1", "StatefulSet", CA, SPACE)

    async def heal() -> None:
        async with await KubeClient.connect(CONTEXT, str(running.kubeconfig)) as client:
            async for change, pod in client.watch("v1", "Pod", SPACE, fields=f"metadata.name={CA}-0"):
                if change == "DELETED" and pod:
                    await client.patch(node, {"spec": {"replicas": 1}})

    async with await KubeClient.connect(CONTEXT, str(running.kubeconfig)) as client:
        await client.patch(node, {"metadata": {"annotations": {TRACKING: "ledger:apps/StatefulSet:x"}}})
        healing = asyncio.create_task(heal())
        try:
            with pytest.raises(BevelError, match="Something else started pod") as refused:
                await save(running, tmp_path / "backups", "supplychain-ca")
        finally:
            await ended(healing)
            await client.patch(node, {"metadata": {"annotations": {TRACKING: None}}})
    assert "argocd app set ledger --sync-policy none" in refused.value.remedy
    assert not list(tmp_path.rglob("*.age*"))


async def test_a_node_left_stopped_is_started_by_the_next_backup(running: RunningSandbox, tmp_path: Path) -> None:
    async with await KubeClient.connect(CONTEXT, str(running.kubeconfig)) as client:
        left = {"metadata": {"labels": {STOPPED: "1"}}, "spec": {"replicas": 0}}
        await client.patch(ObjectRef("apps/v1", "StatefulSet", "fabric-peernode-peer0", SPACE), left)
        assert "scale --replicas=1 statefulset/fabric-peernode-peer0" in str(await events(running))
        _, said = await save(running, tmp_path, "supplychain-ca")
        found = await client.get(ObjectRef("apps/v1", "StatefulSet", "fabric-peernode-peer0", SPACE))
    assert found is not None and found["spec"]["replicas"] == 1
    assert said[0].startswith("An earlier backup left peer0 stopped")


async def test_a_file_that_differs_from_the_backup_is_reported(running: RunningSandbox, tmp_path: Path) -> None:
    backup, _ = await save(running, tmp_path, "supplychain-ca")
    file = tmp_path / backup.volumes[0].file
    file.write_bytes(file.read_bytes()[:-1])
    with pytest.raises(BevelError) as checked:
        await api.check_volumes(backup, CONTEXT, tmp_path, kubeconfig=str(running.kubeconfig))
    assert checked.value.code is Code.USAGE and "corrupted" in checked.value.message
    with pytest.raises(BevelError) as refused:
        await api.restore_volumes(backup, CONTEXT, tmp_path, PRIVATE, kubeconfig=str(running.kubeconfig))
    assert refused.value.code is Code.STEP_FAILED and "corrupted" in refused.value.message


async def test_an_archive_that_was_saved_without_its_end_is_found(tmp_path: Path) -> None:
    archive = pack_files({"ledger": b"blocks"})
    volumes = []
    for name, content in {"whole": archive, "cut": archive[:-1], "empty": b""}.items():
        (tmp_path / name).write_bytes(pyrage.encrypt(content, [KEY.to_public()]))
        claim = {"metadata": {"name": name}}
        volumes.append(SavedVolume(release="ca", claim=claim, file=name, digest=compute_digest(tmp_path / name)))
    volumes.append(SavedVolume(release="ca", claim={"metadata": {"name": "deleted"}}, file="deleted"))
    damaged = await find_damaged_archives(SimpleNamespace(volumes=volumes), tmp_path, PRIVATE, print)
    assert damaged.keys() == {"cut", "empty", "deleted"}


async def test_a_drill_that_finds_a_cut_archive_warns_against_deploying() -> None:
    place = {"cluster": "east", "context": "east", "taken": "2027-03-01T00:00:00Z"}
    backup = Backup(network="trade", organization="maker", objects=(), **place)
    error = build_damage_error(backup, None, {"data": "It is cut."}, (), "spare", None)
    assert error.remedy.splitlines()[0] == (
        "If this was a drill, don't deploy. Delete the copy, and take a new backup: bevel-tui cleanup trade --context spare"
    )


@pytest.mark.parametrize(("blocks_from", "is_ahead"), [("2027-02-01T00:00:00Z", True), ("2027-04-01T00:00:00Z", False)])
async def test_a_state_database_is_not_restored_beside_older_blocks(blocks_from: str, is_ahead: bool) -> None:
    state, blocks = [SavedVolume(release="peer", claim={"metadata": {"name": name}}) for name in PEER_CLAIMS]
    backup = SimpleNamespace(volumes=(state, blocks), taken="2027-03-01T00:00:00Z")
    claims = {blocks.name: KubeObject({"metadata": {"annotations": {RESTORED: blocks_from}}})}
    assert select_ahead_of_blocks(backup, [state], claims) == ([state] if is_ahead else [])


@pytest.mark.parametrize(
    ("damaged", "omitted"),
    [("datadir-peer", {"datadir-peer", "datadir-couchdb-peer"}), ("datadir-couchdb-peer", {"datadir-couchdb-peer"})],
)
async def test_a_state_database_is_never_restored_without_its_blocks(damaged: str, omitted: set[str]) -> None:
    volumes = [SavedVolume(release="peer", claim={"metadata": {"name": name}}) for name in PEER_CLAIMS]
    assert {volume.name for volume in select_omitted(volumes, (), [damaged])} == omitted


async def test_a_large_volume_streams_through_little_memory(tmp_path: Path) -> None:
    piece, pieces, peak = bytes(32 * 1024), iter(range(2048)), [0]

    async def read() -> bytes:
        return piece if next(pieces, None) is not None else b""

    async def write(data: bytes) -> None:
        peak[0] = max(peak[0], len(data))

    tracemalloc.start()
    written = await encrypt(read, tmp_path / "large", PUBLIC)
    await decrypt(tmp_path / "large", PRIVATE, write)
    most = tracemalloc.get_traced_memory()[1]
    tracemalloc.stop()
    assert written.size == 2048 * len(piece) and written.digest == compute_digest(tmp_path / "large")
    assert most < 8 * 1024 * 1024 and peak[0] < 1024 * 1024


async def test_a_full_disk_leaves_no_file(tmp_path: Path) -> None:
    async def read() -> bytes:
        raise OSError(28, "No space left on device")

    with pytest.raises(BevelError) as refused:
        await encrypt(read, tmp_path / "part", PUBLIC)
    assert "No space left" in refused.value.message and not (tmp_path / "part").exists()


def consumer(claim: str) -> dict[str, object]:
    volumes = [{"name": "v", "persistentVolumeClaim": {"claimName": claim}}]
    spec = {"containers": [{"name": "main", "image": "image"}], "volumes": volumes}
    return {"apiVersion": "v1", "kind": "Pod", "metadata": {"name": "consumer", "namespace": SPACE}, "spec": spec}


async def ended(task: asyncio.Task[None]) -> None:
    task.cancel()
    await asyncio.wait({task})


def with_lost(backup: Backup) -> Backup:
    """The backup with one more volume before the others, whose snapshot the provider has lost."""
    kept = backup.volumes[0]
    assert kept.snapshot is not None
    claim = {**kept.claim, "metadata": {**kept.claim["metadata"], "name": "lost"}}
    lost = replace(kept, claim=claim, snapshot={**kept.snapshot, "name": "lost", "handle": "gone"})
    return replace(backup, volumes=(lost, *backup.volumes))


async def test_snapshots_are_taken_where_the_driver_has_them(
    running: RunningSandbox, tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setattr(volume_snapshots, "_REPEATED", 1.0)
    provider, claim = SnapshotController(), f"ca-server-db-pvc-{CA}-0"
    async with await KubeClient.connect(CONTEXT, str(running.kubeconfig)) as client:
        await provider.install(client)
        playing = asyncio.create_task(provider.run(client, running.clusters[CONTEXT].volumes))
        backup, _ = await save(running, tmp_path, "supplychain-ca", method="snapshot")
        content = (await client.list(VERSION, "VolumeSnapshotContent"))[0]
        await ended(playing)
    assert content["spec"]["deletionPolicy"] == "Retain", "it outlives the cluster"
    assert [volume.snapshot and volume.snapshot["handle"] for volume in backup.volumes] == ["snap-0"]
    assert not list(tmp_path.glob("*.age"))
    async with cluster(tmp_path / "second") as empty:
        volumes, kubeconfig = empty.clusters[CONTEXT].volumes, str(empty.kubeconfig)
        async with await KubeClient.connect(CONTEXT, kubeconfig) as client:
            await provider.install(client)
            await api.restore_backup(backup, CONTEXT, kubeconfig=kubeconfig)
            await interrupted_restore(empty, backup, tmp_path)
            playing = asyncio.create_task(provider.run(client, volumes))
            with pytest.raises(BevelError, match="gone not found"):  # the other volume is completed
                await api.restore_volumes(with_lost(backup), CONTEXT, tmp_path, PRIVATE, kubeconfig=kubeconfig)
            assert await api.restore_volumes(backup, CONTEXT, tmp_path, PRIVATE, kubeconfig=kubeconfig) == 0
            await client.create(consumer(claim))  # the StorageClass waits for one
            async for _, found in client.watch("v1", "PersistentVolumeClaim", SPACE):
                if (found.get("status") or {}).get("phase") == "Bound":
                    break
            while volumes.read(found["spec"]["volumeName"]) != provider.stored["snap-0"].content:
                await asyncio.sleep(0.05)
            await ended(playing)
        assert found["metadata"]["name"] == claim


async def test_files_are_copied_where_there_are_no_snapshots(running: RunningSandbox, tmp_path: Path) -> None:
    async with await KubeClient.connect(CONTEXT, str(running.kubeconfig)) as client:
        for one in await client.list(VERSION, "VolumeSnapshotClass"):
            await client.delete(ObjectRef(VERSION, "VolumeSnapshotClass", one["metadata"]["name"]))
    backup, _ = await save(running, tmp_path, "supplychain-ca", method="snapshot")
    assert [volume.snapshot for volume in backup.volumes] == [None]
    assert (tmp_path / backup.volumes[0].file).exists()


async def test_the_commands_keep_and_find_the_files(running: RunningSandbox, tmp_path: Path) -> None:
    (tmp_path / "key").write_bytes(PRIVATE[0])

    folder = tmp_path / "backups"
    options = ("--to", PUBLIC[0], "-o", str(folder), "--volumes", "copy", "--release", "supplychain-ca")
    preset = ("--preset", "fabric-one-cluster", "--as", "supplychain")
    code, listed, told = await run_bevel_tui(running, "backup", *preset, *options)
    files = sorted(folder.iterdir())
    assert code == 1 and len(files) == 2 and all(f"{file}: " in listed for file in files), told
    assert "--volumes needed" in told  # a CA's volume does not have the channels
    code, listed, told = await run_bevel_tui(running, "restore", str(files[0]), "--key", str(tmp_path / "key"))
    assert code == 0 and "0 of 1 volumes were created" in listed, told
    assert "is left unchanged, so its data differs from the backup" in told
