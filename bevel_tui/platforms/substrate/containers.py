"""The programs of Substrate's containers with the current defaults.

Bevel's scripts install them at every start, from a Debian that has ended. Only Vault's own program is still downloaded.
"""

from __future__ import annotations

from bevel_tui.platforms.common.container_changes import (
    BEVEL_ALPINE,
    TOOLS_IMAGE,
    WITH_TOOLS,
    ContainerChange,
    upgrade_containers,
)
from bevel_tui.platforms.substrate.expected_objects import IMAGE, INIT, MOUNTED_KEYS
from bevel_tui.platforms.substrate.patches import table
from bevel_tui.records.network import Network
from bevel_tui.records.steps import ReleaseStep


def supply_programs(network: Network, step: ReleaseStep) -> ReleaseStep:
    """Return a finished step whose containers get their programs from `TOOLS_IMAGE`."""
    patches = table.WITH_CONTAINERS[step.chart]
    if step.chart == "dscp-ipfs-node":
        return upgrade_containers(step, {INIT: ContainerChange(image=TOOLS_IMAGE)}, patches)
    programs = ["jq", "curl"]
    if MOUNTED_KEYS not in step.patches:
        programs.append("kubectl")
    if step.chart == "substrate-genesis" and network.vault is not None:
        programs.append("unzip")
    changes = {IMAGE: ContainerChange(programs=tuple(programs)), BEVEL_ALPINE: WITH_TOOLS}
    return upgrade_containers(step, changes, patches)
