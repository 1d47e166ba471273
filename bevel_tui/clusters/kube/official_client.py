"""The asynchronous HTTP client of the `kubernetes` package, which carries every request and watch as plain JSON.

This is the only module that imports the package. `bevel_tui.clusters.kube` lists the parts of it that we do not use, and why.
"""

from __future__ import annotations

import contextlib
import importlib.util
import sys
from collections.abc import Iterator, Sequence
from typing import TYPE_CHECKING

from bevel_tui.clusters.kube import proxies

if TYPE_CHECKING:
    import aiohttp
    from multidict import CIMultiDict

__all__ = ["Configuration", "HttpClient"]

_PARENT_PACKAGES = ("kubernetes", "kubernetes.aio", "kubernetes.aio.client", "kubernetes.aio.utils")


@contextlib.contextmanager
def _skip_package_initializers() -> Iterator[None]:
    """Import modules of the package without the `__init__` files above them.

    These files load the synchronous client, `requests` and `urllib3`, which takes twenty times as long as the two modules.
    importlib has no way around them: it runs a package's file for each absolute import inside the package, also with
    `LazyLoader`. A program that imports the package later gets all of it, because the empty packages are removed again.
    """
    if "kubernetes" in sys.modules:
        yield
        return
    try:
        for name in _PARENT_PACKAGES:
            specification = importlib.util.find_spec(name)
            if specification is not None:
                sys.modules[name] = importlib.util.module_from_spec(specification)
        yield
    finally:
        for name in list(sys.modules):
            if name.partition(".")[0] == "kubernetes":
                del sys.modules[name]


with _skip_package_initializers():
    from kubernetes.aio.client.configuration import Configuration
    from kubernetes.aio.client.rest import RESTClientObject


class HttpClient(RESTClientObject):
    """The official client, with kubectl's choice of proxy. It opens no connection before the first request."""

    pool_manager: aiohttp.ClientSession | None

    def __init__(self, configuration: Configuration, proxy: str | None) -> None:
        configuration.proxy = proxies.for_request(proxy)
        # With `trust_env`, aiohttp chooses proxies by other rules than kubectl, and sends the passwords of ~/.netrc.
        configuration.client_session_kwargs = {"trust_env": False}
        super().__init__(configuration)
        self._any_proxy = proxy

    def _create_connector(self) -> aiohttp.TCPConnector:
        return proxies.make_connector(
            self._any_proxy, tls=self.ssl_context, server_name=self.configuration.tls_server_name
        )

    async def close(self) -> None:
        """Close all connections. A later request opens new ones."""
        session = self.pool_manager
        self.pool_manager = None
        if session is not None:
            await session.close()

    async def open_websocket(
        self, url: str, headers: CIMultiDict[str], protocols: Sequence[str]
    ) -> aiohttp.ClientWebSocketResponse:
        """Open a WebSocket with one of the subprotocols. Raises aiohttp's errors."""
        session: aiohttp.ClientSession = self.pool_manager or self._create_pool_manager()
        self.pool_manager = session
        return await session.ws_connect(
            url,
            protocols=tuple(protocols),
            headers=headers,
            proxy=self.proxy,
            server_hostname=self.configuration.tls_server_name,
        )
