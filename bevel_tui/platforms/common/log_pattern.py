"""Patterns for log lines that name the cause of a failure. A platform keeps its own in `log_patterns.toml`."""

from __future__ import annotations

import re
from functools import cache
from pathlib import Path
from typing import NamedTuple

from bevel_tui.records.problem import Problem


class LogPattern(NamedTuple):
    """A regular expression for one log line, and the problem that the line shows.

    It ignores case. Its groups `host` and `address` are the unreachable or untrusted server.
    `passes`: the failure ends without a change, when the other side is ready.
    `reasons`: the line is a rejection whose reason is only in the server's log. The first match counts. In the file, it
    names a list in the table `reasons`. Their group `reason` is the cause. If they have no remedy, the general remedy
    for that cause applies.
    """

    pattern: re.Pattern[str]
    problem: Problem
    passes: bool = False
    reasons: tuple[LogPattern, ...] = ()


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
        server_lines = content["reasons"][line["reasons"]] if "reasons" in line else []
        reasons = tuple(
            LogPattern(re.compile(each["pattern"]), Problem("", each.get("remedy", ""))) for each in server_lines
        )
        problem = Problem(line["cause"], line["remedy"], code=line["code"], is_final=line.get("final", False))
        patterns.append(
            LogPattern(re.compile(line["pattern"], re.IGNORECASE), problem, line.get("passes", False), reasons)
        )
    return tuple(patterns)
