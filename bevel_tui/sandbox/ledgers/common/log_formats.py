"""Formats log lines like real Besu and Fabric nodes, which write colours and timestamps even without a terminal."""

from __future__ import annotations

from datetime import UTC, datetime


def format_besu_line(thread: str, logger: str, message: str) -> str:
    """Return an INFO line in Besu's log format [besu: log4j2.xml]."""
    time = datetime.now(UTC).isoformat(" ", "milliseconds")
    bar = "\x1b[m\x1b[2m | \x1b[m"
    fields = (f"\x1b[2m{time}", f"\x1b[2m{thread}", "\x1b[32mINFO ", f"\x1b[2m{logger}", f"\x1b[32m{message}")
    return f"\x1b[m{bar.join(fields)}\x1b[m"


def format_fabric_line(number: int, logger: str, function: str, message: str) -> str:
    """Return an INFO line in Fabric's log format, which includes a sequence number [fabric: common/flogging]."""
    time = datetime.now(UTC).isoformat(" ", "milliseconds").removesuffix("+00:00")
    return f"\x1b[34m{time} UTC {number:04x} INFO\x1b[0m [{logger}] \x1b[34;1m{function}\x1b[0m -> {message}"
