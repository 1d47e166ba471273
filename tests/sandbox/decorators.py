"""Decorators that run an async test in virtual time, where it neither polls nor starts Helm again for each command."""

from __future__ import annotations

import contextlib
import functools
import inspect
from collections.abc import AsyncIterator, Awaitable, Callable

import pytest

from bevel_tui.clusters.kube.client import KubeClient
from tests.deployed import DeployedNetwork, with_deployed_copy
from tests.sandbox.conftest import PlanRunner, SandboxClients
from tests.virtual_clock import run_in_virtual_time

AsyncTest = Callable[..., Awaitable[None]]


def in_virtual_time(test: AsyncTest) -> Callable[..., None]:
    """Decorate an async test that starts its own sandbox. Its fixtures must be synchronous."""

    @functools.wraps(test)
    def run_test(**fixtures: object) -> None:
        run_in_virtual_time(test(**fixtures))

    run_test.__signature__ = inspect.signature(test)
    return pytest.mark.sandbox(run_test)


def with_deployed_plan(preset: str) -> Callable[[AsyncTest], Callable[..., None]]:
    """Like `with_deployed_copy`, but the test's first parameter is a `PlanRunner` whose steps are all done."""

    def decorate(test: AsyncTest) -> Callable[..., None]:
        @functools.wraps(test)
        async def run_test(deployed: DeployedNetwork, **fixtures: object) -> None:
            async with _attach_runner(deployed, preset) as run:
                await test(run, **fixtures)

        return with_deployed_copy(preset)(run_test)

    return decorate


@contextlib.asynccontextmanager
async def _attach_runner(deployed: DeployedNetwork, preset: str) -> AsyncIterator[PlanRunner]:
    sandbox = deployed.sandbox
    async with contextlib.AsyncExitStack() as stack:
        clients = {
            context: await stack.enter_async_context(await KubeClient.connect(context, str(sandbox.kubeconfig)))
            for context in sandbox.clusters
        }
        run = PlanRunner(SandboxClients(sandbox.runtime, clients, sandbox.clusters, sandbox.kubeconfig), preset)
        for step in run.plan.steps:
            if step.kind == "release":
                run.values[step.id] = await run.resolve_values(step, run.contexts[step.cluster])
            elif step.kind == "handoff" and step.target_step:
                await run.hand_over(step)
            run.done.add(step.id)
        yield run
