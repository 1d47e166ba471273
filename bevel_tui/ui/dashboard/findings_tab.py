"""The dashboard's Findings tab, which lists root causes and shows the fix for the selected one.

If there are no findings, it explains why.
"""

from __future__ import annotations

from collections.abc import Sequence
from dataclasses import replace
from typing import cast

from textual import on
from textual.app import ComposeResult
from textual.containers import Vertical
from textual.content import Content
from textual.widget import Widget
from textual.widgets import Static

from bevel_tui.api.repairs import is_fix
from bevel_tui.records.findings import Finding
from bevel_tui.ui.base import BaseScreen
from bevel_tui.ui.dashboard.action_dialog import find_managed_verb, format_action_label, list_common_fixes
from bevel_tui.ui.dashboard.finding_tree import Findings
from bevel_tui.ui.dashboard.snapshot_source import SnapshotSource
from bevel_tui.ui.help import with_help
from bevel_tui.ui.widgets.lines import Lines
from bevel_tui.views.finding_groups import describe_cause
from bevel_tui.views.problems import draw_problem, format_error
from bevel_tui.views.state_labels import Line, clean
from bevel_tui.views.text_width import Canvas, wrap

_HELP = (
    "Press Enter to open a finding, or Space to see its consequences.\n\nA finding disappears once you fix its cause."
)


class FindingsTab(Vertical):
    """The tree of findings, with details of the selected finding below it."""

    def __init__(self, source: SnapshotSource) -> None:
        super().__init__(id="findings")
        self._source = source

    def compose(self) -> ComposeResult:
        yield Static(Content("Reading the clusters..."), id="all-well")
        yield with_help(Findings(id="finding-tree"), _HELP)
        yield Lines(id="preview", classes="words", can_focus=False)

    def draw(self) -> None:
        """Show the latest diagnosis, or the error that prevented the dashboard from starting."""
        source = self._source
        note = self.query_one("#all-well", Static)
        self.set_class(bool(source.diagnosis.findings), "-found")
        self.query_one(Findings).show(source.diagnosis)
        if source.snapshot is not None:
            note.update(Content(_explain_no_findings(source, _get_key(self, "menu"))))
        elif source.problem is not None:
            note.update(Content("\n".join(map(clean, format_error(source.problem).splitlines()))))
        self._show_selected()

    @on(Findings.NodeHighlighted)
    @on(Lines.Resized)
    def _show_selected(self) -> None:
        group = self.query_one(Findings).selected_group
        box = self.query_one("#preview", Lines)
        if group and box.size.width:  # without a width yet, wait for `Resized` from the first layout
            box.show(draw_cause(self, self._source, group, Canvas(min(box.room, 120))), group[0].id)


def _get_key(widget: Widget, action: str) -> str:
    return cast("BaseScreen", widget.screen).get_key_label(action)


def draw_cause(widget: Widget, source: SnapshotSource, group: Sequence[Finding], canvas: Canvas) -> list[Line]:
    """Render a summary of findings that share a cause.

    If the user can apply the fix by pressing a key, that key is shown instead of the command.
    """
    problem = replace(describe_cause(source.diagnosis, group, is_brief=True), code="")
    action, label = _suggest_action(source, group)
    key = _get_key(widget, action) if label else ""
    if key and problem.effect != "reads":  # the confirmation dialog shows the command and its effect
        problem = replace(problem, command="", effect="")
    lines = draw_problem(problem, canvas, evidence=False)
    if key:
        lines += wrap(canvas, ("  Press    ", "dim"), (f" {key} ", "reverse cyan"), (f" {label}", "bold"), hang=15)
    return lines


def _suggest_action(source: SnapshotSource, group: Sequence[Finding]) -> tuple[str, str]:
    """Return the name and label of the screen action to suggest for these findings, or two empty strings."""
    finding = group[0]
    if source.readonly:
        return "", ""
    if finding.code == "NET-PARTITION":  # checks from this machine cannot detect a partition
        return "test_paths", "Test the connections from a pod in each cluster"
    verb = find_managed_verb(finding) if source.manage is not None else ""
    if verb:
        return "act", verb.capitalize()
    fixes = list_common_fixes(source, group)
    if len(fixes) > 1:
        return "act", format_action_label(*fixes)
    first = next(iter(source.actions(finding)), None)
    return ("act", format_action_label(first)) if first is not None and is_fix(first, finding) else ("", "")


def _explain_no_findings(source: SnapshotSource, menu_key: str) -> str:
    states = source.states
    if not states:
        return (
            "bevel-tui has not deployed a network to these clusters. To deploy one, run: bevel-tui deploy --preset FILE\n\n"
            "To adopt a network deployed with Bevel's playbooks, Flux, Argo CD or Helm, choose Adopt in the command palette."
        )
    if any(state.name == "stopped" for state in states.values()) and not source.has_nodes:
        return f"Press {menu_key} to resume the network or delete its data." if menu_key else "The network is stopped."
    if not source.has_nodes:
        return "There is nothing left to monitor. To deploy a network, run: bevel-tui deploy --preset FILE"
    is_known = all(state.name == "running" for state in states.values())
    text = "No problems found." if is_known else "No problems found in the parts that were checked."
    if any(state.name == "degraded" for state in states.values()):
        text += " The checks repeat automatically. If the warning persists, run: bevel-tui check"
    if source.snapshot is not None and source.snapshot.unseen:
        text += f" The kubeconfig has no context for these clusters: {', '.join(source.snapshot.unseen)}."
    return text
