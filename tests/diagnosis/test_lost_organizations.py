"""Organizations whose releases and keys are missing although the network's records know them."""

from __future__ import annotations

from dataclasses import replace
from typing import Any

import pytest

from bevel_tui.diagnosis.diagnose import diagnose
from bevel_tui.diagnosis.finding import ClusterItem
from bevel_tui.diagnosis.relations.network_presence import may_be_deployed
from bevel_tui.diagnosis.rules.dependencies import DependencyGraph
from bevel_tui.records.checks import CheckResult
from bevel_tui.records.findings import Finding
from bevel_tui.records.network_record import CREATED, HOME, founding_name, inventory_name
from bevel_tui.records.snapshot import ClusterSnapshot, NetworkFacts, ReleaseState, Snapshot, SnapshotStep

NOW = 1_700_000_000.0


def step(organization: str) -> SnapshotStep:
    namespace = f"{organization}-bes"
    return SnapshotStep(
        f"east/{namespace}/node", "release", "east", namespace, organization, "node", (), (f"StatefulSet/{namespace}/node",),
        (f"Secret/{namespace}/node-keys",),
    )  # fmt: skip


def obj(name: str, namespace: str, **labels: str) -> dict[str, Any]:
    return {"metadata": {"name": name, "namespace": namespace, "labels": labels}}


def snapshot(*, created: tuple[str, ...], installed: tuple[str, ...] = (), keys: tuple[str, ...] = ()) -> Snapshot:
    labels = {f"{CREATED}{name}": "true" for name in created}
    cluster = ClusterSnapshot(
        "east",
        NOW,
        {
            "ConfigMap": (obj(inventory_name("net"), HOME), obj(founding_name("net"), HOME, **labels)),
            "Secret": tuple(obj("node-keys", f"{name}-bes") for name in keys),
        },
        releases=tuple(ReleaseState(f"{name}-bes", "node", 1, "deployed", NOW, "net", "") for name in installed),
    )
    facts = NetworkFacts("net", "besu", clusters={"east": "east"}, steps=(step("alpha"), step("beta")))
    return Snapshot(NOW, (cluster,), (facts,))


def findings(seen: Snapshot) -> list[Finding]:
    assert may_be_deployed(seen, seen.networks[0])
    return list(diagnose(seen).findings)


@pytest.mark.parametrize("installed", [(), ("alpha",)])
def test_a_lost_organization_is_restored_not_deployed(installed: tuple[str, ...]) -> None:
    seen = snapshot(created=("alpha", "beta"), installed=installed)
    found = findings(seen)
    assert [(one.code, one.severity) for one in found] == [("HELM-MISSING", "error")] * (2 - len(installed))
    assert found[-1].namespace == "beta-bes"
    assert all("restore FILE" in str(one.command) for one in found)


def test_refused_deployment_explains_only_organizations_without_keys() -> None:
    seen = snapshot(created=("alpha", "beta"), installed=("alpha",))
    refusal = CheckResult(
        id="last-run", cluster="east", target="beta", status="failed", code="destructive-change", summary="refused",
        facts={"network": "net"},
    )  # fmt: skip
    assert [one.code for one in findings(replace(seen, checks=(refusal,)))] == ["HELM-MISSING"]
    new = replace(snapshot(created=("alpha",), installed=("alpha",)), checks=(refusal,))
    assert "RUN-FAILED" in {one.code for one in findings(new)}


def test_missing_gateway_of_a_lost_cluster_leads_to_restore() -> None:
    """The cluster's record of the network is lost as well, so no command may read it there."""
    seen = snapshot(created=("alpha", "beta"))
    gateway = replace(step("gateway"), organization=None)
    network = replace(seen.networks[0], steps=(gateway, *seen.networks[0].steps))
    found = findings(replace(seen, networks=(network,)))
    assert [one.namespace for one in found] == ["alpha-bes", "beta-bes"]
    assert all("restore FILE" in str(one.command) for one in found)


def test_removed_releases_with_keys_are_deployed_again() -> None:
    (found,) = findings(snapshot(created=("alpha", "beta"), installed=("alpha",), keys=("beta",)))
    assert "backup" not in found.remedy
    assert found.severity == "error"
    assert "plan net --diff" in str(found.command)


def test_a_deleted_key_of_a_running_release_is_restored() -> None:
    """Fabric's CA creates its certificate in a StatefulSet, without a Job."""
    seen = snapshot(created=("alpha", "beta"), installed=("alpha", "beta"), keys=("beta",))
    node = {
        "metadata": {"name": "node", "namespace": "alpha-bes", "creationTimestamp": "2023-11-14T20:00:00Z"},
        "spec": {"replicas": 1}, "status": {"replicas": 1, "readyReplicas": 1},
    }  # fmt: skip
    objects = {**seen.clusters[0].objects, "StatefulSet": (node,)}
    (found,) = [
        finding
        for finding in findings(replace(seen, clusters=(replace(seen.clusters[0], objects=objects),)))
        if finding.code == "JOB-RESULT-GONE"
    ]
    assert (found.kind, found.name) == ("StatefulSet", "node")
    assert "restore" in str(found.command)


def test_deleted_key_explains_the_nodes_of_a_later_release() -> None:
    """Indy's keys come from a release of their own. Its nodes share a ConfigMap, which is not the cause."""
    seen = snapshot(created=("alpha",), installed=("alpha",))
    keys = replace(step("alpha"), id="keys", release="keys", renders=("Job/alpha-bes/keys",))
    node = replace(step("alpha"), needs=("keys",), produces=())
    pod = obj("node-0", "alpha-bes") | {"spec": {}}
    pod["metadata"]["ownerReferences"] = [{"kind": "StatefulSet", "name": "node", "controller": True}]
    cluster = replace(seen.clusters[0], objects={**seen.clusters[0].objects, "Pod": (pod,)})
    needs = DependencyGraph(
        replace(seen, clusters=(cluster,), networks=(replace(seen.networks[0], steps=(keys, node)),))
    )
    assert ClusterItem("east", "Secret", "alpha-bes", "node-keys") in set(
        needs.of(ClusterItem("east", "Pod", "alpha-bes", "node-0"))
    )


def test_a_network_without_releases_is_an_error() -> None:
    (found,) = findings(snapshot(created=()))
    assert found.severity == "error"
    assert "restore the backup first" in found.remedy


@pytest.mark.parametrize(("claim", "severity"), [("data-second-0", "error"), ("data-other-0", "warning")])
def test_an_uninstalled_node_that_has_run_is_an_error(claim: str, severity: str) -> None:
    seen = snapshot(created=("alpha", "beta"), installed=("alpha", "beta"))
    second = replace(step("alpha"), id="second", release="second", renders=("StatefulSet/alpha-bes/second",))
    network, cluster = seen.networks[0], seen.clusters[0]
    objects = {**cluster.objects, "PersistentVolumeClaim": (obj(claim, "alpha-bes"),)}
    seen = Snapshot(NOW, (replace(cluster, objects=objects),), (replace(network, steps=(*network.steps, second)),))
    assert [one.severity for one in findings(seen) if one.code == "HELM-MISSING"] == [severity]
