"""Print what `-o wide` and `-o plain` add to a run's summary: each failed step, endpoint and check, and the times."""

from __future__ import annotations

from collections.abc import Sequence
from dataclasses import replace

from bevel_tui.cli.output.checks import format_check_counts, print_grid
from bevel_tui.cli.output.ledger_line import print_ledger_line
from bevel_tui.cli.output.text_stream import TextStream
from bevel_tui.records.events import EndpointSummary, RunFinished
from bevel_tui.text.display.state_labels import few, plural, word
from bevel_tui.text.display.time_formats import duration
from bevel_tui.views.board.run_cause_lines import explain_timeout
from bevel_tui.views.deployment.address_access import describe_access
from bevel_tui.views.deployment.endpoint_commands import name_endpoint
from bevel_tui.views.deployment.run_problems import list_step_problems
from bevel_tui.views.findings.problems import from_run
from bevel_tui.views.hosts.host_table import list_check_problems
from bevel_tui.views.hosts.link_grid import build_run_grid
from bevel_tui.views.run_parts import BAD, refused
from bevel_tui.views.state import RunView


def print_details(printer: TextStream, view: RunView, finished: RunFinished) -> None:
    """Print everything that is known about a finished run."""
    placeholders = [s.label for s in view.steps.values() if s.applied is not None and s.applied.stand_in]
    if placeholders:
        names = few(tuple(dict.fromkeys(placeholders)), 4)
        printer.start_section(f"  placeholder charts: {plural(len(placeholders), 'release')} ({names})")
    _print_failed_steps(printer, view, finished)
    _print_endpoints(printer, view, finished)
    if view.checks:
        printer.line("")
        print_ledger_line(printer, view.checks)
        printer.line(("Checks", "bold"), f"  {format_check_counts(view.checks)}")
        for problem in list_check_problems(view.checks):
            printer.problem(problem, indent=2)
    print_grid(printer, build_run_grid(view))
    _print_times(printer, view, finished)


def _print_failed_steps(printer: TextStream, view: RunView, finished: RunFinished) -> None:
    """Print each failed step with its problems."""
    # If the run was refused, its own error has the details, such as the build output.
    failed = [] if refused(finished) else view.list_steps(*BAD)
    for step in failed:
        name = f"{step.cluster}/{view.name(step)}"
        outcome = f"  {word(step.state)} after {duration(step.duration)}"
        printer.start_section(printer.sign(step.state), (name, "bold"), outcome)
        for problem in list_step_problems(step):
            printer.problem(replace(explain_timeout(view, problem), places=()), indent=2)
    if finished.error and not failed and finished.outcome != "interrupted":  # no need to explain a Ctrl+C
        printer.line("")
        printer.problem(from_run(finished))
    if finished.exit_code:
        unfinished = view.list_steps("skipped", "cancelled")
        if unfinished:
            label = (
                "left for others or for a later run" if finished.outcome == "waiting" else "not started or not finished"
            )
            printer.start_section(f"  {label}: {plural(len(unfinished), 'step')}")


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
