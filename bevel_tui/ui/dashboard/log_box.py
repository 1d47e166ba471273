"""The logs of an object's containers, with a filter and a choice of the container.

Nodes colour their lines and begin them with a long header. A line is shown as its time, its level and its message.
"""

from __future__ import annotations

import re
from collections import deque
from dataclasses import dataclass
from datetime import datetime

from rich.highlighter import RegexHighlighter
from rich.text import Text
from textual.widgets import Log

from bevel_tui.diagnosis.logs.log_lines import extract_message, remove_escape_codes
from bevel_tui.views.state_labels import Line, clean, glyph, style
from bevel_tui.views.text_filter import is_match
from bevel_tui.views.text_width import Canvas, wrap
from bevel_tui.views.time_formats import time_of_day

#: the most log lines that are kept
LINES = 5_000
#: characters of a line in which its message is searched
_MESSAGE_LENGTH = 2_000
#: characters of a line in which its own time is searched
_HEADER_LENGTH = 60
_LEVEL_WORDS = {"red": "ERROR", "yellow": "WARN"}
#: the time that the API server puts before a line
_TIME = re.compile(r"(\d{4}-\d\d-\d\dT\d\d:\d\d:\d\d)(\.\d+)?(Z|[+-]\d\d:\d\d) ?")
#: the level of a line in the formats of log4j, zap, geth, logfmt and JSON, and the first line of a crash
_ERROR = re.compile(
    r"""\b(ERRO|ERROR|FATA|FATAL|PANI|PANIC|CRIT|CRITICAL)\b|level"?[=:] ?"?(error|fatal|panic)|\b(panic|Error|error): """
)
_OWN_TIME = re.compile(r"\d\d:\d\d:\d\d")
_WARNING = re.compile(r"""\b(WARN|WARNING)\b|level"?[=:] ?"?warn|\b[Ww]arning: """)


def _find_level(line: str) -> tuple[str, re.Match[str]] | None:
    for pattern, colour in ((_ERROR, "red"), (_WARNING, "yellow")):
        level = pattern.search(line)
        if level:
            return colour, level
    return None


def mark_level(text: Text) -> None:
    """Colour a line with an error or a warning. Its level is also bold and underlined, for terminals without colour."""
    level = _find_level(text.plain)
    if level is not None:
        text.stylize(level[0])
        text.stylize("bold underline", *level[1].span())


@dataclass(frozen=True, slots=True)
class LogEntry:
    """A line of a log without escape codes. `source` is (pod, container), and `time` is that of the API server."""

    source: tuple[str, str]
    time: str
    text: str

    @classmethod
    def parse(cls, line: str, source: tuple[str, str] = ("", "")) -> LogEntry:
        """Read a line, which may begin with the time of the API server."""
        stamp = _TIME.match(line)
        text = remove_escape_codes(line[stamp.end() :] if stamp else line)
        return cls(source, stamp[1] + stamp[3] if stamp else "", text)

    @property
    def clock(self) -> str:
        """The time of day with a space after it. Empty if the time is unknown."""
        return f"{time_of_day(datetime.fromisoformat(self.time).timestamp(), None)} " if self.time else ""

    @property
    def message(self) -> str:
        """The text without its header. A very long line is not searched for one."""
        return clean(extract_message(self.text[:_MESSAGE_LENGTH]) + self.text[_MESSAGE_LENGTH:])

    def format_short(self) -> str:
        """The time of day, the level of an error or a warning, and the message."""
        message = self.message
        level = _find_level(self.text)
        is_level_lost = level is not None and _find_level(message) is None
        label = f"{_LEVEL_WORDS[level[0]]} " if level is not None and is_level_lost else ""
        return f"{self.clock}{label}{message}"

    def format_full(self) -> str:
        """The whole line. It gets the time of the API server only if it has none of its own."""
        needs_time = self.time and not _OWN_TIME.search(self.text[:_HEADER_LENGTH])
        return clean(f"{self.time} {self.text}" if needs_time else self.text)


def draw_message(line: str, canvas: Canvas) -> list[Line]:
    """A line of a log for a narrow pane: its time, a sign for its level, and its message."""
    entry = LogEntry.parse(line)
    level = _find_level(entry.text)
    state = "" if level is None else "failed" if level[0] == "red" else "warning"
    message = (f"{glyph(state)} " if state else "") + entry.message[:_MESSAGE_LENGTH]
    # the rest of a long message waits on the screen with the whole log
    spans = Canvas(2 * canvas.width - 24).fit((entry.clock, "dim"), (message, style(state)))
    return wrap(canvas, *spans, hang=len(entry.clock) or 2)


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
    """Log lines. Changes of the filter, the container and the format apply to all lines that were received."""

    def __init__(self, *, id: str) -> None:
        super().__init__(highlight=True, max_lines=LINES, id=id)
        self.highlighter = self._marker = _PatternHighlighter()
        self.shows_full_lines = False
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
        entry = LogEntry.parse(line, source)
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
        """The filter also searches the header that a short line leaves out."""
        pattern = self._marker.pattern
        is_selected = self.source in (None, entry.source)
        return is_selected and (not pattern or is_match(f"{self._line_text(entry)} {entry.text}", pattern))

    def _line_text(self, entry: LogEntry) -> str:
        pod, container = entry.source
        mark = f"[{pod.rsplit('-', 1)[-1]}/{container}] " if self.several and self.source is None else ""
        return mark + (entry.format_full() if self.shows_full_lines else entry.format_short())
