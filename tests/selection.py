"""Decides which tests run when, from their marks and from the cost of their files.

- `quick`: run by the README's command. Tests get this mark if their file is cheap and they need neither another program
  nor a sandbox. A test in an expensive file can carry the mark itself.
- neither mark: run by `.ci/run`.
- `repeated`: run only by `.ci/run --all`. `tests/marks.py` sets it on single cases.

A file is cheap or expensive as a whole, because pytest takes longer to import a file than to run most of its tests.
Tests that need Bevel's charts are deselected unless BEVEL_CHARTS is set.
"""

from __future__ import annotations

import os
from pathlib import Path

import pytest

from tests.timing import Seconds, read_table

_TESTS = Path(__file__).parent
#: A file that costs at least this many CPU seconds in `file_seconds.txt` is not quick.
QUICK_LIMIT = 1.5


def _name_file(path: Path) -> str:
    return path.relative_to(_TESTS).as_posix() if path.is_relative_to(_TESTS) else ""


def _is_cheap(name: str) -> bool:
    return read_table().get(name, Seconds()).processor < QUICK_LIMIT and not name.startswith("control_plane/")


def _has_quick_mark(path: Path) -> bool:
    return path.is_file() and "pytest.mark.quick" in path.read_text("utf-8")


def pytest_ignore_collect(collection_path: Path, config: pytest.Config) -> bool | None:
    """With ``-m quick``, files without a quick test are not even imported."""
    name = _name_file(collection_path)
    if config.option.markexpr == "quick" and not _is_cheap(name) and not _has_quick_mark(collection_path):
        return True
    return None


@pytest.hookimpl(tryfirst=True)
def pytest_collection_modifyitems(config: pytest.Config, items: list[pytest.Item]) -> None:
    """Set the markers. The longest files come first, so that no worker is left alone with one of them in the end."""
    if not os.environ.get("BEVEL_CHARTS"):
        config.hook.pytest_deselected(items=[item for item in items if item.get_closest_marker("bevel_charts")])
        items[:] = [item for item in items if not item.get_closest_marker("bevel_charts")]
    for item in items:
        if item.get_closest_marker("skipif"):
            item.add_marker("outside")
        is_excluded = any(map(item.get_closest_marker, ("long", "outside", "sandbox", "bevel_charts", "repeated")))
        if _is_cheap(_name_file(item.path)) and not is_excluded:
            item.add_marker("quick")
    items.sort(key=lambda item: -read_table().get(_name_file(item.path), Seconds()).clock)


@pytest.hookimpl(optionalhook=True)
def pytest_xdist_auto_num_workers(config: pytest.Config) -> int:
    """``-n auto``: quick tests compute. The others wait for clusters half of the time, so they get more workers than cores."""
    cores = len(os.sched_getaffinity(0)) if hasattr(os, "sched_getaffinity") else os.cpu_count() or 1
    return min(cores, 8) if config.option.markexpr == "quick" else cores + min(cores, max(cores // 2, 2))


def pytest_configure(config: pytest.Config) -> None:
    """pytest-xdist would begin with the files that have most tests: here these are the quickest ones."""
    if hasattr(config.option, "loadscopereorder"):
        config.option.loadscopereorder = False
