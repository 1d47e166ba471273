"""Summarize a successful deployment or removal in a few aligned lines: what changed, and what needs attention.

To fit an 80x24 terminal, long lists of addresses and effects are truncated, but warnings never are. `-o wide`
truncates nothing, and adds what the run did not affect (see `views.deployment.run_relevance`).
"""

from __future__ import annotations

import math
from collections import Counter
from collections.abc import Sequence

from bevel_tui.cli.output.addresses import list_main_addresses, name_target
from bevel_tui.cli.output.changes import make_canvas
from bevel_tui.cli.output.checks import format_check_counts
from bevel_tui.cli.output.open_items import OpenSteps, print_open_items
from bevel_tui.cli.output.summary import describe_verdict
from bevel_tui.cli.output.summary_labels import LABEL_WIDTH, draw_label
from bevel_tui.cli.output.text_stream import TextStream
from bevel_tui.deferred_dataclass import dataclass
from bevel_tui.records.checks import STATED_FACT
from bevel_tui.records.events import EndpointSummary, RunFinished
from bevel_tui.text.display.state_labels import Line, glyph, plural
from bevel_tui.views.checks import choose_ledger_state, ledger
from bevel_tui.views.deployment import next_steps
from bevel_tui.views.deployment.address_access import describe_access
from bevel_tui.views.deployment.next_steps import NextStep
from bevel_tui.views.deployment.run_changes import SHORT_LIST, draw_run_changes
from bevel_tui.views.deployment.run_relevance import has_new_address, is_first_deployment, is_unrelated
from bevel_tui.views.deployment.run_results import collect_results
from bevel_tui.views.hosts.link_details import summarize_grid
from bevel_tui.views.hosts.link_grid import build_run_grid
from bevel_tui.views.state import RunView

#: Rows available for the lists, leaving space for the result and the next shell prompt.
_ROWS = 18
#: Rows to leave for each open item.
_OPEN_ITEM_ROWS = 2
_WIDTH = 80
#: Addresses are only omitted if the network has more organizations than this.
_ADDRESSES = 8
_ACTIONS = {
    "install": "installed",
    "upgrade": "upgraded",
    "adopt": "adopted",
    "repair": "repaired",
    "uninstall": "uninstalled",
}


@dataclass(slots=True)
class _Section:
    """A labeled list in the summary. `cut` counts the omitted entries, and the first `kept` are never omitted."""

    label: str
    entries: list[str]
    kept: int = 1
    cut: int = 0
    #: lines that precede the entries, and are already laid out
    head: Sequence[Line] = ()

    def list_lines(self) -> list[str]:
        more = [f"and {self.cut} more: bevel-tui report"] if self.cut else []
        return [*self.entries, *more]

    def count_rows(self) -> int:
        return len(self.head) + sum(math.ceil(len(line) / (_WIDTH - LABEL_WIDTH - 5)) for line in self.list_lines())


def is_short(view: RunView) -> bool:
    """Return whether the run is a deployment that left nothing to fix, so that the short summary is enough."""
    finished = view.finished
    has_succeeded = finished is not None and not finished.exit_code
    return view.command == "deploy" and has_succeeded and not view.list_missing_domains()


def write(
    printer: TextStream,
    view: RunView,
    finished: RunFinished,
    steps: Sequence[NextStep] = (),
    *,
    saved: str = "",
    is_wide: bool = False,
    open_steps: OpenSteps | None = None,
) -> None:
    """Print the short summary of a run that satisfies `is_short`. `saved` is the preset file that the wizard wrote."""
    shows_unchanged = is_wide or is_first_deployment(finished)
    effects = collect_results(view).changes
    listed = draw_run_changes(view, make_canvas(printer), most=None if is_wide else SHORT_LIST)
    if listed:
        changes = _Section("Effects", effects, head=listed)
    else:
        changes = _Section("Changed", [_describe_changed_steps(view) or "nothing", *effects])
    endpoints = _choose_endpoints(view, shows_unchanged=shows_unchanged)
    addresses = _Section("Addresses", _list_addresses(view, endpoints), kept=_ADDRESSES)
    access = describe_access(endpoint for endpoint in view.endpoints if endpoint.is_main)
    settled = [item.text for item in finished.open_items if item.state == "ok"]
    sections = [
        _Section("Warnings", _list_warnings(view, is_wide=is_wide)),
        _Section("Sandbox", _describe_simulation(view)),
        changes,
        _Section("Ledger", _describe_ledger(view, printer)),
        _Section("Hosts", _describe_names(view, printer, shows_success=shows_unchanged)),
        _Section("Checks", [format_check_counts(view.checks)] if view.checks and is_wide else []),
        addresses,
        _Section("Access", [access] if access and (shows_unchanged or _describe_changed_steps(view)) else []),
        _Section("Settled", settled if is_wide else []),
        _Section("Preset", [saved] if saved else []),
    ]
    next_section = _Section("Next", [step.command for step in steps])
    if not is_wide:
        open_count = len(finished.open_items) - len(settled)
        _shorten([*sections, next_section], _ROWS - _OPEN_ITEM_ROWS * open_count, addresses, changes)
    printer.line(*describe_verdict(printer, view, finished))
    _print_sections(printer, sections)
    print_open_items(printer, view, open_steps)
    _print_sections(printer, [next_section])


