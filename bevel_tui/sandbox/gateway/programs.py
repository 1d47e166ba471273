"""What a gateway's controller checks when it starts."""

from __future__ import annotations

from bevel_tui.sandbox.workloads.fake_containers import PodContext

_PUBLISH = "--publish-service="


async def start_haproxy(context: PodContext) -> None:
    """Exit if the published Service can never get an address [haproxy-ingress: pkg/controller/config/config.go].

    The real controller also exits while a load balancer is pending. That is left out, because it only slows down a start.
    """
    for name in (argument.removeprefix(_PUBLISH) for argument in context.arguments if argument.startswith(_PUBLISH)):
        namespace, _, service = name.partition("/")
        spec = context.site.view.read("Service", namespace, service).spec
        if spec.text("type") in ("NodePort", "ClusterIP") and not spec.flag("externalIPs"):
            raise context.fail(f"unable to parse static config: service '{name}' does not (yet) have ingress points")


CONTAINERS = {"haproxy-ingress": start_haproxy}
