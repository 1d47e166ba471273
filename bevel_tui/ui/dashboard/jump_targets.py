"""The dashboard's entries in the "Go to" palette (`:`): organizations, findings, object kinds and objects."""

from __future__ import annotations

from collections.abc import Callable, Iterator
from functools import partial

from textual.app import App
from textual.screen import Screen

from bevel_tui.records.snapshot import Snapshot
from bevel_tui.text.display.state_labels import clean
from bevel_tui.ui.dashboard.finding_screen import FindingScreen
from bevel_tui.ui.dashboard.kind_screen import KindScreen
from bevel_tui.ui.dashboard.object_and_logs_screen import OBJECTS, ObjectScreen
from bevel_tui.ui.dashboard.organization_screen import OrganizationScreen
from bevel_tui.ui.dashboard.snapshot_source import SnapshotSource, Tab
from bevel_tui.ui.palette import PaletteCommand
from bevel_tui.views.snapshots.objects import ScreenSubject

#: kubectl's short names, which k9s users are used to typing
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
#: Kinds with so many objects that they would flood the list, so they are sorted last
_NUMEROUS_KINDS = frozenset(
    {"CustomResourceDefinition", "EndpointSlice", "ReplicaSet", "ConfigMap", "Secret", "ServiceAccount", "Lease"}
)


def open_object(app: App[int], source: SnapshotSource, subject: ScreenSubject, tab: Tab) -> bool:
    """Open an object's screen on the given tab. Return False if this kind of object cannot be displayed."""
    if subject.kind not in OBJECTS:
        return False
    app.push_screen(ObjectScreen(source, subject, tab=tab))
    return True


def list_places(app: App[int], source: SnapshotSource) -> Iterator[PaletteCommand]:
    """Yield the "Go to" entries, from the most general to the most specific."""

    def place(title: str, words: str, open_screen: Callable[[], Screen[None]]) -> PaletteCommand:
        return PaletteCommand(clean(title), clean(words.strip()), lambda: app.push_screen(open_screen()))

    if source.snapshot is None:
        return
    for here in (row.place for cluster in source.overview.clusters for row in cluster.organizations):
        name, kind = (here.organization, "organization") if here.organization else ("gateway", "shared parts")
        words = f"{kind} in {', '.join(here.namespaces)}"
        yield place(f"{name} in {here.cluster}", words, partial(OrganizationScreen, source, here))
    for finding in source.diagnosis.roots:
        yield place(f"{finding.code}: {finding.cause}", "finding", partial(FindingScreen, source, finding))
    subjects = _list_objects(source.snapshot)
    for kind in dict.fromkeys(subject.kind for subject in subjects):
        words = f"all of kind {kind.lower()} {_SHORT_NAMES.get(kind, '')}"
        yield place(_make_plural(kind.lower()), words, partial(KindScreen, source, kind))
    for subject in subjects:
        words = f"{_SHORT_NAMES.get(subject.kind, '')} {subject.cluster}/{subject.namespace or ''}"
        yield place(f"{subject.kind} {subject.name}", words, partial(ObjectScreen, source, subject))


def _make_plural(name: str) -> str:
    if name.endswith("s"):
        return f"{name}es"
    if name.endswith("cy"):
        return f"{name[:-1]}ies"
    return f"{name}s"


def _list_objects(snapshot: Snapshot) -> list[ScreenSubject]:
    subjects = []
    for cluster in snapshot.clusters:
        for kind in OBJECTS & cluster.objects.keys():
            subjects += [ScreenSubject(cluster.cluster, kind, obj.namespace, obj.name) for obj in cluster.of(kind)]
    return sorted(subjects, key=lambda s: (s.kind in _NUMEROUS_KINDS, s.kind, s.cluster, s.namespace or "", s.name))
