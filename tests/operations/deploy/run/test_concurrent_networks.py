"""What two networks share in a simulated cluster survives the removal of one."""

from __future__ import annotations

import asyncio
from dataclasses import replace

import pytest

from bevel_tui import api
from bevel_tui.records.labels import HOME
from bevel_tui.records.objects import KubeObject
from bevel_tui.sandbox.process import ClusterSpec, serve
from tests.network.documents import BESU, build_network, with_values
from tests.operations.simulated_runs import make_options
from tests.virtual_clock import run_in_virtual_time

pytestmark = pytest.mark.sandbox
PRIORITY = {"apiVersion": "scheduling.k8s.io/v1", "kind": "PriorityClass", "metadata": {"name": "ledger"}, "value": 9}


def make_network(name, **fields):
    organization = {"name": "bank", "cluster": "east", "namespace": name, "besu": {"validators": 1, "members": 0}}
    parts = {
        "name": name,
        "gateway": {"type": "haproxy"},
        "probe": {"pods": False},
        "clusters": [{"name": "east", "context": "east", "domain": f"{name}.example.test"}],
        "organizations": [organization],
    }
    return build_network(with_values(BESU, *(parts | fields).items()))


async def finish(events):
    return [event async for event in events][-1]


def play_in_cluster(folder, scene):
    async def run():
        domains = ["dev.example.test", "stage.example.test"]
        async with serve([ClusterSpec("east")], speed=30, state_dir=folder, domains=domains) as sandbox:
            await scene(sandbox.runtime.world.sites["east"].client, make_options(sandbox))

    run_in_virtual_time(run())


async def list_objects(client, api_version, kind, namespace=None):
    return {obj.name: obj for obj in map(KubeObject, await client.list(api_version, kind, namespace))}


def test_purging_a_network_leaves_the_other_its_classes_and_its_records(tmp_path):
    async def scene(client, options):
        await client.create(PRIORITY)
        fields = {"defaults": 2024, "pods": {"priority_class": "ledger"}}
        dev, stage = (make_network(name, **fields) for name in ("dev", "stage"))
        for one in (dev, stage):
            assert (await finish(api.deploy(one, options))).outcome == "ok"
        node = (await list_objects(client, "v1", "Pod", "stage"))["besu-node-validator-1-0"]
        claims = await list_objects(client, "v1", "PersistentVolumeClaim", "stage")
        assert node.spec.text("priorityClassName") == "ledger"

        purge = replace(options, purge_data=True)
        assert (await finish(api.destroy(dev, purge))).outcome == "ok"
        assert any("stage" in name for name in await list_objects(client, "v1", "ConfigMap", HOME))
        assert (await finish(api.deploy(stage, options))).outcome == "ok"
        classes = await list_objects(client, "storage.k8s.io/v1", "StorageClass")
        assert classes.keys() >= {claim.spec.text("storageClassName") for claim in claims.values()} > set()
        assert (await list_objects(client, "v1", "Pod", "stage"))[node.name].uid == node.uid

        assert (await finish(api.destroy(stage, purge))).outcome == "ok"
        await asyncio.sleep(10)
        assert HOME not in await list_objects(client, "v1", "Namespace")
        assert "ledger" in await list_objects(client, "scheduling.k8s.io/v1", "PriorityClass")

    play_in_cluster(tmp_path, scene)
