"""The objects between a cluster's gateway and its nodes, as the checks have read them. Pure."""

from __future__ import annotations

from collections.abc import Mapping
from dataclasses import dataclass, field
from functools import cached_property

from bevel_tui.records.gateways.facts import GATEWAYS
from bevel_tui.records.gateways.routes import Route, covers_host, read_routes
from bevel_tui.records.objects import Object, get_metadata, get_spec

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

    def find(self, kind: str, namespace: str, name: str) -> Object | None:
        """The object with this name."""
        return next((o for o in self.objects.get(kind, ()) if _sort_key(o) == (namespace, name)), None)

    @cached_property
    def routes(self) -> tuple[Route, ...]:
        """The routes in the objects, of any class or Gateway."""
        kinds = GATEWAYS[self.gateway].route_kinds
        return tuple(route for kind in kinds for route in read_routes(kind, self.of(kind) or ()))


def _sort_key(obj: Object) -> tuple[str, str]:
    meta = get_metadata(obj)
    return str(meta.get("namespace") or ""), str(meta.get("name") or "")


def object_name(obj: Object) -> str:
    """``Ingress namespace/name``."""
    return f"{obj.get('kind')} {'/'.join(_sort_key(obj))}"


def host_of(edge: RouteObjects, host: str) -> Object | None:
    """The Host for a name: an exact match, or else the longest wildcard."""

    def rank(found: Object) -> tuple[bool, int]:
        pattern = str(get_spec(found).get("hostname") or "*")
        return "*" not in pattern, len(pattern)

    fitting = [h for h in edge.of("Host") or () if covers_host(str(get_spec(h).get("hostname") or "*"), host)]
    return max(fitting, key=rank, default=None)


def secret_of(host: Object) -> tuple[str, str] | None:
    """The (namespace, name) of a Host's certificate."""
    secret = get_spec(host).get("tlsSecret") or {}
    name = secret.get("name")
    return None if not name else (str(secret.get("namespace") or _sort_key(host)[0]), str(name))
