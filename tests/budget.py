"""Counts the costly work of each test, and compares the sums with `budget.toml`.

    BEVEL_TUI_WORK=/tmp/work.tsv .venv/bin/pytest   # appends a line for each test that does such work
    .venv/bin/python -m tests.budget /tmp/work.tsv  # prints the counts, and exits with 1 if one is over its budget

The budget is in counts because seconds differ between machines. `offline/startup/sitecustomize.py` records the work in
every process of a test, including forks and programs. A shared network counts for the test that first needs it.
"""

from __future__ import annotations

import argparse
import os
import sys
import tomllib
from collections import Counter, defaultdict
from collections.abc import Generator
from pathlib import Path

import pytest

from tests.offline.startup.sitecustomize import VARIABLE, WORK_SUFFIX
from tests.timing import name_file

_BUDGET = Path(__file__).with_name("budget.toml")
_LOG = os.environ.get("BEVEL_TUI_WORK")
#: how many of the costliest files are named for a count that is over its budget
_NAMED_FILES = 10


def _take_work() -> Counter[str]:
    """Return the work since the last call, by kind."""
    path = Path(os.environ[VARIABLE] + WORK_SUFFIX)
    if not path.exists():
        return Counter()
    work = Counter(path.read_text().split())
    path.unlink()
    return work


def _name_part(item: pytest.Item) -> str:
    """Return the table of `budget.toml` that pays for a test."""
    is_extra = item.get_closest_marker("repeated") or item.get_closest_marker("bevel_charts")
    return "extra" if is_extra else "default"


def pytest_collection_finish() -> None:
    _take_work()  # importing the tests is not a test's work


@pytest.hookimpl(wrapper=True)
def pytest_runtest_protocol(item: pytest.Item) -> Generator[None, object, object]:
    """Append the work of a test and its fixtures to the log, if there is one."""
    try:
        return (yield)
    finally:
        work = _take_work()
        if not work["helm_runs"] and not item.get_closest_marker("sandbox"):
            del work["deployments"]  # on clusters in memory, they take milliseconds
        if _LOG and work:
            with Path(_LOG).open("a") as log:
                log.writelines(f"{_name_part(item)}\t{kind}\t{count}\t{item.nodeid}\n" for kind, count in work.items())


def _read_log(path: Path) -> dict[tuple[str, str], Counter[str]]:
    """Return the count of each test file, by the part of the budget and the kind of work."""
    counts: dict[tuple[str, str], Counter[str]] = defaultdict(Counter)
    for line in path.read_text().splitlines():
        part, kind, count, test = line.split("\t", 3)
        counts[part, kind][name_file(test)] += int(count)
    return counts


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("log", type=Path)
    parser.add_argument("--budget", type=Path, default=_BUDGET)
    options = parser.parse_args()
    budget = tomllib.loads(options.budget.read_text())
    is_over = False
    for (part, kind), files in sorted(_read_log(options.log).items()):
        limit = budget[part][kind]
        print(f"budget: {files.total():5} of {limit:5} {kind} in the {part} tests")
        if files.total() > limit:
            is_over = True
            print(f"FAILED by {files.total() - limit} {kind}. Test a rule where it is decided, or remove as many:")
            for file, count in files.most_common(_NAMED_FILES):
                print(f"{count:13} {file}")
    sys.exit(is_over)


if __name__ == "__main__":
    main()
