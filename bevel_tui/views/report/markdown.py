"""Render a report as Markdown, for merge requests, tickets and terminals."""

from __future__ import annotations

import re
from collections.abc import Iterable, Mapping

from bevel_tui.records.objects import JsonView
from bevel_tui.records.operator_waits import OperatorWait
from bevel_tui.text.display.state_labels import clean, word
from bevel_tui.text.display.time_formats import duration
from bevel_tui.text.enumerations import join_names
from bevel_tui.views.deployment.address_access import describe_reported_access
from bevel_tui.views.findings.problems import format_problem
from bevel_tui.views.other_operators import describe_waits
from bevel_tui.views.report.stored_problems import load_problem

#: characters that have a special meaning in Markdown
_SPECIAL = re.compile(r"([\\`*_{}\[\]<>|#])")
CHANGE_COLUMNS = ("Change", "Details", "State")
OUTCOMES = {
    "ok": "succeeded",
    "failed": "failed",
    "unusable": "could not start",
    "timed-out": "timed out",
    "unreachable": "finished, but some checks failed",
    "waiting": "waits for other operators",
    "interrupted": "was cancelled",
    "unfinished": "has not finished",
}


def render(facts: Mapping[str, object]) -> str:
    """Render the whole report as Markdown, with a trailing newline."""
    report = JsonView(facts)
    sections = {
        "Other operators": "\n".join(f"- {text(sentence)}" for sentence in list_open_work(report)),
        "Problems": _list_problems(report),
        "Resolved during the run": _list_resolved(report),
        "Changes": table(CHANGE_COLUMNS, list_change_cells(report)),
        "Clusters": _list_clusters(report),
        "Endpoints": _list_endpoints(report),
        "Checks": _list_checks(report),
        "Timeline": _draw_timeline(report),
        "Skipped": table(("Step", "Why"), [(s["step"], s.text("reason")) for s in report.parts("skipped")]),
        "Handoffs": _list_handoffs(report),
        "Versions": _list_versions(report),
        "Notices": "\n".join(f"- {notice['level']}: {text(notice['text'])}" for notice in report.parts("notices")),
    }
    parts = [_write_head(report), *(f"## {title}\n\n{body}" for title, body in sections.items() if body)]
    return "\n\n".join(parts) + "\n"


def text(value: object) -> str:
    """Escape text from a cluster so that it is safe for terminals and Markdown."""
    return _SPECIAL.sub(r"\\\1", clean(str(value)))


def table(head: tuple[str, ...], rows: Iterable[tuple[object, ...]]) -> str:
    """Render a Markdown table, or an empty string if there are no rows."""
    body = [f"| {' | '.join(text(cell) for cell in row)} |" for row in rows]
    if not body:
        return ""
    return "\n".join([f"| {' | '.join(head)} |", f"|{'---|' * len(head)}", *body])


def describe_domain(domain: JsonView, prefix: str = "") -> str:
    """Return `prefix` followed by the domain's addresses, or a note that it does not resolve yet."""
    if domain["ready"] is None:
        return "does not resolve to the gateway yet"
    return prefix + ", ".join(domain.texts("ready"))


def list_open_work(report: JsonView) -> list[str]:
    """Return a sentence for each party that the run has waited for, and for those that need a bundle from it."""
    waits = [OperatorWait.model_validate(wait) for wait in report.get("waits") or ()]
    sentences = [f"{describe_waits(report.text('network'), [wait])}." for wait in waits]
    if unsent := report.texts("unsent"):
        sentences.append(f"A bundle has to be sent to {join_names(unsent)}.")
    return sentences


def _write_head(report: JsonView) -> str:
    lines = [f"# {text(report['network'] or report['run'])}: {report['command']} {OUTCOMES[report['outcome']]}", ""]
    if report["simulated"]:
        lines += [f"**Simulated** clusters: {text(', '.join(report['simulated']))}. No containers were started.", ""]
    if report["error"]:
        lines += [text(report["error"].splitlines()[0]), ""]
    ledger_check = report["ledger"]
    if ledger_check:
        lines += [f"**Ledger** {word(ledger_check['status'])}: {text(ledger_check['summary'])}", ""]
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


