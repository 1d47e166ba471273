"""Pure functions that derive a gateway's routes from the cluster's current objects.

HAProxy Ingress and Gateway API gateways use the routes that refer to them, matching TCP by port, passthrough by SNI,
and everything else as HTTP by Host header. In Ambassador (Emissary-ingress, Edge Stack), Listeners open ports, Hosts
select certificates and decide how plain HTTP is handled, Mappings route by Host header and prefix, and TCPMappings
route by port. Node ports need no gateway, because every Kubernetes node opens them; Indy uses them when it has no
gateway.
"""

from __future__ import annotations

import base64
from dataclasses import dataclass, replace
from typing import Literal

from bevel_tui.records.gateways.facts import GATEWAY_API_ROUTES, GATEWAYS
from bevel_tui.records.gateways.listeners import list_parents
from bevel_tui.records.gateways.routes import Route, covers_host
from bevel_tui.records.objects import JsonView, KubeObject, MutableObject, Object, Pod
from bevel_tui.sandbox.gateway.controller import evaluate_route, find_certificate, find_gateway
from bevel_tui.sandbox.gateway.forwarder import list_public_addresses
from bevel_tui.sandbox.workloads.pod_requirements import get_container_command
from bevel_tui.sandbox.workloads.service_backends import endpoint_pods
from bevel_tui.sandbox.workloads.services import balancer_addresses, selected_pods, target_port
from bevel_tui.sandbox.workloads.shared_state import Site
from bevel_tui.sandbox.workloads.watch_cache import WatchCache

Kind = Literal["haproxy", "ambassador"]
PortKind = Literal["haproxy", "ambassador", "gateway-api", "node"]
#: applies to a Mapping that does not set timeout_ms
_DEFAULT_TIMEOUT_MS = 3000
_IMAGE_KEYWORDS: tuple[tuple[str, Kind], ...] = (
    ("haproxy", "haproxy"),
    ("emissary", "ambassador"),
    ("edge-stack", "ambassador"),
    ("ambassador", "ambassador"),
    ("datawire/aes", "ambassador"),
)


@dataclass(frozen=True, slots=True)
class RouteBackend:
    """The Service port that a route forwards to.

    `tls` is whether the gateway connects to it over TLS, and `upgrade` is whether WebSockets are allowed. `timeout` is
    how many seconds the gateway waits for a response, or None for no limit.
    """

    namespace: str
    service: str
    port: int | str
    tls: bool = False
    upgrade: bool = True
    timeout: float | None = None
    #: whether the gateway answers plain HTTP with a redirect to HTTPS
    redirects_to_tls: bool = False


@dataclass(frozen=True, slots=True)
class OpenPort:
    """A load balancer port that forwards to a gateway controller, or a node port that forwards to a Service.

    `target` is the controller's port, or the node port itself.
    """

    address: str
    port: int
    kind: PortKind
    target: int
    #: the `Route.gateway` value of the routes that this port serves
    name: str = "haproxy"
    #: where connections enter and, unless a load balancer chooses it, on which machine
    entry: Literal["address", "node-port", "pod"] = "address"
    machine: str = ""
    #: the namespace of the pods that proxy the connections; a node port has none
    namespace: str = ""


def controller_kind(pod: Object) -> Kind | None:
    """Identify the gateway that a pod runs from its image and labels. Return None if it is not a gateway pod."""
    view = Pod(pod)
    images = [container.image for container in view.pod_spec.containers]
    description = " ".join([*images, view.labels.get("app.kubernetes.io/name", "")])
    return next((kind for image_word, kind in _IMAGE_KEYWORDS if image_word in description), None)


def find_open_ports(site: Site) -> list[OpenPort]:
    """Return all open ports of a cluster.

    These are the ports of LoadBalancer Services that have an address and a Ready controller, ports forwarded from a
    public address, and node ports.
    """
    open_ports = find_node_ports(site)
    for gateway in site.view.read_all("Gateway"):
        name = f"{gateway.namespace}/{gateway.name}"
        ports = {listener["port"] for listener in gateway.spec["listeners"]}
        for entry in gateway.status.parts("addresses"):
            open_ports += [
                OpenPort(entry["value"], port, "gateway-api", port, name, namespace=str(gateway.namespace))
                for port in ports
            ]
    for service in site.view.all("Service"):
        addresses = dict.fromkeys([*balancer_addresses(service), *list_public_addresses(site, service)])
        if not addresses or service["metadata"].get("deletionTimestamp"):
            continue
        pod = next(filter(controller_kind, endpoint_pods(site, service)), None)
        if pod is None:
            continue
        for entry in service["spec"].get("ports") or ():
            target = target_port(entry, pod)
            pod_port = find_pod_port(site, pod, target) if target and entry.get("protocol", "TCP") == "TCP" else None
            if pod_port is not None:
                public_port = replace(pod_port, port=entry["port"], entry="address", machine="")
                open_ports += [replace(public_port, address=address) for address in addresses]
    return open_ports


