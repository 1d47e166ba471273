"""A backup that exits with 0 brings the network back after the loss of a cluster."""

from __future__ import annotations

from pathlib import Path

import pytest

from bevel_tui import api
from bevel_tui.backup.backup_folder import BackupOptions, write_backups
from bevel_tui.backup.read_needs import read_needed_volumes
from bevel_tui.clusters.stop_pause_retry import Cancellation
from bevel_tui.records.errors import BevelError
from bevel_tui.records.objects import KubeObject
from bevel_tui.sandbox.ledgers.fabric.blocks import PEER_PORT, running_nodes
from bevel_tui.views.dashboard.recorded_backups import list_backed_up
from tests.deployed import with_deployed_copy
from tests.faults.besu_scenarios import delete_namespaces
from tests.faults.disaster import KEY, DisasterTestbed
from tests.sandbox.older_volumes import find_nodes, scale, write_blocks

pytestmark = [pytest.mark.sandbox, pytest.mark.timeout(600)]


class BackupTestbed(DisasterTestbed):
    """Runs backups with the default options. `questions` has what a user at a terminal was asked."""

    def __init__(self, deployed, folder):
        super().__init__(deployed, folder)
        self.questions = []

    async def run_backup(self, *, answer=None, **choices):
        """Return the error, or None, and the backups. Without an `answer`, there is no terminal."""

        async def ask(notes):
            self.questions.append(notes)
            return answer

        folder = self.folder / f"backup-{len(list(self.folder.glob('backup-*')))}"
        options = BackupOptions(recipients=[str(KEY.to_public())], folder=folder, kubeconfig=self.kubeconfig, **choices)
        asking = None if answer is None else ask
        error = None
        try:
            await write_backups(self.network, options, Cancellation(), tell=print, warn=print, ask=asking)
        except BevelError as failure:
            error = failure
        self.newest = folder
        return error, open_backups(folder)

    async def list_objects(self, cluster, kind):
        async with await self.client(cluster) as client:
            return list(map(KubeObject, await client.list("v1", kind)))

    async def lose_and_restore(self, cluster, backups):
        lost = [backup for backup in backups if backup.cluster == cluster]
        async with await self.client(cluster) as client:
            await delete_namespaces(client, "bevel-tui", *(one.objects[0]["metadata"]["name"] for one in lost))
        for backup in lost:
            await self.restore(backup, self.newest)

    async def read_backed_up(self):
        snapshot = await api.snapshot(kubeconfig=self.kubeconfig)
        return list_backed_up(snapshot, snapshot.networks[0])


def open_backups(folder):
    return [api.unseal_backup(file.read_bytes(), [str(KEY).encode()]) for file in folder.glob("*Z.age")]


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


@with_deployed_copy(str(Path(__file__).parents[1] / "faults/private_data.yaml"))
async def test_a_peer_is_needed_once_a_contract_has_written_to_its_implicit_collection(deployed, tmp_path: Path):
    testbed = BackupTestbed(deployed, tmp_path)
    backups = await api.take_backup(testbed.network, kubeconfig=testbed.kubeconfig)

    async def list_implicit():
        await testbed.world.clock.sleep(30)
        needed = await read_needed_volumes(testbed.network, backups, testbed.kubeconfig, reads_blocks=True)
        return [(copy.title, *map(str, copy.chosen)) for copy in needed.copies if "implicit" in copy.title]

    recipients = [peer.pod["metadata"]["uid"] for peer in running_nodes(testbed.world, PEER_PORT).values()]
    write_blocks(testbed.world, 2, private=["bread/prices", "_lifecycle/_implicit_org_millMSP"], recipients=recipients)
    assert await list_implicit() == []
    write_blocks(testbed.world, 1, private=["bread/_implicit_org_millMSP"], recipients=recipients)
    write_blocks(testbed.world, 3)
    assert await list_implicit() == [("the implicit collection of mill on channel orders", "mill/peer0")]

    await scale(testbed.world, find_nodes(testbed.world, "peernode"), 0)
    assert [peer for _, peer in await list_implicit()] == ["bakery/peer0", "mill/peer0"]
