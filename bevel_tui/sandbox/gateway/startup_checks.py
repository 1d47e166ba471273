"""Simulates the checks that a gateway's controller runs at startup."""

from __future__ import annotations

from bevel_tui.records.objects import KubeService
from bevel_tui.sandbox.workloads.fake_containers import PodContext

_PUBLISH = "--publish-service="


async def start_haproxy(context: PodContext) -> None:
    """Exit if the published Service will never get an address [haproxy-ingress: pkg/controller/config/config.go].

    The real controller also exits during the few seconds that a working load balancer needs to get its address. That is
    not simulated, because it would only slow down every start.
    """
    for name in (argument.removeprefix(_PUBLISH) for argument in context.arguments if argument.startswith(_PUBLISH)):
        namespace, _, service_name = name.partition("/")
        service = KubeService(context.site.view.get("Service", namespace, service_name))
        if not service or service.balancer_entries or service.spec.flag("externalIPs"):
            continue
        if service.type != "LoadBalancer" or context.world.active_faults.at("balance", context.site.name, service):
            raise context.fail(f"unable to parse static config: service '{name}' does not (yet) have ingress points")


CONTAINERS = {"haproxy-ingress": start_haproxy}
