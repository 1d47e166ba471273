"""Print the end of a run on stdout: a verdict, the board, the causes or the proofs, the risks, and one command.

Warnings and risks are never shortened. Everything else that the run knows is left to `summary_details`.
"""

from __future__ import annotations

import sys
from collections.abc import Iterator, Mapping, Sequence
from typing import TYPE_CHECKING

from bevel_tui.cli.output.board import print_board
from bevel_tui.cli.output.changes import make_canvas
from bevel_tui.cli.output.summary_details import print_details
from bevel_tui.cli.output.text_stream import TextStream
from bevel_tui.records.commands import STATUS, retry_command
from bevel_tui.records.events import RunFinished
from bevel_tui.records.invocation import RETRY_OPTIONS, get_invocation
from bevel_tui.records.open_items import OpenAction
from bevel_tui.records.remedy import advise
from bevel_tui.text.display.state_labels import Line
from bevel_tui.text.display.text_width import Canvas, wrap_for_terminal
from bevel_tui.views.board.deployment_result import build_result_board
from bevel_tui.views.board.layout import draw_urgent_rows
from bevel_tui.views.board.model import Board, BoardColumn, BoardVerdict
from bevel_tui.views.board.run_cause_lines import draw_causes
from bevel_tui.views.board.run_verdict import judge_run
from bevel_tui.views.deployment.addresses import ADDRESS
from bevel_tui.views.deployment.next_steps import NextStep
from bevel_tui.views.deployment.run_changes import SHORT_LIST, draw_run_changes, has_surprises
from bevel_tui.views.deployment.run_outcome import (
    count_releases,
    describe_repairs,
    list_facts,
    list_risks,
    list_run_bundle_tasks,
)
from bevel_tui.views.deployment.run_results import collect_results
from bevel_tui.views.findings.problems import from_run
from bevel_tui.views.other_operators import describe_continuation
from bevel_tui.views.run_parts import refused
from bevel_tui.views.state import RunView

if TYPE_CHECKING:
    from bevel_tui.records.network import Network

#: what settles each kind of open item
OpenSteps = Mapping[OpenAction, NextStep]

#: the width for whatever is aligned in a pipe
_PIPE_WIDTH = 80
_MAX_ROWS = 12


def write(
    printer: TextStream,
    view: RunView,
    steps: Sequence[NextStep] = (),
    *,
    network: Network | None = None,
    is_wide: bool = False,
    has_shown_plan: bool = False,
    open_steps: OpenSteps | None = None,
    files: Sequence[str] = (),
    verdict: BoardVerdict | None = None,
) -> None:
    """Print the summary of a finished run, which ends with the main one of the next `steps`.

    - `network`: orders the rows, and adds those of other operators.
    - `is_wide`: print every detail, and all next steps.
    - `has_shown_plan`: the user has seen the changes, so they are only listed if the result differs.
    - `open_steps`: None leaves out the open items.
    - `files`: a line for each file that was saved.
    - `verdict`: replaces the run's own.
    """
    finished = view.finished
    if finished is None:
        return
    print_board(printer, Board(view.network, verdict or judge_run(view, finished)))
    if view.command == "deploy" and not refused(finished):
        _print_block(printer, _draw_rows(printer, build_result_board(view, finished, network), is_wide=is_wide))
    _print_block(printer, _draw_changes(printer, view, finished, is_wide=is_wide, has_shown_plan=has_shown_plan))
    if is_wide:
        print_details(printer, view, finished)
    elif refused(finished) and finished.outcome != "interrupted":  # its details are the reason, such as build output
        printer.line("")
        printer.problem(from_run(finished))
    else:
        _print_block(printer, draw_causes(view, make_canvas(printer), is_summary=True))
    _print_missing_records(printer, view)
    facts = [*list_facts(view, finished, is_wide=is_wide), *files]
    _print_block(printer, [line for fact in facts for line in _wrap(printer, "  ", fact)])
    risks = [
        line
        for state, text in list_risks(view, finished, is_wide=is_wide, has_shown_plan=has_shown_plan)
        for line in _wrap(printer, state, text)
    ]
    _print_block(printer, [*risks, *_draw_open_items(printer, finished, open_steps)])
    _print_block(printer, _draw_bundle_tasks(view))
    if finished.outcome == "waiting" and not steps and get_invocation().subcommand in RETRY_OPTIONS:
        steps = [NextStep(describe_continuation(finished.waits), retry_command().spell(), needs_purpose=True)]
    _print_block(printer, _draw_next_steps(steps, has_choice=is_wide or view.command == "destroy"))


def _print_block(printer: TextStream, lines: Sequence[Line]) -> None:
    for line in [(), *lines] if lines else ():
        printer.write_unwrapped(*line)