def write_removal_details(printer: TextStream, view: RunView, steps: Sequence[NextStep] = ()) -> None:
    """Print the details of a successful removal.

    Nothing is truncated, because every line reports either lost data or something that the user has to do.
    """
    results = collect_results(view)
    sections = [
        _Section("Warnings", [*results.risks, *results.warnings]),
        _Section("Changed", [*results.losses, *filter(None, [_describe_release_actions(view)]), *results.changes]),
        _Section("Notes", results.notes),
        _Section("Next", list(next_steps.lines(steps))),
    ]
    _print_sections(printer, sections)


def _print_sections(printer: TextStream, sections: Sequence[_Section]) -> None:
    for section in sections:
        for spans in section.head:
            printer.write_unwrapped(*spans)
        for number, line in enumerate(section.list_lines()):
            printer.line(draw_label("" if number else section.label), line, hang=LABEL_WIDTH + 2)


def _shorten(sections: Sequence[_Section], rows: int, *dispensable: _Section) -> None:
    for section in dispensable:
        while len(section.entries) > section.kept and sum(each.count_rows() for each in sections) > rows:
            section.entries.pop()
            section.cut += 1


def _describe_ledger(view: RunView, printer: TextStream) -> list[str]:
    line = ledger(view.checks)
    return [f"{glyph(choose_ledger_state(line), unicode=printer.unicode)} {line.summary}"] if line else []


def _describe_names(view: RunView, printer: TextStream, *, shows_success: bool) -> list[str]:
    state, sentence = summarize_grid(build_run_grid(view))
    if state in ("failed", "skipped") or (state == "ok" and not shows_success):  # failures are listed as problems
        return []
    return [f"{glyph(state, unicode=printer.unicode)} {sentence[:1].lower()}{sentence[1:]}"]


def _describe_simulation(view: RunView) -> list[str]:
    if not view.simulated:
        return []
    has_placeholders = any(step.applied is not None and step.applied.stand_in for step in view.steps.values())
    return [f"simulated clusters{' and placeholder charts' if has_placeholders else ''}; no containers were started"]


def _describe_release_actions(view: RunView) -> str:
    """Return text such as ``3 releases installed, 1 release upgraded``, or "" if no release was applied."""
    actions = Counter(step.applied.action for step in view.steps.values() if step.applied is not None)
    return ", ".join(f"{plural(count, 'release')} {_ACTIONS.get(name, name)}" for name, count in actions.items())


def _describe_changed_steps(view: RunView) -> str:
    has_changed = any(
        step.state == "ok" and step.kind not in ("check", "address", "dns", "links", "cluster")
        for step in view.steps.values()
    )
    return _describe_release_actions(view) or ("objects only, no releases" if has_changed else "")


def _list_warnings(view: RunView, *, is_wide: bool) -> list[str]:
    results = collect_results(view)
    checks = _list_check_warnings(view)
    related = [text for code, text in checks.items() if is_wide or not is_unrelated(view, code)]
    warnings = [*results.losses, *results.risks, *related, *results.warnings]
    if len(related) < len(checks):
        warnings.append(f"{len(checks) - len(related)} unrelated to this run: bevel-tui report")
    return warnings


def _list_check_warnings(view: RunView) -> dict[str, str]:
    """Return one entry per kind of warning, with the code that `bevel-tui help CODE` explains.

    The Ledger line has its own section, so the warning that it states is omitted.
    """
    line = ledger(view.checks)
    stated_codes = (line.code or line.id, line.facts.get(STATED_FACT)) if line else ()
    entries: dict[str, str] = {}
    for check in view.checks:
        code = check.code or check.id
        if check.status == "warning" and code not in stated_codes:
            entries.setdefault(code, f"{name_target(check.target, view.endpoints)}: {check.summary} [{code}]")
    return entries


def _choose_endpoints(view: RunView, *, shows_unchanged: bool) -> list[EndpointSummary]:
    absent = view.list_absent_clusters()
    main = [endpoint for endpoint in view.endpoints if endpoint.is_main and endpoint.cluster not in absent]
    return [endpoint for endpoint in main if shows_unchanged or has_new_address(view, endpoint)]


def _list_addresses(view: RunView, endpoints: Sequence[EndpointSummary]) -> list[str]:
    order = {name: number for number, name in enumerate(view.clusters)}
    lines = list_main_addresses(sorted(endpoints, key=lambda endpoint: order.get(endpoint.cluster, len(order))))
    if lines and any(step.kind == "cluster" for step in view.steps.values()):
        lines.insert(0, "these names resolve only inside the clusters; `contract` uses local ports")
    return lines
