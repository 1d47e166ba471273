"""A simulated cluster: its state, and its server on a loopback port.

One process can run several clusters. Each has its own port, certificate authority and tokens. The workload simulator in
the same process uses a second port without TLS: its hundreds of connections would cost more than their requests.
"""

from __future__ import annotations

import asyncio
from typing import Self

from aiohttp import web

from bevel_tui.sandbox.apiserver.http import Handler
from bevel_tui.sandbox.apiserver.state import ClusterState


class SimulatedCluster(ClusterState):
    """A cluster that answers requests. Start it with `start` or as an async context manager."""

    _runner: web.ServerRunner | None = None

    async def start(self, host: str = "127.0.0.1", port: int = 0) -> Self:
        """Listen on a loopback address (port 0: any free port). Raises OSError.

        A stopped cluster can be started again and keeps all its objects, like an API server with its etcd.
        """
        if self._runner is not None:
            raise RuntimeError(f"the simulated cluster {self.name} is running")
        handler = Handler(self)
        self._runner = web.ServerRunner(web.Server(handler, access_log=None), shutdown_timeout=1.0)
        await self._runner.setup()
        context = self.authority.server_context([host, "localhost", "kubernetes", "kubernetes.default.svc"])
        try:
            await web.TCPSite(self._runner, host, port or self.port, ssl_context=context).start()
            await web.TCPSite(self._runner, host, self.plain_port).start()
        except OSError:
            await self._runner.cleanup()
            self._runner = None
            raise
        (self.host, self.port), (_, self.plain_port) = (address[:2] for address in self._runner.addresses)
        self.names = frozenset({host, "localhost"})
        self.bootstrap.run()
        await asyncio.sleep(0)  # the controllers furnish the namespaces
        return self

    async def stop(self) -> None:
        """End all watches and close the port. The objects are kept."""
        self.store.close_watches()
        self.logs.close()
        if self._runner is not None:
            runner = self._runner
            self._runner = None
            await runner.cleanup()

    async def __aenter__(self) -> Self:
        return await self.start() if self._runner is None else self

    async def __aexit__(self, *_: object) -> None:
        await self.stop()
