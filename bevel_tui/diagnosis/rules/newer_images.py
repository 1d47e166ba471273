"""Keep a printed repair or rollback from starting an older version on data that a newer one has opened.

The answer is that of `decide`, applied to a snapshot.
"""

from __future__ import annotations

import re
from collections.abc import Iterator

from bevel_tui.diagnosis.indexes import cache_in_snapshot
from bevel_tui.kubernetes_objects.volume_marks import read_workload_mark
from bevel_tui.network.changes.node_effects import find_refused_downgrade
from bevel_tui.records.node_traits import RevisionImage
from bevel_tui.records.objects import KubeObject
from bevel_tui.records.remedy import Remedy
from bevel_tui.records.snapshot import ClusterSnapshot, revision_key

_IMAGE_FIELD = re.compile(r"template\.spec\.containers\[([^]]+)\]\.image")


@cache_in_snapshot
def advise_on_newer_image(snapshot: ClusterSnapshot, namespace: str, release: str, revision: int = 0) -> Remedy | None:
    """Return the remedy that replaces a repair, or a rollback to `revision`, or None if that downgrades no node's data."""
    restored = snapshot.revision_images.get(revision_key(namespace, release, revision), ())
    return advise_on_restored_images(
        snapshot, namespace, release, (*restored, *_list_replaced_images(snapshot, namespace, release))
    )


def advise_on_restored_images(
    snapshot: ClusterSnapshot, namespace: str, release: str, restored: tuple[RevisionImage, ...]
) -> Remedy | None:
    """Like `advise_on_newer_image`, for a rollback that is known to restore these images."""
    claims, pods = (
        [obj for obj in snapshot.of(kind) if obj.namespace == namespace] for kind in ("PersistentVolumeClaim", "Pod")
    )
    for each in restored:
        template = KubeObject(snapshot.find("StatefulSet", namespace, each.stateful_set)).spec.part("images")
        mark = read_workload_mark(each.stateful_set, frozenset(template.items()), claims, pods)
        downgrade = find_refused_downgrade(frozenset({(each.container, each.image)}), mark.opened, mark.possible)
        if downgrade is not None:
            return Remedy(
                f"Keep the newer image of release {release}: {downgrade.conversion}. Set {downgrade.program} {downgrade.old} "
                "in the preset (platform.version, or the image), and deploy it."
            )
    return None


def _list_replaced_images(snapshot: ClusterSnapshot, namespace: str, release: str) -> Iterator[RevisionImage]:
    """Yield the images of the deployed revision that have been replaced by hand."""
    for change in snapshot.changed:
        if (change.kind, change.namespace, change.release) == ("StatefulSet", namespace, release):
            for field, (deployed, _) in change.values.items():
                if match := _IMAGE_FIELD.fullmatch(field):
                    yield RevisionImage(change.name, match[1], deployed)
