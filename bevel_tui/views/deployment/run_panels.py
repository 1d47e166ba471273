"""Draw the panels below a run's board and beside its tree, which show the result and the details of a step.

Text is wrapped rather than truncated, because remedies must be shown in full.
"""

from __future__ import annotations

from collections.abc import Iterator, Sequence
from dataclasses import replace
from datetime import tzinfo

from bevel_tui.records.checks import CheckResult
from bevel_tui.records.events import RunFinished
from bevel_tui.records.problem import Problem
from bevel_tui.text.display.state_labels import Line, glyph, plural, style, word
from bevel_tui.text.display.text_width import Canvas, command, wrap, wrap_fact
from bevel_tui.text.display.time_formats import clock, duration, time_of_day
from bevel_tui.text.enumerations import join_names
from bevel_tui.views.checks import choose_ledger_state
from bevel_tui.views.deployment.addresses import ADDRESS, find_addresses
from bevel_tui.views.deployment.run_changes import SHORT_LIST, draw_run_changes
from bevel_tui.views.deployment.run_outcome import list_facts, list_risks, list_run_bundle_tasks
from bevel_tui.views.deployment.run_problems import list_step_problems
from bevel_tui.views.deployment.run_results import collect_results
from bevel_tui.views.findings.problems import draw_problem
from bevel_tui.views.other_operators import describe_continuation, draw_bundle_tasks
from bevel_tui.views.run_parts import BAD, ClusterProgress, StepView, refused
from bevel_tui.views.state import RunView

#: a canvas taller than this many lines has room for an example command
_TALL = 14


def draw_result(view: RunView, canvas: Canvas, *, example: str = "", open_items: Sequence[Line] = ()) -> list[Line]:
    """Draw what a finished run has changed and proven, its risks, and how to connect. Blank lines separate these.

    `example` is a command to paste, and `open_items` lists what is still open.
    """
    finished = view.finished
    if finished is None:
        return []
    changes = [line for sentence in _list_remarks(view, finished) for line in wrap(canvas, sentence)]
    if finished.was_deployed:  # the board already shows a new network
        changes += draw_run_changes(view, canvas, most=SHORT_LIST, is_alone=True)
    facts = [line for fact in list_facts(view, finished) for line in wrap(canvas, "  ", fact, hang=2)]
    risks = list_risks(view, finished, has_shown_plan=True, omits_checks=True)
    warnings = [line for state, text in risks for line in wrap(canvas, canvas.sign(state), text)]
    addresses = [] if finished.exit_code else _draw_addresses(view, canvas)
    tasks = draw_bundle_tasks(list_run_bundle_tasks(view), canvas)
    if finished.outcome == "waiting":
        tasks += wrap(canvas, f"  {describe_continuation(finished.waits)}.", hang=2)
    blocks = (tasks, changes, facts, [*warnings, *open_items], addresses, _draw_example(example, canvas))
    return [line for block in blocks if block for line in ((), *block)][1:]


def _list_remarks(view: RunView, finished: RunFinished) -> Iterator[str]:
    if view.rolling_back:
        yield "bevel-tui removed everything that this run created. Nothing else was changed."
    elif finished.outcome == "interrupted" and not refused(finished):
        yield "The clusters are left as they are. The next run resumes from this point."
    if view.command == "destroy" and finished.outcome == "ok":
        results = collect_results(view)
        yield from (*results.changes, *results.notes)
    elif view.command == "destroy":
        yield from (notice.text for notice in view.notices if notice.step is None)


def _draw_addresses(view: RunView, canvas: Canvas) -> list[Line]:
    addresses = find_addresses(view)
    width = max(map(len, addresses), default=0) + 2
    lines = [line for name, url in addresses.items() for line in wrap_fact(canvas, f"  {name:<{width}}", url)]
    return [((f"  {ADDRESS}", "dim"),), *lines] if lines else []


def _draw_example(example: str, canvas: Canvas) -> list[Line]:
    """Draw the example command if the terminal is large enough. The user can copy it even if it is not shown."""
    has_room = canvas.height > _TALL and all(len(part) + 6 <= canvas.width for part in example.split())
    return [(("  To test the connection:", "dim"),), *command(canvas, example)] if example and has_room else []


def ledger_line(found: CheckResult | None, canvas: Canvas, *, is_explained: bool = False) -> list[Line]:
    """Draw the line that reports whether the ledger works. Return no lines if no node was queried.

    If the summary would wrap, it is replaced by a short verdict when all is well or the cause is explained elsewhere
    (`is_explained`).
    """
    if found is None:
        return []
    state = choose_ledger_state(found)
    sign = canvas.sign(state)
    lines = wrap(canvas, sign, f"Ledger {found.summary}")
    answer = {"yes": "accepts transactions", "no": "is not accepting transactions"}.get(found.facts.get("answer", ""))
    if len(lines) == 1 or answer is None or "joined" in found.facts or not (is_explained or state == "ok"):
        return lines
    blocked = join_names(found.facts.get("not-from", "").split())
    return wrap(canvas, sign, f"Ledger {answer}", f", but not from {blocked}" if blocked else "")


# ---------------------------------------------------------------- one step


