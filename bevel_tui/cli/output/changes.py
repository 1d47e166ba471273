"""The full output of `bevel-tui plan --diff`, for `-o wide` and JSON. See `plan_summary` for the default output."""

from __future__ import annotations

import dataclasses
import json
from collections.abc import Iterator, Sequence
from typing import TYPE_CHECKING

from bevel_tui.views.effects import describe_unready_nodes, list_effect_lines
from bevel_tui.views.state_labels import clean, plural

if TYPE_CHECKING:
    from bevel_tui.operations.deploy.plan_diff import Change, Difference, Preview

_TITLES = {"add": "To add", "change": "To change", "remove": "To remove", "refuse": "Refused"}
#: The maximum number of values shown per step. The rest are only counted.
SHOWN = 20


def to_json(network: str, preview: Preview) -> str:
    """Return all effects and changes as JSON. A change's `needs` is the name to pass to --allow-destructive."""
    effects = [
        {
            "code": each.code,
            "kind": each.kind,
            "subject": each.subject or each.path,
            "consent": each.name,
            "text": str(each),
            "objects": each.objects,
        }
        for each in preview.effects
    ]
    rows = [dataclasses.asdict(change) for change in preview.changes]
    corrections = [dataclasses.asdict(correction) for correction in preview.corrections]
    document = {"network": network, "effects": effects, "changes": rows, "corrections": corrections}
    return json.dumps({**document, "manual_changes": preview.manual_changes}, indent=2)


def text(network: str, preview: Preview) -> str:
    """Format the effects and then the grouped changes, with one line per step followed by its changed values."""
    state = "was changed manually" if preview.manual_changes else "matches its preset"
    lines = [f"Network {network} {state}. Nothing would change."]
    if preview.changes:
        lines = ["Effects:", *(f"  {line}" for line in list_effect_lines(preview)), *_change_lines(preview.changes)]
    else:
        lines += [f"Warning: {effect}" for effect in (*preview.effects, *describe_unready_nodes(preview))]
    return "\n".join(clean(line) for line in (*lines, *list_remarks(network, preview))) + "\n"


def list_remarks(network: str, preview: Preview) -> Iterator[str]:
    """Yield lines about what a deployment would leave as it is: manual changes and optional corrections."""
    if preview.manual_changes:
        yield from preview.manual_changes
        yield f"To undo a change, select its object in: bevel-tui dashboard {network}"
    if preview.corrections:
        yield "Available corrections (add --corrections to apply them; nodes restart one at a time):"
    for each in preview.corrections:
        kind = " (security)" if each.is_security else ""
        yield f"  {each.name}{kind}, for {plural(len(each.steps), 'release')}: {each.reason}"


def _change_lines(changes: Sequence[Change]) -> Iterator[str]:
    shown_at: dict[tuple[Difference, ...], str] = {}
    counts = []
    for group, title in _TITLES.items():
        members = [change for change in changes if change.group == group]
        if not members:
            continue
        yield f"{title}:"
        counts.append(f"{len(members)} {title.lower()}")
        width = max(len(change.action) for change in members)
        for change in members:
            yield f"  {change.action:<{width}}  {change.step}: {change.cause}"
            yield from (" " * (width + 6) + detail for detail in _list_details(change, shown_at))
    yield f"Plan: {', '.join(counts)}."


def _list_details(change: Change, shown_at: dict[tuple[Difference, ...], str]) -> Iterator[str]:
    """Yield a change's detail lines. `shown_at` tracks where each set of values was printed, to avoid repeating it."""
    if change.differences and change.differences in shown_at:
        yield f"the same values as {shown_at[change.differences]}"
    else:
        shown_at[change.differences] = change.step
        yield from map(str, change.differences[:SHOWN])
        if len(change.differences) > SHOWN:
            yield f"and {len(change.differences) - SHOWN} more values"
    if change.needs:
        yield f"requires --allow-destructive {change.needs}"
