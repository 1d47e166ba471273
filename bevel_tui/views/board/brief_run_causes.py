"""Draw what holds up a run, or why it has not succeeded: each cause in at most three lines, followed by the fixes."""

from __future__ import annotations

from collections.abc import Iterator, Sequence
from dataclasses import replace
from itertools import count

from bevel_tui.records.errors import Code
from bevel_tui.records.problem import Problem
from bevel_tui.text.display.state_labels import Line, glyph, style
from bevel_tui.text.display.text_width import Canvas, wrap_briefly, wrap_for_terminal
from bevel_tui.text.enumerations import join_names
from bevel_tui.views.board.run_causes import list_run_causes
from bevel_tui.views.deployment.run_problems import list_failed_checks
from bevel_tui.views.findings.problems import EFFECTS, draw_difference_table, has_separate_command
from bevel_tui.views.state import RunView
from bevel_tui.views.trace import draw_hops

_MAX_LINES = 3
_INDENT = " " * 5
_LONGER_TIMEOUT = "If the step is only slow, allow more time with a longer --timeout."


def explain_timeout(view: RunView, problem: Problem) -> Problem:
    """Give the bare reason of a step that timed out a code and a capital letter. Other problems are unchanged."""
    step = next((step for step in view.list_steps("timed-out") if step.reason == problem.cause), None)
    if step is None or problem.code:
        return problem
    has_own_limit = step.budget is not None and step.duration >= step.budget  # which --timeout does not extend
    remedy = problem.remedy if has_own_limit else f"{problem.remedy} {_LONGER_TIMEOUT}"
    cause = problem.cause if step.remedy else problem.cause[:1].upper() + problem.cause[1:]
    return replace(problem, cause=cause, remedy=remedy, code=str(Code.TIMEOUT))


def draw_causes(view: RunView, canvas: Canvas, *, is_summary: bool = False) -> list[Line]:
    """Draw the causes with their numbers on the board. Those with the same words are drawn once.

    A summary adds their codes, because no step's details can be opened any more. It lists the checks' warnings elsewhere.
    """
    of_checks = [problem for _, problem in list_failed_checks(view)]
    omitted = [problem for problem in of_checks if is_summary and problem.severity != "error"]
    causes = [one for one in list_run_causes(view) if one.problem not in omitted]
    spare_numbers = count(1 + max((one.number for one in causes), default=0))
    groups: dict[tuple[str, str], tuple[Problem, list[int]]] = {}
    for number, problem, _ in causes:
        shown = explain_timeout(view, problem) if is_summary else replace(problem, code="")
        group = groups.setdefault((problem.cause, problem.remedy), (shown, []))
        group[1].append(number or next(spare_numbers))
    lines = [line for problem, numbers in groups.values() for line in _draw_cause(problem, numbers, canvas)]
    if hidden := sum(one.severity == "error" and (one.cause, one.remedy) not in groups for one in of_checks):
        lines.append(((f"{_INDENT}and {hidden} more: bevel-tui report", "dim"),))
    fixes = list(_draw_fixes(list(groups.values()), canvas))
    return [*lines, (), *fixes] if fixes else lines


def _draw_cause(cause: Problem, numbers: Sequence[int], canvas: Canvas) -> list[Line]:
    """Draw the cause and its path. Its details, and then its places and its code, get the lines that are left."""
    sign = (f"{glyph(cause.severity, unicode=canvas.unicode)} {_join_numbers(numbers):<2} ", style(cause.severity))
    hops = draw_hops(cause.trace, unicode=canvas.unicode) if cause.trace else ()
    lines = wrap_briefly(replace(canvas, height=_MAX_LINES - bool(hops)), sign, cause.cause, hang=len(_INDENT))
    lines += [((_INDENT, ""), *hops)] if hops else []
    details = " ".join(filter(None, (cause.change, *cause.details)))
    if details and len(lines) < _MAX_LINES:
        lines += wrap_briefly(replace(canvas, height=_MAX_LINES - len(lines)), _INDENT, details, hang=len(_INDENT))
    footer = canvas.dot.join(filter(None, (cause.code and f"[{cause.code}]", join_names(cause.places, most=3))))
    if footer and len(lines) < _MAX_LINES:
        lines.append(canvas.fit(_INDENT, (footer, "dim")))
    return [*lines, *draw_difference_table(cause, canvas)]


def _draw_fixes(causes: Sequence[tuple[Problem, list[int]]], canvas: Canvas) -> Iterator[Line]:
    """Draw each fix once, and in full. A command that only inspects is left to `-o wide`."""
    fixes: dict[tuple[str, str], list[int]] = {}
    for cause, numbers in causes:
        command = cause.command if has_separate_command(cause) and cause.effect != "reads" else ""
        fixes.setdefault((f"{cause.remedy}\n{EFFECTS.get(cause.effect, '')}", command), []).extend(numbers)
    for (advice, command), numbers in fixes.items():
        label = "Fix  " if len(fixes) == 1 else f"Fix {_join_numbers(numbers)}  "
        for index, text in enumerate(filter(None, (*advice.splitlines(), command))):
            start = (" " * len(label) if index else label, "bold")
            if text == command:
                yield start, (command, "cyan")
            else:
                yield from wrap_for_terminal(canvas.width, start, text.strip(), hang=len(label))


def _join_numbers(numbers: Sequence[int]) -> str:
    return ",".join(map(str, numbers))
