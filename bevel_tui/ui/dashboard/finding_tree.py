"""A tree of findings with one row per cause. Affected locations and consequences are collapsed below each row.

A row has three columns: the cause, its location and its code. The code is dropped first when space is short.
"""

from __future__ import annotations

from collections.abc import Sequence
from typing import ClassVar

from rich.cells import cell_len
from rich.text import Text
from textual.binding import BindingType

from bevel_tui.diagnosis.explanation.finding_subject import name_cause
from bevel_tui.diagnosis.explanation.groups import describe_locations, group_by_cause
from bevel_tui.records.findings import Diagnosis, Finding
from bevel_tui.text.display.state_labels import draw_sign
from bevel_tui.ui.dashboard.base_screen import OPEN
from bevel_tui.ui.widgets.outline import Outline, OutlineBranch

#: Maximum widths of the cause and location columns, in cells
_CAUSE_WIDTH = 60
_PLACE_WIDTH = 56


class Findings(Outline[Finding]):
    """The tree of findings. Updates preserve the cursor position and the expanded rows."""

    BINDINGS: ClassVar[list[BindingType]] = [OPEN]

    _shown: object = None

    @property
    def selected(self) -> Finding | None:
        """The finding under the cursor, or the first one if the row groups several findings."""
        return self.cursor_node.data if self.cursor_node is not None else None

    def show(self, diagnosis: Diagnosis, among: frozenset[str] | None = None) -> None:
        """Show the findings of a diagnosis. If `among` is given, show only the root causes with these IDs."""
        shown_findings = [f for f in diagnosis.findings if among is None or diagnosis.chain(f)[-1].id in among]
        room = self.app.size.width - 6
        if (shown_findings, room) == self._shown:
            return
        self._shown = (shown_findings, room)
        groups = group_by_cause([root for root in diagnosis.roots if among is None or root.id in among])
        self.fill(_make_branches(diagnosis, groups, room))
        self.call_after_refresh(self.on_tree_node_highlighted)

    def on_tree_node_highlighted(self) -> None:
        """Use the error colour for the cursor when it is on an error, because the cursor hides the row's own colours."""
        self.set_class(self.selected is not None and self.selected.severity == "error", "-on-failure")


def _make_branches(
    diagnosis: Diagnosis, groups: Sequence[Sequence[Finding]], room: int
) -> list[OutlineBranch[Finding]]:
    cause_width = max((cell_len(name_cause(group[0])) for group in groups), default=0)
    place_width = max((cell_len(describe_locations(group)) for group in groups), default=0)

    def make_branch(group: Sequence[Finding], depth: int = 0) -> OutlineBranch[Finding]:
        first = group[0]
        members = group if len(group) > 1 else diagnosis.consequences(first)
        below = tuple(make_branch([member], depth + 1) for member in members)
        label = finding_label(group, (cause_width, place_width), room - 2 * depth)
        return OutlineBranch((first.id, len(group) > 1), label if below else Text("  ") + label, first, below)

    return [make_branch(group) for group in groups]


def finding_label(group: Sequence[Finding], widths: tuple[int, int] = (0, 0), room: int = 200) -> Text:
    """Return the row label for a group of findings with the same cause.

    `widths` are the widths of the cause and location columns, which keep the rows aligned.
    """
    first = group[0]
    cause = name_cause(first).ljust(min(widths[0], _CAUSE_WIDTH))
    label = Text.assemble(
        draw_sign(first.severity),
        (cause, "bold" if first.severity == "error" else ""),
        f"  {describe_locations(group).ljust(min(widths[1], _PLACE_WIDTH))}",
        no_wrap=True,
    )
    if label.cell_len + len(first.code) + 2 <= room:
        label.append(f"  {first.code}", "dim")
    label.rstrip()
    label.truncate(room, overflow="ellipsis", pad=True)
    return label
