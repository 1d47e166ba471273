"""Find routes and Services that expose a node's administration ports. All functions are pure."""

from __future__ import annotations

from collections.abc import Iterator, Mapping

from bevel_tui.platforms.common.exposure import NamespaceObjects
from bevel_tui.records.objects import KubeObject, KubeService
from bevel_tui.records.problem import Problem


def find_admin_ports(objects: NamespaceObjects, ports: Mapping[int, str]) -> Iterator[Problem]:
    """Yield a problem if a route, load balancer or node port exposes one of `ports` (Service port -> its purpose).

    bevel-tui never creates such objects, so `close` does not remove them.
    """
    evidence = (*_find_routes(objects, ports), *_find_services(objects, ports))
    if evidence:
        remedy = "Delete these routes, and change these Services to type ClusterIP. Administrators can use kubectl port-forward."
        yield Problem(
            "an admin port is exposed outside the cluster",
            remedy,
            code="exposure-admin-port",
            evidence=evidence,
        )


def _find_routes(objects: NamespaceObjects, ports: Mapping[int, str]) -> Iterator[str]:
    for route in objects.routes:
        port = route.backend.port if route.backend else None
        if isinstance(port, int) and port in ports:
            yield f"route {KubeObject(route.object).name} points to {ports[port]} (port {port})"


def _find_services(objects: NamespaceObjects, ports: Mapping[int, str]) -> Iterator[str]:
    for service in map(KubeService, objects.of("Service")):
        for number in (entry.number("port") for entry in service.ports):
            if service.type in ("LoadBalancer", "NodePort") and number in ports:
                yield f"Service {service.name} exposes {ports[number]} (port {number})"
