"""The texts below the drawing of a run and beside its tree: what the user must do, the result, and the details of a step.

Texts are wrapped and never cut, because remedies must stay complete.
"""

from __future__ import annotations

from dataclasses import replace
from datetime import tzinfo

from bevel_tui.records.checks import CheckResult
from bevel_tui.records.findings import Finding
from bevel_tui.records.text.enumerations import join_names
from bevel_tui.views.checks import choose_ledger_state, ledger
from bevel_tui.views.deployment.run_problems import (
    draw_records,
    list_failed_checks,
    list_run_problems,
    list_step_problems,
)
from bevel_tui.views.host_rows import list_rows_by_origin
from bevel_tui.views.host_table import state_answer
from bevel_tui.views.problems import draw_problem, draw_problem_frame, from_finding
from bevel_tui.views.run_parts import BAD, ClusterProgress, StepView, refused
from bevel_tui.views.state import RunView
from bevel_tui.views.state_labels import Line, glyph, plural, style, word
from bevel_tui.views.text_width import Canvas, command, draw_frame, wrap
from bevel_tui.views.time_formats import clock, duration, time_of_day


def draw_needs(view: RunView, canvas: Canvas) -> list[Line]:
    """A frame for each problem and for the DNS records to create. Empty if the user has nothing to do."""
    titled = [*(("", problem) for problem in list_run_problems(view)), *list_failed_checks(view)[:3]]
    evidence = len(titled) == 1 and canvas.height > 14
    lines = [
        line for title, each in titled for line in draw_problem_frame(each, canvas, evidence=evidence, title=title)
    ]
    domains = view.list_awaited_domains() if view.finished is None else view.list_missing_domains()
    return [*lines, *draw_records(view, domains, canvas)]


def draw_result(view: RunView, canvas: Canvas, *, example: str = "") -> list[Line]:
    """What a run that has ended leaves behind: what was verified, and how to connect. `example` is a call to paste."""
    finished = view.finished
    if finished is None:
        return []
    lines: list[Line] = []
    if view.rolling_back:
        lines += wrap(canvas, "bevel-tui removed everything that this run had created, and changed nothing else.")
    elif finished.outcome == "interrupted" and not refused(finished):
        lines += wrap(canvas, "Everything in the clusters is kept. The next run resumes from this point.")
    if view.command == "destroy":
        lines += [line for notice in view.notices if notice.step is None for line in wrap(canvas, notice.text)]
    inner = Canvas(canvas.width - 4, canvas.height)
    addresses = _list_addresses(view, inner, example) if finished.exit_code == 0 else []
    if verified := _list_verified(view, inner):
        note = "simulated: no containers were started" if view.simulated else ""
        lines += draw_frame(verified, canvas, [("Checks" if finished.exit_code else "Verified", "bold")], note=note)
    if addresses:
        lines += draw_frame(addresses, canvas, [("Connect", "bold")])
    return lines


def _list_verified(view: RunView, canvas: Canvas) -> list[Line]:
    if not view.checks:
        return []
    state, sentence = state_answer(list_rows_by_origin(view.checks))
    lines = wrap(canvas, (f"{glyph(state)} ", style(state)), sentence)
    if state == "failed":
        return [*lines, *ledger_line(ledger(view.checks), canvas, is_explained=True)]
    if (line := ledger(view.checks)) is not None:
        state = choose_ledger_state(line)
        lines += wrap(canvas, (f"{glyph(state)} ", style(state)), f"Ledger {line.summary}")
    return lines


def _list_addresses(view: RunView, canvas: Canvas, example: str) -> list[Line]:
    """One address of each organization. A large terminal also has the call."""
    endpoints = [endpoint for endpoint in view.endpoints if endpoint.exposed and endpoint.is_main]
    is_tall = canvas.height > 14
    shown = endpoints[: 8 if is_tall else 3]
    width = max((len(endpoint.organization) for endpoint in shown), default=0) + 2
    lines = [
        line for each in shown for line in wrap(canvas, (each.organization.ljust(width), "dim"), each.url, hang=width)
    ]
    if len(endpoints) > len(shown):
        lines.append(((f"and {len(endpoints) - len(shown)} more", "dim"),))
    has_room = is_tall and all(
        len(part) + 4 <= canvas.width for part in example.split()
    )  # the key for copying has it, too
    return [*lines, (), *command(canvas, example, indent=0)] if lines and example and has_room else lines


def ledger_line(found: CheckResult | None, canvas: Canvas, *, is_explained: bool = False) -> list[Line]:
    """Whether the ledger works. Empty if no node was asked.

    A summary that needs more than one line gives way to the bare answer, if all is well or the cause `is_explained` elsewhere.
    """
    if found is None:
        return []
    state = choose_ledger_state(found)
    sign = (f"{glyph(state, unicode=canvas.unicode)} ", style(state))
    lines = wrap(canvas, sign, f"Ledger {found.summary}")
    answer = {"yes": "takes transactions", "no": "takes no transactions"}.get(found.facts.get("answer", ""))
    if len(lines) == 1 or answer is None or not (is_explained or state == "ok"):
        return lines
    blocked = join_names(found.facts.get("not-from", "").split())
    return wrap(canvas, sign, f"Ledger {answer}", f", but not from {blocked}" if blocked else "")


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
    for label, value in (("chart", step.chart), ("namespace", step.namespace)):
        lines += wrap(canvas, (f"{label:<11}", "dim"), value, hang=11) if value else []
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
        elif each.evidence:
            lines += [
                (),
                (("Evidence", "bold"),),
                *(line for fact in each.evidence for line in wrap(canvas, (fact, "dim"))),
            ]
    if step.resources:
        lines.append(())
    for resource in step.resources.values():
        state, label = resource.judge(has_failed=step.state in BAD)
        message_span = (f"  {resource.message}" if step.state not in BAD else "", "dim")
        lines += wrap(
            canvas,
            (f"{glyph(state, unicode=canvas.unicode)} ", style(state)),
            (f"{resource.kind} ", "dim"),
            f"{resource.name} ",
            (label, style(state)),
            message_span,
        )
    latest = [] if step_problems else history(step, canvas, zone)  # its last entries repeat the cause
    for title, more in (("Latest", latest), ("Logs", logs(step, canvas, zone))):
        room = canvas.height - len(lines) - 2
        if more and room > 0:
            lines += [(), ((title, "bold"),), *more[-min(room, 12) :]]
    return lines


def about_cluster(cluster: ClusterProgress, canvas: Canvas) -> list[Line]:
    """The details of a cluster: gateway, domains and checks."""
    lines = wrap(canvas, (cluster.name, "bold"), ("  simulated" if cluster.simulated else "", "yellow"))
    if cluster.addresses:
        lines += wrap(canvas, ("gateway: ", "dim"), f"{' '.join(cluster.addresses)} ({cluster.service})", hang=9)
    for name, domain in cluster.domains.items():
        state = "ok" if domain.ready is not None else "waiting"
        domain_text = f"resolves to {' '.join(domain.ready)}" if domain.ready is not None else "has no records yet"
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
