"""Patterns for log lines that name the cause of a failure. A platform keeps its own in `log_patterns.toml`."""

from __future__ import annotations

import re
from functools import cache
from pathlib import Path
from typing import NamedTuple


class ServerReason(NamedTuple):
    """A line in the log of a server, whose group `reason` says why it has rejected a request. Without a `remedy`, the
    general remedy for the reason applies."""

    pattern: re.Pattern[str]
    remedy: str = ""


class LogPattern(NamedTuple):
    """A regular expression for one log line.

    It ignores case. Its groups `host` and `address` are the unreachable or untrusted server.
    `passes`: the failure ends without a change, when the other side is ready. `final`: it never ends without one.
    `reasons`: the line is a rejection whose reason is only in the server's log. The first match counts. In the file, it
    names a list in the table `reasons`.
    """

    code: str
    pattern: re.Pattern[str]
    cause: str
    remedy: str
    passes: bool = False
    final: bool = False
    reasons: tuple[ServerReason, ...] = ()


@cache
def read_log_patterns(folder: str) -> tuple[LogPattern, ...]:
    """Return the patterns of a platform's folder, in the order of its file. Empty if it has no file."""
    import tomllib

    path = Path(__file__).parents[1] / folder / "log_patterns.toml"
    if not path.is_file():
        return ()
    content = tomllib.loads(path.read_text(encoding="utf-8"))
    patterns = []
    for line in content["line"]:
        pattern = re.compile(line.pop("pattern"), re.IGNORECASE)
        server_lines = content["reasons"][line.pop("reasons")] if "reasons" in line else []
        reasons = tuple(ServerReason(re.compile(each["pattern"]), each.get("remedy", "")) for each in server_lines)
        patterns.append(LogPattern(**line, pattern=pattern, reasons=reasons))
    return tuple(patterns)
