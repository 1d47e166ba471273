"""The dark, light and high-contrast themes.

Colour is never the only cue, because every state also has a word and a symbol (see `text.display.state_labels`). All text has
a contrast ratio of at least 4.5:1 (WCAG AA), or 7:1 (AAA) in the high-contrast theme, which a test verifies.

Users can also choose one of Textual's themes, either in the palette or with the `theme` setting.
"""

from __future__ import annotations

from collections.abc import Iterable
from dataclasses import replace
from functools import cache

from rich.terminal_theme import TerminalTheme
from textual.color import Color
from textual.content import Content
from textual.theme import Theme

from bevel_tui.text.display.state_labels import Line

DARK = Theme(
    name="dark",
    primary="#7aa2f7",
    secondary="#2f3b54",
    accent="#7dcfff",
    foreground="#d5d9e6",
    background="#12151c",
    surface="#181c25",
    panel="#232937",
    success="#7fd18b",
    warning="#f0b95c",
    error="#ff7a85",
    dark=True,
    variables={
        "text-muted": "#959eb3",
        "text-disabled": "#959eb3",
        "block-cursor-background": "#2f4a7d",
        "block-cursor-foreground": "#ffffff",
        "block-cursor-text-style": "none",
        "block-cursor-blurred-background": "#232937",
        "input-selection-background": "#2f4a7d",
        "scrollbar": "#3b4357",
        "scrollbar-background": "#181c25",
        "scrollbar-corner-color": "#181c25",
        "footer-key-foreground": "#7aa2f7",
        "border": "#7aa2f7",
        "border-blurred": "#3b4357",
    },
)

LIGHT = Theme(
    name="light",
    primary="#1f4fbf",
    secondary="#c9d5f0",
    accent="#00637c",
    foreground="#1c2230",
    background="#f6f7fa",
    surface="#ffffff",
    panel="#e6e9f1",
    success="#1c6e2f",
    warning="#8a5300",
    error="#b3162b",
    dark=False,
    variables={
        "text-muted": "#545c6d",
        "text-disabled": "#545c6d",
        "block-cursor-background": "#1a43a3",
        "block-cursor-foreground": "#ffffff",
        "block-cursor-text-style": "none",
        "block-cursor-blurred-background": "#d5dbe9",
        "input-selection-background": "#c9d5f0",
        "scrollbar": "#b4bccd",
        "scrollbar-background": "#e6e9f1",
        "scrollbar-corner-color": "#e6e9f1",
        "footer-key-foreground": "#1f4fbf",
        "border": "#1f4fbf",
        "border-blurred": "#b4bccd",
    },
)

HIGH_CONTRAST = Theme(
    name="high-contrast",
    primary="#ffff00",
    secondary="#ffffff",
    accent="#00ffff",
    foreground="#ffffff",
    background="#000000",
    surface="#000000",
    panel="#000000",
    success="#5cff5c",
    warning="#ffd000",
    error="#ff9c9c",
    dark=True,
    luminosity_spread=0.0,
    text_alpha=1.0,
    variables={
        "block-cursor-background": "#ffff00",
        "block-cursor-foreground": "#000000",
        "block-cursor-text-style": "bold",
        "block-cursor-blurred-background": "#ffffff",
        "block-cursor-blurred-foreground": "#000000",
        "input-cursor-background": "#ffff00",
        "input-selection-background": "#ffff00 25%",
        "footer-key-foreground": "#ffff00",
        "border": "#ffff00",
        "border-blurred": "#ffffff",
        "text-muted": "#ffffff",
        "text-disabled": "#d0d0d0",
        "scrollbar": "#ffffff",
        "scrollbar-background": "#000000",
    },
)

THEMES = (DARK, LIGHT, HIGH_CONTRAST)

