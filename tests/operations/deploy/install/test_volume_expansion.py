"""A larger size in the preset expands the claims of a running network, and restarts no node."""

from __future__ import annotations

from pathlib import Path

import pytest

from bevel_tui.clusters.kube.client import KubeClient
from bevel_tui.platforms.common.volumes import get_size
from bevel_tui.sandbox.process import ClusterSpec, serve
from tests.operations.deploy.single_validator import deploy, list_running_pods, make_network

pytestmark = pytest.mark.sandbox


async def test_claims_of_an_old_network_grow_without_a_restart(tmp_path: Path) -> None:
    async with serve([ClusterSpec("east")], speed=50, state_dir=tmp_path) as running:
        kubeconfig = str(running.kubeconfig)
        assert (await deploy(make_network(defaults=2024), kubeconfig)).exit_code == 0
        async with await KubeClient.connect("east", kubeconfig) as client:
            pods = await list_running_pods(client)
            finished = await deploy(make_network(pods={"volume": "9Gi"}), kubeconfig)
            assert finished.exit_code == 0, finished
            (claim,) = await client.list("v1", "PersistentVolumeClaim", "one-bes")
            (stateful_set,) = await client.list("apps/v1", "StatefulSet", "one-bes")
            assert get_size(claim) == get_size(stateful_set["spec"]["volumeClaimTemplates"][0]) == "9Gi"
            assert claim["spec"]["storageClassName"] == "storage-validator-1"
            assert pods and await list_running_pods(client) == pods
