"""The review's table of who runs where. It never shortens a name or a context."""

from __future__ import annotations

from dataclasses import dataclass
from typing import NamedTuple

from bevel_tui.network.model import Network
from bevel_tui.network.wizard.answers import Draft
from bevel_tui.network.wizard.name_rows import list_name_rows
from bevel_tui.text.display.state_labels import Line
from bevel_tui.text.display.text_width import Canvas, wrap
from bevel_tui.views.review.confirmation_text import targets
from bevel_tui.views.review.review_facts import read_domains

_INDENT = "  "


class NamesLine(NamedTuple):
    """An organization and its cluster. `context` is empty if another operator deploys there."""

    organization: str
    cluster: str
    domain: str
    context: str


@dataclass(frozen=True, slots=True)
class NamesTable:
    """The table's lines, and a sentence to show below them."""

    lines: tuple[NamesLine, ...]
    note: str = ""

    def summarize(self) -> str:
        """Return the organizations and their clusters as one text, for a menu or a search."""
        return ", ".join(f"{line.organization} in {line.cluster}" for line in self.lines) or "None"


def describe_names(draft: Draft, network: Network | None, note: str = "") -> NamesTable:
    """Return the table. `network` is the forecast, whose contexts and domains replace those of the answers."""
    names = draft.list_names("clusters")
    lines = []
    for row in list_name_rows(draft):
        cluster = names[row.cluster_index]
        organization = "none" if row.organization is None else draft.show(row.organization)
        if row.organization is not None and row.organization.path[1] == 0:
            organization += " (founder)"
        if network is None:
            domain = "" if row.domain is None else draft.show(row.domain) or "?"
            lines.append(NamesLine(organization, cluster, domain, row.context))
        else:
            domain = read_domains(network).get(cluster, "")
            lines.append(NamesLine(organization, cluster, domain, dict(targets(network)).get(cluster, "")))
    return NamesTable(tuple(lines), note)


def draw_names(table: NamesTable, canvas: Canvas) -> list[Line]:
    """Render the table. If it is too wide, each context moves to a line of its own."""
    rows = [NamesLine("Organization", "Cluster", "Domain", "Context")]
    rows += [line._replace(context=line.context or "another company") for line in table.lines]
    columns = [0, 1, 2] if any(line.domain for line in table.lines) else [0, 1]
    widths = [max(len(row[column]) for row in rows) + 2 for column in columns]
    context_width = canvas.width - len(_INDENT) - sum(widths)
    lines: list[Line] = []
    for number, row in enumerate(rows):
        style = "" if number else "bold"
        cells = "".join(row[column].ljust(width) for column, width in zip(columns, widths, strict=True))
        if len(row.context) <= context_width:
            lines += wrap(canvas, (f"{_INDENT}{cells}{row.context}", style), hang=4)
            continue
        lines += wrap(canvas, (f"{_INDENT}{cells.rstrip()}", style), hang=4)
        if number:
            label = "context " if table.lines[number - 1].context else ""
            lines += wrap(canvas, (f"{_INDENT * 2}{label}", "dim"), row.context, hang=4)
    return lines + (wrap(canvas, (f"{_INDENT}{table.note}", "dim")) if table.note else [])
