"""Draw why a run has not succeeded: each cause in at most three lines, followed by the fixes."""

from __future__ import annotations

from dataclasses import replace
from itertools import count

from bevel_tui.records.errors import Code
from bevel_tui.records.problem import Problem
from bevel_tui.text.display.state_labels import Line, glyph, style
from bevel_tui.text.display.text_width import Canvas, wrap_briefly, wrap_for_terminal
from bevel_tui.text.enumerations import join_names
from bevel_tui.views.deployment.run_causes import list_run_causes
from bevel_tui.views.deployment.run_problems import list_failed_checks
from bevel_tui.views.findings.problems import EFFECTS, draw_difference_table, has_separate_command
from bevel_tui.views.state import RunView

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


def draw_causes(view: RunView, canvas: Canvas) -> list[Line]:
    """Draw the causes with their numbers on the board. A fix is never shortened, and a shared one is drawn once."""
    of_checks = [problem for _, problem in list_failed_checks(view)]
    # The warnings of checks are listed with the other risks.
    causes = [one for one in list_run_causes(view) if one.problem.severity == "error" or one.problem not in of_checks]
    lines: list[Line] = []
    fixes: dict[tuple[str, str, str], list[str]] = {}
    spare_numbers = count(1 + max((one.number for one in causes), default=0))
    for own_number, problem, _ in causes:
        number = own_number or next(spare_numbers)
        cause = explain_timeout(view, problem)
        lines += _draw_cause(number, cause, canvas)
        command = cause.command if has_separate_command(cause) else ""
        if cause.remedy or command:
            fixes.setdefault((cause.remedy, EFFECTS.get(cause.effect, ""), command), []).append(str(number))
    shown = [one.problem for one in causes]
    if hidden := sum(problem.severity == "error" and problem not in shown for problem in of_checks):
        lines.append(((f"{_INDENT}and {hidden} more: bevel-tui report", "dim"),))
    lines += [()] if fixes else []
    for (remedy, effect, command), numbers in fixes.items():
        label = "Fix  " if len(numbers) == len(causes) else f"Fix {','.join(numbers)}  "
        margin = " " * len(label)
        for index, text in enumerate(filter(None, (*remedy.splitlines(), effect))):
            lines += wrap_for_terminal(
                canvas.width, (margin if index else label, "bold"), text.strip(), hang=len(label)
            )
        lines += [((margin if remedy or effect else label, "bold"), (command, "cyan"))] if command else []
    return lines


def _draw_cause(number: int, cause: Problem, canvas: Canvas) -> list[Line]:
    """Draw the cause, its details as far as they fit, and a last line with its places and its code."""
    sign = (f"{glyph(cause.severity, unicode=canvas.unicode)} {number:<2} ", style(cause.severity))
    place = canvas.dot.join(filter(None, (join_names(cause.places, most=3), cause.code and f"[{cause.code}]")))
    room = _MAX_LINES - bool(place)
    lines = wrap_briefly(replace(canvas, height=room), sign, cause.cause, hang=len(_INDENT))
    details = " ".join(filter(None, (cause.change, *cause.details)))
    if details and len(lines) < room:
        lines += wrap_briefly(replace(canvas, height=room - len(lines)), _INDENT, details, hang=len(_INDENT))
    lines += [canvas.fit(_INDENT, (place, "dim"))] if place else []
    return [*lines, *draw_difference_table(cause, canvas)]
