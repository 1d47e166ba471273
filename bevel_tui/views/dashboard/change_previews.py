"""Draw the previews of the dashboard's repair and rollback. Each begins with its outcome, and says each change once."""

from __future__ import annotations

from collections.abc import Collection
from dataclasses import replace
from typing import TYPE_CHECKING

from bevel_tui.plan.decide.effects.lost_changes import VALUE_OVERWRITTEN
from bevel_tui.records.change_rows import ChangeRow
from bevel_tui.records.drift import DriftEntry
from bevel_tui.records.effects import NOT_REPAIRED, locate_in_cluster
from bevel_tui.records.remedy import Remedy
from bevel_tui.records.steps import ObjectRef
from bevel_tui.text.display.state_labels import Line
from bevel_tui.text.display.text_width import Canvas, wrap
from bevel_tui.text.enumerations import join_names
from bevel_tui.views.review.change_list import draw_headline, draw_preview, is_blocked

if TYPE_CHECKING:
    from bevel_tui.diagnosis.explanation.model import CauseList
    from bevel_tui.operations.deploy.plan_diff import Preview

_KEEPING = "To keep a manual change, put it in the preset or in its ignore_drift."


def draw_changes(network: str, preview: Preview, canvas: Canvas) -> list[Line]:
    """Draw the command's preview with all of its effects, but say only once how to keep a manual change."""
    advised = [one for one in preview.effects if one.code == VALUE_OVERWRITTEN and one.postscript]
    effects = tuple(replace(one, postscript=Remedy()) if one in advised else one for one in preview.effects)
    lines = draw_preview(network, replace(preview, effects=effects), canvas)
    return [*lines, *wrap(canvas, "    ", (_KEEPING, "dim"), hang=4)] if advised else lines


def _draw_without_headline(network: str, preview: Preview, canvas: Canvas) -> list[Line]:
    return draw_changes(network, preview, canvas)[len(draw_headline(network, preview, canvas)) :]


def draw_rollback(network: str, revision: int, preview: Preview, canvas: Canvas) -> list[Line]:
    """Draw the target of a rollback, and then its changes and effects, or why it is refused."""
    headline = f"Roll back to revision {revision}"
    only_row = preview.rows[0] if len(preview.rows) == 1 else None
    if only_row and only_row.old and only_row.new and not only_row.data:
        headline += f": {only_row.subject.replace(': ', ' ')} {only_row.old}{canvas.arrow}{only_row.new}"
        is_restart_announced = any(effect.code == "nodes-restart" for effect in preview.effects)
        if is_restart_announced or not only_row.restarts:
            preview = replace(preview, rows=())
    lines = wrap(canvas, (headline, "bold"), hang=0)
    if any(change.needs for change in preview.changes) and not preview.is_refused:
        lines += wrap(canvas, "This is refused unless you accept the risk below.", hang=0)
    if is_blocked(preview) or not preview.changes:
        return [*lines, (), *draw_changes(network, preview, canvas)]
    return lines + _draw_without_headline(network, preview, canvas)


def draw_repair(
    network: str, preview: Preview, explanation: CauseList, repaired: Collection[int], canvas: Canvas
) -> list[Line]:
    """Draw what undoing the manual changes achieves, and then each change. `repaired` has the board's cause numbers."""
    if is_blocked(preview) or not preview.changes or any(change.needs for change in preview.changes):
        return draw_changes(network, preview, canvas)
    is_complete = all(effect.code != NOT_REPAIRED for effect in preview.effects)
    outcome = _describe_outcome(explanation, repaired) if is_complete else ""
    lines = wrap(canvas, (outcome, "bold"), hang=0) if outcome else draw_headline(network, preview, canvas)
    if _keeps_data(preview):
        lines += wrap(canvas, "No ledger data or keys are deleted.", hang=0)
    restated = _restate_drift(preview)
    rows = _number_rows(restated.rows, explanation, repaired)
    lines += _draw_without_headline(network, replace(restated, rows=rows), canvas)
    has_advice = any(one.code == VALUE_OVERWRITTEN and one.postscript for one in restated.effects)
    if restated.effects != preview.effects and not has_advice:
        lines += [(), *wrap(canvas, (_KEEPING, "dim"), hang=0)]
    return lines


