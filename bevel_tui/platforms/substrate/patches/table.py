"""The patches that each Substrate chart gets."""

from __future__ import annotations

from bevel_tui.charts.patches import Row
from bevel_tui.platforms.common.container_changes import NO_DOWNLOADS
from bevel_tui.platforms.common.release_steps import POD_PLACEMENT
from bevel_tui.platforms.substrate.expected_objects import BASE58_WITH_JQ, MOUNTED_KEYS, SUDO_IN_SECRET

CLOSED = "closed"
PLACED = "placed"

BY_CHART: dict[str, tuple[Row, ...]] = {
    "substrate-key-gen": ((POD_PLACEMENT, PLACED),),
    "substrate-genesis": ((POD_PLACEMENT, PLACED), (SUDO_IN_SECRET, CLOSED)),
    "substrate-node": ((MOUNTED_KEYS, CLOSED),),  # this chart supports placement through its values
    "dscp-ipfs-node": ((POD_PLACEMENT, PLACED),),
}

#: the additional patches for networks that use the current default images
WITH_CONTAINERS: dict[str, tuple[str, ...]] = {
    "substrate-key-gen": (NO_DOWNLOADS,),
    "substrate-genesis": (NO_DOWNLOADS, BASE58_WITH_JQ),
    "substrate-node": (NO_DOWNLOADS,),
    "dscp-ipfs-node": (NO_DOWNLOADS,),
}
