"""The texts beside the tree of a run: progress, problems, and details of a step.

Texts are wrapped and never cut, because remedies must stay complete.
"""

from __future__ import annotations

from collections.abc import Iterator, Sequence
from datetime import tzinfo

from bevel_tui.records.checks import CheckResult
from bevel_tui.records.events import DnsWaiting, RunFinished
from bevel_tui.records.findings import Finding
from bevel_tui.views import checks
from bevel_tui.views.checks import choose_ledger_state, ledger
from bevel_tui.views.finding_subject import name_subject
from bevel_tui.views.run_drawing import draw_proof
from bevel_tui.views.run_parts import BAD, ClusterView, StepView, refused
from bevel_tui.views.state import RunView
from bevel_tui.views.state_labels import OF_OBJECTS, Line, Span, clean, glyph, plural, style, word
from bevel_tui.views.text_width import Canvas
from bevel_tui.views.text_width import command as command  # noqa: PLC0414
from bevel_tui.views.text_width import wrap as wrap  # noqa: PLC0414
from bevel_tui.views.time_formats import clock, duration, time_of_day

#: results of a run as text
_OUTCOMES = {
    "failed": "failed",
    "timed-out": "timed out",
    "interrupted": "was cancelled",
    "unreachable": "deployed, but some checks failed",
    "unusable": "could not start",
}


def situation(view: RunView) -> tuple[str, str]:
    """The state of the run, and a text for it."""
    if view.finished is not None:
        outcome = view.finished.outcome
        if outcome == "ok":
            return "ok", "succeeded"
        return ("cancelled" if outcome == "interrupted" else "failed"), _OUTCOMES.get(outcome, outcome)
    if view.rolling_back:
        return "cancelled", "rolling back"
    if view.interrupted:
        return "cancelled", "stopping after the running steps" if view.interrupted == 1 else "quitting"
    if view.held:
        return "failed", "stopped: fix the problem, then retry"
    if view.paused:
        return "waiting", "paused"
    if view.started is None:
        return "planned", "connecting"
    if any(waiting(view)):
        return "waiting", "waiting for DNS"
    return "running", "running"


def waiting(view: RunView) -> Iterator[DnsWaiting]:
    """The domains for whose DNS records a step waits now."""
    for event in without_records(view):
        step = view.steps.get(event.step)
        if step is None or step.state == "running":
            yield event


def without_records(view: RunView) -> Iterator[DnsWaiting]:
    """The domains whose DNS records did not exist when a step last looked, also after the end of the run."""
    for cluster in view.clusters.values():
        for domain in cluster.domains.values():
            if domain.waiting is not None and domain.ready is None:
                yield domain.waiting


