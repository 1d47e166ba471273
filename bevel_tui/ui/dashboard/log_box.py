"""The logs of an object's containers, with a filter, time stamps and a choice of the container."""

from __future__ import annotations

import re
from collections import deque
from dataclasses import dataclass
from datetime import datetime

from rich.highlighter import RegexHighlighter
from rich.text import Text
from textual.widgets import Log

from bevel_tui.diagnosis.logs.log_lines import extract_message
from bevel_tui.views.state_labels import Line, clean, glyph, style
from bevel_tui.views.text_filter import is_match
from bevel_tui.views.text_width import Canvas, wrap
from bevel_tui.views.time_formats import time_of_day

#: the most log lines that are kept
LINES = 5_000
#: characters of a line in which its message is searched
_MESSAGE_LENGTH = 2_000
#: the time that the API server puts before a line
_TIME = re.compile(r"(\d{4}-\d\d-\d\dT\d\d:\d\d:\d\d)(\.\d+)?(Z|[+-]\d\d:\d\d) ?")
#: the level of a line in the formats of log4j, zap, geth, logfmt and JSON, and the first line of a crash
_ERROR = re.compile(
    r"""\b(ERRO|ERROR|FATA|FATAL|PANI|PANIC|CRIT|CRITICAL)\b|level"?[=:] ?"?(error|fatal|panic)|\b(panic|Error|error): """
)
_WARNING = re.compile(r"""\b(WARN|WARNING)\b|level"?[=:] ?"?warn|\b[Ww]arning: """)


def _split_time(line: str) -> tuple[str, str]:
    stamp = _TIME.match(line)
    return (stamp[1] + stamp[3], line[stamp.end() :]) if stamp else ("", line)


def _find_level(line: str) -> tuple[str, re.Match[str]] | None:
    for pattern, colour in ((_ERROR, "red"), (_WARNING, "yellow")):
        if level := pattern.search(line):
            return colour, level
    return None


def mark_level(text: Text) -> None:
    """Colour a line with an error or a warning. Its level is also bold and underlined, for terminals without colour."""
    if (level := _find_level(text.plain)) is not None:
        text.stylize(level[0])
        text.stylize("bold underline", *level[1].span())


def draw_message(line: str, canvas: Canvas) -> list[Line]:
    """A line of a log for a narrow pane: the time of the API server, a sign for its level, and only its message."""
    stamp, text = _split_time(line)
    time = time_of_day(datetime.fromisoformat(stamp).timestamp(), None) if stamp else ""
    level = _find_level(text)
    state = "" if level is None else "failed" if level[0] == "red" else "warning"
    message = (f"{glyph(state)} " if state else "") + extract_message(text[:_MESSAGE_LENGTH])
    # the rest of a long message waits on the screen with the whole log
    spans = Canvas(2 * canvas.width - 24).fit((f"{time} " if time else "", "dim"), (message, style(state)))
    return wrap(canvas, *spans, hang=9 if time else 2)


@dataclass(frozen=True, slots=True)
class LogEntry:
    """A line of a log. `source` is (pod, container)."""

    source: tuple[str, str]
    time: str
    text: str


class _PatternHighlighter(RegexHighlighter):
    """Marks errors, warnings, and the words that the user searches."""

    def __init__(self) -> None:
        self.pattern = ""

    def highlight(self, text: Text) -> None:
        mark_level(text)
        words = [re.escape(word) for word in self.pattern.split() if not word.startswith("!")]
        if words:
            text.highlight_regex(f"(?i){'|'.join(words)}", "reverse")


class LogBox(Log):
    """Log lines. Changes of the filter, the container and the time stamps apply to all lines that were received."""

    def __init__(self, *, id: str) -> None:
        super().__init__(highlight=True, max_lines=LINES, id=id)
        self.highlighter = self._marker = _PatternHighlighter()
        self.stamped = False
        #: the only (pod, container) whose lines are shown; None: all
        self.source: tuple[str, str] | None = None
        #: whether lines name their container
        self.several = False
        self._entries: deque[LogEntry] = deque(maxlen=LINES)

    @property
    def has_times(self) -> bool:
        """Whether the lines have times."""
        return bool(self._entries and self._entries[-1].time)

    def receive(self, source: tuple[str, str], line: str) -> None:
        """Add a line, which may begin with the time of the API server."""
        time, text = _split_time(line)
        entry = LogEntry(source, time, clean(text))
        if not self._entries:
            self.clear()
        self._entries.append(entry)
        if self._is_shown(entry):
            self.write_line(self._line_text(entry))

    def restart(self) -> None:
        """Forget all lines."""
        self._entries.clear()
        self.clear()
        self.write_line("Waiting for log lines...")

    def redraw(self) -> int:
        """Show the lines again. Returns their number."""
        self.clear()
        lines = [self._line_text(entry) for entry in self._entries if self._is_shown(entry)]
        self.write_lines(lines)
        self.scroll_end(animate=False)
        return len(lines)

    def filter_by(self, pattern: str) -> str:
        """Show only lines that match."""
        self._marker.pattern = pattern
        return f"{self.redraw()} of {len(self._entries)} lines"

    def _is_shown(self, entry: LogEntry) -> bool:
        return self.source in (None, entry.source) and is_match(self._line_text(entry), self._marker.pattern)

    def _line_text(self, entry: LogEntry) -> str:
        pod, container = entry.source
        mark = f"[{pod.rsplit('-', 1)[-1]}/{container}] " if self.several and self.source is None else ""
        return f"{entry.time + ' ' if self.stamped and entry.time else ''}{mark}{entry.text}"
