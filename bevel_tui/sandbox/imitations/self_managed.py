"""Imitations of self-managed clusters that lack something that a cloud provides."""

from __future__ import annotations

from bevel_tui.sandbox.apiserver.cluster import SimulatedCluster
from bevel_tui.sandbox.imitations.imitation import Imitation
from bevel_tui.sandbox.workloads.active_faults import FaultEffect
from bevel_tui.sandbox.workloads.shared_state import Site, World


async def remove_load_balancer(world: World, site: Site, server: SimulatedCluster) -> None:
    """Leave Services of type LoadBalancer pending, without any event."""
    world.active_faults.strike(f"no-load-balancer:{site.name}", FaultEffect("balance"), f"{site.name}/*")


IMITATIONS = (
    Imitation("no-load-balancer", "bare metal: Services of type LoadBalancer stay pending", remove_load_balancer),
)
