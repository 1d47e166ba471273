"""Routes and Services that publish a port that only administrators need. Pure."""

from __future__ import annotations

from collections.abc import Iterator, Mapping

from bevel_tui.platforms.common.exposure import NamespaceObjects
from bevel_tui.records.objects import KubeObject, KubeService
from bevel_tui.records.problem import Problem


def find_admin_ports(objects: NamespaceObjects, ports: Mapping[int, str]) -> Iterator[Problem]:
    """The routes, load balancers and node ports that lead to one of `ports` (port of a Service -> its purpose).

    bevel-tui creates none of them, so `close` does not remove them.
    """
    evidence = (*_find_routes(objects, ports), *_find_services(objects, ports))
    if evidence:
        remedy = "Delete these routes, and give these Services the type ClusterIP. Administrators can use kubectl port-forward."
        yield Problem(
            "a port for administration is published outside the cluster",
            remedy,
            code="exposure-admin-port",
            evidence=evidence,
        )


def _find_routes(objects: NamespaceObjects, ports: Mapping[int, str]) -> Iterator[str]:
    for route in objects.routes:
        port = route.backend.port if route.backend else None
        if isinstance(port, int) and port in ports:
            yield f"route {KubeObject(route.object).name} leads to {ports[port]} (port {port})"


def _find_services(objects: NamespaceObjects, ports: Mapping[int, str]) -> Iterator[str]:
    for service in map(KubeService, objects.of("Service")):
        for number in (entry.number("port") for entry in service.ports):
            if service.type in ("LoadBalancer", "NodePort") and number in ports:
                yield f"Service {service.name} publishes {ports[number]} (port {number})"
