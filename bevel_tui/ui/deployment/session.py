"""A run that the application keeps. It collects the events in one `RunView`, whichever screen is open.

Screens read `view` several times a second, and draw if `view.revision` has changed. So they stay fast with thousands
of events. The user's commands go through `control`.

    session = Deployment(network=network, options=options, preset="my.yaml").session(app.clock)
    app.sessions.append(session)
    app.push_screen(DeployScreen(session))        # leaving it and coming back loses nothing
"""

from __future__ import annotations

import asyncio
import dataclasses
import itertools
from collections.abc import AsyncGenerator, AsyncIterator, Awaitable, Callable
from contextlib import AbstractAsyncContextManager, AsyncExitStack, aclosing, suppress
from functools import partial
from pathlib import Path
from typing import TYPE_CHECKING, Protocol, cast

from bevel_tui import api
from bevel_tui.api.simulation import read_loopback_routes
from bevel_tui.bug_reports import report_bug
from bevel_tui.records.errors import BevelError, Code, ExitCode
from bevel_tui.records.events import AnyEvent, RunFinished
from bevel_tui.records.steps import CheckStep
from bevel_tui.records.text.address_names import is_placeholder
from bevel_tui.views.deployment.preparation import Preparation
from bevel_tui.views.endpoint_commands import find_loopbacks
from bevel_tui.views.next_steps import NextStep, after
from bevel_tui.views.run_parts import make_last_event
from bevel_tui.views.state import RunView

if TYPE_CHECKING:
    from textual.app import App

    from bevel_tui.clusters.options import RunOptions
    from bevel_tui.clusters.stop_pause_retry import RunControl
    from bevel_tui.network.model import Network

#: events that are handled before the event loop gets a turn, so that keys respond quickly
_BATCH = 100
#: seconds that a run has to stop when the application quits
_PATIENCE = 3.0
#: turns a Network into the one to deploy and its kubeconfig, for as long as the context is open (simulated clusters)
Clusters = Callable[["Network"], AbstractAsyncContextManager["tuple[Network, str | None]"]]
#: starts the clusters of a Network, reports that as steps, and returns the Network to deploy
StartClusters = Callable[["Network", Callable[[AnyEvent], None]], Awaitable["Network"]]


@dataclasses.dataclass(frozen=True, slots=True, kw_only=True)
class Deployment:
    """What is deployed, and how. `preset` is the file or name that says the same to the command line; `clusters`
    puts other clusters in place of those named (the command line wires the sandbox in by it); they stay until the
    session is closed. `flags` are the command line's further options for the preset. `rehearsal`: the clusters are
    simulated and end with this program. `check`: only ask the reachability checks. `destroy`: remove the network. `practise` gets the application,
    breaks something in simulated clusters and shows the dashboard. `watch` only shows the dashboard."""

    network: Network
    options: RunOptions
    preset: str | None = None
    clusters: Clusters | None = None
    start_clusters: StartClusters | None = None
    flags: str = ""
    rehearsal: bool = False
    check: bool = False
    destroy: bool = False
    #: whether the preset that the clusters store is deployed. Of `network`, only its name and contexts count
    is_stored: bool = False
    practise: Callable[[App[int]], Awaitable[None]] | None = None
    watch: Callable[[App[int]], None] | None = None

    def session(self, clock: Callable[[], float]) -> Session:
        """Start the run."""
        used: list[tuple[Network, RunOptions]] = []
        return Session(partial(self.events, used=used), clock=clock, deployment=self, used=used)

    async def events(
        self, control: RunControl, stack: AsyncExitStack, used: list[tuple[Network, RunOptions]]
    ) -> AsyncGenerator[AnyEvent, None]:
        """Yield the events of the run. `stack` keeps its clusters; `used` gets the network and the options of the run."""
        network = self.network
        options = self.options
        if self.start_clusters is not None:
            preparation = Preparation(partial(self.start_clusters, network), control.cancel)
            async for event in preparation.follow():
                yield event
            network = preparation.result
        if self.clusters is not None:
            network, kubeconfig = await stack.enter_async_context(self.clusters(network))
            options = dataclasses.replace(options, kubeconfig=kubeconfig)
        if self.is_stored:
            network = await _read_stored(network, options.kubeconfig)
        used.append((network, options))
        if self.check:
            stream = api.check(network, options, cancel=control.cancel)
        else:
            stream = (api.destroy if self.destroy else api.deploy)(network, options, control=control)
        async with aclosing(stream) as events:
            async for event in events:
                yield event


