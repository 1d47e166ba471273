"""What an endpoint needs of any gateway. The record is also the values of a release with routes, so it holds plain data."""

from __future__ import annotations

from collections.abc import Sequence
from dataclasses import dataclass

from bevel_tui.records.gateways.routes import Backend
from bevel_tui.records.steps import Endpoint

#: A call that traces a block or reads many logs takes minutes. Emissary's routes have the same limit.
REQUEST_TIMEOUT = "300s"


@dataclass(frozen=True, slots=True)
class RouteNeed:
    """`protocol` and `paths` are those of `Endpoint`. `certificate` is the Secret with which the gateway ends TLS."""

    name: str
    namespace: str
    protocol: str
    host: str
    port: int
    service: str
    service_port: int
    paths: Sequence[str] = ()
    certificate: str = ""

    @classmethod
    def of(cls, endpoint: Endpoint) -> RouteNeed:
        """The need of an exposed endpoint."""
        backend = Backend.planned(endpoint.service)
        is_ended = endpoint.protocol in ("https", "wss")
        return cls(
            name=f"{endpoint.release}-{endpoint.id.rpartition('/')[2]}",
            namespace=backend.namespace,
            protocol=endpoint.protocol,
            host=endpoint.host,
            port=endpoint.port,
            service=backend.service,
            service_port=int(backend.port),
            paths=list(endpoint.paths),
            certificate=endpoint.trust[0].name if is_ended and endpoint.trust else "",
        )


def choose_kind(need: RouteNeed) -> str:
    """The kind of the Gateway API that carries a protocol."""
    return {"tls": "TLSRoute", "tcp": "TCPRoute"}.get(need.protocol, "HTTPRoute")
