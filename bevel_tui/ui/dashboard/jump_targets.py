"""The places of a dashboard that `:` offers: its tabs, clusters, organizations, findings and objects."""

from __future__ import annotations

from collections.abc import Callable, Iterator
from functools import partial
from typing import TYPE_CHECKING

from bevel_tui.records.objects import get_metadata
from bevel_tui.ui.dashboard.base_screen import SourceScreen, Tab
from bevel_tui.ui.dashboard.finding_screen import FindingScreen
from bevel_tui.ui.dashboard.kind_screen import KindScreen
from bevel_tui.ui.dashboard.object_and_logs_screen import OBJECTS, ObjectScreen
from bevel_tui.ui.dashboard.organization_screen import PlaceScreen
from bevel_tui.ui.palette import PaletteCommand
from bevel_tui.views.objects import ScreenSubject
from bevel_tui.views.state_labels import clean

if TYPE_CHECKING:
    from textual.screen import Screen

#: kubectl's short names, which users of k9s type
_SHORT_NAMES = {
    "ConfigMap": "cm",
    "CustomResourceDefinition": "crd",
    "DaemonSet": "ds",
    "Deployment": "deploy",
    "Ingress": "ing",
    "Namespace": "ns",
    "Node": "no",
    "PersistentVolumeClaim": "pvc",
    "Pod": "po",
    "ReplicaSet": "rs",
    "ResourceQuota": "quota",
    "Service": "svc",
    "ServiceAccount": "sa",
    "StatefulSet": "sts",
    "StorageClass": "sc",
}
#: kinds of which a cluster has too many for a short list; they are found after all others
_NUMEROUS = frozenset(
    {"CustomResourceDefinition", "EndpointSlice", "ReplicaSet", "ConfigMap", "Secret", "ServiceAccount", "Lease"}
)


def open_object(screen: SourceScreen, subject: ScreenSubject, tab: Tab) -> bool:
    """Show a tab of an object. Return False if the object has no screen."""
    if subject.kind not in OBJECTS:
        return False
    screen.app.push_screen(ObjectScreen(screen.source, *subject, tab=tab, retry=screen.retry))
    return True


def list_places(screen: SourceScreen) -> Iterator[PaletteCommand]:
    """The places, from general to specific."""
    source, retry = screen.source, screen.retry

    def place(title: str, words: str, open_screen: Callable[[], Screen[None]]) -> PaletteCommand:
        return PaletteCommand(clean(title), clean(words), lambda: screen.app.push_screen(open_screen()))

    for cluster in source.overview.clusters if source.overview is not None else ():
        for organization in cluster.organizations:
            here = organization.place
            words = f"{'organization' if here.organization else 'shared parts'} in {', '.join(here.namespaces)}"
            title = f"{here.organization or 'gateway'} in {cluster.cluster}"
            yield place(title, words, partial(PlaceScreen, source, here, retry=retry))
    for finding in source.diagnosis.roots:
        title = f"{finding.code}: {finding.cause}"
        yield place(title, "finding", partial(FindingScreen, source, finding, retry=retry))
    subjects = _list_objects(screen)
    for kind in dict.fromkeys(subject.kind for subject in subjects):
        name = kind.lower()
        plural = f"{name}es" if name.endswith("s") else f"{name[:-1]}ies" if name.endswith("cy") else f"{name}s"
        yield place(
            plural,
            f"all of kind {name} {_SHORT_NAMES.get(kind, '')}".strip(),
            partial(KindScreen, source, kind, retry=retry),
        )
    for subject in subjects:
        words = f"{_SHORT_NAMES.get(subject.kind, '')} {subject.cluster}/{subject.namespace or ''}".strip()
        yield place(f"{subject.kind} {subject.name}", words, partial(ObjectScreen, source, *subject, retry=retry))


def _list_objects(screen: SourceScreen) -> list[ScreenSubject]:
    snapshot = screen.source.snapshot
    subjects = []
    for cluster in snapshot.clusters if snapshot is not None else ():
        for kind in OBJECTS & cluster.objects.keys():
            for observed_object in cluster.of(kind):
                meta = get_metadata(observed_object)
                subjects.append(ScreenSubject(cluster.cluster, kind, meta.get("namespace"), str(meta.get("name"))))
    return sorted(subjects, key=lambda s: (s.kind in _NUMEROUS, s.kind, s.cluster, s.namespace or "", s.name))
