"""The summary of a run, on stdout: the result, endpoints, failures, and the next commands."""

from __future__ import annotations

from collections.abc import Sequence
from pathlib import Path

from bevel_tui.output import checks
from bevel_tui.output.checks import counts_in_words, ledger_line, problems
from bevel_tui.output.text_stream import Paper
from bevel_tui.records.effects import OTHERS_STAY
from bevel_tui.records.events import RunFinished
from bevel_tui.views.checks import cells
from bevel_tui.views.next_steps import NextStep, lines
from bevel_tui.views.run_panels import without_records
from bevel_tui.views.run_parts import BAD, StepView, refused
from bevel_tui.views.state import RunView
from bevel_tui.views.state_labels import Span, clean, glyph, plural, style, word
from bevel_tui.views.time_formats import duration

_DONE = {"deploy": "deployed", "destroy": "removed", "check": "checked"}


def write(paper: Paper, view: RunView, *, next_steps: Sequence[str] = ()) -> None:
    """Print the summary of a finished run. `next_steps` are commands."""
    finished = view.finished
    if finished is None:
        return
    _print_headline(paper, view, finished)
    _print_failures(paper, view, finished)
    _print_missing_records(paper, view)
    _print_endpoints(paper, finished, simulated=bool(view.simulated))
    if view.checks:
        paper.line("")
        ledger_line(paper, view.checks)
        paper.line(("Checks", "bold"), f"  {counts_in_words(view.checks)}")
        problems(paper, view.checks)
        if any(state != "skipped" for row in cells(view.checks).values() for state in row.values()):
            paper.line("")
            checks.write(paper, view.checks)
    _print_times(paper, view, finished)
    _print_next_steps(paper, next_steps)


def closing(
    paper: Paper, view: RunView, *, preset: Path | None, report: Path | None, steps: Sequence[NextStep] = ()
) -> None:
    """Print a short summary after a full screen has closed: the result, the files, and the next commands."""
    if view.finished is not None:
        _print_headline(paper, view, view.finished)
        if view.finished.exit_code != 0:
            _print_failures(paper, view, view.finished)
            _print_missing_records(paper, view)
    for name, path in (("Preset", preset), ("Report", report and report / "report.html")):
        if path is not None:
            paper.line((f"{name:<8}", "bold"), str(path))
    _print_next_steps(paper, lines(steps))


def _print_missing_records(paper: Paper, view: RunView) -> None:
    """Repeat the DNS records that somebody has to create. The messages about them are out of sight by now."""
    for event in without_records(view):
        if event.mode == "manual":
            paper.line("")
            note = " (simulated: you do not need to create them)" if view.simulated else ""
            paper.line(("DNS", "bold"), f"  {event.domain} needs these records{note}:")
            for record in event.records:
                paper.line(f"  {record.name}.  {record.ttl}  IN {record.type}  {record.value}")


def _print_next_steps(paper: Paper, next_steps: Sequence[str]) -> None:
    if next_steps:
        paper.line("")
        paper.line(("Next", "bold"))
        for step in next_steps:
            paper.line(f"  {step}")


def describe_verdict(paper: Paper, view: RunView, finished: RunFinished) -> tuple[Span, Span]:
    """The sign and the sentence that begin every summary."""
    took = duration(finished.duration)
    past_participle = _DONE.get(view.command, "done")
    network_text = f"Network {view.network} ({view.platform})" if view.platform else f"Network {view.network}"
    if any(notice.code == OTHERS_STAY for notice in view.notices):
        network_text = f"Your part of network {view.network}"
    if not view.network:
        network_text = "The run"
    sentences: dict[str, str] = {
        "ok": f"{network_text} is {past_participle}{' and reachable' if _is_reachable(view) else ''}, after {took}.",
        "unreachable": f"{network_text} is {past_participle}, but some checks failed: {counts_in_words(view.checks, ('failed',))}.",
        "failed": f"{network_text} is not {past_participle}: the run failed after {took}.",
        "timed-out": f"{network_text} is not {past_participle}: the time limit was reached after {took}.",
        "interrupted": f"{network_text} is not {past_participle}: interrupted after {took}.",
        "unusable": f"{network_text} is not {past_participle}.",
    }
    state = "ok" if finished.exit_code == 0 else "cancelled" if finished.outcome == "interrupted" else "failed"
    staying = [step for step in view.steps.values() if step.kind == "release" and step.kept_by is not None]
    if view.command == "destroy" and finished.outcome == "ok" and staying:
        state = "warning"
        sentences["ok"] = (
            f"{network_text} is still partly running: other programs manage {plural(len(staying), 'release')}."
        )
    if finished.was_deployed:
        begin = f"{network_text} was not fully updated, but it is still deployed"
        sentences |= {
            "failed": f"{begin}: the run failed after {took}.",
            "timed-out": f"{begin}: the time limit was reached after {took}.",
            "interrupted": f"{begin}: interrupted after {took}.",
        }
    if refused(finished):
        sentences[finished.outcome] = f"{network_text} could not be {past_participle}. Nothing was changed."
        sentences["interrupted"] = f"Interrupted. {network_text} was not changed."
    return (f"{glyph(state, unicode=paper.unicode)} ", style(state)), (sentences[finished.outcome], "bold")


