"""Summarize the hostnames, draw their table as one origin sees it, and describe a hostname and the failed checks."""

from __future__ import annotations

from collections import Counter
from collections.abc import Iterable, Iterator, Mapping, Sequence
from dataclasses import replace
from itertools import chain, groupby
from typing import NamedTuple

from bevel_tui.diagnosis.explanation.explained_check import get_cause
from bevel_tui.records.checks import LINK_CHECK, CheckResult, split_target
from bevel_tui.records.link_faults import group_by_fault, is_blocked_link, make_fault_finding
from bevel_tui.records.problem import Problem
from bevel_tui.text.display.state_labels import Line, Span, few, glyph, plural, style
from bevel_tui.text.display.tally import CheckTally, count_outcomes
from bevel_tui.text.display.text_width import Canvas, wrap
from bevel_tui.text.enumerations import join_names
from bevel_tui.views.checks import place
from bevel_tui.views.findings.problems import draw_problem, from_check
from bevel_tui.views.hosts import host_rows
from bevel_tui.views.hosts.host_rows import HERE, PENDING, STAGES, HostRow, is_bad, name_origin

RowsByOrigin = Mapping[str, Sequence[HostRow]]
#: column widths in cells; the host and result columns share the remaining space
_SIGN = 4
_TIME = 7
_MIN_ANSWER_WIDTH = 18
_MAX_ANSWER_WIDTH = 28
_SHOWN_AS = {PENDING: "running"}
#: what a pod does in each stage
_POD_STEPS = ("resolves this name", "connects to the gateway", "gets the same certificate as this machine")
#: the checks that `_explain_path` lists
_LINKS = {
    "dns-resolves": "DNS",
    "tcp-connect": "TCP",
    "tls-handshake": "TLS",
    "route-object": "Route",
    "route-backend": "Route",
    "protocol": "Reply",
    "ledger-peers": "Peers",
    "ledger-grows": "Blocks",
}


class TableLine(NamedTuple):
    """A line in the table and the row that it shows. `row` is None for headings."""

    line: Line
    row: HostRow | None = None


def count_hostnames(*origins: Iterable[HostRow]) -> CheckTally:
    """Count the hostnames in the origins' rows. A hostname has passed if one origin reached it and none failed to."""
    outcomes: dict[tuple[str, ...], list[str]] = {}
    for row in chain(*origins):
        if row.host and row.outcome:
            outcomes.setdefault(row.key, []).append(row.outcome)
    return count_outcomes(map(host_rows.find_worst_state, outcomes.values()))


def summarize_reachability(
    rows_by_origin: RowsByOrigin, *, is_running: bool = False, away: Sequence[str] = ()
) -> tuple[str, str]:
    """Return a state and a sentence that summarize whether the hostnames are reachable.

    The hostnames of the clusters in `away` may be missing from the rows, so the sentence then never says "all".
    """
    rows = list(chain(*rows_by_origin.values()))
    names = len({row.key for row in rows if row.host})
    tally = count_hostnames(rows)
    untested = f"; {tally.untested} not tested" if tally.untested and not is_running else ""
    missing = [name for name in away if not any(row.host and row.cluster == name for row in rows)]
    if missing:
        untested += f"; {join_names(missing, most=3)} {'is' if len(missing) == 1 else 'are'} away and untested"
    failures = [row for row in rows if row.state == "failed"]
    if any(map(_is_unreachable, failures)):
        return "failed", _describe_failure(rows_by_origin, f"{tally.failed} of {plural(names, 'hostname')}") + untested
    if failures:
        start = f"{plural(tally.passed, 'hostname')} can be reached, but " if tally.passed else ""
        return "failed", f"{start}{plural(len(failures), 'check')} failed{untested}"
    if is_running and not names:
        return "running", "Checks have not started yet"
    if is_running:
        return "running", f"Checking: {tally.passed} of {plural(names, 'hostname')} reached so far"
    if tally.failed:
        return "warning", f"{tally.failed} of {plural(names, 'hostname')} cannot be reached{untested}"
    if tally.passed:
        state = "unknown" if missing or _list_untested_origins(rows_by_origin) else tally.state
        count = plural(tally.passed, "hostname") if missing else _count_reached(tally.passed, names)
        return state, _describe_success(rows_by_origin, tally.passed, count) + untested
    if names and not tally.untested:
        return "skipped", "No hostname can be checked from outside its cluster"
    return "skipped", "No hostnames were checked"


