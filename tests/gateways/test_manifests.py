"""The expected manifests of the gateway charts are valid Kubernetes objects, and match each gateway's `behaviours`."""

from __future__ import annotations

import re
from collections.abc import Iterator
from typing import Any

import pytest

from bevel_tui.gateways.registry import gateway
from bevel_tui.platforms.common.release_steps import CLUSTER_SCOPED
from bevel_tui.records.steps import ReleaseStep
from tests.gateways.networks import make_endpoint, make_network

GATEWAY_EDITIONS = [("haproxy", "emissary"), ("ambassador", "emissary"), ("ambassador", "edge-stack")]


def plan_releases(name: str, edition: str) -> Iterator[tuple[ReleaseStep, tuple[Any, ...]]]:
    network = make_network(name, gateway={"type": name, "edition": edition})
    endpoints = [make_endpoint("a.east.example.com", 80), make_endpoint("b.east.example.com", 443)]
    module = gateway(name)
    for step in module.steps(network, network.clusters[0], endpoints):
        if isinstance(step, ReleaseStep):
            yield step, module.manifests(step)


def identify(manifest: dict[str, Any]) -> tuple[str, str, str | None]:
    return manifest["kind"], manifest["metadata"]["name"], manifest["metadata"].get("namespace")


@pytest.mark.parametrize(("name", "edition"), GATEWAY_EDITIONS)
def test_objects_have_valid_and_unique_names(name: str, edition: str) -> None:
    for _, manifests in plan_releases(name, edition):
        assert len(set(map(identify, manifests))) == len(manifests)
        for manifest in manifests:
            assert re.fullmatch(r"[a-z0-9]([-a-z0-9.]*[a-z0-9])?", manifest["metadata"]["name"])


@pytest.mark.parametrize(("name", "edition"), GATEWAY_EDITIONS)
def test_objects_have_a_namespace_unless_they_are_cluster_scoped(name: str, edition: str) -> None:
    for _, manifests in plan_releases(name, edition):
        for manifest in manifests:
            is_cluster_scoped = manifest["kind"] in CLUSTER_SCOPED
            assert ("namespace" in manifest["metadata"]) != is_cluster_scoped, identify(manifest)


@pytest.mark.parametrize(("name", "edition"), GATEWAY_EDITIONS)
def test_release_expects_exactly_the_objects_in_its_manifests(name: str, edition: str) -> None:
    for step, manifests in plan_releases(name, edition):
        assert {(e.ref.kind, e.ref.name, e.ref.namespace) for e in step.expects} == set(map(identify, manifests))


def list_workloads(manifests: tuple[Any, ...]) -> list[Any]:
    return [manifest for manifest in manifests if manifest["kind"] in ("Deployment", "DaemonSet")]


@pytest.mark.parametrize(("name", "edition"), GATEWAY_EDITIONS)
def test_workload_selector_matches_its_pod_template(name: str, edition: str) -> None:
    for _, manifests in plan_releases(name, edition):
        for workload in list_workloads(manifests):
            labels = workload["spec"]["template"]["metadata"]["labels"]
            assert workload["spec"]["selector"]["matchLabels"].items() <= labels.items()


@pytest.mark.parametrize(("name", "edition"), GATEWAY_EDITIONS)
def test_pods_use_a_service_account_that_exists(name: str, edition: str) -> None:
    for _, manifests in plan_releases(name, edition):
        accounts = {m["metadata"]["name"] for m in manifests if m["kind"] == "ServiceAccount"} | {"default"}
        for workload in list_workloads(manifests):
            assert workload["spec"]["template"]["spec"]["serviceAccountName"] in accounts


@pytest.mark.parametrize(("name", "edition"), GATEWAY_EDITIONS)
def test_service_selects_one_workload_that_has_its_target_ports(name: str, edition: str) -> None:
    for _, manifests in plan_releases(name, edition):
        templates = [workload["spec"]["template"] for workload in list_workloads(manifests)]
        for service in (m for m in manifests if m["kind"] == "Service"):
            selector = service["spec"]["selector"].items()
            (pod,) = [template for template in templates if selector <= template["metadata"]["labels"].items()]
            port_names = {p["name"] for c in pod["spec"]["containers"] for p in c.get("ports", [])}
            for port in service["spec"]["ports"]:
                if isinstance(port["targetPort"], str):
                    assert port["targetPort"] in port_names


