"""Show what needs the user's attention during a run: problems, grouped by cause, and DNS records to create."""

from __future__ import annotations

from collections.abc import Iterator, Sequence
from contextlib import suppress
from dataclasses import replace

from bevel_tui.diagnosis.explanation.groups import normalize_sentence
from bevel_tui.reachability.dns import record_formats
from bevel_tui.records.checks import CheckResult
from bevel_tui.records.commands import DIAGNOSE
from bevel_tui.records.dns import DomainState
from bevel_tui.records.events import STEP_AWAITED, DnsChange, DnsWaiting
from bevel_tui.records.findings import Facts, Finding
from bevel_tui.records.problem import Problem
from bevel_tui.records.remedy import advise, make_remedy
from bevel_tui.text.display.state_labels import Line, glyph, plural, style
from bevel_tui.text.display.text_width import Canvas, draw_frame, wrap
from bevel_tui.text.display.time_formats import duration
from bevel_tui.text.enumerations import join_names
from bevel_tui.views.checks import ledger
from bevel_tui.views.deployment.step_names import qualify_step_name
from bevel_tui.views.findings.problems import from_check, from_finding, from_run, merge_equal
from bevel_tui.views.hosts.host_table import list_check_problems
from bevel_tui.views.run_parts import BAD, StepView, refused
from bevel_tui.views.state import RunView

#: who creates the records in each DNS mode, if not the user
_CREATORS = {
    "external-dns": "external-dns is creating",
    "rfc2136": "bevel-tui is sending",
    "sandbox": "The sandbox is creating",
}
#: seconds within which a sandbox creates the records, unless a fault prevents it
_SANDBOX_DELAY = 15.0
_SANDBOX_OVERDUE = "The sandbox did not create them (see the record-missing fault). You can add them with nsupdate."
_CONTINUE = advise("The same deployment continues where this one stopped; to look for the cause, run ", DIAGNOSE, ".")
_JOB_FAILURES = ("JOB-BACKOFF", "JOB-NO-RESULT")
#: These only say that a container has exited, so any other error of its pod says more.
_CONTAINER_FAILURES = ("POD-CRASH", "POD-INIT")


def draw_open_records(view: RunView, canvas: Canvas, now: float) -> list[Line]:
    """Draw the missing DNS records, in one frame for each party that creates them."""
    by_actor: dict[str, list[DnsWaiting]] = {}
    for event in list_open_domains(view):
        by_actor.setdefault("sandbox" if _is_created_by_sandbox(view, event) else event.mode, []).append(event)
    return [line for actor, events in by_actor.items() for line in _frame_records(view, actor, events, canvas, now)]


def list_step_problems(step: StepView, *, is_brief: bool = True) -> list[Problem]:
    """Return a step's findings as problems, plus the reason for its failure if no finding explains it."""
    place = qualify_step_name(step)
    # A check is only where a fault has shown, so its findings keep their own location.
    findings = _select_findings(step, is_brief=is_brief)
    if not is_brief:
        findings = [one.with_facts(Facts()) if one.code in _JOB_FAILURES else one for one in findings]
    affected = {"check": None, "links": ""}.get(step.kind, place)
    problems = [from_finding(finding, affected) for finding in findings]
    is_explained = any(finding.severity == "error" or finding.cause == step.reason for finding in step.findings)
    is_explained |= step.kind == "links" and bool(step.findings)
    if step.state in BAD and not is_explained:
        remedy = step.remedy or (_CONTINUE if step.state == "timed-out" else "")
        problems.append(Problem(step.reason or "The step failed.", make_remedy(remedy).spell(), places=(place,)))
    return problems


def _select_findings(step: StepView, *, is_brief: bool) -> list[Finding]:
    """Put a step's broken paths first, with one of its other findings. Each container would repeat the same error."""
    findings = list(step.findings)
    for job in (finding for finding in step.findings if finding.code in _JOB_FAILURES):
        findings = _explain_failed_job(step, job, findings, is_brief=is_brief)
    traced = [finding for finding in findings if finding.trace is not None]
    others = [finding for finding in reversed(findings) if finding.trace is None]
    if not (traced and others):
        return findings
    worst = min(others, key=lambda finding: (not finding.terminal, finding.severity != "error"))
    return [*traced, worst.with_advice("Repair the path first. If the step still fails: " + worst.advice)]


