"""One record for the routes of all gateways, and the readers of their objects. Pure.

Checks, diagnosis, exposure and the sandbox ask where a host or a port leads. Only this module knows how each kind says it.
[haproxy-ingress: configuration keys; Emissary-ingress: getambassador.io/v3alpha1; Gateway API: API reference]
"""

from __future__ import annotations

from collections.abc import Iterable, Iterator
from dataclasses import dataclass, replace

from bevel_tui.records.gateways.facts import GATEWAY_API_ROUTES
from bevel_tui.records.objects import (
    Object,
    get_annotations,
    get_metadata,
    get_name,
    get_namespace,
    get_spec,
    get_status,
)

HAPROXY_PREFIX = "haproxy-ingress.github.io/"
_HAPROXY_PREFIXES = (HAPROXY_PREFIX, "ingress.kubernetes.io/")


@dataclass(frozen=True, slots=True)
class Backend:
    """The port of a Service in a route. `port` is a number or a name."""

    namespace: str
    service: str
    port: int | str

    @classmethod
    def planned(cls, text: str) -> Backend:
        """Parse an endpoint's ``name.namespace:port``."""
        name, _, namespace_and_port = text.partition(".")
        namespace, _, port = namespace_and_port.partition(":")
        return cls(namespace, name, int(port))

    def __str__(self) -> str:
        return f"{self.service}.{self.namespace}:{self.port}"


@dataclass(frozen=True, slots=True)
class Route:
    """One way through a gateway. An object has one for each of its hosts, paths and backends."""

    kind: str
    object: Object
    #: None: it leads to no Service of the cluster
    backend: Backend | None = None
    #: a name or a wildcard; empty if the route takes no request by name
    host: str = ""
    #: the gateway's port, if the object names one
    port: int | None = None
    #: all connections to `port` are forwarded unchanged
    is_tcp: bool = False
    passthrough: bool = False
    path: str = "/"
    is_exact_path: bool = False
    allows_websocket: bool = True
    #: the IngressClass, or ``namespace/name`` of the Gateway
    gateway: str | None = None
    #: the name of the Gateway's listener, if the object names one
    listener: str | None = None
    #: the (namespace, name) of the Secret with which the gateway ends TLS, if the route names it
    certificate: tuple[str, str] | None = None

    @property
    def words(self) -> str:
        """``Ingress namespace/name``."""
        return f"{self.kind} {get_namespace(self.object)}/{get_name(self.object)}"

    def serves(self, host: str) -> bool:
        """Whether requests for a host match. An asterisk in an Ingress stands for one label."""
        if self.kind == "Ingress" and self.host.startswith("*.") and self.host.count(".") != host.count("."):
            return False
        return not self.is_tcp and bool(self.host) and covers_host(self.host, host)


def read_routes(kind: str, objects: Iterable[Object]) -> Iterator[Route]:
    """Yield the routes in objects of one of `ROUTE_KINDS`."""
    for obj in objects:
        if kind == "Ingress":
            yield from _read_ingress(obj)
        elif kind in GATEWAY_API_ROUTES:
            yield from _read_attached_route(kind, obj)
        else:
            yield _read_mapping(kind, obj)


def covers_host(pattern: str, host: str) -> bool:
    """Whether a name or wildcard matches a host. The asterisk stands for any number of labels."""
    pattern, host = pattern.lower(), host.lower()
    if pattern == "*":
        return True
    if pattern.startswith("*"):
        return host.endswith(pattern[1:]) and len(host) > len(pattern) - 1
    return pattern == host


def describe_refusal(obj: Object) -> str | None:
    """Why the Gateway does not serve a route of the Gateway API, from the route's status. None if it does.

    A missing backend is no refusal, because routes are created before their Services.
    """
    generation = get_metadata(obj).get("generation") or 0
    conditions = [
        condition
        for parent in get_status(obj).get("parents") or ()
        for condition in parent.get("conditions") or ()
        if condition.get("type") == "Accepted" and condition.get("observedGeneration", generation) >= generation
    ]
    if not conditions:
        return "no controller has reported on it"
    if any(each.get("status") == "True" or each.get("reason") == "BackendNotFound" for each in conditions):
        return None
    return ": ".join(filter(None, (conditions[0].get("reason"), conditions[0].get("message"))))


