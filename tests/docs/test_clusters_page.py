"""Run the cloud commands in docs/clusters.md on clusters that simulate each provider's nodes and load balancers."""

from __future__ import annotations

import asyncio
import contextlib
import os
import shlex
import subprocess
import sys
from collections.abc import AsyncIterator
from dataclasses import dataclass
from pathlib import Path

import pytest

from bevel_tui.clusters.kube.client import KubeClient
from bevel_tui.kubernetes_objects.readiness import balancer_addresses
from bevel_tui.network.rules.load_balancers import AWS_SCHEME
from bevel_tui.records.errors import BevelError, Code
from bevel_tui.records.objects import KubeObject
from bevel_tui.sandbox.process import ClusterSpec, serve
from bevel_tui.sandbox.workloads.services import BALANCER_ZONE
from tests.cli.virtual_commands import run_command
from tests.docs.pages import ROOT, list_commands
from tests.virtual_clock import in_virtual_time

pytestmark = [pytest.mark.repeated, pytest.mark.sandbox, pytest.mark.timeout(600)]

PRESET = "besu-haproxy"
REFUSED = BevelError(Code.NOT_ADMITTED, "").exit_code
AUTO, OWN_DOMAIN = (
    command.text for command in list_commands(ROOT / "docs" / "clusters.md") if "MY-EAST" in command.text
)
(WRITE_EKS_PRESET,) = (
    command.text for command in list_commands(ROOT / "docs" / "clusters.md") if "> eks.yaml" in command.text
)
#: a label that identifies the provider's nodes, and their allocatable CPU and memory
EKS = ("eks.amazonaws.com/nodegroup", "1930m", "6900Mi")
AKS = ("kubernetes.azure.com/cluster", "1900m", "4900Mi")
GKE = ("cloud.google.com/gke-nodepool", "940m", "2867Mi")
DOKS = ("doks.digitalocean.com/node-pool", "900m", "1500Mi")


@dataclass
class Cloud:
    clients: tuple[KubeClient, ...]
    kubeconfig: Path

    async def shape_nodes(self, label: str, cpu: str, memory: str) -> None:
        for client in self.clients:
            for node in await client.list("v1", "Node"):
                await client.patch(KubeObject(node).ref, {"metadata": {"labels": {label: "default"}}})
                status = {"allocatable": {"cpu": cpu, "memory": memory}}
                await client.patch(KubeObject(node).ref, {"status": status}, subresource="status")

    async def run(self, command: str, exit_code: int) -> str:
        line = f"{command.replace('YOUR-DOMAIN', 'trade.internal')} --yes --kubeconfig {self.kubeconfig}"
        return " ".join((await run_command(line, exit_code)).split())

    async def list_balancers(self) -> list[tuple[str, ...]]:
        services = [service for client in self.clients for service in await client.list("v1", "Service")]
        return [balancer_addresses(service) for service in services if service["spec"]["type"] == "LoadBalancer"]


@contextlib.asynccontextmanager
async def serve_cloud(folder: Path, nodes: tuple[str, str, str]) -> AsyncIterator[Cloud]:
    async with (
        serve([ClusterSpec("MY-EAST"), ClusterSpec("MY-WEST")], speed=25, state_dir=folder / "cloud") as running,
        await KubeClient.connect("MY-EAST", str(running.kubeconfig)) as east,
        await KubeClient.connect("MY-WEST", str(running.kubeconfig)) as west,
    ):
        running.runtime.world.names.add_address_zone(BALANCER_ZONE)
        cloud = Cloud((east, west), running.kubeconfig)
        await cloud.shape_nodes(*nodes)
        yield cloud


@in_virtual_time
async def test_eks_refuses_domain_auto_and_accepts_a_custom_domain(tmp_path: Path) -> None:
    path = f"{Path(sys.executable).parent}:{os.environ['PATH']}"
    await asyncio.to_thread(
        subprocess.run, ["sh", "-c", WRITE_EKS_PRESET], cwd=tmp_path, env={**os.environ, "PATH": path}, check=True
    )
    async with serve_cloud(tmp_path, EKS) as cloud:
        assert "--domain west=west.YOUR-DOMAIN" in await cloud.run(AUTO, REFUSED)
        assert await cloud.list_balancers() == []
        await cloud.run(OWN_DOMAIN.replace("eks.yaml", shlex.quote(str(tmp_path / "eks.yaml"))), 0)
        services = await cloud.clients[0].list("v1", "Service", "ingress-controller")
        assert "internet-facing" in [KubeObject(service).annotations.get(AWS_SCHEME) for service in services]
        assert await cloud.list_balancers() == [("127-101-1-1.elb.example.net",), ("127-101-2-1.elb.example.net",)]


@in_virtual_time
async def test_the_command_works_unchanged_on_aks(tmp_path: Path) -> None:
    async with serve_cloud(tmp_path, AKS) as cloud:
        await cloud.run(AUTO, 0)


@pytest.mark.parametrize("nodes", [GKE, DOKS], ids=["gke", "doks"])
@in_virtual_time
async def test_small_default_nodes_need_the_small_size(nodes: tuple[str, str, str], tmp_path: Path) -> None:
    copy = tmp_path / "network.yaml"
    copy.write_text((ROOT / "presets" / f"{PRESET}.yaml").read_text() + "pods: {size: small}\n")
    async with serve_cloud(tmp_path, nodes) as cloud:
        assert "pods.size: small" in await cloud.run(AUTO, REFUSED)
        assert await cloud.list_balancers() == []
        await cloud.run(AUTO.replace(PRESET, shlex.quote(str(copy))), 0)
