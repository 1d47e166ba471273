"""Describe the resources that a network needs in each of its clusters."""

from __future__ import annotations

from collections.abc import Iterator, Mapping
from typing import TYPE_CHECKING

from bevel_tui.text.display.state_labels import plural

if TYPE_CHECKING:
    from bevel_tui.plan.footprint import Footprint


def describe_requests(footprint: Footprint) -> str:
    """Describe the CPU and memory that the pods request."""
    silent = f"{footprint.silent} of {footprint.pods} pods have no resource requests" if footprint.silent else ""
    if not footprint.memory:
        return silent or "nothing"
    count = footprint.millicores / 1000
    cores = f"{count:g} {'core' if count == 1 else 'cores'}, " if count else ""
    return f"{cores}{footprint.memory / 2**30:.1f} GiB of memory" + (f"; {silent}" if silent else "")


def list_requirements(footprints: Mapping[str, Footprint]) -> Iterator[str]:
    """Yield a line for each cluster that summarizes what the network needs there."""
    width = max(map(len, footprints), default=0)
    for cluster, footprint in footprints.items():
        facts = [plural(footprint.pods, "pod"), describe_requests(footprint)]
        if footprint.volumes:
            facts.append(f"{plural(footprint.volumes, 'volume')} ({footprint.gibibytes} GiB)")
        if footprint.balancers:
            facts.append(plural(footprint.balancers, "load balancer"))
        if footprint.pods:
            facts.append(f"Pod Security level {footprint.security_level}")
        yield f"{cluster:<{width}}  {'; '.join(facts)}"
