"""Render a report as a single HTML file, with the result first, then problems and remedies, then collapsible details.

The page has no scripts or external resources. It works on phones, in light and dark mode, and in print.
"""

from __future__ import annotations

from collections import Counter
from collections.abc import Mapping, Sequence
from html import escape

from bevel_tui.records.objects import JsonView
from bevel_tui.records.problem import Problem
from bevel_tui.text.display.state_labels import clean, plural, word
from bevel_tui.text.display.tally import count_outcomes
from bevel_tui.text.display.time_formats import duration
from bevel_tui.views.deployment.address_access import describe_reported_access
from bevel_tui.views.findings.problems import format_problem
from bevel_tui.views.report.markdown import (
    CHANGE_COLUMNS,
    OUTCOMES,
    describe_domain,
    list_change_cells,
    list_open_work,
    name_source,
)
from bevel_tui.views.report.stored_problems import load_problem

_STYLE = """
:root { color-scheme: light dark; --ink: #1c2230; --dim: #545c6d; --line: #dde1ea; --page: #f6f7fa; --card: #ffffff; --ok: #1c6e2f; --bad: #b3162b;
  --warn: #8a5300; --busy: #00637c; }
@media (prefers-color-scheme: dark) { :root { --ink: #d5d9e6; --dim: #959eb3; --line: #2b3140; --page: #12151c; --card: #181c25; --ok: #7fd18b;
  --bad: #ff7a85; --warn: #f0b95c; --busy: #7dcfff; } }
* { box-sizing: border-box; }
body { font: 16px/1.5 system-ui, sans-serif; color: var(--ink); background: var(--page); max-width: 60rem; margin: 0 auto; padding: 1.5rem 1rem 3rem; }
h1 { font-size: 1.7rem; line-height: 1.2; margin: 0; overflow-wrap: anywhere; } h2 { font-size: 1.15rem; margin: 2rem 0 .6rem; } h3 { font-size: 1rem;
  margin: 0; overflow-wrap: anywhere; } p { margin: .3rem 0; }
.dim { color: var(--dim); } .ok { color: var(--ok); } .bad { color: var(--bad); } .warn { color: var(--warn); } .busy { color: var(--busy); }
.badge { display: inline-block; font-weight: 600; border: 1px solid currentColor; border-radius: 1rem; padding: .1rem .8rem; margin: .6rem 0; }
.card, details { background: var(--card); border: 1px solid var(--line); border-radius: .5rem; padding: .8rem 1rem; margin: .6rem 0; }
.card.bad-edge { border-left: 4px solid var(--bad); } .card.warn-edge { border-left: 4px solid var(--warn); }
.drawing { font: 14px/1.15 ui-monospace, "DejaVu Sans Mono", Menlo, Consolas, monospace; overflow-x: auto; } .strong { font-weight: 700; }
.card details { border: none; padding: .3rem 0 0; margin: 0; }
.cards { display: grid; grid-template-columns: repeat(auto-fit, minmax(16rem, 1fr)); gap: .6rem; } .cards .card { margin: 0; }
.numbers { display: flex; flex-wrap: wrap; gap: .4rem 2rem; margin: 1rem 0; } .numbers b { display: block; font-size: 1.4rem; line-height: 1.2; }
summary { cursor: pointer; font-weight: 600; } summary .dim { font-weight: 400; }
dl { margin: .4rem 0; } dt { color: var(--dim); font-size: .85rem; margin-top: .5rem; } dd { margin: 0; overflow-wrap: anywhere; }
ul { margin: .3rem 0; padding-left: 1.2rem; } li { overflow-wrap: anywhere; }
table { border-collapse: collapse; width: 100%; font-size: .9rem; } th, td { text-align: left; vertical-align: top; padding: .35rem .8rem .35rem 0;
  border-bottom: 1px solid var(--line); } th { color: var(--dim); font-weight: 500; white-space: nowrap; } td { white-space: nowrap; }
  td:last-child { white-space: normal; overflow-wrap: anywhere; width: 99%; padding-right: 0; }
.bar { display: grid; grid-template-columns: minmax(8rem, 18rem) 1fr 4.5rem; gap: .6rem; align-items: center; font-size: .85rem; padding: .1rem 0; }
  .bar span { overflow: hidden; text-overflow: ellipsis; white-space: nowrap; } .bar i { display: block; height: .7rem; border-radius: .2rem;
  background: currentColor; min-width: 2px; } .bar b { font-weight: 400; text-align: right; }
@media (max-width: 40rem) { table, tbody, tr, td { display: block; width: 100%; } tr:first-child { display: none; }
  tr { border-bottom: 1px solid var(--line); padding: .4rem 0; } td { border: none; padding: .05rem 0; white-space: normal; overflow-wrap: anywhere; }
  td:empty { display: none; } .bar { grid-template-columns: 1fr 4.5rem; } .bar div { grid-column: 1 / -1; grid-row: 2; } }
@media print { body { background: none; } .card, details { break-inside: avoid; } }
"""
_COMMANDS = {"deploy": "Deployment", "destroy": "Removal", "check": "Check"}
#: the CSS class for each state; the colour is always accompanied by a label
_COLOURS = {
    "ok": "ok", "unchanged": "ok", "failed": "bad", "timed-out": "bad", "error": "bad", "warning": "warn",
    "cancelled": "warn", "running": "busy", "skipped": "dim", "planned": "dim", "info": "dim", "removed": "dim",
}  # fmt: skip
#: maximum length of a single value; logs and certificates can be longer
_MAX_LENGTH = 2000


