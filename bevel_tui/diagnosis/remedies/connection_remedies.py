"""Derive remedies for failed connections by looking up the address: its Service may be unready, on another port, or
missing.
"""

from __future__ import annotations

from difflib import get_close_matches

from bevel_tui.diagnosis.knowledge.advice import CONNECT_LOCALLY
from bevel_tui.diagnosis.lazy_regex import LazyRegex
from bevel_tui.diagnosis.messages.failed_connections import states_failed_connection
from bevel_tui.diagnosis.messages.quoted_message import QuotedMessage
from bevel_tui.diagnosis.object_fields import find_service, is_external, list_cluster_ips
from bevel_tui.diagnosis.rules.cluster_rules import count_ready_addresses
from bevel_tui.kubernetes_objects.cluster_dns import strip_service_suffix
from bevel_tui.records.commands import kubectl
from bevel_tui.records.objects import MESH_PROXIES, KubeService
from bevel_tui.records.remedy import Remedy

#: host and port, as in `10.0.0.1:80`, `orderer:7050`, `('10.0.0.1', 9000)`, `db/10.0.0.1:5432`, `/10.0.0.1:5432`, `node port 443`
_ADDRESS = LazyRegex(
    r"(?i)(?<![\w.:/-])(?:[a-z]+://)?(?:[\w.-]*/)?(?P<host>(?:\d{1,3}\.){3}\d{1,3}|[a-z](?:[\w.-]*\w)?)(?::|', ?|"
    r" port:? )(?P<port>\d{2,5})(?![\w.]*\w:|\d|\.\d|->)"
)
#: source code locations, digests and times, which look like addresses
NO_HOST = LazyRegex(
    r"(?i)\.(?:go|java|kt|rs|py|js|ts|erl|scala|cc?|cpp)$|^sha\d+$|^(?:line|port|errno|pid|code|status|exit)$"
)


#: a request to the API server [client-go: rest]. Other servers, such as Fabric's CA, also have paths below /api/v1
_API = LazyRegex(
    r"https://(?P<server>\[?[\w.:-]+?\]?:\d+)/(?:apis/|api/v1(?:\?|/(?:namespaces|nodes|pods|services|endpoints|secrets|configmaps|events|persistentvolume)))"
)


def derive_mesh(quotation: QuotedMessage) -> Remedy | None:
    """Return a remedy if a service mesh redirects an init container's traffic to a proxy that has not started yet."""
    if quotation.pod.phase != "Pending" or not states_failed_connection(quotation.text):
        return None
    for container in quotation.pod.pod_spec.containers:
        if container.name in MESH_PROXIES:
            return Remedy(
                f"The service mesh sends the pod's traffic to {container.name}, which only starts after the init containers. Run the "
                "proxy as a native sidecar, exclude this port from the mesh, or disable sidecar injection for the pod."
            )
    return None


def derive_api_server(quotation: QuotedMessage) -> Remedy | None:
    """Return a remedy if a pod, such as a network plugin's, cannot connect to the API server."""
    match = _API.search(quotation.text)
    if match is None or not states_failed_connection(quotation.text):
        return None
    if "connection refused" in quotation.text.lower():
        return Remedy(
            f"The address {match['server']} refused the connection. Check that the API server is running and has not been restarting, "
            "and that this is its address. If so, check kube-proxy on the pod's node (or the network plugin that replaces it).",
            kubectl(None, "get pods -n kube-system -o wide"),
        )
    node = quotation.pod.pod_spec.node_name
    where = "the Kubernetes node"
    arguments = "get pods -n kube-system -o wide"
    if node:
        where = f"Kubernetes node {node}"
        arguments = f"get pods -A -o wide --field-selector spec.nodeName={node}"
    return Remedy(
        f"The API server at {match['server']} is not responding to requests from {where}. Check that this is still its address. If so, check "
        "kube-proxy on that node (or the network plugin that replaces it), and firewalls between the node and the control plane.",
        kubectl(None, arguments),
    )


