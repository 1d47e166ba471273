"""What each gateway is called, and what it can carry.

A platform lists the protocols of its endpoints, so the possible pairs follow from two records, and no rule names a pair.
"""

from __future__ import annotations

from collections.abc import Mapping
from dataclasses import dataclass, field

AMBASSADOR_API = "getambassador.io/v3alpha1"
GATEWAY_GROUP = "gateway.networking.k8s.io"
GATEWAY_API = f"{GATEWAY_GROUP}/v1"
#: Plans name only `GATEWAY_API`. Clients and charts take the first of these versions in which a cluster serves a kind; the
#: fields that bevel-tui uses are the same in all.
GATEWAY_API_VERSIONS = (GATEWAY_API, *(f"{GATEWAY_GROUP}/{name}" for name in ("v1beta1", "v1alpha3", "v1alpha2")))
GATEWAY_API_ROUTES = ("HTTPRoute", "TLSRoute", "TCPRoute")

_ALL_PROTOCOLS = frozenset({"http", "https", "ws", "wss", "tls", "tcp"})


@dataclass(frozen=True, slots=True)
class GatewayFacts:
    """One value of ``gateway.type``."""

    title: str
    #: the API version of each kind of object that leads to a Service
    route_kinds: Mapping[str, str] = field(default_factory=dict)
    #: the values of `Endpoint.protocol` for which its module writes routes. Empty: it serves only those in Bevel's charts
    protocols: frozenset[str] = frozenset()
    #: ports that its pods use themselves
    taken_ports: frozenset[int] = frozenset({80, 443})
    #: whether bevel-tui can install it
    is_installable: bool = True


GATEWAYS: Mapping[str, GatewayFacts] = {
    "haproxy": GatewayFacts(
        "HAProxy Ingress", {"Ingress": "networking.k8s.io/v1"}, _ALL_PROTOCOLS, frozenset({80, 443, 1936, 10253, 10254})
    ),
    "ambassador": GatewayFacts(
        "Emissary-ingress",
        {"Mapping": AMBASSADOR_API, "TCPMapping": AMBASSADOR_API},
        taken_ports=frozenset({80, 443, 8005, 8006, 8080, 8443, 8877, 8878}),
    ),
    "gateway-api": GatewayFacts(
        "Gateway API", dict.fromkeys(GATEWAY_API_ROUTES, GATEWAY_API), _ALL_PROTOCOLS, is_installable=False
    ),
    "istio": GatewayFacts("Istio"),
    "none": GatewayFacts("No gateway", is_installable=False),
}

ROUTE_KINDS = tuple(kind for facts in GATEWAYS.values() for kind in facts.route_kinds)
