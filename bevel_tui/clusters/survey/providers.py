"""Detection of a cluster's provider, its support for load balancers, and its gateways. The functions perform no I/O.

The rules use gitVersion suffixes and node labels that EKS, AKS, GKE, DOKS, OpenShift, kind, minikube and k3s set
themselves. The providerID of nodes is only used if these are missing, because it only shows who owns the machines.
"""

from __future__ import annotations

from collections.abc import Iterable, Mapping, Sequence
from urllib.parse import urlsplit

from bevel_tui.records.kubernetes.readiness import balancer_addresses
from bevel_tui.records.objects import Object, get_annotations, get_labels, get_spec, get_status
from bevel_tui.records.survey import FoundGateway, Provider
from bevel_tui.records.text.quantities import number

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

#: providers whose clusters assign an address to every Service of type LoadBalancer
_CLOUDS: Mapping[Provider, str] = {
    "EKS": "AWS provides load balancers",
    "AKS": "Azure provides load balancers",
    "GKE": "Google Cloud provides load balancers",
    "DOKS": "DigitalOcean provides load balancers",
    "k3s": "k3s includes ServiceLB, unless it was disabled",
}
_WITHOUT: Mapping[Provider, str] = {
    "kind": "kind has no load balancer: install cloud-provider-kind or MetalLB",
    "minikube": "in minikube, Services only have an address while `minikube tunnel` is running",
}
_GATEWAY_NAMES: Mapping[str, str] = {
    "haproxy-ingress": "haproxy",
    "kubernetes-ingress": "haproxy",
    "emissary-ingress": "ambassador",
    "edge-stack": "ambassador",
    "ambassador": "ambassador",
    "istio-ingressgateway": "istio",
    "istio-gateway": "istio",
}


def describe_missing_balancer(nodes: Sequence[Object]) -> str | None:
    """Return what a cluster with these nodes needs before Services get an address. None if it probably needs nothing."""
    return _WITHOUT.get(detect_provider("", "", nodes, ()))


def detect_provider(version: str, server: str, nodes: Sequence[Object], groups: Iterable[str]) -> Provider:
    """Return the provider of the cluster; `plain` if none is detected. `version` and `server` also tell it without nodes."""
    if "config.openshift.io" in set(groups):
        return "OpenShift"
    labels = {key for node in nodes for key in get_labels(node)}
    ids = [str(get_spec(node).get("providerID") or "") for node in nodes]
    versions = " ".join([version, *(str(get_status(node).get("nodeInfo", {}).get("kubeletVersion")) for node in nodes)])
    host = urlsplit(server).hostname or ""
    detected = (
        next((name for label, name in _LABELS if label in labels), None)
        or next((name for part, name in _VERSIONS if part in versions), None)
        or next((name for end, name in _HOSTS if host.endswith(end)), None)
        or next((name for start, name in _PROVIDER_IDS if any(i.startswith(start) for i in ids)), None)
    )
    return detected or "plain"


def load_balancer(
    kind: Provider | None, services: Sequence[Object] | None, groups: Iterable[str], *, simulated: bool = False
) -> tuple[bool | None, str]:
    """Return whether a Service of type LoadBalancer gets an address in this cluster (None: unknown), and the reason."""
    wanting = [s for s in services or () if get_spec(s).get("type") == "LoadBalancer"]
    for service in wanting:
        if service_address(service):
            return True, f"Service {_service_name(service)} has {service_address(service)}"
    api_groups = set(groups)
    if simulated:
        return True, "Services get an address on this machine"
    if "metallb.io" in api_groups:
        return True, "MetalLB is installed"
    if kind is not None and kind in _CLOUDS:
        return True, _CLOUDS[kind]
    if kind is not None and kind in _WITHOUT:
        return False, _WITHOUT[kind]
    if wanting:
        return False, f"Service {_service_name(wanting[0])} is waiting for an address"
    return None, "the cluster has no Service of type LoadBalancer yet"


def find_gateways(services: Sequence[Object], gateways: Sequence[Object] = ()) -> tuple[FoundGateway, ...]:
    """Return the Gateways, and the other gateways by the labels of their charts.

    Services that are not reachable from outside are ignored.
    """
    installed_gateways = []
    for gateway in gateways:
        meta, addresses = gateway["metadata"], get_status(gateway).get("addresses") or [{"value": ""}]
        installed_gateways.append(FoundGateway("gateway-api", meta["namespace"], meta["name"], addresses[0]["value"]))
    for service in services:
        meta, spec = service["metadata"], get_spec(service)
        labels = meta.get("labels") or {}
        if spec.get("type") not in ("LoadBalancer", "NodePort") and not spec.get("externalIPs"):
            continue
        names = (labels.get("app.kubernetes.io/name"), labels.get("istio"), labels.get("app"), meta["name"])
        label_names = ["istio-ingressgateway" if n == "ingressgateway" else str(n) for n in names]
        kind = next((_GATEWAY_NAMES[n] for n in label_names if n in _GATEWAY_NAMES), None)
        if kind and not str(meta["name"]).endswith(("-admin", "-agent", "-stats", "-metrics")):
            namespace, address = meta.get("namespace", ""), service_address(service)
            installed_gateways.append(FoundGateway(kind, namespace, meta["name"], address))  # type: ignore[arg-type]
    return tuple(sorted(installed_gateways, key=lambda g: (not g.address, g.namespace, g.service)))


def service_address(service: Object) -> str:
    """Return the external address or host name of a Service; empty if it has none."""
    return next(iter(balancer_addresses(service)), "")


def default_class(classes: Sequence[Object]) -> str | None:
    """Return the default StorageClass. If there are several, Kubernetes uses the newest."""
    key = "storageclass.kubernetes.io/is-default-class"
    default = [c for c in classes if get_annotations(c).get(key) == "true"]
    newest = max(default, key=lambda c: str(c["metadata"].get("creationTimestamp") or ""), default=None)
    return str(newest["metadata"]["name"]) if newest else None


def is_external_dns(deployment: Object) -> bool:
    """Whether a Deployment is external-dns, by the label of its chart or by its name."""
    meta = deployment["metadata"]
    names = {(meta.get("labels") or {}).get("app.kubernetes.io/name"), meta["name"]}
    return "external-dns" in names


def sum_capacity(nodes: Sequence[Object]) -> tuple[float, int]:
    """Return the allocatable capacity of all nodes: cores and bytes."""
    offers = [get_status(node).get("allocatable") or {} for node in nodes]
    return sum(number(o.get("cpu")) or 0.0 for o in offers), int(sum(number(o.get("memory")) or 0 for o in offers))


def is_ready(node: Object) -> bool:
    """Whether a node is ready."""
    conditions = get_status(node).get("conditions") or ()
    return any(c.get("type") == "Ready" and c.get("status") == "True" for c in conditions)


def _service_name(service: Object) -> str:
    return f"{service['metadata'].get('namespace', '')}/{service['metadata']['name']}"