def escape_text(value: object, most: int = _MAX_LENGTH) -> str:
    """Truncate text from a cluster and escape it for HTML."""
    text = clean(str(value))
    return escape(text if len(text) <= most else text[: most - 1] + "…")


def render(run_facts: Mapping[str, object]) -> str:
    """Render the whole report as an HTML page."""
    report = JsonView(run_facts)
    name = report["network"] or report["run"]
    headline = f"{_COMMANDS.get(report['command'], 'Run')} {OUTCOMES[report['outcome']]}"
    colour = {"ok": "ok", "unfinished": "busy", "waiting": "busy", "interrupted": "warn"}.get(report["outcome"], "bad")
    when = report.text("started").replace("T", " ").replace("+00:00", " UTC")
    platform = f"{report['platform'].capitalize()} network" if report["platform"] else ""
    facts = [platform, when, duration(report["duration"])]
    parts = [
        f"<h1>{escape_text(name)}</h1>",
        f'<p class="dim">{escape_text(" · ".join(filter(None, facts)))}</p>',
        f'<p class="badge {colour}">{escape_text(headline)}</p>',
    ]
    ledger_check = report["ledger"]
    if ledger_check:
        state = f'<b class="{_choose_state_colour(ledger_check["status"])}">{word(ledger_check["status"])}</b>'
        parts.append(f"<p><b>Ledger</b> {state}: {escape_text(ledger_check['summary'])}</p>")
    parts += (f"<p>{escape_text(sentence)}</p>" for sentence in list_open_work(report))
    if report["simulated"]:
        note = f"Simulated clusters: {escape_text(', '.join(report['simulated']))}. No containers were started."
        parts.append(f'<div class="card"><b>Rehearsal.</b> {note}</div>')
    parts += [
        _render_totals(report),
        _render_drawing(report),
        _render_problems(report),
        _render_clusters(report),
        _render_endpoints(report),
        _render_checks(report),
        _render_timeline(report),
        *_list_support_details(report),
    ]
    body = "\n".join(part for part in parts if part)
    return (
        '<!DOCTYPE html>\n<html lang="en">\n<head>\n<meta charset="utf-8">\n'
        '<meta name="viewport" content="width=device-width, initial-scale=1">\n'
        "<meta http-equiv=\"Content-Security-Policy\" content=\"default-src 'none'; style-src 'unsafe-inline'\">\n"
        f"<title>{escape_text(name)}: {escape_text(headline)}</title>\n<style>{_STYLE}</style>\n</head>\n<body>\n{body}\n</body>\n</html>\n"
    )


# ---------------------------------------------------------------- main sections