def find_pod_port(site: Site, pod: Object, port: int) -> OpenPort | None:
    """Return a port of a gateway's pod, or None if the pod is no gateway or does not listen on it.

    This machine cannot reach a gateway's node ports, as in a private network. Probe pods can.
    """
    kind = controller_kind(pod)
    if kind is None:
        return None
    if kind == "ambassador":
        is_listening = find_listener(site.view, port) is not None
    else:
        is_listening = port in (80, 443) or any(route.port == port for route in site.view.list_routes("Ingress"))
    if not is_listening:
        return None
    view = Pod(pod)
    return OpenPort("", port, kind, port, _ingress_class(pod), "pod", view.pod_spec.node_name, str(view.namespace))


def find_node_ports(site: Site) -> list[OpenPort]:
    """Return the node ports that lead to a ready pod other than a gateway, on every node with an external address."""
    ports = [
        int(entry["nodePort"])
        for service in site.view.all("Service")
        if service["spec"].get("type") == "NodePort" and not service["metadata"].get("deletionTimestamp")
        if any(not controller_kind(pod) for pod in endpoint_pods(site, service))
        for entry in service["spec"].get("ports") or ()
        if entry.get("nodePort") and entry.get("protocol", "TCP") == "TCP"
    ]
    external_addresses = [
        str(entry["address"])
        for node in (site.view.read_all("Node") if ports else ())
        for entry in node.status.parts("addresses")
        if entry.get("type") == "ExternalIP"
    ]
    return [
        OpenPort(address, port, "node", port, entry="node-port") for address in external_addresses for port in ports
    ]


def node_target(view: WatchCache, port: int) -> RouteBackend | None:
    """Return the Service that a node port forwards to, if any."""
    for service in view.all("Service"):
        for entry in service["spec"].get("ports") or ():
            if service["spec"].get("type") == "NodePort" and entry.get("nodePort") == port:
                return RouteBackend(service["metadata"]["namespace"], service["metadata"]["name"], int(entry["port"]))
    return None


def gateway_services(site: Site, kind: str) -> list[MutableObject]:
    """Return the LoadBalancer and NodePort Services of one kind of gateway, whether or not its pods are ready.

    These are the Services in which an administrator would look up the gateway's address.
    """
    return [
        service
        for service in site.view.all("Service")
        if service["spec"].get("type") in ("LoadBalancer", "NodePort")
        and any(controller_kind(pod) == kind for pod in selected_pods(site.view, service))
    ]


def _ingress_class(pod: Object) -> str:
    for container in pod["spec"].get("containers") or ():
        for argument in get_container_command(container):
            if argument.startswith("--ingress-class="):
                return str(argument.partition("=")[2])
    return "haproxy"


# ---------------------------------------------------------------- HAProxy Ingress and Gateways


def _list_routes(view: WatchCache, open_port: OpenPort) -> list[Route]:
    """Return the routes on a port, oldest first, because controllers prefer the oldest of any conflicting routes."""
    routes = [
        route
        for kind in GATEWAYS[open_port.kind].route_kinds
        for route in view.list_routes(kind)
        if route.gateway == open_port.name and open_port.target in _list_ports(view, route)
    ]
    return sorted(routes, key=lambda route: str(route.object["metadata"].get("creationTimestamp")))


def _list_ports(view: WatchCache, route: Route) -> list[int]:
    if route.kind not in GATEWAY_API_ROUTES:
        return [route.port] if route.port else [80, 443]
    if evaluate_route(view, route) != "Accepted":
        return []
    return [listener["port"] for listener in list_parents(find_gateway(view, route.gateway), route)]


def _make_target(route: Route | None) -> RouteBackend | None:
    if route is None or route.backend is None:
        return None
    backend = route.backend
    return RouteBackend(backend.namespace, backend.service, backend.port, redirects_to_tls=route.redirects_to_tls)


def find_stream_target(view: WatchCache, open_port: OpenPort, server_name: str = "") -> RouteBackend | None:
    """Return the backend to pass a connection through to, matched by port or by TLS server name."""
    routes = (
        each
        for each in _list_routes(view, open_port)
        if each.is_tcp or (each.passthrough and server_name and each.serves(server_name))
    )
    return _make_target(next(routes, None))


def find_http_target(view: WatchCache, open_port: OpenPort, host: str, path: str) -> RouteBackend | None:
    """Return the backend for an HTTP request, from the matching route with the longest path."""
    routes = [
        route
        for route in _list_routes(view, open_port)
        if route.serves(host) and not route.passthrough
        if (path == route.path if route.is_exact_path else path.startswith(route.path))
    ]
    return _make_target(max(routes, key=lambda route: len(route.path), default=None))


def find_served_key_pair(view: WatchCache, open_port: OpenPort, host: str) -> tuple[bytes, bytes] | None:
    """Return the certificate and key for a host, taken from its route or its listener."""
    for route in _list_routes(view, open_port):
        if not route.serves(host):
            continue
        secret = route.certificate or find_certificate(view, route)
        if secret:
            return read_tls_key_pair(view, *secret)
    return None


