"""Routes and Services that publish a port that only administrators need. Pure."""

from __future__ import annotations

from collections.abc import Iterator, Mapping

from bevel_tui.platforms.common.exposure import NamespaceObjects
from bevel_tui.records.objects import get_name, get_spec
from bevel_tui.records.problem import Problem


def find_admin_ports(objects: NamespaceObjects, ports: Mapping[int, str]) -> Iterator[Problem]:
    """The routes, load balancers and node ports that lead to one of `ports` (port of a Service -> its purpose).

    bevel-tui creates none of them, so `close` does not remove them.
    """
    evidence = []
    for route in objects.routes:
        port = route.backend.port if route.backend else None
        if isinstance(port, int) and port in ports:
            evidence.append(f"route {get_name(route.object)} leads to {ports[port]} (port {port})")
    for service in objects.of("Service"):
        spec = get_spec(service)
        if spec.get("type") in ("LoadBalancer", "NodePort"):
            numbers = [entry["port"] for entry in spec.get("ports") or () if entry["port"] in ports]
            evidence += [f"Service {get_name(service)} publishes {ports[number]} (port {number})" for number in numbers]
    if evidence:
        remedy = "Delete these routes, and give these Services the type ClusterIP. Administrators can use kubectl port-forward."
        yield Problem(
            "a port for administration is published outside the cluster",
            remedy,
            code="exposure-admin-port",
            evidence=tuple(evidence),
        )
