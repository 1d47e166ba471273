"""A chart of bevel-tui that routes a gateway's port to a node, because Bevel's Corda charts do not.

Corda nodes publish ``<release>.<domain>:<port>``, but no chart opens that port. The route is raw TCP, because peers
must get the node's own certificate.
"""

from __future__ import annotations

from bevel_tui.platforms.common.chart_values import Chart
from bevel_tui.platforms.common.ledger_manifests import build_tcp_route
from bevel_tui.records.objects import Object
from bevel_tui.records.pod_behaviour import describe_pods
from bevel_tui.records.steps import ReleaseStep

VERSION = "1.0.0"
BEHAVIOUR = describe_pods(VERSION)


def values(host: str, port: int, service: str) -> dict[str, object]:
    """The chart's values. `port` of the gateway leads to `service` (``name.namespace:port``). `host` is for
    information."""
    return {"host": host, "port": port, "service": service}


def manifests(step: ReleaseStep) -> tuple[Object, ...]:
    """All objects of the chart."""
    port = int(step.values["port"])
    service = step.values["service"]
    return tuple(build_tcp_route(Chart(step), step.release, step.release, port, service))