def _render_totals(report: JsonView) -> str:
    steps = report["timeline"]
    counts = report["counts"]
    finished_steps = counts.get("ok", 0) + counts.get("unchanged", 0)
    tally = count_outcomes(check["status"] for check in report["checks"])
    releases = sum(len(o["releases"]) for cluster in report["clusters"] for o in cluster["organizations"])
    facts = [
        (f"{finished_steps} of {len(steps)}", "steps done"),
        (str(releases), "releases"),
        (str(len(report["clusters"])), "clusters"),
        (f"{tally.passed} of {sum(tally)}" if any(tally) else "", "checks passed"),
        (str(tally.failed or ""), "failed"),
        (str(tally.untested or ""), "not tested"),
    ]
    cells = "".join(f"<div><b>{escape_text(number)}</b>{name}</div>" for number, name in facts if number)
    return f'<div class="numbers">{cells}</div>'


def _render_drawing(report: JsonView) -> str:
    """Render the same drawing that the screens show, as preformatted text."""
    colours = {"dim": "dim", "green": "ok", "cyan": "busy", "yellow": "warn", "bold red": "bad", "bold": "strong"}
    lines = [
        "".join(
            f'<span class="{colours[kind]}">{escape_text(text)}</span>' if kind in colours else escape_text(text)
            for text, kind in line
        )
        for line in report.get("drawing", ())
    ]
    return '<pre class="card drawing">' + "\n".join(lines) + "</pre>" if lines else ""


def _render_problems(report: JsonView) -> str:
    """Render each unresolved problem with its cause and remedy. The evidence is collapsed."""
    problems = [load_problem(fields) for fields in report["problems"]]
    title = "Problems" if any(problem.severity == "error" for problem in problems) else "Warnings"
    return f"<h2>{title} ({len(problems)})</h2>\n" + "\n".join(map(_render_problem_card, problems)) if problems else ""


def _render_problem_card(problem: Problem) -> str:
    edge = "bad-edge" if problem.severity == "error" else "warn-edge"
    cause, *paragraphs = format_problem(problem).splitlines() or [""]
    body = "".join(f"<p>{escape_text(paragraph.strip())}</p>" for paragraph in paragraphs)
    lines = "".join(f"<li>{escape_text(line)}</li>" for line in problem.evidence)
    proof = f"<details><summary>Evidence</summary><ul>{lines}</ul></details>" if lines else ""
    return f'<div class="card {edge}"><h3>{escape_text(cause)}</h3><p class="dim">{escape_text(problem.code)}</p>{body}{proof}</div>'


def _render_clusters(report: JsonView) -> str:
    cards = "".join(map(_render_cluster_card, report.parts("clusters")))
    return f'<h2>Clusters</h2>\n<div class="cards">{cards}</div>' if cards else ""


def _render_cluster_card(cluster: JsonView) -> str:
    """Render a card with a cluster's gateway, its release states by organization, and its domains."""
    rows = []
    for organization in cluster.parts("organizations"):
        states = Counter(release.text("state") for release in organization.parts("releases"))
        state_counts = ", ".join(
            f'<span class="{_choose_state_colour(state)}">{plural(count, "release")} {word(state)}</span>'
            for state, count in states.items()
        )
        rows.append(f"<dt>{escape_text(organization['name'] or 'gateway')}</dt><dd>{state_counts}</dd>")
    for domain in cluster.parts("domains"):
        colour = "warn" if domain["ready"] is None else "ok"
        text = describe_domain(domain, "resolves to ")
        rows.append(f'<dt>{escape_text(domain["domain"])}</dt><dd class="{colour}">{escape_text(text)}</dd>')
    address = ", ".join(cluster.texts("addresses"))
    gateway = f'<p class="dim">Gateway {escape_text(address)}</p>' if address else ""
    return f'<div class="card"><h3>{escape_text(cluster["name"])}</h3>{gateway}<dl>{"".join(rows)}</dl></div>'


def _choose_state_colour(state: str) -> str:
    return _COLOURS.get(state, "dim")


# ---------------------------------------------------------------- collapsible sections


def _render_collapsible_section(title: str, note: str, body: str) -> str:
    note_text = f' <span class="dim">{escape_text(note)}</span>' if note else ""
    return f"<details><summary>{title}{note_text}</summary>\n{body}</details>" if body else ""


