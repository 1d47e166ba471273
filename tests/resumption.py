"""`--resume` records the tests that pass, and leaves out those that have already passed for the same files.

A change to any file in the checkout, to the Python version, to an installed library or to BEVEL_CHARTS starts a new record.
So a run that ends without a failure means that every selected test has passed for this one tree.
"""

from __future__ import annotations

import hashlib
import importlib.metadata
import os
import subprocess
import sys
from collections.abc import Iterable
from pathlib import Path

import pytest

from tests.tree_digest import digest_tree


def pytest_addoption(parser: pytest.Parser) -> None:
    parser.addoption("--resume", action="store_true", help="leave out tests that have passed for the same files")


def pytest_configure(config: pytest.Config) -> None:
    if not config.option.resume:
        return
    if worker_input := getattr(config, "workerinput", None):
        config.pluginmanager.register(_PassedFilter(worker_input["passed"]))
    else:
        config.pluginmanager.register(_Recorder(_open_record(config)))


def _open_record(config: pytest.Config) -> Path:
    """Return the file with the IDs of the tests that have passed for this tree."""
    try:
        tree = digest_tree(config.rootpath)
    except (OSError, subprocess.CalledProcessError):
        raise pytest.UsageError("--resume needs a git checkout.") from None
    libraries = sorted({f"{library.name} {library.version}" for library in importlib.metadata.distributions()})
    environment = repr((sys.version, libraries, os.environ.get("BEVEL_CHARTS")))
    record = config.cache.mkdir("passed") / f"{tree}-{hashlib.sha256(environment.encode()).hexdigest()[:8]}.txt"
    record.touch()
    return record


class _PassedFilter:
    """Leaves out the tests that have passed, in each process that collects tests."""

    def __init__(self, passed_before: Iterable[str]) -> None:
        self._passed_before = set(passed_before)
        self._left_out = 0

    @pytest.hookimpl(wrapper=True)
    def pytest_collection_modifyitems(self, config: pytest.Config, items: list[pytest.Item]):
        yield  # only tests that -k and -m have selected count as left out
        passed = [item for item in items if item.nodeid in self._passed_before]
        config.hook.pytest_deselected(items=passed)
        items[:] = [item for item in items if item.nodeid not in self._passed_before]
        self._left_out = len(passed)
        if hasattr(config, "workeroutput"):
            config.workeroutput["left_out"] = self._left_out


class _Recorder(_PassedFilter):
    """Keeps the record, in the main process."""

    def __init__(self, record: Path) -> None:
        super().__init__(record.read_text("utf-8").splitlines())
        self._record = record
        #: tests whose body has passed; their teardown can still fail
        self._called: set[str] = set()

    @pytest.hookimpl(optionalhook=True)
    def pytest_configure_node(self, node) -> None:
        """All workers must collect the same tests, including one that replaces a crashed worker later."""
        node.workerinput["passed"] = self._passed_before

    @pytest.hookimpl(optionalhook=True)
    def pytest_testnodedown(self, node) -> None:
        self._left_out = getattr(node, "workeroutput", {}).get("left_out", self._left_out)

    def pytest_runtest_logreport(self, report: pytest.TestReport) -> None:
        if report.when == "call" and report.passed:
            self._called.add(report.nodeid)
        elif report.when == "teardown" and report.passed and report.nodeid in self._called:
            with self._record.open("a", encoding="utf-8") as record:
                record.write(f"{report.nodeid}\n")

    def pytest_sessionfinish(self, session: pytest.Session) -> None:
        if not self._record.name.startswith(digest_tree(session.config.rootpath)):
            self._record.unlink(missing_ok=True)
            session.exitstatus = session.exitstatus or pytest.ExitCode.TESTS_FAILED
        elif session.exitstatus == pytest.ExitCode.NO_TESTS_COLLECTED and self._left_out:
            session.exitstatus = pytest.ExitCode.OK

    def pytest_terminal_summary(self, terminalreporter: pytest.TerminalReporter) -> None:
        if not self._record.exists():
            terminalreporter.line("FAILED because files changed during the run. Run it again without editing them.")
        elif self._left_out:
            terminalreporter.line(f"left out: {self._left_out} tests that have passed; see {self._record}")
