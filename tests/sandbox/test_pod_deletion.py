"""A real API server deletes a pod in two writes, and omits the second one if its client hangs up."""

import asyncio
from types import SimpleNamespace

from bevel_tui.sandbox.workloads.pods import Kubelet


async def test_the_kubelet_awaits_the_answer_to_its_deletion():
    pod = {"metadata": {"name": "a", "namespace": "n", "uid": "1", "deletionTimestamp": "2026-01-01T00:00:00Z"}}
    listeners, deleted, has_ended = [], [], asyncio.Event()

    async def delete(obj):
        listeners[0]("DELETED", "Pod", obj)  # what the cache makes of the first write
        try:
            await asyncio.sleep(0)
            deleted.append(obj)
        finally:
            has_ended.set()

    view = SimpleNamespace(listen=lambda kinds, listener: listeners.append(listener))
    clock = SimpleNamespace(sleep=lambda seconds: asyncio.sleep(0))
    world = SimpleNamespace(clock=clock, mounted={}, ready_since={}, startup_tls_secrets={}, running={})
    kubelet = Kubelet(world, SimpleNamespace(name="east", view=view, cluster_writer=SimpleNamespace(delete=delete)))
    listeners[0]("MODIFIED", "Pod", pod)
    await has_ended.wait()
    await kubelet.stop()
    assert deleted == [pod]
