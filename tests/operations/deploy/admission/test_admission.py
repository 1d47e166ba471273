"""What a cluster would refuse is told before the first change, with the field of the preset that answers it."""

from __future__ import annotations

from collections.abc import AsyncIterator
from dataclasses import dataclass
from pathlib import Path
from typing import Any

import pytest

from bevel_tui import api
from bevel_tui.api.evidence import examine_clusters
from bevel_tui.clusters.kube.client import KubeClient
from bevel_tui.clusters.options import RunOptions
from bevel_tui.diagnosis.messages.admission_refusals import explain_refusal, find_least_level, find_refusal
from bevel_tui.operations.deploy.admission.quotas import measure_pod
from bevel_tui.records.objects import PodSpec
from bevel_tui.records.steps import ObjectRef
from bevel_tui.sandbox.process import ClusterSpec, serve
from tests.operations.deploy.single_validator import deploy, make_network

SPACE = "one-bes"


@dataclass
class Site:
    client: KubeClient
    kubeconfig: str

    @property
    def options(self) -> RunOptions:
        return RunOptions(kubeconfig=self.kubeconfig, journal=False)

    async def add(self, kind: str, spec: dict[str, Any]) -> None:
        metadata = {"name": "team", "namespace": SPACE}
        await self.client.create({"apiVersion": "v1", "kind": kind, "metadata": metadata, "spec": spec})

    async def list_obstacles(self, **fields: Any) -> dict[str, str]:
        changes = await api.changes(make_network(**fields), self.options)
        return {change.obstacle: change.cause for change in changes if change.obstacle}


@pytest.fixture
async def site(tmp_path: Path) -> AsyncIterator[Site]:
    async with (
        serve([ClusterSpec("east")], speed=50, state_dir=tmp_path) as running,
        await KubeClient.connect("east", str(running.kubeconfig)) as client,
    ):
        labels = {"pod-security.kubernetes.io/enforce": "restricted"}
        await client.create({"apiVersion": "v1", "kind": "Namespace", "metadata": {"name": SPACE, "labels": labels}})
        yield Site(client, str(running.kubeconfig))


@pytest.mark.sandbox
async def test_old_pods_are_refused_with_the_least_level(site: Site) -> None:
    old = make_network(defaults=2024)
    finished = await deploy(old, site.kubeconfig)
    assert (finished.exit_code, finished.code) == (1, "not-admitted")
    assert "enforce=baseline" in str(finished.remedy) and "privileged" not in str(finished.remedy)
    assert await site.client.list("v1", "Secret", SPACE) == []
    assert await site.client.get(ObjectRef("v1", "Namespace", "bevel-tui")) is None
    assert [answer.status for answer in await examine_clusters(old, site.options)] == ["failed"]
    assert [answer.status for answer in await examine_clusters(make_network(), site.options)] == ["ok"]
    assert await site.list_obstacles(defaults=2024, probe={"admission": False}) == {}


@pytest.mark.sandbox
async def test_limits_and_missing_classes_are_told_together(site: Site) -> None:
    await site.add("LimitRange", {"limits": [{"type": "Container", "max": {"memory": "3Gi"}}]})
    await site.add("ResourceQuota", {"hard": {"requests.storage": "10Gi"}})
    large = {"roles": {"validator": {"resources": {"limits": {"memory": "8Gi"}}}}}
    obstacles = await site.list_obstacles(pods=large, cluster={"storage": {"class": "gold"}})
    assert obstacles.keys() == {"LIMIT", "QUOTA", "PVC-NOSC"}
    assert "pods.resources" in obstacles["LIMIT"]
    assert "50Gi" in obstacles["QUOTA"] and "pods.volume" in obstacles["QUOTA"]
    assert await site.list_obstacles(pods={"size": "small"}) == {}


@pytest.mark.sandbox
async def test_a_quota_that_requires_limits_gets_a_limit_range(site: Site) -> None:
    await site.client.patch(ObjectRef("v1", "Namespace", SPACE), {"metadata": {"labels": None}})
    await site.add("ResourceQuota", {"hard": {"limits.cpu": "16"}})
    assert '"kind":"LimitRange"' in (await site.list_obstacles(defaults=2024))["QUOTA"]


