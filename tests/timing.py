"""What tests cost. `file_seconds.txt` decides which files start first.

    BEVEL_TUI_TIMES=/tmp/times.tsv bash .ci/run            # or pytest; appends a line for each test
    .venv/bin/python -m tests.timing /tmp/times.tsv        # prints the most expensive tests
    .venv/bin/python -m tests.timing /tmp/times.tsv --write    # updates the files that ran in file_seconds.txt

Processor time includes the programs that a test starts. Unlike the time on the clock, it hardly depends on the machine's load.
"""

from __future__ import annotations

import argparse
import contextlib
import os
import time
from collections import defaultdict
from collections.abc import Generator
from functools import cache
from pathlib import Path
from typing import NamedTuple

import pytest

_TABLE = Path(__file__).with_name("file_seconds.txt")
_HEADER = "# processor seconds, seconds on the clock in .ci/run on two cores, file; written by tests/timing.py\n"
_LOG = os.environ.get("BEVEL_TUI_TIMES")
#: processor seconds below which a file is left out of the table
_LEAST = 1.0


class Seconds(NamedTuple):
    processor: float = 0.0
    clock: float = 0.0


@cache
def read_table() -> dict[str, Seconds]:
    """The seconds of files, by their paths in tests/."""
    rows = (line.split() for line in _TABLE.read_text().splitlines() if not line.startswith("#"))
    return {name: Seconds(float(processor), float(clock)) for processor, clock, name in rows}


@pytest.hookimpl(wrapper=True)
def pytest_runtest_protocol(item: pytest.Item) -> Generator[None, object, object]:
    """Append the seconds of a test and its fixtures to the log, if there is one."""
    if not _LOG:
        return (yield)
    processor, clock = _read_processor_time(), time.monotonic()
    try:
        return (yield)
    finally:
        line = f"{_read_processor_time() - processor:.3f}\t{time.monotonic() - clock:.2f}\t{item.nodeid}\n"
        with Path(_LOG).open("a") as log:
            log.write(line)


def _read_processor_time() -> float:
    """The seconds of this process, of its ended children and, on Linux, of running ones such as `tests.preloaded`."""
    times, ticks = os.times(), 0
    with contextlib.suppress(OSError):
        for children in Path("/proc/self/task").glob("*/children"):
            for child in children.read_text().split():
                ticks += sum(map(int, Path(f"/proc/{child}/stat").read_text().rpartition(")")[2].split()[11:15]))
    return time.process_time() + times.children_user + times.children_system + ticks / os.sysconf("SC_CLK_TCK")


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("log", type=Path)
    parser.add_argument("--write", action="store_true")
    options = parser.parse_args()
    rows = (line.split("\t", 2) for line in options.log.read_text().splitlines())
    tests = {name.removeprefix("tests/"): Seconds(float(processor), float(clock)) for processor, clock, name in rows}
    files: dict[str, Seconds] = defaultdict(Seconds)
    for name, seconds in tests.items():
        file = name.partition("::")[0]
        files[file] = Seconds(files[file].processor + seconds.processor, files[file].clock + seconds.clock)
    for table in (tests, files):
        for name, seconds in sorted(table.items(), key=lambda row: row[1], reverse=True)[:40]:
            print(f"{seconds.processor:7.1f} {seconds.clock:7.1f}  {name[:150]}")
        print(f"{sum(seconds.processor for seconds in table.values()):7.1f} processor seconds in all\n")
    if options.write:
        lines = [
            f"{seconds.processor:.1f} {seconds.clock:.0f} {name}\n"
            for name, seconds in sorted({**read_table(), **files}.items())
            if seconds.processor >= _LEAST and (_TABLE.parent / name).exists()
        ]
        _TABLE.write_text(_HEADER + "".join(lines))


if __name__ == "__main__":
    main()
