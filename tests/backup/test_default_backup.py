"""A backup that exits with 0 brings the network back after the loss of a cluster, and a lost volume needs consent."""

from __future__ import annotations

import asyncio
import os
import pty
import sys
from functools import partial
from pathlib import Path

import pytest

from bevel_tui import api
from bevel_tui.backup.backup_folder import BackupOptions, write_backups
from bevel_tui.backup.read_needs import read_needed_volumes
from bevel_tui.clusters.stop_pause_retry import Cancellation
from bevel_tui.network.ownership import seen_by
from bevel_tui.records.errors import BevelError, Code
from bevel_tui.records.objects import KubeObject
from bevel_tui.records.steps import ObjectRef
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
        return error, open_backups(folder)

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


@pytest.mark.repeated
@with_deployed_copy("besu-one-cluster")
async def test_one_validator_brings_back_a_chain_that_has_one_cluster(deployed, tmp_path: Path):
    testbed = BackupTestbed(deployed, tmp_path)
    cluster = testbed.network.clusters[0].name
    await testbed.world.clock.sleep(120)
    write_backup = partial(api.write_backup, testbed.network, [str(KEY.to_public())], kubeconfig=testbed.kubeconfig)
    with pytest.raises(BevelError) as failure:
        await write_backup(tmp_path / "keys")
    assert (failure.value.exit_code, list_saved(open_backups(tmp_path / "keys"))) == (1, set())
    testbed.newest = tmp_path / "needed"
    await write_backup(testbed.newest, volumes="needed")
    backups = open_backups(testbed.newest)
    assert list_saved(backups) == {"supplychain/validator-1"}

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


@pytest.mark.repeated
@with_deployed_copy("besu-one-cluster")
async def test_a_scheduled_job_stops_nothing_even_if_it_has_a_terminal(deployed, tmp_path: Path):
    testbed = BackupTestbed(deployed, tmp_path)
    options = ("--to", str(KEY.to_public()), "--folder", str(tmp_path), "--kubeconfig", testbed.kubeconfig, "--yes")
    command = (sys.executable, "-m", "bevel_tui", "backup", "--preset", "besu-one-cluster", *options)
    master, terminal = pty.openpty()
    with os.fdopen(master, "rb"), os.fdopen(terminal, "wb"):
        process = await asyncio.create_subprocess_exec(*command, stdin=terminal, stderr=terminal)
        assert await process.wait() == 1
    backups = open_backups(tmp_path)
    assert (len(backups), list_saved(backups)) == (len(testbed.network.organizations), set())


@pytest.mark.repeated
@with_deployed_copy(str(Path(__file__).with_name("tessera.yaml")))
async def test_replaced_blocks_need_no_consent_and_replaced_payloads_need_it_once(deployed, tmp_path: Path):
    testbed = BackupTestbed(deployed, tmp_path)
    node = "besu-node-member-post-1"
    tessera = "tessera-member-post-1"

    async def replace_volume(template, stateful_set):
        async with await testbed.client("east") as client:
            claim = ObjectRef("v1", "PersistentVolumeClaim", f"{template}-{stateful_set}-0", "post-bes")
            assert await client.get(claim)
            await client.delete(claim)
            await client.delete(ObjectRef("v1", "Pod", f"{stateful_set}-0", "post-bes"))
        await testbed.world.clock.sleep(120)

    await replace_volume("data", node)
    await testbed.recover()

    await replace_volume("data-mysql", tessera)
    *_, end = await testbed.deploy()
    (stop,) = (line for line in end.remedy.splitlines() if "--replicas=0" in line)
    assert {node, tessera} <= set(stop.split())
    *_, end = await testbed.deploy(allow_destructive=("lost-data/post",))
    assert end.code == Code.DATA_DAMAGED
    await testbed.recover()
