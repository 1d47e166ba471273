"""Entry points of the engine: runs as streams of events. The first event is RunStarted, the last one RunFinished.

Errors of users, clusters and charts are never raised. RunFinished reports them with the exit code.
"""

from __future__ import annotations

from collections.abc import AsyncGenerator
from contextlib import aclosing

from bevel_tui.clusters.options import RunOptions
from bevel_tui.clusters.remembered_answers import WAITING_AGE, remember_answers
from bevel_tui.clusters.stop_pause_retry import Cancellation, RunControl
from bevel_tui.network.model import Network
from bevel_tui.operations.deploy.backends import Backends
from bevel_tui.operations.deploy.build_images import read_versions
from bevel_tui.operations.deploy.check import check_network
from bevel_tui.operations.deploy.deploy_network import deploy_network
from bevel_tui.operations.deploy.destroy_network import destroy_network
from bevel_tui.operations.deploy.propose import make_command
from bevel_tui.operations.deploy.run.run_lifecycle import Run
from bevel_tui.plan.decide.proposal import CommandName
from bevel_tui.plan.graph import Plan
from bevel_tui.records.events import AnyEvent


def run_of(
    name: CommandName,
    network: Network,
    plan: Plan | None,
    options: RunOptions | None,
    cancel: Cancellation | None = None,
    parts: Backends | None = None,
    control: RunControl | None = None,
) -> Run:
    """Return a new run. Without `plan`, it makes its own from what the clusters show. Raises BevelError."""
    options = options or RunOptions()
    if plan is None and name == "deploy":
        network = read_versions(network)
    stop = control.cancel if control is not None else cancel or Cancellation()
    return Run(make_command(name, options, plan, "execution"), network, options, stop, parts or Backends(), control)


async def deploy(
    network: Network,
    plan: Plan | None = None,
    options: RunOptions | None = None,
    *,
    cancel: Cancellation | None = None,
    parts: Backends | None = None,
    control: RunControl | None = None,
) -> AsyncGenerator[AnyEvent, None]:
    """Carry out `plan`: install missing releases, repair incomplete ones, and keep those that match the plan."""
    run = run_of("deploy", network, plan, options, cancel, parts, control)
    async with aclosing(run.events(_deploy_in_one_reading)) as events:
        async for event in events:
            yield event


async def _deploy_in_one_reading(run: Run) -> bool:
    with remember_answers(WAITING_AGE):
        return await deploy_network(run)


async def destroy(
    network: Network,
    plan: Plan | None = None,
    options: RunOptions | None = None,
    *,
    cancel: Cancellation | None = None,
    parts: Backends | None = None,
    control: RunControl | None = None,
) -> AsyncGenerator[AnyEvent, None]:
    """Remove the objects that `plan` installed, in a safe order. Ledger data stays unless `options.purge_data` is set."""
    run = run_of("destroy", network, plan, options, cancel, parts, control)
    async with aclosing(run.events(destroy_network)) as events:
        async for event in events:
            yield event


async def check(
    network: Network,
    plan: Plan | None = None,
    options: RunOptions | None = None,
    *,
    cancel: Cancellation | None = None,
    parts: Backends | None = None,
) -> AsyncGenerator[AnyEvent, None]:
    """Run only the plan's reachability checks, each once. Nothing is changed."""
    run = run_of("check", network, plan, options, cancel, parts)
    async with aclosing(run.events(check_network)) as events:
        async for event in events:
            yield event
