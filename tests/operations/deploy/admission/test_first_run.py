"""What the nodes of a cluster mean for a new network is told before the first change."""

from __future__ import annotations

import pytest

from bevel_tui import api
from bevel_tui.api.evidence import examine_clusters
from bevel_tui.clusters.kube.client import KubeClient
from bevel_tui.clusters.options import RunOptions
from bevel_tui.records.objects import KubeObject
from bevel_tui.sandbox.process import ClusterSpec, serve
from tests.network.documents import BESU, FABRIC, build_network, with_values

pytestmark = pytest.mark.sandbox

ONE_CLUSTER = (("organizations.1", ...), ("clusters.1", ...))
SMALL_NODE = {"cpu": "940m", "memory": "2867Mi"}
EKS, GKE = {"eks.amazonaws.com/nodegroup": "a"}, {"cloud.google.com/gke-nodepool": "a"}
PUBLIC = ("clusters.0.provider", "aws")
ARM = {"kubernetes.io/arch": "arm64"}
CONSOLE = with_values(FABRIC, ("organizations.0.fabric", {"orderers": 1, "console": True}))


@pytest.fixture
async def cluster(tmp_path):
    async with (
        serve([ClusterSpec("c-east")], speed=50, state_dir=tmp_path) as running,
        await KubeClient.connect("c-east", str(running.kubeconfig)) as client,
    ):
        yield client, RunOptions(kubeconfig=str(running.kubeconfig), journal=False)


async def change_nodes(client, labels, allocatable=None):
    for node in await client.list("v1", "Node"):
        await client.patch(KubeObject(node).ref, {"metadata": {"labels": labels}})
        if allocatable:
            await client.patch(KubeObject(node).ref, {"status": {"allocatable": allocatable}}, subresource="status")


async def examine(options, document, *changes):
    """The status and the code of each obstacle."""
    answers = await examine_clusters(build_network(document, *ONE_CLUSTER, *changes), options)
    return [(each.status, each.summary.rpartition("[")[2].rstrip("]")) for each in answers if each.status != "ok"]


async def test_several_small_nodes_refuse_the_production_size(cluster):
    client, options = cluster
    await change_nodes(client, {}, SMALL_NODE)
    finished = [event async for event in api.deploy(build_network(BESU, *ONE_CLUSTER), options)][-1]
    assert (finished.code, "pods.size: small" in finished.remedy) == ("not-admitted", True)
    assert await client.list("v1", "PersistentVolumeClaim") == []
    assert await examine(options, BESU, ("pods.size", "small")) == []
    assert await examine(options, BESU, ("clusters.0.pods.size", "small")) == [("warning", "PVC-FULL")]
    assert await examine(options, BESU, ("clusters.0.pods.size", "small"), ("clusters.0.provider", "kind")) == []
    assert await examine(options, BESU, ("pods.size", "production")) == [("warning", "POD-SCHED-MEM")]
    await change_nodes(client, {"karpenter.sh/nodepool": "a"}, SMALL_NODE)
    assert await examine(options, BESU) == [("warning", "POD-SCHED-MEM")]


async def test_domains_and_images_are_compared_with_the_nodes(cluster):
    client, options = cluster
    await change_nodes(client, EKS)
    assert await examine(options, BESU, ("clusters.0.domain", "auto"), PUBLIC) == [("failed", "DNS-ZONE")]
    assert await examine(options, BESU, PUBLIC) == [("warning", "DNS-ZONE")]
    await change_nodes(client, dict.fromkeys(EKS) | GKE | ARM)
    assert await examine(options, BESU, ("clusters.0.domain", "auto")) == []
    assert ("warning", "POD-IMG-ARCH") in await examine(options, CONSOLE, ("clusters.0.domain", "auto"))