def advise_listener(route: Route) -> str:
    """The remedy for a route that its Gateway does not accept."""
    place = f" on port {route.port}" if route.port else ""
    return (
        f"Ask the owner of Gateway {route.gateway} for a listener{place} that admits a {route.kind} from namespace "
        f"{get_namespace(route.object)}, and check that its controller serves this kind."
    )


def _read_haproxy_key(ingress: Object, key: str) -> str:
    annotations = get_annotations(ingress)
    return next((str(annotations[prefix + key]) for prefix in _HAPROXY_PREFIXES if prefix + key in annotations), "")


def _read_ingress(ingress: Object) -> Iterator[Route]:
    spec, namespace = get_spec(ingress), get_namespace(ingress) or "default"
    tcp_port = _read_haproxy_key(ingress, "tcp-service-port")
    common = Route(
        "Ingress",
        ingress,
        port=int(tcp_port) if tcp_port.isdecimal() else None,
        is_tcp=tcp_port.isdecimal(),
        passthrough=_read_haproxy_key(ingress, "ssl-passthrough") == "true",
        gateway=spec.get("ingressClassName") or get_annotations(ingress).get("kubernetes.io/ingress.class"),
    )

    def read_backend(entry: Object | None) -> Backend | None:
        service = (entry or {}).get("service")
        if not service:
            return None
        port = service.get("port") or {}
        return Backend(namespace, str(service.get("name")), port.get("number") or port.get("name") or 0)

    if spec.get("defaultBackend"):
        yield replace(common, backend=read_backend(spec["defaultBackend"]))
    for rule in spec.get("rules") or ():
        host, certificate = str(rule.get("host") or "*"), None
        for entry in spec.get("tls") or ():
            if entry.get("secretName") and any(covers_host(name, host) for name in entry.get("hosts") or ()):
                certificate = (namespace, str(entry["secretName"]))
        for path in (rule.get("http") or {}).get("paths") or [{}]:
            yield replace(
                common,
                backend=read_backend(path.get("backend")),
                host=host,
                path=path.get("path") or "/",
                is_exact_path=path.get("pathType") == "Exact",
                certificate=certificate,
            )


def _read_mapping(kind: str, mapping: Object) -> Route:
    spec = get_spec(mapping)
    return Route(
        kind,
        mapping,
        _parse_service(spec, get_namespace(mapping) or "default"),
        host=str(spec.get("hostname") or spec.get("host") or ""),
        port=spec.get("port"),
        is_tcp=kind == "TCPMapping",
        path=spec.get("prefix") or "/",
        allows_websocket="websocket" in (spec.get("allow_upgrade") or ()),
    )


def _parse_service(spec: Object, namespace: str) -> Backend | None:
    """Parse ``[http[s]://]service[.namespace[.svc...]][:port]`` like Ambassador."""
    text = str(spec.get("service") or "")
    scheme, _, address = text.rpartition("://")
    host, _, port = address.partition(":")
    labels = host.split(".")
    if not text or (len(labels) > 2 and labels[2] != "svc"):
        return None
    default_port = 443 if scheme == "https" or spec.get("tls") else 80
    has_namespace = len(labels) > 1 and labels[0]
    return Backend(labels[1] if has_namespace else namespace, labels[0], int(port) if port.isdigit() else default_port)


def _read_attached_route(kind: str, obj: Object) -> Iterator[Route]:
    spec, namespace = get_spec(obj), get_namespace(obj) or "default"
    common = Route(kind, obj, is_tcp=kind == "TCPRoute", passthrough=kind == "TLSRoute")
    by_rule = []
    for rule in spec.get("rules") or ():
        paths = [match.get("path") or {} for match in rule.get("matches") or [{}]]
        for ref in rule.get("backendRefs") or ():
            backend = Backend(ref.get("namespace") or namespace, str(ref.get("name")), ref.get("port") or 0)
            route = replace(common, backend=backend if ref.get("kind", "Service") == "Service" else None)
            by_rule += [
                replace(route, path=path.get("value", "/"), is_exact_path=path.get("type") == "Exact") for path in paths
            ]
    for parent in spec.get("parentRefs") or ():
        gateway = f"{parent.get('namespace') or namespace}/{parent.get('name')}"
        for host in spec.get("hostnames") or ["*"]:
            place = {
                "host": host,
                "gateway": gateway,
                "port": parent.get("port"),
                "listener": parent.get("sectionName"),
            }
            yield from (replace(route, **place) for route in by_rule)