#: The theme for NO_COLOR. Its greys never reach the terminal, because `AttributeFilter` turns them into attributes.
COLOURLESS = Theme(
    name="no-color",
    primary="#cccccc",
    secondary="#888888",
    accent="#cccccc",
    foreground="#cccccc",
    background="#000000",
    surface="#000000",
    panel="#000000",
    success="#cccccc",
    warning="#ffffff",
    error="#ffffff",
    dark=True,
    variables={
        "text": "#cccccc",
        "text-muted": "#888888",
        "text-disabled": "#888888",
        "block-cursor-foreground": "#000000",
        "block-cursor-text-style": "none",
        "block-cursor-blurred-background": "#444444",
        "block-hover-background": "transparent",
        "input-cursor-text-style": "underline",
        "input-selection-background": "#cccccc",
        "input-selection-foreground": "#000000",
        "screen-selection-background": "#cccccc",
        "screen-selection-foreground": "#000000",
        "scrollbar": "#888888",
        "scrollbar-hover": "#888888",
        "border-blurred": "#888888",
    },
)

#: Overrides for 16-colour terminals. These map each colour to the nearest one available, so without the overrides the
#: selected row would look like the header, and `ok` like plain text.
_FEW_COLOURS = {
    "dark": {
        "primary": "#00ffff", "accent": "#00ffff", "foreground": "#ffffff", "background": "#000000", "surface": "#000000",
        "panel": "#000000", "success": "#00ff00", "warning": "#ffff00", "error": "#ff0000",
        "block-cursor-background": "#000080", "block-cursor-blurred-background": "#808080", "text-muted": "#c0c0c0",
        "input-selection-background": "#000080", "border": "#00ffff", "border-blurred": "#808080",
        "footer-key-foreground": "#00ffff",
    },
    "light": {
        "primary": "#000080", "accent": "#008080", "foreground": "#000000", "background": "#ffffff", "surface": "#ffffff",
        "panel": "#ffffff", "success": "#008000", "warning": "#808000", "error": "#800000",
        "block-cursor-background": "#000080", "block-cursor-blurred-background": "#c0c0c0", "text-muted": "#808080",
        "input-selection-background": "#c0c0c0", "border": "#000080", "border-blurred": "#808080",
        "footer-key-foreground": "#000080",
    },
    "high-contrast": {"error": "#ff0000", "text-disabled": "#ffffff"},
}  # fmt: skip


def reduce_colours(theme: Theme) -> Theme:
    """Return the 16-colour variant of one of our themes."""
    colours = _FEW_COLOURS[theme.name]
    variables = {name: colours.get(name, value) for name, value in theme.variables.items()}
    fields = {name: colour for name, colour in colours.items() if name not in variables}
    return replace(theme, variables=variables, **fields)  # type: ignore[arg-type]


#: Maps the styles in `text.display.state_labels` to theme styles
_STYLES = {
    "dim": "$text-muted",
    "green": "$success",
    "cyan": "$accent",
    "yellow": "$warning",
    "bold red": "bold $error",
    "bold": "bold",
    "title": "bold $primary",
}


def theme_style(style: str) -> str:
    """Return the theme style that corresponds to a style from `text.display.state_labels`."""
    return _STYLES.get(style, style)


@cache
def named_colours(name: str, has_few: bool = False) -> TerminalTheme | None:
    """Return the palette for Rich's named colours (`red`, `green`, ...) in one of our themes, or None for other themes.

    Pass `has_few` for a 16-colour terminal. The result is cached because Textual requests it for every line.
    """
    theme = next((candidate for candidate in (*THEMES, COLOURLESS) if candidate.name == name), None)
    if theme is None:
        return None
    if has_few:
        theme = reduce_colours(theme)

    def rgb(colour: str | None) -> tuple[int, int, int]:
        return Color.parse(colour or theme.primary).rgb

    text = rgb(theme.foreground)
    ground = rgb(theme.background)
    blue = rgb(theme.primary)
    cyan = rgb(theme.accent)
    eight = [ground, rgb(theme.error), rgb(theme.success), rgb(theme.warning), blue, blue, cyan, text]
    return TerminalTheme(ground, text, eight, eight)


def join_lines(lines: Iterable[Line]) -> Content:
    """Join lines into Content in the theme's colours. Text from clusters must already be sanitized with `clean`."""
    return Content("\n").join(Content.assemble(*((text, theme_style(kind)) for text, kind in line)) for line in lines)
