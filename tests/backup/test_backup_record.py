"""The record of a backup counts only for the keys that were saved, and never makes a backup fail."""

import asyncio

import pytest

from bevel_tui import api
from bevel_tui.backup.backup_folder import BackupOptions, create_key, write_backups
from bevel_tui.clusters.kube.client import KubeClient
from bevel_tui.clusters.stop_pause_retry import Cancellation
from bevel_tui.records.errors import BevelError
from bevel_tui.records.steps import ObjectRef
from bevel_tui.views.dashboard.recorded_backups import list_backed_up
from tests.deployed import with_deployed_copy


async def back_up(deployed, folder):
    _, key = create_key(folder / "key.txt")
    options = BackupOptions(recipients=[key], folder=folder, kubeconfig=deployed.options.kubeconfig)
    return await write_backups(deployed.network, options, Cancellation(), tell=print, warn=print)


async def read_backed_up(deployed):
    snapshot = await api.snapshot(kubeconfig=deployed.options.kubeconfig)
    return list_backed_up(snapshot, snapshot.networks[0])


@with_deployed_copy("besu-two-clusters")
async def test_a_backup_that_is_missing_a_key_is_not_recorded(deployed, tmp_path):
    async with await KubeClient.connect(deployed.network.clusters[0].context, deployed.options.kubeconfig) as client:
        await client.delete(ObjectRef("v1", "Secret", "besu-node-validator-2-keys", "supplychain-bes"))
    with pytest.raises(BevelError):
        await back_up(deployed, tmp_path)
    assert await read_backed_up(deployed) == {"carrier"}


@with_deployed_copy("besu-two-clusters")
async def test_a_backup_succeeds_if_the_clusters_reject_the_record(deployed, tmp_path):
    hook = {
        "name": "policy.example.test",
        "admissionReviewVersions": ["v1"],
        "sideEffects": "None",
        "clientConfig": {"service": {"namespace": "default", "name": "missing"}},
        "rules": [{"apiGroups": [""], "apiVersions": ["v1"], "operations": ["UPDATE"], "resources": ["configmaps"]}],
    }
    kind = {"apiVersion": "admissionregistration.k8s.io/v1", "kind": "ValidatingWebhookConfiguration"}
    for cluster, recorded in zip(deployed.network.clusters, (["supplychain", "carrier"], []), strict=True):
        async with await KubeClient.connect(cluster.context, deployed.options.kubeconfig) as client:
            await client.create({**kind, "metadata": {"name": "policy"}, "webhooks": [hook]})
        await asyncio.sleep(2)
        assert await back_up(deployed, tmp_path) == recorded
