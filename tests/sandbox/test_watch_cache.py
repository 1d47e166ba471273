"""The simulator's cache of a cluster continues after errors of the API server."""

from __future__ import annotations

import asyncio
from collections.abc import AsyncIterator
from typing import Any, cast

import pytest

from bevel_tui.clusters.kube.client import ApiError, KubeClient
from bevel_tui.sandbox.workloads import watch_cache
from bevel_tui.sandbox.workloads.watch_cache import WatchCache


class FailingServer:
    """Ends the first watch of pods with an error. The second one has a pod."""

    def __init__(self, error: ApiError) -> None:
        self.error = error
        self.opened_watches = 0

    async def watch(self, _: str, kind: str, **__: object) -> AsyncIterator[tuple[str, dict[str, Any]]]:
        if kind == "Pod":
            self.opened_watches += 1
            if self.opened_watches == 2:
                yield "ADDED", {"metadata": {"name": "node", "namespace": "test", "uid": "1", "resourceVersion": "2"}}
        yield "SYNCED", {}
        if kind == "Pod" and self.opened_watches == 1:
            raise self.error
        await asyncio.Event().wait()


@pytest.mark.parametrize("status", [0, 429, 500, 504])
async def test_watch_is_opened_again_after_an_error(status: int, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(watch_cache, "AWAY", 0.0)
    view = WatchCache(cast("KubeClient", FailingServer(ApiError(status, "", "etcdserver: request timed out"))))
    await view.start()
    try:
        async with asyncio.timeout(10):
            await view.until(["Pod"], lambda: view.get("Pod", "test", "node"))
    finally:
        await view.stop()
