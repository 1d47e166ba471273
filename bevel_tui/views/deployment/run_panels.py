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
from bevel_tui.text.display.state_labels import Line, draw_sign, glyph, plural, style, word
from bevel_tui.text.display.text_width import Canvas, command, draw_frame, wrap, wrap_fact
from bevel_tui.text.display.time_formats import clock, duration, time_of_day
from bevel_tui.text.enumerations import join_names
from bevel_tui.views.checks import choose_ledger_state, ledger
from bevel_tui.views.deployment.run_changes import SHORT_LIST, draw_run_changes
from bevel_tui.views.deployment.run_problems import TALL, list_step_problems
from bevel_tui.views.deployment.run_results import collect_results, list_open_access
from bevel_tui.views.findings.problems import draw_problem
from bevel_tui.views.hosts.link_details import summarize_grid
from bevel_tui.views.hosts.link_grid import build_run_grid
from bevel_tui.views.run_parts import BAD, ClusterProgress, StepView, refused
from bevel_tui.views.state import RunView


def draw_result(view: RunView, canvas: Canvas, *, example: str = "", open_items: Sequence[Line] = ()) -> list[Line]:
    """Draw the result of a finished run, showing what was verified and how to connect.

    `example` is a command to paste, and `open_items` is the frame that lists what is still open.
    """
    finished = view.finished
    if finished is None:
        return []
    lines = [line for sentence in _list_remarks(view, finished) for line in wrap(canvas, sentence)]
    if any(step.existed for step in view.steps.values()):  # the board already shows a new network
        lines += draw_run_changes(view, canvas, most=SHORT_LIST, is_alone=True)
    inner = Canvas(canvas.width - 4, canvas.height)
    verified = _list_verified(view, inner)
    if verified:
        note = "simulated: no containers were started" if view.simulated else ""
        lines += draw_frame(verified, canvas, [("Checks" if finished.exit_code else "Verified", "bold")], note=note)
    lines += open_items
    addresses = _list_addresses(view, inner) if finished.exit_code == 0 else []
    if addresses:
        lines += draw_frame(addresses + _draw_example(example, inner), canvas, [("Connect", "bold")])
    return lines


def _list_remarks(view: RunView, finished: RunFinished) -> Iterator[str]:
    if view.rolling_back:
        yield "bevel-tui removed everything that this run created. Nothing else was changed."
    elif finished.outcome == "interrupted" and not refused(finished):
        yield "The clusters are left as they are. The next run resumes from this point."
    if view.command == "destroy" and finished.outcome == "ok":
        results = collect_results(view)
        yield from (*results.losses, *results.risks, *results.warnings, *results.changes, *results.notes)
    elif view.command == "destroy":
        yield from (notice.text for notice in view.notices if notice.step is None)
    elif finished.outcome not in ("ok", "unreachable"):
        yield from list_open_access(view)


def _list_verified(view: RunView, canvas: Canvas) -> list[Line]:
    if not view.checks:
        return []
    state, sentence = summarize_grid(build_run_grid(view))
    lines = wrap(canvas, draw_sign(state), sentence)
    if state == "failed":
        return [*lines, *ledger_line(ledger(view.checks), canvas, is_explained=True)]
    line = ledger(view.checks)
    if line is not None:
        lines += wrap(canvas, draw_sign(choose_ledger_state(line)), f"Ledger {line.summary}")
    return lines


def _list_addresses(view: RunView, canvas: Canvas) -> list[Line]:
    """List one address for each organization."""
    endpoints = [endpoint for endpoint in view.endpoints if endpoint.exposed and endpoint.is_main]
    order = {name: number for number, name in enumerate(view.clusters)}
    endpoints.sort(key=lambda endpoint: order.get(endpoint.cluster, len(order)))
    shown = endpoints[: 8 if canvas.height > TALL else 3]
    width = max((len(endpoint.organization) for endpoint in shown), default=0) + 2
    lines = [line for each in shown for line in wrap_fact(canvas, each.organization.ljust(width), each.url)]
    if len(endpoints) > len(shown):
        lines.append(((f"and {len(endpoints) - len(shown)} more", "dim"),))
    return lines


def _draw_example(example: str, canvas: Canvas) -> list[Line]:
    """Draw the example command if the terminal is large enough. The user can copy it even if it is not shown."""
    has_room = canvas.height > TALL and all(len(part) + 4 <= canvas.width for part in example.split())
    return (
        [(), (("To test the connection:", "dim"),), *command(canvas, example, indent=0)] if example and has_room else []
    )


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
