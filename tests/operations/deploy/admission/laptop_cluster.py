"""A simulated cluster on a laptop, which has no load balancer and no external-dns."""

from __future__ import annotations

from contextlib import asynccontextmanager

from bevel_tui.clusters.kube.client import KubeClient
from bevel_tui.clusters.options import RunOptions
from bevel_tui.records.objects import KubeObject
from bevel_tui.sandbox.process import ClusterSpec, serve

MINIKUBE = {"minikube.k8s.io/name": "minikube"}


async def put_nodes_on_one_host(client, memory, count=1, labels=None):
    """Keep `count` nodes, each of which reports the whole `memory` of the same host."""
    nodes = [KubeObject(node).ref for node in await client.list("v1", "Node")]
    for node in nodes[count:]:
        await client.delete(node)
    size = {"cpu": "12", "memory": memory}
    status = {"capacity": size, "allocatable": size, "nodeInfo": {"bootID": "laptop"}}
    for node in nodes[:count]:
        await client.patch(node, {"metadata": {"labels": labels or {}}})
        await client.patch(node, {"status": status}, subresource="status")


@asynccontextmanager
async def serve_laptop(folder, memory, count=1, labels=None, context="bevel-east"):
    """Yield a client for the cluster, and the options for a run."""
    missing = {"imitations": ["no-load-balancer"], "faults": ["external-dns-missing"]}
    async with (
        serve([ClusterSpec(context)], speed=50, state_dir=folder, **missing) as sandbox,
        await KubeClient.connect(context, str(sandbox.kubeconfig)) as client,
    ):
        await put_nodes_on_one_host(client, memory, count, labels)
        yield client, RunOptions(kubeconfig=str(sandbox.kubeconfig), journal=False)
