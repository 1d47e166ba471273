"""Put the grid of links into words: the summary above it, the selected link below it, and the hostnames behind it."""

from __future__ import annotations

from collections.abc import Iterable, Iterator, Sequence
from dataclasses import replace
from itertools import groupby

from bevel_tui.records.problem import Problem
from bevel_tui.text.display.state_labels import Line, few, plural
from bevel_tui.text.display.text_filter import is_match
from bevel_tui.text.display.text_width import Canvas, wrap
from bevel_tui.text.enumerations import join_names
from bevel_tui.views.findings.problems import draw_problem, from_check, from_finding
from bevel_tui.views.hosts import host_table
from bevel_tui.views.hosts.host_rows import HERE, PENDING, HostRow, is_bad, name_origin
from bevel_tui.views.hosts.host_table import TableLine
from bevel_tui.views.hosts.link_grid import BLOCKED, INTERNAL, PASSED, UNPROVEN, ClusterLink, LinkGrid

#: the lines of a title, a cluster, one hostname and the count of the others
_MIN_PREVIEW_HEIGHT = 4
_STATE_WORDS = {
    PASSED: "passed",
    BLOCKED: "blocked",
    UNPROVEN: "unproven",
    PENDING: "pending",
    INTERNAL: "nothing to test, because its hostnames are internal to the cluster",
}


def summarize_grid(grid: LinkGrid) -> tuple[str, str]:
    """Return a state and a sentence about the hostnames, or about the links if the early test is all that is known."""
    early = [link for link in grid.links.values() if link.is_early]
    blocked = [link for link in early if link.state == BLOCKED]
    if blocked:
        return "failed", _describe_blocked_links(blocked, len(grid.links))
    state, sentence = host_table.summarize_reachability(grid.rows_by_origin, is_running=grid.is_running, away=grid.away)
    passed = sum(link.state == PASSED for link in early)
    if passed and state == "skipped":
        return "unknown", f"{passed} of {len(grid.links)} links passed, but no hostnames were checked"
    if passed and state == "running" and not any(grid.rows_by_origin.values()):
        return state, f"{passed} of {len(grid.links)} links passed; the hostnames have not been checked yet"
    return state, sentence


def _describe_blocked_links(blocked: Sequence[ClusterLink], total: int) -> str:
    origins = [*dict.fromkeys(link.origin for link in blocked)]
    targets = [*dict.fromkeys(link.target for link in blocked)]
    reasons = {link.reason for link in blocked}
    cause = f": {blocked[0].reason}" if len(reasons) == 1 and blocked[0].reason else ""
    if len(origins) * len(targets) != len(blocked):
        return f"{len(blocked)} of {total} links are blocked{cause}"
    names = join_names(targets, most=3)
    if HERE in origins:
        return f"{names} cannot be reached from {host_table.name_origins(origins)}{cause}"
    return f"Pods in {host_table.name_origins(origins)} cannot reach {names}{cause}"


def explain_link(link: ClusterLink, canvas: Canvas) -> list[Line]:
    """Describe a link's state, followed by the cause and the fix of its problem, or else by the evidence."""
    title = (f"From {name_origin(link.origin)} to {link.target}: ", "bold")
    lines = wrap(canvas, title, _STATE_WORDS[link.state], f", {link.reason}" if link.reason else "")
    if link.cause is not None:
        return lines + _draw_without_code(from_finding(link.cause), canvas)
    if link.problem is not None:
        return lines + _draw_without_code(from_check(link.problem), canvas)
    for clause in _list_evidence(link):
        lines += wrap(canvas, f"  {clause[:1].upper()}{clause[1:].rstrip('.')}.")
    return lines


def _draw_without_code(problem: Problem, canvas: Canvas) -> list[Line]:
    """Draw a problem's cause and fix. Its code is left to the details of its check."""
    return draw_problem(replace(problem, code=""), canvas, evidence=False)


def _list_evidence(link: ClusterLink) -> Iterator[str]:
    if link.result is not None:
        yield from filter(None, (link.result.summary, link.result.advice.spell()))
    hosts = [row for row in link.rows if row.host and row.outcome]
    reached = host_table.count_hostnames(hosts).passed
    if reached < len(hosts):
        yield f"{reached} of {plural(len(hosts), 'hostname')} reached"


def draw_hostnames(links: Iterable[ClusterLink], canvas: Canvas) -> Iterator[tuple[str, TableLine]]:
    """Draw a table of the links' rows for each origin. Yield each line with its origin."""
    for origin, own_links in groupby(links, lambda link: link.origin):
        rows = [row for link in own_links for row in link.rows]
        if rows:
            title = TableLine(canvas.fit((f" From {name_origin(origin)}", "bold")))
            yield from ((origin, entry) for entry in (title, *host_table.draw_table(rows, canvas)))


def preview_hostnames(grid: LinkGrid, selected: ClusterLink, canvas: Canvas) -> list[Line]:
    """Draw as many hostnames as fit, as the selected link's origin sees them. That link's hostnames come first."""
    links = sorted(grid.list_row(selected.origin), key=lambda link: link.target != selected.target)
    rows = [row for link in links for row in link.rows if row.host]
    if not rows or canvas.height < _MIN_PREVIEW_HEIGHT:
        return _count_failed_hostnames(selected, canvas)
    title = canvas.fit((f" Hostnames, tested from {name_origin(selected.origin)}", "bold"))
    table = host_table.draw_brief_table(rows, canvas)
    if len(table) < canvas.height:
        return [title, *(entry.line for entry in table)]
    shown = table[: canvas.height - 2]
    if shown[-1].row is None:  # a cluster's heading without any of its rows
        shown.pop()
    hidden = [entry.row for entry in table[len(shown) :] if entry.row]
    return [title, *(entry.line for entry in shown), canvas.fit((f"    {_describe_hidden(hidden, selected)}", "dim"))]


def _count_failed_hostnames(link: ClusterLink, canvas: Canvas) -> list[Line]:
    """Say which hostnames a link's fault affects, where its fix leaves no room for their table."""
    failed = [row.host for row in link.rows if row.host and row.state == "failed"]
    if not failed:
        return []
    lines = [canvas.fit((" Affected hostnames: ", "bold"), few(failed, 1))]
    if len(failed) > 1:
        lines.append(canvas.fit((" Press Enter to list them.", "dim")))
    return lines[: max(0, canvas.height)]


def _describe_hidden(hidden: Sequence[HostRow], selected: ClusterLink) -> str:
    """Count the hostnames that do not fit, and name the key that shows the first of them."""
    if hidden[0].cluster == selected.target:
        return f"and {len(hidden)} more. Press Enter to scroll through those in {selected.target}."
    return f"and {len(hidden)} more. Select another cluster to see them."


def filter_links(links: Iterable[ClusterLink], pattern: str, *, only_problems: bool) -> list[ClusterLink]:
    """Return the links with only the rows that match a filter and, with `only_problems`, that have a problem."""
    return [
        replace(link, rows=tuple(row for row in link.rows if _is_wanted(row, pattern, only_problems))) for link in links
    ]


def _is_wanted(row: HostRow, pattern: str, only_problems: bool) -> bool:
    if only_problems and not is_bad(row.state):
        return False
    return not pattern or is_match(f"{row.host} {row.answer}", pattern)
