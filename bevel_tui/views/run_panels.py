"""The texts below the drawing of a run and beside its tree: what the user must do, the result, and the details of a step.

Texts are wrapped and never cut, because remedies must stay complete.
"""

from __future__ import annotations

from collections.abc import Sequence
from dataclasses import replace
from datetime import tzinfo

from bevel_tui.records.checks import CheckResult
from bevel_tui.records.events import DnsWaiting
from bevel_tui.records.findings import Finding
from bevel_tui.views.checks import choose_ledger_state, ledger
from bevel_tui.views.host_rows import HERE, list_rows_by_origin
from bevel_tui.views.host_table import draw_table, list_check_problems, state_answer
from bevel_tui.views.problems import draw_problem, from_finding
from bevel_tui.views.run_parts import ClusterView, StepView, refused
from bevel_tui.views.run_problems import draw_records, list_run_problems, list_step_problems
from bevel_tui.views.state import RunView
from bevel_tui.views.state_labels import OF_OBJECTS, Line, Span, clean, glyph, plural, style, word
from bevel_tui.views.text_width import Canvas
from bevel_tui.views.text_width import command as command  # noqa: PLC0414
from bevel_tui.views.text_width import wrap as wrap  # noqa: PLC0414
from bevel_tui.views.time_formats import clock, duration, time_of_day

#: cells of the labels in the result of a run
LABEL = 11


def without_records(view: RunView) -> list[DnsWaiting]:
    """See `RunView.list_missing_domains`."""
    return view.list_missing_domains()


def draw_needs(view: RunView, canvas: Canvas) -> list[Line]:
    """Problems and DNS records to create, with empty lines between them. Empty if the user has nothing to do."""
    problems = list_run_problems(view)
    if view.finished is not None:
        problems += list_check_problems(view.checks)[:3]
    blocks = [draw_problem(problem, canvas, evidence=len(problems) == 1 and canvas.height > 14) for problem in problems]
    domains = view.list_awaited_domains() if view.finished is None else view.list_missing_domains()
    blocks += [draw_records(domains, canvas, simulated=view.simulated)] if domains else []
    return [line for block in blocks for line in ((), *block)][1:]


def draw_result(view: RunView, canvas: Canvas) -> list[Line]:
    """What a run that has ended leaves behind, as labelled lines."""
    finished = view.finished
    if finished is None:
        return []
    lines: list[Line] = []
    if (line := ledger(view.checks)) is not None:
        lines += draw_fact(canvas, "Ledger", line.summary, choose_ledger_state(line))
    if view.checks:
        state, sentence = state_answer(list_rows_by_origin(view.checks))
        lines += draw_fact(canvas, "Names", sentence[:1].lower() + sentence[1:], state)
    if view.rolling_back:
        lines += wrap(canvas, "bevel-tui removed everything that this run had created, and changed nothing else.")
    elif finished.outcome == "interrupted" and not refused(finished):
        lines += wrap(canvas, "Everything in the clusters is kept. The next run continues where this one stopped.")
    if view.command == "destroy":
        lines += [line for notice in view.notices if notice.step is None for line in wrap(canvas, notice.text)]
    if view.simulated and finished.exit_code == 0:
        lines += draw_fact(canvas, "Sandbox", "the clusters are simulated; no containers were started")
    return lines


def draw_names(view: RunView, canvas: Canvas) -> list[Line]:
    """After a successful run: the reachability table from this machine, if it fits the canvas."""
    if view.finished is None or view.finished.exit_code != 0:
        return []
    rows = [row for row in list_rows_by_origin(view.checks).get(HERE, ()) if row.host]
    for folds in (False, True) if rows else ():
        if len(table := draw_table(rows, canvas, folds=folds)) < canvas.height:
            return [(), *(entry.line for entry in table)]
    return []


def draw_fact(canvas: Canvas, label: str, text: str, state: str = "") -> list[Line]:
    """A text beside its label, after the sign of its state."""
    sign: Span = (f"{glyph(state, unicode=canvas.unicode)} " if state else "", style(state))
    return wrap(canvas, (label.ljust(LABEL), "bold"), sign, text, hang=LABEL + len(sign[0]))


def ledger_line(found: CheckResult | None, canvas: Canvas, name: str = "Ledger") -> list[Line]:
    """Whether the ledger works, and between which nodes. Empty if no node was asked."""
    if found is None:
        return []
    state = choose_ledger_state(found)
    sign = (f"{glyph(state, unicode=canvas.unicode)} ", style(state))
    return wrap(canvas, (f"{name} ", "bold"), sign, clean(found.summary), hang=len(name) + 3)


def problem(finding: Finding, canvas: Canvas) -> list[Line]:
    """A finding with its place and its remedy."""
    return draw_problem(from_finding(finding), canvas)


# ---------------------------------------------------------------- one step


