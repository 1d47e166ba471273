"""A backup that exits with 0 brings the network back after the loss of a cluster, and a lost volume needs consent."""

from __future__ import annotations

from pathlib import Path

import pytest

from bevel_tui import api
from bevel_tui.backup.backup_folder import BackupOptions, write_backups
from bevel_tui.clusters.stop_pause_retry import Cancellation
from bevel_tui.network.ownership import seen_by
from bevel_tui.records.errors import BevelError, Code
from bevel_tui.records.objects import KubeObject
from bevel_tui.records.steps import ObjectRef
from bevel_tui.views.dashboard.recorded_backups import list_backed_up
from tests.deployed import with_deployed_copy
from tests.faults.besu_scenarios import delete_namespaces
from tests.faults.disaster import KEY, DisasterTestbed
from tests.sandbox.older_volumes import write_blocks

pytestmark = [pytest.mark.sandbox, pytest.mark.timeout(600)]


class BackupTestbed(DisasterTestbed):
    """Runs backups with the default options. `questions` has what a user at a terminal was asked."""

    def __init__(self, deployed, folder):
        super().__init__(deployed, folder)
        self.questions = []

    async def run_backup(self, *, answer=None, network=None, **choices):
        """Return the error, or None, and the backups. Without an `answer`, there is no terminal."""

        async def ask(notes):
            self.questions.append(notes)
            return answer

        folder = self.folder / f"backup-{len(list(self.folder.glob('backup-*')))}"
        options = BackupOptions(recipients=[str(KEY.to_public())], folder=folder, kubeconfig=self.kubeconfig, **choices)
        asking = None if answer is None else ask
        error = None
        try:
            await write_backups(network or self.network, options, Cancellation(), tell=print, warn=print, ask=asking)
        except BevelError as failure:
            error = failure
        self.newest = folder
        return error, [api.unseal_backup(file.read_bytes(), [str(KEY).encode()]) for file in folder.glob("*Z.age")]

    async def list_objects(self, cluster, kind):
        async with await self.client(cluster) as client:
            return list(map(KubeObject, await client.list("v1", kind)))

    async def lose_and_restore(self, cluster, backups, *, volumes=True):
        lost = [backup for backup in backups if backup.cluster == cluster]
        async with await self.client(cluster) as client:
            await delete_namespaces(client, "bevel-tui", *(one.objects[0]["metadata"]["name"] for one in lost))
        for backup in lost:
            await self.restore(backup, self.newest, volumes=volumes)

    async def read_backed_up(self):
        snapshot = await api.snapshot(kubeconfig=self.kubeconfig)
        return list_backed_up(snapshot, snapshot.networks[0])


def list_saved(backups):
    return {f"{backup.organization}/{volume.release}" for backup in backups for volume in backup.volumes}


@with_deployed_copy("fabric-two-clusters")
async def test_one_orderer_brings_back_fabrics_channels(deployed, tmp_path: Path):
    testbed = BackupTestbed(deployed, tmp_path)
    write_blocks(testbed.world, 3)
    await testbed.world.clock.sleep(30)
    pods = {pod.uid for pod in await testbed.list_objects("east", "Pod")}

    error, backups = await testbed.run_backup()
    assert (error.exit_code, len(backups), list_saved(backups)) == (1, 2, set())
    assert "--volumes needed --yes" in error.remedy
    assert pods <= {pod.uid for pod in await testbed.list_objects("east", "Pod")}
    assert (await testbed.run_backup(volumes="none"))[0] is None
    assert (await testbed.run_backup(volumes="copy", releases=["supplychain-ca"]))[0].exit_code == 1
    assert await testbed.read_backed_up() == {"carrier"}

    error, backups = await testbed.run_backup(answer=False)
    assert (error, list_saved(backups), testbed.questions) == (None, {"supplychain/orderer1"}, [])
    assert await testbed.read_backed_up() == {"supplychain", "carrier"}
    chains = testbed.read_channels()
    await testbed.lose_and_restore("east", backups)
    await testbed.recover()
    testbed.check_continued(chains)


@pytest.mark.repeated
@with_deployed_copy("besu-one-cluster")
async def test_one_validator_brings_back_a_chain_that_has_one_cluster(deployed, tmp_path: Path):
    testbed = BackupTestbed(deployed, tmp_path)
    cluster = testbed.network.clusters[0].name
    await testbed.world.clock.sleep(120)
    error, backups = await testbed.run_backup(volumes="needed")
    assert (error, list_saved(backups)) == (None, {"supplychain/validator-1"})

    await testbed.lose_and_restore(cluster, backups, volumes=False)
    *_, end = await testbed.deploy()
    assert end.code == Code.DESTRUCTIVE
    for backup in backups:
        await testbed.restore(backup, testbed.newest)
    await testbed.recover()


