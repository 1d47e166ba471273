"""Serves a simulated cluster's API on a loopback port.

One process can run several clusters, each with its own port, certificate authority and tokens. The workload simulator
runs in the same process and uses a second port without TLS, because setting up TLS for its hundreds of connections
would cost more than the requests themselves.
"""

from __future__ import annotations

import asyncio
from typing import Self

from aiohttp import web

from bevel_tui.sandbox.apiserver.http import Handler
from bevel_tui.sandbox.apiserver.state import ClusterState


class SimulatedCluster(ClusterState):
    """A simulated cluster with an API server. Call `start`, or use it as an async context manager."""

    _runner: web.ServerRunner | None = None

    async def start(self, host: str = "127.0.0.1", port: int = 0) -> Self:
        """Start listening on a loopback address; port 0 picks any free port. Raise OSError if binding fails.

        A stopped cluster can be restarted and keeps all its objects, like an API server whose etcd has survived.
        """
        if self._runner is not None:
            raise RuntimeError(f"the simulated cluster {self.name} is already running")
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
        await asyncio.sleep(0)  # let the controllers populate the namespaces
        return self

    async def stop(self) -> None:
        """Close all watches and stop listening. The stored objects are retained."""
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
