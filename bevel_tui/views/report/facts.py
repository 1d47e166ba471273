"""Build a run's report as plain data, which is also its JSON format. The same events always produce the same report."""

from __future__ import annotations

from collections.abc import Iterable
from datetime import UTC, datetime

from bevel_tui import __version__
from bevel_tui.records.checks import CATEGORIES, CheckResult
from bevel_tui.records.events import ReleaseApplied, RunFinished
from bevel_tui.text.display.state_labels import Line
from bevel_tui.text.display.text_width import Canvas, draw_headline
from bevel_tui.views.board.deployment import build_run_board
from bevel_tui.views.board.layout import draw_board
from bevel_tui.views.checks import ledger
from bevel_tui.views.deployment.run_changes import list_row_states
from bevel_tui.views.deployment.run_problems import list_run_problems
from bevel_tui.views.hosts.host_rows import HERE
from bevel_tui.views.hosts.host_table import list_check_problems
from bevel_tui.views.hosts.link_details import draw_hostnames, summarize_grid
from bevel_tui.views.hosts.link_grid import build_run_grid, draw_link_grid
from bevel_tui.views.report.stored_problems import dump_problem
from bevel_tui.views.run_parts import BAD, ClusterProgress, StepView
from bevel_tui.views.state import RunView

#: increment this when a field is renamed or its meaning changes
FORMAT = 1
#: in cells, chosen to fit the page's column
_DRAWING_WIDTH = 106


def of(view: RunView) -> dict[str, object]:
    """Return the report for a run, which may be unfinished. Times are ISO 8601 in UTC, and durations are in seconds."""
    finished = view.finished
    run_start = view.started or 0.0
    path = critical_path(view)
    steps = _sort_by_start(view)
    ledger_check = ledger(view.checks)
    return {
        "format": FORMAT,
        "bevel_tui": __version__,
        "run": view.run,
        "command": view.command,
        "network": view.network,
        "platform": view.platform,
        "plan": view.plan,
        "simulated": list(view.simulated),
        "helm": view.helm,
        "started": _format_time(run_start),
        "finished": _format_time(finished.time) if finished else None,
        "duration": round(view.elapsed(), 2),
        **_describe_outcome(finished),
        "waits": [wait.model_dump(mode="json") for wait in view.list_operator_waits()],
        "unsent": list(finished.unsent) if finished else [],
        "ledger": {"status": ledger_check.status, "summary": ledger_check.summary} if ledger_check else None,
        "counts": dict(sorted(view.counts().items())),
        "clusters": [_describe_cluster(cluster) for cluster in view.clusters.values() if cluster.name],
        "drawing": [list(map(list, line)) for line in _draw_network(view)],
        "timeline": [_describe_step(step, run_start, critical=step.id in path) for step in steps],
        "critical_path": _describe_critical_path(view),
        "endpoints": [endpoint.model_dump(mode="json") for endpoint in view.endpoints],
        "checks": [check.model_dump(mode="json") for check in sorted(view.checks, key=_order_check)],
        **_describe_problems_and_failures(view, steps),
        "handoffs": [
            {"step": h.step, "source": h.source, "target": h.target, "bytes": h.bytes, "held_back": list(h.stripped)}
            for h in view.handoffs
        ],
        "changes": [{**row.model_dump(mode="json"), "state": state} for row, state in list_row_states(view)],
        "charts": _list_installed_charts(view),
        "notices": [{"level": notice.level, "step": notice.step, "text": notice.text} for notice in view.notices],
    }


def _describe_outcome(finished: RunFinished | None) -> dict[str, object]:
    if finished is None:
        return {"outcome": "unfinished", "exit_code": None, "error": None, "remedy": None}
    return {name: getattr(finished, name) for name in ("outcome", "exit_code", "error", "remedy")}


def _order_check(check: CheckResult) -> tuple[str, int, str, str]:
    return check.cluster, CATEGORIES.index(check.category), check.id, check.target


def _describe_problems_and_failures(view: RunView, steps: list[StepView]) -> dict[str, object]:
    return {
        "problems": _list_unresolved_problems(view),
        "findings": [
            {"step": step, "open": (step, finding) in view.open_findings, **finding.model_dump(mode="json")}
            for step, finding in view.findings
        ],
        "failures": [
            {"step": s.id, "state": s.state, "reason": s.reason, "remedy": s.remedy} for s in steps if s.state in BAD
        ],
        "skipped": [{"step": s.id, "reason": s.reason} for s in steps if s.state in ("skipped", "cancelled")],
    }