async def _read_stored(network: Network, kubeconfig: str | None) -> Network:
    from bevel_tui.api.inventory import read_deployed

    deployed = await read_deployed(network, kubeconfig=kubeconfig)
    if deployed is None:
        raise BevelError(
            Code.USAGE,
            f"No cluster that responds stores the preset of network {network.name}. Nothing was changed.",
            remedy="In the dashboard, choose Manage and then Edit to see what your preset would change, and deploy it from there.",
        )
    return deployed


def _list_hosts(network: Network) -> list[tuple[str, str]]:
    named = {cluster.name for cluster in network.clusters if cluster.domain and not is_placeholder(cluster.domain)}
    steps = [step for step in api.plan(network).steps if isinstance(step, CheckStep)]
    endpoints = [endpoint for step in steps if step.managed and step.cluster in named for endpoint in step.endpoints]
    return list(dict.fromkeys((each.cluster, each.host) for each in endpoints if each.exposed and each.address is None))


class Session:
    """One run. `begin` gets the `RunControl` and a stack, and returns the stream of events. The stack closes with the
    session.
    """

    def __init__(
        self,
        begin: Callable[[RunControl, AsyncExitStack], AsyncIterator[AnyEvent]],
        *,
        clock: Callable[[], float],
        deployment: Deployment | None = None,
        used: list[tuple[Network, RunOptions]] | None = None,
    ) -> None:
        from bevel_tui.clusters.stop_pause_retry import RunControl

        self.view = RunView()
        self.control = RunControl()
        self.deployment = deployment
        #: the folder with the report, after the run has ended
        self.report: Path | None = None
        #: where this machine reaches the endpoints of simulated clusters, by their URLs
        self.loopbacks: dict[str, str] = {}
        #: whether the user has gone on to the dashboard or to another run. The result may then be true no longer
        self.is_past = False
        self._used = used if used is not None else []
        self._planned_hosts: list[tuple[str, str]] | None = None
        self._clock = clock
        self._stack = AsyncExitStack()
        self._task = asyncio.create_task(self._apply_events(begin(self.control, self._stack)), name="session")

    @property
    def running(self) -> bool:
        """Whether the run can still send events."""
        return not self._task.done()

    @property
    def network(self) -> str:
        """The name of the network, also before the first event."""
        return self.view.network or (self.deployment.network.name if self.deployment is not None else "")

    @property
    def title(self) -> str:
        """The run as a noun, such as ``deployment of demo``."""
        noun = {"deploy": "deployment", "destroy": "removal"}.get(self.view.command, self.view.command)
        return f"{noun} of {self.network or 'a network'}"

    @property
    def has_succeeded(self) -> bool:
        """Whether the run has ended with exit code 0."""
        return self.view.finished is not None and self.view.finished.exit_code == 0

    @property
    def deployed(self) -> tuple[Network, RunOptions] | None:
        """The network and the options with which a deployment has succeeded."""
        return self._used[-1] if self.view.command == "deploy" and self.has_succeeded and self._used else None

    def stop_now(self) -> None:
        """Stop without waiting for the running steps, as after a second Ctrl+C."""
        self.control.stop()
        self.control.stop()

    def list_planned_hosts(self) -> list[tuple[str, str]]:
        """The names that this machine will check, as (cluster, host). Names that depend on an address are left out."""
        if self.deployment is None or not self.view.steps or (self.deployment.is_stored and not self._used):
            return []
        if self._planned_hosts is None:
            self._planned_hosts = []
            with suppress(BevelError):  # the run reports it
                self._planned_hosts = _list_hosts(self._used[-1][0] if self._used else self.deployment.network)
        return self._planned_hosts

    def checked_again(self) -> Session:
        """Start a run that repeats the reachability checks. Raises ValueError if this session was no deployment."""
        if self.deployment is None:
            raise ValueError("the run has not reported what it deployed")
        network, options = self._used[-1] if self._used else (self.deployment.network, self.deployment.options)
        options = dataclasses.replace(options, vantage="both", shown=None)
        repetition = dataclasses.replace(self.deployment, network=network, options=options, check=True, destroy=False)
        return dataclasses.replace(repetition, clusters=None, start_clusters=None).session(self._clock)

    def next_steps(self) -> tuple[NextStep, ...]:
        """Commands to run next, after the run has ended. They work in a shell."""
        deployment = self.deployment
        if deployment is None or deployment.check or deployment.destroy:
            return ()
        return after(
            self.view.finished,
            deployment.preset,
            flags=deployment.flags,
            kubeconfig=None if deployment.rehearsal else deployment.options.kubeconfig,
            rehearsal=deployment.rehearsal,
            records_missing=bool(self.view.list_missing_domains()),
            checks=self.view.checks,
            network=deployment.network if deployment.preset is None else None,
        )

    async def ended(self) -> None:
        """Wait until the last event is in the view. Never raises for the result of the run."""
        await asyncio.wait([self._task])

    async def close(self) -> None:
        """Stop the run within two seconds and close the stack."""
        if self.running:
            self.control.cancel.request()
            self.control.cancel.request()
            await asyncio.wait([self._task], timeout=_PATIENCE)
            self._task.cancel()
            await self.ended()
        await self._stack.aclose()

    async def _read_loopbacks(self, finished: RunFinished) -> None:
        network, options = self._used[-1]
        gateways = {name: cluster.addresses for name, cluster in self.view.clusters.items()}
        routes = await read_loopback_routes(network, kubeconfig=options.kubeconfig)
        self.loopbacks = find_loopbacks(finished.endpoints, gateways, routes)

    async def _apply_events(self, events: AsyncIterator[AnyEvent]) -> None:
        code = ExitCode.FAILED
        message = "the run ended without a result"
        remedy = None
        try:
            count = itertools.count(1)
            async for event in events:
                if event.type == "run-finished" and event.endpoints and self.view.simulated and self._used:
                    await self._read_loopbacks(event)
                self.view.apply(event)
                if next(count) % _BATCH == 0:
                    await asyncio.sleep(0)
        except BevelError as error:
            code = error.exit_code
            message = "\n".join((error.message, *error.details))
            remedy = error.remedy
        except asyncio.CancelledError:
            code = ExitCode.INTERRUPTED
            message = "interrupted"
            raise
        except Exception as error:
            message, remedy = report_bug(error)
        finally:
            from bevel_tui.views.report.saved_runs import save

            if self.view.finished is None:
                now = self._clock()
                self.view.apply(make_last_event(code, message, remedy, time=now, duration=self.view.elapsed(now)))
            self.report = save(self.view)


def get_host(app: App[int]) -> RunHost:
    """The application, as the owner of the runs."""
    return cast("RunHost", app)


class RunHost(Protocol):
    """The application, for screens that start or show runs."""

    #: runs that screens have started. They continue when their screen closes
    sessions: list[Session]
    #: seconds since the epoch
    clock: Callable[[], float]

    def begin(self, deployment: Deployment) -> Session:
        """Start a run that outlives its screen."""

    def show_run(self, session: Session) -> None:
        """Show the deployment screen of a run: the open one if it exists, else a new one."""

    def offer_transaction(self, session: Session) -> None:
        """Show the ledger that a run has deployed, with the question for a transaction."""