def derive_target(quotation: QuotedMessage) -> Remedy | None:
    """Return a remedy for a failed connection, based on the state of the Service or pod behind the address."""
    cluster = quotation.cluster
    if not states_failed_connection(quotation.text) or not cluster.knows("Service"):
        return None
    for match in _ADDRESS.finditer(quotation.text):
        host = match["host"]
        port = int(match["port"])
        if NO_HOST.search(host):
            continue
        if host == "localhost" or host.startswith("127."):
            return _describe_localhost(quotation, port)
        service = find_service(cluster, host, quotation.finding.namespace)
        if service is not None:
            return _describe_service(quotation, service, host, port)
        return _describe_unknown_host(quotation, host, port)
    return None


def _describe_localhost(quotation: QuotedMessage, port: int) -> Remedy:
    """Return the remedy for a failed connection to localhost, which may be meant for another container in the pod."""
    if quotation.finding.code == "POD-SANDBOX" or len(quotation.pod.pod_spec.containers) < 2:
        return CONNECT_LOCALLY
    return Remedy(
        f"Another container in the same pod should be listening on port {port}. Check its state and log. "
        "If the server runs elsewhere, set its address: localhost is often only a default.",
        kubectl(quotation.finding.namespace, f"logs {quotation.finding.name} --all-containers --prefix --tail=50"),
    )


def _uses_service_ports(service: KubeService, host: str) -> bool:
    """Return whether connections to `host` use the Service's ports, rather than those of a gateway or a pod."""
    if host[0].isdigit():
        return host in list_cluster_ips(service)
    return service.spec.text("clusterIP") != "None" and not is_external(host)


def _describe_service(quotation: QuotedMessage, service: KubeService, host: str, port: int) -> Remedy:
    place = service.namespace or ""
    service_name = service.name
    ports = [each.number("port") for each in service.ports]
    if ports and port not in ports and _uses_service_ports(service, host):
        return Remedy(
            f"Service {place}/{service_name} has port {', '.join(map(str, ports))}, not {port}. Fix the port. {quotation.settings.text}",
            quotation.settings.command,
        )
    if quotation.cluster.knows("EndpointSlice") and not count_ready_addresses(quotation.cluster, place, service_name):
        return Remedy(
            f"Service {place}/{service_name} has no ready pods, so fix those first. If they are ready, they are missing a label from "
            "the Service's selector. If the application sets that label itself, its logs may show why.",
            kubectl(place, "get pods,services -o wide --show-labels"),
        )
    if is_external(host):
        return Remedy(
            f"Service {place}/{service_name} has ready pods. Check that {host} resolves to the gateway, that the gateway has a route "
            f"for this name on port {port}, and that the client's TLS options match those of the server."
        )
    return Remedy(
        f"Service {place}/{service_name} has ready pods. Check whether network policies and firewalls between the Kubernetes nodes allow the "
        "connection, and whether the pods listen on the Service's targetPort. Their logs show rejected connections, for example because of TLS.",
        kubectl(place, "get networkpolicies,pods"),
    )


def _describe_unknown_host(quotation: QuotedMessage, host: str, port: int) -> Remedy | None:
    """Return the remedy for a host that matches no Service. Short names are assumed to be inside the cluster."""
    is_inside = "svc" in host.split(".")[1:] or host.endswith(".cluster.local") or "." not in host
    parts = strip_service_suffix(host).removesuffix(".cluster.local").split(".")
    place = parts[-1] if len(parts) > 1 else quotation.finding.namespace
    if is_inside:
        if not quotation.cluster.covers(place):
            return None
        names = [service.name for service in quotation.cluster.of("Service") if service.namespace == place]
        similar = get_close_matches(host.partition(".")[0], names, n=1)
        return Remedy(
            f"Service {host} does not exist in namespace {place}. Install the release that creates it, or correct the name."
            + (f" The namespace has a Service with a similar name: {similar[0]}." if similar else ""),
            kubectl(place, "get services"),
        )
    return Remedy(
        f"Check that the address is correct, that the server at {host}:{port} is running and responding, and "
        "that firewalls and network policies allow the pod to connect to it."
    )
