"""Keys that a dialog names in its border. A click works like the key, so that no dialog needs the keyboard."""

from __future__ import annotations

from textual.content import Content
from textual.style import Style

_NAMES = {"escape": "esc", "pagedown": "page down"}


def link_keys(*keys: tuple[str, str]) -> Content:
    """One line for pairs of a key and what it does."""
    return Content("   ").join(
        Content.assemble((_NAMES.get(key, key), "bold $primary"), (f" {action}", "$foreground")).stylize(
            Style.from_meta({"@click": f"app.press_key({key!r})"})
        )
        for key, action in keys
    )


def link_actions(*actions: tuple[str, str]) -> Content:
    """One line for pairs of an action of the screen and its label. These also work while a text field has the focus."""
    return Content("   ").join(
        Content.styled(label, "$primary").stylize(Style.from_meta({"@click": f"screen.{action}"}))
        for action, label in actions
    )
