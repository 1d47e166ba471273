"""HTTP requests to one API server, with credentials, retries and errors. `clusters.kube.client` interprets the responses.

The transport repeats a request after 429 and 503 as the server demands, and after a lost connection if a repetition is
harmless. It renews an expired credential once for all requests that failed with it: from the plugin, the token file or
the current kubeconfig. Every request goes to the named context.
"""

from __future__ import annotations

import asyncio
import json
import os
from collections.abc import Mapping, Sequence
from typing import TYPE_CHECKING, Any
from urllib.parse import urlencode

from bevel_tui.clusters.kube import exec_plugins
from bevel_tui.clusters.kube.contexts import Kubeconfig, read
from bevel_tui.clusters.kube.credentials import Credentials, load_credentials, plugin_of
from bevel_tui.records.errors import BevelError

if TYPE_CHECKING:
    import aiohttp
    from multidict import CIMultiDict

    from bevel_tui.clusters.kube.official_client import HttpClient

#: field manager of server-side apply, and user agent
FIELD_MANAGER = "bevel-tui"
_TRIES = 4
#: timeout in seconds for a response; listing all objects of a large cluster takes long
ANSWER = 60.0
#: timeout in seconds for the first response, which shows whether the cluster responds; the request is sent twice
FIRST_ANSWER = 10.0
#: seconds without further renewals after renewed credentials were refused, so that not every request runs a plugin
VAIN = 30.0


class ApiError(Exception):
    """An error response of the API server: HTTP `status` (0: no response), machine-readable `reason`, and `message`."""

    def __init__(self, status: int, reason: str, message: str) -> None:
        super().__init__(f"{message} ({reason or status})")
        self.status = status
        self.reason = reason
        self.message = message


