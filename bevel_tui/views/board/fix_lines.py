"""Draw the fixes below a board's causes, in the same way for a run and for a running network."""

from __future__ import annotations

from collections.abc import Collection, Iterator, Sequence
from typing import NamedTuple

from bevel_tui.text.display.state_labels import Line
from bevel_tui.text.display.text_width import Canvas, wrap_for_terminal
from bevel_tui.text.shell import split_sequence
from bevel_tui.views.findings.problems import EFFECTS


class Fix(NamedTuple):
    """What repairs the `causes`, which are numbered as on the board. Either `advice` or `command` may be empty."""

    causes: tuple[int, ...]
    advice: str
    #: ready to paste
    command: str = ""
    #: the command's side effect: ``restarts``, ``changes`` or ``destroys``
    effect: str = ""


def draw_fixes(fixes: Sequence[Fix], numbers: Collection[int], canvas: Canvas) -> Iterator[Line]:
    """Draw each fix in full, with a line for each of its commands. It names its causes, unless it repairs all of the `numbers`."""
    for fix in fixes:
        is_for_all = len(fixes) == 1 and set(fix.causes) >= set(numbers)
        label = "Fix  " if is_for_all else f"Fix {','.join(map(str, fix.causes))}  "
        margin = " " * len(label)
        for line in filter(None, fix.advice.splitlines()):
            yield from wrap_for_terminal(canvas.width, (label, "bold"), line.strip(), hang=len(margin))
            label = margin
        for command in () if fix.command in fix.advice else split_sequence(fix.command):
            yield (label, "bold"), ("Inspect: " if fix.effect == "reads" else "", ""), (command, "cyan")
            label = margin
        if fix.effect in EFFECTS:
            yield from wrap_for_terminal(canvas.width, margin, (EFFECTS[fix.effect], "yellow"), hang=len(margin))
