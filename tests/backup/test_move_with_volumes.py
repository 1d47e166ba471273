"""A move on simulated clusters: when a copy of the volumes is outdated, and what a cleanup waits for."""

from __future__ import annotations

import asyncio

import pyrage
import pytest

from bevel_tui import api
from bevel_tui.api.backup import save_network_volumes
from bevel_tui.backup.backup_folder import RestoreOptions, restore_files
from bevel_tui.clusters.kube.client import KubeClient
from bevel_tui.clusters.stop_pause_retry import Cancellation
from bevel_tui.clusters.wait_until_gone import wait_for_pods
from bevel_tui.network.context_option import use_contexts
from bevel_tui.network.model import Network
from bevel_tui.operations.deploy.remove.cleanup_cluster import clean_up, find_cleanup_target, wait_for_removed_pods
from bevel_tui.records.errors import Code
from bevel_tui.records.objects import KubeObject
from bevel_tui.sandbox.process import ClusterSpec, serve
from tests.operations.simulated_runs import make_options
from tests.sequences.networks import make_preset
from tests.virtual_clock import in_virtual_time

pytestmark = pytest.mark.sandbox

KEY = pyrage.x25519.Identity.generate()


class Mover:
    """Runs the commands that move the last cluster. Each returns the code of its error, or None."""

    def __init__(self, sandbox, document, folder):
        self.sandbox = sandbox
        self.kubeconfig = str(sandbox.kubeconfig)
        self.network = Network.model_validate(document)
        self.folder = folder

    def _preset(self, context):
        return use_contexts(self.network, [f"{self.network.clusters[-1].name}={context}"])

    async def _finish(self, command, subject, *more, **options):
        run_options = make_options(self.sandbox, timeout=60, **options)
        last = [event async for event in command(subject, run_options, *more)][-1]
        print(last)
        assert last.code or last.exit_code == 0
        return last.code

    async def deploy(self, context, *allowed):
        return await self._finish(api.deploy, self._preset(context), allow_destructive=allowed)

    async def destroy(self, context):
        return await self._finish(api.destroy, self._preset(context))

    async def clean_up(self, context):
        target = await find_cleanup_target(self.network.name, context, self.kubeconfig)
        return await self._finish(clean_up, target, Cancellation(), purge_data=True)

    async def list_all(self, context, api_version, kind):
        async with await KubeClient.connect(context, self.kubeconfig) as client:
            return [KubeObject(obj) for obj in await client.list(api_version, kind)]

    async def scale_to_zero(self, context):
        async with await KubeClient.connect(context, self.kubeconfig) as client:
            for node in await client.list("apps/v1", "StatefulSet"):
                await client.patch(KubeObject(node).ref, {"spec": {"replicas": 0}})

    async def copy(self, source, target):
        network, folder = self._preset(source), self.folder / source
        backups = await api.take_backup(network, kubeconfig=self.kubeconfig)
        backups = [backup for backup in backups if backup.context == source]
        options = RestoreOptions(
            context=target, folder=folder, identities=[str(KEY).encode()], kubeconfig=self.kubeconfig
        )
        for backup in await save_network_volumes(
            network, backups, [str(KEY.to_public())], folder, kubeconfig=self.kubeconfig
        ):
            api.publish_volumes(backup, folder)
            await restore_files(backup, options, tell=print, warn=print)


def start_clusters(folder):
    specs = [ClusterSpec(context) for context in ("east", "west", "spare")]
    return serve(specs, speed=60, state_dir=folder / "state", domains=["east.example.test", "west.example.test"])


@in_virtual_time
async def test_a_copy_is_outdated_once_a_stopped_network_has_run_again(tmp_path):
    document = make_preset("besu", 1)
    del document["organizations"][1]
    async with start_clusters(tmp_path) as sandbox:
        mover = Mover(sandbox, document, tmp_path)
        assert await mover.deploy("east") is None
        assert await mover.destroy("east") is None
        await mover.copy("east", "spare")
        assert await mover.deploy("east") is None
        assert await mover.destroy("east") is None
        assert await mover.deploy("spare", "old-nodes") == Code.DESTRUCTIVE
        assert await mover.deploy("spare", "old-nodes", "older-volume") is None


async def test_cleanup_waits_for_a_removed_deployments_pod_that_is_not_terminating_yet(tmp_path):
    labels = {"app": "dns"}
    template = {"metadata": {"labels": labels}, "spec": {"containers": [{"name": "dns", "image": "busybox"}]}}
    spec = {"selector": {"matchLabels": labels}, "template": template}
    deployment = KubeObject(
        {
            "apiVersion": "apps/v1",
            "kind": "Deployment",
            "metadata": {"name": "dns", "namespace": "default"},
            "spec": spec,
        }
    )
    async with start_clusters(tmp_path) as sandbox, await KubeClient.connect("east", str(sandbox.kubeconfig)) as client:
        await client.create(deployment.json)
        await wait_for_pods(client, "default", bool, bool)
        await wait_for_removed_pods(client, [deployment.ref])  # a Deployment that is kept is not waited for
        await client.delete(deployment.ref, propagation="Orphan")
        waiting = asyncio.create_task(wait_for_removed_pods(client, [deployment.ref]))
        await asyncio.wait([waiting], timeout=0.5)
        assert not waiting.done()
        (replica_set,) = await client.list("apps/v1", "ReplicaSet", "default")
        await client.delete(KubeObject(replica_set).ref)
        await waiting
        assert not await client.list("v1", "Pod", "default")
