"""A change of `pods` in a running network, on simulated clusters."""

from __future__ import annotations

from pathlib import Path

import pytest

from bevel_tui import api
from bevel_tui.clusters.kube.client import KubeClient
from bevel_tui.network.model import Network
from bevel_tui.records.events import Notice, ReleaseApplied, RunFinished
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