# ---------------------------------------------------------------- Ambassador


def find_listener(view: WatchCache, port: int) -> MutableObject | None:
    """Return the Listener that opens a port on the gateway's pods, if any.

    A TCPMapping without a Listener gets an implicit one (Emissary: irlistener.py).
    """
    listener_object = next((item for item in view.all("Listener") if item["spec"].get("port") == port), None)
    mapping = next((item for item in view.all("TCPMapping") if item["spec"].get("port") == port), None)
    if listener_object is None and mapping is not None:
        return {"spec": {"port": port, "protocol": "TLS" if mapping["spec"].get("host") else "TCP"}}
    return listener_object


def listener_protocol(listener: Object) -> str:
    """Return a Listener's protocol, such as HTTP, HTTPS or TCP."""
    spec = listener["spec"]
    stack = spec.get("protocolStack")
    if stack:
        if "HTTP" not in stack:
            return "TCP"
        return "HTTPS" if "TLS" in stack else "HTTP"
    return str(spec.get("protocol", "HTTPS"))


def best_host(view: WatchCache, name: str) -> MutableObject | None:
    """Return the Host that best matches a name: an exact match, or else the longest wildcard."""
    matching_hosts = [h for h in view.all("Host") if covers_host(h["spec"].get("hostname", "*"), name)]
    return max(matching_hosts, key=lambda h: _rank_pattern(h["spec"].get("hostname", "*")), default=None)


def insecure_action(host: Object | None) -> str:
    """Return how a Host handles plain HTTP requests: Route, Redirect or Reject."""
    if host is None:
        return "Reject"
    return JsonView(host).text("spec", "requestPolicy", "insecure", "action") or "Redirect"


def host_certificate(view: WatchCache, name: str) -> tuple[bytes, bytes] | None:
    """Return the certificate and key of the Host that matches a name, or None if it has no Secret or the Secret is
    missing.
    """
    host = KubeObject(best_host(view, name))
    secret = host.spec.part("tlsSecret")
    if not secret.get("name"):
        return None
    return read_tls_key_pair(view, secret.get("namespace") or host["metadata"]["namespace"], secret["name"])


def mapping_target(view: WatchCache, host: str, path: str) -> RouteBackend | None:
    """Return the backend of the most specific Mapping that matches a Host header and path."""
    ranked_mappings = []
    for mapping in view.all("Mapping"):
        spec = mapping["spec"]
        pattern = spec.get("hostname") or spec.get("host") or ""
        prefix = spec.get("prefix", "/")
        if pattern and covers_host(pattern, host) and path.startswith(prefix):
            ranked_mappings.append(((_rank_pattern(pattern), len(prefix)), mapping))
    if not ranked_mappings:
        return None
    _, mapping = max(ranked_mappings, key=lambda ranked: ranked[0])
    spec = mapping["spec"]
    upgrade = "websocket" in (spec.get("allow_upgrade") or ())
    secure = bool(spec.get("tls"))
    target = service_target(spec.get("service", ""), mapping["metadata"]["namespace"], secure=secure, upgrade=upgrade)
    return replace(target, timeout=spec.get("timeout_ms", _DEFAULT_TIMEOUT_MS) / 1000 or None)


def tcp_target(view: WatchCache, port: int) -> RouteBackend | None:
    """Return the backend of the TCPMapping for a port, if any."""
    for mapping in view.all("TCPMapping"):
        if mapping["spec"].get("port") == port:
            return service_target(mapping["spec"].get("service", ""), mapping["metadata"]["namespace"])
    return None


def service_target(text: str, namespace: str, *, secure: bool = False, upgrade: bool = True) -> RouteBackend:
    """Parse a Mapping's service, ``[http[s]://]service[.namespace[.svc...]][:port]``, as Ambassador does."""
    scheme, separator, address = text.partition("://")
    if not separator:
        scheme = ""
        address = text
    secure = secure or scheme == "https"
    host, _, port = address.partition(":")
    labels = host.split(".")
    service_namespace = labels[1] if len(labels) > 1 else namespace
    default_port = 443 if secure else 80
    return RouteBackend(service_namespace, labels[0], int(port) if port.isdigit() else default_port, secure, upgrade)


# ---------------------------------------------------------------- both


def read_tls_key_pair(view: WatchCache, namespace: str, name: str) -> tuple[bytes, bytes] | None:
    """Return the certificate and key in a kubernetes.io/tls Secret, or None if it is missing or incomplete."""
    data = view.read("Secret", namespace, name).data
    if "tls.crt" not in data or "tls.key" not in data:
        return None
    return base64.b64decode(data["tls.crt"]), base64.b64decode(data["tls.key"])


def _rank_pattern(pattern: str) -> int:
    return 10_000 if "*" not in pattern else len(pattern)
