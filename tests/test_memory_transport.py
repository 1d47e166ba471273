"""A client gets the same results in memory as over a connection, and is never let past a failure that it would meet there."""

import contextlib
import dataclasses

import pytest

from bevel_tui.clusters.kube.client import ApiError, KubeClient
from bevel_tui.records.steps import ObjectRef
from bevel_tui.sandbox.apiserver import SimulatedCluster, write_kubeconfig
from tests.memory_transport import connect_in_memory

SETTINGS = ObjectRef("v1", "ConfigMap", "settings", "default")


@pytest.fixture(params=[connect_in_memory, contextlib.nullcontext], ids=["memory", "socket"])
async def cluster(request):
    with request.param():
        async with SimulatedCluster("east") as cluster:
            yield cluster


async def connect(entry, folder):
    return await KubeClient.connect("east", str(write_kubeconfig([entry], folder / "kubeconfig")), verify=False)


async def test_writes_refusals_and_watches(cluster, tmp_path, request):
    settings = {"apiVersion": "v1", "kind": "ConfigMap", "metadata": {"name": "settings", "namespace": "default"}}
    async with await connect(cluster.kubeconfig_entry, tmp_path) as client:
        watch = client.watch("v1", "ConfigMap", "default", fields="metadata.name=settings")
        async with contextlib.aclosing(watch):
            assert await anext(watch) == ("SYNCED", {})
            created = await client.create(settings | {"data": {"text": "a\nb"}})
            assert await anext(watch) == ("ADDED", created)
            with pytest.raises(ApiError) as refusal:
                await client.create(settings)
            assert (refusal.value.status, refusal.value.reason) == (409, "AlreadyExists")
            await client.delete(SETTINGS)
            change, _ = await anext(watch)
            assert change == "DELETED"
        assert await client.get(SETTINGS) is None
        assert bool(cluster._runner.server.connections) == (request.node.callspec.id == "socket")


async def test_a_stopped_server_is_unreachable(cluster, tmp_path):
    async with await connect(cluster.kubeconfig_entry, tmp_path) as client:
        await client.get(SETTINGS)
        await cluster.stop()
        with pytest.raises(ApiError) as refusal:
            await client.get(SETTINGS)
        assert refusal.value.reason == "Unreachable"


async def test_a_server_with_another_ca_is_not_trusted(cluster, tmp_path):
    entry = dataclasses.replace(cluster.kubeconfig_entry, authority_pem=SimulatedCluster("west").authority.pem)
    async with await connect(entry, tmp_path) as client:
        with pytest.raises(ApiError) as refusal:
            await client.get(SETTINGS)
        assert refusal.value.reason == "Untrusted"
