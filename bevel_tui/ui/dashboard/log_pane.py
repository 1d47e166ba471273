"""A small pane that follows one container's log, beside the description of the selected cell."""

from __future__ import annotations

import asyncio
from collections import deque
from contextlib import aclosing
from typing import NamedTuple

from textual import work

from bevel_tui.diagnosis.logs.log_lines import has_message
from bevel_tui.records.errors import BevelError
from bevel_tui.text.display.state_labels import Line
from bevel_tui.text.display.text_width import Canvas
from bevel_tui.ui.dashboard.log_box import LogEntry, draw_message
from bevel_tui.ui.dashboard.snapshot_source import REDRAW_PERIOD, SnapshotSource
from bevel_tui.ui.widgets.lines import Lines
from bevel_tui.views.dashboard.state_lines import draw_rule

#: The number of log lines to keep, which is more than any terminal can show
_LOG_LINES = 100
#: Seconds that the cursor must stay on a row before its log is requested
_LOG_DELAY = 0.2
#: A full pane scrolls only on every Nth tick of its timer, because a busy log would dominate the CPU usage.
_SCROLL_TICKS = 4


class FollowedLog(NamedTuple):
    """A container's log. `run` must change when the container restarts, because that ends the stream."""

    title: str
    cluster: str
    namespace: str
    pod: str
    container: str
    run: object
    #: whether each line is worth wrapping, even if fewer of them fit then
    explains_fault: bool = False


class LogPane(Lines):
    """Shows the latest lines of the log that was last passed to `follow`."""

    def __init__(self, source: SnapshotSource, *, id: str) -> None:
        super().__init__(id=id, can_focus=False)
        self._source = source
        self._followed: FollowedLog | None = None
        self._entries: deque[str] = deque(maxlen=_LOG_LINES)
        self._has_new_lines = False
        self._ticks_to_wait = 0

    def on_mount(self) -> None:
        self.set_interval(REDRAW_PERIOD, self._show_new_lines)

    def on_resize(self) -> None:
        self._ticks_to_wait = 0
        self._has_new_lines = True

    def follow(self, log: FollowedLog | None) -> None:
        """Follow this log instead of the previous one. Pass None while the pane is not visible."""
        if log == self._followed:
            return
        self._followed = log
        self._ticks_to_wait = 0
        self._has_new_lines = True
        self._entries.clear()
        self.workers.cancel_group(self, "log")
        if log is not None:
            self._read_log(log)

    @work(group="log")
    async def _read_log(self, log: FollowedLog) -> None:
        watch = self._source.watch
        if watch is None:
            return
        await asyncio.sleep(_LOG_DELAY)
        place = (log.cluster, log.namespace, log.pod, log.container)
        try:
            async with aclosing(watch.follow(*place, tail=_LOG_LINES, timestamps=True)) as lines:
                async for line in lines:
                    self._entries.append(line)
                    self._has_new_lines = True
        except BevelError as error:
            self._entries.append(error.message)
            self._has_new_lines = True

    def _draw_entries(self, canvas: Canvas, room: int, *, is_compact: bool) -> list[Line]:
        """Draw the latest entries until they exceed `room`."""
        lines: list[Line] = []
        for entry in reversed(self._entries):
            # A stack trace would push the error that it belongs to out of this small pane.
            if has_message(LogEntry.parse(entry).text):
                lines[:0] = draw_message(entry, canvas, is_compact=is_compact)
            if len(lines) > room:
                break
        return lines

    def _show_new_lines(self) -> None:
        """Draw any new lines. This runs on a timer because a node may log thousands of lines per second."""
        self._ticks_to_wait = max(0, self._ticks_to_wait - 1)
        if self._ticks_to_wait or not self._has_new_lines:
            return
        self._has_new_lines = False
        canvas = Canvas(self.room)
        room = max(1, self.content_region.height - 1)
        lines = self._draw_entries(canvas, room, is_compact=False)
        if len(lines) > room and not (self._followed and self._followed.explains_fault):
            lines = self._draw_entries(canvas, room, is_compact=True)
        if len(lines) > room:
            self._ticks_to_wait = _SCROLL_TICKS
        lines = lines or [canvas.fit(("The container has not sent any log lines yet.", "dim"))]
        self.show([draw_rule(f"Logs: {self._followed.title}", canvas), *lines[-room:]] if self._followed else [])
