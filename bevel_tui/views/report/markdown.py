"""A report as Markdown: for merge requests, tickets and terminals."""

from __future__ import annotations

import re
from collections.abc import Iterable, Iterator
from typing import Any

from bevel_tui.records.problem import Problem
from bevel_tui.views.problems import format_problem
from bevel_tui.views.state_labels import clean, word
from bevel_tui.views.time_formats import duration

#: characters with a meaning in Markdown
_SPECIAL = re.compile(r"([\\`*_{}\[\]<>|#])")
OUTCOMES = {
    "ok": "succeeded",
    "failed": "failed",
    "unusable": "could not start",
    "timed-out": "timed out",
    "unreachable": "finished, but some checks failed",
    "interrupted": "was cancelled",
    "unfinished": "is not finished",
}


def render(report: dict[str, Any]) -> str:
    """The whole report, with a final newline."""
    parts = [
        _head_section(report),
        _problems_section(report),
        _resolved_section(report),
        _clusters_section(report),
        _endpoints_section(report),
        _checks_section(report),
        _timeline_section(report),
        _skipped_section(report),
        _handoffs_section(report),
        _versions_section(report),
        _notices_section(report),
    ]
    return "\n\n".join(part for part in parts if part) + "\n"


def text(value: object) -> str:
    """Text from clusters, safe for terminals and Markdown."""
    return _SPECIAL.sub(r"\\\1", clean(str(value)))


def table(head: tuple[str, ...], rows: Iterable[tuple[object, ...]]) -> str:
    """A table; empty if there are no rows."""
    body = [f"| {' | '.join(text(cell) for cell in row)} |" for row in rows]
    if not body:
        return ""
    return "\n".join([f"| {' | '.join(head)} |", f"|{'---|' * len(head)}", *body])


def _titled_section(title: str, body: str) -> str:
    return f"## {title}\n\n{body}" if body else ""


def _head_section(report: dict[str, Any]) -> str:
    lines = [f"# {text(report['network'] or report['run'])}: {report['command']} {OUTCOMES[report['outcome']]}", ""]
    if report["simulated"]:
        lines += [f"**Simulated** clusters: {text(', '.join(report['simulated']))}. No containers were started.", ""]
    if report["error"]:
        lines += [text(report["error"].splitlines()[0]), ""]
    if works := report["ledger"]:
        lines += [f"**Ledger** {word(works['status'])}: {text(works['summary'])}", ""]
    counts = ", ".join(f"{count} {word(state)}" for state, count in report["counts"].items())
    facts = [
        ("Platform", report["platform"]),
        ("Run", report["run"]),
        ("Started", report["started"]),
        ("Took", duration(report["duration"])),
        ("Steps", counts),
        ("Exit code", report["exit_code"]),
        ("Plan", report["plan"]),
    ]
    return "\n".join([*lines, table(("", ""), [(a, b) for a, b in facts if b not in (None, "")])])


def _problems_section(report: dict[str, Any]) -> str:
    lines = []
    for problem in (Problem(**fields) for fields in report["problems"]):
        cause, *paragraphs = format_problem(problem, evidence=True).splitlines() or [""]
        lines.append(f"- **{problem.severity}** {text(problem.code)}: {text(cause)}")
        lines += [f"  - {text(paragraph.strip().removeprefix('- '))}" for paragraph in paragraphs]
    return _titled_section("Problems", "\n".join(lines))


def _resolved_section(report: dict[str, Any]) -> str:
    rows = [
        (f["code"], f["cluster"], f"{f['kind']} {f['name']}", f["cause"]) for f in report["findings"] if not f["open"]
    ]
    return _titled_section("Resolved during the run", table(("Code", "Cluster", "Object", "Cause"), rows))


def _clusters_section(report: dict[str, Any]) -> str:
    rows = []
    for cluster in report["clusters"]:
        domains = ", ".join(
            f"{item['domain']} ({', '.join(item['ready']) if item['ready'] is not None else 'does not resolve to the gateway yet'})"
            for item in cluster["domains"]
        )
        releases = sum(len(o["releases"]) for o in cluster["organizations"])
        names = ", ".join(o["name"] or "gateway" for o in cluster["organizations"])
        simulated = " (simulated)" if cluster["simulated"] else ""
        rows.append((cluster["name"] + simulated, names, releases, ", ".join(cluster["addresses"]), domains))
    return _titled_section("Clusters", table(("Cluster", "Organizations", "Releases", "Gateway", "Names"), rows))


def _endpoints_section(report: dict[str, Any]) -> str:
    rows = [
        (e["organization"], e["id"], e["url"], "" if e["exposed"] else "inside the cluster only")
        for e in report["endpoints"]
    ]
    return _titled_section("Endpoints", table(("Organization", "Endpoint", "Address", ""), rows))


def _checks_section(report: dict[str, Any]) -> str:
    checks = report["checks"]
    body = table(
        ("Status", "Check", "Cluster", "Target", "From", "Result"),
        [(word(c["status"]), c["id"], c["cluster"], c["target"], c["vantage"], c["summary"]) for c in checks],
    )
    return _titled_section("Checks", body)


def _timeline_section(report: dict[str, Any]) -> str:
    rows = [
        (
            duration(step["begin"]),
            duration(step["seconds"]),
            step["cluster"],
            step["label"],
            word(step["state"]),
            "yes" if step["critical"] else "",
        )
        for step in report["timeline"]
        if step["begin"] is not None
    ]
    body = table(("After", "Took", "Cluster", "Step", "State", "Critical path"), rows)
    path = " -> ".join(f"{text(part['step'])} ({duration(part['seconds'])})" for part in report["critical_path"])
    return _titled_section("Timeline", f"Critical path: {path}\n\n{body}" if path else body)


def _skipped_section(report: dict[str, Any]) -> str:
    return _titled_section(
        "Skipped", table(("Step", "Why"), [(s["step"], s["reason"] or "") for s in report["skipped"]])
    )


def _handoffs_section(report: dict[str, Any]) -> str:
    rows = [(h["source"], h["target"], h["bytes"], ", ".join(h["held_back"])) for h in report["handoffs"]]
    return _titled_section("Handoffs", table(("From", "To", "Bytes", "Held back"), rows))


def _versions_section(report: dict[str, Any]) -> str:
    rows = [
        (
            c["chart"],
            c["version"],
            c["source"] + (" (placeholder)" if c["stand_in"] else ""),
            c["digest"],
            len(c["releases"]),
        )
        for c in report["charts"]
    ]
    tools = f"bevel-tui {text(report['bevel_tui'])}" + (f", Helm {text(report['helm'])}" if report["helm"] else "")
    charts = table(("Chart", "Version", "Source", "Digest", "Releases"), rows)
    return _titled_section("Versions", f"{tools}\n\n{charts}" if charts else tools)


def _notices_section(report: dict[str, Any]) -> str:
    return _titled_section("Notices", "\n".join(_notice_lines(report)))


def _notice_lines(report: dict[str, Any]) -> Iterator[str]:
    for notice in report["notices"]:
        yield f"- {notice['level']}: {text(notice['text'])}"
