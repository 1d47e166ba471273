"""Draw the pulse: transactions and blocks over time, with outages as labelled gaps.

Each kind of column has its own shape, so the chart needs no colour: a bar for traffic, a flat line for a measured zero,
a dot for a missing sample, and a dashed line for an outage. The time axis starts short and widens as the history grows.
"""

from __future__ import annotations

import math
from collections.abc import Sequence
from itertools import groupby
from statistics import median
from typing import NamedTuple

from bevel_tui.records.chain_reading import ChainKey
from bevel_tui.text.display.state_labels import Line, Span
from bevel_tui.text.display.text_width import Canvas
from bevel_tui.text.display.time_formats import duration
from bevel_tui.views.dashboard.pulse_chains import PulseChainFacts
from bevel_tui.views.dashboard.pulse_history import KEPT_SECONDS, Counted, PulseHistory
from bevel_tui.views.network_state import StateName
from bevel_tui.views.situation.model import Outage

_BARS = " ▁▂▃▄▅▆▇█"
_BLANK = (" ", "")
_ZERO = ("▁", "dim")
_UNKNOWN = ("·", "dim")
_DOWN = ("╌", "bold red")
_COLOURS = {"transactions": "green", "blocks": "cyan"}
#: the possible seconds per column
_STEPS = (0.125, 0.25, 0.5, 1.0, 2.0, 4.0)
#: the seconds over which the current rate is averaged, and without a block after which a channel is idle
_RATE_SECONDS = 20.0
_IDLE_SECONDS = 10.0
#: seconds for which the chart waits for the next sample before it moves on
_SAMPLE_WAIT = 5.0
#: bars end at this multiple of the usual rate, so that the backlog after a repair does not flatten the rest
_MAX_BURST = 2
#: a block's age is only as precise as the interval between samples
_JUST_NOW_SECONDS = 3.0
_TALL_ROWS = 3
_SUMMARY_WIDTH = 24
_MAX_NAME_WIDTH = 22


class ChainPulse(NamedTuple):
    """Everything that is drawn for a chain. `outages` and `state` come from its network's `Situation`."""

    key: ChainKey
    facts: PulseChainFacts
    history: PulseHistory
    outages: Sequence[Outage] = ()
    state: StateName = "running"

    @property
    def own_outages(self) -> list[Outage]:
        """The network's outages, except for those that were limited to other channels."""
        return [outage for outage in self.outages if self.key.channel not in outage.spared]

    @property
    def is_down(self) -> bool:
        """Whether the network is down now, and this chain with it."""
        return self.state == "down" and not any(self.key.channel in outage.spared for outage in self.outages[-1:])

    def is_idle(self, now: float) -> bool:
        """Return whether the charts would be flat, because the history has neither traffic nor an outage."""
        if any(outage.end is None or now - outage.last_seen < KEPT_SECONDS for outage in self.own_outages):
            return False
        amounts = (one.transactions if self.has_transactions else one.blocks for one in self.history.intervals)
        return not any(amounts)

    def find_end(self, outage: Outage) -> float | None:
        """Return until when the ledger is known to have been down, or None if it is down now."""
        return None if outage.end is None and self.state == "down" else outage.last_seen

    @property
    def has_transactions(self) -> bool:
        """Whether a node has reported a transaction counter, or still may."""
        latest = self.history.latest
        if latest is None or latest.transactions is not None:
            return True
        return any(interval.transactions is not None for interval in self.history.intervals)


class _TimeAxis(NamedTuple):
    """`width` columns of `step` seconds, after a label that is `indent` cells wide."""

    start: float
    step: float
    width: int
    indent: int
    now: float

    def find_columns(self, start: float, end: float | None) -> range:
        """Return the columns that a period touches. A period without an end includes the last column."""
        width = self.width
        last = width if end is None else min(width, math.ceil((end - self.start) / self.step))
        return range(max(0, min(width - 1, math.floor((start - self.start) / self.step))), last)


