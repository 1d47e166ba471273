"""Which objects a restore of volumes creates and deletes, and which data each claim gets.

The clusters are in memory and run no programs, so a stand-in takes the place of the pod that mounts the claims.
"""

import asyncio
import contextlib
from dataclasses import replace

import pytest

from bevel_tui.backup import restore_volumes
from bevel_tui.backup.volume_snapshots import build_claim_from_snapshot
from bevel_tui.diagnosis.preflight.storage import DEFAULT_CLASS
from bevel_tui.plan.observed.data_origins import RESTORED_FOR
from bevel_tui.records.errors import BevelError
from bevel_tui.records.labels import RESTORED
from tests.backup.backup_keys import ARCHIVE, PRIVATE_KEY, write_archive
from tests.backup.backup_model import CLAIM, TAKEN, deploy, make_object
from tests.backup.memory_clusters import serve

BLOCKS, STATE = "datadir-fabric-peernode-peer0-0", "datadir-couchdb-fabric-peernode-peer0-0"
OTHER_BLOCKS = "datadir-fabric-peernode-peer1-0"


class VolumeRestore:
    """A restore into context spare, which has the organization's namespace. It is also the pod."""

    def __init__(self, layout, folder, monkeypatch):
        self.model, self.folder = deploy(layout), folder
        self.backup = self.model.back_up(volumes=True)
        self.volumes = {volume.name: volume for volume in self.backup.volumes}
        self.model.restore_objects(self.backup, "spare")
        self.monkeypatch = monkeypatch
        self.mounted, self.data, self.read, self.told = [], {}, [], []
        monkeypatch.setattr(restore_volumes, "run_volume_pod", self._run_pod)
        monkeypatch.setattr(restore_volumes, "record_positions", self._read_positions)

    def connect(self):
        self.cluster = serve(self.model, self.monkeypatch)["spare"]

    async def start(self, *volumes, **options):
        backup = replace(self.backup, volumes=volumes)
        return await restore_volumes.restore(
            backup, "spare", self.folder, [PRIVATE_KEY], tell=self.told.append, **options
        )

    async def fill(self, claim, send):
        async def write(data):
            self.data[claim] = self.data.get(claim, b"") + data

        await send(write)

    @contextlib.asynccontextmanager
    async def _run_pod(self, _access, _network, _namespace, claims, _spec):
        self.mounted.append(claims)
        yield self

    async def _read_positions(self, _pod, _network, claim, _tell):
        self.read.append(claim)

    def list_finished(self):
        claims = self.cluster.list_kind(CLAIM)
        return [
            one.name for one in claims if one.labels == {RESTORED_FOR: "pay"} and one.annotations[RESTORED] == TAKEN
        ]


@pytest.fixture
def prepare(tmp_path, monkeypatch):
    return lambda layout="fabric": VolumeRestore(layout, tmp_path, monkeypatch)


def change_spec(volume, **spec):
    return replace(volume, claim={**volume.claim, "spec": volume.claim["spec"] | spec})


def make_snapshot(volume, size="2Gi"):
    snapshot = {"name": f"of-{volume.name}", "driver": "disk.test", "handle": "snap-1", "size": size}
    return replace(change_spec(volume, resources={"requests": {"storage": "1Gi"}}), snapshot=snapshot)


async def test_each_release_gets_one_pod_and_only_its_missing_volumes_are_filled(prepare, tmp_path):
    run = prepare()
    run.model.restore_volumes(run.backup, "spare", STATE)
    run.connect()
    volumes = [await write_archive(run.volumes[name], tmp_path) for name in (BLOCKS, STATE, OTHER_BLOCKS)]

    assert await run.start(*volumes) == 2

    assert (run.mounted, run.data) == ([[BLOCKS, STATE], [OTHER_BLOCKS]], {BLOCKS: ARCHIVE, OTHER_BLOCKS: ARCHIVE})
    assert sorted(run.read) == sorted(run.list_finished()) == sorted([BLOCKS, STATE, OTHER_BLOCKS])
    assert run.told[1:] == [f"{BLOCKS}: restoring data", f"{OTHER_BLOCKS}: restoring data"]


async def test_the_pull_secret_stays_but_the_temporary_class_is_deleted(prepare, tmp_path, monkeypatch):
    monkeypatch.setenv("USER_NAME", "operator")
    monkeypatch.setenv("PASSWORD", "test-password")
    run = prepare("registry")
    settings = {"apiVersion": "storage.k8s.io/v1", "provisioner": "disk.test"}
    run.model.put("spare", make_object("StorageClass", "default", annotations={DEFAULT_CLASS: "true"}, **settings))
    run.connect()
    volume = change_spec(run.backup.volumes[0], storageClassName="storage-validator-1")

    await run.start(await write_archive(volume, tmp_path))

    assert run.cluster.list_changes() == [
        ("create", "regcred"),
        ("create", "storage-validator-1"),
        ("create", volume.name),
        ("replace", volume.name),
        ("delete", "storage-validator-1"),
    ]


async def test_a_state_database_without_its_blocks_is_deleted(prepare):
    run = prepare()
    run.model.restore_volumes(run.backup, "spare", STATE)
    run.connect()

    with pytest.raises(BevelError, match="The archive is damaged"):
        await run.start(run.volumes[BLOCKS], run.volumes[STATE], damaged={BLOCKS: "The archive is damaged."})

    assert run.cluster.list_changes() == [("delete", STATE)]
    assert run.told == [f"{STATE}: deleted, because the data that an earlier restore wrote to it cannot be used"]


@pytest.mark.looptime
async def test_a_snapshot_that_cannot_be_imported_fails_after_the_others_and_can_be_retried(prepare):
    run = prepare()
    run.connect()
    run.cluster.failing_snapshots = [BLOCKS]
    volumes = [make_snapshot(run.volumes[name]) for name in (BLOCKS, OTHER_BLOCKS)]

    with pytest.raises(BevelError, match=f"of-{BLOCKS} in cluster west failed: the driver refuses"):
        await run.start(*volumes)

    assert asyncio.get_running_loop().time() == pytest.approx(60, abs=5)
    assert (run.list_finished(), run.data) == ([OTHER_BLOCKS], {})
    assert run.told == [f"{name}: waiting for the snapshot" for name in (BLOCKS, OTHER_BLOCKS)]

    run.cluster.status("VolumeSnapshot", "bank-net", f"of-{BLOCKS}", readyToUse=True)
    assert await run.start(*volumes) == 1
    assert run.list_finished() == [BLOCKS, OTHER_BLOCKS]
    assert len(run.cluster.list_kind("VolumeSnapshotContent")) == 2


@pytest.mark.parametrize(("size", "requested"), [("2Gi", "2Gi"), ("900Mi", "1Gi")])
def test_a_claim_is_at_least_as_large_as_its_snapshot(size, requested):
    volume = make_snapshot(deploy("alone").back_up(volumes=True).volumes[0], size)
    assert build_claim_from_snapshot(volume.claim, volume.snapshot)["spec"]["resources"] == {
        "requests": {"storage": requested}
    }
