"""`--resume` records the tests that pass, and leaves out those that have already passed for the same files.

A change to any file in the checkout, to the Python version or to an installed library starts a new record. So a run that
ends without a failure means that every test has passed for this one tree.
"""

from __future__ import annotations

import hashlib
import importlib.metadata
import subprocess
import sys
from pathlib import Path

import pytest

from tests.tree_digest import digest_tree


def pytest_addoption(parser: pytest.Parser) -> None:
    parser.addoption("--resume", action="store_true", help="leave out tests that have passed for the same files")


def pytest_configure(config: pytest.Config) -> None:
    if not config.option.resume:
        return
    worker_input = getattr(config, "workerinput", None)
    record = Path(worker_input["record"]) if worker_input else _open_record(config)
    config.pluginmanager.register(_Resumption(record, is_worker=worker_input is not None))


def _open_record(config: pytest.Config) -> Path:
    """Return the file with the IDs of the tests that have passed for this tree."""
    try:
        tree = digest_tree(config.rootpath)
    except (OSError, subprocess.CalledProcessError):
        raise pytest.UsageError("--resume needs a git checkout.") from None
    libraries = sorted({f"{library.name} {library.version}" for library in importlib.metadata.distributions()})
    environment = hashlib.sha256(repr((sys.version, libraries)).encode()).hexdigest()[:8]
    record = config.cache.mkdir("passed") / f"{tree}-{environment}.txt"
    record.touch()
    return record


class _Resumption:
    """Workers read the record, and only the main process writes it."""

    def __init__(self, record: Path, *, is_worker: bool) -> None:
        self._record = record
        self._is_worker = is_worker
        self._passed_before = set(record.read_text("utf-8").splitlines())
        #: tests whose body has passed; their teardown can still fail
        self._called: set[str] = set()

    @pytest.hookimpl(optionalhook=True)
    def pytest_configure_node(self, node) -> None:
        node.workerinput["record"] = str(self._record)

    def pytest_collection_modifyitems(self, config: pytest.Config, items: list[pytest.Item]) -> None:
        config.hook.pytest_deselected(items=[item for item in items if item.nodeid in self._passed_before])
        items[:] = [item for item in items if item.nodeid not in self._passed_before]

    def pytest_runtest_logreport(self, report: pytest.TestReport) -> None:
        if self._is_worker:
            return
        if report.when == "call" and report.passed:
            self._called.add(report.nodeid)
        elif report.when == "teardown" and report.passed and report.nodeid in self._called:
            with self._record.open("a", encoding="utf-8") as record:
                record.write(f"{report.nodeid}\n")

    def pytest_sessionfinish(self, session: pytest.Session) -> None:
        if self._is_worker:
            return
        if not self._record.name.startswith(digest_tree(session.config.rootpath)):
            self._record.unlink(
                missing_ok=True
            )  # files changed during the run, so its results belong to no single tree
        if session.exitstatus == pytest.ExitCode.NO_TESTS_COLLECTED and self._passed_before:
            session.exitstatus = pytest.ExitCode.OK

    def pytest_terminal_summary(self, terminalreporter: pytest.TerminalReporter) -> None:
        if self._passed_before:
            terminalreporter.line(f"left out: {len(self._passed_before)} tests that have passed; see {self._record}")
