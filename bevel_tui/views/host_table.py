"""The reachability table as lines. The end of the wizard, the dashboard, `check` and the report all draw it here.

The order is the same everywhere: the answer, the table, then problems in words.
"""

from __future__ import annotations

from collections import Counter
from collections.abc import Iterable, Mapping, Sequence
from dataclasses import replace
from itertools import groupby
from typing import NamedTuple

from bevel_tui.records.checks import CheckResult, split_target
from bevel_tui.records.problem import Problem
from bevel_tui.records.text.enumerations import join_names
from bevel_tui.views.checks import cells, place
from bevel_tui.views.host_rows import (
    GATEWAY_ONLY,
    HERE,
    PENDING,
    STAGES,
    HostRow,
    find_domain,
    find_worst_state,
    is_bad,
)
from bevel_tui.views.problems import draw_problem, from_check
from bevel_tui.views.state_labels import Line, Span, few, glyph, plural, style
from bevel_tui.views.text_width import Canvas, draw_headline, wrap

RowsByOrigin = Mapping[str, Sequence[HostRow]]
#: cells of the columns; the name and the answer share the rest
_SIGN, _TIME, _LEAST_ANSWER, _MOST_ANSWER = 4, 7, 18, 28
_SHOWN_AS = {PENDING: "running"}
#: the checks that `explain_path` lists
_LINKS = {
    "dns-resolves": "DNS",
    "tcp-connect": "TCP",
    "tls-handshake": "TLS",
    "route-object": "Route",
    "route-backend": "Route",
    "protocol": "Answer",
    "ledger-peers": "Peers",
    "ledger-grows": "Blocks",
}


class TableLine(NamedTuple):
    """A line of the table, and its row. The heading of a cluster has none."""

    line: Line
    row: HostRow | None = None


def name_origin(origin: str) -> str:
    """Where checks ran, in the user's words."""
    return "this machine" if origin == HERE else origin


def judge_origin(rows: Iterable[HostRow]) -> str:
    """Whether all names can be reached from one origin. Warnings about exposure or the ledger do not count."""
    warned = ("exposure", "ledger")
    return find_worst_state(
        "ok" if row.problem is not None and row.state == "warning" and row.problem.category in warned else row.state
        for row in rows
    )


def state_answer(rows_by_origin: RowsByOrigin, *, is_running: bool = False) -> tuple[str, str]:
    """Whether the names can be reached: a state and a sentence."""
    names = {row.key for rows in rows_by_origin.values() for row in rows if row.host}
    failed_names = {row.key for rows in rows_by_origin.values() for row in rows if row.host and row.state == "failed"}
    if failed_names:
        return "failed", _describe_failure(rows_by_origin, f"{len(failed_names)} of {plural(len(names), 'host name')}")
    others = [row for rows in rows_by_origin.values() for row in rows if row.state == "failed"]
    answering = {
        origin: {row.key for row in rows if row.host and row.state in ("ok", "warning")}
        for origin, rows in rows_by_origin.items()
    }
    reached = set().union(*answering.values())
    if others:
        start = f"{plural(len(reached), 'host name')} can be reached, but " if reached else ""
        return "failed", f"{start}{plural(len(others), 'check')} failed"
    if is_running and not names:
        return "running", "The checks have not begun yet"
    if is_running:
        return "running", f"Checking: {len(reached)} of {plural(len(names), 'host name')} reached so far"
    if not reached:
        return (
            "skipped",
            "No host name can be checked from outside its cluster" if names else "No host name was checked",
        )
    count = f"{len(reached)} of {len(names)} host names" if reached != names else f"All {len(names)} host names"
    origins = _name_origins([origin for origin, keys in answering.items() if keys])
    return "ok", f"{count if len(names) > 1 else 'The host name'} can be reached from {origins}"


