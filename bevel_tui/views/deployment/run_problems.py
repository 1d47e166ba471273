"""What a run needs from its user: problems, each cause once, and DNS records to create."""

from __future__ import annotations

from collections.abc import Sequence
from contextlib import suppress
from dataclasses import replace

from bevel_tui.records.events import DnsWaiting
from bevel_tui.records.problem import Problem
from bevel_tui.views.checks import ledger
from bevel_tui.views.deployment.run_topics import name_place
from bevel_tui.views.host_table import list_check_problems
from bevel_tui.views.problems import from_check, from_finding, from_run, merge_equal
from bevel_tui.views.run_parts import BAD, StepView, refused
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
    """The open problems of a run, errors first. Failed checks are not among them: see `list_failed_checks`."""
    finished = view.finished
    if finished is not None and finished.exit_code == 0:
        return []
    problems = [from_finding(finding) for step, finding in view.open_findings if step is None]
    has_failed_checks = any(check.status == "failed" for check in view.checks)
    # the error of a refusal has the details, such as the output of a build
    for step in view.steps.values() if finished is None or not refused(finished) else ():
        is_explained = step.kind == "check" and has_failed_checks and not step.findings
        if (step.state == "running" or step.state in BAD) and not is_explained:
            problems += list_step_problems(step)
    if finished is not None and finished.error and finished.outcome not in ("interrupted", "unreachable"):
        problems = problems or [from_run(finished)]
    return sorted(merge_equal(problems), key=lambda problem: problem.severity != "error")


def list_failed_checks(view: RunView) -> list[tuple[str, Problem]]:
    """A title and a problem for each cause of failed checks, also while they are repeated. Warnings wait for the end."""
    retried = [attempt.result for attempt in view.list_failing_links()]
    repeated = {(check.id, check.target, check.vantage) for check in retried}
    checks = [check for check in view.checks if view.finished is not None or check.status == "failed"]
    checks = [check for check in checks if (check.id, check.target, check.vantage) not in repeated]
    problems = list_check_problems(check for check in checks if check.id != "ledger-works")
    line = ledger(checks)
    if line is not None and line.status == "failed" and all(each.severity != "error" for each in problems):
        problems.insert(0, replace(from_check(line), cause=f"Ledger {line.summary}", places=()))
    titled = [("A check has failed" if each.severity == "error" else "A check warns", each) for each in problems]
    return titled + [
        ("A check fails, and is repeated", replace(each, severity="warning")) for each in list_check_problems(retried)
    ]


def list_record_texts(domains: Sequence[DnsWaiting]) -> list[tuple[str, str]]:
    """The records of all these domains in each format, as (title, text). A format for one zone has a text for each."""
    from bevel_tui.reachability.dns import record_formats

    changes = [change for domain in domains for change in record_formats.get_changes(domain)]
    zones = {change.zone: [each for each in changes if each.zone == change.zone] for change in changes}
    texts = []
    for form in record_formats.FORMS if changes else ():
        title = f"DNS records: {form}"
        with suppress(ValueError):  # this format cannot express these records
            if form == "external-dns":
                texts.append((title, "\n".join(record_formats.render_domain(domain, form) for domain in domains)))
            elif form in record_formats.SINGLE_ZONE_FORMS and len(zones) > 1:
                texts += [(f"{title}, {zone}", record_formats.render_changes(own, form)) for zone, own in zones.items()]
            else:
                texts.append((title, record_formats.render_changes(changes, form)))
    return texts


def draw_records(view: RunView, domains: Sequence[DnsWaiting], canvas: Canvas) -> list[Line]:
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
        for step in (view.steps[event.step] for event in events if event.step in view.steps):
            lines += [line for obstacle in step.waiting_for[1:] for line in wrap(inner, (obstacle, style("warning")))]
        state = "running" if actor in _CREATORS else "warning"
        title = f"{glyph(state, unicode=canvas.unicode)} {_CREATORS.get(actor, 'Create')} {plural(len(records), 'DNS record')}"
        if view.finished is not None:
            state, title = "warning", f"! Still missing: {plural(len(records), 'DNS record')}"
        budget = min((s.budget for e in events if (s := view.steps.get(e.step)) and s.budget), default=0)
        note = f"time limit: {duration(budget)}" if budget and view.finished is None else ""
        frames += draw_frame(lines, canvas, [(title, style(state))], edge=style(state), note=note)
    return frames
