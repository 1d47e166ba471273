"""A simulated Gateway API controller, which gives each Gateway a load balancer and accepts or rejects routes."""

from __future__ import annotations

import asyncio

from bevel_tui.records.gateways.facts import GATEWAY_API_ROUTES
from bevel_tui.records.gateways.listeners import find_listener, is_admitted, list_certificates, list_parents
from bevel_tui.records.gateways.routes import Route
from bevel_tui.records.objects import KubeObject, Object
from bevel_tui.sandbox.workloads.services import balancer_addresses
from bevel_tui.sandbox.workloads.shared_state import Site
from bevel_tui.sandbox.workloads.watch_cache import WatchCache, build_object

_KINDS = {"HTTP": "HTTPRoute", "HTTPS": "HTTPRoute", "TLS": "TLSRoute", "TCP": "TCPRoute"}


class GatewayController:
    """Simulates the Gateway API controllers of all clusters."""

    def __init__(self) -> None:
        self._write_lock = asyncio.Lock()

    def watch(self, site: Site) -> None:
        """Keep the status of a cluster's Gateways and routes up to date."""

        def schedule(*_: object) -> None:
            if site.view.all("Gateway"):
                site.background_tasks.start(self._reconcile(site))

        site.view.listen(("Gateway", "Service", "Namespace", *GATEWAY_API_ROUTES), schedule)

    async def _reconcile(self, site: Site) -> None:
        async with self._write_lock:
            for gateway in site.view.all("Gateway"):
                await _assign_address(site, KubeObject(gateway))
            for kind in GATEWAY_API_ROUTES:
                for route in site.view.list_routes(kind):
                    reason = evaluate_route(site.view, route)
                    condition = {"type": "Accepted", "status": str(reason == "Accepted"), "reason": reason}
                    await site.cluster_writer.status(route.object, {"parents": [{"conditions": [condition]}]})


async def _assign_address(site: Site, gateway: KubeObject) -> None:
    service = site.view.get("Service", gateway.namespace, gateway.name)
    if service is None:
        spec = {"type": "LoadBalancer", "ports": [{"port": 80}]}
        await site.cluster_writer.create(build_object("Service", gateway.namespace, gateway.name, spec=spec))
    else:
        addresses = [{"value": address} for address in balancer_addresses(service)]
        await site.cluster_writer.status(gateway, {"addresses": addresses})


def find_gateway(view: WatchCache, full_name: str | None) -> KubeObject:
    """Return the Gateway called ``namespace/name``, or an empty object if it does not exist."""
    namespace, _, name = str(full_name).partition("/")
    return view.read("Gateway", namespace, name)


def find_route_listener(gateway: Object, route: Route) -> Object | None:
    """Return the Gateway listener that a route attaches to, if any."""
    ports = [route.port] if route.port else [each["port"] for each in list_parents(gateway, route)]
    listeners = (find_listener(gateway, port, route.host) for port in ports)
    return next((each for each in listeners if each and route.listener in (None, each["name"])), None)


def evaluate_route(view: WatchCache, route: Route) -> str:
    """Evaluate a route and return the reason for its Accepted condition."""
    gateway = find_gateway(view, route.gateway)
    listener = find_route_listener(gateway, route)
    if listener is None:
        return "NoMatchingParent"
    labels = {namespace.name: namespace.labels for namespace in view.read_all("Namespace")}
    is_allowed = is_admitted(gateway, listener, route.kind, str(KubeObject(route.object).namespace), labels)
    return "Accepted" if is_allowed and _KINDS[listener["protocol"]] == route.kind else "NotAllowedByListeners"


def find_certificate(view: WatchCache, route: Route) -> tuple[str, str] | None:
    """Return the namespace and name of the TLS Secret for a route's listener, if the Gateway is allowed to read it."""
    gateway = find_gateway(view, route.gateway)
    for namespace, name in list_certificates(gateway, find_route_listener(gateway, route) or {}):
        readers = {namespace}
        for grant in view.read_all("ReferenceGrant", namespace):
            if any(target.get("name", name) == name for target in grant.spec["to"]):
                readers.update(source["namespace"] for source in grant.spec["from"])
        if gateway.namespace in readers:
            return namespace, name
    return None