@pytest.mark.repeated
@with_deployed_copy("besu-two-clusters")
async def test_a_copy_in_another_cluster_counts_only_while_it_is_seen(deployed, tmp_path: Path):
    testbed = BackupTestbed(deployed, tmp_path)
    await testbed.world.clock.sleep(60)
    views = [seen_by(testbed.network, [name]) for name in ("supplychain", "carrier")]
    for network in (testbed.network, *views):
        error, backups = await testbed.run_backup(network=network)
        assert (error, list_saved(backups)) == (None, set())

    async with await testbed.client("west") as client:
        (member,) = map(KubeObject, await client.list("apps/v1", "StatefulSet", "carrier-bes"))
        await client.patch(member.ref, {"spec": {"replicas": 0}})
    await testbed.world.clock.sleep(60)
    for network in (testbed.network, views[0]):
        assert (await testbed.run_backup(network=network))[0].exit_code == 1


@pytest.mark.repeated
@with_deployed_copy("corda-two-clusters")
async def test_corda_comes_back_with_its_databases_and_not_without(deployed, tmp_path: Path):
    testbed = BackupTestbed(deployed, tmp_path)
    error, backups = await testbed.run_backup(answer=False)
    assert (error.exit_code, list_saved(backups), len(testbed.questions)) == (1, set(), 1)
    error, backups = await testbed.run_backup(answer=True)
    claims = [claim for name in ("east", "west") for claim in await testbed.list_objects(name, "PersistentVolumeClaim")]
    assert error is None
    assert {volume.name for backup in backups for volume in backup.volumes} == {claim.name for claim in claims}

    await testbed.lose_and_restore("east", backups, volumes=False)
    *_, end = await testbed.deploy()
    assert end.code == Code.DESTRUCTIVE
    assert end.remedy.index("bevel-tui restore") < end.remedy.index("--allow-destructive lost-data/supplychain")
    await testbed.restore(next(backup for backup in backups if backup.cluster == "east"), testbed.newest)
    await testbed.recover()

    await testbed.lose_and_restore("west", backups, volumes=False)
    events = await testbed.recover(allow_destructive=("lost-data/manufacturer",))
    assert "starts-empty" in {getattr(event, "code", "") for event in events}
    await testbed.recover()


@pytest.mark.repeated
@with_deployed_copy("corda-two-clusters")
async def test_a_database_that_kubernetes_has_replaced_is_neither_accepted_nor_called_saved(deployed, tmp_path: Path):
    testbed = BackupTestbed(deployed, tmp_path)
    pod = "corda-node-notary-supplychain-1-db-0"
    async with await testbed.client("east") as client:
        await client.delete(ObjectRef("v1", "PersistentVolumeClaim", f"data-h2-{pod}", "supplychain-ns"))
        await client.delete(ObjectRef("v1", "Pod", pod, "supplychain-ns"))
    await testbed.world.clock.sleep(120)

    *_, end = await testbed.deploy()
    assert "--allow-destructive lost-data/supplychain" in end.remedy
    error, _ = await testbed.run_backup(volumes="needed")
    assert error.exit_code == 1
    assert error.details == ("supplychain/notary-supplychain-1 would run without states and transactions",)
    assert await testbed.read_backed_up() == {"manufacturer"}

    await testbed.recover(allow_destructive=("lost-data/supplychain",))
    await testbed.recover()


@pytest.mark.repeated
@with_deployed_copy("indy-one-cluster")
async def test_indys_stewards_are_all_stopped_before_any_is_copied(deployed, tmp_path: Path, capsys):
    testbed = BackupTestbed(deployed, tmp_path)
    error, backups = await testbed.run_backup(answer=True)
    assert (error, len(list_saved(backups)), len(testbed.questions)) == (None, 4, 1)
    progress = [line.partition(": ")[2] for line in capsys.readouterr().out.splitlines()]
    turns = [text for text in progress if text in {"stopping the node to copy its volumes", "running again"}]
    assert turns == ["stopping the node to copy its volumes"] * 4 + ["running again"] * 4

    await testbed.lose_and_restore(testbed.network.clusters[0].name, backups)
    await testbed.recover()
