"""Print a run's summary on stdout: the result, endpoints, failures and next commands."""

from __future__ import annotations

from collections.abc import Sequence
from dataclasses import replace
from pathlib import Path

from bevel_tui.cli.output import checks
from bevel_tui.cli.output.changes import make_canvas
from bevel_tui.cli.output.checks import format_check_counts
from bevel_tui.cli.output.ledger_line import print_ledger_line
from bevel_tui.cli.output.open_items import OpenSteps, print_open_items
from bevel_tui.cli.output.text_stream import TextStream
from bevel_tui.records.events import EndpointSummary, RunFinished
from bevel_tui.text.display.state_labels import Span, few, plural, word
from bevel_tui.text.display.time_formats import duration
from bevel_tui.views.deployment.address_access import describe_access
from bevel_tui.views.deployment.endpoint_commands import name_endpoint
from bevel_tui.views.deployment.next_steps import NextStep, lines
from bevel_tui.views.deployment.run_changes import SHORT_LIST, draw_run_changes
from bevel_tui.views.deployment.run_problems import list_run_problems, list_step_problems
from bevel_tui.views.deployment.run_progress import count_steps, summarize_result
from bevel_tui.views.deployment.run_results import REPORT_NOT_SAVED, collect_results, list_open_access
from bevel_tui.views.deployment.run_stalls import IGNORE_OPTION
from bevel_tui.views.findings.problems import from_run
from bevel_tui.views.hosts.host_table import list_check_problems
from bevel_tui.views.hosts.link_grid import build_run_grid
from bevel_tui.views.run_parts import BAD, refused
from bevel_tui.views.state import RunView


def write(
    printer: TextStream,
    view: RunView,
    *,
    next_steps: Sequence[str] = (),
    is_short: bool = False,
    open_steps: OpenSteps | None = None,
) -> None:
    """Print the summary of a finished run, followed by the commands in `next_steps`.

    With `is_short`, only the failures are printed, and each cause appears once. Otherwise the summary includes every
    step, endpoint and timing.
    """
    finished = view.finished
    if finished is None:
        return
    printer.line(*describe_verdict(printer, view, finished))
    for warning in _list_warnings(view, finished):
        printer.line("  ", printer.sign("warning"), warning, hang=4)
    for line in draw_run_changes(view, make_canvas(printer), most=SHORT_LIST if is_short else None, is_alone=True):
        printer.write_unwrapped(*line)
    print_body = _print_failures if is_short else _print_everything
    print_body(printer, view, finished)
    if view.list_holding_steps():
        printer.start_section(
            f"No new nodes were installed. {IGNORE_OPTION} A new organization can still change its domain."
        )
    print_open_items(printer, view, open_steps)
    _print_next_steps(printer, next_steps)


def _list_warnings(view: RunView, finished: RunFinished) -> list[str]:
    if finished.outcome not in ("ok", "unreachable"):
        return [*list_open_access(view), *(notice.text for notice in view.notices if notice.code == REPORT_NOT_SAVED)]
    results = collect_results(view)
    return [*results.losses, *results.risks, *results.warnings]


def _print_everything(printer: TextStream, view: RunView, finished: RunFinished) -> None:
    _print_simulation(printer, view)
    _print_failed_steps(printer, view, finished)
    _print_missing_records(printer, view)
    _print_endpoints(printer, view, finished)
    if view.checks:
        printer.line("")
        print_ledger_line(printer, view.checks)
        printer.line(("Checks", "bold"), f"  {format_check_counts(view.checks)}")
        for problem in list_check_problems(view.checks):
            printer.problem(problem, indent=2)
    checks.print_grid(printer, build_run_grid(view))
    _print_times(printer, view, finished)


def closing(
    printer: TextStream,
    view: RunView,
    *,
    preset: Path | None,
    report: Path | None,
    steps: Sequence[NextStep] = (),
    open_steps: OpenSteps | None = None,
) -> None:
    """Print the result, the saved files and the next commands after the full-screen interface has closed."""
    write(printer, view, is_short=True)
    for name, path in (("Preset", preset), ("Report", report and report / "report.html")):
        if path is not None:
            printer.write_unwrapped((f"{name:<8}", "bold"), str(path))
    print_open_items(printer, view, open_steps)
    _print_next_steps(printer, lines(steps))


def _print_missing_records(printer: TextStream, view: RunView) -> None:
    """Repeat the DNS records that must be created manually, since the earlier messages have scrolled away."""
    for event in view.list_missing_domains():
        if event.mode == "manual":
            note = " (the sandbox creates them, unless the record-missing fault is active)" if view.simulated else ""
            printer.start_section(("DNS", "bold"), f"  {event.domain} needs these records{note}:")
            for record in event.records:
                printer.write_unwrapped(f"  {record.name}.  {record.ttl}  IN {record.type}  {record.value}")