def progress(view: RunView, now: float, canvas: Canvas, *, with_path: bool = True) -> list[Line]:
    """Two lines: the finished steps, and the remaining time. `with_path` adds the steps that decide this time."""
    state, situation_text = situation(view)
    counts, total = view.counts(), len(view.steps)
    finished_steps = counts["ok"] + counts["unchanged"]
    cells = min(30, max(8, canvas.width // 4))
    filled = round(cells * finished_steps / total) if total else 0
    full, empty = ("━", "─") if canvas.unicode else ("#", ".")
    spans: list[Span | str] = [
        (f"{glyph(state, unicode=canvas.unicode)} {situation_text}", f"{style(state)}"),
        "  ",
        (full * filled, "green"),
        (empty * (cells - filled), "dim"),
        f" {finished_steps} of {plural(total, 'step')}",
    ]
    for name, count in (("running", counts["running"]), ("failed", counts["failed"] + counts["timed-out"])):
        if count:
            spans += [canvas.dot, (f"{count} {word(name)}", style(name))]
    first = canvas.fit(*spans)
    took = clock(view.elapsed(now))
    if view.finished is not None:
        return [first, canvas.fit((f"took {took}", "dim"))]
    seconds_left, path = view.remaining(now)
    spans = [f"{took} elapsed", (f"{canvas.dot}about {clock(seconds_left)} left" if seconds_left >= 1 else "", "")]
    if path and with_path:
        spans += [(f"{canvas.dot}critical path: ", "dim"), (canvas.arrow.join(_path_labels(view, path)), "dim")]
    return [first, canvas.fit(*spans)]


def _path_labels(view: RunView, path: Sequence[str]) -> list[str]:
    steps = [view.steps[name] for name in path]
    previous_clusters = [None, *(step.cluster for step in steps)]
    return [
        s.label if s.cluster == last else f"{s.cluster}: {s.label}"
        for s, last in zip(steps, previous_clusters, strict=False)
    ]


# ---------------------------------------------------------------- what needs a person


def needs(view: RunView, canvas: Canvas) -> list[Line]:
    """Problems with cause and remedy, DNS records to create, and the result. Empty if the user has nothing to do."""
    lines: list[Line] = []
    if view.finished is not None:
        lines += _end_lines(view, canvas)
    elif view.held:
        names = ", ".join(view.steps[name].label for name in view.held if name in view.steps)
        lines += wrap(canvas, ("Fix the cause, then press t to retry: ", style("failed")), names)
    several = things(view) > 1
    for step, finding in _open_problems(view):
        lines += _add_gap(lines) + problem(
            finding, canvas, view.steps.get(step) if step else None, evidence=not several
        )
    for failed in _unexplained_failures(view):
        lines += _add_gap(lines) + _failure_lines(failed, canvas)
    for event in waiting(view):
        lines += _add_gap(lines) + records(event, canvas, simulated=event.cluster in view.simulated)
    return lines


def things(view: RunView) -> int:
    """The number of problems and of domains without records. If there are several, each is shown without evidence."""
    return len(_open_problems(view)) + len(_unexplained_failures(view)) + sum(1 for _ in waiting(view))


def needs_title(view: RunView) -> str:
    """The title above `needs`. A rehearsal creates its DNS records itself, so they are no task of the user."""
    tasks = len(_open_problems(view)) + len(_unexplained_failures(view))
    tasks += sum(1 for event in waiting(view) if event.mode == "manual" and event.cluster not in view.simulated)
    if not tasks:
        return "Waiting for DNS"
    return f"Needs you: {tasks} problems" if tasks > 1 else "Needs you"


def _open_problems(view: RunView) -> list[tuple[str | None, Finding]]:
    """Open findings, each once; none if the run succeeded."""
    if view.finished is not None and view.finished.exit_code == 0:
        return []
    findings_by_place = {
        (f.cluster, f.namespace, f.name, f.cause): (step, f) for step, f in reversed(view.open_findings)
    }
    return list(reversed(findings_by_place.values()))


def _unexplained_failures(view: RunView) -> list[StepView]:
    """Failed steps without a finding."""
    return [step for step in view.steps.values() if step.state in BAD and not step.findings and step.reason]


def _add_gap(lines: list[Line]) -> list[Line]:
    return [()] if lines else []


def _end_lines(view: RunView, canvas: Canvas) -> list[Line]:
    finished = view.finished
    if finished is None:
        return []
    state, _ = situation(view)
    past_participle = {"deploy": "deployed", "destroy": "removed", "check": "checked"}.get(view.command, "done")
    headline = f"Network {view.network} is {past_participle}."
    if finished.outcome == "unreachable":
        headline = f"Network {view.network} is {past_participle}, but some checks failed."
    elif finished.exit_code != 0:
        ended_so = f"the run {_OUTCOMES.get(finished.outcome, finished.outcome)}."
        headline = f"Network {view.network} is not {past_participle}: {ended_so}"
        if finished.was_deployed:
            headline = f"Network {view.network} was not fully updated, but it is still deployed: {ended_so}"
    if refused(finished):
        headline = (
            f"Interrupted. Network {view.network} was not changed."
            if finished.outcome == "interrupted"
            else f"Network {view.network} could not be {past_participle}. Nothing was changed."
        )
    lines = wrap(canvas, (f"{glyph(state, unicode=canvas.unicode)} ", style(state)), (headline, "bold"))
    proof = draw_proof(view, canvas)
    gap: list[Line] = [()] if proof and canvas.height > 14 else []
    lines += [*gap, *proof, *gap, *ledger_line(ledger(view.checks), canvas), *_list_doubts(view, canvas), *gap]
    if view.simulated:
        lines += wrap(
            canvas, (f"Simulated clusters: {', '.join(view.simulated)}. No containers were started.", "yellow")
        )
    if view.rolling_back:
        lines += wrap(canvas, "bevel-tui removed everything that this run had created, and changed nothing else.")
    if view.command == "destroy":
        lines += [line for notice in view.notices if notice.step is None for line in wrap(canvas, notice.text)]
    if finished.outcome == "interrupted" and not view.rolling_back and not refused(finished):
        lines += wrap(canvas, "Everything in the clusters is kept. The next run continues where this one stopped.")
    if finished.exit_code != 0 and finished.error and finished.outcome != "interrupted":
        lines += ended(finished, canvas)
    return lines


def _list_doubts(view: RunView, canvas: Canvas) -> list[Line]:
    """Checks that have failed or warn, such as an exposed interface: one entry for each kind of problem."""
    kinds: dict[tuple[str, str], list[CheckResult]] = {}
    for check in view.checks:
        if check.status in ("failed", "warning") and check is not ledger(view.checks):
            kinds.setdefault((check.status, check.code or check.id), []).append(check)
    lines: list[Line] = []
    for (status, _), (first, *others) in sorted(kinds.items()):
        more = f" (and {len(others)} more)" if others else ""
        lines += wrap(
            canvas, (f"{glyph(status, unicode=canvas.unicode)} ", style(status)), checks.about(first), (more, "dim")
        )
        lines += wrap(canvas, ("  remedy: ", "dim"), first.remedy, hang=10) if first.remedy else []
        if first.category == "exposure" and first.command:
            lines += command(canvas, first.command, indent=10)
    return lines


def ledger_line(found: CheckResult | None, canvas: Canvas, name: str = "Ledger") -> list[Line]:
    """Whether the ledger works, and between which nodes. Empty if no node was asked."""
    if found is None:
        return []
    state = choose_ledger_state(found)
    sign = (f"{glyph(state, unicode=canvas.unicode)} ", style(state))
    return wrap(canvas, (f"{name} ", "bold"), sign, clean(found.summary), hang=len(name) + 3)


def ended(finished: RunFinished, canvas: Canvas) -> list[Line]:
    """The error that ended a run, with details and remedy."""
    cause, *facts = (finished.error or "").splitlines()
    lines = wrap(canvas, ("cause:  ", "dim"), cause, hang=8)
    for fact in facts:
        lines += wrap(canvas, "        - ", fact, hang=10)
    return lines + (wrap(canvas, ("remedy: ", "dim"), finished.remedy, hang=8) if finished.remedy else [])


def problem(finding: Finding, canvas: Canvas, step: StepView | None = None, *, evidence: bool = True) -> list[Line]:
    """A finding: place, cause, remedy, and its evidence if `evidence` is set."""
    cluster_and_namespace = "/".join(filter(None, (finding.cluster, finding.namespace)))
    sign = f"{glyph(finding.severity, unicode=canvas.unicode)} {word(finding.severity)} "
    lines = wrap(
        canvas,
        (sign, style(finding.severity)),
        (f"{cluster_and_namespace} {name_subject(finding)}", "bold"),
        (f"  [{finding.code}]", "dim"),
    )
    lines += wrap(canvas, ("  cause:  ", "dim"), finding.cause, hang=10)
    lines += wrap(canvas, ("  remedy: ", "dim"), (finding.remedy, "bold"), hang=10)
    if step is not None and step.state == "running":
        still = (
            "The step is stopping because this problem will not resolve on its own."
            if finding.terminal
            else "The run is still waiting."
        )
        lines += wrap(canvas, (f"          {still}", "dim"), hang=10)
    for number, fact in enumerate(finding.evidence if evidence else ()):
        lines += wrap(canvas, ("  detail: " if not number else " " * 10, "dim"), (fact, "dim"), hang=10)
    return lines


def _failure_lines(step: StepView, canvas: Canvas) -> list[Line]:
    lines = wrap(
        canvas,
        (f"{glyph(step.state, unicode=canvas.unicode)} {word(step.state)} ", style(step.state)),
        (f"{step.cluster} {step.label}", "bold"),
    )
    lines += wrap(canvas, ("  cause:  ", "dim"), step.reason or "", hang=10)
    if step.remedy:
        lines += wrap(canvas, ("  remedy: ", "dim"), step.remedy, hang=10)
    return lines


def records(event: DnsWaiting, canvas: Canvas, *, simulated: bool = False) -> list[Line]:
    """A domain: its records, and the answer of each name server. `simulated`: nobody has to create the records."""
    sign = (f"{glyph('waiting', unicode=canvas.unicode)} DNS ", style("waiting"))
    actor_text = {
        "external-dns": "external-dns creates these records",
        "rfc2136": "bevel-tui sends these records to the DNS server",
    }.get(event.mode, "the rehearsal creates these records for you" if simulated else "create these records")
    lines = wrap(
        canvas,
        sign,
        (event.domain, "bold"),
        f"  {actor_text}. The run continues when the name servers return the records.",
    )
    for record in event.records:
        lines += wrap(canvas, f"    {record.name}.  {record.ttl}  IN {record.type}  {record.value}", hang=6)
    for server, answer in event.servers.items():
        lines += wrap(canvas, ("    " + server, "dim"), (f": {answer}", "dim"), hang=6)
    if event.zone:
        lines += wrap(canvas, (f"    zone {event.zone}", "dim"))
    return lines


# ---------------------------------------------------------------- one step


def about(
    view: RunView, step: StepView, now: float, canvas: Canvas, zone: tzinfo | None = None, *, problems: bool = True
) -> list[Line]:
    """The details of a step: state, times, what it waits for, and its objects.

    `problems`: include its findings. If there is room, the latest events and log lines follow.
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
        lines += wrap(canvas, ("waits for: " if not index else " " * 11, "dim"), item, hang=11)
    if step.reason:
        lines += wrap(canvas, ("reason: ", "dim"), step.reason, hang=8)
    if step.remedy:
        lines += wrap(canvas, ("remedy: ", "dim"), step.remedy, hang=8)
    for finding in step.findings:
        if problems:
            lines += [(), *problem(finding, canvas, step)]
        elif things(view) > 1:  # the findings are shown elsewhere, without evidence
            for index, fact in enumerate(finding.evidence):
                lines += wrap(canvas, ("evidence: " if not index else " " * 10, "dim"), fact, hang=10)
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
    for title, more in (("Latest", history(step, canvas, zone)), ("Logs", logs(step, canvas, zone))):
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
    """Keys and what each one does, after a title. A line never ends within an entry."""
    lines: list[Line] = [((title, ""),)]
    used = len(title)
    for key, words in keys:
        width = len(f"  {key} {words}")
        if used + width > canvas.width:
            lines.append(((" " * len(title), ""),))
            used = len(title)
        lines[-1] += ((f"  {key}", "cyan"), (f" {words}", ""))
        used += width
    return lines