def _wrap(printer: TextStream, state: str, text: str) -> list[Line]:
    """Wrap a sentence after the symbol of a state, or after a blank margin."""
    return wrap_for_terminal(make_canvas(printer).width, printer.sign(state) if state.strip() else state, text, hang=2)


def _draw_rows(printer: TextStream, board: Board, *, is_wide: bool) -> list[Line]:
    """Draw the board. Addresses stay whole, because users copy them, and a long board keeps all rows with a fault."""
    width = sys.maxsize if BoardColumn(ADDRESS) in board.columns else make_canvas(printer).width
    faulty = [row for row in board.rows if row.state not in ("ok", None)]
    most_rows = len(board.rows) if is_wide else max(_MAX_ROWS, len(faulty))
    lines = draw_urgent_rows(board, Canvas(width, unicode=printer.unicode), most_rows)
    nodes = (mark for row in faulty for cell in row.cells.values() for mark in cell.marks if mark.release)
    if any(mark.state == "unknown" for mark in nodes):
        lines.append((("  " + advise("? Not tested by this run. To test them: ", STATUS).spell(), "dim"),))
    return lines


def _draw_changes(
    printer: TextStream, view: RunView, finished: RunFinished, *, is_wide: bool, has_shown_plan: bool
) -> list[Line]:
    """Draw the changes that the user has not seen yet. After a first deployment, the board shows them."""
    is_news = finished.was_deployed and not has_shown_plan
    lines: list[Line] = []
    if is_wide or is_news or has_surprises(view):
        lines = draw_run_changes(
            view, make_canvas(printer), most=None if is_wide else SHORT_LIST, is_alone=bool(finished.exit_code)
        )
    if finished.exit_code:
        return lines
    results = collect_results(view)
    sentences = results.changes if is_wide or not has_shown_plan else []
    if view.command == "destroy":
        sentences = [*count_releases(view), *results.changes, *results.notes]
    elif finished.was_deployed and not view.changes:
        lines = _wrap(printer, "  ", describe_repairs(view))
    if not is_wide and view.command != "destroy" and len(sentences) > SHORT_LIST:
        sentences = [*sentences[:SHORT_LIST], f"and {len(sentences) - SHORT_LIST} more: bevel-tui report"]
    return [*lines, *(line for sentence in sentences for line in _wrap(printer, "  ", sentence))]


def _print_missing_records(printer: TextStream, view: RunView) -> None:
    """Repeat the DNS records that must be created manually, since the earlier messages have scrolled away."""
    for event in view.list_missing_domains():
        if event.mode == "manual":
            note = " (the sandbox creates them, unless the record-missing fault is active)" if view.simulated else ""
            printer.start_section(("DNS", "bold"), f"  {event.domain} needs these records{note}:")
            for record in event.records:
                printer.write_unwrapped(f"  {record.name}.  {record.ttl}  IN {record.type}  {record.value}")


def _draw_open_items(printer: TextStream, finished: RunFinished, steps: OpenSteps | None) -> Iterator[Line]:
    """Draw each open item, and what settles it: beside it if that fits, and otherwise below."""
    for item in finished.open_items:
        if steps is None or item.state == "ok":
            continue
        step = steps.get(item.action) if item.action else None
        advice: Line = (("  ", ""), (step.purpose, ""), (step.command, "cyan")) if step else ()
        lines = _wrap(printer, item.state, item.text)
        if step and len(f"! {item.text}  {step.purpose}{step.command}") > (printer.width or _PIPE_WIDTH):
            yield from (*lines, advice)
        else:
            yield from (*lines[:-1], (*lines[-1], *advice))


def _draw_bundle_tasks(view: RunView) -> list[Line]:
    """Draw each command on one line, so that it can be pasted."""
    lines: list[Line] = []
    for task in list_run_bundle_tasks(view):
        lines += [((f"  {task.purpose}:", ""),), ((f"    {task.command}", "cyan"),)]
    return lines


def _draw_next_steps(steps: Sequence[NextStep], *, has_choice: bool) -> list[Line]:
    """Draw the main command or, with `has_choice`, every command below its purpose."""
    if has_choice and steps:
        pairs = ((((f"  {step.purpose}:", ""),), ((f"    {step.command}", "cyan"),)) for step in steps)
        return [(("Next", "bold"),), *(line for pair in pairs for line in pair)]
    main = [step for step in steps if step.is_main] or steps[:1]
    parts = []
    for step in main:
        if step.needs_purpose:
            parts.append((f"{step.purpose}:", ""))
        parts.append((step.command, "cyan"))
    return [(("      " if number else "Next  ", "bold"), part) for number, part in enumerate(parts)]
