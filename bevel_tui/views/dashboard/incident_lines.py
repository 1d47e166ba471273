"""Draw the parts of the incident page: the quorum meters, a link of a chain, the fix and the evidence."""

from __future__ import annotations

from collections.abc import Iterable, Sequence
from dataclasses import replace
from itertools import groupby

from bevel_tui.diagnosis.health.model import Answer
from bevel_tui.records.problem import Problem
from bevel_tui.text.display.state_labels import Line, Span, glyph, style
from bevel_tui.text.display.text_width import Canvas, command, measure, wrap, wrap_briefly, wrap_fact
from bevel_tui.text.display.time_formats import format_moment, format_period
from bevel_tui.text.enumerations import join_names
from bevel_tui.views.findings.problems import EFFECTS, draw_difference_table, has_separate_command
from bevel_tui.views.situation.model import CausalChain, ChainLink, QuorumMeter, Situation
from bevel_tui.views.trace import describe_working_hops, draw_hops

_MEMBER_SIGNS: dict[Answer, Span] = {"yes": ("● ", "green"), "no": ("✗ ", "bold red"), "unknown": ("? ", "yellow")}
_AT_RISK_SIGN: Span = ("! ", "yellow")
#: a larger quorum is only counted
_MAX_SIGNS = 15
_MAX_FACT_LINES = 3
_FIX = "Fix  "
_TITLE_WIDTH = 11
_TIME_WIDTH = 10


def draw_meters(situation: Situation, canvas: Canvas, *, is_roomy: bool) -> list[Line]:
    """Draw the weakest quorum of each kind, side by side. If `is_roomy`, each gets a line, and so do the clients."""
    meters = []
    for _, same_kind in groupby(sorted(situation.quorums, key=_get_title, reverse=True), _get_title):
        meters.append(min(same_kind, key=_rank_strength))
    if not is_roomy:
        lines = [((meter.title.ljust(_TITLE_WIDTH), "dim"), *_draw_count(meter, 0), ("    ", "")) for meter in meters]
        if lines and sum(map(measure, lines)) - 4 <= canvas.width:
            lines = [tuple(span for line in lines for span in line)]
        return [canvas.fit(*line[:-1]) for line in lines]
    lines = []
    widest = max((len(meter.members) for meter in meters if len(meter.members) <= _MAX_SIGNS), default=0)
    for meter in meters:
        scopes = (f"   {join_names(meter.scopes, most=2)}".rstrip(), "dim")
        lines.append(canvas.fit((meter.title.ljust(_TITLE_WIDTH), "dim"), *_draw_count(meter, widest), scopes))
    clients = situation.clients.items()
    spans = [span for name, answer in clients for span in (_MEMBER_SIGNS[answer], (f"{name}  ", ""))]
    return [*lines, canvas.fit(("Clients".ljust(_TITLE_WIDTH), "dim"), *spans)] if spans else lines


def _rank_strength(meter: QuorumMeter) -> tuple[bool, int, int]:
    return meter.answer != "no", meter.count_members("yes") - meter.needed, -len(meter.at_risk)


def _get_title(meter: QuorumMeter) -> str:
    return meter.title


def _draw_count(meter: QuorumMeter, places: int) -> Line:
    members = meter.members if len(meter.members) <= _MAX_SIGNS else ()
    signs = [_AT_RISK_SIGN if name in meter.at_risk else _MEMBER_SIGNS[answer] for name, answer in members]
    text = f"{meter.count_members('yes')} of {len(meter.members)}, needs {meter.needed}"
    if meter.count_members("unknown"):
        text = f"{meter.count_members('yes')} confirmed, needs {meter.needed}"
    if meter.answer == "no" and not meter.is_short:
        text += ", but stalled"
    elif meter.at_risk and meter.answer != "no":
        text += f" ({len(meter.at_risk)} at risk)"
    padding = " " + "  " * (places - len(signs))
    return (*signs, (padding, ""), (text, "bold red" if meter.answer == "no" else ""))


def draw_link(link: ChainLink, depth: int, now: float | None, canvas: Canvas, *, shows_change: bool) -> list[Line]:
    """Draw a link in at most `canvas.height` lines, and its manual change in fewer.

    If `now` is None, there is no column for the time.
    """
    spans: list[Span] = []
    if now is not None:
        spans.append(((format_moment(link.time, now) if link.time else "").ljust(_TIME_WIDTH), "dim"))
    if depth:
        spans.append(("  " * depth + "└ ", "dim"))
    else:
        spans += [(glyph(link.state), style(link.state)), (" ", "")]
    emphasis = {"cause": "bold", "outcome": style(link.state)}.get(link.role, "")
    hang = measure(spans)
    lines = wrap_briefly(canvas, *spans, (link.sentence, emphasis), hang=hang)
    if link.change and shows_change and canvas.height > 1:
        lines += wrap_briefly(Canvas(canvas.width, canvas.height - 1), " " * hang, link.change, hang=hang)
    return lines


