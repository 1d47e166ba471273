"""The output of `bevel-tui history`: a table, one revision, or JSON."""

from __future__ import annotations

import difflib
import json
from collections.abc import Sequence
from datetime import UTC, datetime

from bevel_tui.cli.output.text_stream import TextStream
from bevel_tui.records.commands import bevel_tui_command
from bevel_tui.records.revisions import Revision, has_unfinished_change
from bevel_tui.text.printable import printable

JSON_VERSION = 1
_HEADERS = ("REVISION", "DEPLOYED (UTC)", "OUTCOME", "USER", "CHANGES")
_UNKNOWN = "unknown"
_LISTED_CHANGES = 3
_MIN_CHANGES_WIDTH = 36
_OUTCOME_STYLES = {"succeeded": "", "checks-failed": "yellow", "waiting": "", "interrupted": "yellow", "failed": "red"}
_DIFF_STYLES = {"+": "green", "-": "red"}


def format_list_json(network: str, revisions: Sequence[Revision]) -> str:
    """Return a JSON document with the keys `version`, `network` and `revisions`, which omits their presets."""
    entries = [revision.model_dump(mode="json", exclude={"preset", "updates"}) for revision in revisions]
    return json.dumps({"version": JSON_VERSION, "network": network, "revisions": entries}, indent=2)


def format_revision_json(network: str, revision: Revision, difference: Sequence[str] | None) -> str:
    """Return a JSON document with the keys `version`, `network`, `revision` and, if there is a difference, `diff`."""
    entry = revision.model_dump(mode="json", exclude={"updates"})
    diff = {} if difference is None else {"diff": "".join(f"{line}\n" for line in difference)}
    return json.dumps({"version": JSON_VERSION, "network": network, "revision": entry, **diff}, indent=2)


def compare_with_previous(revisions: Sequence[Revision], revision: Revision) -> list[str]:
    """Return the lines of a unified diff from the previous revision's preset, or from nothing for the oldest one."""
    previous = next((one for one in reversed(revisions) if one.number < revision.number), None)
    old_lines = previous.preset.splitlines() if previous else []
    old_name = f"revision {previous.number}" if previous else "/dev/null"
    new_name = f"revision {revision.number}"
    return list(difflib.unified_diff(old_lines, revision.preset.splitlines(), old_name, new_name, lineterm=""))


def print_list(printer: TextStream, network: str, revisions: Sequence[Revision]) -> None:
    """Print one row per revision, oldest first. In a narrow terminal, its changes follow on lines of their own."""
    rows = [_list_cells(revision) for revision in revisions]
    widths = [max(len(row[column]) for row in (_HEADERS, *rows)) + 2 for column in range(len(_HEADERS) - 1)]
    is_narrow = 0 < printer.width < sum(widths) + _MIN_CHANGES_WIDTH
    styles = ("bold", *(_OUTCOME_STYLES[revision.outcome] for revision in revisions))
    for row, style in zip((_HEADERS, *rows), styles, strict=True):
        lead = "".join(f"{cell:<{width}}" for cell, width in zip(row, widths, strict=False))
        if not is_narrow:
            printer.line((lead + row[-1], style), hang=len(lead))
            continue
        printer.write_unwrapped((lead.rstrip(), style))
        if row is not _HEADERS:
            printer.line((" " * widths[0] + row[-1], style), hang=widths[0])
    if revisions and revisions[-1].outcome == "waiting":
        printer.line("")
        printer.line(f"To see whom the deployment waits for: {bevel_tui_command(network, 'status').spell()}")
    elif has_unfinished_change(revisions):
        printer.line("")
        printer.line(f"To undo the unfinished change: {bevel_tui_command(network, 'rollback').spell()}")


def _list_cells(revision: Revision) -> tuple[str, ...]:
    changes = _list_changes(revision)
    if len(changes) > _LISTED_CHANGES + 1:
        changes[_LISTED_CHANGES:] = [f"{len(changes) - _LISTED_CHANGES} more"]
    user = printable(revision.user) or _UNKNOWN
    return str(revision.number), _format_time(revision), revision.outcome, user, "; ".join(changes)


def _list_changes(revision: Revision) -> list[str]:
    if revision.restores is not None:
        return [f"rollback to {revision.restores}", *revision.changes]
    return list(revision.changes) or ["the history begins"]


def _format_time(revision: Revision) -> str:
    return _UNKNOWN if revision.time is None else f"{datetime.fromtimestamp(revision.time, UTC):%Y-%m-%d %H:%M}"


def print_revision(printer: TextStream, revision: Revision, difference: Sequence[str] | None) -> None:
    """Print a revision's facts as comments, followed by its preset or by `difference`."""
    facts = [
        f"Revision {revision.number}: {revision.outcome}",
        f"Deployed (UTC): {_format_time(revision)}",
        f"User: {revision.user or _UNKNOWN}",
        *(f"Change: {change}" for change in _list_changes(revision)),
        *(f"Unfinished step: {step}" for step in revision.failed_steps),
    ]
    for fact in facts:
        printer.write_unwrapped((f"# {fact}", "bold"))
    for line in revision.preset.splitlines() if difference is None else difference:
        printer.write_unwrapped((line, "" if difference is None else _DIFF_STYLES.get(line[:1], "")))
