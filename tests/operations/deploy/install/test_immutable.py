"""What Kubernetes lets nobody change: refused with its name before Helm has touched anything."""

from __future__ import annotations

from typing import Any

import looptime  # noqa: F401 - its marker makes time virtual
import pytest

from bevel_tui.operations.deploy.install.delete_before_upgrade import immutable_changes
from bevel_tui.records.objects import Workload


def claim(name: str, **spec: Any) -> dict[str, Any]:
    return {"metadata": {"name": name}, "spec": spec}


def sets(name: str, **spec: Any) -> dict[str, Any]:
    return {name: Workload({"kind": "StatefulSet", "metadata": {"name": name}, "spec": spec})}


def test_changed_claim_fields_are_listed_with_both_values() -> None:
    before = sets("db", volumeClaimTemplates=[claim("data", storageClassName="fast"), claim("logs", size="1Gi")])
    after = sets("db", volumeClaimTemplates=[claim("data", storageClassName="slow"), claim("logs", size="1Gi")])
    assert immutable_changes(["db"], before, after) == {
        "db": "volumeClaimTemplates: [data].spec.storageClassName fast -> slow",
    }
    longer = sets("db", volumeClaimTemplates=[claim("data", storageClassName="fast")], serviceName="x")
    assert immutable_changes(["db"], before, longer) == {
        "db": "volumeClaimTemplates: [logs].metadata.name logs -> unset, [logs].spec.size 1Gi -> unset; serviceName None -> x"
    }


def test_mutable_fields_and_missing_objects_are_accepted() -> None:
    before = sets("db", replicas=1, template={"a": 1}, serviceName="x")
    after = sets("db", replicas=2, template={"a": 2}, serviceName="x")
    assert immutable_changes(["db"], before, after) == {}
    other = sets("db", serviceName="y")
    assert immutable_changes([], before, other) == {}
    assert immutable_changes(["db"], {}, other) == {}


@pytest.mark.looptime(start=0)
async def test_changed_claim_fails_its_step_with_a_remedy(harness: Any, monkeypatch: pytest.MonkeyPatch) -> None:
    there = harness.helm.manifest

    def manifest(step: Any, operation: Any) -> list[dict[str, Any]]:
        objects = there(step, operation)
        for obj in objects:
            if obj["kind"] == "StatefulSet":
                size = operation.values.get("size", "1Gi")
                obj["spec"]["volumeClaimTemplates"] = [claim("data", resources={"requests": {"storage": size}})]
        return objects

    monkeypatch.setattr(harness.helm, "manifest", manifest)
    await harness.run()
    done = len(harness.helm.operations)
    harness.plan = harness.plan.changed("west/beta/member", values={"size": "2Gi"})
    events = await harness.run()
    assert events[-1].exit_code == 1
    (failed,) = [e for e in events if e.type == "step-finished" and e.outcome == "failed"]
    assert failed.code == "fixed-field"
    assert "[data].spec.resources.requests.storage 1Gi -> 2Gi" in failed.reason
    assert "--context west -n beta delete statefulset member --cascade=orphan" in failed.remedy
    assert harness.helm.operations[done:] == []
    # the way round: the set is deleted, its pods and volumes are not
    harness.clusters["west"].remove("apps/v1", "StatefulSet", "beta", "member")
    assert (await harness.run())[-1].exit_code == 0
    assert harness.helm.verbs()[done:] == [("upgrade", "west/beta/member")]
