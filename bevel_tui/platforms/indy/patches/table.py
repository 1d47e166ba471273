"""The patches for each Indy chart. They are applied before those from `release_steps.common_patches`."""

from __future__ import annotations

from bevel_tui.charts.patches import Row
from bevel_tui.platforms.common.container_changes import NO_DOWNLOADS
from bevel_tui.platforms.indy.expected_objects import GENESIS_ONCE, REGISTERED_ONCE, RESUMABLE_KEYS

FOUNDER = "founder"

BY_CHART: dict[str, tuple[Row, ...]] = {
    "indy-key-mgmt": ((RESUMABLE_KEYS,),),
    "indy-genesis": ((GENESIS_ONCE, FOUNDER),),
    "indy-register-identity": ((REGISTERED_ONCE,),),
}

#: the additional patches for networks that use the current default images
WITH_CONTAINERS: dict[str, tuple[str, ...]] = {"indy-key-mgmt": (NO_DOWNLOADS,)}
