"""A new network on a laptop gets a size that fits, or is refused before anything is installed."""

from __future__ import annotations

import pytest

from bevel_tui import api
from bevel_tui.api.evidence import examine_clusters
from bevel_tui.clusters.kube.client import KubeClient
from bevel_tui.clusters.options import RunOptions
from bevel_tui.diagnosis.preflight.load_balancer import OMIT_GATEWAY, USE_NODE_PORTS
from bevel_tui.network import load, shipped
from bevel_tui.sandbox.process import ClusterSpec, serve
from tests.cli.conftest import bevel  # noqa: F401 - a fixture
from tests.operations.deploy.admission.laptop_cluster import MINIKUBE, put_nodes_on_one_host, serve_laptop

pytestmark = pytest.mark.sandbox

BESU = shipped.read("besu-one-cluster").decode()
#: the warning about small volumes shows that the cluster got the small size
SMALL = ("warning", "PVC-FULL")
REFUSED = ("failed", "POD-SCHED-MEM")
WARNED = ("warning", "POD-SCHED-MEM")
CASES = {
    "enough memory": (BESU, "32Gi", 3, {}, set()),
    "nodes share a VM": (BESU, "8Gi", 3, {}, {SMALL}),
    "nodes share a tiny VM": (BESU, "2Gi", 3, {}, {SMALL, REFUSED}),
    "minikube hides its limit": (BESU, "32Gi", 1, MINIKUBE, {SMALL}),
    "explicit production": (BESU + "pods: {size: production}", "8Gi", 3, {}, {WARNED}),
    "explicit small": (BESU + "pods: {size: small}", "2Gi", 1, {}, {WARNED}),
    "explicit in the cluster": (BESU.replace("# provider: aws", "pods: {size: small}"), "2Gi", 1, {}, {SMALL, WARNED}),
    "autoscaler": (BESU, "2Gi", 1, {"karpenter.sh/nodepool": "a"}, {WARNED}),
}


async def list_obstacles(network, options):
    answers = await examine_clusters(network, options)
    return {(each.status, each.summary.rpartition("[")[2].rstrip("]")) for each in answers if each.status != "ok"}


@pytest.mark.parametrize("case", CASES)
async def test_only_an_automatic_size_is_refused(case, tmp_path):
    preset, memory, count, labels, expected = CASES[case]
    async with serve_laptop(tmp_path, memory, count, labels) as (_, options):
        assert await list_obstacles(load.parse(preset), options) == expected


async def test_a_refusal_mentions_the_vm_and_installs_nothing(tmp_path):
    async with serve_laptop(tmp_path, "2Gi") as (client, options):
        finished = [event async for event in api.deploy(load.parse(BESU), options)][-1]
        assert finished.code == "not-admitted"
        assert (
            "If the cluster runs in a VM (Docker Desktop, Colima, minikube), give the VM more memory."
            in finished.remedy
        )
        assert await client.list("apps/v1", "StatefulSet") == []


async def test_clusters_on_one_host_share_its_memory(tmp_path):
    contexts = ("bevel-east", "bevel-west")
    async with serve([ClusterSpec(context) for context in contexts], state_dir=tmp_path) as sandbox:
        options = RunOptions(kubeconfig=str(sandbox.kubeconfig), journal=False)
        is_small = []
        for context in contexts:
            async with await KubeClient.connect(context, options.kubeconfig) as client:
                await put_nodes_on_one_host(client, "19Gi")
            is_small.append(SMALL in await list_obstacles(load.load("besu-haproxy"), options))
        assert is_small == [False, True]


@pytest.mark.parametrize("labels", [MINIKUBE, {}], ids=["minikube", "unknown"])
async def test_a_missing_load_balancer_is_a_warning_with_alternatives(labels, tmp_path):
    async with serve_laptop(tmp_path, "8Gi", labels=labels) as (_, options):
        answers = await examine_clusters(load.load("fabric-one-cluster"), options)
    (answer,) = (each for each in answers if each.summary.endswith("[SVC-LBPEND]"))
    assert answer.status == "warning"
    assert answer.summary.startswith("cluster east: ")
    assert answer.remedy.endswith(f"Or {USE_NODE_PORTS}. {OMIT_GATEWAY}")
