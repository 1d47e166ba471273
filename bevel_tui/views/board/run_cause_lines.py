"""Draw what holds up a run, or why it has not succeeded: each cause in at most three lines, followed by the fixes."""

from __future__ import annotations

from collections.abc import Iterable, Sequence
from dataclasses import replace
from itertools import count

from bevel_tui.records.errors import Code
from bevel_tui.records.problem import Problem
from bevel_tui.text.display.state_labels import Line, glyph, style
from bevel_tui.text.display.text_width import Canvas, wrap_briefly
from bevel_tui.text.enumerations import join_names
from bevel_tui.views.board.fix_lines import Fix, draw_fixes
from bevel_tui.views.board.run_activity import name_work
from bevel_tui.views.board.run_causes import list_run_causes
from bevel_tui.views.deployment.run_problems import list_failed_checks
from bevel_tui.views.deployment.step_names import qualify_step_name
from bevel_tui.views.findings.problems import draw_difference_table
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
    remedy = problem.remedy if has_own_limit or step.remedy else f"{problem.remedy} {_LONGER_TIMEOUT}".lstrip()
    cause = problem.cause if step.remedy else problem.cause[:1].upper() + problem.cause[1:]
    return replace(problem, cause=cause, remedy=remedy, code=str(Code.TIMEOUT))


def draw_causes(view: RunView, canvas: Canvas, *, is_summary: bool = False) -> list[Line]:
    """Draw the causes with their numbers on the board. Those with the same words are drawn once.

    A summary adds their codes, because no step's details can be opened any more. It lists the checks' warnings elsewhere.
    """
    of_checks = list_failed_checks(view)
    omitted = [problem for problem in of_checks if is_summary and problem.severity != "error"]
    causes = [one for one in list_run_causes(view) if one.problem not in omitted]
    spare_numbers = count(1 + max((one.number for one in causes), default=0))
    groups: dict[tuple[str, str], tuple[Problem, list[int]]] = {}
    for number, problem, _ in causes:
        shown = _rename_places(view, explain_timeout(view, problem)) if is_summary else replace(problem, code="")
        group = groups.setdefault((problem.cause, problem.remedy), (shown, []))
        group[1].append(number or next(spare_numbers))
    lines = [line for problem, numbers in groups.values() for line in _draw_cause(problem, numbers, canvas)]
    if hidden := sum(one.severity == "error" and (one.cause, one.remedy) not in groups for one in of_checks):
        lines.append(((f"{_INDENT}and {hidden} more: bevel-tui report", "dim"),))
    fixes = list(draw_fixes(_list_fixes(groups.values()), (), canvas, must_fit=not is_summary))
    return [*lines, (), *fixes] if fixes else lines


def _rename_places(view: RunView, problem: Problem) -> Problem:
    """Name a problem's steps in the terms of the preset, as the lines before a summary do."""
    names = {qualify_step_name(step): name_work(view, step) for step in view.steps.values()}
    return replace(problem, places=tuple(dict.fromkeys(names.get(place, place) for place in problem.places)))


def _draw_cause(cause: Problem, numbers: Sequence[int], canvas: Canvas) -> list[Line]:
    """Draw the cause and its path. Its details, and then its places and its code, get the lines that are left."""
    sign = (f"{glyph(cause.severity, unicode=canvas.unicode)} {','.join(map(str, numbers)):<2} ", style(cause.severity))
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


def _list_fixes(causes: Iterable[tuple[Problem, list[int]]]) -> list[Fix]:
    """Return each fix once. A command that only inspects is left to `-o wide`."""
    fixes: dict[tuple[str, str, str], list[int]] = {}
    for cause, numbers in causes:
        command = "" if cause.effect == "reads" else cause.command
        fixes.setdefault((cause.remedy, command, cause.effect), []).extend(numbers)
    return [Fix(tuple(numbers), *texts) for texts, numbers in fixes.items()]
