"""VolumeSnapshots of a backup, on a driver that behaves as external-snapshotter does."""

from __future__ import annotations

import asyncio
from collections.abc import AsyncIterator
from contextlib import asynccontextmanager
from typing import Any

import pytest
import pytest_asyncio

from bevel_tui.backup import volume_snapshots as snapshots
from bevel_tui.clusters.connected_cluster import ConnectedCluster
from bevel_tui.clusters.kube.client import KubeClient
from bevel_tui.records.errors import BevelError
from bevel_tui.records.steps import ObjectRef
from bevel_tui.sandbox.process import ClusterSpec, RunningSandbox, serve
from tests.backup.snapshot_controller import DRIVER, VERSION, SnapshotController

pytestmark = [pytest.mark.sandbox, pytest.mark.timeout(120), pytest.mark.asyncio(loop_scope="module")]

SPACE, LABELS = "carrier", {"app.kubernetes.io/part-of": "network"}
CLAIM: dict[str, Any] = {
    "apiVersion": "v1",
    "kind": "PersistentVolumeClaim",
    "metadata": {"name": "data", "namespace": SPACE},
    "spec": {
        "accessModes": ["ReadWriteOnce"],
        "storageClassName": "standard",
        "resources": {"requests": {"storage": "1Gi"}},
    },
}


@pytest_asyncio.fixture(scope="module", loop_scope="module")
async def running(tmp_path_factory: pytest.TempPathFactory) -> AsyncIterator[RunningSandbox]:
    async with serve([ClusterSpec("one")], speed=50, state_dir=tmp_path_factory.mktemp("sandbox")) as running:
        async with await KubeClient.connect("one", str(running.kubeconfig)) as client:
            await SnapshotController().install(client)
            await client.create({"apiVersion": "v1", "kind": "Namespace", "metadata": {"name": SPACE}})
        yield running


@asynccontextmanager
async def driver(running: RunningSandbox, provider: SnapshotController) -> AsyncIterator[ConnectedCluster]:
    """The cluster with a volume and this provider's driver. Nothing of them is left at the end."""
    volumes = running.clusters["one"].volumes
    async with await KubeClient.connect("one", str(running.kubeconfig)) as client:
        playing = asyncio.create_task(provider.run(client, volumes))
        try:
            await client.create(CLAIM)
            await bound(client)
            yield ConnectedCluster("one", "one", None, client)
            for one in await client.list(VERSION, "VolumeSnapshot", SPACE):
                await client.delete(ObjectRef(VERSION, "VolumeSnapshot", one["metadata"]["name"], SPACE))
            await emptied(client)
        finally:
            playing.cancel()
            await asyncio.wait({playing})


async def bound(client: KubeClient) -> dict[str, Any]:
    """The claim, once it has a volume."""
    async for _, claim in client.watch("v1", "PersistentVolumeClaim", SPACE):
        if ((claim or {}).get("status") or {}).get("phase") == "Bound":
            return claim
    raise AssertionError("a watch has no end")


async def emptied(client: KubeClient) -> None:
    """Delete the claim, and wait until it is gone."""
    ref = ObjectRef("v1", "PersistentVolumeClaim", "data", SPACE)
    if await client.get(ref) is not None:
        await client.delete(ref)
    while await client.get(ref) is not None:
        await asyncio.sleep(0.02)


async def saved(access: ConnectedCluster) -> list[dict[str, str]]:
    return await snapshots.wait_until_stored(
        access, SPACE, await snapshots.take_snapshots(access, SPACE, {"data": "snapshots"}, "1", LABELS)
    )


async def restore(access: ConnectedCluster, snapshot: dict[str, str]) -> None:
    await access.client.create(snapshots.build_claim_from_snapshot(CLAIM, snapshot))
    await snapshots.import_snapshot(access, SPACE, snapshot, LABELS)


async def test_a_temporary_error_does_not_end_the_backup(running: RunningSandbox) -> None:
    async with driver(running, SnapshotController(failures=2)) as access:
        assert await saved(access) == [{"name": "data-1", "driver": DRIVER, "handle": "snap-0", "size": str(1024**3)}]


async def test_a_snapshot_can_be_restored_twice(running: RunningSandbox) -> None:
    provider = SnapshotController()
    async with driver(running, provider) as access:
        kept = await saved(access)
        for _ in range(2):
            await emptied(access.client)
            await access.client.delete(ObjectRef(VERSION, "VolumeSnapshot", "data-1", SPACE))
            await restore(access, kept[0])
            claim = await bound(access.client)
            content = running.clusters["one"].volumes.read(claim["spec"]["volumeName"])
            assert content == provider.stored["snap-0"].content


async def test_a_restored_volume_is_as_large_as_its_snapshot(running: RunningSandbox) -> None:
    async with driver(running, SnapshotController(smallest=10 * 1024**3)) as access:
        kept = await saved(access)
        await emptied(access.client)
        await restore(access, kept[0])
        claim = await bound(access.client)
        assert claim["spec"]["resources"]["requests"]["storage"] == str(10 * 1024**3)


async def test_a_lost_snapshot_ends_the_restore(running: RunningSandbox, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(snapshots, "_REPEATED", 0.5)
    provider = SnapshotController()
    async with driver(running, provider) as access:
        kept = await saved(access)
        await emptied(access.client)
        await access.client.delete(ObjectRef(VERSION, "VolumeSnapshot", "data-1", SPACE))
        provider.stored.clear()
        with pytest.raises(BevelError, match="snap-0 not found"):
            await snapshots.import_snapshot(access, SPACE, kept[0], LABELS)


async def test_a_failed_backup_leaves_no_snapshot(running: RunningSandbox, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(snapshots, "_REPEATED", 0.5)
    async with driver(running, SnapshotController(failures=1000)) as access:
        with pytest.raises(BevelError, match="DeadlineExceeded"):
            await snapshots.take_snapshots(access, SPACE, {"data": "snapshots"}, "1", LABELS)
        assert await access.client.list(VERSION, "VolumeSnapshot", SPACE) == []
