"""bevel-tui's own chart that routes a gateway port to a node, which Bevel's Corda charts do not do.

Corda nodes advertise ``<release>.<domain>:<port>``, but no chart opens that port. The route uses raw TCP because peers
must see the node's own certificate.
"""

from __future__ import annotations

from bevel_tui.charts.pod_behaviour import describe_pods
from bevel_tui.platforms.common.chart_values import Chart
from bevel_tui.platforms.common.ledger_manifests import build_tcp_route
from bevel_tui.records.objects import Object
from bevel_tui.records.steps import ReleaseStep

VERSION = "1.0.0"
BEHAVIOUR = describe_pods(VERSION)


def values(host: str, port: int, service: str) -> dict[str, object]:
    """Return the values that route the gateway's `port` to `service` (``name.namespace:port``).

    `host` is informational.
    """
    return {"host": host, "port": port, "service": service}


def manifests(step: ReleaseStep) -> tuple[Object, ...]:
    """Build all of the chart's objects."""
    port = int(step.values["port"])
    service = step.values["service"]
    return tuple(build_tcp_route(Chart(step), step.release, step.release, port, service))
