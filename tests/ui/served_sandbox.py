"""Starts simulated clusters like `sandbox.process.start`, but without a child process."""

from __future__ import annotations

from collections.abc import Sequence
from contextlib import AsyncExitStack

from bevel_tui.sandbox.process import ClusterSpec, RunningSandbox, serve


class ServedSandbox:
    """The part of `SandboxHandle` that the screens use."""

    def __init__(self, running: RunningSandbox, stack: AsyncExitStack) -> None:
        self.kubeconfig = running.kubeconfig
        self.stop = stack.aclose
        self._runtime = running.runtime

    def set_speed(self, speed: float) -> None:
        self._runtime.world.clock.speed = speed
        self._runtime.descriptions.changed()


async def start_sandbox(contexts: Sequence[str], *, speed: float, faults: Sequence[str] = ()) -> ServedSandbox:
    stack = AsyncExitStack()
    served = serve([ClusterSpec(context) for context in contexts], speed=speed, faults=faults, logs_blocks=True)
    return ServedSandbox(await stack.enter_async_context(served), stack)
