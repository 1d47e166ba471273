"""The `none` gateway, for a network that runs in one cluster and is not reachable from outside."""

from __future__ import annotations

from collections.abc import Sequence

from bevel_tui.charts.pod_behaviour import ChartBehaviour
from bevel_tui.gateways.common import GatewayDescription
from bevel_tui.network.model import Cluster, Network
from bevel_tui.records.objects import Object
from bevel_tui.records.steps import Endpoint, ReleaseStep, Step

behaviours: dict[str, ChartBehaviour] = {}


def about(network: Network) -> GatewayDescription:
    """Describe a network without a gateway."""
    return GatewayDescription(
        title="no gateway",
        what="No ports are exposed outside the cluster. Services are reached by their names inside the cluster.",
        ports="none",
        licence="",
    )


def steps(network: Network, cluster: Cluster, endpoints: Sequence[Endpoint]) -> tuple[Step, ...]:
    """Return no steps, because there is no release, address or DNS name to set up."""
    return ()


def manifests(step: ReleaseStep) -> tuple[Object, ...]:
    """Raise KeyError, because this gateway has no chart."""
    raise KeyError(step.chart)
