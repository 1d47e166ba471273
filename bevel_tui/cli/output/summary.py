"""Print the end of a run on stdout: a verdict, the board, the causes or the proofs, the risks, and one command.

Warnings and risks are never shortened. Everything else that the run knows is left to `summary_details`.
"""

from __future__ import annotations

import sys
from collections import Counter
from collections.abc import Iterator, Mapping, Sequence
from dataclasses import replace
from typing import TYPE_CHECKING

from bevel_tui.cli.output.addresses import name_target
from bevel_tui.cli.output.board import print_board
from bevel_tui.cli.output.changes import make_canvas
from bevel_tui.cli.output.summary_details import print_details
from bevel_tui.cli.output.text_stream import TextStream
from bevel_tui.reachability.ledger_probes import PRIVATE_TRANSACTION, TRANSACTION
from bevel_tui.records.checks import STATED_FACT
from bevel_tui.records.commands import STATUS
from bevel_tui.records.events import RunFinished
from bevel_tui.records.open_items import OpenAction
from bevel_tui.text.display.state_labels import Line, plural
from bevel_tui.text.display.text_width import Canvas, wrap_for_terminal
from bevel_tui.views.board.brief_run_causes import draw_causes
from bevel_tui.views.board.deployment_result import NODES, build_result_board, judge_run
from bevel_tui.views.board.layout import draw_board
from bevel_tui.views.board.model import Board, BoardVerdict
from bevel_tui.views.checks import choose_ledger_state, ledger
from bevel_tui.views.deployment.address_access import describe_access
from bevel_tui.views.deployment.next_steps import NextStep
from bevel_tui.views.deployment.run_changes import SHORT_LIST, draw_run_changes, has_surprises
from bevel_tui.views.deployment.run_relevance import is_first_deployment, is_unrelated
from bevel_tui.views.deployment.run_results import REPORT_NOT_SAVED, collect_results, list_open_access
from bevel_tui.views.deployment.run_stalls import IGNORE_OPTION
from bevel_tui.views.findings.problems import from_run
from bevel_tui.views.hosts.link_details import summarize_grid
from bevel_tui.views.hosts.link_grid import build_run_grid
from bevel_tui.views.run_parts import refused
from bevel_tui.views.state import RunView

if TYPE_CHECKING:
    from bevel_tui.records.network import Network

#: what settles each kind of open item
OpenSteps = Mapping[OpenAction, NextStep]

#: the width for whatever is aligned in a pipe
_PIPE_WIDTH = 80
_MAX_ROWS = 12
_ACTIONS = {
    "install": "installed",
    "upgrade": "upgraded",
    "adopt": "adopted",
    "repair": "repaired",
    "uninstall": "uninstalled",
}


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
    - `has_shown_plan`: the user has confirmed the changes, so they are only listed if the result differs.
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
    facts = [*_list_facts(view, finished, is_wide=is_wide), *files]
    _print_block(printer, [line for fact in facts for line in _wrap(printer, "  ", fact)])
    risks = [
        line
        for state, text in _list_risks(view, finished, is_wide=is_wide, has_shown_plan=has_shown_plan)
        for line in _wrap(printer, state, text)
    ]
    _print_block(printer, [*risks, *_draw_open_items(printer, finished, open_steps)])
    _print_block(printer, _draw_next_steps(steps, has_choice=is_wide or view.command == "destroy"))


def _print_block(printer: TextStream, lines: Sequence[Line]) -> None:
    for line in [(), *lines] if lines else ():
        printer.write_unwrapped(*line)


def _wrap(printer: TextStream, state: str, text: str) -> list[Line]:
    """Wrap a sentence after the symbol of a state, or after a blank margin."""
    return wrap_for_terminal(make_canvas(printer).width, printer.sign(state) if state.strip() else state, text, hang=2)


def _draw_rows(printer: TextStream, board: Board, *, is_wide: bool) -> list[Line]:
    """Draw the board at its full width, because users copy the addresses. A long one keeps all rows with a fault."""
    rows = [
        row for number, row in enumerate(board.rows) if is_wide or number < _MAX_ROWS or row.state not in ("ok", None)
    ]
    lines = draw_board(replace(board, rows=tuple(rows)), Canvas(sys.maxsize, unicode=printer.unicode)).lines
    if any(mark.state == "unknown" for row in rows for mark in row.cells[NODES].marks):
        lines.append(((f"  ? Not tested by this run. To test them: {STATUS.spell()}", "dim"),))
    omitted = len(board.rows) - len(rows)
    return [*lines, ((f"  and {omitted} more: bevel-tui report", "dim"),)] if omitted else lines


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
        sentences = [*_count_releases(view), *results.changes, *results.notes]
    elif finished.was_deployed and not view.changes:
        lines = _wrap(printer, "  ", _describe_repairs(view))
    if not is_wide and view.command != "destroy" and len(sentences) > SHORT_LIST:
        sentences = [*sentences[:SHORT_LIST], f"and {len(sentences) - SHORT_LIST} more: bevel-tui report"]
    return [*lines, *(line for sentence in sentences for line in _wrap(printer, "  ", sentence))]


def _count_releases(view: RunView) -> list[str]:
    actions = Counter(step.applied.action for step in view.steps.values() if step.applied is not None)
    return [f"{plural(count, 'release')} {_ACTIONS.get(name, name)}" for name, count in actions.items()]