def about(
    view: RunView, step: StepView, now: float, canvas: Canvas, zone: tzinfo | None = None, *, problems: bool = True
) -> list[Line]:
    """The details of a step: state, times, what it waits for, and its objects.

    `problems`: include its problems; otherwise only their evidence. If there is room, the latest events and log lines follow.
    """
    lines = wrap(
        canvas,
        (f"{glyph(step.state, unicode=canvas.unicode)} {word(step.state)}", style(step.state)),
        f"{canvas.dot}{_time_text(step, now)}",
    )
    step_facts = [step.kind, step.chart and f"chart {step.chart}", step.namespace and f"namespace {step.namespace}"]
    lines += wrap(canvas, (canvas.dot.join(filter(None, step_facts)), "dim"))
    if step.state == "planned" and step.needs:
        open_ = [view.steps[n].label for n in step.needs if n in view.steps and not view.steps[n].ended]
        if open_:
            lines += wrap(canvas, ("needs: ", "dim"), ", ".join(open_), hang=7)
    for index, item in enumerate(step.waiting_for):
        lines += wrap(canvas, ("waiting for " if not index else " " * 12, "dim"), item, hang=12)
    step_problems = list_step_problems(step)
    if step.reason and not step_problems:
        lines += wrap(canvas, ("reason: ", "dim"), step.reason, hang=8)
    for each in step_problems:
        if problems:
            lines += [(), *draw_problem(replace(each, places=()), canvas)]
        else:
            lines += [line for fact in each.evidence for line in wrap(canvas, (f"| {fact}", "dim"))]
    if step.resources:
        lines.append(())
    for resource in step.resources.values():
        state = OF_OBJECTS.get(resource.state, "planned")
        message_span = (f"  {resource.message}", "dim")
        lines += wrap(
            canvas,
            (f"{glyph(state, unicode=canvas.unicode)} ", style(state)),
            (f"{resource.kind} ", "dim"),
            f"{resource.name} ",
            (resource.state, style(state)),
            message_span,
        )
    latest = [] if step_problems else history(step, canvas, zone)  # its last entries repeat the cause
    for title, more in (("Latest", latest), ("Logs", logs(step, canvas, zone))):
        room = canvas.height - len(lines) - 2
        if more and room > 0:
            lines += [(), ((title, "bold"),), *more[-min(room, 12) :]]
    return lines


def about_cluster(cluster: ClusterView, canvas: Canvas) -> list[Line]:
    """The details of a cluster: gateway, domains and checks."""
    lines = wrap(canvas, (cluster.name, "bold"), ("  simulated" if cluster.simulated else "", "yellow"))
    if cluster.addresses:
        lines += wrap(canvas, ("gateway: ", "dim"), f"{' '.join(cluster.addresses)} ({cluster.service})", hang=9)
    for name, domain in cluster.domains.items():
        state = "ok" if domain.ready is not None else "waiting"
        domain_text = f"leads to {' '.join(domain.ready)}" if domain.ready is not None else "has no records yet"
        lines += wrap(canvas, (f"{glyph(state, unicode=canvas.unicode)} ", style(state)), f"{name} {domain_text}")
    for step_state, count in cluster.counts().items():
        lines += wrap(canvas, (f"{count} {word(step_state)}", style(step_state)))
    if cluster.checks:
        ok = sum(check.status == "ok" for check in cluster.checks.values())
        lines += wrap(canvas, f"{ok} of {plural(len(cluster.checks), 'check')} ok")
    return lines


def _time_text(step: StepView, now: float) -> str:
    if step.state == "planned":
        return f"usually {duration(step.estimate)}"
    if step.ended:
        return f"took {duration(step.duration)}" if step.started is not None else "not started"
    spent = clock(step.elapsed(now))
    attempt_text = f", attempt {step.attempt}" if step.attempt > 1 else ""
    if step.budget is None:
        return f"{spent} elapsed{attempt_text}"
    return f"{spent} elapsed, limit {clock(step.budget)}{attempt_text}"


def history(step: StepView, canvas: Canvas, zone: tzinfo | None) -> list[Line]:
    """The events of a step, oldest first."""
    lines: list[Line] = []
    for time, text in step.history:
        lines += wrap(canvas, (f"{time_of_day(time, zone)} ", "dim"), text, hang=9)
    return lines


def logs(step: StepView, canvas: Canvas, zone: tzinfo | None) -> list[Line]:
    """Log lines of a step's containers and of Helm, oldest first. A new source is named once."""
    lines: list[Line] = []
    source = None
    for line in step.logs:
        if line.source != source:
            source = line.source
            lines += wrap(canvas, (f"{source}", "bold"))
        kind = style("warning") if line.about == "problem" else ""
        lines += wrap(canvas, (f"{time_of_day(line.time, zone)} ", "dim"), (line.text, kind), hang=9)
    return lines


def list_keys(canvas: Canvas, title: str, keys: Sequence[tuple[str, str]]) -> list[Line]:
    """Keys and what each one does, beside a label. A line never ends within an entry."""
    lines: list[Line] = [((title.ljust(LABEL), "bold"),)]
    used = LABEL
    for key, words in keys:
        width = len(f"{key} {words}")
        if used + width > canvas.width:
            lines.append(((" " * LABEL, ""),))
            used = LABEL
        gap = " " * min(3, max(0, canvas.width - used - width))
        lines[-1] += ((key, "cyan"), (f" {words}{gap}", ""))
        used += width + 3
    return lines