def _is_unreachable(row: HostRow) -> bool:
    return bool(row.host) and row.state == row.outcome == "failed"


def _list_untested_origins(rows_by_origin: RowsByOrigin) -> list[str]:
    return [origin for origin, rows in rows_by_origin.items() if rows and not count_hostnames(rows).passed]


def _count_reached(reached: int, names: int) -> str:
    if names == 1:
        return "The hostname"
    return f"All {names} hostnames" if reached == names else f"{reached} of {names} hostnames"


def _describe_success(rows_by_origin: RowsByOrigin, reached: int, count: str) -> str:
    """Describe the hostnames that were reached, naming only the origins that reached all of them."""
    sentence = f"{count} can be reached"
    passed = {origin: count_hostnames(rows).passed for origin, rows in rows_by_origin.items()}
    complete = [origin for origin in passed if passed[origin] == reached]
    partial = [origin for origin in passed if 0 < passed[origin] < reached]
    untested = _list_untested_origins(rows_by_origin)
    if complete:
        sentence += f" from {name_origins(complete)}"
    if partial:
        sentence += f"; partly tested from {name_origins(partial)}"
    if untested:
        sentence += f"; not tested from {name_origins(untested)}"
    return sentence


def _describe_failure(rows_by_origin: RowsByOrigin, count: str) -> str:
    """Describe which origins cannot reach which hosts. If all failures have the same cause, append it."""
    failed = [(origin, row) for origin, rows in rows_by_origin.items() for row in rows if _is_unreachable(row)]
    origins = [*dict.fromkeys(origin for origin, _ in failed)]
    answers = {row.answer for _, row in failed}
    targets = {row.cluster for _, row in failed}
    cause = f": {answers.pop()}" if len(answers) == 1 and len(failed[0][1].answer) < 30 else ""
    if HERE not in origins and targets == set(origins) and all(origin != row.cluster for origin, row in failed):
        isolated = targets.intersection(*((origin, row.cluster) for origin, row in failed))
        if len(isolated) == 1:
            others = name_origins([origin for origin in origins if origin not in isolated])
            return f"Pods in {isolated.pop()} are cut off from {others}{cause}"
        return f"Pods in {name_origins(origins)} cannot reach each other{cause}"
    if HERE not in origins and len(targets) == 1 and targets.isdisjoint(origins):
        return f"Pods in {name_origins(origins)} cannot reach {targets.pop()}{cause} ({count})"
    widest, most = Counter(origin for origin, _ in failed).most_common(1)[0]
    if most * len(origins) > len(failed) and most == len({row.key for _, row in failed}):
        others = name_origins([origin for origin in origins if origin != widest])
        return f"{count} cannot be reached from {name_origin(widest)}{cause}; some also fail from {others}"
    return f"{count} cannot be reached from {name_origins(origins)}{cause}"


def name_origins(origins: Sequence[str]) -> str:
    """Join the origins' names, counting the clusters if there are more than three."""
    clusters = [origin for origin in origins if origin != HERE]
    named = clusters if len(clusters) <= 3 else [f"{len(clusters)} clusters"]
    return join_names([name_origin(HERE), *named] if HERE in origins else named)


def draw_table(rows: Sequence[HostRow], canvas: Canvas) -> list[TableLine]:
    """Draw the column titles, followed by each cluster's heading and rows.

    A stage that applies to no row has no column. Hostnames lose their domain unless all of them fit.
    """
    longest = max((len(row.host) for row in rows), default=0)
    clusters = _group_by_cluster(rows, has_full_names=_Columns(rows, longest, canvas).name_width >= longest)
    columns = _Columns(rows, _measure_labels(clusters), canvas)
    table = [TableLine(columns.draw_titles())]
    for cluster in clusters:
        table.append(TableLine(cluster.draw_heading(canvas)))
        for label, row in zip(cluster.labels, cluster.rows, strict=True):
            table.append(TableLine(columns.draw_row(label, row), row))
    return table


