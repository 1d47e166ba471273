"""The report of a run as plain data, which is also its JSON form. The same events give the same report."""

from __future__ import annotations

from dataclasses import asdict
from datetime import UTC, datetime
from typing import Any

from bevel_tui import __version__
from bevel_tui.records.checks import CATEGORIES
from bevel_tui.views.checks import ledger
from bevel_tui.views.deployment.run_drawing import describe_run
from bevel_tui.views.deployment.run_problems import list_run_problems
from bevel_tui.views.drawing import draw
from bevel_tui.views.host_rows import HERE, list_rows_by_origin
from bevel_tui.views.host_table import draw_answer, draw_table, list_check_problems
from bevel_tui.views.run_parts import BAD, StepView
from bevel_tui.views.state import RunView
from bevel_tui.views.state_labels import Line
from bevel_tui.views.text_width import Canvas

#: increased when a field is renamed or changes its meaning
FORMAT = 1
#: cells; they fit the page's column
_DRAWING_WIDTH = 106


def of(view: RunView) -> dict[str, Any]:
    """The report of a run, finished or not. Times are ISO 8601 in UTC, durations are seconds."""
    finished = view.finished
    begun = view.started or 0.0
    path = set(critical_path(view))
    works = ledger(view.checks)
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
        "started": _format_time(begun),
        "finished": _format_time(finished.time) if finished else None,
        "duration": _round_seconds(view.elapsed()),
        "outcome": finished.outcome if finished else "unfinished",
        "exit_code": finished.exit_code if finished else None,
        "error": finished.error if finished else None,
        "remedy": finished.remedy if finished else None,
        "ledger": {"status": works.status, "summary": works.summary} if works else None,
        "counts": {state: count for state, count in sorted(view.counts().items()) if count},
        "clusters": [_cluster_facts(view, name) for name in view.clusters if name],
        "drawing": [[list(span) for span in line] for line in _draw_network(view)],
        "timeline": [_step_facts(step, begun, critical=step.id in path) for step in _in_order(view)],
        "critical_path": _path_facts(view),
        "endpoints": [endpoint.model_dump(mode="json") for endpoint in view.endpoints],
        "checks": [
            check.model_dump(mode="json")
            for check in sorted(view.checks, key=lambda c: (c.cluster, CATEGORIES.index(c.category), c.id, c.target))
        ],
        "problems": _problem_facts(view),
        "findings": [
            {"step": step, "open": (step, finding) in view.open_findings, **finding.model_dump(mode="json")}
            for step, finding in view.findings
        ],
        "failures": [
            {"step": s.id, "state": s.state, "reason": s.reason, "remedy": s.remedy}
            for s in _in_order(view)
            if s.state in BAD
        ],
        "skipped": [{"step": s.id, "reason": s.reason} for s in _in_order(view) if s.state in ("skipped", "cancelled")],
        "handoffs": [
            {"step": h.step, "source": h.source, "target": h.target, "bytes": h.bytes, "held_back": list(h.stripped)}
            for h in view.handoffs
        ],
        "charts": _installed_charts(view),
        "notices": [{"level": notice.level, "step": notice.step, "text": notice.text} for notice in view.notices],
    }


def _problem_facts(view: RunView) -> list[dict[str, Any]]:
    """The open problems of steps and checks, each cause once."""
    return [
        {name: list(value) if isinstance(value, tuple) else value for name, value in asdict(problem).items()}
        for problem in (*list_run_problems(view), *list_check_problems(view.checks))
    ]


def _draw_network(view: RunView) -> list[Line]:
    """The drawing and the reachability table of the screen, as lines of (text, style)."""
    canvas = Canvas(_DRAWING_WIDTH)
    rows_by_origin = list_rows_by_origin(view.checks)
    table = [entry.line for entry in draw_table(rows_by_origin[HERE], canvas)] if rows_by_origin.get(HERE) else []
    proof = [*draw_answer(rows_by_origin, canvas), (), *table] if table else []
    return [*draw(describe_run(view), canvas).lines, *([(), *proof] if proof else [])]