def describe_step(
    view: RunView, step: StepView, now: float, canvas: Canvas, zone: tzinfo | None = None, *, problems: bool = True
) -> list[Line]:
    """Draw the details of a step, including its state, timing, what it is waiting for, and its objects.

    If `problems` is false, only the evidence for the step's problems is shown. The latest events and log lines follow
    if there is room.
    """
    state = (f"{glyph(step.state, unicode=canvas.unicode)} {word(step.state)}", style(step.state))
    lines = wrap(canvas, state, f"{canvas.dot}{_describe_timing(step, now)}") + _list_step_facts(view, step, canvas)
    step_problems = list_step_problems(step)
    if not step_problems:
        lines += wrap_fact(canvas, "reason: ", step.reason or "")
    for problem in step_problems:
        if problems:
            lines += [(), *draw_problem(replace(problem, places=()), canvas)]
        else:
            lines += wrap_fact(canvas, "code       ", problem.code) + _draw_evidence(problem, canvas)
    lines += _list_resources(step, canvas)
    latest = [] if step_problems else history(step, canvas, zone)  # the last entries would repeat the cause
    for title, more in (("Latest", latest), ("Logs", logs(step, canvas, zone))):
        room = canvas.height - len(lines) - 2
        if more and room > 0:
            lines += [(), ((title, "bold"),), *more[-min(room, 12) :]]
    return lines


def _list_step_facts(view: RunView, step: StepView, canvas: Canvas) -> list[Line]:
    lines = wrap_fact(canvas, "chart      ", step.chart or "") + wrap_fact(canvas, "namespace  ", step.namespace or "")
    if step.state == "planned":
        lines += wrap_fact(canvas, "needs: ", ", ".join(need.label for need in view.list_needs(step) if not need.ended))
    for index, awaited in enumerate(step.waiting_for):
        lines += wrap_fact(canvas, " " * 12 if index else "waiting for ", awaited)
    return lines


def _draw_evidence(problem: Problem, canvas: Canvas) -> list[Line]:
    lines = [line for fact in problem.evidence for line in wrap(canvas, (fact, "dim"))]
    return [(), (("Evidence", "bold"),), *lines] if lines else []


def _list_resources(step: StepView, canvas: Canvas) -> list[Line]:
    lines: list[Line] = [()] if step.resources else []
    for resource in step.resources.values():
        state, label = resource.evaluate(has_failed=step.state in BAD)
        name = ((f"{resource.kind} ", "dim"), f"{resource.name} ")
        message = "" if step.state in BAD else f"  {resource.message}"
        lines += wrap(canvas, canvas.sign(state), *name, (label, style(state)), (message, "dim"))
    return lines


def describe_cluster(cluster: ClusterProgress, canvas: Canvas) -> list[Line]:
    """Draw the details of a cluster, including its gateway, domains and checks."""
    lines = wrap(canvas, (cluster.name, "bold"), ("  simulated" if cluster.simulated else "", "yellow"))
    if cluster.addresses:
        lines += wrap_fact(canvas, "gateway: ", f"{' '.join(cluster.addresses)} ({cluster.service})")
    for name, domain in cluster.domains.items():
        state = "ok" if domain.ready is not None else "waiting"
        domain_text = f"resolves to {' '.join(domain.ready)}" if domain.ready is not None else "has no records yet"
        lines += wrap(canvas, canvas.sign(state), f"{name} {domain_text}")
    for step_state, count in cluster.counts().items():
        lines += wrap(canvas, (f"{count} {word(step_state)}", style(step_state)))
    if cluster.checks:
        ok = sum(check.status == "ok" for check in cluster.checks.values())
        lines += wrap(canvas, f"{ok} of {plural(len(cluster.checks), 'check')} ok")
    return lines


def _describe_timing(step: StepView, now: float) -> str:
    if step.state == "planned":
        return f"usually {duration(step.estimate)}"
    if step.ended:
        return f"took {duration(step.duration)}" if step.started is not None else "not started"
    spent = clock(step.elapsed(now))
    attempt_text = f", attempt {step.attempt}" if step.attempt > 1 else ""
    if step.budget is None:
        return f"{spent} elapsed{attempt_text}"
    if step.awaited_nodes or step.elapsed(now) > step.budget + 1:
        return f"{spent} elapsed, limit {clock(step.budget)} without progress{attempt_text}"
    return f"{spent} elapsed, limit {clock(step.budget)}{attempt_text}"


def history(step: StepView, canvas: Canvas, zone: tzinfo | None) -> list[Line]:
    """Draw a step's events, oldest first."""
    return [line for time, text in step.history for line in wrap_fact(canvas, f"{time_of_day(time, zone)} ", text)]


def logs(step: StepView, canvas: Canvas, zone: tzinfo | None) -> list[Line]:
    """Draw the log lines from a step's containers and Helm, oldest first, with a heading whenever the source changes."""
    lines: list[Line] = []
    source = None
    for line in step.logs:
        if line.source != source:
            source = line.source
            lines += wrap(canvas, (f"{source}", "bold"))
        kind = style("warning") if line.about == "problem" else ""
        lines += wrap(canvas, (f"{time_of_day(line.time, zone)} ", "dim"), (line.text, kind), hang=9)
    return lines
