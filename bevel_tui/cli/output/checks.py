"""The output of `bevel-tui check`: the reachability table, a list of all checks, or JSON.

The table fits on one screen even if many checks fail. `-o wide` shows every check with its evidence, and a connectivity
matrix with a row for each source cluster and a column for each target gateway.
"""

from __future__ import annotations

import json
from collections import Counter
from collections.abc import Iterable, Sequence
from dataclasses import replace

from bevel_tui.cli.output.ledger_line import print_ledger_line
from bevel_tui.cli.output.text_stream import TextStream
from bevel_tui.reachability.ledger_probes import TRANSACTION
from bevel_tui.records.checks import CheckResult, CheckStatus
from bevel_tui.records.errors import ExitCode
from bevel_tui.records.problem import Problem
from bevel_tui.text.display.state_labels import Line, Span, clean, plural, strip_styles, word
from bevel_tui.text.display.text_width import Canvas, wrap
from bevel_tui.views.checks import about, cells, format_phases, ordered
from bevel_tui.views.findings.problems import draw_problem, from_check
from bevel_tui.views.hosts import host_table
from bevel_tui.views.hosts.host_rows import HostRow, fold_rows, is_bad, list_rows_by_origin

JSON_VERSION = 1

_ORDER: tuple[CheckStatus, ...] = ("ok", "warning", "failed", "skipped")
#: Lines available on a small terminal after the Ledger line, the counts and the shell prompt.
_AVAILABLE_LINES = 18
#: Maximum height of the table, with and without a failure.
_SHORT_TABLE = 8
_LONG_TABLE = 14
#: Maximum number of evidence items shown per problem.
_MAX_EVIDENCE = 3


def verdict(results: Iterable[CheckResult]) -> ExitCode:
    """Return exit code 5 if any check failed, or 0 otherwise. Warnings are ignored."""
    return ExitCode.UNREACHABLE if any(result.status == "failed" for result in results) else ExitCode.OK


def format_check_counts(results: Iterable[CheckResult]) -> str:
    """Summarize the results as, for example, ``26 ok, 1 warning, 2 failed``."""
    counts = Counter(result.status for result in results)
    labels = {state: word(state) for state in _ORDER}
    if counts["warning"] > 1:
        labels["warning"] = "warnings"
    return ", ".join(f"{counts[state]} {labels[state]}" for state in _ORDER if counts[state]) or "none"


def text(
    printer: TextStream, results: Sequence[CheckResult], *, simulated: Sequence[str] = (), wide: bool = False
) -> None:
    """Print the overall result, the table and the problems or, with `wide`, every check."""
    if wide:
        _print_all(printer, results, simulated)
    else:
        print_reachability(printer, results)
    for result in results:
        if (result.id, result.status) == (TRANSACTION, "skipped"):
            printer.line(("Test", "bold"), "    ", printer.sign("skipped"), clean(result.summary), hang=10)
    note = "; simulated clusters" if simulated and not wide else ""
    printer.line(f"Checks: {format_check_counts(results)}{note}{'' if wide else '; -o wide lists each check'}")


def print_reachability(printer: TextStream, results: Sequence[CheckResult], *, has_cause: bool = False) -> None:
    """Print the overall result, the ledger's status, the hostname table and the first few problems.

    If the checks ran from several places, the table shows the first place from which a check failed. `has_cause`
    means that the caller has already explained why the ledger fails.
    """
    canvas = Canvas(printer.width - 1 if printer.width else 79, unicode=printer.unicode)
    rows_by_origin = list_rows_by_origin(results)
    answer = host_table.draw_reachability_summary(rows_by_origin, canvas)
    table = _draw_table(rows_by_origin, canvas)
    for line in answer:
        printer.line(*line)
    print_ledger_line(printer, results)
    for line in table:
        printer.line(*line)
    problems = host_table.list_check_problems(one for one in results if not (has_cause and one.id == "ledger-works"))
    _print_problems(printer, problems, canvas, _AVAILABLE_LINES - len(answer) - len(table))


def _print_problems(printer: TextStream, problems: Sequence[Problem], canvas: Canvas, room: int) -> None:
    """Print as many problems as fit in `room` lines, and always at least one."""
    shown: list[Problem] = []
    for problem in problems:
        needed = len(draw_problem(problem, canvas, evidence=False))
        if shown and needed > room:
            break
        shown.append(problem)
        room -= needed
    for problem in shown:  # use the remaining lines for evidence, which often shows the cause
        evidence: list[str] = []
        for fact in problem.evidence[:_MAX_EVIDENCE]:
            needed = len(wrap(canvas, f"  | {fact}", hang=4))
            if needed <= room or (problem is shown[0] and not evidence):
                evidence.append(fact)
                room -= needed
        # A traced path has already located the fault.
        printer.problem(replace(problem, evidence=tuple(evidence)), evidence=problem.trace is None)
    hidden = len(problems) - len(shown)
    if hidden:
        printer.line((f"  and {plural(hidden, 'more problem')}", "bold"))


def _draw_table(rows_by_origin: host_table.RowsByOrigin, canvas: Canvas) -> list[Line]:
    if not any(row.host for rows in rows_by_origin.values() for row in rows):
        return []
    states = host_table.evaluate_origins(rows_by_origin)
    shown = min(states, key=lambda origin: states[origin] != "failed")
    rows = [row for row in rows_by_origin[shown] if row.host]
    has_failed = "failed" in states.values()
    if has_failed and not any(row.state == "failed" for row in rows):
        return []  # the failure isn't about a hostname, so leave the space for the problem
    lines = _fit_table(rows, canvas, _SHORT_TABLE if has_failed else _LONG_TABLE) if rows else []
    return [(), *wrap(canvas, *_draw_origins(shown, states, canvas)), *lines, ()]


