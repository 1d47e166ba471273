"""Selects the tests to run.

`--quick` runs the tests that `quick_set.toml` lists, and `--no-quick` runs all others. Tests that need Bevel's charts are
deselected unless BEVEL_CHARTS is set. Only further cases of a default test may be `repeated`, because code that the
default run never executes stops working unnoticed.
"""

from __future__ import annotations

import os
import sys
import tomllib
from collections.abc import Generator
from itertools import chain
from pathlib import Path

import pytest

from tests.timing import name_file

TESTS = Path(__file__).parent
QUICK_SET: dict[str, list[str]] = tomllib.loads((TESTS / "quick_set.toml").read_text("utf-8"))
QUICK_ENTRIES = frozenset(chain.from_iterable(QUICK_SET.values()))
_QUICK_FILES = {TESTS / entry.partition("::")[0] for entry in QUICK_ENTRIES}
#: A test with one of these marks is not quick, even if its file is listed.
_NEVER_QUICK = ("outside", "bevel_charts", "repeated")


def _is_quick(item: pytest.Item) -> bool:
    file = name_file(item.nodeid)
    function = item.name.partition("[")[0]
    is_listed = file in QUICK_ENTRIES or f"{file}::{function}" in QUICK_ENTRIES
    return is_listed and not any(map(item.get_closest_marker, _NEVER_QUICK))


def _is_selected(item: pytest.Item) -> bool:
    if item.get_closest_marker("bevel_charts") and not os.environ.get("BEVEL_CHARTS"):
        return False
    return item.config.option.quick in (None, _is_quick(item))


def _is_imported(function: object, name: str, module: object) -> bool:
    """A decorator's result may name the decorator's module, so that module must also have the function."""
    origin = sys.modules.get(function.__module__)
    return origin is not module and getattr(origin, name, None) is function


def pytest_addoption(parser: pytest.Parser) -> None:
    parser.addoption("--quick", action="store_const", const=True, help="run only the tests in tests/quick_set.toml")
    parser.addoption("--no-quick", action="store_const", const=False, dest="quick", help="run all other tests")


def pytest_ignore_collect(collection_path: Path, config: pytest.Config) -> bool | None:
    """With `--quick`, do not import other files, which takes long and may need further libraries."""
    if config.option.quick and not any(file.is_relative_to(collection_path) for file in _QUICK_FILES):
        return True
    return None


@pytest.hookimpl(wrapper=True)
def pytest_pycollect_makeitem(collector: pytest.Collector, name: str, obj: object) -> Generator[None, object, object]:
    """Refuse a test function whose cases are all `repeated`. One that is imported has its default cases where it is defined."""
    cases = yield
    is_own_function = isinstance(cases, list) and not _is_imported(obj, name, collector.module)
    if is_own_function and cases and all(case.get_closest_marker("repeated") for case in cases):
        raise collector.CollectError(
            f"{name} has only `repeated` cases. Run one of them by default, or delete the test."
        )
    return cases


@pytest.hookimpl(tryfirst=True)
def pytest_collection_modifyitems(config: pytest.Config, items: list[pytest.Item]) -> None:
    for item in items:
        if item.get_closest_marker("skipif"):
            item.add_marker("outside")
    config.hook.pytest_deselected(items=[item for item in items if not _is_selected(item)])
    items[:] = filter(_is_selected, items)


@pytest.hookimpl(wrapper=True)
def pytest_runtest_makereport(item: pytest.Item) -> Generator[None, pytest.TestReport, pytest.TestReport]:
    """Fail a quick test that skips itself, because no other stage of CI would run it."""
    report = yield
    if item.config.option.quick and report.skipped and not hasattr(report, "wasxfail"):
        report.outcome = "failed"
        report.longrepr = f"A quick test must run everywhere. Mark this one as `outside`. {report.longrepr}"
    return report
