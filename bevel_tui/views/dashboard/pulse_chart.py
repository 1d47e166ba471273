"""Draw the pulse: one line with a chain's transactions over time, in which an outage is a gap.

Each kind of column has its own shape, so the chart needs no colour: a bar for traffic, a flat line for a measured zero,
a dot for a missing sample, and a dashed line for an outage. The time axis starts short and widens as the history grows.
"""

from __future__ import annotations

import math
from collections.abc import Iterator, Sequence
from itertools import groupby
from statistics import median
from typing import NamedTuple

from bevel_tui.records.chain_reading import ChainKey
from bevel_tui.text.display.state_labels import Line, Span
from bevel_tui.text.display.text_width import Canvas
from bevel_tui.views.dashboard.pulse_chains import PulseChainFacts
from bevel_tui.views.dashboard.pulse_history import Counted, PulseHistory
from bevel_tui.views.network_state import StateName
from bevel_tui.views.situation.model import Outage

_BARS = " ▁▂▃▄▅▆▇█"
_ZERO = ("▁", "dim")
_UNKNOWN = ("·", "dim")
_DOWN = ("╌", "bold red")
#: the possible seconds per column
_STEPS = (0.125, 0.25, 0.5, 1.0, 2.0, 4.0)
#: the seconds over which the current rate is averaged, and without a block after which a channel is idle
_RATE_SECONDS = 20.0
_IDLE_SECONDS = 10.0
#: seconds for which the chart waits for the next sample before it moves on
_SAMPLE_WAIT = 5.0
#: bars end at this multiple of the usual rate, so that the backlog after a repair does not flatten the rest
_MAX_BURST = 2
#: the tallest bar, in eighths of a line, which leaves space below the line above
_TALLEST = 6
_SUMMARY_WIDTH = 32
_MAX_NAME_WIDTH = 22


class ChainPulse(NamedTuple):
    """Everything that is drawn for a chain. `outages` and `state` come from its network's `Situation`."""

    key: ChainKey
    facts: PulseChainFacts
    history: PulseHistory
    outages: Sequence[Outage] = ()
    state: StateName = "running"
    #: tells the chain from the others of its network
    label: str = ""

    @property
    def own_outages(self) -> list[Outage]:
        """The network's outages, except for those that were limited to other channels."""
        return [outage for outage in self.outages if self.key.channel not in outage.spared]

    @property
    def is_down(self) -> bool:
        """Whether the network is down now, and this chain with it."""
        return self.state == "down" and not any(self.key.channel in outage.spared for outage in self.outages[-1:])

    @property
    def rank(self) -> tuple[bool, bool]:
        """Sorts the chains that are down first, and then those that have made blocks."""
        return not self.is_down, not any(interval.blocks for interval in self.history.intervals)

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
    """`width` columns of `step` seconds."""

    start: float
    step: float
    width: int

    def find_columns(self, start: float, end: float | None) -> range:
        """Return the columns that a period touches. A period without an end includes the last column."""
        width = self.width
        last = width if end is None else min(width, math.ceil((end - self.start) / self.step))
        return range(max(0, min(width - 1, math.floor((start - self.start) / self.step))), last)


def draw_pulse(chain: ChainPulse, now: float, canvas: Canvas) -> Line:
    """Draw a chain's transactions, or its blocks if the nodes count no transactions, with the rate and the height."""
    block = _describe_block(chain, now)
    label = f"{canvas.column(chain.label, _MAX_NAME_WIDTH).rstrip()}  " if chain.label else ""
    if chain.facts.obstacle and not chain.history.intervals:
        return canvas.fit(label, f"{block.capitalize() or 'No pulse'}  ", (chain.facts.obstacle, "dim"))
    axis = _choose_axis(chain, now, max(1, canvas.width - len(label) - _SUMMARY_WIDTH - 2))
    runs = groupby(_draw_bars(chain, axis), key=lambda cell: cell[1])
    bars = [("".join(text for text, _ in run), kind) for kind, run in runs]
    return canvas.fit(label, *bars, "  ", _describe_traffic(chain, now), (block and canvas.dot + block, "dim"))


def _choose_axis(chain: ChainPulse, now: float, width: int) -> _TimeAxis:
    history = chain.history
    end = history.latest.at if history.latest is not None and now - history.latest.at < _SAMPLE_WAIT else now
    seconds = end - history.intervals[0].start if history.intervals else 0.0
    # widen the axis only once the history fills most of the wider one
    step = next((step for step in _STEPS if 1.5 * step * width >= seconds), _STEPS[-1])
    return _TimeAxis((math.ceil(end / step) - width) * step, step, width)


def _draw_bars(chain: ChainPulse, axis: _TimeAxis) -> Iterator[Span]:
    """Yield the chart's cells. Measured traffic is drawn even during an outage."""
    rates = chain.history.list_rates("transactions" if chain.has_transactions else "blocks", *axis)
    down = {column for one in chain.own_outages for column in axis.find_columns(one.start, chain.find_end(one))}
    busy = [rate for rate in rates if rate] or [0.0]
    scale = min(max(busy), _MAX_BURST * median(busy))
    for column, rate in enumerate(rates):
        if rate:
            yield _BARS[max(2, round(_TALLEST * min(1.0, rate / scale)))], "green"
        elif column in down:
            yield _DOWN
        else:
            yield _UNKNOWN if rate is None else _ZERO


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


def _find_height(chain: ChainPulse, now: float) -> int | None:
    reading = chain.history.find_current(now)
    if reading is None or reading.is_behind:
        return chain.facts.height
    return max(reading.height, chain.facts.height or 0)


def _describe_block(chain: ChainPulse, now: float) -> str:
    """Name the latest block, with its age unless it is recent."""
    height = _find_height(chain, now)
    block_at = chain.history.block_at
    if height is None:
        return ""
    if block_at is None or chain.history.find_current(now) is None or now - block_at < _IDLE_SECONDS:
        return f"block {height:,}"
    age = f"{(now - block_at) // 60:.0f} min" if now - block_at >= 60 else f"{now - block_at:.0f} s"
    return f"block {height:,}, {age} ago"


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
