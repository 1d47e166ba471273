"""Starts simulated clusters and runs commands against them."""

from __future__ import annotations

from contextlib import asynccontextmanager

from bevel_tui.clusters.kube.client import KubeClient
from bevel_tui.clusters.options import RunOptions
from bevel_tui.records.events import StepFinished
from bevel_tui.sandbox.process import ClusterSpec, serve
from tests.deployed import HELM_PROCESSES
from tests.gateways.pairs import SITES


class Clusters:
    def __init__(self, east, kubeconfig):
        self.east, self.kubeconfig = east, kubeconfig

    async def run(self, command, network, exit_code=0, **options):
        settings = RunOptions(
            kubeconfig=self.kubeconfig, journal=False, fail_on_exposure=True, helm_processes=HELM_PROCESSES, **options
        )
        events = [event async for event in command(network, settings)]
        failed = [each for each in events if isinstance(each, StepFinished) and each.outcome in ("failed", "timed-out")]
        assert events[-1].exit_code == exit_code, (failed, events[-1])
        return events

    async def list_gateways(self):
        services = await self.east.list("v1", "Service")
        return {each["metadata"]["name"] for each in services if each["spec"].get("type") == "LoadBalancer"}

    async def list_node_pods(self):
        pods = await self.east.list("v1", "Pod", "north-bes")
        return {pod["metadata"]["uid"] for pod in pods if pod["metadata"]["name"].endswith("-1-0")}


@asynccontextmanager
async def start_clusters(folder):
    domains = [f"{name}.example.test" for name in SITES]
    async with (
        serve([ClusterSpec(name) for name in SITES], speed=50, state_dir=folder, domains=domains) as running,
        await KubeClient.connect("east", str(running.kubeconfig)) as east,
    ):
        yield Clusters(east, str(running.kubeconfig))
