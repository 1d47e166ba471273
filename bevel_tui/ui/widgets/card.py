"""Cards, which frame one wizard question each and are highlighted while they have focus.

The question is the card's title. On a short terminal only the top border is drawn, so a card takes no more space than a
heading.
"""

from __future__ import annotations

from collections.abc import Iterable

from textual.containers import VerticalGroup
from textual.content import Content
from textual.widget import Widget

from bevel_tui.network.wizard.fields import Field
from bevel_tui.network.wizard.questions import FieldGroup

#: On a tall terminal, cards with up to this many rows have blank lines between the rows.
_MAX_SPACED_ROWS = 6


class Card(VerticalGroup):
    """A titled frame around the fields for one question."""

    def __init__(self, title: Content | str, *rows: Widget, id: str | None = None) -> None:
        super().__init__(*rows, id=id, classes="-spaced" if len(rows) <= _MAX_SPACED_ROWS else "")
        self.border_title = Content(title) if isinstance(title, str) else title


def group_into_cards(groups: Iterable[FieldGroup]) -> list[tuple[Content, list[Field]]]:
    """Group fields into cards, and return the title and fields of each card.

    A field that is phrased as a question starts a new card, which also holds the fields that follow it in the same
    group. Adjacent groups without a heading share a card.
    """
    cards: list[tuple[Content, list[Field]]] = []
    has_heading = True
    for group in groups:
        for position, field in enumerate(group.fields):
            if field.question:
                cards.append((Content(field.question), []))
            elif position == 0 and group.title:
                cards.append((Content.assemble(group.title, (f"  {group.note}".rstrip(), "not bold $text-muted")), []))
            elif position == 0 and has_heading:
                cards.append((Content("Other settings" if cards else "Settings"), []))
            has_heading = bool(field.question or group.title or (position and has_heading))
            cards[-1][1].append(field)
    return cards