def _describe_failure(rows_by_origin: RowsByOrigin, count: str) -> str:
    """Who cannot reach what. If all failed names have the same answer, the sentence ends with it."""
    failed = [
        (origin, row) for origin, rows in rows_by_origin.items() for row in rows if row.host and row.state == "failed"
    ]
    origins, answers = [*dict.fromkeys(origin for origin, _ in failed)], {row.answer for _, row in failed}
    targets = {row.cluster for _, row in failed}
    cause = f": {answers.pop()}" if len(answers) == 1 and len(failed[0][1].answer) < 30 else ""
    if HERE not in origins and targets == set(origins) and all(origin != row.cluster for origin, row in failed):
        return f"Pods in {_name_origins(origins)} cannot reach each other{cause}"
    if HERE not in origins and len(targets) == 1 and targets.isdisjoint(origins):
        return f"Pods in {_name_origins(origins)} cannot reach {targets.pop()}{cause} ({count})"
    return f"{count} cannot be reached from {_name_origins(origins)}{cause}"


def _name_origins(origins: Sequence[str]) -> str:
    clusters = [origin for origin in origins if origin != HERE]
    named = clusters if len(clusters) <= 3 else [f"{len(clusters)} clusters"]
    return join_names([name_origin(HERE), *named] if HERE in origins else named)


def draw_answer(rows_by_origin: RowsByOrigin, canvas: Canvas) -> list[Line]:
    """`state_answer` with its sign."""
    return draw_headline(canvas, *state_answer(rows_by_origin))


def draw_origin(origin: str, rows: Sequence[HostRow], canvas: Canvas, *, is_brief: bool = False) -> Span:
    """The name of an origin after the sign of its state. Unless `is_brief`, it says if pods have only tested gateways."""
    state = judge_origin(rows)
    state = _SHOWN_AS.get(state, state)
    scope = (
        " (gateways only)" if state == "ok" and not is_brief and any(row.answer == GATEWAY_ONLY for row in rows) else ""
    )
    return (f"{glyph(state, unicode=canvas.unicode)} {name_origin(origin)}{scope}", style(state))


def draw_table(rows: Sequence[HostRow], canvas: Canvas) -> list[TableLine]:
    """The line of column titles, then each cluster's heading and rows. A cluster that is folded to one row has no heading.

    A stage that applies to no row has no column.
    """
    domains = {cluster: find_domain(cluster, list(group)) for cluster, group in groupby(rows, lambda row: row.cluster)}
    counts = Counter(row.cluster for row in rows)
    folded = {row.cluster for row in rows if row.size > 1 and counts[row.cluster] == 1 and row.state == "ok"}

    def name_row(row: HostRow) -> str:
        if row.cluster in folded:
            return f"{row.cluster}, {row.size} names"
        return f"{row.size} host names" if row.size > 1 else row.host.removesuffix(f".{domains[row.cluster]}")

    labelled = [(name_row(row), row) for row in rows]
    used_stages = [title for index, title in enumerate(STAGES) if any(row.host and row.stages[index] for row in rows)]
    stage_titles = "".join(title + _choose_gap(canvas) for title in used_stages).rstrip() + "  " * bool(used_stages)
    room = canvas.width - _SIGN - len(stage_titles) - _TIME - 2
    name_width = max(4, min(max((len(label) for label, _ in labelled), default=0), room - _LEAST_ANSWER))
    answer_width = max(1, min(room - name_width, _MOST_ANSWER))
    time_title = "Time" if any(row.seconds for row in rows) else ""
    titles = f"{'':<{_SIGN}}{'Host':<{name_width}}  {stage_titles}{'Answer':<{answer_width}}{time_title:>{_TIME}}"
    table = [TableLine(canvas.fit((titles.rstrip(), "dim")))]
    has_heading = False
    for cluster, group in groupby(labelled, lambda pair: pair[1].cluster):
        addresses = dict.fromkeys(address for row in rows if row.cluster == cluster for address in row.addresses)
        domain = f"  *.{domains[cluster]}" if domains[cluster] else ""
        target = canvas.arrow + " ".join(addresses) if addresses and domain else ""
        if cluster not in folded:
            table.append(TableLine(canvas.fit(" ", (cluster, "bold"), (domain + target, "dim"))))
            has_heading = True
        elif has_heading:  # otherwise these rows would seem to belong to the cluster above
            table.append(TableLine(canvas.fit(" ", ("other clusters", "bold"))))
            has_heading = False
        table += [
            TableLine(_draw_row(label, row, used_stages, name_width, answer_width, canvas), row) for label, row in group
        ]
    return table


