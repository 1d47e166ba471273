"""A scene in which clusters are backed up, lost and recovered."""

from __future__ import annotations

import pyrage

from bevel_tui import api
from bevel_tui.api.backup import save_network_volumes
from bevel_tui.backup.backup_folder import RestoreOptions, restore_files
from bevel_tui.records.objects import KubeObject
from bevel_tui.records.steps import ObjectRef
from bevel_tui.sandbox.ledgers.fabric.ledgers import Ledgers
from bevel_tui.sandbox.ledgers.fabric.replication import read_copy
from tests.faults.besu_scenarios import delete_namespaces
from tests.faults.fault_testbed import FaultTestbed, read_outcome
from tests.sandbox.older_volumes import find_nodes, write_blocks

KEY = pyrage.x25519.Identity.generate()


class DisasterTestbed(FaultTestbed):
    def __init__(self, deployed, folder):
        super().__init__(deployed.network, deployed.sandbox)
        self.folder = folder

    async def back_up(self, name, *clusters, busy=False):
        """Save keys and volumes in a new folder. On a `busy` Fabric network, clients write between the copies."""
        folder = self.folder / name
        backups = await api.take_backup(self.network, kubeconfig=self.kubeconfig)
        saved = await save_network_volumes(
            self.network,
            [backup for backup in backups if backup.cluster in clusters],
            [str(KEY.to_public())],
            folder,
            kubeconfig=self.kubeconfig,
            tell=lambda text: busy and write_blocks(self.world, 1),
        )
        for backup in saved:
            api.publish_volumes(backup, folder)
        return {key: (backup, folder) for backup in saved for key in (backup.cluster, backup.organization)}

    async def lose(self, *clusters):
        for cluster in clusters:
            async with await self.client(cluster) as client:
                names = [space.name for space in map(KubeObject, await client.list("v1", "Namespace"))]
                await delete_namespaces(client, *(name for name in names if name.endswith(("-tui", "-net", "-bes"))))

    async def restore(self, backup, folder, *, volumes=True):
        if not volumes:
            await api.restore_backup(backup, backup.context, kubeconfig=self.kubeconfig)
            return
        identities = [str(KEY).encode()]
        options = RestoreOptions(
            context=backup.context, folder=folder, identities=identities, kubeconfig=self.kubeconfig
        )
        await restore_files(backup, options, tell=print, warn=print)

    async def delete_claims(self, node):
        for claim in map(KubeObject, await node.site.client.list("v1", "PersistentVolumeClaim", node.namespace)):
            if claim.name.endswith(f"{node.name}-0"):
                await node.site.client.delete(ObjectRef("v1", "PersistentVolumeClaim", claim.name, node.namespace))
        await self.world.clock.sleep(30)

    async def recover(self, **options):
        events = await self.deploy(**options)
        assert read_outcome(events)[0] == 0, (read_outcome(events), events[-1].remedy)
        return events

    def read_channels(self):
        """Return each Fabric channel's blocks, which must be the same on all of its nodes."""
        chains = {}
        for name, channel in self.world.ledger(Ledgers).channels.items():
            for node in channel.orderers | channel.peers:
                assert read_copy(self.world, channel, node).blocks == channel.blocks
            chains[name] = channel.blocks
        return chains

    def check_continued(self, earlier):
        for name, chain in self.read_channels().items():
            assert chain[: len(earlier[name])] == earlier[name]
        assert not any(node.count_restarts() for node in find_nodes(self.world, "node-"))
