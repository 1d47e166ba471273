"""The look from inside on a real control plane: real Pod Security, quota, Job and TTL controllers; kubelets are played."""

from __future__ import annotations

import asyncio
from collections.abc import Callable, Sequence
from pathlib import Path
from typing import Any

import pytest

from bevel_tui.clusters.connected_cluster import ConnectedCluster
from bevel_tui.clusters.kube.client import KubeClient
from bevel_tui.clusters.probe_pod import Place, run_probe
from bevel_tui.network.load import load
from bevel_tui.reachability.probe_pod.job import job
from bevel_tui.reachability.probe_pod.script import HostProbe
from bevel_tui.records.steps import ObjectRef
from tests.control_plane.planes import ControlPlane, write_kubeconfig

ASKED = (HostProbe("192.0.2.1", (("tcp", 443),)), HostProbe("nobody.east.test"))
RESTRICTED = {"pod-security.kubernetes.io/enforce": "restricted"}


def namespace(name: str, **labels: str) -> dict[str, Any]:
    return {"apiVersion": "v1", "kind": "Namespace", "metadata": {"name": name, "labels": labels}}


async def prepared(client: KubeClient, name: str) -> Place:
    await client.create(namespace(name, **RESTRICTED))
    while await client.get(ObjectRef("v1", "ServiceAccount", "default", name)) is None:
        await asyncio.sleep(0.1)
    return Place(name)


async def left(client: KubeClient, name: str) -> list[str]:
    kinds = (("batch/v1", "Job"), ("v1", "Pod"))
    return [o["metadata"]["name"] for version, kind in kinds for o in await client.list(version, kind, name)]


@pytest.mark.repeated
@pytest.mark.timeout(300)
async def test_pods_look_where_pod_security_is_restricted_and_nothing_stays(
    start_planes: Callable[..., list[ControlPlane]], start_simulator: Callable[..., Any], tmp_path: Path
) -> None:
    planes: Sequence[ControlPlane] = start_planes("east")
    start_simulator(planes, domains=("east.test",), speed=20.0)
    kubeconfig = write_kubeconfig(tmp_path / "kubeconfig", list(planes), user="admin")
    network = load("besu-one-cluster")
    async with await KubeClient.connect(planes[0].name, str(kubeconfig)) as client:
        access = ConnectedCluster("east", planes[0].name, kubeconfig, client)
        while not (nodes := await client.list("v1", "Node")) or any(n["spec"].get("taints") for n in nodes):
            await asyncio.sleep(0.1)  # the node controller has still to see that they are ready

        # allowed: it runs to its end, and is taken away
        place = await prepared(client, "open")
        seen = await run_probe(access, network, place, ASKED, wait_timeout=1.0)
        assert seen.probe_log is not None, seen.skipped
        assert dict(seen.probe_log.names) == {"192.0.2.1": ("192.0.2.1",), "nobody.east.test": ()}
        assert seen.probe_log.list_outcomes("192.0.2.1", 443) == ["timeout"]
        while await left(client, "open"):
            await asyncio.sleep(0.1)

        # a quota forbids it: said in its words, at once
        place = await prepared(client, "full")
        quota = {"apiVersion": "v1", "kind": "ResourceQuota", "metadata": {"name": "none", "namespace": "full"}}
        await client.create({**quota, "spec": {"hard": {"count/pods": "0"}}})
        ref = ObjectRef("v1", "ResourceQuota", "none", "full")
        while not ((await client.get(ref) or {}).get("status") or {}).get("hard"):
            await asyncio.sleep(0.1)
        refused = await run_probe(access, network, place, ASKED, wait_timeout=1.0)
        assert refused.probe_log is None
        assert "exceeded quota: none" in refused.skipped

        # nobody comes back for it: the cluster's own TTL controller removes it
        place = await prepared(client, "killed")
        body = job("left-behind", "killed", {}, network.probe.image, ASKED, timeout=1.0)
        body["spec"]["ttlSecondsAfterFinished"] = 1
        await client.create(body)
        assert await left(client, "killed")
        while await left(client, "killed"):
            await asyncio.sleep(0.2)
