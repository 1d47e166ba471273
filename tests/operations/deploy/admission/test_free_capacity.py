"""A run whose pods do not fit beside those that run says so before its first change."""

from __future__ import annotations

from types import SimpleNamespace

import pytest

from bevel_tui.operations.deploy.admission.planned_workloads import PlannedRelease
from bevel_tui.operations.deploy.admission.schedulability import check_free_capacity
from bevel_tui.plan.observed.observed_state import ObjectList, ObservedCluster, ObservedState, OneObject
from bevel_tui.records.objects import Workload
from bevel_tui.records.steps import ObjectRef

NODE = {"metadata": {"name": "worker"}, "status": {"allocatable": {"cpu": "2", "memory": "4Gi"}}}


def make_spec(cpu, memory):
    return {"nodeName": "worker", "containers": [{"resources": {"requests": {"cpu": cpu, "memory": memory}}}]}


def make_pod(owner, cpu="0", memory="0", phase="Running"):
    owners = [{"kind": "StatefulSet", "name": owner, "controller": True}]
    metadata = {"name": f"{owner}-0", "namespace": "org", "ownerReferences": owners}
    return {"metadata": metadata, "spec": make_spec(cpu, memory), "status": {"phase": phase}}


@pytest.mark.parametrize(
    ("pods", "codes"),
    [
        ([make_pod("other", "1")], []),
        ([make_pod("other", "1500m")], ["POD-SCHED-CPU"]),
        ([make_pod("other", memory="3584Mi")], ["POD-SCHED-MEM"]),
        ([make_pod("other", "1500m", phase="Succeeded")], []),
        ([make_pod("other", "1"), make_pod("peer", "500m")], []),  # it grows into its own room
        ([make_pod("other", "1500m"), make_pod("peer", "500m")], ["POD-SCHED-CPU"]),
        ([make_pod("other", "1500m"), make_pod("peer", "1", "1Gi")], []),  # it only restarts
    ],
)
def test_running_pods_count_against_the_room(pods, codes):
    expects = [SimpleNamespace(ref=ObjectRef("apps/v1", "StatefulSet", "peer", "org"))]
    workload = {"kind": "StatefulSet", "spec": {"template": {"spec": make_spec("1", "1Gi")}}}
    release = PlannedRelease(
        SimpleNamespace(id="peer", cluster="east", expects=expects), True, "peer", (Workload(workload),)
    )
    answers = {
        ObjectList("east", "v1", "Node"): (NODE,),
        ObjectList("east", "v1", "Pod"): tuple(pods),
        ObjectList("east", "karpenter.sh/v1", "NodePool"): (),
        OneObject("east", ObjectRef("v1", "ConfigMap", "cluster-autoscaler-status", "kube-system")): None,
    }
    obstacles = check_free_capacity(ObservedState("net", {"east": ObservedCluster("east")}, answers), [release])
    assert [(obstacle.code, obstacle.is_certain) for obstacle in obstacles] == [(code, False) for code in codes]