@pytest.mark.sandbox
async def test_a_running_network_is_charged_only_for_its_growth(site: Site) -> None:
    await site.add("ResourceQuota", {"hard": {"requests.storage": "10Gi", "persistentvolumeclaims": "1"}})
    assert (await deploy(make_network(pods={"volume": "8Gi"}), site.kubeconfig)).exit_code == 0
    assert await site.list_obstacles(pods={"volume": "10Gi"}) == {}
    assert "QUOTA" in await site.list_obstacles(pods={"volume": "11Gi"})
    assert "cannot shrink" in (await site.list_obstacles(pods={"volume": "7Gi"}))["PVC-RESIZE"]
    moved = await site.list_obstacles(pods={"volume": "8Gi"}, cluster={"storage": {"class": "standard"}})
    assert "standard" in moved["PVC-RESIZE"] and "--storage-class" in moved["PVC-RESIZE"]
    await site.client.patch(ObjectRef("storage.k8s.io/v1", "StorageClass", "standard"), {"allowVolumeExpansion": False})
    assert "patch storageclass standard" in (await site.list_obstacles(pods={"volume": "10Gi"}))["PVC-RESIZE"]


def test_a_pod_counts_with_its_largest_init_container() -> None:
    small, large = ({"resources": {"limits": {"cpu": cpu}}} for cpu in ("200m", "1"))
    assert measure_pod(PodSpec({"containers": [small, small], "initContainers": [small]}))["requests.cpu"] == 400
    assert measure_pod(PodSpec({"containers": [small, small], "initContainers": [large, large]}))["limits.cpu"] == 1000


@pytest.mark.parametrize(
    ("violation", "level"),
    [
        ('"restricted:latest": runAsUser=0 (container "a" must not set runAsUser=0)', "baseline"),
        ('"restricted:latest": unrestricted capabilities (container "a" must not include "CHOWN" in x)', "baseline"),
        ('"restricted:latest": unrestricted capabilities (must not include "CHOWN", "NET_ADMIN" in x)', "privileged"),
        (
            '"restricted:latest": restricted volume types (volume "a" uses restricted volume type "hostPath")',
            "privileged",
        ),
        ('"baseline:latest": non-default capabilities', "privileged"),
    ],
)
def test_least_level_follows_from_the_violations(violation: str, level: str) -> None:
    assert find_least_level(f"violates PodSecurity {violation}") == level


KYVERNO = 'admission webhook "validate.kyverno.svc-fail" denied the request: resource Pod/a/b was blocked due to the following policies '
GATEKEEPER = 'admission webhook "validation.gatekeeper.sh" denied the request: '


@pytest.mark.parametrize(
    ("message", "field"),
    [
        (
            KYVERNO + "restrict-image-registries: validate-registries: 'validation error: Unknown image registry.'",
            "pods.mirror",
        ),
        (KYVERNO + "require-labels: check: 'validation error: The label `team` is required.'", "pods.labels"),
        (GATEKEEPER + "[container-must-have-limits] container <a> has no resource limits", "pods.resources"),
        (GATEKEEPER + "[odd] not on Fridays", "pods.roles.ROLE.values"),
    ],
)
def test_remedy_for_a_policy_names_one_field(message: str, field: str) -> None:
    refusal = find_refusal(message)
    assert refusal is not None
    remedy = explain_refusal(refusal, message, "one").remedy.text
    assert field in remedy and remedy.count("in the preset") == 1


@pytest.mark.parametrize(
    ("violation", "constraint"),
    [
        (".containers[0].runAsUser: Invalid value: 0", "anyuid"),
        (
            '.spec.volumes[2]: Invalid value: "hostPath": hostPath volumes are not allowed to be used',
            "hostmount-anyuid",
        ),
        (".containers[0].privileged: Invalid value: true: Privileged containers are not allowed", "privileged"),
    ],
)
def test_remedy_names_the_constraint_that_admits_the_pod(violation: str, constraint: str) -> None:
    message = f"unable to validate against any security context constraint: [provider restricted-v2: {violation}]"
    command = explain_refusal(find_refusal(message), message, "one", "vault-auth").remedy.command.render()
    assert command.endswith(f"scc:{constraint} --serviceaccount=one:vault-auth")
