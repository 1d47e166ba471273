"""Turn the user's choice of volumes into the nodes to save, and tell whether the result is what exit code 0 promises."""

from __future__ import annotations

from collections.abc import Sequence
from typing import Literal

from bevel_tui.backup.decide.needed_volumes import NeededCopy, NeededVolumes
from bevel_tui.records.effects import Effect
from bevel_tui.records.remedy import Remedy

#: ``needed`` copies the volumes that a recovery needs. ``copy`` and ``snapshot`` save all of them, or those of some releases
Volumes = Literal["none", "needed", "snapshot", "copy"]


def list_stops(needed: NeededVolumes, releases: Sequence[str]) -> list[str]:
    """Return the step IDs of the running nodes that are needed, or that belong to one of the `releases`."""
    node_ids = [node.id for node in needed.list_chosen()]
    node_ids += [node.id for node in needed.nodes.values() if node.release in releases]
    return [node_id for node_id in dict.fromkeys(node_ids) if not needed.is_stopped(node_id)]


def is_meant_for_recovery(needed: NeededVolumes, volumes: Volumes | None, releases: Sequence[str]) -> bool:
    """Return whether a backup fails if it is not enough to recover.

    Besides ``none``, the exception is a backup of named nodes that are all stopped. That is the step of a repair that sets
    their volumes aside, and the next step depends on its exit code.
    """
    if volumes in {"copy", "snapshot"} and releases:
        return any(not node.is_stopped for node in needed.nodes.values() if node.release in releases)
    return volumes != "none"


def describe_missing_volumes(missing: Sequence[NeededCopy], command: Remedy) -> list[Effect]:
    """Return an effect for the gate for each piece of data that is not saved. `command` would save it."""
    return [Effect(action="back-up", subject=str(copy), remedy=command) for copy in missing]
