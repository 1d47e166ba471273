"""Draw what is still open: a list at the end of a first deployment, and one line on the dashboard."""

from __future__ import annotations

from collections.abc import Mapping, Sequence
from typing import NamedTuple

from bevel_tui.records.open_items import OpenAction, OpenItem
from bevel_tui.text.display.state_labels import Line
from bevel_tui.text.display.text_width import Canvas, measure, wrap


class ActionKey(NamedTuple):
    """The network action that a screen starts for an item, and the label of its key."""

    verb: str
    label: str


ACTION_KEYS: dict[OpenAction, ActionKey] = {
    "back-up": ActionKey("back_up", "Back up"),
    "back-up-volumes": ActionKey("back_up", "Save volumes"),
    "restrict": ActionKey("edit", "Restrict"),
    "spread": ActionKey("edit", "Add nodes"),
}


def choose_verb(verb: str, items: Sequence[OpenItem]) -> str:
    """Return the network action for a key. While access is open, the settings open at that row."""
    return "restrict" if verb == "edit" and any(item.action == "restrict" for item in items) else verb


def draw_open_items(items: Sequence[OpenItem], keys: Mapping[str, str], canvas: Canvas) -> list[Line]:
    """Draw the items that need attention, and their keys. `keys` has the key for each available `ActionKey.verb`."""
    items = [item for item in items if item.state != "ok"]
    hints = [_draw_key(item, keys) for item in items]
    width = min(
        canvas.width - max(map(measure, hints), default=0), max((len(item.text) for item in items), default=0) + 2
    )
    lines: list[Line] = []
    for item, hint in zip(items, hints, strict=True):
        first, *rest = wrap(Canvas(width), canvas.sign(item.state), item.text)
        lines += [(*first, (" " * (width - measure(first)), ""), *hint), *rest]
    return lines


def draw_open_line(items: Sequence[OpenItem], keys: Mapping[str, str], canvas: Canvas) -> list[Line]:
    """Draw the warnings as one dimmed line, with the key for the first."""
    warnings = [item for item in items if item.state == "warning"]
    if not warnings:
        return []
    text = canvas.dot.join(item.summary for item in warnings)
    hint = _draw_key(warnings[0], keys)
    return [(*Canvas(canvas.width - measure(hint)).fit((text[0].upper() + text[1:], "dim")), *hint)]


def _draw_key(item: OpenItem, keys: Mapping[str, str]) -> Line:
    if item.action is None:
        return ()
    verb, label = ACTION_KEYS[item.action]
    return ((f"  {keys[verb]}", "cyan"), (f" {label}", "dim")) if keys.get(verb) else ()
