"""The dashboard's tab Findings: the causes, and the selected one with its remedy. Without findings, it says why there are none."""

from __future__ import annotations

from collections import Counter
from dataclasses import replace

from textual.app import ComposeResult
from textual.containers import Vertical
from textual.content import Content
from textual.widgets import Static

from bevel_tui.diagnosis.health.ledger_line import list_ledger_lines
from bevel_tui.records.findings import Finding
from bevel_tui.records.snapshot import Snapshot
from bevel_tui.ui.dashboard.finding_tree import Findings, group_by_cause
from bevel_tui.ui.dashboard.snapshot_source import SnapshotSource
from bevel_tui.ui.help import with_help
from bevel_tui.ui.widgets.lines import Lines
from bevel_tui.views.overview import Overview
from bevel_tui.views.problems import draw_problem, format_problem, from_error, from_finding, merge_equal
from bevel_tui.views.state_labels import clean, plural
from bevel_tui.views.text_width import Canvas, wrap

_HELP = "Enter opens a finding. Space shows what follows from it.\n\nA finding disappears after you fix its cause."


class FindingsTab(Vertical):
    """The tree of findings above the selected one."""

    def __init__(self, source: SnapshotSource) -> None:
        super().__init__(id="findings")
        self._source = source

    def compose(self) -> ComposeResult:
        yield Static(Content("Reading the clusters..."), id="all-well")
        yield with_help(Findings(id="finding-tree"), _HELP)
        preview = Lines(id="preview", classes="words")
        preview.can_focus = False
        yield preview

    def draw(self) -> None:
        """Show the newest diagnosis, or the error that keeps the dashboard from starting."""
        source, note = self._source, self.query_one("#all-well", Static)
        self.set_class(bool(source.diagnosis.findings), "-found")
        self.query_one(Findings).show(source.diagnosis)
        if source.snapshot is not None and source.overview is not None:
            note.update(Content(_explain_no_findings(source.snapshot, source.overview)))
        elif source.problem is not None:
            note.update(Content("\n".join(map(clean, format_problem(from_error(source.problem)).splitlines()))))
        self._show_selected()

    def on_tree_node_highlighted(self) -> None:
        """Describe the finding under the cursor."""
        self._show_selected()

    def on_lines_resized(self) -> None:
        """Wrap the lines for the new width."""
        self._show_selected()

    def _show_selected(self) -> None:
        tree, box, diagnosis = self.query_one(Findings), self.query_one("#preview", Lines), self._source.diagnosis
        finding = tree.selected
        if finding is None or tree.cursor_node is None:
            return
        canvas = Canvas(min(box.room, 120))
        groups = group_by_cause(diagnosis.roots) if tree.cursor_node.parent is tree.root else []
        group = next((group for group in groups if group[0].id == finding.id), [finding])
        problem = merge_equal(map(from_finding, group))[0]
        if finding.code in str(tree.cursor_node.label):
            problem = replace(problem, code="")
        kinds = Counter(below.kind for each in group for below in diagnosis.consequences(each))
        counts = [plural(count, kind, f"{kind}es" if kind[-1:] == "s" else None) for kind, count in kinds.items()]
        is_tall = self.app.size.height >= 30  # a low terminal has room for cause and remedy only
        key, offer = self._find_offer(finding)
        if offer:  # the question before an action names its effect
            problem = replace(problem, effect="" if problem.effect == "changes" else problem.effect)
        lines = draw_problem(problem, canvas, evidence=False)
        lines += [canvas.fit(("  breaks: ", "dim"), ", ".join(counts))] if counts else []
        if offer:
            lines += [*[()] * is_tall, canvas.fit("  ", (f" {key} ", "reverse cyan"), (f" {offer}", "bold"))]
        if is_tall and problem.evidence:
            lines += [(), *(line for fact in problem.evidence for line in wrap(canvas, (f"  | {fact}", "dim"), hang=4))]
        box.show(lines, finding.id)

    def _find_offer(self, finding: Finding) -> tuple[str, str]:
        """The key that helps with a finding, and what it does. Empty if there is none."""
        if self._source.readonly:
            return "", ""
        if finding.code == "NET-PARTITION":  # the checks from this machine see nothing of it
            return "t", "Test the connections from a pod in each cluster"
        actions = self._source.actions(finding)
        return ("a", actions[0].title.removesuffix("?")) if actions else ("", "")


def _explain_no_findings(snapshot: Snapshot, overview: Overview) -> str:
    if not overview.networks:
        return (
            "bevel-tui has not deployed a network to these clusters. To deploy one: bevel-tui deploy --preset FILE.\n\n"
            "To adopt a network deployed with Bevel's playbooks, Flux, Argo CD or Helm, press n."
        )
    if overview.stopped == overview.networks:
        return f"Stopped: {', '.join(overview.stopped)}. The ledger data is kept. Press m to resume or purge."
    waiting = sum(org.state == "waiting" for cluster in overview.clusters for org in cluster.organizations)
    if waiting:
        return f"No problems. {plural(waiting, 'organization')} not ready yet."
    checked = f" {plural(len(snapshot.checks), 'check')} ran." if snapshot.checks else ""
    unseen = (
        f" Clusters skipped because their contexts are missing from the kubeconfig: {', '.join(snapshot.unseen)}."
        if snapshot.unseen
        else ""
    )
    is_known = all(line.facts.get("answer") != "unknown" for line in list_ledger_lines(snapshot))
    return f"No problems{'' if is_known else ' in what could be examined'}.{checked}{unseen}"
