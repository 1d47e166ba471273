"""Gateways that run in a cluster, as charts, manifests and operators leave them."""

from __future__ import annotations

from typing import Any

import pytest

from bevel_tui.gateways.detect_running import running_gateways


def workload(image: str, *args: str, namespace: str = "ingress", **env: str) -> dict[str, Any]:
    container = {"image": image, "args": list(args), "env": [{"name": k, "value": v} for k, v in env.items()]}
    template = {"metadata": {"labels": {"app": "edge", "hash": "1"}}, "spec": {"containers": [container]}}
    return {"kind": "Deployment", "metadata": {"name": "edge", "namespace": namespace}, "spec": {"template": template}}


def service(name: str, kind: str = "LoadBalancer", namespace: str = "ingress", **selector: str) -> dict[str, Any]:
    spec = {"type": kind, "selector": selector or {"app": "edge"}}
    return {"kind": "Service", "metadata": {"name": name, "namespace": namespace}, "spec": spec}


@pytest.mark.parametrize(
    ("kind", "image"),
    [
        ("haproxy", "quay.io/jcmoraisjr/haproxy-ingress:v0.14.2"),
        ("haproxy", "registry.corp:5000/mirror/haproxy-ingress@sha256:0123"),
        ("haproxy", "docker.io/haproxytech/kubernetes-ingress:3.1"),
        ("ambassador", "docker.io/emissaryingress/emissary:3.9.1"),
        ("ambassador", "docker.io/datawire/aes:3.7.2"),
    ],
)
def test_a_gateway_is_recognised_by_its_image(kind: str, image: str) -> None:
    services = [service("admin", "ClusterIP"), service("other", namespace="else"), service("web", app="web")]
    (found,) = running_gateways(kind, [workload(image)], [*services, service("edge")])
    assert found.setting == "{namespace: ingress, service: edge}"
    assert found.serves_default
    assert running_gateways("ambassador" if kind == "haproxy" else "haproxy", [workload(image)], services) == ()


@pytest.mark.parametrize(
    "args",
    [("--ingress-class=inner",), ("--ingress-class", "inner"), ("-ingress-class", "inner"), ("--ingress.class=inner",)],
)
def test_the_class_of_a_gateway_is_part_of_its_setting(args: tuple[str, ...]) -> None:
    (found,) = running_gateways("haproxy", [workload("haproxy-ingress", *args)], [service("edge")])
    assert found.setting == "{namespace: ingress, service: edge, ingress_class: inner}"
    assert not found.serves_default


def test_an_ambassador_with_its_own_routes_does_not_count() -> None:
    assert running_gateways("ambassador", [workload("emissary", AMBASSADOR_ID="team-a")], [service("edge")]) == ()
    assert running_gateways("ambassador", [workload("emissary", AMBASSADOR_ID="default")], [service("edge")])