def draw_cause_rows(causes: Sequence[tuple[Situation | None, CausalChain]], canvas: Canvas) -> list[Line]:
    """Draw one line for each cause, with its number, its place, what is wrong and, if it fits, its time."""
    has_several_networks = len({situation and situation.network for situation, _ in causes}) > 1
    places = []
    for situation, chain in causes:
        network = f"{situation.network}: " if situation and has_several_networks else ""
        places.append(network + (chain.cause.place if chain.cause else ""))
    place_width = min(max(map(len, places)), canvas.width * 2 // 5)
    titles = [chain.cause.title if chain.cause else chain.links[0].sentence for _, chain in causes]
    spare = canvas.width - len("✗ 1  ") - place_width - 2 - max(map(len, titles))
    time_width = _TIME_WIDTH if spare >= _TIME_WIDTH and any(chain.links[0].time for _, chain in causes) else 0
    lines = []
    for index, (situation, chain) in enumerate(causes):
        link = chain.links[0]
        number = sum(other is situation for other, _ in causes[: index + 1])
        time = format_moment(link.time, situation.taken) if time_width and link.time and situation else ""
        start = ((glyph(link.state), style(link.state)), (f" {number:<3}", "bold"), (time.ljust(time_width), "dim"))
        place = (canvas.column(places[index], place_width), "bold")
        lines.append(canvas.fit(*start, place, "  ", titles[index]))
    return lines


def draw_newest_differences(fix: Problem, count: int, canvas: Canvas) -> list[Line]:
    """Draw the first `count` of the terms in which a cause's nodes differ from their siblings."""
    lines = draw_difference_table(replace(fix, differences=fix.differences[:count]), canvas)
    hidden = len(fix.differences) - count
    return [*lines, canvas.fit((f"         and {hidden} more in the details", "dim"))] if hidden > 0 else lines


def draw_fix(fix: Problem, action: Sequence[tuple[str, str]], copy_key: str, canvas: Canvas) -> list[Line]:
    """Draw the (key, label) of a fix's `action`, if it has one, and then its remedy and its command in full."""
    margin = " " * len(_FIX)
    lines = [canvas.fit(margin, *_draw_key(key, label)) for key, label in action]
    for paragraph in fix.remedy.splitlines():
        lines += wrap_fact(canvas, margin, paragraph.strip())
    if lines:
        lines[0] = ((_FIX, "bold"), *lines[0][1:])
    lines += wrap_fact(canvas, margin, EFFECTS.get(fix.effect, ""), "yellow")
    if has_separate_command(fix):
        first, *rest = command(canvas, fix.command, indent=len(margin))
        lines += [(("See  " if fix.effect == "reads" else "Run  ", "dim"), *first[1:]), *rest]
    if fix.command and copy_key:
        button = _draw_key(copy_key, "Copy")
        if measure(lines[-1]) + 2 + measure(button) > canvas.width:
            lines.append(())
        lines[-1] = (*lines[-1], (" " * (canvas.width - measure(lines[-1]) - measure(button)), ""), *button)
    return lines


def _draw_key(key: str, label: str) -> Line:
    return (f" {key} ", "reverse cyan"), (f" {label}", "bold")


def draw_last_incident(situation: Situation, canvas: Canvas) -> list[Line]:
    """Summarize the latest incident, once it is over."""
    incident = situation.last_incident
    if incident is None or situation.onset:
        return []
    length = format_period(incident.end - incident.onset.time, is_exact=incident.onset.is_exact)
    text = f"It ended at {format_moment(incident.end, situation.taken)}, after {length}."
    text += f" Cause at the time: {incident.cause}" if incident.cause else ""
    return [(), draw_rule("Last incident", canvas), *wrap(canvas, text, hang=0)]


def draw_rule(title: str, canvas: Canvas, note: str = "") -> Line:
    """Draw the heading of a section, with a dimmed note at its right end."""
    end = f" {note}" if note else ""
    return canvas.fit((f"{title} ", "bold"), ("─" * (canvas.width - len(title) - 1 - len(end)) + end, "dim"))


def draw_evidence(chain: CausalChain, link: ChainLink, canvas: Canvas, *, is_cut: bool) -> list[Line]:
    """Draw what a link is based on. `is_cut` means that the chain could not show its whole sentence.

    The evidence for a cause includes what it did to the nodes, unless a traced path already shows that.
    """
    lines = [draw_rule("Evidence", canvas, link.finding.code if link.finding else "")]
    if link.trace is not None:
        lines += wrap(canvas, *draw_hops(link.trace, unicode=canvas.unicode))
        lines += _draw_facts(describe_working_hops(link.trace), canvas)
    lines += wrap_fact(canvas, "· ", link.text if is_cut else "")
    facts = list(link.evidence)
    if link.role == "cause" and link.trace is None:
        facts += (fact for other in chain.links if other.role == "node" for fact in other.evidence)
    return lines + _draw_facts(dict.fromkeys(facts), canvas)


def _draw_facts(facts: Iterable[str], canvas: Canvas) -> list[Line]:
    room = Canvas(canvas.width, _MAX_FACT_LINES)
    return [line for fact in facts for line in wrap_briefly(room, ("· ", "dim"), fact)]
