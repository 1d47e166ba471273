"""Registry of the gateways that this version can set up. A new gateway needs a module and a line here.

A module is imported on first use, so that start-up loads only the gateway in use.
"""

from __future__ import annotations

from collections.abc import Mapping, Sequence
from importlib import import_module
from typing import Protocol, cast

from bevel_tui.gateways.common import GatewayDescription
from bevel_tui.network.model import Cluster, Network
from bevel_tui.records.gateways.route_needs import RouteNeed
from bevel_tui.records.objects import Object
from bevel_tui.records.pod_behaviour import ChartBehaviour
from bevel_tui.records.steps import Endpoint, ReleaseStep, Step

MODULES = {
    "haproxy": "bevel_tui.gateways.haproxy",
    "ambassador": "bevel_tui.gateways.ambassador",
    "gateway-api": "bevel_tui.gateways.gateway_api",
    "none": "bevel_tui.gateways.none",
}


class GatewayModule(Protocol):
    """Interface of a gateway module. Its functions perform no I/O and return equal steps for equal arguments."""

    #: pod behaviour of every chart that the gateway installs, by chart name
    behaviours: Mapping[str, ChartBehaviour]

    def about(self, network: Network) -> GatewayDescription:
        """Describe the gateway, its ports and its licence."""
        ...

    def steps(self, network: Network, cluster: Cluster, endpoints: Sequence[Endpoint]) -> tuple[Step, ...]:
        """Return the steps for the gateway of one cluster: namespaces, releases, address, DNS.

        `endpoints` are those of this cluster; exactly their ports are opened. Empty if none is exposed. When the
        release `gateway_crds_id(cluster)` is done, routes can be stored; when `gateway_ready_id(cluster)` is done, the
        gateway's pods run.
        """
        ...

    def manifests(self, step: ReleaseStep) -> tuple[Object, ...]:
        """Return the objects that the chart of `step` renders with its values.

        They are complete for origin ``own``, otherwise in reduced form. Raises KeyError for a chart that does not
        belong to the gateway.
        """
        ...


class RouteWriter(Protocol):
    """What the module of a gateway with `GatewayFacts.protocols` has in addition."""

    def name_gateway(self, cluster: Cluster) -> str:
        """Return the name by which routes choose the cluster's gateway (`Route.gateway`)."""
        ...

    def build_route(self, need: RouteNeed, gateway: str) -> list[Object]:
        """Return the objects that lead one endpoint through the gateway with this name. The route comes first."""
        ...


def load_route_writer(name: str) -> RouteWriter:
    """Return the module of a gateway that writes routes."""
    return cast("RouteWriter", import_module(MODULES[name]))


def gateway(name: str) -> GatewayModule:
    """Return the module of a gateway. Raises KeyError if this version cannot set it up."""
    return cast("GatewayModule", import_module(MODULES[name]))


def extras() -> tuple[GatewayModule, ...]:
    """Return the modules of charts that are installed beside a gateway. They have `behaviours` and `manifests`."""
    return (cast("GatewayModule", import_module("bevel_tui.gateways.external_dns")),)
