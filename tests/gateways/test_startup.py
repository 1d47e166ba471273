"""HAProxy Ingress starts without an address, and a deployment fixes an older one that is stuck waiting for it."""

import asyncio
import contextlib
from dataclasses import replace

import pytest

from bevel_tui import api
from bevel_tui.clusters.kube.client import KubeClient
from bevel_tui.gateways import haproxy
from bevel_tui.records.steps import ObjectRef
from tests.deployed import HELM_PROCESSES
from tests.sandbox.imitated_clusters import make_options, start, write_network
from tests.virtual_clock import run_in_virtual_time

pytestmark = pytest.mark.sandbox


@contextlib.contextmanager
def plan_like_older_version():
    build_values = haproxy._build_values

    def build_publishing_values(network, cluster, endpoints):
        values = build_values(network, cluster, endpoints)
        if cluster.gateway_address is None:
            values["controller"]["publishService"] = {"enabled": True}
            del values["controller"]["extraArgs"]["update-status"]
        return values

    with pytest.MonkeyPatch.context() as patch:
        patch.setattr(haproxy, "_build_values", build_publishing_values)
        yield


@contextlib.asynccontextmanager
async def start_k3s_without_traefik(folder):
    async with start(folder, ["k3s"], "east") as sandbox:
        async with await KubeClient.connect("east", str(sandbox.kubeconfig)) as client:
            await client.delete(ObjectRef("v1", "Service", "traefik", "kube-system"))
        view = sandbox.runtime.world.sites["east"].view
        await view.until(["Pod"], lambda: not view.all("Pod", "kube-system") or None)
        yield sandbox


async def deploy(network, sandbox, timeout_seconds=300, *, check=False):
    options = replace(make_options(sandbox), timeout=timeout_seconds, check=check, helm_processes=HELM_PROCESSES)
    async with asyncio.timeout(1000):
        *_, finished = [event async for event in api.deploy(network, options)]
    return finished.outcome


def list_gateway_pods(sandbox):
    return [pod["metadata"]["uid"] for pod in sandbox.runtime.world.sites["east"].view.all("Pod", haproxy.NAMESPACE)]


def test_the_next_deployment_fixes_a_gateway_that_is_stuck_on_k3s(tmp_path):
    async def run():
        async with start_k3s_without_traefik(tmp_path) as sandbox:
            with plan_like_older_version():
                assert await deploy(write_network(tmp_path, "east"), sandbox, timeout_seconds=30) != "ok"
            assert list_gateway_pods(sandbox)
            network = write_network(tmp_path, "east")
            assert await deploy(network, sandbox, check=True) == "ok"
            assert not await api.changes(network, make_options(sandbox))

    run_in_virtual_time(run())
