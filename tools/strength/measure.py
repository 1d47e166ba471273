"""Runs pytest with the given arguments, and stores each test's CPU time, lines and branches. It is its own plugin."""

from __future__ import annotations

import os
import shutil
import subprocess
import sys
import sysconfig
from collections import defaultdict
from collections.abc import Generator, Iterator
from pathlib import Path

import pytest

from tools.strength import hit_log
from tools.strength.store import COLLECTION, load_store

_LOGS = Path(hit_log.FOLDER)


@pytest.hookimpl(tryfirst=True)
def pytest_load_initial_conftests() -> None:
    hit_log.start_logging(os.getpid())
    hit_log.write(f"T {COLLECTION}".encode())


@pytest.hookimpl(wrapper=True, tryfirst=True)
def pytest_runtest_protocol(item: pytest.Item) -> Generator[None, object, object]:
    hit_log.write(f"T {item.nodeid}".encode())
    sys.monitoring.restart_events()
    return (yield)


def _read_log(path: Path) -> Iterator[tuple[str, set[bytes]]]:
    """Yield the ID and the hits of each test."""
    test, hits = COLLECTION, set()
    with path.open("rb") as log:
        for line in log:
            if line.startswith(b"T "):
                yield test, hits
                test, hits = line[2:-1].decode(), set()
            else:
                hits.add(line[:-1])
    yield test, hits


def _store_results(times: Path) -> None:
    rows = (line.split("\t", 2) for line in times.read_text().splitlines())
    seconds = defaultdict(float, {test: float(processor) for processor, _, test in rows})
    store = load_store()
    imported = set()
    for path in _LOGS.glob("[0-9]*"):
        for test, hits in _read_log(path):
            if test == COLLECTION:
                imported |= hits
            else:
                store.add(test, seconds[test], hits)
    store.add(COLLECTION, 0, imported)
    store.save()


def main() -> None:
    startup = Path(sysconfig.get_path("purelib"), "hit_log.pth")
    times = _LOGS / "times.tsv"
    _LOGS.mkdir()
    try:
        times.touch()
        startup.write_text(f"{Path.cwd()}\nimport tools.strength.hit_log as log; log.join_test()\n")
        command = [sys.executable, "-m", "pytest", "-p", __spec__.name, *sys.argv[1:]]
        run = subprocess.run(command, env=os.environ | {"BEVEL_TUI_TIMES": str(times)}, check=False)
        _store_results(times)
    finally:
        startup.unlink()
        shutil.rmtree(_LOGS)
    sys.exit(run.returncode)


if __name__ == "__main__":
    main()