def _list_problems(report: JsonView) -> str:
    lines = []
    for problem in map(load_problem, report.parts("problems")):
        cause, *paragraphs = format_problem(problem, evidence=True).splitlines() or [""]
        lines.append(f"- **{problem.severity}** {text(problem.code)}: {text(cause)}")
        lines += [f"  - {text(paragraph.strip().removeprefix('- '))}" for paragraph in paragraphs]
    return "\n".join(lines)


def _list_resolved(report: JsonView) -> str:
    findings = [finding for finding in report.parts("findings") if not finding.flag("open")]
    rows = [(f["code"], f["cluster"], f"{f['kind']} {f['name']}", f["cause"]) for f in findings]
    return table(("Code", "Cluster", "Object", "Cause"), rows)


def list_change_cells(report: JsonView) -> list[tuple[str, str, str]]:
    """Return the cells under `CHANGE_COLUMNS` for each of the run's planned changes."""
    cells = []
    for row in report.parts("changes"):
        details = f"{row['old']} → {row['new']}" if row.flag("new") else row.text("detail")
        cells.append((f"{row['sign']} {row['subject']}", details, row.text("state")))
    return cells


def _list_clusters(report: JsonView) -> str:
    rows = []
    for cluster in report.parts("clusters"):
        domains = ", ".join(f"{domain['domain']} ({describe_domain(domain)})" for domain in cluster.parts("domains"))
        releases = sum(len(each["releases"]) for each in cluster.parts("organizations"))
        names = ", ".join(each.text("name") or "gateway" for each in cluster.parts("organizations"))
        name = cluster.text("name") + (" (simulated)" if cluster.flag("simulated") else "")
        rows.append((name, names, releases, ", ".join(cluster.texts("addresses")), domains))
    return table(("Cluster", "Organizations", "Releases", "Gateway", "Names"), rows)


def _list_endpoints(report: JsonView) -> str:
    endpoints = report.parts("endpoints")
    rows = [
        (e["organization"], e["id"], e["url"], "" if e["exposed"] else "inside the cluster only") for e in endpoints
    ]
    addresses = table(("Organization", "Endpoint", "Address", ""), rows)
    access = describe_reported_access(endpoints)
    return f"{addresses}\n\n{access}" if access else addresses


def _list_checks(report: JsonView) -> str:
    checks = report.parts("checks")
    rows = [(word(c["status"]), c["id"], c["cluster"], c["target"], c["vantage"], c["summary"]) for c in checks]
    return table(("Status", "Check", "Cluster", "Target", "From", "Result"), rows)


def _draw_timeline(report: JsonView) -> str:
    rows = []
    for step in report.parts("timeline"):
        if step["begin"] is not None:
            times = duration(step["begin"]), duration(step["seconds"])
            mark = "yes" if step["critical"] else ""
            rows.append((*times, step["cluster"], step["label"], word(step["state"]), mark))
    body = table(("Start", "Took", "Cluster", "Step", "State", "Critical path"), rows)
    path = " -> ".join(f"{text(part['step'])} ({duration(part['seconds'])})" for part in report.parts("critical_path"))
    return f"Critical path: {path}\n\n{body}" if path else body


def _list_handoffs(report: JsonView) -> str:
    rows = [(h["source"], h["target"], h["bytes"], ", ".join(h.texts("held_back"))) for h in report.parts("handoffs")]
    return table(("From", "To", "Bytes", "Withheld"), rows)


def name_source(chart: JsonView) -> str:
    """Return the source of a chart in the report, noting whether it is a placeholder."""
    return chart.text("source") + (" (placeholder)" if chart.flag("stand_in") else "")


def _list_versions(report: JsonView) -> str:
    rows = [(c["chart"], c["version"], name_source(c), c["digest"], len(c["releases"])) for c in report.parts("charts")]
    tools = f"bevel-tui {text(report['bevel_tui'])}" + (f", Helm {text(report['helm'])}" if report["helm"] else "")
    charts = table(("Chart", "Version", "Source", "Digest", "Releases"), rows)
    return f"{tools}\n\n{charts}" if charts else tools
