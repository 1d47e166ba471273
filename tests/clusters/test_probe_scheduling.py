"""How long a pod of bevel-tui waits for a node."""

from __future__ import annotations

import asyncio
from typing import Any

import looptime  # noqa: F401 - its marker makes time virtual
import pytest

from bevel_tui.clusters.connected_cluster import ConnectedCluster
from bevel_tui.clusters.jobs import JobFailed, StartedJob
from bevel_tui.records.steps import ObjectRef
from tests.operations.deploy.conftest import MemoryCluster

pytestmark = pytest.mark.looptime(start=0)
JOB = ObjectRef("batch/v1", "Job", "probe", "org")
NO_NODE = {"type": "PodScheduled", "status": "False", "reason": "Unschedulable", "message": "3 Insufficient cpu"}


class Probe:
    """A pod that no node takes, and the wait for its log."""

    def __init__(self) -> None:
        self.cluster = MemoryCluster("east")
        self.cluster.log["org/probe-x/probe"] = ("done",)
        pod = {"apiVersion": "v1", "kind": "Pod", "metadata": {"name": "probe-x", "namespace": "org"}}
        self.cluster.put({**pod, "status": {"phase": "Pending", "conditions": [NO_NODE]}})
        access: Any = ConnectedCluster("east", "east", None, self.cluster)
        self.log = asyncio.ensure_future(StartedJob(access, JOB, "probe").read_result(30, tail=10))

    def autoscaler(self, reason: str, message: str) -> None:
        about = {"kind": "Pod", "name": "probe-x", "namespace": "org"}
        meta = {"name": f"probe-x.{reason}", "namespace": "org"}
        event = {"apiVersion": "v1", "kind": "Event", "metadata": meta, "involvedObject": about}
        self.cluster.put({**event, "reason": reason, "message": message})


async def test_pod_without_autoscaler_is_given_up_after_a_minute() -> None:
    probe = Probe()
    with pytest.raises(JobFailed, match="the pod cannot be scheduled: 3 Insufficient cpu"):
        await probe.log
    assert asyncio.get_running_loop().time() == pytest.approx(60, abs=1)


async def test_autoscaler_that_refuses_ends_the_wait() -> None:
    probe = Probe()
    await asyncio.sleep(10)
    probe.autoscaler("NotTriggerScaleUp", "max node group size reached")
    with pytest.raises(JobFailed, match="max node group size reached"):
        await probe.log
    assert asyncio.get_running_loop().time() == pytest.approx(10, abs=1)


async def test_pod_runs_on_the_node_that_an_autoscaler_adds() -> None:
    probe = Probe()
    await asyncio.sleep(20)
    probe.autoscaler("TriggeredScaleUp", "pool-1 3->4")
    await asyncio.sleep(300)
    probe.cluster.status("Pod", "org", "probe-x", conditions=[{**NO_NODE, "status": "True", "reason": None}])
    await asyncio.sleep(25)
    probe.cluster.status("Pod", "org", "probe-x", phase="Succeeded")
    assert await probe.log == ("done",)