def draw_brief_table(rows: Sequence[HostRow], canvas: Canvas) -> list[TableLine]:
    """Draw each cluster's heading and its hostnames with their results. The stages give way to the full names."""
    room = max(4, canvas.width - _SIGN - 2 - _MIN_ANSWER_WIDTH)
    clusters = _group_by_cluster(rows, has_full_names=all(len(row.host) <= room for row in rows))
    name_width = min(room, _measure_labels(clusters))
    table = []
    for cluster in clusters:
        table.append(TableLine(cluster.draw_heading(canvas)))
        for label, row in zip(cluster.labels, cluster.rows, strict=True):
            emphasis = style(row.state) if is_bad(row.state) else ""
            sign = (f"  {_get_stage_sign(row.state, canvas)} ", style(_SHOWN_AS.get(row.state, row.state)))
            name = (f"{canvas.column(label, name_width)}  ", emphasis)
            table.append(TableLine(canvas.fit(sign, name, (row.answer, emphasis or "dim")), row))
    return table


def _group_by_cluster(rows: Sequence[HostRow], *, has_full_names: bool) -> list[_ClusterRows]:
    groups = groupby(rows, lambda row: row.cluster)
    return [_ClusterRows(cluster, list(group), has_full_names=has_full_names) for cluster, group in groups]


def _measure_labels(clusters: Iterable[_ClusterRows]) -> int:
    return max((len(label) for cluster in clusters for label in cluster.labels), default=0)


class _ClusterRows:
    """A cluster's rows and their labels. Without `has_full_names`, only the heading shows the domain."""

    def __init__(self, name: str, rows: Sequence[HostRow], *, has_full_names: bool) -> None:
        self.name = name
        self.rows = rows
        self._domain = host_rows.find_domain(name, rows)
        self.labels = [row.host if has_full_names else row.host.removesuffix(f".{self._domain}") for row in rows]

    def draw_heading(self, canvas: Canvas) -> Line:
        addresses = " ".join(dict.fromkeys(address for row in self.rows for address in row.addresses))
        target = canvas.arrow + addresses if addresses else ""
        return canvas.fit(" to ", (self.name, "bold"), (f"  *.{self._domain}{target}" if self._domain else "", "dim"))


class _Columns:
    """The table's columns, sized to fit the rows within the canvas."""

    def __init__(self, rows: Sequence[HostRow], longest_label: int, canvas: Canvas) -> None:
        self._canvas = canvas
        self._gap = "  " if canvas.width > 80 else " "
        self._stages = [title for n, title in enumerate(STAGES) if any(row.host and row.stages[n] for row in rows)]
        self._stage_titles = self._gap.join(self._stages) + "  " if self._stages else ""
        self._time_title = "Time" if any(row.seconds for row in rows) else ""
        room = canvas.width - _SIGN - len(self._stage_titles) - _TIME - 2
        self.name_width = max(4, min(longest_label, room - _MIN_ANSWER_WIDTH))
        self._answer_width = max(1, min(room - self.name_width, _MAX_ANSWER_WIDTH))

    def draw_titles(self) -> Line:
        titles = f"{'Host':<{self.name_width}}  {self._stage_titles}{'Result':<{self._answer_width}}"
        return self._canvas.fit((f"{'':<{_SIGN}}{titles}{self._time_title:>{_TIME}}".rstrip(), "dim"))

    def draw_row(self, label: str, row: HostRow) -> Line:
        canvas = self._canvas
        emphasis = style(row.state) if row.state != "ok" else ""
        sign = (f"  {glyph(row.state, unicode=canvas.unicode) if is_bad(row.state) else ' '} ", style(row.state))
        if not row.host:
            check = row.checks[0]
            return canvas.fit(sign, (row.answer if check.category == "exposure" else check.summary, emphasis))
        name = (canvas.column(label, self.name_width) + "  ", emphasis if is_bad(row.state) else "")
        if row.seconds is None:
            return canvas.fit(sign, name, *self._draw_stages(row), (row.answer, emphasis))
        answer = (canvas.column(row.answer, self._answer_width), emphasis)
        return canvas.fit(sign, name, *self._draw_stages(row), answer, (f"{_format_time(row.seconds):>{_TIME}}", "dim"))

    def _draw_stages(self, row: HostRow) -> Iterator[Span]:
        for title, state in zip(STAGES, row.stages, strict=True):
            if title in self._stages:
                sign = _get_stage_sign(state, self._canvas).center(len(title))
                yield sign + self._gap, style(_SHOWN_AS.get(state, state)) or "dim"
        if self._stages:
            yield " " * (2 - len(self._gap)), ""


