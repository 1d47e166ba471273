"""Fills the text fields of events with terminal escape sequences and markup, which no output may interpret."""

from __future__ import annotations

import re
from collections.abc import Iterator
from typing import Any

from pydantic import ValidationError

from bevel_tui.records.events import EVENTS, AnyEvent

#: clears the screen, sets the title, C1, turns text round, starts a line of its own, is markup of rich and Textual
POISON = "\x1b[2J\x1b]0;owned\x07\x9b31m\u202eevil\r\n[bold red]owned[/] [@click=app.quit]x[/] \x08\x7f"
FORBIDDEN = re.compile("[\x00-\x09\x0b-\x1f\x7f-\x9f\u202a-\u202e\u2066-\u2069]")


def list_text_paths(value: Any, path: tuple[Any, ...] = ()) -> Iterator[tuple[Any, ...]]:
    """The places of all texts in a tree."""
    if isinstance(value, str):
        yield path
    elif isinstance(value, dict):
        for key, inner in value.items():
            yield from list_text_paths(inner, (*path, key))
    elif isinstance(value, list):
        for index, inner in enumerate(value):
            yield from list_text_paths(inner, (*path, index))


def poison_event(event: AnyEvent) -> AnyEvent:
    """The event with poison in every text that may be anything."""
    tree = event.model_dump(mode="json")
    for path in list(list_text_paths(tree)):
        if path[-1] in {"type", "step", "id", "needs"} or "critical_path" in path:
            continue  # identifiers that events find each other by; a preset's rules make them harmless
        node = tree
        for part in path[:-1]:
            node = node[part]
        kept, node[path[-1]] = node[path[-1]], POISON
        try:
            EVENTS.validate_python(tree)
        except ValidationError:
            node[path[-1]] = kept
    return EVENTS.validate_python(tree)
