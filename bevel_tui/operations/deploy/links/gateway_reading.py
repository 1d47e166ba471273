"""Read what a link test must know about a gateway. Whatever the user may not read stays unknown, and proves nothing."""

from __future__ import annotations

import asyncio
import contextlib
import time
from collections.abc import Sequence
from dataclasses import dataclass, replace

from bevel_tui.clusters.connected_cluster import ConnectedCluster
from bevel_tui.clusters.endpoint_addresses import find_gateway_step, locate_endpoints, read_gateway_addresses
from bevel_tui.clusters.kube.api_errors import ApiError
from bevel_tui.clusters.path_objects import read_path_objects
from bevel_tui.network.model import Network
from bevel_tui.plan.graph import Plan
from bevel_tui.platforms.registry import platform
from bevel_tui.reachability.links.link_target import LinkTarget
from bevel_tui.reachability.links.local_probe import send_request
from bevel_tui.reachability.probe_pod.script import ProbeLog
from bevel_tui.reachability.protocols.dialer import Dialer
from bevel_tui.reachability.protocols.streams import Target
from bevel_tui.reachability.trace.layout import PathLayout, PathObjects
from bevel_tui.records.objects import Pod
from bevel_tui.records.steps import Endpoint
from bevel_tui.system.tasks import gather_all

#: How long a cloud may take to activate a load balancer that already has its address.
_NEW_BALANCER_SECONDS = 300.0
_FORWARD_SECONDS = 3.0
#: With more pods than this, reading all of their certificates would delay the run.
_MAX_GATEWAY_PODS = 20
_NO_OBJECTS = PathObjects((), (), ())
HTTPS_PORT = 443
_WEB_PORTS = frozenset({80, HTTPS_PORT})


@dataclass(frozen=True, slots=True)
class GatewayReading:
    """A gateway as the target of link tests, and the objects that this is based on. `service` is its Service's name.

    Another operator's gateway has no objects, but the `local` test from this machine.
    """

    target: LinkTarget
    access: ConnectedCluster | None = None
    objects: PathObjects = _NO_OBJECTS
    service: str = ""
    local: ProbeLog | None = None

    def _lay_out(self, endpoint: Endpoint) -> PathLayout:
        return PathLayout(self.objects, self.service, endpoint.port, endpoint.service)

    def list_served_endpoints(self) -> list[Endpoint]:
        """Return the endpoints whose node has a ready pod."""
        return [endpoint for endpoint in self.target.endpoints if self._lay_out(endpoint).pod.is_ready]

    @property
    def is_passthrough(self) -> bool:
        """Whether the nodes need TLS to be passed through on the gateway's HTTPS port."""
        return any((one.protocol, one.port) == ("tls", HTTPS_PORT) for one in self.target.endpoints)

    async def read_certificates(self, name: str) -> set[str] | None:
        """Return what the gateway's pods serve for a name, or None unless all could be read. Each has its own default."""
        layout = self._lay_out(replace(self.target.endpoints[0], port=HTTPS_PORT))
        pods = layout.ready_gateway_pods
        if len(pods) > _MAX_GATEWAY_PODS:
            return None
        served = await gather_all(self._read_certificate(pod, layout.find_gateway_port(pod), name) for pod in pods)
        return set(served) if served and all(served) else None

    async def _read_certificate(self, pod: Pod, port: int, name: str) -> str:
        if self.access is None:
            return ""
        with contextlib.suppress(ApiError, TimeoutError):
            async with asyncio.timeout(_FORWARD_SECONDS):
                async with self.access.client.forward_port(pod.namespace or "", pod.name, port) as local_port:
                    target = Target(name, local_port, "127.0.0.1", Dialer(), _FORWARD_SECONDS)
                    return (await send_request("https", target)).certificate
        return ""


async def read_gateway(
    network: Network, plan: Plan, access: ConnectedCluster | None, endpoints: Sequence[Endpoint]
) -> GatewayReading:
    """Read the gateway of one cluster's `endpoints`. `access` is None for a cluster that is not connected."""
    peer_protocol = platform(network.platform.type).checks().peer_protocol
    target = LinkTarget(cluster=endpoints[0].cluster, endpoints=tuple(endpoints), peer_protocol=peer_protocol)
    step = find_gateway_step(plan, target.cluster)
    if access is None or step is None or not step.managed:
        return GatewayReading(replace(target, is_foreign=True))
    with contextlib.suppress(ApiError):
        target = replace(target, endpoints=await locate_endpoints(endpoints, access.client, plan))
        target = replace(target, addresses=await read_gateway_addresses(access.client, step))
    is_installed = bool(step.needs)
    namespaces = {endpoint.namespace for endpoint in endpoints}
    objects = await read_path_objects(
        access.client, namespaces | ({str(step.service.namespace)} if is_installed else set())
    )
    service = f"{step.service.namespace}/{step.service.name}" if is_installed else ""
    layout = PathLayout(objects, service, endpoints[0].port, endpoints[0].service)
    facts = layout.describe(target.ports, is_forwarded=step.public_address is not None)
    has_own_balancer = layout.gateway.type == "LoadBalancer" and not facts.is_forwarded
    # Envoy opens a port only for a listener with routes, and an existing gateway may be set up in any way.
    is_own_haproxy = is_installed and network.gateway.type == "haproxy"
    served = GatewayReading(target, access, objects, service).list_served_endpoints()
    target = replace(
        target,
        is_ready=not is_installed or (bool(target.addresses) and not layout.is_gateway_down),
        answered_ports=_WEB_PORTS.intersection(target.ports) if is_own_haproxy else frozenset(),
        served_ports=frozenset(endpoint.port for endpoint in served),
        forwards_idle_ports=is_own_haproxy and has_own_balancer and facts.is_traffic_local,
        has_new_balancer=has_own_balancer and time.time() - (layout.gateway.created_at or 0.0) < _NEW_BALANCER_SECONDS,
        facts=facts,
    )
    return GatewayReading(target, access, objects, service)