class Transport:
    """Connection pool of one context. It opens no connection before the first request."""

    def __init__(self, context: str, kubeconfig: Kubeconfig, credentials: Credentials) -> None:
        self.context = context
        self.server = credentials.server
        #: field manager of this client; the sandbox's controllers use other names
        self.manager = FIELD_MANAGER
        self._kubeconfig = kubeconfig
        self._credentials = credentials
        self._http_client = credentials.http_client
        self._renewing = asyncio.Lock()
        #: number of renewals; a request sent before the latest one needs no further renewal
        self.renewals = 0
        self._vain: float | None = None
        self._former_clients: list[HttpClient] = []

    async def close(self) -> None:
        """Close all connections. Watches end."""
        for http_client in (*self._former_clients, self._http_client):
            await http_client.close()

    async def request(
        self,
        method: str,
        path: str,
        *,
        body: Any = None,
        query: Mapping[str, str] | None = None,
        content_type: str = "application/json",
        raw: bool = False,
        accept: str | None = None,
        seconds: float | None = None,
    ) -> Any:
        """Send one request and return the response as JSON, or as text with `raw`. `seconds` limits one attempt.

        The request is repeated in these cases:

        - 429 and 503: after the time in Retry-After
        - other 5xx: for GET only (for example while etcd elects a leader)
        - lost connection: for all methods except POST; for POST only if the connection was never established
        - 401: with new credentials
        - timeout: once

        Raises ApiError.
        """
        import aiohttp

        silent = 0
        timeout = aiohttp.ClientTimeout(total=seconds or ANSWER, sock_connect=min(seconds or ANSWER, 10))
        for attempt in range(_TRIES):
            last = attempt == _TRIES - 1
            sent = self.renewals
            try:
                async with await self.open(
                    method, path, body=body, query=query, content_type=content_type, accept=accept, timeout=timeout
                ) as response:
                    if response.status == 401 and not last and await self.renew(sent):
                        continue
                    passing = response.status in {429, 503} or (method == "GET" and response.status in {500, 502, 504})
                    if passing and not last:
                        await asyncio.sleep(retry_after(response.headers.get("Retry-After"), attempt))
                        continue
                    if response.status >= 400:
                        raise await read_refusal(response)
                    return await response.text() if raw else await response.json(content_type=None)
            except aiohttp.ClientConnectorError as error:
                if last or isinstance(error, aiohttp.ClientConnectorCertificateError):
                    raise ApiError(0, "Unreachable", _describe_error(error)) from None
            except (aiohttp.ClientError, OSError, TimeoutError) as error:
                silent += isinstance(error, TimeoutError)
                if last or method == "POST" or silent > 1:
                    raise ApiError(0, "Unreachable", _describe_error(error)) from None
            await asyncio.sleep(0.1 * 3**attempt)
        raise ApiError(0, "Unreachable", f"{self.server} is not responding")

    async def open(
        self,
        method: str,
        path: str,
        *,
        body: Any = None,
        query: Mapping[str, str] | None = None,
        content_type: str = "application/json",
        timeout: aiohttp.ClientTimeout | None = None,  # noqa: ASYNC109 - aiohttp's own
        accept: str | None = None,
    ) -> aiohttp.ClientResponse:
        """Send one request and return the response, with the body unread and any status. Raises aiohttp's errors."""
        import aiohttp

        headers = self._build_headers()
        headers["Accept"] = accept or "application/json"
        headers["Content-Type"] = content_type
        answer = await self._http_client.request(  # type: ignore[no-untyped-call]
            method,
            self._build_url(path, list((query or {}).items())),
            headers=headers,
            body=body,
            _request_timeout=timeout or aiohttp.ClientTimeout(total=ANSWER, sock_connect=10),
        )
        response: aiohttp.ClientResponse = answer.response
        return response

    async def websocket(
        self, path: str, *, query: Sequence[tuple[str, str]], protocols: Sequence[str]
    ) -> aiohttp.ClientWebSocketResponse:
        """Open a WebSocket with one of the subprotocols. Raises aiohttp's errors."""
        return await self._http_client.open_websocket(self._build_url(path, query), self._build_headers(), protocols)

    def _build_url(self, path: str, query: Sequence[tuple[str, str]]) -> str:
        if not query:
            return f"{self.server}{path}"
        return f"{self.server}{path}?{urlencode(query)}"

    def _build_headers(self) -> CIMultiDict[str]:
        from multidict import CIMultiDict

        # Impersonation repeats a header for each group.
        headers = CIMultiDict(self._credentials.acting)
        headers["User-Agent"] = FIELD_MANAGER
        if self._credentials.authorization:
            headers["Authorization"] = self._credentials.authorization
        return headers

    async def renew(self, sent: int) -> bool:
        """Renew the credentials after a 401 and return whether to repeat the request.

        `sent` is the value of `renewals` when the request was sent. Simultaneous requests share one renewal. If the
        server refuses the new credentials too, there is no further renewal for `VAIN` seconds. Raises ApiError (401) if
        no new credentials are available.
        """
        loop = asyncio.get_running_loop()
        async with self._renewing:
            if self.renewals != sent:
                return True
            if self._vain is not None and loop.time() < self._vain:
                return False
            self._vain = loop.time() + VAIN
            try:
                files = (
                    self._kubeconfig.files
                )  # the files may have changed since; several files are those of $KUBECONFIG
                self._kubeconfig = read(str(files[0]) if len(files) == 1 else None)
                plugin = plugin_of(self._kubeconfig, self.context)
                if plugin is not None:
                    exec_plugins.forget(plugin)
                self._credentials = await load_credentials(self._kubeconfig, self.context, renew=True)
            except BevelError as error:
                raise ApiError(401, "Unauthorized", " ".join((error.message, *error.details))) from None
            self.renewals += 1
            if self._credentials.certificate:
                # Its connections use the old certificate. Requests that still run on them continue.
                self._former_clients.append(self._http_client)
                self._http_client = self._credentials.http_client
            return True


def retry_after(header: str | None, attempt: int) -> float:
    """Return the seconds until the next attempt.

    This is the value of the header (at most 30), or else a time that grows with `attempt`.
    """
    try:
        return min(float(header or ""), 30.0)
    except ValueError:
        return float(0.5 * 2**attempt)


def _describe_error(error: BaseException) -> str:
    import aiohttp

    if isinstance(error, TimeoutError):
        return "no response in time"
    if isinstance(error, aiohttp.ClientConnectorCertificateError):
        cause = error.certificate_error
        return f"the certificate of {error.host}:{error.port} is not trusted: {getattr(cause, 'verify_message', cause)}"
    if isinstance(error, aiohttp.ClientConnectorError) and error.os_error.errno is not None:
        number, reason = error.os_error.errno, error.os_error.strerror or ""
        # asyncio puts the address in place of the reason; errors of name resolution have their own numbers
        return f"{error.host}:{error.port}: {os.strerror(number) if number > 0 else reason}"
    return str(error) or type(error).__name__


async def read_refusal(response: aiohttp.ClientResponse) -> ApiError:
    """Return the error for a response with status 400 or higher."""
    text = await response.text()
    try:
        status = json.loads(text)
        return ApiError(response.status, status.get("reason", ""), status.get("message", text))
    except (ValueError, AttributeError):
        return ApiError(response.status, response.reason or "", text.strip()[:500] or f"HTTP {response.status}")