def _describe_outcome(explanation: CauseList, repaired: Collection[int]) -> str:
    faults = dict(enumerate(explanation.faults, start=1))
    numbers = [number for number in faults if number in repaired]
    others = [number for number in faults if number not in repaired]
    if not numbers:
        return ""
    if others:
        scope = f"{_name_causes(numbers)}, but not {_name_causes(others)}"
    else:
        scope = {1: "the only cause", 2: "both causes"}.get(len(numbers), f"all {len(numbers)} causes")
    is_down = any(fault.is_enough is not None for fault in faults.values())
    if is_down and (not others or any(faults[number].is_enough == "yes" for number in numbers)):
        return f"This should end the outage: it repairs {scope}."
    return f"This repairs {scope}.{' The outage may continue.' if is_down else ''}"


def _name_causes(numbers: Collection[int]) -> str:
    return f"{'cause' if len(numbers) == 1 else 'causes'} {join_names(numbers)}"


def _keeps_data(preview: Preview) -> bool:
    is_risky = any(effect.is_guarded or effect.is_permanent for effect in preview.effects)
    return not is_risky and all(row.sign != "-" and row.data != "deleted" for row in preview.rows)


def _restate_drift(preview: Preview) -> Preview:
    """Say in each row what the run does to its objects, and drop the warnings that this makes redundant."""
    warnings = [effect for effect in preview.effects if effect.code == VALUE_OVERWRITTEN and effect.postscript]
    overwritten = {place for effect in warnings for place in effect.objects}
    restated: set[str] = set()
    rows = []
    for row in preview.rows:
        entries = [entry for entry in preview.drift if entry.step in row.steps]
        is_undone = all(entry.state == "deleted" or _locate(entry) in overwritten for entry in entries)
        if entries and is_undone and row.sign == "~" and not (row.old or row.new):
            restated.update(map(_locate, entries))
            rows.append(row.model_copy(update={"detail": "; ".join(map(_describe_undoing, entries))}))
        else:
            rows.append(row)
    effects = (one for one in preview.effects if one not in warnings or not restated.issuperset(one.objects))
    return replace(preview, rows=tuple(rows), effects=tuple(effects))


def _locate(entry: DriftEntry) -> str:
    return locate_in_cluster(entry.cluster, ObjectRef("", entry.kind, entry.name, entry.namespace))


def _describe_undoing(entry: DriftEntry) -> str:
    subject = f"{entry.kind} {entry.name}"
    field = entry.field.removeprefix("spec.")
    if entry.state == "deleted":
        return f"recreates {subject}"
    if entry.state == "added":
        return f"removes {field} from {subject}"
    if entry.deployed and entry.live and entry.deployed != entry.live:
        return f"sets {field} of {subject} from {entry.live} back to {entry.deployed}"
    return f"restores {field} of {subject}"


def _number_rows(
    rows: Collection[ChangeRow], explanation: CauseList, repaired: Collection[int]
) -> tuple[ChangeRow, ...]:
    """Add the board's cause numbers to the rows about their nodes, and put the rows in that order."""
    numbered = []
    for row in rows:
        numbers = [
            number
            for number, fault in enumerate(explanation.faults, start=1)
            if number in repaired and any(node.id in row.steps for place in fault.locations for node in place.nodes)
        ]
        subject = f"{row.subject} ({_name_causes(numbers)})" if numbers else row.subject
        numbered.append((numbers, row.model_copy(update={"subject": subject})))
    return tuple(row for _, row in sorted(numbered, key=lambda pair: (not pair[0], pair[0])))
