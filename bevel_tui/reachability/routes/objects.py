"""The objects between a cluster's gateway and its nodes, as the checks have read them. Pure."""

from __future__ import annotations

from collections.abc import Mapping
from dataclasses import dataclass, field
from functools import cached_property

from bevel_tui.records.gateways.facts import GATEWAYS
from bevel_tui.records.gateways.routes import Route, covers_host, read_routes
from bevel_tui.records.objects import KubeObject, KubeService, Object

BACKENDS = (("v1", "Service"), ("discovery.k8s.io/v1", "EndpointSlice"))


@dataclass(frozen=True)
class RouteObjects:
    """The objects of one cluster by kind, from the relevant namespaces. Kinds without access are missing.

    `certificates` are PEM texts by (namespace, Secret) for the Secrets in Hosts and Ingresses; None: no such Secret,
    or no certificate in it. `name` is the `Route.gateway` of the routes that the gateway serves.
    """

    gateway: str
    objects: Mapping[str, tuple[Object, ...]] = field(default_factory=dict)
    certificates: Mapping[tuple[str, str], str | None] = field(default_factory=dict)
    name: str = "haproxy"

    def of(self, kind: str) -> tuple[Object, ...] | None:
        """All objects of a kind. None: no access."""
        return self.objects.get(kind)

    def find_service(self, namespace: str, name: str) -> KubeService | None:
        """The Service with this name."""
        services = map(KubeService, self.of("Service") or ())
        return next((service for service in services if (service.namespace, service.name) == (namespace, name)), None)

    @cached_property
    def routes(self) -> tuple[Route, ...]:
        """The routes in the objects, of any class or Gateway."""
        kinds = GATEWAYS[self.gateway].route_kinds
        return tuple(route for kind in kinds for route in read_routes(kind, self.of(kind) or ()))


def describe_host(host: KubeObject) -> str:
    """``Host namespace/name``."""
    return f"{host.kind} {host.namespace or ''}/{host.name}"


def read_host_pattern(host: KubeObject) -> str:
    """The names that a Host serves."""
    return host.spec.text("hostname") or "*"


def host_of(edge: RouteObjects, name: str) -> KubeObject | None:
    """The Host for a name: an exact match, or else the longest wildcard."""

    def rank(host: KubeObject) -> tuple[bool, int]:
        pattern = read_host_pattern(host)
        return "*" not in pattern, len(pattern)

    hosts = map(KubeObject, edge.of("Host") or ())
    return max((host for host in hosts if covers_host(read_host_pattern(host), name)), key=rank, default=None)


def secret_of(host: Object) -> tuple[str, str] | None:
    """The (namespace, name) of a Host's certificate."""
    host = KubeObject(host)
    secret = host.spec.part("tlsSecret")
    if not secret.flag("name"):
        return None
    return secret.text("namespace") or host.namespace or "", secret.text("name")