def critical_path(view: RunView) -> tuple[str, ...]:
    """The chain of steps that decided the duration: the step that ended last, the requirement of it that ended last,
    and so on.
    """
    finished_steps = [step for step in view.steps.values() if step.finished is not None and step.started is not None]
    if not finished_steps:
        return ()
    step: StepView | None = max(finished_steps, key=lambda s: (s.finished or 0.0, s.id))
    path_ids: list[str] = []
    while step is not None and step.id not in path_ids:
        path_ids.append(step.id)
        needed_steps = [view.steps[need] for need in step.needs if need in view.steps]
        ended = [
            needed_step
            for needed_step in needed_steps
            if needed_step.finished is not None and needed_step.started is not None
        ]
        step = max(ended, key=lambda s: (s.finished or 0.0, s.id), default=None)
    return tuple(reversed(path_ids))


def _path_facts(view: RunView) -> list[dict[str, Any]]:
    """The critical path with the seconds that each step added to the duration. Steps of one path may run at the same
    time, because a step may start as soon as a part of another one is ready."""
    rows = []
    end = 0.0
    for step in map(view.steps.__getitem__, critical_path(view)):
        finished = step.finished or 0.0
        rows.append({"step": step.id, "seconds": _round_seconds(max(0.0, finished - max(step.started or 0.0, end)))})
        end = max(end, finished)
    return rows


def _in_order(view: RunView) -> list[StepView]:
    """The steps by start time. Steps that never started come last, in the plan's order."""
    order = {name: i for i, name in enumerate(view.steps)}
    return sorted(view.steps.values(), key=lambda s: (s.started is None, s.started or 0.0, order[s.id]))


def _step_facts(step: StepView, begun: float, *, critical: bool) -> dict[str, Any]:
    return {
        "step": step.id,
        "label": step.label,
        "kind": step.kind,
        "cluster": step.cluster,
        "namespace": step.namespace,
        "organization": step.organization,
        "state": step.state,
        "begin": _round_seconds(max(0.0, step.started - begun)) if step.started is not None else None,
        "seconds": _round_seconds(step.duration),
        "attempts": step.attempt,
        "critical": critical,
        "needs": list(step.needs),
    }


def _cluster_facts(view: RunView, name: str) -> dict[str, Any]:
    cluster = view.clusters[name]
    return {
        "name": name,
        "simulated": cluster.simulated,
        "gateway": cluster.service,
        "addresses": list(cluster.addresses),
        "domains": [
            {"domain": domain, "ready": list(dns.ready) if dns.ready is not None else None}
            for domain, dns in cluster.domains.items()
        ],
        "organizations": [
            {
                "name": organization.name,
                "releases": [
                    {"name": step.label, "namespace": step.namespace, "chart": step.chart, "state": step.state}
                    for step in organization.steps.values()
                    if step.kind == "release" and not _is_removed(step)
                ],
            }
            for organization in cluster.organizations.values()
            if any(step.kind == "release" and not _is_removed(step) for step in organization.steps.values())
        ],
    }


def _is_removed(step: StepView) -> bool:
    """Whether this run uninstalled the release."""
    return step.applied is not None and step.applied.action == "uninstall" and step.state == "ok"


def _installed_charts(view: RunView) -> list[dict[str, Any]]:
    """Each chart that this run installed, once."""
    charts: dict[tuple[str, str, str], dict[str, Any]] = {}
    for step in view.steps.values():
        applied = step.applied
        if applied is None:
            continue
        key = (applied.chart, applied.chart_version, applied.chart_digest)
        entry = charts.setdefault(
            key,
            {
                "chart": applied.chart,
                "version": applied.chart_version,
                "source": applied.chart_source,
                "digest": applied.chart_digest,
                "stand_in": applied.stand_in,
                "releases": [],
            },
        )
        entry["releases"].append(step.id)
    return [charts[key] for key in sorted(charts)]


def _round_seconds(value: float) -> float:
    return round(value, 2)


def _format_time(seconds: float) -> str | None:
    try:
        return datetime.fromtimestamp(seconds, UTC).isoformat(timespec="seconds") if seconds else None
    except (ValueError, OverflowError, OSError):
        return None
