"""Keep a printed rollback from starting an older version on data that a newer one has opened.

The answer is that of `decide`, applied to a snapshot: a rollback to the deployed revision restores the images that have
been changed by hand.
"""

from __future__ import annotations

import re

from bevel_tui.kubernetes_objects.volume_marks import read_workload_mark
from bevel_tui.network.changes.node_effects import find_refused_downgrade
from bevel_tui.platforms.common.versions.data_versions import ImageChange
from bevel_tui.records.remedy import Remedy
from bevel_tui.records.snapshot import ChangedObject, ClusterSnapshot

_IMAGE_FIELD = re.compile(r"template\.spec\.containers\[([^]]+)\]\.image")


def advise_on_newer_image(snapshot: ClusterSnapshot, namespace: str, release: str) -> Remedy | None:
    """Return the remedy that replaces a release's rollback, or None if the rollback downgrades no node's data."""
    for change in snapshot.changed:
        is_own = (change.kind, change.namespace, change.release) == ("StatefulSet", namespace, release)
        downgrade = _find_downgrade(snapshot, change) if is_own else None
        if downgrade is not None:
            return Remedy(
                f"Do not roll back release {release}: {downgrade.conversion}. Set {downgrade.program} {downgrade.old} "
                "in the preset (platform.version, or the image), and deploy it."
            )
    return None


def _find_downgrade(snapshot: ClusterSnapshot, change: ChangedObject) -> ImageChange | None:
    images = {match[1]: pair for field, pair in change.values.items() if (match := _IMAGE_FIELD.fullmatch(field))}
    if not images:
        return None
    deployed = frozenset((container, old) for container, (old, _) in images.items())
    live = frozenset((container, new) for container, (_, new) in images.items())
    claims, pods = (
        [obj for obj in snapshot.of(kind) if obj.namespace == change.namespace]
        for kind in ("PersistentVolumeClaim", "Pod")
    )
    mark = read_workload_mark(change.name, live, claims, pods)
    return find_refused_downgrade(deployed, mark.opened, mark.possible)
