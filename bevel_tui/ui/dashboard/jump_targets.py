"""The places of a dashboard that `:` offers: organizations, findings, objects, and a table for each kind of object."""

from __future__ import annotations

from collections.abc import Callable, Iterator
from functools import partial
from typing import ClassVar

from textual.app import App, ComposeResult
from textual.binding import BindingType
from textual.screen import Screen
from textual.widgets import DataTable

from bevel_tui.records.snapshot import Snapshot
from bevel_tui.ui.dashboard.base_screen import INSPECT, RowTable, SourceScreen
from bevel_tui.ui.dashboard.finding_screen import FindingScreen
from bevel_tui.ui.dashboard.object_and_logs_screen import OBJECTS, ObjectScreen
from bevel_tui.ui.dashboard.organization_screen import PlaceScreen
from bevel_tui.ui.dashboard.snapshot_source import SnapshotSource, Tab
from bevel_tui.ui.palette import PaletteCommand
from bevel_tui.ui.widgets.table import Row, Table, plain_cell, state_cell
from bevel_tui.views import object_health
from bevel_tui.views.objects import ScreenSubject
from bevel_tui.views.state_labels import clean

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


def open_object(app: App[int], source: SnapshotSource, subject: ScreenSubject, tab: Tab) -> bool:
    """Show a tab of an object. Return False if the object has no screen."""
    if subject.kind not in OBJECTS:
        return False
    app.push_screen(ObjectScreen(source, subject, tab=tab))
    return True


def list_places(app: App[int], source: SnapshotSource) -> Iterator[PaletteCommand]:
    """The places, from general to specific."""

    def place(title: str, words: str, open_screen: Callable[[], Screen[None]]) -> PaletteCommand:
        return PaletteCommand(clean(title), clean(words.strip()), lambda: app.push_screen(open_screen()))

    if source.snapshot is None:
        return
    for here in (row.place for cluster in source.overview.clusters for row in cluster.organizations):
        name, kind = (here.organization, "organization") if here.organization else ("gateway", "shared parts")
        words = f"{kind} in {', '.join(here.namespaces)}"
        yield place(f"{name} in {here.cluster}", words, partial(PlaceScreen, source, here))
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
    return f"{name}es" if name.endswith("s") else f"{name[:-1]}ies" if name.endswith("cy") else f"{name}s"


def _list_objects(snapshot: Snapshot) -> list[ScreenSubject]:
    subjects = []
    for cluster in snapshot.clusters:
        for kind in OBJECTS & cluster.objects.keys():
            subjects += [ScreenSubject(cluster.cluster, kind, obj.namespace, obj.name) for obj in cluster.of(kind)]
    return sorted(subjects, key=lambda s: (s.kind in _NUMEROUS, s.kind, s.cluster, s.namespace or "", s.name))


class KindScreen(SourceScreen):
    """A live table of the objects of one kind in all clusters, as `:pods` shows them."""

    heading = "Objects"
    BINDINGS: ClassVar[list[BindingType]] = [*INSPECT]

    def __init__(self, source: SnapshotSource, kind: str) -> None:
        super().__init__(source)
        self._kind = kind
        self._subjects: dict[str, ScreenSubject] = {}

    def body(self) -> ComposeResult:
        yield RowTable(id="kind", title=self._kind, sortable=True)

    def on_mount(self) -> None:
        self.header.crumbs = (self._kind,)
        self.set_focus(self.query_one(Table))

    def draw(self, snapshot: Snapshot) -> None:
        rows: list[Row] = []
        self._subjects = {}
        columns = ("State", "Cluster", "Namespace", "Name", "Details")[: 4 if self.has_class("-narrow") else None]
        for cluster in snapshot.clusters:
            for observed in cluster.of(self._kind):
                subject = ScreenSubject(cluster.cluster, self._kind, observed.namespace, observed.name)
                state, details = object_health.health(observed, self._kind)
                is_over = self._kind == "Pod" and observed.phase == "Succeeded"
                state_text = plain_cell("- completed", "dim") if is_over else state_cell(state)
                place = (subject.cluster, subject.namespace or "", subject.name)
                self._subjects[" ".join(place)] = subject
                cells = (state_text, *map(plain_cell, place), plain_cell(details, "dim"))
                rows.append((" ".join(place), cells[: len(columns)]))
        table = self.query_one(Table)
        table.set_columns(columns)
        table.border_title = f"{self._kind} ({len(rows)})"
        table.fill(sorted(rows, key=lambda row: (row[1][0].style == "dim", row[0])))

    def selected_subject(self) -> ScreenSubject | None:
        return self._subjects.get(self.query_one(Table).selected_key or "")

    def on_data_table_row_selected(self, _event: DataTable.RowSelected) -> None:
        self.action_inspect("events")