def _explain_failed_job(step: StepView, job: Finding, findings: Sequence[Finding], *, is_brief: bool) -> list[Finding]:
    """Merge a failed Job with what explains it: a broken path of its step, or else its pods' best finding.

    The Job and its pods' other findings only repeat that. With `is_brief`, the Job's cause becomes evidence instead.
    """
    paths = [one for one in findings if one.trace is not None and step.kind != "check"]
    owner = (job.cluster, job.namespace, job.name)
    of_pods = [one for one in findings if (one.cluster, one.namespace, one.facts.job) == owner]
    ranked = sorted(of_pods, key=lambda one: (one.severity != "error", one.code in _CONTAINER_FAILURES))
    best = next(iter((*paths, *ranked)), None)
    if best is None:
        return list(findings)
    cause = best if best.severity == "error" else best.model_copy(update={"severity": job.severity})
    if is_brief:
        explained = [cause.model_copy(update={"evidence": (*cause.evidence, job.cause)})]
    else:
        explained = [cause, job, *(one for one in of_pods if one is not best)]
    merged = (best, job, *of_pods)
    index = min(map(findings.index, merged))
    return [*findings[:index], *explained, *(one for one in findings[index:] if one not in merged)]


def list_run_problems(view: RunView, *, is_brief: bool = True) -> list[Problem]:
    """Return a run's unresolved problems, errors first. For failed checks, see `list_failed_checks`.

    Reports turn off `is_brief`, because scripts look for a failed Job's own entry, with its error in the cause.
    """
    finished = view.finished
    if finished is not None and finished.exit_code == 0:
        return []
    problems = [from_finding(finding) for step, finding in view.open_findings if step is None]
    if finished is None or not refused(
        finished
    ):  # if the run was refused, its error has the details, such as build output
        problems += (problem for _, problem in list_problems_of_steps(view, is_brief=is_brief))
    if finished is not None and finished.error and finished.outcome not in ("interrupted", "unreachable"):
        problems = problems or [from_run(finished)]
    return sorted(merge_equal(problems), key=lambda problem: problem.severity != "error")


def list_problems_of_steps(view: RunView, *, is_brief: bool) -> Iterator[tuple[StepView, Problem]]:
    """Yield the problems of the running and failed steps, each with its step.

    Problems that differ only in the node they name all get the text of the first one, so that they are drawn as a
    single cause.
    """
    first_problems: dict[tuple[str, ...], Problem] = {}
    has_failed_checks = any(check.status == "failed" for check in view.checks)
    has_other_failure = any(step.code != STEP_AWAITED for step in view.list_steps(*BAD))
    interrupted = [step for step in view.list_steps("cancelled") if step.stall is not None and step.stall.causes]
    steps = [*view.list_steps("running", *BAD), *interrupted]
    # A link step's warning would repeat the cause of a step that the link has held up.
    others = [step for step in steps if step.kind != "links"]
    repeated = {one.id for step in others for one in step.findings} | {step.remedy for step in others}
    for step in steps:
        is_explained = step.kind == "check" and has_failed_checks and not step.findings
        is_explained |= step.code == STEP_AWAITED and has_other_failure and not step.findings
        if step.kind == "links" and step.findings:
            is_explained = all(one.id in repeated or one.remedy in repeated for one in step.findings)
        names = (step.label, *(finding.name for finding in step.findings))
        for problem in () if is_explained else list_step_problems(step, is_brief=is_brief):
            is_distinct = problem.severity == "error" or step.kind == "links"
            words = (normalize_sentence(problem.cause, names), problem.remedy) if is_distinct else ()
            first = first_problems.setdefault((problem.code, *words), problem)
            yield step, replace(problem, cause=first.cause, remedy=first.remedy)


def list_failed_checks(view: RunView) -> list[Problem]:
    """Return a problem for each cause of failed checks, including checks that are being retried.

    Warnings are included only after the run has finished.
    """
    retried = [attempt.result for attempt in view.list_failing_links()]
    repeated = {(check.id, check.target, check.vantage) for check in retried}
    checks = [check for check in view.checks if (check.id, check.target, check.vantage) not in repeated]
    checks = [check for check in checks if view.finished is not None or check.status == "failed"]
    problems = _explain_checks(checks, has_cause=bool(view.list_check_causes()))
    return [*problems, *(replace(problem, severity="warning") for problem in list_check_problems(retried))]


def _explain_checks(checks: Sequence[CheckResult], *, has_cause: bool) -> list[Problem]:
    """Return the problems behind the checks.

    A failed ``ledger-works`` check is included only if no other check has failed, and no cause is known.
    """
    problems = list_check_problems(check for check in checks if check.id != "ledger-works")
    line = ledger(checks)
    is_explained = has_cause or any(problem.severity == "error" for problem in problems)
    if line is not None and line.status == "failed" and not is_explained:
        problems.insert(0, replace(from_check(line), cause=f"Ledger {line.summary}", places=()))
    return problems


def list_open_domains(view: RunView) -> list[DnsWaiting]:
    """Return the domains that a run is waiting for, or whose records were still missing when it finished."""
    return view.list_awaited_domains() if view.finished is None else view.list_missing_domains()


def list_wrong_records(domains: Sequence[DnsWaiting]) -> list[DnsChange]:
    """Return the changes for DNS names that already have records with the wrong values."""
    return [
        change
        for domain in domains
        for change in domain.changes
        if {record.value for record in change.present or ()} - {record.value for record in change.wanted}
    ]


