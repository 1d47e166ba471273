"""Moved to `plan.decide.shared_gateways`."""

from bevel_tui.plan.decide.shared_gateways import (
    EDGE,
    Neighbour,
    OtherNetworks,
    join_shared_releases,
    merge_ports_and_names,
    refuse_shared_domains,
    refuse_taken_ports,
    refuse_unenforced_ranges,
)

__all__ = [
    "EDGE",
    "Neighbour",
    "OtherNetworks",
    "join_shared_releases",
    "merge_ports_and_names",
    "refuse_shared_domains",
    "refuse_taken_ports",
    "refuse_unenforced_ranges",
]