def _list_unresolved_problems(view: RunView) -> list[dict[str, object]]:
    """Return the unresolved problems of steps and checks, with one entry per cause."""
    return [
        dump_problem(problem)
        for problem in (*list_run_problems(view, is_brief=False), *list_check_problems(view.checks))
    ]


def _draw_network(view: RunView) -> list[Line]:
    """Return the board, the grid of links and the hostnames, as lines of (text, style) spans."""
    canvas = Canvas(_DRAWING_WIDTH)
    grid = build_run_grid(view)
    links = draw_link_grid(grid, canvas) if grid.has_evidence else []
    hostnames = [entry.line for _, entry in draw_hostnames(grid.list_row(HERE), canvas)]
    summary = draw_headline(canvas, *summarize_grid(grid)) if links or hostnames else []
    lines = draw_board(build_run_board(view), canvas).lines
    for section in filter(None, (summary, links, hostnames)):
        lines += [(), *section]
    return lines


def critical_path(view: RunView) -> tuple[str, ...]:
    """Return the chain of steps that determined the run's duration.

    The chain is found by starting at the last step to finish and repeatedly following the dependency that finished
    last.
    """
    path: list[str] = []
    step = _find_last(view.steps.values())
    while step is not None and step.id not in path:
        path.append(step.id)
        step = _find_last(view.list_needs(step))
    return tuple(reversed(path))


def _find_last(steps: Iterable[StepView]) -> StepView | None:
    ended = [step for step in steps if step.finished is not None and step.started is not None]
    return max(ended, key=lambda step: (step.finished, step.id), default=None)


def _describe_critical_path(view: RunView) -> list[dict[str, object]]:
    """Return the critical path, with the number of seconds that each step added to the duration.

    Steps on the path can overlap, because a step may start as soon as part of another step is ready.
    """
    rows: list[dict[str, object]] = []
    end = 0.0
    for step in map(view.steps.__getitem__, critical_path(view)):
        finished = step.finished or 0.0
        rows.append({"step": step.id, "seconds": round(max(0.0, finished - max(step.started or 0.0, end)), 2)})
        end = max(end, finished)
    return rows


def _sort_by_start(view: RunView) -> list[StepView]:
    """Sort the steps by start time. Steps that never started come last, in plan order."""
    return sorted(view.steps.values(), key=lambda step: (step.started is None, step.started or 0.0))


def _describe_step(step: StepView, run_start: float, *, critical: bool) -> dict[str, object]:
    return {
        "step": step.id,
        "label": step.label,
        "kind": step.kind,
        "cluster": step.cluster,
        "namespace": step.namespace,
        "organization": step.organization,
        "state": step.state,
        "begin": round(max(0.0, step.started - run_start), 2) if step.started is not None else None,
        "seconds": round(step.duration, 2),
        "attempts": step.attempt,
        "critical": critical,
        "needs": list(step.needs),
    }


def _describe_cluster(cluster: ClusterProgress) -> dict[str, object]:
    releases = {name: _describe_releases(own.steps.values()) for name, own in cluster.organizations.items()}
    return {
        "name": cluster.name,
        "simulated": cluster.simulated,
        "gateway": cluster.service,
        "addresses": list(cluster.addresses),
        "domains": [
            {"domain": domain, "ready": list(dns.ready) if dns.ready is not None else None}
            for domain, dns in cluster.domains.items()
        ],
        "organizations": [{"name": name, "releases": own} for name, own in releases.items() if own],
    }


def _describe_releases(steps: Iterable[StepView]) -> list[dict[str, object]]:
    """Describe the steps' releases, except those that this run uninstalled."""
    return [
        {"name": step.label, "namespace": step.namespace, "chart": step.chart, "state": step.state}
        for step in steps
        if step.kind == "release" and not (step.state == "ok" and step.applied and step.applied.action == "uninstall")
    ]


def _list_installed_charts(view: RunView) -> list[dict[str, object]]:
    """Describe each distinct chart that this run installed."""
    charts: dict[tuple[str, str, str], list[ReleaseApplied]] = {}
    for step in view.steps.values():
        applied = step.applied
        if applied is not None:
            charts.setdefault((applied.chart, applied.chart_version, applied.chart_digest), []).append(applied)
    return [
        {
            "chart": chart,
            "version": version,
            "source": releases[0].chart_source,
            "digest": digest,
            "stand_in": releases[0].stand_in,
            "releases": [release.step for release in releases],
        }
        for (chart, version, digest), releases in sorted(charts.items())
    ]


def _format_time(seconds: float) -> str | None:
    try:
        return datetime.fromtimestamp(seconds, UTC).isoformat(timespec="seconds") if seconds else None
    except (ValueError, OverflowError, OSError):
        return None
