"""What tests cost. `file_seconds.txt` decides which tests start first.

    BEVEL_TUI_TIMES=/tmp/times.tsv .venv/bin/pytest             # appends a line for each test
    .venv/bin/python -m tests.timing /tmp/times.tsv             # prints the slowest folders, files and tests
    .venv/bin/python -m tests.timing /tmp/times.tsv --write     # also updates the files that ran in file_seconds.txt

`.ci/run` leaves such a log, `times.tsv`, with its other output.
Processor time includes the programs that a test starts. Unlike the time on the clock, it hardly depends on the machine's load.
"""

from __future__ import annotations

import argparse
import contextlib
import os
import time
from collections import defaultdict
from collections.abc import Callable, Generator
from functools import cache
from pathlib import Path
from typing import NamedTuple

import pytest

_TABLE = Path(__file__).with_name("file_seconds.txt")
_HEADER = "# processor seconds, seconds on the clock in .ci/run on two cores, file; written by tests/timing.py\n"
_LOG = os.environ.get("BEVEL_TUI_TIMES")
#: processor seconds below which a file is left out of the table
_LEAST = 1.0
#: A reading takes as long as a small test, so the end of one test serves as the start of the next.
_LAST_READING = pytest.StashKey[float]()


class Seconds(NamedTuple):
    processor: float = 0.0
    clock: float = 0.0


def name_file(test: str) -> str:
    """Given a test's ID, return the path of its file in tests/."""
    return test.partition("::")[0].removeprefix("tests/")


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
    processor = item.config.stash.get(_LAST_READING, None) or _read_processor_time()
    clock = time.monotonic()
    try:
        return (yield)
    finally:
        item.config.stash[_LAST_READING] = _read_processor_time()
        line = f"{item.config.stash[_LAST_READING] - processor:.3f}\t{time.monotonic() - clock:.2f}\t{item.nodeid}\n"
        with Path(_LOG).open("a") as log:
            log.write(line)


def _read_processor_time() -> float:
    """The seconds of this process, of its ended children and, on Linux, of running ones such as `tests.preloaded`."""
    times = os.times()
    running_seconds = _count_ticks_below(str(os.getpid())) / os.sysconf("SC_CLK_TCK")
    return time.process_time() + times.children_user + times.children_system + running_seconds


def _count_ticks_below(process: str) -> int:
    """The processor time of a process's running descendants, and of those that they have waited for."""
    ticks = 0
    with contextlib.suppress(OSError):
        for child in Path(f"/proc/{process}/task/{process}/children").read_text().split():
            ticks += sum(map(int, Path(f"/proc/{child}/stat").read_text().rpartition(")")[2].split()[11:15]))
            ticks += _count_ticks_below(child)
    return ticks


def _add_up(tests: dict[str, Seconds], name_group: Callable[[str], str]) -> dict[str, Seconds]:
    groups: dict[str, Seconds] = defaultdict(Seconds)
    for test, seconds in tests.items():
        name = name_group(test)
        groups[name] = Seconds(groups[name].processor + seconds.processor, groups[name].clock + seconds.clock)
    return groups


def _print_slowest(subject: str, table: dict[str, Seconds], count: int) -> None:
    print(f"{'CPU':>7} {'clock':>7}  slowest {subject}")
    for name, seconds in sorted(table.items(), key=lambda row: row[1], reverse=True)[:count]:
        print(f"{seconds.processor:5.0f} s {seconds.clock:5.0f} s  {name[:150]}")


def _write_table(files: dict[str, Seconds]) -> None:
    lines = []
    for name, seconds in sorted({**read_table(), **files}.items()):
        if seconds.processor >= _LEAST and (_TABLE.parent / name).exists():
            lines.append(f"{seconds.processor:.1f} {seconds.clock:.0f} {name}\n")
    _TABLE.write_text(_HEADER + "".join(lines))


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("log", type=Path)
    parser.add_argument("--count", type=int, default=10, help="how many folders, files and tests to print")
    parser.add_argument("--write", action="store_true")
    options = parser.parse_args()
    rows = (line.split("\t", 2) for line in options.log.read_text().splitlines())
    tests = {name: Seconds(float(processor), float(clock)) for processor, clock, name in rows}
    files = _add_up(tests, name_file)
    _print_slowest("folders", _add_up(files, lambda file: file.partition("/")[0]), options.count)
    _print_slowest("files", files, options.count)
    _print_slowest("tests", tests, options.count)
    print(f"{sum(seconds.processor for seconds in tests.values()):5.0f} s of CPU for all {len(tests)} tests")
    if options.write:
        _write_table(files)


if __name__ == "__main__":
    main()