def _draw_origins(shown: str, states: dict[str, str], canvas: Canvas) -> list[Span]:
    title: list[Span] = [(f"Checked from {host_table.name_origin(shown)}", "bold")]
    if len(states) > 1:
        title.append(("   also from", "dim"))
    for origin, state in states.items():
        if origin != shown:
            title += [("  ", ""), host_table.draw_origin(origin, state, canvas)]
    if any(state == "unknown" for origin, state in states.items() if origin != shown):
        title.append(("  (? = partly tested)", "dim"))
    return title


def _fit_table(rows: list[HostRow], canvas: Canvas, most: int) -> list[Line]:
    """Fit the table into `most` lines by collapsing identical rows and then, if necessary, dropping the last clusters."""
    table = _draw_untruncated(rows, canvas)
    if len(table) > most:
        table = _draw_untruncated(fold_rows(rows), canvas)
    lines = [entry.line for entry in table]
    if len(lines) <= most:
        return lines
    last = max(number for number, entry in enumerate(table[: most - 1]) if entry.row is not None)
    hidden = dict.fromkeys(entry.row.cluster for entry in table[last + 1 :] if entry.row is not None)
    return [*lines[: last + 1], ((f"   and more names in {plural(len(hidden), 'cluster')}", "dim"),)]


def _draw_untruncated(rows: Sequence[HostRow], canvas: Canvas) -> list[host_table.TableLine]:
    """Draw the table, showing only the state (such as "failed") for any result that is too long to fit.

    No information is lost, because problems are printed in full after the table.
    """
    fitting = [
        row if row.answer in strip_styles(line) else replace(row, answer=word(row.state))
        for line, row in host_table.draw_table(rows, canvas)
        if row is not None
    ]
    return host_table.draw_table(fitting, canvas)


def _print_all(printer: TextStream, results: Sequence[CheckResult], simulated: Sequence[str]) -> None:
    width = max((len(result.id) for result in results), default=0)
    for cluster in dict.fromkeys(result.cluster for result in results):
        printer.line((cluster, "bold"), ("  simulated", "yellow") if cluster in simulated else "")
        for result in ordered(result for result in results if result.cluster == cluster):
            _print_result(printer, result, width)
        printer.line("")
    if cells(results):
        print_matrix(printer, results)
        printer.line("")
    print_ledger_line(printer, results)


def _print_result(printer: TextStream, result: CheckResult, width: int) -> None:
    has_run = result.status != "skipped"
    took = f" ({1000 * result.duration:.0f} ms)" if has_run and result.duration else ""
    vantage = f" [from {result.vantage}]" if result.vantage != "here" else ""
    heading = printer.label(result.status, 9)
    sentence = f"{result.category:<11}{result.id:<{width}}  {about(result)}{vantage}{took}"
    if is_bad(result.status):
        printer.problem(replace(from_check(result), cause=sentence, places=()), heading=heading, indent=2)
    else:
        printer.line("  ", heading, sentence)
        for fact in result.evidence if has_run else ():
            printer.line((f"    | {fact}", "dim"))
    if has_run and result.phases:
        printer.line((f"    | {format_phases(result.phases)}", "dim"))


def print_matrix(printer: TextStream, results: Sequence[CheckResult]) -> None:
    """Print the connectivity matrix, if any in-cluster checks ran. Long cluster names are replaced by numbers."""
    matrix = cells(results)
    if not matrix:
        return
    columns = list(dict.fromkeys(cluster for row in matrix.values() for cluster in row))
    first = max(len(name) for name in (*matrix, "from \\ to"))
    width = max(7, *(len(name) for name in columns)) + 4
    headers = columns
    printer.line(("Between clusters", "bold"))
    if first + 2 + (width + 2) * len(columns) > 100:
        headers = [f"[{number}]" for number in range(1, len(columns) + 1)]
        width = 11
        printer.line("  " + "  ".join(f"{head} {name}" for head, name in zip(headers, columns, strict=True)))
    printer.line(f"  {'from / to':<{first}}  " + "".join(f"{head:<{width}}" for head in headers).rstrip())
    for row, states in matrix.items():
        printer.line(f"  {row:<{first}}  ", *_draw_cells(printer, [states.get(column) for column in columns], width))


def _draw_cells(printer: TextStream, states: Sequence[str | None], width: int) -> list[Span]:
    *others, last = (printer.label(state) if state else ("", "") for state in states)
    return [*((text.ljust(width), kind) for text, kind in others), last]


def to_json(
    results: Sequence[CheckResult],
    *,
    network: str,
    simulated: Sequence[str] = (),
    exit_code: int | None = None,
    indent: int | None = 2,
) -> str:
    """Return the JSON document described in docs/reference/reachability.md, on one line if `indent` is None."""
    counts = Counter(result.status for result in results)
    document = {
        "version": JSON_VERSION,
        "network": network,
        "simulated": list(simulated),
        "counts": {state: counts[state] for state in _ORDER},
        "hostnames": host_table.count_hostnames(*list_rows_by_origin(results).values())._asdict(),
        "exit_code": int(verdict(results)) if exit_code is None else exit_code,
        "results": [result.model_dump(mode="json") for result in ordered(results)],
        "matrix": cells(results),
    }
    return json.dumps(document, indent=indent)