def _print_next_steps(printer: TextStream, next_steps: Sequence[str]) -> None:
    if next_steps:
        printer.start_section(("Next", "bold"))
        for step in next_steps:
            printer.line(f"  {step}")


def describe_verdict(printer: TextStream, view: RunView, finished: RunFinished) -> tuple[Span, Span]:
    """Return the status symbol and the sentence that start every summary."""
    state, sentence = summarize_result(view, finished)
    return printer.sign(state), (sentence, "bold")


def _print_simulation(printer: TextStream, view: RunView) -> None:
    if view.simulated:
        printer.line(f"  simulated clusters: {', '.join(view.simulated)}; no containers were started")
    placeholders = [s.label for s in view.steps.values() if s.applied is not None and s.applied.stand_in]
    if placeholders:
        names = few(tuple(dict.fromkeys(placeholders)), 4)
        printer.line(f"  placeholder charts: {plural(len(placeholders), 'release')} ({names})")


def _print_failures(printer: TextStream, view: RunView, finished: RunFinished) -> None:
    for problem in list_run_problems(view):
        printer.line("")
        # The events of a failed pull only repeat its cause, unlike the log of a failed container.
        is_explained = problem.is_final and problem.code.startswith("POD-IMG")
        printer.problem(problem, evidence=not is_explained)
    if view.steps and finished.outcome not in ("ok", "unreachable") and not refused(finished):
        printer.start_section(("Steps", "bold"), "   ", *count_steps(view.steps.values(), has_ended=True))
    _print_missing_records(printer, view)
    grid = build_run_grid(view)
    if any(check.status == "failed" for check in view.checks):
        printer.line("")
        checks.print_reachability(printer, view.checks, grid, has_cause=bool(view.list_check_causes()))
    elif grid.has_blocked_link:
        checks.print_grid(printer, grid)


def _print_failed_steps(printer: TextStream, view: RunView, finished: RunFinished) -> None:
    """Print each failed step with its problems."""
    # If the run was refused, its own error has the details, such as the build output.
    failed = [] if refused(finished) else view.list_steps(*BAD)
    for step in failed:
        name = f"{step.cluster}/{view.name(step)}"
        outcome = f"  {word(step.state)} after {duration(step.duration)}"
        printer.start_section(printer.sign(step.state), (name, "bold"), outcome)
        for problem in list_step_problems(step):
            printer.problem(replace(problem, places=()), indent=2)
    if finished.error and not failed and finished.outcome != "interrupted":  # no need to explain a Ctrl+C
        printer.line("")
        printer.problem(from_run(finished))
    if finished.exit_code:
        unfinished = view.list_steps("skipped", "cancelled")
        if unfinished:
            printer.start_section(f"  not started or not finished: {plural(len(unfinished), 'step')}")


def _print_endpoints(printer: TextStream, view: RunView, finished: RunFinished) -> None:
    if not finished.endpoints or finished.outcome not in ("ok", "unreachable"):
        return  # the addresses of a failed deployment are not useful
    note = "  (simulated: these names do not resolve in your DNS)" if view.simulated else ""
    printer.start_section(("Endpoints", "bold"), note)
    # Grouping keeps the rows within 80 columns.
    for owner in dict.fromkeys((e.cluster, e.organization) for e in finished.endpoints):
        _print_group(printer, [e for e in finished.endpoints if (e.cluster, e.organization) == owner])
    access = describe_access(finished.endpoints)
    if access:
        printer.line(f"  {access}", hang=2)


def _print_group(printer: TextStream, endpoints: Sequence[EndpointSummary]) -> None:
    is_exposed = any(endpoint.exposed for endpoint in endpoints)
    note = "" if is_exposed else " (inside the cluster only)"
    printer.line(f"  {endpoints[0].cluster}, {endpoints[0].organization}{note}")
    names = [name_endpoint(endpoint) for endpoint in endpoints]
    name_width = max(map(len, names))
    url_width = max(len(endpoint.url) for endpoint in endpoints)
    for name, endpoint in zip(names, endpoints, strict=True):
        address = f"{endpoint.url:<{url_width}}  (inside only)" if is_exposed and not endpoint.exposed else endpoint.url
        printer.line(f"    {name:<{name_width}}  {address}")


def _print_times(printer: TextStream, view: RunView, finished: RunFinished) -> None:
    if not view.steps or not finished.duration:
        return
    over = f" (critical path: {duration(finished.critical_path)})" if finished.critical_path else ""
    printer.start_section(("Time", "bold"), f"    {duration(view.elapsed())}{over}")
    slowest = sorted(view.list_steps("ok"), key=lambda s: -s.duration)[:3]
    if slowest and slowest[0].duration >= 1:
        for number, step in enumerate(slowest):
            label = "longest:" if not number else ""
            printer.line(f"        {label:<8} {step.cluster}/{view.name(step)} {duration(step.duration)}")
