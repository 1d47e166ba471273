"""Simulates the checks that a gateway's controller runs at startup."""

from __future__ import annotations

from bevel_tui.records.objects import KubeService
from bevel_tui.sandbox.workloads.fake_containers import PodContext

_PUBLISH = "--publish-service="


async def start_haproxy(context: PodContext) -> None:
    """Exit if the published Service has no address [haproxy-ingress: pkg/controller/config/config.go]."""
    for name in (argument.removeprefix(_PUBLISH) for argument in context.arguments if argument.startswith(_PUBLISH)):
        namespace, _, service_name = name.partition("/")
        service = KubeService(context.site.view.get("Service", namespace, service_name))
        if not service or service.balancer_entries or service.spec.flag("externalIPs"):
            continue
        raise context.fail(f"unable to parse static config: service '{name}' does not (yet) have ingress points")


CONTAINERS = {"haproxy-ingress": start_haproxy}
