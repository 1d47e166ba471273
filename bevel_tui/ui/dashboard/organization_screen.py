"""The screen that shows an organization's releases, objects and findings in one cluster."""

from __future__ import annotations

from collections.abc import Iterator, Sequence
from typing import ClassVar

from rich.text import Text
from textual.app import ComposeResult
from textual.binding import BindingType
from textual.widgets import Tree

from bevel_tui.records.snapshot import Snapshot
from bevel_tui.text.display.state_labels import clean, draw_sign, style, word
from bevel_tui.ui.dashboard.action_dialog import offer_actions
from bevel_tui.ui.dashboard.base_screen import INSPECT, SourceScreen
from bevel_tui.ui.dashboard.finding_screen import FindingScreen
from bevel_tui.ui.dashboard.finding_tree import Findings
from bevel_tui.ui.dashboard.object_and_logs_screen import OBJECTS, ObjectScreen
from bevel_tui.ui.dashboard.snapshot_source import SnapshotSource
from bevel_tui.ui.help import with_help
from bevel_tui.ui.widgets.outline import Outline, OutlineBranch
from bevel_tui.views.deployment.release_tree import ObjectRow, ReleaseRow, releases
from bevel_tui.views.situation.chains import get_subject
from bevel_tui.views.snapshots.objects import ScreenSubject
from bevel_tui.views.snapshots.overview import OverviewPlace, belongs

_WORKLOADS = ("StatefulSet", "Deployment", "DaemonSet", "Job", "Pod")
_RANKS = {kind: rank for rank, kind in enumerate(_WORKLOADS)}


class OrganizationScreen(SourceScreen):
    """Shows a tree of releases and their objects. Enter opens the selected object."""

    heading = "Organization"
    BINDINGS: ClassVar[list[BindingType]] = [*INSPECT]

    def __init__(self, source: SnapshotSource, place: OverviewPlace) -> None:
        super().__init__(source)
        self.place = place
        self._shown: tuple[ReleaseRow, ...] | None = None

    def body(self) -> ComposeResult:
        yield with_help(
            Outline[ScreenSubject](id="releases", title="Releases and objects"),
            "Press Space to expand a release, or Enter to open an object.\n\n"
            "Required objects that do not exist are marked `missing`.",
        )
        findings = Findings(id="place-findings", title="Findings")
        yield with_help(findings, "Problems in these namespaces, with their root causes.")

    def on_mount(self) -> None:
        self.header.crumbs = (self.place.cluster, self.place.organization or "gateway", *self.place.namespaces)
        self.set_focus(self.query_one("#releases"))

    def draw(self, snapshot: Snapshot) -> None:
        diagnosis = self.source.diagnosis
        rows = releases(snapshot, diagnosis, self.place)
        if rows != self._shown:
            self._shown = rows
            self._fill_tree(rows)
        roots = frozenset(diagnosis.chain(f)[-1].id for f in diagnosis.findings if belongs(f, self.place))
        findings = self.query_one("#place-findings", Findings)
        findings.show(diagnosis, roots)
        findings.display = bool(roots)

    def _fill_tree(self, rows: tuple[ReleaseRow, ...]) -> None:
        several = len(self.place.namespaces) > 1
        width = max((len(_format_release_name(row, several)) for row in rows), default=0)
        branches = []
        for row in rows:
            release = ScreenSubject(self.place.cluster, "Release", row.namespace, row.name or "")
            below = tuple(self._list_branches(row.objects))
            label = _format_release(row, several, width)
            label = label if below else Text("  ") + label  # align with rows that have an expand arrow
            branches.append(OutlineBranch(release, label, release, below, expanded=row.health.state != "ok"))
        self.query_one("#releases", Outline).fill(branches)

    def _list_branches(self, objects: Sequence[ObjectRow]) -> Iterator[OutlineBranch[ScreenSubject]]:
        width = min(60, max((len(f"{obj.kind} {obj.name}") for obj in objects), default=0))
        for obj in objects:
            subject = ScreenSubject(self.place.cluster, obj.kind, obj.namespace, obj.name)
            label = _format_row(obj.health.state, f"{obj.kind} {obj.name}", obj.health.note, width)
            yield OutlineBranch(subject, label, subject)

    def on_tree_node_selected(self, event: Tree.NodeSelected) -> None:  # type: ignore[type-arg]
        data = event.node.data
        if event.control.id == "place-findings" and data is not None:
            self.app.push_screen(FindingScreen(self.source, data))
        elif isinstance(data, ScreenSubject) and data.kind in OBJECTS:
            self.app.push_screen(ObjectScreen(self.source, data))

    def selected_subject(self) -> ScreenSubject | None:
        """Return the selected object, the first workload of the selected release, or the selected finding's object."""
        findings = self.query_one(Findings)
        node = self.query_one("#releases", Tree).cursor_node
        if findings.has_focus and findings.selected is not None:
            return get_subject(findings.selected)
        if node is None or node.data is None:
            return None
        subjects: list[ScreenSubject] = [child.data for child in node.children if child.data]
        if node.data.kind != "Release":
            subjects = [node.data]
        return min(subjects, key=lambda subject: _RANKS.get(subject.kind, len(_RANKS)), default=None)

    def action_act(self) -> None:
        """Choose an action for the selected finding, object or release."""
        findings = self.query_one(Findings)
        node = self.query_one("#releases", Tree).cursor_node
        selected_object = node.data if node is not None else None
        about = findings.selected if findings.has_focus else selected_object
        if about is not None:
            offer_actions(self, self.source, about)

    def where(self) -> tuple[str, str | None] | None:
        return self.place.cluster, self.place.namespaces[0] if self.place.namespaces else None


def _format_row(state: str, name: str, note: str, width: int, bold: bool = False) -> Text:
    """Format a row as symbol, name, state and note, using the same columns as the deployment tree."""
    return Text.assemble(
        draw_sign(state),
        (f"{clean(name):<{width}}", "bold" if bold else ""),
        (f"  {word(state):<9}", style(state)),
        (f" {clean(note)}" if note and note != word(state) else "", "dim"),
        no_wrap=True,
    )


def _format_release_name(row: ReleaseRow, several: bool) -> str:
    name = row.name or "no release"
    return f"{row.namespace}/{name}" if several else name


def _format_release(row: ReleaseRow, several: bool, width: int) -> Text:
    revision = f", revision {row.revision}" if row.revision > 1 else ""
    workload = next((obj for obj in row.objects if obj.kind in _WORKLOADS[:3]), None)
    pods = f" · {workload.kind} {workload.health.note}" if workload is not None else ""
    note = row.health.note + revision + pods
    return _format_row(row.health.state, _format_release_name(row, several), note, width, bold=True)
