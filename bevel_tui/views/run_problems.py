"""What a run needs from its user: problems, each cause once, and DNS records to create."""

from __future__ import annotations

from collections.abc import Sequence

from bevel_tui.records.events import DnsWaiting
from bevel_tui.records.problem import Problem
from bevel_tui.views.problems import from_finding, from_run, merge_equal
from bevel_tui.views.run_parts import BAD, StepView
from bevel_tui.views.run_topics import name_place
from bevel_tui.views.state import RunView
from bevel_tui.views.state_labels import Line, glyph, plural, style
from bevel_tui.views.text_width import Canvas, wrap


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


def draw_records(domains: Sequence[DnsWaiting], canvas: Canvas, *, simulated: Sequence[str] = ()) -> list[Line]:
    """The records that a run waits for, as one table for each party that creates them, and the answers so far."""
    by_actor: dict[str, list[DnsWaiting]] = {}
    for event in domains:
        by_actor.setdefault(
            "sandbox" if event.mode == "manual" and event.cluster in simulated else event.mode, []
        ).append(event)
    lines: list[Line] = []
    for actor, events in by_actor.items():
        records = [record for event in events for record in event.records]
        subject = "this DNS record" if len(records) == 1 else f"these {plural(len(records), 'DNS record')}"
        verb = {"external-dns": "external-dns creates", "rfc2136": "bevel-tui sends", "sandbox": "The sandbox creates"}
        sign = (f"{glyph('waiting', unicode=canvas.unicode)} ", style("waiting"))
        lines += wrap(canvas, sign, (f"{verb.get(actor, 'Create')} {subject}.", "bold"), " The run then continues.")
        width = max((len(record.name) for record in records), default=0) + 1
        for record in records:
            name, rest = (record.name + ".").ljust(width), f"  {record.ttl}  IN {record.type}  "
            lines += wrap(canvas, "    ", (name, "cyan"), (rest, "dim"), (record.value, "cyan"), hang=6)
        answers = dict.fromkeys(pair for event in events for pair in event.servers.items())
        for server, answer in answers:
            lines += wrap(canvas, (f"  Name server {server} answers: {answer}", "dim"), hang=4)
    return lines
