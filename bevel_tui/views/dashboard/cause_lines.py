"""Draw the dashboard's list of causes. The evidence and the effects are on the finding's own screen."""

from __future__ import annotations

from collections.abc import Mapping, Sequence
from dataclasses import replace

from bevel_tui.diagnosis.health.summary import describe_next_failure
from bevel_tui.records.findings import Finding
from bevel_tui.records.problem import Problem
from bevel_tui.text.display.state_labels import Line, glyph, plural, style
from bevel_tui.text.display.text_width import Canvas, wrap, wrap_briefly, wrap_fact
from bevel_tui.text.display.time_formats import format_moment
from bevel_tui.views.board.layout import draw_mark
from bevel_tui.views.board.model import MarkState
from bevel_tui.views.dashboard.topics import BoardTopic
from bevel_tui.views.findings.problems import draw_difference_table
from bevel_tui.views.situation.model import CausalChain, Situation

#: the most lines for the selected cause, and for any other
_SELECTED_LINES = 4
_OTHER_LINES = 2
_MAX_DIFFERENCES = 2
_MARGIN = " " * 7
_MARKS: Mapping[str, MarkState] = {"cause": "cause", "suspect": "warning"}


def count_causes(causes: Sequence[BoardTopic]) -> str:
    """Return the title of a list, such as ``2 causes, 1 warning``."""
    chains = [topic.chain for topic in causes if topic.chain and topic.chain.cause]
    warnings = sum(chain.is_warning for chain in chains)
    counts = {"cause": len(chains) - warnings, "warning": warnings}
    return ", ".join(plural(count, noun) for noun, count in counts.items() if count) or "State of the network"


def draw_causes(
    causes: Sequence[BoardTopic], selected: CausalChain | None, canvas: Canvas
) -> list[tuple[BoardTopic, Line]]:
    """Draw the causes in `canvas.height` lines, and pair each line with the cause that a click on it is meant for.

    The selected one is always shown in full. The others shrink to a line each, and those beyond that are counted.
    """
    for most_lines in (_OTHER_LINES, 1):
        blocks = [_draw_cause(topic, topic.chain is selected, Canvas(canvas.width, most_lines)) for topic in causes]
        if sum(map(len, blocks)) <= canvas.height:
            return [(topic, line) for topic, block in zip(causes, blocks, strict=True) for line in block]
    position = next((index for index, topic in enumerate(causes) if topic.chain is selected), 0)
    count = max(1, canvas.height - len(blocks[position]))
    first = max(0, position + 1 - count)
    lines = [(causes[index], line) for index in range(first, first + count) for line in blocks[index]]
    if count < len(causes):
        following = causes[(first + count) % len(causes)]
        lines.append((following, canvas.fit((f"{_MARGIN}and {len(causes) - count} more", "dim"))))
    return lines


def _draw_cause(topic: BoardTopic, is_selected: bool, canvas: Canvas) -> list[Line]:
    """Draw a cause's mark and number as on the board, and what is wrong."""
    if topic.chain is None:
        return []
    link = topic.chain.links[0]
    sign, kind = draw_mark(_MARKS[link.state]) if link.state in _MARKS else (glyph(link.state), style(link.state))
    cursor = ("> " if is_selected else "  ", "cyan")
    label = (f"{sign} {topic.number or ''}".ljust(len(_MARGIN) - 2), kind)
    sentence = f"{state_cause(topic.chain)} {link.change if is_selected else ''}".rstrip()
    hang = len(_MARGIN)
    if not is_selected:
        return wrap_briefly(canvas, cursor, label, sentence, hang=hang)
    failure = describe_failure(topic.chain.roots)
    if not failure or not sentence.endswith(failure):
        return wrap_briefly(Canvas(canvas.width, _SELECTED_LINES), cursor, label, (sentence, "bold"), hang=hang)
    half = Canvas(canvas.width, _SELECTED_LINES // 2)
    lines = wrap_briefly(half, cursor, label, (sentence.removesuffix(failure).rstrip(), "bold"), hang=hang)
    return lines + wrap_briefly(Canvas(canvas.width, _SELECTED_LINES - len(lines)), _MARGIN, failure, hang=hang)


def describe_failure(roots: Sequence[Finding]) -> str:
    """Return why the failed change among these findings has failed, or "" if there is none or that is unknown."""
    return next((root.facts.change_failure for root in roots if root.facts.change_failure), "")


def state_cause(chain: CausalChain) -> str:
    """Begin with the node's name, because a sentence about one of its objects could be about any organization."""
    link = chain.links[0]
    if chain.cause is None or len(chain.roots) > 1:
        return link.sentence
    root = chain.cause.finding
    nodes = {node for location in chain.cause.locations for node in location.nodes}
    is_about_workload = root.kind in ("StatefulSet", "Deployment") and root.code != "WL-ZERO" and not root.facts.symptom
    is_named = root.facts.names_node or (root.facts.node and not is_about_workload)
    if is_named or len(nodes) != 1 or not root.namespace:
        return link.sentence
    return f"{chain.cause.place}: {root.facts.symptom if link.change else link.sentence}"


def draw_outlook(chain: CausalChain, situation: Situation | None, canvas: Canvas) -> list[Line]:
    """Draw which repair restores the ledger, or else what is at risk or in doubt."""
    return wrap_fact(canvas, "", _describe_outlook(chain, situation))


def _describe_outlook(chain: CausalChain, situation: Situation | None) -> str:
    if situation is None or situation.recovery is None or chain.is_warning:
        return ""
    explanation = situation.explanation
    if explanation.outlook and any(fault.is_enough for fault in explanation.faults):
        return explanation.outlook.removeprefix(f"{len(explanation.faults)} causes. ")  # the title counts them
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