def draw_paths(checks: Sequence[CheckResult], canvas: Canvas) -> list[Line]:
    """Whether each origin (a row) reaches each cluster (a column). Empty if no pod has tested."""
    paths = cells(checks)
    clusters = sorted({cluster for row in paths.values() for cluster in row})
    if not clusters:
        return []
    first = max(len(name_origin(origin)) for origin in paths) + 2
    width = max(3, min(max(map(len, clusters)) + 2, (canvas.width - first) // len(clusters)))
    lines = [
        canvas.fit(
            ("from / to".ljust(first), "dim"), *((canvas.column(name, width - 1) + " ", "dim") for name in clusters)
        )
    ]
    for origin in sorted(paths, key=lambda origin: (origin != HERE, origin)):
        states = [paths[origin].get(cluster, "skipped") for cluster in clusters]
        signs = [
            (f"{glyph(state)} {'failed' if state == 'failed' and width > 8 else ''}".ljust(width), style(state))
            for state in states
        ]
        lines.append(
            canvas.fit((name_origin(origin).ljust(first), style("failed") if "failed" in states else ""), *signs)
        )
    return lines


def _draw_row(
    label: str, row: HostRow, used_stages: Sequence[str], name_width: int, answer_width: int, canvas: Canvas
) -> Line:
    emphasis = style(row.state) if row.state != "ok" else ""
    sign = (f"  {glyph(row.state, unicode=canvas.unicode) if is_bad(row.state) else ' '} ", style(row.state))
    if not row.host:
        return canvas.fit(
            sign, (row.checks[0].summary if row.checks[0].category != "exposure" else row.answer, emphasis)
        )
    gap = _choose_gap(canvas)
    stages = [
        (_sign_stage(state, canvas).center(len(title)) + gap, style(_SHOWN_AS.get(state, state)) or "dim")
        for title, state in zip(STAGES, row.stages, strict=True)
        if title in used_stages
    ]
    time = "" if row.seconds is None else _format_time(row.seconds)
    return canvas.fit(
        sign,
        (canvas.column(label, name_width) + "  ", emphasis if is_bad(row.state) else ""),
        *stages,
        " " * (2 - len(gap)) if stages else "",
        (canvas.column(row.answer, answer_width) if time else row.answer, emphasis),
        (f"{time:>{_TIME}}" if time else "", "dim"),
    )


def _choose_gap(canvas: Canvas) -> str:
    """The space between the columns of the stages."""
    return "  " if canvas.width > 80 else " "


def _sign_stage(state: str, canvas: Canvas) -> str:
    if state == PENDING:
        return glyph("running", unicode=canvas.unicode)
    return glyph("planned" if state == "skipped" else state, unicode=canvas.unicode) if state else "n/a"


def _format_time(seconds: float) -> str:
    return f"{seconds:.1f} s" if seconds >= 1 else f"{max(1, round(seconds * 1000))} ms"


def explain_row(row: HostRow, origin: str, canvas: Canvas) -> list[Line]:
    """The selected row in words."""
    check = row.problem or (None if row.host else row.checks[0])
    if check is not None:
        problem = replace(from_check(check), places=())
        return draw_problem(
            problem if is_bad(check.status) else replace(problem, severity="info"), canvas, evidence=False
        )
    sign = (f"{glyph(row.state, unicode=canvas.unicode)} ", style(row.state))
    if not row.checks:
        return [*wrap(canvas, sign, (row.host, "bold")), *wrap(canvas, "  Its checks have not begun yet.")]
    if row.size > 1:
        return wrap(
            canvas, sign, (f"{row.size} host names in {row.cluster}: {row.answer}.", "bold"), " Enter lists them."
        )
    if origin != HERE:
        done = ["resolves this name", "connects to the gateway", "gets the same certificate as this machine"]
        steps = [words for words, state in zip(done, row.stages, strict=False) if state == "ok"]
        return [*wrap(canvas, sign, (row.host, "bold")), *wrap(canvas, f"  A pod in {origin} {join_names(steps)}.")]
    answers = [check for check in row.checks if check.id == "protocol"]
    summaries = [check.summary for check in row.checks if check.id == "tls-handshake" or check.category == "ledger"]
    sentences = [f"The name resolves to {' '.join(row.addresses)}"] if row.addresses else []
    sentences += sorted(summaries, key=lambda summary: summary not in (check.summary for check in answers))
    address = answers[0].target if answers else row.host
    text = " ".join(f"{sentence[:1].upper()}{sentence[1:]}." for sentence in sentences)
    return [*wrap(canvas, sign, (address, "bold")), *wrap(canvas, "  ", text)]


def explain_path(row: HostRow, origin: str, canvas: Canvas) -> list[Line]:
    """The selected row at length: its problem with the evidence, then each link on the way to the name."""
    problem = row.problem
    if problem is None and (origin != HERE or not row.host or not row.checks or row.size > 1):
        return explain_row(row, origin, canvas)
    lines = [*wrap(canvas, (row.host, "bold")), ()] if row.host else []
    if problem is not None:
        evidence = problem.evidence[:2] if origin == HERE else ()  # that of a pod repeats the rows
        lines += [*draw_problem(replace(from_check(problem), places=(), evidence=evidence), canvas), ()]
    for check_id, label in _LINKS.items() if origin == HERE and row.host and row.size == 1 else ():
        for check in (check for check in row.checks if check.id == check_id):
            if check_id == "route-object" and check.status == "ok" and row.stages[-1] == "failed":
                continue  # the table says that the route has failed, and the next line says why
            sign = (f"{_sign_stage(check.status, canvas)} ", style(check.status))
            summary = "not checked" if check.status == "skipped" else check.summary
            if check_id == "dns-resolves" and check.status == "ok" and row.addresses:
                summary = f"resolves to {' '.join(row.addresses)}"
            lines += wrap(canvas, sign, (f"{label:<8}", "dim"), summary, hang=10)
    return lines


def list_check_problems(checks: Iterable[CheckResult]) -> list[Problem]:
    """The problems of checks, the nearest to the cause first. Checks with the same code and remedy are one problem."""
    groups: dict[tuple[str, str, str | None], list[CheckResult]] = {}
    for check in sorted(checks, key=lambda check: (check.status != "failed", place(check)[:2], check.cluster)):
        if is_bad(check.status) and (check.id != "ledger-works" or check.remedy):
            groups.setdefault((check.status, check.code or check.id, check.remedy), []).append(check)
    problems = []
    for first, *others in groups.values():
        problem = from_check(first)
        if others and all(check.summary == first.summary and check.category == "objects" for check in others):
            problem = replace(problem, places=())  # several ports of one object
        elif targets := _list_further_targets(first, others):
            if problem.places:
                problem = replace(problem, places=(*problem.places, *targets))
            else:  # the cause itself names the first target
                problem = replace(problem, details=(f"also affects {few(targets, 1)}",))
        problems.append(problem)
    return problems


def _list_further_targets(first: CheckResult, others: Iterable[CheckResult]) -> list[str]:
    """The targets that the first check does not name. A host, ``host:port`` and a URL can name the same target."""
    named = [split_target(first.target)]
    targets = []
    for check in others:
        host, port = split_target(check.target)
        if not any(host == known and (port == its or None in (port, its)) for known, its in named):
            named.append((host, port))
            targets.append(check.target)
    return targets
