"""What the cleanup after a move waits for, on simulated clusters."""

from __future__ import annotations

import asyncio

import pytest

from bevel_tui.clusters.kube.client import KubeClient
from bevel_tui.clusters.wait_until_gone import wait_for_pods
from bevel_tui.operations.deploy.remove.cleanup_cluster import wait_for_removed_pods
from bevel_tui.records.objects import KubeObject
from bevel_tui.sandbox.process import ClusterSpec, serve

pytestmark = pytest.mark.sandbox


def start_clusters(folder):
    specs = [ClusterSpec(context) for context in ("east", "west", "spare")]
    return serve(specs, speed=60, state_dir=folder / "state", domains=["east.example.test", "west.example.test"])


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