def draw_pulse(chains: Sequence[ChainPulse], now: float, canvas: Canvas) -> list[Line]:
    """Draw at most `canvas.height` lines. A single chain gets two charts, and several chains get one each.

    While all chains are idle, each gets only one line.
    """
    if not chains:
        return []
    if all(chain.facts.obstacle and not chain.history.intervals for chain in chains):
        height = chains[0].facts.height if len(chains) == 1 else None
        label = "No pulse" if height is None else f"Block {height:,}"
        return [canvas.fit(f"{label}  ", (chains[0].facts.obstacle, "dim"))]
    if all(chain.is_idle(now) for chain in chains):
        idle_height = 1 if len(chains) == 1 else len(chains) + 1
        canvas = Canvas(canvas.width, min(canvas.height, idle_height))
    if len(chains) > 1:
        return _draw_several(chains, now, canvas)
    chain = chains[0]
    axis = _choose_axis(chain, now, len("Transactions  "), canvas)
    if canvas.height == 1:
        return _draw_main_chart(chain, "Transactions" if chain.has_transactions else "Blocks", axis, 1, canvas)
    has_axis = canvas.height > 3 or (canvas.height == 3 and _has_visible_outage(chain, axis))
    rows = canvas.height - 1 if canvas.height > 3 else 2
    lines = []
    if chain.has_transactions:
        rows_for_blocks = max(1, rows // 3)
        chart = _draw_bars(chain, "transactions", axis, rows - rows_for_blocks)
        notes = [_describe_traffic(chain, now), _describe_peak(chain, axis)]
        lines += _label_chart(chart, "Transactions", notes, axis, canvas)
    else:
        rows_for_blocks = max(1, rows // 2)
    notes = [(_describe_block(chain, now), ""), (_format_rate(chain.history, "blocks", now), "dim")]
    lines += _label_chart(_draw_bars(chain, "blocks", axis, rows_for_blocks), "Blocks", notes, axis, canvas)
    note = f"channel {chain.key.channel}" if chain.key.channel else ""
    return [*lines, _draw_axis(chain, axis, canvas, note)] if has_axis else lines


def _draw_several(chains: Sequence[ChainPulse], now: float, canvas: Canvas) -> list[Line]:
    """Draw as many chains as fit, starting with those that are down and those that have made blocks."""
    has_one_network = len({chain.key.network for chain in chains}) == 1
    names = {one.key: one.key.channel if has_one_network else "/".join(filter(None, one.key)) for one in chains}
    room = max(1, canvas.height - 1)
    shown = sorted(chains, key=_rank_chain)[:room] if len(chains) > room else chains
    indent = min(_MAX_NAME_WIDTH, max(map(len, names.values()))) + 2
    axes = [_choose_axis(chain, now, indent, canvas) for chain in shown]
    axis = min(axes, key=lambda one: (-one.step, one.start))
    lines = []
    for chain in shown:
        lines += _draw_main_chart(chain, names[chain.key], axis, min(_TALL_ROWS, room // len(shown)), canvas)
    labelled = next((chain for chain in shown if _has_visible_outage(chain, axis)), shown[0])
    note = f"{len(chains) - len(shown)} more not shown" if len(shown) < len(chains) else ""
    return [*lines, _draw_axis(labelled, axis, canvas, note)][: canvas.height]


def _rank_chain(chain: ChainPulse) -> tuple[bool, bool]:
    return not chain.is_down, not any(interval.blocks for interval in chain.history.intervals)


def _draw_main_chart(chain: ChainPulse, label: str, axis: _TimeAxis, rows: int, canvas: Canvas) -> list[Line]:
    """Draw a chain's transactions, or its blocks if the nodes count no transactions."""
    chart = _draw_bars(chain, "transactions" if chain.has_transactions else "blocks", axis, rows)
    traffic, kind = _describe_traffic(chain, axis.now)
    height = _find_height(chain, axis.now)
    both = traffic if height is None else f"{traffic}, block {height:,}"
    if rows < _TALL_ROWS and len(both) <= _SUMMARY_WIDTH:
        traffic = both
    return _label_chart(chart, label, [(traffic, kind), (_describe_block(chain, axis.now), "dim")], axis, canvas)


def _choose_axis(chain: ChainPulse, now: float, indent: int, canvas: Canvas) -> _TimeAxis:
    history = chain.history
    width = max(1, canvas.width - indent - _SUMMARY_WIDTH - 2)
    end = history.latest.at if history.latest is not None and now - history.latest.at < _SAMPLE_WAIT else now
    seconds = end - history.intervals[0].start if history.intervals else 0.0
    # widen the axis only once the history fills most of the wider one
    step = next((step for step in _STEPS if 1.5 * step * width >= seconds), _STEPS[-1])
    return _TimeAxis((math.ceil(end / step) - width) * step, step, width, indent, now)


def _has_visible_outage(chain: ChainPulse, axis: _TimeAxis) -> bool:
    return any(axis.find_columns(outage.start, chain.find_end(outage)) for outage in chain.own_outages)


def _draw_bars(chain: ChainPulse, counted: Counted, axis: _TimeAxis, rows: int) -> list[list[Span]]:
    """Return the cells of a chart, top row first. Measured traffic is drawn even during an outage."""
    rates = chain.history.list_rates(counted, axis.start, axis.step, axis.width)
    down = {column for one in chain.own_outages for column in axis.find_columns(one.start, chain.find_end(one))}
    busy = [rate for rate in rates if rate] or [0.0]
    scale = min(max(busy), _MAX_BURST * median(busy))
    tallest = 8 * rows - (2 if rows == 1 else 4)  # in eighths of a row, leaving space below the line above
    chart = [[_BLANK] * len(rates) for _ in range(rows)]
    for column, rate in enumerate(rates):
        if rate:
            eighths = max(2, round(tallest * min(1.0, rate / scale)))
            for row in range(math.ceil(eighths / 8)):
                chart[row][column] = (_BARS[min(8, eighths - 8 * row)], _COLOURS[counted])
        elif column in down:
            chart[0][column] = _DOWN
        else:
            chart[0][column] = _UNKNOWN if rate is None else _ZERO
    return chart[::-1]


def _label_chart(
    chart: Sequence[Sequence[Span]], label: str, notes: Sequence[Span], axis: _TimeAxis, canvas: Canvas
) -> list[Line]:
    """Put the label and the first note on a chart's baseline. A tall chart has the second note above the first."""
    baseline = len(chart) - 1
    notes_by_row = {baseline: notes[0]}
    if len(chart) >= _TALL_ROWS:
        notes_by_row[baseline - 1] = notes[1]
    lines = []
    for row, cells in enumerate(chart):
        name = canvas.column(label if row == baseline else "", axis.indent - 2)
        lines.append(canvas.fit(name, "  ", *_join_cells(cells), "  ", notes_by_row.get(row, "")))
    return lines


def _join_cells(cells: Sequence[Span]) -> list[Span]:
    return [("".join(text for text, _ in run), kind) for kind, run in groupby(cells, key=lambda cell: cell[1])]


def _draw_axis(chain: ChainPulse, axis: _TimeAxis, canvas: Canvas, note: str = "") -> Line:
    """Label the open outage, the others by length, and then the ends of the axis, unless labels would overlap."""
    width = axis.width
    rates = chain.history.list_rates("transactions", axis.start, axis.step, width)
    labels = []
    for outage in sorted(chain.own_outages, key=lambda one: (one.end is not None, one.start - one.last_seen)):
        columns = axis.find_columns(outage.start, chain.find_end(outage))
        while len(columns) > 1 and outage.end is not None and rates[columns[-1]]:
            columns = columns[:-1]  # traffic resumes a few seconds before the health queries confirm it
        if columns:
            words = f" {_describe_outage(outage)} ".center(len(columns) - 2, "─")
            text = f"╰{words}{'─' if outage.end is None else '╯'}"
            labels.append((columns.start - (len(text) - len(columns)) // 2, text, "bold red"))
    labels += [(0, f"{_format_seconds(width * axis.step)} ago ", "dim"), (width, " now", "dim")]
    cells = [_BLANK] * width
    for column, text, kind in labels:
        first = max(0, min(column, width - len(text)))
        if set(cells[first : first + len(text)]) == {_BLANK}:
            cells[first : first + len(text)] = [(character, kind) for character in text]
    return canvas.fit(" " * axis.indent, *_join_cells(cells), "  ", (note, "dim"))


def _describe_outage(outage: Outage) -> str:
    if outage.end is None:  # the headline counts the time
        return "down"
    seconds = _format_seconds(max(1.0, outage.last_seen - outage.start))
    return f"down {seconds}" if outage.is_exact else f"down at least {seconds}"


def _describe_traffic(chain: ChainPulse, now: float) -> Span:
    history = chain.history
    reading = history.find_current(now)
    quiet = history.measure_quiet_time()
    if chain.is_down and not history.list_rates("transactions", now - _SAMPLE_WAIT, _SAMPLE_WAIT, 1)[0]:
        return "down", "bold red"
    if reading is None:
        return "unknown", "dim"
    if reading.is_behind:
        return "catching up", "dim"
    if chain.key.channel and chain.facts.is_working and quiet >= _IDLE_SECONDS:
        return "idle", "bold"
    rate = _format_rate(history, "transactions" if chain.has_transactions else "blocks", now)
    if rate:
        return rate, "bold"
    return "unknown" if history.intervals else "measuring…", "dim"


def _describe_peak(chain: ChainPulse, axis: _TimeAxis) -> Span:
    rates = chain.history.list_rates("transactions", axis.start, axis.step, axis.width)
    peak = max(rate or 0.0 for rate in rates)
    return f"peak {_format_number(peak)}" if peak else "", "dim"


def _find_height(chain: ChainPulse, now: float) -> int | None:
    reading = chain.history.find_current(now)
    if reading is None or reading.is_behind:
        return chain.facts.height
    return max(reading.height, chain.facts.height or 0)


def _describe_block(chain: ChainPulse, now: float) -> str:
    height = _find_height(chain, now)
    block_at = chain.history.block_at
    if height is None:
        return ""
    if block_at is None or chain.history.find_current(now) is None:
        return f"block {height:,}"
    age = f"{(now - block_at) // 60:.0f} min" if now - block_at >= 60 else _format_seconds(now - block_at)
    when = "just now" if now - block_at < _JUST_NOW_SECONDS else f"{age} ago"
    text = f"block {height:,}, {when}"
    return text if len(text) <= _SUMMARY_WIDTH else f"{height:,}, {when}"


def _format_rate(history: PulseHistory, counted: Counted, now: float) -> str:
    reading = history.find_current(now)
    rate = history.list_rates(counted, reading.at - _RATE_SECONDS, _RATE_SECONDS, 1)[0] if reading else None
    if rate is None:
        return ""
    return f"{_format_number(rate)} tx/s" if counted == "transactions" else f"{60 * rate:,.0f} blocks/min"


def _format_number(rate: float) -> str:
    if 0 < rate < 0.1:
        return f"{rate:.2f}"
    return f"{rate:.1f}" if 0 < rate < 100 else f"{rate:,.0f}"


def _format_seconds(seconds: float) -> str:
    return f"{max(0, int(seconds))} s" if seconds < 60 else duration(int(seconds))