def _describe_repairs(view: RunView) -> str:
    has_changed = any(
        step.kind not in ("check", "address", "dns", "links", "cluster") for step in view.list_steps("ok")
    )
    return f"{', '.join(_count_releases(view)) or ('Objects were changed, but no releases' if has_changed else 'Nothing was changed')}."


def _print_missing_records(printer: TextStream, view: RunView) -> None:
    """Repeat the DNS records that must be created manually, since the earlier messages have scrolled away."""
    for event in view.list_missing_domains():
        if event.mode == "manual":
            note = " (the sandbox creates them, unless the record-missing fault is active)" if view.simulated else ""
            printer.start_section(("DNS", "bold"), f"  {event.domain} needs these records{note}:")
            for record in event.records:
                printer.write_unwrapped(f"  {record.name}.  {record.ttl}  IN {record.type}  {record.value}")


def _list_facts(view: RunView, finished: RunFinished, *, is_wide: bool) -> Iterator[str]:
    """Yield what a deployment has proven, and how its addresses can be used."""
    if view.command == "deploy" and not finished.exit_code:
        state, sentence = summarize_grid(build_run_grid(view))
        proofs = [*([] if is_wide else _list_ledger_proofs(view)), *([sentence] if state == "ok" else [])]
        yield from (f"{proof[:1].upper()}{proof[1:]}." for proof in proofs)
        if any(step.kind == "cluster" for step in view.steps.values()):
            yield "These names resolve only inside the clusters; `contract` uses local ports."
        if is_wide:
            yield from (item.text for item in finished.open_items if item.state == "ok")
        elif is_first_deployment(finished) or _count_releases(view):
            yield from filter(None, [describe_access(endpoint for endpoint in view.endpoints if endpoint.is_main)])
    if view.simulated and (is_wide or (view.command == "deploy" and not finished.exit_code)):
        has_placeholders = any(step.applied is not None and step.applied.stand_in for step in view.steps.values())
        yield f"Simulated clusters{' and placeholder charts' if has_placeholders else ''}: no containers were started."


def _list_ledger_proofs(view: RunView) -> list[str]:
    """Return the test transactions of a working ledger, or its whole line if that mentions an untested part."""
    line = ledger(view.checks)
    if line is None or choose_ledger_state(line) != "ok":
        return []
    checks = [check for check in view.checks if check.category == "ledger"]
    proofs = [check.summary for check in checks if check.id in (TRANSACTION, PRIVATE_TRANSACTION)]
    has_omissions = any(check.status == "skipped" for check in checks)
    return proofs if proofs and not has_omissions else [f"Ledger {line.summary}"]


def _list_risks(
    view: RunView, finished: RunFinished, *, is_wide: bool, has_shown_plan: bool
) -> Iterator[tuple[str, str]]:
    """Yield a state and a sentence for each loss, warning and untested part, the worst first."""
    if finished.outcome in ("ok", "unreachable"):
        results = collect_results(view, has_shown_plan=has_shown_plan and not is_wide)
        warnings = [
            *results.losses,
            *results.risks,
            *([] if is_wide else _list_check_warnings(view)),
            *results.warnings,
        ]
    else:
        warnings = [*list_open_access(view), *(one.text for one in view.notices if one.code == REPORT_NOT_SAVED)]
    if view.list_holding_steps():
        warnings.append(f"No new nodes were installed. {IGNORE_OPTION} A new organization can still change its domain.")
    yield from (("warning", warning) for warning in warnings)
    line = None if is_wide else ledger(view.checks)
    if line is not None and choose_ledger_state(line) != "ok":
        yield choose_ledger_state(line), f"Ledger {line.summary}"
    if line is not None and "untested" in line.facts:
        yield "unknown", f"Not tested: {line.facts['untested']}"
    state, sentence = summarize_grid(build_run_grid(view))
    if finished.outcome == "ok" and state not in ("ok", "skipped"):
        yield state, sentence


def _list_check_warnings(view: RunView) -> list[str]:
    """Return one sentence for each kind of warning, except for the one that the Ledger line states."""
    line = ledger(view.checks)
    stated_codes = (line.code or line.id, line.facts.get(STATED_FACT)) if line else ()
    sentences: dict[str, str] = {}
    for check in view.checks:
        code = check.code or check.id
        if check.status == "warning" and code not in stated_codes:
            sentences.setdefault(code, f"{name_target(check.target, view.endpoints)}: {check.summary} [{code}]")
    related = [sentence for code, sentence in sentences.items() if not is_unrelated(view, code)]
    unrelated = len(sentences) - len(related)
    return (
        [*related, f"{plural(unrelated, 'warning')} unrelated to this run: bevel-tui report"] if unrelated else related
    )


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


def _draw_next_steps(steps: Sequence[NextStep], *, has_choice: bool) -> list[Line]:
    """Draw the main command or, with `has_choice`, every command below its purpose."""
    if has_choice and steps:
        pairs = ((((f"  {step.purpose}:", ""),), ((f"    {step.command}", "cyan"),)) for step in steps)
        return [(("Next", "bold"),), *(line for pair in pairs for line in pair)]
    main = [step for step in steps if step.is_main] or steps[:1]
    return [(("      " if number else "Next  ", "bold"), (step.command, "cyan")) for number, step in enumerate(main)]
