"""Describe a gateway as the target of link tests: what to send to it, and what it must answer."""

from __future__ import annotations

from dataclasses import dataclass, field

from bevel_tui.reachability.probe_pod.script import LinkProbe
from bevel_tui.records.steps import Endpoint
from bevel_tui.records.trace import PathFacts

#: How long a pod waits for a gateway that is starting. This spares a second pod, which takes seconds to start.
_STARTING_WAIT_SECONDS = 20
#: A network plugin can reject a new pod until it has learned the pod's address.
_READY_WAIT_SECONDS = 3


@dataclass(frozen=True, slots=True, kw_only=True)
class LinkTarget:
    """A cluster's gateway, and the endpoints behind it. `addresses` is empty if they are unknown."""

    cluster: str
    endpoints: tuple[Endpoint, ...]
    addresses: tuple[str, ...] = ()
    #: False if the gateway is known to have no ready pod
    is_ready: bool = True
    #: the ports on which the gateway answers HTTP or HTTPS without any route
    answered_ports: frozenset[int] = frozenset()
    #: the ports with a ready node behind them
    served_ports: frozenset[int] = frozenset()
    #: whether the load balancer checks machines instead of ports, so that it also forwards idle ports
    forwards_idle_ports: bool = False
    #: whether the load balancer was created only minutes ago, and may not be active yet
    has_new_balancer: bool = False
    facts: PathFacts = field(default_factory=PathFacts)

    @property
    def host(self) -> str:
        """The hostname to connect to. A name without an HTTP route gets the gateway's own response on port 80."""
        return min(self.endpoints, key=lambda endpoint: endpoint.protocol not in ("tls", "tcp")).host

    @property
    def ports(self) -> list[int]:
        """The ports of the endpoints, with those that must accept connections first."""
        return sorted({endpoint.port for endpoint in self.endpoints}, key=lambda port: (self.is_idle(port), port))

    def is_idle(self, port: int) -> bool:
        """Return whether nothing is known to listen on a port."""
        return port not in self.answered_ports and port not in self.served_ports

    def build_probe(self) -> LinkProbe:
        """Return the test of all ports."""
        ports = tuple((self._choose_protocol(port), port) for port in self.ports)
        if self.is_idle(self.ports[0]):
            return LinkProbe(self.host, ports)
        return LinkProbe(self.host, ports, _READY_WAIT_SECONDS if self.is_ready else _STARTING_WAIT_SECONDS)

    def _choose_protocol(self, port: int) -> str:
        if port not in self.answered_ports:
            return "tcp"
        return "https" if any(one.over_tls for one in self.endpoints if one.port == port) else "http"
