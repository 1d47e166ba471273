"""Which pods keep a former template, and which of them must be deleted."""

from __future__ import annotations

from typing import Any

import pytest

from bevel_tui.operations.deploy.install.outdated_pods import find_outdated_pods, find_stuck_pods
from bevel_tui.records.objects import Pod, Workload


def stateful_set(**spec: Any) -> dict[str, Any]:
    status = {"observedGeneration": 4, "currentRevision": "db-old", "updateRevision": "db-new"}
    return {"metadata": {"name": "db", "uid": "set", "generation": 4}, "spec": spec, "status": status}


def pod(name: str, revision: str, *, ready: bool = False, **meta: Any) -> dict[str, Any]:
    conditions = [{"type": "Ready", "status": "True" if ready else "False"}]
    return {
        "metadata": {
            "name": name,
            "uid": f"{name}-{revision}",
            "labels": {"controller-revision-hash": revision},
            "ownerReferences": [{"kind": "StatefulSet", "name": "db", "uid": "set", "controller": True}],
            **meta,
        },
        "status": {"conditions": conditions},
    }


_PODS = [
    pod("db-0", "db-old", ready=True),
    pod("db-1", "db-old"),
    pod("db-2", "db-new"),
    pod("db-3", "db-old", deletionTimestamp="2026-01-01T00:00:00Z"),
    {**pod("db-9", "db-old"), "metadata": {**pod("db-9", "db-old")["metadata"], "ownerReferences": []}},
]
PODS = [Pod(json) for json in _PODS]


@pytest.mark.parametrize(
    ("spec", "names"),
    [
        ({}, ["db-1"]),
        ({"updateStrategy": {"type": "OnDelete"}}, ["db-1"]),
        ({"podManagementPolicy": "Parallel"}, []),
        ({"podManagementPolicy": "Parallel", "updateStrategy": {"type": "OnDelete"}}, ["db-1"]),
        ({"updateStrategy": {"rollingUpdate": {"partition": 2}}}, []),
    ],
)
def test_only_unready_pods_of_a_former_template_are_stuck(spec: dict[str, Any], names: list[str]) -> None:
    assert [stuck.name for stuck in find_stuck_pods(Workload(stateful_set(**spec)), PODS)] == names


def test_nothing_is_stuck_before_the_controller_saw_the_template() -> None:
    unseen = Workload(stateful_set())
    unseen["metadata"]["generation"] = 5
    assert find_stuck_pods(unseen, PODS) == ()
    assert "db-2-db-new" in find_outdated_pods([unseen], PODS)


def test_pods_of_a_first_template_are_not_outdated() -> None:
    fresh = {**stateful_set(), "status": {}}
    assert find_outdated_pods([Workload(fresh)], PODS) == frozenset()


def test_a_deployments_older_pods_are_outdated() -> None:
    def of(name: str, digest: str, created: str) -> dict[str, Any]:
        owners = [{"kind": "ReplicaSet", "name": f"web-{digest}", "uid": digest, "controller": True}]
        meta = {"labels": {"pod-template-hash": digest}, "ownerReferences": owners, "creationTimestamp": created}
        return {"metadata": {"name": name, "uid": name, **meta}}

    pods = [of("a", "1", "2026-01-01T00:00:00Z"), of("b", "2", "2026-01-01T00:01:00Z")]
    assert find_outdated_pods([], [Pod(json) for json in pods]) == {"a"}
