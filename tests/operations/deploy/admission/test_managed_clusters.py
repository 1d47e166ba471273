"""A managed cluster is judged by what it can become."""

from __future__ import annotations

import pytest

from bevel_tui.operations.deploy.admission.schedulability import find_blocking_taints, find_insufficient_resource
from bevel_tui.plan.observed.capacity import is_in_cloud
from bevel_tui.records.objects import KubeObject, Workload

SYSTEM = {"key": "CriticalAddonsOnly", "value": "true", "effect": "NoSchedule"}


def make_node(*taints, labels=None, memory="8Gi", **spec):
    return KubeObject(
        {
            "metadata": {"labels": labels or {}},
            "spec": {"taints": taints, **spec},
            "status": {"allocatable": {"memory": memory}},
        }
    )


def make_workload(**pod):
    containers = [{"resources": {"requests": {"memory": "4Gi"}}}]
    return Workload({"kind": "StatefulSet", "spec": {"template": {"spec": {"containers": containers, **pod}}}})


@pytest.mark.parametrize(
    ("nodes", "pod", "is_blocked"),
    [
        ([make_node(SYSTEM)], {}, True),
        ([make_node(SYSTEM), make_node()], {}, False),
        ([make_node(SYSTEM, labels={"pool": "a"}), make_node()], {"nodeSelector": {"pool": "a"}}, True),
        ([make_node(SYSTEM)], {"tolerations": [SYSTEM]}, False),
        ([make_node(SYSTEM)], {"tolerations": [{"operator": "Exists"}]}, False),
        ([make_node(SYSTEM)], {"tolerations": [{**SYSTEM, "value": "false"}]}, True),
        ([make_node({**SYSTEM, "effect": "PreferNoSchedule"})], {}, False),
        ([make_node({"key": "node.cilium.io/agent-not-ready", "effect": "NoSchedule"})], {}, False),
    ],
)
def test_lasting_taints_block_pods_without_a_toleration(nodes, pod, is_blocked):
    assert find_blocking_taints(nodes, [make_workload(**pod)]) == (
        ["CriticalAddonsOnly=true:NoSchedule"] if is_blocked else []
    )


def test_tainted_nodes_offer_no_room():
    assert find_insufficient_resource([make_node(SYSTEM), make_node(memory="2Gi")], [make_workload()]) == "memory"


def test_the_preset_or_the_nodes_name_a_cloud():
    assert is_in_cloud("aws", [make_node()])
    assert is_in_cloud("other", [make_node(providerID="gce://project/zone/node")])
    assert not is_in_cloud("other", [make_node(providerID="kind://docker/east/node")])
