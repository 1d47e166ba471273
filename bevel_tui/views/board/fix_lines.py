"""Draw the fixes below a board's causes, in the same way for a run, for `status` and in the dashboard."""

from __future__ import annotations

from collections.abc import Collection, Iterator, Sequence
from typing import NamedTuple

from bevel_tui.text.display.state_labels import Line, strip_styles
from bevel_tui.text.display.text_width import Canvas, command, measure, wrap, wrap_for_terminal
from bevel_tui.text.enumerations import join_numbers
from bevel_tui.text.shell import split_sequence
from bevel_tui.views.findings.problems import EFFECTS

_LABEL = "Fix  "


class Fix(NamedTuple):
    """What repairs the `causes`, which are numbered as on the board. Either `advice` or `command` may be empty."""

    causes: tuple[int, ...]
    advice: str
    #: ready to paste
    command: str = ""
    #: the command's side effect: ``restarts``, ``changes`` or ``destroys``
    effect: str = ""


def draw_fixes(
    fixes: Sequence[Fix], numbers: Collection[int], canvas: Canvas, *, must_fit: bool = False
) -> Iterator[Line]:
    """Draw each fix with `draw_fix`. It names its causes, unless it repairs all of the `numbers`."""
    for fix in fixes:
        is_for_all = len(fixes) == 1 and set(fix.causes) >= set(numbers)
        label = _LABEL if is_for_all or not fix.causes else f"Fix {join_numbers(fix.causes)}  "
        yield from draw_fix(fix, canvas, label=label, must_fit=must_fit)


def draw_fix(
    fix: Fix, canvas: Canvas, *, label: str = _LABEL, keys: Sequence[tuple[str, str]] = (), must_fit: bool = False
) -> list[Line]:
    """Draw the (key, title) that applies a fix, if it has one, and then its advice, its side effect and its commands.

    A terminal folds a long command itself. A live view would cut it off, so set `must_fit` to break it with backslashes.
    """
    margin = (" " * len(label), "bold")
    lines = [canvas.fit(margin, *draw_key(key, title)) for key, title in keys]
    for paragraph in filter(None, fix.advice.splitlines()):
        lines += wrap_for_terminal(canvas.width, margin, paragraph.strip(), hang=len(label))
    if fix.effect in EFFECTS:  # above the command, so that a small screen never shows the command without it
        lines += wrap_for_terminal(canvas.width, margin, (EFFECTS[fix.effect], "yellow"), hang=len(label))
    for text in () if fix.command in fix.advice else split_sequence(fix.command):
        lines.append((margin, ("Inspect: " if fix.effect == "reads" else "", ""), (text, "cyan")))
    if must_fit:
        lines = [part for line in lines for part in _break_command(line, canvas, len(label))]
    return [((label, "bold"), *lines[0][1:]), *lines[1:]] if lines else []


def draw_key(key: str, title: str) -> Line:
    """Draw a key as a button, with what it does."""
    return (f" {key} ", "reverse cyan"), (f" {title}", "bold")


def _break_command(line: Line, canvas: Canvas, indent: int) -> list[Line]:
    """Break a line that is too wide. A quoted argument cannot take a backslash, so it is wrapped without one."""
    if measure(line) <= canvas.width:
        return [line]
    parts = command(canvas, strip_styles(line).strip(), indent=indent)
    return [row for part in parts for row in wrap(canvas, *part, hang=indent + 2)]
