"""Summarize a successful deployment or removal: the result, warnings, changes, checks, addresses and next command.

The summary fits an 80x24 terminal, so that the result stays visible. Lists that don't fit are truncated, starting with
the least important one. Data loss, warnings about the run's effects and the first few addresses are shown even if they
don't fit. `-o plain` and the report show everything.
"""

from __future__ import annotations

import math
from collections import Counter
from collections.abc import Sequence
from dataclasses import dataclass

from bevel_tui.cli.output.addresses import list_main_addresses, name_target
from bevel_tui.cli.output.changes import make_canvas
from bevel_tui.cli.output.checks import format_check_counts
from bevel_tui.cli.output.summary import describe_verdict
from bevel_tui.cli.output.text_stream import TextStream
from bevel_tui.records.events import RunFinished
from bevel_tui.text.display.state_labels import Line, glyph, plural
from bevel_tui.views.checks import choose_ledger_state, ledger
from bevel_tui.views.deployment import next_steps
from bevel_tui.views.deployment.address_access import describe_access
from bevel_tui.views.deployment.next_steps import NextStep
from bevel_tui.views.deployment.run_changes import SHORT_LIST, draw_run_changes
from bevel_tui.views.deployment.run_results import collect_results
from bevel_tui.views.hosts.link_details import summarize_grid
from bevel_tui.views.hosts.link_grid import build_run_grid
from bevel_tui.views.state import RunView

#: Rows available for the lists, leaving space for the result and the next shell prompt.
_ROWS = 18
#: Rows to leave for each open item, which the caller prints below the summary.
_OPEN_ITEM_ROWS = 2
_WIDTH = 80
_LABEL = 10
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
        return len(self.head) + sum(math.ceil(len(line) / (_WIDTH - _LABEL - 6)) for line in self.list_lines())


def is_short(view: RunView) -> bool:
    """Return whether the run is a deployment that left nothing to fix, so that the short summary is enough."""
    finished = view.finished
    has_succeeded = finished is not None and not finished.exit_code
    return view.command == "deploy" and has_succeeded and not view.list_missing_domains()


def write(
    printer: TextStream, view: RunView, finished: RunFinished, steps: Sequence[NextStep] = (), *, saved: str = ""
) -> None:
    """Print the short summary of a run that satisfies `is_short`. `saved` is the preset file that the wizard wrote."""
    results = collect_results(view)
    severe = [*results.losses, *results.risks]
    warnings = _Section("Warnings", [*severe, *_list_check_warnings(view), *results.warnings], kept=len(severe) + 1)
    listed = draw_run_changes(view, make_canvas(printer), most=SHORT_LIST)
    if listed:
        changes = _Section("Effects", results.changes, head=listed)
    else:
        changes = _Section("Changed", [_describe_changed_steps(view) or "nothing", *results.changes])
    is_unchanged = finished.was_deployed and not _describe_changed_steps(view)
    addresses = _Section("Addresses", [] if is_unchanged else _list_addresses(view), kept=_ADDRESSES)
    access = describe_access(endpoint for endpoint in view.endpoints if endpoint.is_main)
    sections = [
        warnings,
        _Section("Sandbox", _describe_simulation(view)),
        changes,
        _Section("Ledger", _describe_ledger(view, printer)),
        _Section("Hosts", _describe_names(view, printer)),
        _Section("Checks", [format_check_counts(view.checks)] if view.checks else []),
        addresses,
        _Section("Access", [access] if access and not is_unchanged else []),
        _Section("Preset", [saved] if saved else []),
        _Section("Next", [step.command for step in steps]),
    ]
    _shorten(sections, _ROWS - _OPEN_ITEM_ROWS * len(finished.open_items), addresses, changes, warnings)
    printer.line(*describe_verdict(printer, view, finished))
    _print_sections(printer, sections)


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
            printer.line((f"{'' if number else section.label:<{_LABEL}} ", "bold"), line, hang=_LABEL + 3)


def _shorten(sections: Sequence[_Section], rows: int, *dispensable: _Section) -> None:
    for section in dispensable:
        while len(section.entries) > section.kept and sum(each.count_rows() for each in sections) > rows:
            section.entries.pop()
            section.cut += 1


def _describe_ledger(view: RunView, printer: TextStream) -> list[str]:
    line = ledger(view.checks)
    return [f"{glyph(choose_ledger_state(line), unicode=printer.unicode)} {line.summary}"] if line else []


def _describe_names(view: RunView, printer: TextStream) -> list[str]:
    state, sentence = summarize_grid(build_run_grid(view))
    if state in ("failed", "skipped"):  # failures are listed as problems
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


def _list_check_warnings(view: RunView) -> list[str]:
    """Return one entry per kind of warning, with the code that `bevel-tui help CODE` explains.

    The Ledger line has its own section, so the warnings that it states are omitted.
    """
    line = ledger(view.checks)
    stated_codes = {check.code for check in view.checks if line and check.code and check.summary in line.summary}
    checks = {
        check.code or check.id: (
            f"{name_target(check.target, view.endpoints)}: {check.summary} [{check.code or check.id}]"
        )
        for check in reversed(view.checks)
        if check.status == "warning" and check.code not in stated_codes
    }
    return list(reversed(checks.values()))


def _list_addresses(view: RunView) -> list[str]:
    order = {name: number for number, name in enumerate(view.clusters)}
    absent = view.list_absent_clusters()
    present = [endpoint for endpoint in view.endpoints if endpoint.cluster not in absent]
    lines = list_main_addresses(sorted(present, key=lambda endpoint: order.get(endpoint.cluster, len(order))))
    if lines and any(step.kind == "cluster" for step in view.steps.values()):
        lines.insert(0, "these names resolve only inside the clusters; `contract` uses local ports")
    return lines