def list_record_texts(domains: Sequence[DnsWaiting | DomainState]) -> list[tuple[str, str]]:
    """Return (title, text) for the domains' records in each format. Single-zone formats get one entry per zone."""
    changes = [change for domain in domains for change in record_formats.get_changes(domain)]
    if not changes:
        return []
    zones: dict[str | None, list[DnsChange]] = {}
    for change in changes:
        zones.setdefault(change.zone, []).append(change)
    guesses = join_names(list(dict.fromkeys(change.zone for change in changes if change.is_zone_guessed)))
    texts = []
    for form in record_formats.FORMS:
        title = f"DNS records: {form}"
        if guesses and form in record_formats.ZONE_NAMING_FORMS:
            title += f" (zone unknown, assuming {guesses})"
        with suppress(ValueError):  # this format cannot express these records
            if form == "external-dns":
                texts.append((title, "\n".join(record_formats.render_domain(domain, form) for domain in domains)))
            elif form in record_formats.SINGLE_ZONE_FORMS and len(zones) > 1:
                texts += [(f"{title}, {zone}", record_formats.render_changes(own, form)) for zone, own in zones.items()]
            else:
                texts.append((title, record_formats.render_changes(changes, form)))
    return texts


def write_sandbox_update(view: RunView) -> str:
    """Return a command that sends the missing records to the sandbox's name server, or an empty string for real
    clusters.
    """
    domains = [domain for domain in list_open_domains(view) if _is_created_by_sandbox(view, domain)]
    host, _, port = next((server for each in domains for server in each.servers), "").rpartition(":")
    if not host.startswith("127."):
        return ""
    changes = [change for each in domains for change in record_formats.get_changes(each)]
    return f"nsupdate <<'END'\nserver {host} {port}\n{record_formats.render_changes(changes, 'nsupdate')}\nEND"


def is_sandbox_creating_records(view: RunView, now: float) -> bool:
    """Return whether the sandbox is still expected to create all awaited records, so the user has nothing to do."""
    domains = view.list_awaited_domains()
    steps = [view.steps[domain.step] for domain in domains if domain.step in view.steps]
    is_in_time = all(step.elapsed(now) <= _SANDBOX_DELAY for step in steps)
    return is_in_time and all(_is_created_by_sandbox(view, domain) for domain in domains)


def _is_created_by_sandbox(view: RunView, domain: DnsWaiting) -> bool:
    return domain.mode == "manual" and domain.cluster in view.simulated


def _frame_records(view: RunView, actor: str, events: Sequence[DnsWaiting], canvas: Canvas, now: float) -> list[Line]:
    steps = [view.steps[event.step] for event in events if event.step in view.steps]
    count = plural(sum(len(event.records) for event in events), "DNS record")
    state = "warning"
    title = f"Still missing: {count}"
    note = ""
    is_overdue = actor == "sandbox" and any(step.elapsed(now) > _SANDBOX_DELAY for step in steps)
    if view.finished is None and not is_overdue:
        state, title = ("running", f"{_CREATORS[actor]} {count}") if actor in _CREATORS else (state, f"Create {count}")
        budgets = [step.budget for step in steps if step.budget]
        if budgets:
            note = f"time limit: {duration(min(budgets))}"
    wrong = list_wrong_records(events)
    if wrong and state == "warning":
        missing = len({record.name for event in events for record in event.records} - {one.name for one in wrong})
        title = f"Wrong address in {plural(len(wrong), 'DNS record')}" + (f", and {missing} missing" if missing else "")
    heading = (f"{glyph(state, unicode=canvas.unicode)} {title}", style(state))
    lines = _list_records(events, steps, Canvas(canvas.width - 4))
    lines += wrap(Canvas(canvas.width - 4), _SANDBOX_OVERDUE) if is_overdue and not wrong else []
    return draw_frame(lines, canvas, [heading], edge=style(state), note=note)


def _list_records(events: Sequence[DnsWaiting], steps: Sequence[StepView], canvas: Canvas) -> list[Line]:
    records = [record for event in events for record in event.records]
    width = max((len(record.name) for record in records), default=0) + 1
    present = {change.name: change.present or () for change in list_wrong_records(events)}
    lines: list[Line] = []
    for record in records:
        name = (record.name + ".").ljust(width)
        rest = f"  {record.ttl}  IN {record.type}  "
        values = " ".join(one.value for one in present.get(record.name, ()))
        instead = (f"  (now {values})" if values else "", style("warning"))
        lines += wrap(canvas, (name, "bold"), (rest, "dim"), (record.value, "bold"), instead, hang=4)
    for server, answer in dict.fromkeys(pair for event in events for pair in event.servers.items()):
        lines += wrap(canvas, (f"Name server {server} returns: {answer}", "dim"))
    for step in steps:
        for obstacle in step.waiting_for[1:]:
            lines += wrap(canvas, (obstacle, style("warning")))
    return lines
