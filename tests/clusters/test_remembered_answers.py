"""When a client may answer from what a reading remembers, and when it must ask the cluster."""

import asyncio

import pytest

from bevel_tui.clusters.kube.guarded_client import GuardedClient
from bevel_tui.clusters.remembered_answers import remember_answers
from bevel_tui.clusters.wait_until_gone import until_gone
from bevel_tui.records.steps import ObjectRef
from bevel_tui.sandbox.apiserver import SimulatedCluster, write_kubeconfig

REF = ObjectRef("v1", "ConfigMap", "settings", "default")
SETTINGS = {"apiVersion": "v1", "kind": "ConfigMap", "metadata": {"name": "settings", "namespace": "default"}}


@pytest.fixture
async def cluster(tmp_path):
    """A client, the paths of its requests, and a function with which somebody else creates `SETTINGS`."""
    async with SimulatedCluster("east") as server:
        kubeconfig = str(write_kubeconfig([server], tmp_path / "kubeconfig"))
        async with await GuardedClient.connect("east", kubeconfig) as client:
            paths = []
            server.faults.append(lambda request: paths.append(request.path))

            async def create_elsewhere():
                async with await client.open("POST", "/api/v1/namespaces/default/configmaps", body=SETTINGS):
                    pass

            yield client, paths, create_elsewhere


async def test_a_list_of_all_namespaces_answers_narrower_reads(cluster):
    client, paths, _ = cluster
    await client.create(SETTINGS)
    paths.clear()
    with remember_answers():
        everything, again = await asyncio.gather(client.list("v1", "ConfigMap"), client.list("v1", "ConfigMap"))
        for obj in everything:
            obj.clear()
        assert await client.get(REF) in again
        assert await client.get(ObjectRef("v1", "ConfigMap", "settings", "kube-system")) is None
        assert {obj["metadata"]["namespace"] for obj in await client.list("v1", "ConfigMap", "default")} == {"default"}
    assert paths == ["/api/v1/configmaps"]


async def test_a_write_ends_the_reading_but_no_dry_run(cluster):
    client, _, create_elsewhere = cluster
    with remember_answers():
        assert await client.get(REF) is None
        await client.try_create(SETTINGS)
        await create_elsewhere()
        assert await client.get(REF) is None
        for value in "12":
            await client.patch(REF, {"data": {"a": value}})
            assert (await client.get(REF))["data"] == {"a": value}


async def test_a_watched_change_lets_the_client_ask_again(cluster):
    client, _, create_elsewhere = cluster
    with remember_answers():
        async for change, obj in client.watch("v1", "ConfigMap", "default"):
            if change == "SYNCED":
                await create_elsewhere()
            elif obj["metadata"]["name"] == REF.name:
                break
        assert await client.get(REF) is not None


async def test_a_wait_notices_a_deletion_after_the_remembered_answer(cluster):
    client, _, _ = cluster
    await client.create({**SETTINGS, "metadata": {**SETTINGS["metadata"], "finalizers": ["example.test/slow"]}})
    await client.delete(REF)
    # this task is outside the reading, like the controller that removes the finalizer
    is_read = asyncio.Event()

    async def finalize():
        await is_read.wait()
        await client.patch(REF, {"metadata": {"finalizers": None}})

    finalizing = asyncio.create_task(finalize())
    with remember_answers():
        assert await client.get(REF) is not None
        is_read.set()
        await finalizing
        await asyncio.wait_for(until_gone(client, REF), 20)
        assert await client.get(REF) is None


async def test_old_answers_and_those_of_other_readings_are_forgotten(cluster):
    client, paths, _ = cluster
    for max_age in (60.0, 60.0, 0.0):
        with remember_answers(max_age):
            with remember_answers():
                pass
            await client.get(REF)
            await client.get(REF)
    assert len(paths) == 4
