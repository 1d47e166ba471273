"""Steps that wait in one namespace share a snapshot, but never get one that is out of date."""

from __future__ import annotations

import asyncio

import looptime  # noqa: F401 - its marker makes time virtual
import pytest

from bevel_tui.clusters.object_watches import Watcher
from bevel_tui.diagnosis.diagnose import diagnose_objects

pytestmark = pytest.mark.looptime


class PodEvents:
    """A client whose watch delivers the events that the test puts in `queue`."""

    def __init__(self):
        self.queue = asyncio.Queue()

    async def watch(self, *_, **__):
        yield "SYNCED", {}
        while True:
            yield await self.queue.get()


@pytest.fixture
async def watched():
    client = PodEvents()
    watcher = Watcher()
    cache = watcher.object_cache("east", client, "net")
    await cache.follow(["Pod"])
    yield client, watcher, cache
    await watcher.close()


async def add_failing_pod(client, cache):
    container = {"name": "peer", "image": "Peer:1"}
    status = {**container, "state": {"waiting": {"reason": "InvalidImageName"}}}
    pod = {
        "metadata": {"name": "peer0-0", "namespace": "net"},
        "spec": {"containers": [container]},
        "status": {"phase": "Pending", "containerStatuses": [status]},
    }
    stamp = cache.stamp
    client.queue.put_nowait(("ADDED", pod))
    await cache.changed(stamp, 0.1)


async def test_waiting_steps_share_one_diagnosis(watched):
    client, watcher, cache = watched
    await add_failing_pod(client, cache)
    first = diagnose_objects(watcher.snapshot("east", [cache], {}), frozenset())
    second = diagnose_objects(watcher.snapshot("east", [cache], {}), frozenset())
    assert [finding.name for finding in first] == ["peer0-0"]
    assert second is first


async def test_a_changed_object_is_seen_immediately(watched):
    client, watcher, cache = watched
    assert watcher.snapshot("east", [cache], {}).of("Pod") == ()
    await add_failing_pod(client, cache)
    assert [pod.name for pod in watcher.snapshot("east", [cache], {}).of("Pod")] == ["peer0-0"]


async def test_a_new_log_is_seen_immediately(watched):
    _, watcher, cache = watched
    logs = {}
    watcher.snapshot("east", [cache], logs)
    logs["net/peer0-0/peer"] = ("panic",)
    assert watcher.snapshot("east", [cache], logs).logs == {"net/peer0-0/peer": ("panic",)}


async def test_each_periodic_recheck_gets_a_new_snapshot(watched):
    """Rules such as "unschedulable for 15 s" depend on the snapshot's time, even if no object changes."""
    _, watcher, cache = watched
    first = watcher.snapshot("east", [cache], {})
    await asyncio.sleep(1)
    assert watcher.snapshot("east", [cache], {}) is not first
