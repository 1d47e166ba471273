"""Changes of `pods` in a running network, and its disruption budget, on simulated clusters."""

from __future__ import annotations

from pathlib import Path
from typing import Any

import pytest

from bevel_tui import api
from bevel_tui.clusters.kube.client import KubeClient
from bevel_tui.network.model import Network
from bevel_tui.records.events import Notice, ReleaseApplied, RunFinished
from bevel_tui.records.objects import KubeObject
from bevel_tui.records.steps import ObjectRef
from bevel_tui.sandbox.process import ClusterSpec, RunningSandbox, serve
from tests.operations.simulated_runs import make_options
from tests.plan.planned_pods import make_network
from tests.virtual_clock import in_virtual_time

pytestmark = [pytest.mark.sandbox, pytest.mark.timeout(300)]


async def deploy(network: Network, running: RunningSandbox) -> set[str]:
    """Return the releases that Helm has installed or upgraded."""
    events = [event async for event in api.deploy(network, make_options(running))]
    assert isinstance(events[-1], RunFinished)
    assert events[-1].exit_code == 0, events[-1]
    return {event.release for event in events if isinstance(event, ReleaseApplied)}


def make_fabric(orderers: int, **pods: Any) -> Network:
    organizations = [
        {"name": "one", "cluster": "east", "namespace": "one", "fabric": {"orderers": orderers, "peers": 1}}
    ]
    platform = {"type": "fabric", "channels": [{"name": "first"}]}
    return make_network(gateway={"type": "none"}, organizations=organizations, platform=platform, pods=pods)


@pytest.mark.repeated
@in_virtual_time
async def test_new_settings_repeat_only_unfinished_jobs(tmp_path: Path) -> None:
    async with serve([ClusterSpec("east")], speed=50, state_dir=tmp_path) as running:
        await deploy(make_fabric(1), running)
        async with await KubeClient.connect("east", str(running.kubeconfig)) as client:
            await client.delete(ObjectRef("batch/v1", "Job", "channel-create-first", "one"))
            pod = {
                "restartPolicy": "Never",
                "nodeSelector": {"no": "node"},
                "containers": [{"name": "a", "image": "a"}],
            }
            metadata = {"name": "channel-create-first", "namespace": "one"}
            await client.create(
                {"apiVersion": "batch/v1", "kind": "Job", "metadata": metadata, "spec": {"template": {"spec": pod}}}
            )
        changed = await deploy(make_fabric(1, labels={"team": "a"}), running)
        assert changed == {"one-ca", "orderer1", "peer0", "first"}


@pytest.mark.repeated
@in_virtual_time
async def test_one_small_node_gets_small_pods_and_no_strict_budget(tmp_path: Path) -> None:
    async with (
        serve([ClusterSpec("east")], speed=50, state_dir=tmp_path) as running,
        await KubeClient.connect("east", str(running.kubeconfig)) as client,
    ):
        only_node, *other_nodes = await client.list("v1", "Node")
        for node in other_nodes:
            await client.delete(KubeObject(node).ref)
        only_node["status"]["allocatable"]["cpu"] = "1"
        await client.delete(KubeObject(only_node).ref)
        await client.create({**only_node, "metadata": {"name": "laptop"}})
        await deploy(make_fabric(3), running)
        (lifted,) = await client.list("policy/v1", "PodDisruptionBudget", "one")
        await client.create({"apiVersion": "v1", "kind": "Node", "metadata": {"name": "second"}})
        assert await deploy(make_fabric(3), running) == {"ledger-policies"}
        (strict,) = await client.list("policy/v1", "PodDisruptionBudget", "one")
    assert (lifted["spec"]["minAvailable"], strict["spec"]["minAvailable"]) == (0, 2)


@in_virtual_time
async def test_restricting_running_nodes_warns_of_host_folders(tmp_path: Path) -> None:
    more = {
        "gateway": {"type": "none"},
        "organizations": [{"name": "one", "cluster": "east", "besu": {"validators": 1, "members": 0}}],
    }
    async with (
        serve([ClusterSpec("east")], speed=50, state_dir=tmp_path) as running,
        await KubeClient.connect("east", str(running.kubeconfig)) as client,
    ):
        await deploy(make_network("besu", defaults=2024, **more), running)
        for namespace in ("one-bes", "other"):
            spec = {"hostPath": {"path": f"/data/{namespace}"}, "claimRef": {"namespace": namespace, "name": "data"}}
            await client.create(
                {"apiVersion": "v1", "kind": "PersistentVolume", "metadata": {"name": namespace}, "spec": spec}
            )
        options = make_options(running)
        events = [event async for event in api.deploy(make_network("besu", **more), options)]
    (warning,) = [event.text for event in events if isinstance(event, Notice) and "/data/" in event.text]
    assert "/data/one-bes" in warning and "/data/other" not in warning
    assert isinstance(events[-1], RunFinished) and events[-1].exit_code == 0
