"""The detail screen for a finding, which shows its cause, fix, evidence, root cause and consequences."""

from __future__ import annotations

from dataclasses import replace
from typing import ClassVar

from textual.app import ComposeResult
from textual.binding import Binding, BindingType
from textual.content import Content

from bevel_tui.diagnosis.catalogue import BY_CODE
from bevel_tui.diagnosis.explanation.finding_subject import is_traced_cause, locate_subject, name_cause, name_subject
from bevel_tui.diagnosis.explanation.groups import describe_locations, group_by_cause, list_consequences
from bevel_tui.diagnosis.short_findings import get_short_cause
from bevel_tui.records.checks import name_connection
from bevel_tui.records.findings import Diagnosis, Finding
from bevel_tui.records.snapshot import Snapshot
from bevel_tui.text.display.state_labels import Line, clean, glyph, style
from bevel_tui.text.display.text_width import Canvas, wrap, wrap_fact
from bevel_tui.ui.dashboard.base_screen import COPY, INSPECT, SourceScreen
from bevel_tui.ui.dashboard.object_and_logs_screen import OBJECTS
from bevel_tui.ui.dashboard.snapshot_source import SnapshotSource
from bevel_tui.ui.widgets.lines import Lines
from bevel_tui.views.dashboard.cause_lines import draw_effects
from bevel_tui.views.findings.finding_groups import describe_cause
from bevel_tui.views.findings.problems import draw_problem
from bevel_tui.views.situation.chains import get_subject
from bevel_tui.views.situation.model import CausalChain
from bevel_tui.views.snapshots.objects import ScreenSubject


class FindingScreen(SourceScreen):
    """Shows a finding, updates it with each snapshot, and marks it as resolved when it disappears."""

    heading = "Finding"
    BINDINGS: ClassVar[list[BindingType]] = [
        *INSPECT,
        COPY,
        Binding("enter", "object", "Object", show=False, id="dashboard.object", tooltip="Show the object"),
        Binding("u", "root", "Root cause", id="dashboard.root", tooltip="Show the cause of this finding"),
    ]

    def __init__(self, source: SnapshotSource, finding: Finding) -> None:
        super().__init__(source)
        self.finding = finding
        self.over = False

    def body(self) -> ComposeResult:
        box = Lines(id="finding", title=name_cause(self.finding))
        box.border_subtitle = Content(clean(self.finding.code))
        yield box

    def on_mount(self) -> None:
        if self.finding.kind != "Ledger":  # a ledger does not belong to a single cluster
            self.header.crumbs = tuple(part for part in (self.finding.cluster, self.finding.namespace) if part)
        self.set_focus(self.query_one("#finding"))

    def draw(self, snapshot: Snapshot) -> None:
        current = next((f for f in self.source.diagnosis.findings if f.id == self.finding.id), None)
        self.over = current is None
        self.finding = current or self.finding
        self.on_lines_resized()

    def on_lines_resized(self) -> None:
        box = self.query_one("#finding", Lines)
        canvas = Canvas(min(box.room, 110))
        situation, chain = next(
            (one for one in self.source.list_chains() if self.finding in one[1].roots), (None, None)
        )
        lines = _draw_finding(self.finding, self.source.diagnosis, canvas, chain, resolved=self.over)
        if situation is not None and chain is not None and len(chain.links) > 1:
            lines += [(), (("Effect on the ledger", "bold"),), *draw_effects(chain, situation.taken, canvas)]
            lines += wrap_fact(canvas, "  ", situation.explanation.outlook)
        entry = BY_CODE.get(self.finding.code)
        if entry is not None and not is_traced_cause(self.finding):
            lines += [(), ((f"About {self.finding.code}", "bold"),), *wrap(canvas, "  ", (entry.text, "dim"))]
        box.show(lines)

    def selected_finding(self) -> Finding:
        return self.finding

    def check_action(self, action: str, parameters: tuple[object, ...]) -> bool | None:
        """Enable only the keys that apply to this finding.

        "Root cause" requires that another finding caused this one. The keys that open the finding's object require a
        kind of object that can be displayed.
        """
        if action in ("inspect", "object"):
            return self.finding.kind in OBJECTS
        return self.finding.caused_by is not None if action == "root" else super().check_action(action, parameters)

    def selected_subject(self) -> ScreenSubject:
        """Return the object that the finding refers to."""
        return get_subject(self.finding)

    def action_object(self) -> None:
        """Open the object that the finding refers to, if it can be displayed."""
        self.action_inspect("yaml")

    def action_root(self) -> None:
        root = self.source.diagnosis.chain(self.finding)[-1]
        self.app.push_screen(FindingScreen(self.source, root))


def _draw_finding(
    finding: Finding, diagnosis: Diagnosis, canvas: Canvas, chain: CausalChain | None, *, resolved: bool
) -> list[Line]:
    """Render a finding as lines wrapped to the canvas. Pass `resolved` if it is no longer in the latest snapshot.

    A root cause has a `chain`, which adds its object's events to the evidence.
    """
    problem = describe_cause(diagnosis, [finding])
    if chain is not None:
        known = (*problem.details, *problem.evidence)
        more = (fact for fact in chain.links[0].evidence if fact not in known)
        problem = replace(problem, evidence=(*problem.evidence, *more))
    lines: list[Line] = []
    if resolved:
        status = (f"{glyph('ok')} resolved", style("ok"))
        lines = [*wrap(canvas, status, f" {name_subject(finding)} no longer has this problem."), ()]
        problem = replace(problem, severity="info", remedy="", command="")
    lines += draw_problem(replace(problem, code=""), canvas)
    causes = [f"{_locate(cause)}: {get_short_cause(cause)}" for cause in diagnosis.chain(finding)[1:]]
    groups = group_by_cause(list(list_consequences(diagnosis, finding)))
    consequences = [f"{name_cause(group[0])}: {describe_locations(group)}" for group in groups]
    lines += _draw_list("Caused by", causes, canvas) + _draw_list("Consequences", consequences, canvas)
    return lines


def _draw_list(title: str, items: list[str], canvas: Canvas) -> list[Line]:
    lines = [line for item in items for line in wrap(canvas, "  - ", item, hang=4)]
    return [(), ((title, "bold"),), *lines] if lines else []


def _locate(finding: Finding) -> str:
    subject = f"{name_subject(finding)} in {finding.namespace}" if finding.namespace else locate_subject(finding)
    return name_connection(finding.name) or subject
