"""Which manual changes of a release's workloads count."""

from __future__ import annotations

import base64
import gzip
import json
from typing import Any

import pytest

from bevel_tui.operations.deploy.install.changed_workloads import is_newer
from bevel_tui.plan.decide.steps.manual_changes import foreign_managers, other_programs
from bevel_tui.plan.decide.steps.step_actions import inspect_objects
from bevel_tui.records.release_revision import Record
from bevel_tui.records.steps import Expected, ObjectRef, ReleaseStep
from tests.operations.deploy.views import apply_rule

REPLICAS = {"f:spec": {"f:replicas": {}}}
TEMPLATE = {"f:spec": {"f:template": {"f:spec": {"f:containers": {}}}}}
HELM = {
    "manager": "helm",
    "fieldsV1": {"f:metadata": {"f:annotations": {"f:meta.helm.sh/release-name": {}}}, **TEMPLATE},
}


def workload(image: str, *managers: dict[str, Any]) -> dict[str, Any]:
    spec = {"template": {"spec": {"containers": [{"name": "besu", "image": image, "env": []}]}}}
    return {"metadata": {"name": "node", "managedFields": [HELM, *managers]}, "spec": spec}


@pytest.mark.parametrize(
    ("entry", "counts"),
    [
        ({"manager": "kubectl", "subresource": "scale", "fieldsV1": REPLICAS}, True),
        ({"manager": "kubectl-set", "fieldsV1": TEMPLATE}, True),
        ({"manager": "kube-controller-manager", "subresource": "scale", "fieldsV1": REPLICAS}, False),
        ({"manager": "kubectl", "fieldsV1": {"f:metadata": {"f:labels": {}}}}, False),
        ({"manager": "helm", "operation": "Update", "fieldsV1": TEMPLATE}, False),
    ],
)
def test_only_people_who_set_pods_are_foreign_managers(entry: dict[str, Any], counts: bool) -> None:
    assert bool(foreign_managers(workload("besu:1", entry))) == counts


def test_image_of_a_webhook_is_no_manual_change() -> None:
    wanted, by_hand = workload("besu:1.0"), {"manager": "kubectl-set", "fieldsV1": TEMPLATE}
    assert list(other_programs(wanted, workload("mirror/besu:1.0"))) == []
    assert list(other_programs(wanted, workload("besu:1.0", by_hand))) == []
    (change,) = other_programs(wanted, workload("besu:9.9", by_hand))
    assert change == "has a different image in container besu: besu:9.9 instead of besu:1.0"


@pytest.mark.parametrize(
    ("image", "other", "newer"),
    [
        ("hyperledger/besu:24.1.0", "hyperledger/besu:23.10.2", True),
        ("hyperledger/besu:23.10.10", "hyperledger/besu:23.10.2", True),
        ("hyperledger/besu:9.9.9", "hyperledger/besu:23.10.2", False),
        ("registry:5000/besu:v24.1-jdk", "registry:5000/besu:v23.4", True),
        ("mirror/besu:24.1.0", "hyperledger/besu:23.10.2", False),
        ("besu:latest", "besu:23.10.2", False),
    ],
)
def test_newer_images_are_recognized_by_their_version(image: str, other: str, newer: bool) -> None:
    assert is_newer(image, other) == newer


@pytest.mark.parametrize(("in_chart", "damage"), [(True, "ConfigMap settings is missing"), (False, "")])
async def test_objects_that_the_chart_lacks_are_not_missing(world: Any, in_chart: bool, damage: str) -> None:
    name = "settings" if in_chart else "other"
    manifest = f"apiVersion: v1\nkind: ConfigMap\nmetadata:\n  name: {name}\n"
    record = json.dumps({"name": "gateway", "namespace": "alpha", "version": 1, "manifest": manifest})
    text = base64.b64encode(base64.b64encode(gzip.compress(record.encode()))).decode()
    labels = {"owner": "helm", "name": "gateway", "status": "deployed", "version": "1"}
    meta = {"name": "sh.helm.release.v1.gateway.v1", "namespace": "alpha", "labels": labels}
    cluster = world.clusters["east"]
    cluster.put({"apiVersion": "v1", "kind": "Secret", "metadata": meta, "data": {"release": text}})
    step = ReleaseStep(
        id="east/gateway",
        cluster="east",
        namespace="alpha",
        release="gateway",
        chart="c",
        chart_version="1",
        origin="gateways",
        expects=(Expected(ObjectRef("v1", "ConfigMap", "settings", "alpha")),),
    )
    records = (Record(1, "deployed", str(meta["name"])),)
    assert await apply_rule(cluster, lambda view: inspect_objects(view, step, records)) == (damage, not damage)
