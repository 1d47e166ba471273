"""A deployment to a cluster without nodes, whose load balancer needs one."""

from __future__ import annotations

import pytest

from bevel_tui import api
from bevel_tui.clusters.kube.client import KubeClient
from bevel_tui.operations.deploy.dns.first_node import NO_NODES
from bevel_tui.sandbox.process import ClusterSpec, serve
from tests.operations.simulated_runs import make_options
from tests.platforms.networks import besu

pytestmark = pytest.mark.sandbox


async def test_an_empty_autopilot_cluster_gets_a_node_and_an_address(tmp_path):
    network = besu(
        gateway="haproxy",
        clusters=[{"name": "east", "context": "east", "domain": "auto"}],
        organizations=[{"name": "north", "cluster": "east", "besu": {"validators": 1}}],
    )
    async with serve([ClusterSpec("east")], speed=50, state_dir=tmp_path, imitations=["empty-autopilot"]) as sandbox:
        options = make_options(sandbox)
        async with await KubeClient.connect("east", str(sandbox.kubeconfig)) as client:
            assert await client.list("v1", "Node") == []
            events = [event async for event in api.deploy(network, options)]
            assert await client.list("batch/v1", "Job", labels="bevel-tui.dev/role=first-node") == []
    assert events[-1].exit_code == 0, events[-1]
    assert NO_NODES in [event.code for event in events if event.type == "notice"]
