"""The demo's network, with its client and its faults, for both the screens and the plain text."""

from __future__ import annotations

import asyncio
import os
from collections.abc import AsyncGenerator, AsyncIterator
from contextlib import aclosing, asynccontextmanager
from dataclasses import replace

from bevel_tui import api
from bevel_tui.api.inventory import read_deployed
from bevel_tui.clusters.helm import choose_driver, sdk_driver
from bevel_tui.clusters.options import RunOptions
from bevel_tui.network.load import parse
from bevel_tui.network.model import Network
from bevel_tui.operations.watch.watch import Watching
from bevel_tui.records.client_report import ClientReport
from bevel_tui.records.errors import BevelError, Code, ExitCode
from bevel_tui.records.events import RunFinished
from bevel_tui.sandbox import practice
from bevel_tui.sandbox.process import SandboxHandle

#: The speed of simulated time once the network runs, at which a person can follow the blocks and the repair
_SPEED = 5.0
#: Seconds between rounds of checks. It is short so that the dashboard shows the recovery quickly.
_PROBE_INTERVAL = 5.0
#: Simulated hooks end at once, so more processes would cost more time to start than they save.
_HELM_PROCESSES = 3


class DemoNetwork:
    """A network in a sandbox that may still be starting. Enter `open_clusters` before calling any other method."""

    def __init__(self, preset: str, sandbox: asyncio.Task[SandboxHandle], broken_version: str) -> None:
        self.broken_version = broken_version
        self._sandbox = sandbox
        self.network = parse(preset)
        self.isolated_cluster = self.network.clusters[-1]
        # The firewall cuts off the last organization, and the failed upgrade keeps the first one from writing.
        self._client_owner = self.network.organizations[1]
        self._client_cluster = self.network.cluster(self._client_owner.cluster)
        self.kubeconfig = ""
        # The SDK reuses its processes, whereas a helm binary would start once for each release.
        helm = "sdk" if sdk_driver.is_available() and choose_driver.VARIABLE not in os.environ else None
        # `watch` checks the network as soon as it runs.
        self.options = RunOptions(check=False, journal=False, helm=helm, helm_processes=_HELM_PROCESSES)

    @asynccontextmanager
    async def open_clusters(self, network: Network) -> AsyncIterator[tuple[Network, str]]:
        """Wait for the clusters, as `Deployment.clusters` does. Raises BevelError if they cannot start."""
        sandbox = await asyncio.shield(self._sandbox)
        self.kubeconfig = str(sandbox.kubeconfig)
        yield network, self.kubeconfig

    async def start_client(self) -> None:
        """Start the client of the deployed network, and slow down simulated time."""
        await practice.start_client(self.network, self.kubeconfig, self._client_cluster)
        self._sandbox.result().set_speed(_SPEED)

    async def follow_client(self) -> AsyncGenerator[ClientReport]:
        """Yield a report for the client's latest write, and for each later one."""
        async with aclosing(practice.follow_client(self.network, self.kubeconfig, self._client_cluster)) as reports:
            async for report in reports:
                yield report.model_copy(update={"owner": self._client_owner.name})

    def watch(self) -> Watching:
        """Return a new watch of the network."""
        return api.watch([self.network], kubeconfig=self.kubeconfig, probe=_PROBE_INTERVAL)

    async def test_links(self) -> None:
        """Test and store the links, which the demo's deployment leaves unproven because it has no final checks."""
        async for _ in api.check(
            self.network, RunOptions(kubeconfig=self.kubeconfig, vantage="clusters", journal=False)
        ):
            pass

    async def set_partition(self, *, is_cut: bool) -> None:
        """Cut off `isolated_cluster`, or reconnect it."""
        await practice.set_partition(self.kubeconfig, is_cut=is_cut, isolated=self.isolated_cluster.context)

    async def stop_ledger(self) -> None:
        """Scale so many validators to 0 that the ledger stops."""
        await practice.stop_ledger(self.network, self.kubeconfig)

    async def upgrade(self) -> None:
        """Deploy `broken_version`, as a pipeline would. Raises BevelError unless that fails on a node.

        Test pods are turned off, because they would find the missing image before a node is stopped.
        """
        platform = self.network.platform.model_copy(update={"version": self.broken_version})
        probe = self.network.probe.model_copy(update={"pods": False})
        upgraded = self.network.model_copy(update={"platform": platform, "probe": probe})
        finished = await self._deploy(upgraded, self.options)
        if not finished.can_roll_back:
            raise BevelError(Code.SANDBOX, finished.error or "The simulated upgrade did not fail.")

    async def roll_back(self) -> int:
        """Undo the last change, and return the number of the revision that runs again. Raises BevelError."""
        rollback = await api.prepare_rollback(self.network, None, replace(self.options, kubeconfig=self.kubeconfig))
        number = rollback.revision.number
        _require_success(await self._deploy(rollback.network, replace(self.options, restores=number)))
        return number

    async def repair(self) -> None:
        """Undo the manual changes. Raises BevelError."""
        deployed = await read_deployed(self.network, kubeconfig=self.kubeconfig) or self.network
        _require_success(await self._deploy(deployed, replace(self.options, repair=True)))

    async def _deploy(self, network: Network, options: RunOptions) -> RunFinished:
        run = api.deploy(network, replace(options, kubeconfig=self.kubeconfig))
        (finished,) = [event async for event in run if isinstance(event, RunFinished)]
        return finished


def _require_success(finished: RunFinished) -> None:
    if finished.exit_code != ExitCode.OK:
        raise BevelError(Code.SANDBOX, finished.error or "The deployment failed.")
