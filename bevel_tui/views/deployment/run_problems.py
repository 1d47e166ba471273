"""What a run needs from its user: problems, each cause once, and DNS records to create."""

from __future__ import annotations

from collections.abc import Sequence

from bevel_tui.records.events import DnsWaiting
from bevel_tui.records.problem import Problem
from bevel_tui.views.deployment.run_topics import name_place
from bevel_tui.views.problems import from_finding, from_run, merge_equal
from bevel_tui.views.run_parts import BAD, StepView
from bevel_tui.views.state import RunView
from bevel_tui.views.state_labels import Line, glyph, plural, style
from bevel_tui.views.text_width import Canvas, draw_frame, wrap
from bevel_tui.views.time_formats import duration

#: who creates the records of a DNS mode, if the user does not
_CREATORS = {"external-dns": "external-dns creates", "rfc2136": "bevel-tui sends", "sandbox": "The sandbox creates"}


def list_step_problems(step: StepView) -> list[Problem]:
    """The findings of a step, or else the reason of its failure."""
    place = name_place(step)
    problems = [from_finding(finding, place) for finding in step.findings]
    is_explained = any(finding.severity == "error" or finding.cause == step.reason for finding in step.findings)
    if step.state in BAD and not is_explained:
        problems.append(Problem(step.reason or "The step failed.", step.remedy or "", places=(place,)))
    return problems


def list_run_problems(view: RunView) -> list[Problem]:
    """The open problems of a run, errors first. Failed checks are not among them: the reachability table has those."""
    finished = view.finished
    if finished is not None and finished.exit_code == 0:
        return []
    has_failed_checks = any(check.status == "failed" for check in view.checks)
    problems = [from_finding(finding) for step, finding in view.open_findings if step is None]
    for step in view.steps.values():
        is_explained = step.kind == "check" and has_failed_checks and not step.findings
        if (step.state == "running" or step.state in BAD) and not is_explained:
            problems += list_step_problems(step)
    if (
        finished is not None
        and finished.error
        and not problems
        and finished.outcome not in ("interrupted", "unreachable")
    ):
        problems.append(from_run(finished))
    return sorted(merge_equal(problems), key=lambda problem: problem.severity != "error")


def draw_records(view: RunView, domains: Sequence[DnsWaiting], canvas: Canvas, *, keys: Line = ()) -> list[Line]:
    """The records that a run waits for, in one frame for each party that creates them, and the answers so far."""
    by_actor: dict[str, list[DnsWaiting]] = {}
    for event in domains:
        is_rehearsed = event.mode == "manual" and event.cluster in view.simulated
        by_actor.setdefault("sandbox" if is_rehearsed else event.mode, []).append(event)
    inner, frames = Canvas(canvas.width - 4), []
    for actor, events in by_actor.items():
        records = [record for event in events for record in event.records]
        width = max((len(record.name) for record in records), default=0) + 1
        lines: list[Line] = []
        for record in records:
            name, rest = (record.name + ".").ljust(width), f"  {record.ttl}  IN {record.type}  "
            lines += wrap(inner, (name, "bold"), (rest, "dim"), (record.value, "bold"), hang=4)
        for server, answer in dict.fromkeys(pair for event in events for pair in event.servers.items()):
            lines += wrap(inner, (f"Name server {server} answers: {answer}", "dim"))
        if view.finished is None:
            lines += wrap(inner, "The deployment resumes by itself when the records exist.")
        state = "running" if actor in _CREATORS else "warning"
        title = f"{glyph(state, unicode=canvas.unicode)} {_CREATORS.get(actor, 'Create')} {plural(len(records), 'DNS record')}"
        budget = min((s.budget for e in events if (s := view.steps.get(e.step)) and s.budget), default=0)
        note = f"time limit: {duration(budget)}" if budget and view.finished is None else ""
        frames += draw_frame(lines, canvas, [(title, style(state))], edge=style(state), note=note, foot=keys)
    return frames
