"""Detect a cluster's provider and gateways, without performing any I/O.

Detection relies on the gitVersion suffixes and node labels that EKS, AKS, GKE, DOKS, OpenShift, kind, minikube and k3s
set. A node's providerID is only a fallback, because it identifies who owns the machine rather than who runs the
cluster.
"""

from __future__ import annotations

from collections.abc import Iterable, Mapping, Sequence
from typing import Literal
from urllib.parse import urlsplit

from bevel_tui.kubernetes_objects.readiness import balancer_addresses
from bevel_tui.records.objects import KubeObject, KubeService, Object
from bevel_tui.records.survey import FoundGateway, Provider
from bevel_tui.text.quantities import number

_LABELS: tuple[tuple[str, Provider], ...] = (
    ("node.openshift.io/os_id", "OpenShift"),
    ("eks.amazonaws.com/nodegroup", "EKS"),
    ("eks.amazonaws.com/compute-type", "EKS"),
    ("kubernetes.azure.com/cluster", "AKS"),
    ("cloud.google.com/gke-nodepool", "GKE"),
    ("doks.digitalocean.com/node-pool", "DOKS"),
    ("minikube.k8s.io/name", "minikube"),
    ("io.x-k8s.kind.role", "kind"),
)
_HOSTS: tuple[tuple[str, Provider], ...] = (
    (".eks.amazonaws.com", "EKS"),
    (".eks.amazonaws.com.cn", "EKS"),
    (".azmk8s.io", "AKS"),
    (".k8s.ondigitalocean.com", "DOKS"),
)
_VERSIONS: tuple[tuple[str, Provider], ...] = (("-eks-", "EKS"), ("-gke.", "GKE"), ("+k3s", "k3s"))
_PROVIDER_IDS: tuple[tuple[str, Provider], ...] = (("kind://", "kind"), ("k3s://", "k3s"), ("digitalocean://", "DOKS"))

_GATEWAY_NAMES: Mapping[str, Literal["haproxy", "ambassador", "istio"]] = {
    "haproxy-ingress": "haproxy",
    "kubernetes-ingress": "haproxy",
    "emissary-ingress": "ambassador",
    "edge-stack": "ambassador",
    "ambassador": "ambassador",
    "istio-ingressgateway": "istio",
    "ingressgateway": "istio",
    "istio-gateway": "istio",
}


def detect_provider(version: str, server: str, nodes: Sequence[Object], groups: Iterable[str]) -> Provider:
    """Return the cluster's provider, or `plain` if none is detected.

    The API server's `version` and URL (`server`) can identify the provider even if `nodes` is empty.
    """
    if "config.openshift.io" in set(groups):
        return "OpenShift"
    views = [KubeObject(node) for node in nodes]
    for label, provider in _LABELS:
        if any(label in node.labels for node in views):
            return provider
    versions = " ".join([version, *(node.status.text("nodeInfo", "kubeletVersion") for node in views)])
    for part, provider in _VERSIONS:
        if part in versions:
            return provider
    for ending, provider in _HOSTS:
        if (urlsplit(server).hostname or "").endswith(ending):
            return provider
    for start, provider in _PROVIDER_IDS:
        if any(node.spec.text("providerID").startswith(start) for node in views):
            return provider
    return "plain"


def find_gateways(services: Sequence[Object], gateways: Sequence[Object] = ()) -> tuple[FoundGateway, ...]:
    """Return the cluster's Gateway API Gateways, plus other gateways recognized by their charts' labels.

    Services that are not exposed outside the cluster are ignored.
    """
    installed = []
    for gateway in map(KubeObject, gateways):
        addresses = gateway.status.parts("addresses")
        address = addresses[0].text("value") if addresses else ""
        installed.append(FoundGateway("gateway-api", gateway.meta.text("namespace"), gateway.name, address))
    for service in map(KubeService, services):
        kind = _detect_gateway(service)
        if kind:
            installed.append(FoundGateway(kind, service.meta.text("namespace"), service.name, service_address(service)))
    return tuple(sorted(installed, key=lambda gateway: (not gateway.address, gateway.namespace, gateway.service)))


def _detect_gateway(service: KubeService) -> Literal["haproxy", "ambassador", "istio"] | None:
    is_reachable = service.type in ("LoadBalancer", "NodePort") or service.spec.flag("externalIPs")
    if not is_reachable or service.name.endswith(("-admin", "-agent", "-stats", "-metrics")):
        return None
    names = [*(service.labels.get(key, "") for key in ("app.kubernetes.io/name", "istio", "app")), service.name]
    return next((_GATEWAY_NAMES[name] for name in names if name in _GATEWAY_NAMES), None)


def service_address(service: KubeService) -> str:
    """Return a Service's external IP address or hostname, or "" if it has none."""
    return next(iter(balancer_addresses(service)), "")


def is_external_dns(deployment: Object) -> bool:
    """Return whether a Deployment is external-dns, based on its chart's label or its name."""
    deployment = KubeObject(deployment)
    return "external-dns" in (deployment.labels.get("app.kubernetes.io/name"), deployment.name)


def sum_capacity(nodes: Sequence[Object]) -> tuple[float, int]:
    """Return the total allocatable CPU (in cores) and memory (in bytes) of the nodes."""
    allocatables = [node.status.mapping("allocatable") for node in map(KubeObject, nodes)]
    cpu = sum(number(allocatable.get("cpu")) or 0.0 for allocatable in allocatables)
    memory = sum(number(allocatable.get("memory")) or 0 for allocatable in allocatables)
    return cpu, int(memory)