def _draw_connection(row: HostRow, canvas: Canvas) -> Iterator[Span]:
    """Draw the tested stages of one connection in a line, followed by its result and duration."""
    for title, state in zip(STAGES, row.stages, strict=True):
        if state not in (host_rows.UNUSED, "skipped"):
            yield f"{title} ", ""
            yield f"{_get_stage_sign(state, canvas)}  ", style(_SHOWN_AS.get(state, state))
    yield row.answer, style(row.state) if is_bad(row.state) else ""
    if row.seconds:
        yield f"  {_format_time(row.seconds)}", "dim"


def _get_stage_sign(state: str, canvas: Canvas) -> str:
    if state == PENDING:
        return glyph("running", unicode=canvas.unicode)
    return glyph("planned" if state == "skipped" else state, unicode=canvas.unicode) if state else "n/a"


def _format_time(seconds: float) -> str:
    return f"{seconds:.1f} s" if seconds >= 1 else f"{max(1, round(seconds * 1000))} ms"


def explain_host(row: HostRow, origin: str, canvas: Canvas, *, is_detailed: bool) -> list[Line]:
    """Describe a row as one origin sees it. `is_detailed` adds the evidence and each link on the path."""
    lines = (_explain_path if is_detailed else _explain_row)(row, origin, canvas)
    if not row.host:
        return lines
    return [canvas.fit((f"From {name_origin(origin)}: ", "bold"), *_draw_connection(row, canvas)), *lines]


def _explain_row(row: HostRow, origin: str, canvas: Canvas) -> list[Line]:
    """Describe the selected row in prose."""
    check = row.problem or (None if row.host else row.checks[0])
    if check is not None:
        problem = replace(from_check(check), places=(), evidence=())
        return draw_problem(problem if is_bad(check.status) else replace(problem, severity="info"), canvas)
    sign = canvas.sign(row.state)
    if not row.checks:
        title = row.host
        text = "Its checks have not started yet."
    elif origin != HERE:
        steps = [words for words, state in zip(_POD_STEPS, row.stages, strict=False) if state == "ok"]
        title = row.host
        text = f"A pod in {origin} {join_names(steps)}." if steps else f"There is no current result from {origin}."
    else:
        title, text = _describe_answers(row)
    return [*wrap(canvas, sign, (title, "bold")), *wrap(canvas, "  ", text)]


def _describe_answers(row: HostRow) -> tuple[str, str]:
    """Return the address that this machine queried, and a description of the results."""
    answers = [check for check in row.checks if check.id == "protocol"]
    summaries = [check.summary for check in row.checks if check.id == "tls-handshake" or check.category == "ledger"]
    clauses = [f"the name resolves to {' '.join(row.addresses)}"] if row.addresses else []
    clauses += sorted(summaries, key=lambda summary: summary not in (check.summary for check in answers))
    text = " ".join(f"{clause[:1].upper()}{clause[1:]}." for clause in clauses)
    return answers[0].target if answers else row.host, text