def _render_collapsible_table(
    title: str, head: Sequence[str], rows: Sequence[Sequence[object]], note: str | None = None, footnote: str = ""
) -> str:
    """Render a collapsible table. If `note` is None, the row count is shown next to the title."""
    body = "".join(f"<tr>{''.join(f'<td>{escape_text(cell)}</td>' for cell in row)}</tr>" for row in rows)
    table = f"<table><tr>{''.join(f'<th>{name}</th>' for name in head)}</tr>{body}</table>" if body else ""
    if footnote:
        table += f"<p>{escape_text(footnote)}</p>"
    return _render_collapsible_section(title, str(len(rows)) if note is None else note, table)


def _render_endpoints(report: JsonView) -> str:
    endpoints = sorted(report["endpoints"], key=lambda e: not e["exposed"])
    rows = [(e["organization"], "" if e["exposed"] else "inside the cluster", e["url"]) for e in endpoints]
    head = ("Organization", "Reachable from", "Address")
    return _render_collapsible_table("Endpoints", head, rows, footnote=describe_reported_access(endpoints))


def _render_checks(report: JsonView) -> str:
    """Render the checks table. Results with the same cluster, check, origin and status share a row with their count."""
    kinds = Counter((c["cluster"], c["id"], c["vantage"], c["status"]) for c in report["checks"])
    rows = [
        (word(status), cluster, "this machine" if vantage == "here" else f"cluster {vantage}", f"{name}: {count}")
        for (cluster, name, vantage, status), count in kinds.items()
    ]
    return _render_collapsible_table("Checks", ("State", "Cluster", "From", "Check"), rows, note=str(kinds.total()))


def _render_timeline(report: JsonView) -> str:
    """Render the timeline, with a bar from each step's start to its end."""
    steps = [step for step in report["timeline"] if step["begin"] is not None]
    total_seconds = max([step["begin"] + step["seconds"] for step in steps] + [report["duration"], 0.1])
    rows = []
    for step in steps:
        offset = 100 * step["begin"] / total_seconds
        width = max(0.4, 100 * step["seconds"] / total_seconds)
        label = f"{step['cluster']} {step['label']}"
        rows.append(
            f'<div class="bar"><span title="{escape_text(step["step"], 200)}">{escape_text(label, 200)}</span>'
            f'<div class="{_choose_state_colour(step["state"])}"><i style="margin-left:{offset:.1f}%;width:{min(width, 100 - offset):.1f}%"></i></div>'
            f"<b>{duration(step['seconds'])}</b></div>"
        )
    path = " → ".join(f"{part['step']} ({duration(part['seconds'])})" for part in report["critical_path"])
    path_text = f'<p class="dim">Critical path: {escape_text(path)}</p>' if path else ""
    return _render_collapsible_section(
        "Timeline", plural(len(steps), "step"), path_text + "".join(rows) if rows else ""
    )


def _list_support_details(report: JsonView) -> list[str]:
    resolved = [(f["code"], f["cause"]) for f in report.parts("findings") if not f.flag("open")]
    skipped = [(s["step"], s.text("reason")) for s in report.parts("skipped")]
    handoffs = [
        (h["bytes"], ", ".join(h.texts("held_back")) or "nothing", f"{h['source']} to {h['target']}")
        for h in report.parts("handoffs")
    ]
    charts = [(c["chart"], c["version"], f"{name_source(c)} {c['digest']}") for c in report.parts("charts")]
    keys = {"Run": "run", "Plan": "plan", "Exit code": "exit_code", "bevel-tui": "bevel_tui", "Helm": "helm"}
    run = [(title, report[key]) for title, key in keys.items() if report.text(key)]
    return [
        _render_collapsible_table("Changes", CHANGE_COLUMNS, list_change_cells(report)),
        _render_collapsible_table("Resolved problems", ("Code", "Cause"), resolved),
        _render_collapsible_table("Skipped steps", ("Step", "Reason"), skipped),
        _render_collapsible_table(
            "Public material exchanged between clusters", ("Bytes", "Withheld", "From / to"), handoffs
        ),
        _render_collapsible_table("Charts", ("Chart", "Version", "Source and digest"), charts),
        _render_collapsible_table(
            "Notices", ("Level", "Text"), [(n["level"], n["text"]) for n in report.parts("notices")]
        ),
        _render_collapsible_table("About this run", ("", ""), run, note=""),
    ]
