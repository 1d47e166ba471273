"""Measurements from a simulated API server, with and without the permission to ask its kubelets."""

import time

import pytest
from aiohttp import web

from bevel_tui.clusters.kube.client import KubeClient
from bevel_tui.clusters.measure_pods import measure_pods
from bevel_tui.diagnosis.health.broken_path import PathPod
from bevel_tui.records.measurements import ConnectionCounts, MachineState, Measurements, ResourceUsage, VolumeSpace
from bevel_tui.records.objects import Pod
from bevel_tui.records.snapshot import ClusterSnapshot
from bevel_tui.sandbox.apiserver.cluster import SimulatedCluster
from bevel_tui.sandbox.apiserver.command_result import CommandResult
from bevel_tui.sandbox.apiserver.errors import ApiRefusal
from bevel_tui.sandbox.kubeconfig import write_kubeconfig

CONTAINER = {
    "name": "db",
    "image": "db:1",
    "resources": {"limits": {"cpu": "2"}},
    "volumeMounts": [{"name": "data", "mountPath": "/data"}],
}
SPEC = {
    "nodeName": "n1",
    "containers": [CONTAINER],
    "volumes": [{"name": "data", "persistentVolumeClaim": {"claimName": "data"}}],
}


@pytest.fixture
async def scene(tmp_path):
    async with SimulatedCluster("east") as server:
        stranger = server.entry_for(server.add_user("stranger"), context="stranger")
        kubeconfig = str(write_kubeconfig([server, stranger], tmp_path / "kubeconfig"))
        async with await KubeClient.connect("east", kubeconfig) as client:
            await client.create({"apiVersion": "v1", "kind": "Node", "metadata": {"name": "n1"}})
            metadata = {"name": "peer", "namespace": "default"}
            pod = await client.create({"apiVersion": "v1", "kind": "Pod", "metadata": metadata, "spec": SPEC})
            running = {"name": "db", "state": {"running": {"startedAt": "2026-01-01T00:00:00Z"}}}
            pod["status"] |= {"phase": "Running", "containerStatuses": [running]}
            pod = await client.replace(pod, subresource="status")
            yield server, client, kubeconfig, [PathPod(ClusterSnapshot("east", time.time()), Pod(pod), None)]


async def test_kubelet_tells_the_usage(scene):
    server, client, _, pods = scene
    server.kubelets.starved.append(bool)
    measured = await measure_pods(client, pods)
    assert measured.containers["default/peer/db"].cpu == 2.0
    assert (measured.machines["n1"].has_responded, measured.machines["n1"].is_dead) == (True, False)


async def test_kubelet_tells_the_free_space(scene):
    server, client, _, pods = scene
    spec = {"accessModes": ["ReadWriteOnce"], "resources": {"requests": {"storage": "1Gi"}}}
    metadata = {"name": "data", "namespace": "default"}
    claim = await client.create(
        {"apiVersion": "v1", "kind": "PersistentVolumeClaim", "metadata": metadata, "spec": spec}
    )
    claim["status"] |= {"phase": "Bound", "capacity": {"storage": "1Gi"}}
    await client.replace(claim, subresource="status")
    assert not (await measure_pods(client, pods)).volumes["default/data"].is_full
    server.kubelets.full.append(bool)
    assert (await measure_pods(client, pods)).volumes["default/data"] == VolumeSpace(1 << 30, 0)


async def test_metrics_api_and_df_stand_in_for_the_kubelet(scene):
    server, client, _, pods = scene

    def intercept(request):
        if "/proxy/" in request.path:
            raise ApiRefusal(403, "nodes/proxy is forbidden")
        usage = {"containers": [{"name": "db", "usage": {"cpu": "250000000n", "memory": "2Ki"}}]}
        return web.json_response(usage) if "metrics.k8s.io" in request.path else None

    async def run_df(namespace, pod, container, command):
        header = "Filesystem 1024-blocks Used Available Capacity Mounted on"
        return CommandResult(0, f"{header}\n/dev/vdb 1000 999 1 100% {command[-1]}\n")

    server.faults.append(intercept)
    server.commands = run_df
    measured = await measure_pods(client, pods)
    assert measured.containers == {"default/peer/db": ResourceUsage(0.25, 2048, includes_page_cache=True)}
    assert measured.volumes == {"default/data": VolumeSpace(1024000, 1024)}
    assert measured.volumes["default/data"].is_full


async def test_lost_machine_has_an_old_lease(scene):
    server, client, _, pods = scene
    server.kubelets.lost["n1"] = time.time() - 30
    assert (await measure_pods(client, pods)).machines["n1"].is_dead


async def test_without_permissions_nothing_is_measured(scene):
    _, _, kubeconfig, pods = scene
    async with await KubeClient.connect("stranger", kubeconfig, verify=False) as client:
        assert await measure_pods(client, pods) == Measurements(machines={"n1": MachineState()})


async def test_retransmissions_are_counted_by_remote_address(scene):
    server, client, _, pods = scene
    mapped = "0000000000000000FFFF0000"
    sockets = [
        ("0A7100CB", "01", 0),  # 203.0.113.10, established
        (f"{mapped}0A7100CB", "01", 3),
        (f"{mapped}0A7100CB", "02", 1),  # connecting
        (f"{mapped}0A7100CB", "04", 8),  # closing
        ("0100007F", "01", 2),
        ("00000000", "0A", 0),  # listening
    ]

    async def run_cat(namespace, pod, container, command):
        rows = [
            f"{number:4}: 0B01F40A:765F {remote}:3AA2 {state} 00000000:00000000 01:00000047 {retries:08X}  1000  0 1 1"
            for number, (remote, state, retries) in enumerate(sockets)
        ]
        header = "  sl  local_address rem_address   st tx_queue rx_queue tr tm->when retrnsmt   uid  timeout inode"
        # cat also fails if only the table for IPv6 is missing
        return CommandResult(1, "\n".join([header, *rows]) if command[0] == "cat" else "")

    server.commands = run_cat
    assert (await measure_pods(client, pods)).connections == {"203.0.113.10": ConnectionCounts(3, 2, (15010,))}