def _explain_path(row: HostRow, origin: str, canvas: Canvas) -> list[Line]:
    """Describe the selected row in detail, with its problem and evidence, followed by each link on the path to the
    host.
    """
    has_links = origin == HERE and bool(row.host and row.checks)
    if row.problem is None and not has_links:
        return _explain_row(row, origin, canvas)
    lines = [*wrap(canvas, (row.host, "bold")), ()] if row.host else []
    if row.problem is not None:
        evidence = row.problem.evidence[:2] if origin == HERE else ()  # a pod's evidence would repeat the rows
        lines += [*draw_problem(replace(from_check(row.problem), places=(), evidence=evidence), canvas), ()]
    if has_links:
        lines += _draw_links(row, canvas)
    return lines


def _draw_links(row: HostRow, canvas: Canvas) -> Iterator[Line]:
    for check_id, label in _LINKS.items():
        for check in (check for check in row.checks if check.id == check_id):
            if label == "Route" and check.status == "ok" and row.stages[-1] in ("failed", "skipped"):
                continue  # the request did not reach the route, or another line explains why the route failed
            if check.status == "skipped":
                continue
            summary = check.summary
            if (check_id, check.status) == ("dns-resolves", "ok") and row.addresses:
                summary = f"resolves to {' '.join(row.addresses)}"
            sign = (f"{_get_stage_sign(check.status, canvas)} ", style(check.status))
            yield from wrap(canvas, sign, (f"{label:<8}", "dim"), summary, hang=10)


def list_check_problems(checks: Iterable[CheckResult]) -> list[Problem]:
    """Convert checks to problems, with the likeliest root cause first.

    Checks with the same cause or code, and the same remedy, are merged.
    """
    checks = list(checks)
    if any(check.status == "failed" and check.trace for check in checks):
        # these would only repeat the trace
        checks = [one for one in checks if one.trace or (one.id != "ledger-works" and one.code != "path-everywhere")]
    links = sorted((one for one in checks if is_blocked_link(one) and not get_cause(one)), key=lambda one: one.target)
    faults = {link.target: fault for fault in group_by_fault(links) for link in fault}
    groups: dict[tuple[str, str, str | None], list[CheckResult]] = {}
    for check in sorted(checks, key=_rank_problem):
        if check in links:
            groups[check.status, faults[check.target][0].target, None] = faults[check.target]
        elif is_bad(check.status) and (check.id != "ledger-works" or check.remedy):
            diagnosed = get_cause(check)
            cause = diagnosed.finding.id if diagnosed else check.code or check.id
            groups.setdefault((check.status, cause, check.remedy), []).append(check)
    return [_merge_checks(*group) for group in groups.values()]


def _rank_problem(check: CheckResult) -> tuple[bool, bool, bool, tuple[int, int], str]:
    """Sort failures first: blocked links, then other broken connections, then what the nodes report as a result."""
    return (
        check.status != "failed",
        check.id != LINK_CHECK,
        check.id.startswith("ledger-"),
        place(check)[:2],
        check.cluster,
    )


def _merge_checks(first: CheckResult, *others: CheckResult) -> Problem:
    problem = from_check(first)
    if is_blocked_link(first) and not get_cause(first):
        fault = make_fault_finding([first, *others])
        return replace(problem, cause=fault.cause, remedy=fault.remedy, code=fault.code)
    if first.id == "ledger-works" and not get_cause(first):  # its summary is worded to follow this label
        return replace(problem, cause=f"Ledger: {problem.cause}")
    if others and all(check.summary == first.summary and check.category == "objects" for check in others):
        return replace(problem, places=())  # several ports of one object
    targets = _list_other_targets(first, others)
    if targets and not problem.places:  # the cause already mentions the first target
        return replace(problem, details=(f"also affects {few(targets, 1)}",))
    return replace(problem, places=(*problem.places, *targets))


def _list_other_targets(first: CheckResult, others: Iterable[CheckResult]) -> list[str]:
    """Return the distinct targets of `others`, excluding the target of `first`.

    Targets are compared by host and port, because a host, ``host:port`` and a URL can all refer to the same target.
    """
    named = [split_target(first.target)]
    targets = []
    for check in others:
        host, port = split_target(check.target)
        if not any(host == known and (port == known_port or None in (port, known_port)) for known, known_port in named):
            named.append((host, port))
            targets.append(check.target)
    return targets