@pytest.mark.parametrize(("name", "edition"), GATEWAY_EDITIONS)
def test_mounted_secrets_are_part_of_the_same_release(name: str, edition: str) -> None:
    for _, manifests in plan_releases(name, edition):
        secrets = {m["metadata"]["name"] for m in manifests if m["kind"] == "Secret"}
        for manifest in manifests:
            if manifest["kind"] == "Deployment":
                for volume in manifest["spec"]["template"]["spec"].get("volumes", []):
                    assert volume["secret"]["secretName"] in secrets


@pytest.mark.parametrize(("name", "edition"), GATEWAY_EDITIONS)
def test_chart_behaviours_describe_exactly_the_containers_in_the_manifests(name: str, edition: str) -> None:
    """A chart's behaviours tell the sandbox how to simulate each of its containers."""
    behaviours = gateway(name).behaviours
    for step, manifests in plan_releases(name, edition):
        assert behaviours[step.chart].version == step.chart_version
        used = set()
        for manifest in list_workloads(manifests):
            for container in manifest["spec"]["template"]["spec"]["containers"]:
                matching = [
                    entry
                    for entry in behaviours[step.chart].pods
                    if entry.kind == manifest["kind"]
                    and re.fullmatch(entry.workload, manifest["metadata"]["name"])
                    and re.fullmatch(entry.container, container["name"])
                ]
                assert matching, (step.chart, container["name"])
                used.add(matching[0])
        assert used == set(behaviours[step.chart].pods)


def collect_crd_specs(edition: str) -> dict[str, Any]:
    return {
        m["metadata"]["name"]: m["spec"]
        for _, manifests in plan_releases("ambassador", edition)
        for m in manifests
        if m["kind"] == "CustomResourceDefinition"
    }


@pytest.mark.parametrize(("edition", "crd_count"), [("emissary", 14), ("edge-stack", 19)])
def test_crds_follow_the_validation_rules_of_the_api_server(edition: str, crd_count: int) -> None:
    specs = collect_crd_specs(edition)
    assert len(specs) == crd_count
    for name, spec in specs.items():
        # the rules that the API server checks for apiextensions.k8s.io/v1
        assert name == f"{spec['names']['plural']}.{spec['group']}"
        assert spec["names"]["plural"].islower()
        assert spec["names"]["singular"].islower()
        assert spec["scope"] == "Namespaced"
        (version,) = spec["versions"]
        assert version["served"] is True
        assert version["storage"] is True
        schema = version["schema"]["openAPIV3Schema"]
        assert schema["type"] == "object"
        for part in schema["properties"].values():
            assert part == {"type": "object", "x-kubernetes-preserve-unknown-fields": True}


@pytest.mark.parametrize("edition", ["emissary", "edge-stack"])
def test_every_route_that_a_ledger_chart_renders_has_its_crd(edition: str) -> None:
    kinds = {spec["names"]["kind"]: spec["versions"][0]["name"] for spec in collect_crd_specs(edition).values()}
    # the kinds and the API version that Bevel's charts use
    for kind in ("Mapping", "TCPMapping", "Listener", "Host", "TLSContext", "Module"):
        assert kinds[kind] == "v3alpha1"


@pytest.mark.parametrize("edition", ["emissary", "edge-stack"])
def test_crds_are_installed_before_their_custom_resources(edition: str) -> None:
    installed_kinds: set[str] = set()
    for _, manifests in plan_releases("ambassador", edition):
        for manifest in manifests:
            group, _, version = manifest["apiVersion"].partition("/")
            if group.endswith("getambassador.io"):
                assert (manifest["kind"], version) in installed_kinds
        installed_kinds |= {
            (m["spec"]["names"]["kind"], m["spec"]["versions"][0]["name"])
            for m in manifests
            if m["kind"] == "CustomResourceDefinition"
        }
