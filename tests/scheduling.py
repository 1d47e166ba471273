"""Decides which tests run together in one worker, and in which order.

Tests that are marked `starts_from` share something costly across files, usually a deployed network. They form a group, so
that it is made only once. Any other test belongs to the group of its file. The slowest groups start first, so that all workers
finish at about the same time.
"""

from __future__ import annotations

import json
import os
import tempfile
from collections import Counter, defaultdict
from functools import cached_property
from pathlib import Path

import pytest
from xdist.scheduler import LoadFileScheduling
from xdist.workermanage import WorkerController

from tests.timing import Seconds, name_file, read_table

#: Only workers collect tests, so one of them writes each test's group to this file for the scheduler.
_GROUPS_FILE = pytest.StashKey[Path]()


def _list_stages(item: pytest.Item) -> tuple[str, ...]:
    """Return a test's group, followed by its position in that group, if it matters."""
    marker = item.get_closest_marker("starts_from")
    return marker.args if marker else (name_file(item.nodeid),)


def pytest_configure(config: pytest.Config) -> None:
    """Keep our order. By default, pytest-xdist starts with the groups that have the most tests, which are the fastest."""
    config.option.loadscopereorder = False
    groups_file = config.stash[_GROUPS_FILE] = Path(tempfile.gettempdir(), f"bevel-tui-groups-{os.getpid()}.json")
    config.add_cleanup(lambda: groups_file.unlink(missing_ok=True))


def pytest_configure_node(node: WorkerController) -> None:
    if node.gateway.id == "gw0":
        node.workerinput["groups_file"] = str(node.config.stash[_GROUPS_FILE])


@pytest.hookimpl(trylast=True)
def pytest_collection_modifyitems(config: pytest.Config, items: list[pytest.Item]) -> None:
    stages = {item.nodeid: _list_stages(item) for item in items}
    groups = {test: group for test, (group, *_) in stages.items()}
    seconds = _estimate_seconds(groups)
    items.sort(key=lambda item: (-seconds[groups[item.nodeid]], stages[item.nodeid]))
    if groups_file := getattr(config, "workerinput", {}).get("groups_file"):
        Path(groups_file).write_text(json.dumps(groups))


def _estimate_seconds(groups: dict[str, str]) -> dict[str, float]:
    """Given each test's group, return the seconds of each group. The tests of a file are assumed to take equally long."""
    test_counts = Counter(map(name_file, groups))
    seconds: dict[str, float] = defaultdict(float)
    for test, group in groups.items():
        file = name_file(test)
        seconds[group] += read_table().get(file, Seconds()).clock / test_counts[file]
    return seconds


class _GroupScheduling(LoadFileScheduling):
    @cached_property
    def _groups(self) -> dict[str, str]:
        return json.loads(self.config.stash[_GROUPS_FILE].read_text())

    def _split_scope(self, nodeid: str) -> str:
        return self._groups[nodeid]


def pytest_xdist_make_scheduler(config: pytest.Config, log: object) -> _GroupScheduling | None:
    """Schedule by group, unless `--dist` asks for something other than pytest-xdist's default."""
    return _GroupScheduling(config, log) if config.option.dist == "load" else None


def pytest_xdist_auto_num_workers(config: pytest.Config) -> int:
    """Choose the number for `-n auto`. Quick tests are CPU-bound, while some of the others wait."""
    cores = len(os.sched_getaffinity(0)) if hasattr(os, "sched_getaffinity") else os.cpu_count() or 1
    return min(cores, 4) if config.option.quick else cores + max(cores // 2, 2)
