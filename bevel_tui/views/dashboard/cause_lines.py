"""Draw a cause for the dashboard. The evidence and the effects are on the finding's own screen."""

from __future__ import annotations

from collections.abc import Mapping
from dataclasses import replace

from bevel_tui.diagnosis.health.summary import describe_next_failure
from bevel_tui.records.problem import Problem
from bevel_tui.text.display.state_labels import Line, glyph, style
from bevel_tui.text.display.text_width import Canvas, wrap, wrap_briefly, wrap_fact
from bevel_tui.text.display.time_formats import format_moment
from bevel_tui.views.board.layout import draw_mark
from bevel_tui.views.board.model import MarkState
from bevel_tui.views.findings.problems import draw_difference_table
from bevel_tui.views.situation.model import CausalChain, Situation

_CAUSE_LINES = 3
_MAX_DIFFERENCES = 2
_MARGIN = " " * 5
_MARKS: Mapping[str, MarkState] = {"cause": "cause", "suspect": "warning"}


def draw_cause_label(chain: CausalChain, number: int) -> Line:
    """Draw a cause's mark and number as on the board, padded to the margin of its text."""
    state = chain.links[0].state
    sign, kind = draw_mark(_MARKS[state]) if state in _MARKS else (glyph(state), style(state))
    return ((f"{sign} {number or ''}".ljust(len(_MARGIN)), kind),)


def draw_cause(chain: CausalChain, number: int, situation: Situation | None, canvas: Canvas) -> list[Line]:
    """Draw what is wrong, and what is at risk or in doubt. Neither takes lines from the other."""
    consequence = wrap_fact(canvas, _MARGIN, _describe_consequence(chain, situation))
    room = Canvas(canvas.width, _CAUSE_LINES)
    sentence = wrap_briefly(room, *draw_cause_label(chain, number), (chain.links[0].text, "bold"), hang=len(_MARGIN))
    return sentence + consequence


def _describe_consequence(chain: CausalChain, situation: Situation | None) -> str:
    if situation is None or situation.recovery is None or chain.is_warning:
        return ""
    risk = describe_next_failure(situation.recovery.health)
    if risk:
        return f"{risk[0].upper()}{risk[1:]}."
    # The verdict and the board have any other outcome.
    doubts = (link.sentence for link in chain.links if (link.role, link.state) == ("outcome", "unknown"))
    return next(doubts, "")


def draw_differences(fix: Problem, canvas: Canvas) -> list[Line]:
    """Draw the first terms in which a cause's nodes differ from their siblings."""
    lines = draw_difference_table(replace(fix, differences=fix.differences[:_MAX_DIFFERENCES]), canvas)
    hidden = len(fix.differences) - _MAX_DIFFERENCES
    return [*lines, canvas.fit((f"{_MARGIN}and {hidden} more in the details", "dim"))] if hidden > 0 else lines


def draw_effects(chain: CausalChain, now: float, canvas: Canvas) -> list[Line]:
    """Draw each step from a cause to the ledger, with what it is based on."""
    lines: list[Line] = []
    for link in chain.links[1:]:
        time = f"{format_moment(link.time, now)} " if link.time else ""
        lines += wrap(canvas, "  - ", (time, "dim"), link.sentence, hang=4)
        for fact in link.evidence:
            lines += wrap(canvas, (f"    | {fact}", "dim"), hang=6)
    return lines