def _print_headline(paper: Paper, view: RunView, finished: RunFinished) -> None:
    paper.line(*describe_verdict(paper, view, finished))
    if view.simulated:
        paper.line(f"  simulated clusters: {', '.join(view.simulated)}; no containers were started")
    placeholders = [s.label for s in view.steps.values() if s.applied is not None and s.applied.stand_in]
    if placeholders:
        shown_names = tuple(dict.fromkeys(placeholders))[:4]
        other_count = sum(name not in shown_names for name in placeholders)
        more = f" and {other_count} more" if other_count else ""
        paper.line(f"  placeholder charts: {plural(len(placeholders), 'release')} ({', '.join(shown_names)}{more})")


def _is_reachable(view: RunView) -> bool:
    return view.command == "deploy" and any(check.status == "ok" and check.id == "protocol" for check in view.checks)


def _print_failures(paper: Paper, view: RunView, finished: RunFinished) -> None:
    failed = [step for step in view.steps.values() if step.state in BAD]
    has_printed = False
    for step in failed:
        has_printed = True
        paper.line("")
        paper.line(
            _step_sign(paper, step),
            (f"{step.cluster}/{step.label}", "bold"),
            f"  {word(step.state)} after {duration(step.duration)}",
        )
        if step.reason:
            paper.line(f"  cause:  {step.reason}", hang=10)
        for finding in step.findings:
            namespace_prefix = f"{finding.namespace}/" if finding.namespace else ""
            if finding.cause != step.reason:
                paper.line(
                    f"  found:  {finding.kind} {namespace_prefix}{finding.name}: {finding.cause} [{finding.code}]"
                )
        remedies = dict.fromkeys([*(f.remedy for f in step.findings), *([step.remedy] if step.remedy else [])])
        for remedy in remedies:
            paper.line(f"  remedy: {remedy}", hang=10)
        for fact in dict.fromkeys(fact for finding in step.findings for fact in finding.evidence):
            paper.line((f"  detail: {fact}", "dim"), hang=10)
    if finished.error and not has_printed and finished.outcome != "interrupted":  # the user knows the cause
        paper.line("")
        cause, *facts = finished.error.splitlines()
        paper.line(f"  cause:  {cause}{f' [{finished.code}]' if finished.code else ''}")
        for fact in facts:
            paper.line(f"          - {fact}")
        if finished.remedy:
            first_line, *further_lines = finished.remedy.splitlines()
            paper.line(f"  remedy: {first_line}")
            for line in further_lines:
                paper.line(f"          {line.strip()}")
    still = [step for step in view.steps.values() if step.state in ("skipped", "cancelled")]
    if still and finished.exit_code != 0:
        paper.line("")
        paper.line(f"  not started or not finished: {plural(len(still), 'step')}")


def _step_sign(paper: Paper, step: StepView) -> Span:
    return (f"{glyph(step.state, unicode=paper.unicode)} ", style(step.state))


def _print_endpoints(paper: Paper, finished: RunFinished, *, simulated: bool) -> None:
    if not finished.endpoints or finished.outcome not in ("ok", "unreachable"):
        return  # the addresses of a failed deployment are not useful
    paper.line("")
    paper.line(("Endpoints", "bold"), "  (simulated: your DNS does not know these names)" if simulated else "")
    # groups keep the rows short enough for 80 columns
    for owner in dict.fromkeys((e.cluster, e.organization) for e in finished.endpoints):
        owned_endpoints = [e for e in finished.endpoints if (e.cluster, e.organization) == owner]
        inside = "" if any(e.exposed for e in owned_endpoints) else " (inside the cluster only)"
        paper.line(f"  {clean(owner[0])}, {clean(owner[1])}{inside}")
        rows = [
            (clean(_short_id(e.id, e.cluster)), clean(e.url), "" if e.exposed or inside else "(inside only)")
            for e in owned_endpoints
        ]
        table(paper, [tuple(filter(None, row)) for row in rows], indent=4)


def _short_id(id_: str, cluster: str) -> str:
    """The id of an endpoint without cluster and namespace."""
    parts = id_.removeprefix(f"{cluster}/").split("/")
    return "/".join(parts[-2:])


def table(paper: Paper, rows: Sequence[Sequence[str]], *, indent: int = 2) -> None:
    """Print columns that are as wide as their widest cell. The last column has no limit."""
    from rich.cells import cell_len, set_cell_size

    if not rows:
        return
    widths = [max(cell_len(row[i]) for row in rows) for i in range(min(map(len, rows)))]
    for row in rows:
        cells = [set_cell_size(cell, width) for cell, width in zip(row[:-1], widths, strict=False)]
        paper.line(" " * indent + "  ".join([*cells, row[-1]]))


def _print_times(paper: Paper, view: RunView, finished: RunFinished) -> None:
    if not view.steps or not finished.duration:
        return
    paper.line("")
    path = finished.critical_path
    over = f" (critical path: {duration(path)})" if path else ""
    paper.line(("Time", "bold"), f"    {duration(finished.duration)}{over}")
    slowest = sorted((s for s in view.steps.values() if s.state == "ok"), key=lambda s: -s.duration)[:3]
    if slowest and slowest[0].duration >= 1:
        for number, step in enumerate(slowest):
            label = "longest:" if not number else ""
            paper.line(f"        {label:<8} {step.cluster}/{step.label} {duration(step.duration)}")
