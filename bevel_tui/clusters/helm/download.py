"""Download charts with size and time limits, and cache them by digest. HTTPS is required except on loopback."""

from __future__ import annotations

import contextlib
import hashlib
import http.client
import logging
import os
import ssl
import threading
import time
import urllib.error
import urllib.request
from collections.abc import Callable, Mapping
from concurrent.futures import Future
from email.message import Message
from pathlib import Path
from typing import IO, Any, Generic, TypeVar
from urllib.parse import urlsplit, urlunsplit

from bevel_tui import __version__, locations
from bevel_tui.clusters.kube import proxies
from bevel_tui.clusters.kube.tls import client_context
from bevel_tui.debug_log import log_duration
from bevel_tui.text.text_files import replace_file

log = logging.getLogger(__name__)

Result = TypeVar("Result")

TIMEOUT = 30.0
#: the index.yaml of a large public repository can be several MiB
MAX_BYTES = 64 << 20
#: seconds between progress reports during a slow download
REPORT_INTERVAL = 5.0
#: OpenSSL's X509_V_ERR codes for a chain that is self-signed or has no trusted root
_UNKNOWN_ISSUER = frozenset({2, 18, 19, 20, 21})
#: the variables that other tools use to find a corporate CA bundle
_CA_VARIABLES = ("REQUESTS_CA_BUNDLE", "CURL_CA_BUNDLE", "PIP_CERT", "GIT_SSL_CAINFO", "NODE_EXTRA_CA_CERTS")


class FetchError(Exception):
    """A failed download.

    `status` and `headers` come from the HTTP response, and are None if there was no response. `remedy` is set if there
    is more specific advice than "check the connection".
    """

    def __init__(
        self, message: str, *, status: int | None = None, headers: Message | None = None, remedy: str | None = None
    ) -> None:
        super().__init__(message)
        self.remedy = remedy
        self.status = status
        self.headers = headers


def is_allowed(url: str) -> bool:
    """Return whether a URL uses HTTPS, or plain HTTP on loopback."""
    parts = urlsplit(url)
    if not parts.hostname:
        return False
    return parts.scheme == "https" or (parts.scheme == "http" and proxies.is_loopback_host(parts.hostname))


def hide_credentials(url: str) -> str:
    """Return the URL without its username, password and query string, which may be secret."""
    parts = urlsplit(url)
    host = parts.netloc.rpartition("@")[2]
    return urlunsplit((parts.scheme, host, parts.path, "", ""))


class _Redirects(urllib.request.HTTPRedirectHandler):
    """Follows redirects, except to plain HTTP on a non-loopback host."""

    def redirect_request(
        self, req: urllib.request.Request, fp: IO[bytes], code: int, msg: str, headers: Message, newurl: str
    ) -> urllib.request.Request | None:
        if not is_allowed(newurl):
            raise FetchError(
                f"{hide_credentials(req.full_url)} redirects to {hide_credentials(newurl)}, which does not use HTTPS",
                status=code,
            )
        return super().redirect_request(req, fp, code, msg, headers, newurl)  # type: ignore[arg-type] # typeshed: HTTPMessage


class _Proxies(urllib.request.ProxyHandler):
    """Selects proxies the same way as Helm, for the original request and again for each redirect."""

    def __init__(self, context: ssl.SSLContext) -> None:
        super().__init__({})
        self._context = context

    def http_open(self, req: urllib.request.Request) -> object:
        """Open an HTTP URL through its proxy, or return None to connect directly."""
        return self._open_through_proxy(req, "http")

    def https_open(self, req: urllib.request.Request) -> object:
        """Open an HTTPS URL through its proxy.

        Return None to let the default handler connect, either directly or through the proxy that is set on the request.
        """
        return self._open_through_proxy(req, "https")

    def _open_through_proxy(self, req: urllib.request.Request, scheme: str) -> object:
        proxy = proxies.select_from_environment(req.full_url)
        if proxy is None:
            return None
        if proxies.for_request(proxy) is not None:
            return self.proxy_open(req, proxy, scheme)

        def connection(host: str, *, timeout: float) -> http.client.HTTPConnection:
            connection = (
                http.client.HTTPSConnection(host, timeout=timeout, context=self._context)
                if scheme == "https"
                else http.client.HTTPConnection(host, timeout=timeout)
            )
            dial: Any = lambda address, seconds, _: proxies.dial(proxy, *address, timeout=seconds)  # noqa: E731
            connection._create_connection = dial  # type: ignore[attr-defined] # http.client has no public hook
            return connection

        return urllib.request.HTTPSHandler().do_open(connection, req)  # type: ignore[arg-type]


def get(
    url: str,
    *,
    headers: Mapping[str, str] | None = None,
    authorization: str | None = None,
    progress: Callable[[int], None] | None = None,
) -> bytes:
    """Download a URL and return the body, or raise FetchError. This is blocking, so call it in a thread.

    `authorization` is sent only to the original host, not to a redirect target such as a storage service. `progress` is
    called with the number of bytes received so far.
    """
    if not is_allowed(url):
        raise FetchError(
            f"{hide_credentials(url)} does not use HTTPS; bevel-tui accepts plain HTTP only for addresses on this machine"
        )
    request = urllib.request.Request(  # noqa: S310 - the scheme was checked
        url, headers={"User-Agent": f"bevel-tui/{__version__}", **(headers or {})}
    )
    if authorization is not None:
        request.add_unredirected_header("Authorization", authorization)
    context = client_context()
    opener = urllib.request.build_opener(_Proxies(context), _Redirects(), urllib.request.HTTPSHandler(context=context))
    try:
        with log_duration(log, f"GET {hide_credentials(url)}"), opener.open(request, timeout=TIMEOUT) as response:
            body = _read_body(response, progress)
    except urllib.error.HTTPError as error:
        with contextlib.closing(error):
            raise FetchError(
                f"{hide_credentials(url)} returned {error.code} {error.reason}",
                status=error.code,
                headers=error.headers,
            ) from None
    except http.client.IncompleteRead:
        raise FetchError(f"{hide_credentials(url)} closed the connection before the download was complete") from None
    except (OSError, ValueError, http.client.HTTPException) as error:
        reason = error.reason if isinstance(error, urllib.error.URLError) else error
        if isinstance(reason, ssl.SSLCertVerificationError) and reason.verify_code in _UNKNOWN_ISSUER:
            message = f"the TLS certificate for {urlsplit(url).hostname} was issued by an unknown authority"
            raise FetchError(message, remedy=_advise_on_trust()) from None
        raise FetchError(f"{hide_credentials(url)} cannot be reached: {reason}") from None
    if len(body) > MAX_BYTES:
        raise FetchError(f"{hide_credentials(url)} is larger than {MAX_BYTES >> 20} MiB")
    return body


def _advise_on_trust() -> str:
    """Return the remedy for an unknown certificate authority, reusing another tool's CA bundle if one is configured."""
    cause = "A proxy may be inspecting TLS, or the server uses a private CA."
    current = os.environ.get("SSL_CERT_FILE")
    for variable in _CA_VARIABLES:
        path = os.environ.get(variable)
        if path and path != current and Path(path).is_file():
            return f'{cause} To trust the CAs in {variable}, run: export SSL_CERT_FILE="${variable}"'
    if current:
        return f"{cause} Add its CA certificate, in PEM format, to {current} (SSL_CERT_FILE)."
    return f"{cause} Get its CA certificate in PEM format, and run: export SSL_CERT_FILE=/path/to/ca.pem"


def _read_body(response: http.client.HTTPResponse, progress: Callable[[int], None] | None) -> bytes:
    """Read the response body, stopping once it exceeds `MAX_BYTES`. Raise IncompleteRead if it is truncated."""
    body = bytearray()
    while len(body) <= MAX_BYTES:
        block = response.read1(1 << 16)
        if not block:
            break
        body += block
        if progress is not None:
            progress(len(body))
    if response.length and len(body) <= MAX_BYTES:
        raise http.client.IncompleteRead(b"", response.length)
    return bytes(body)


def get_with_progress(url: str, report: Callable[[str], None]) -> bytes:
    """Download a URL like `get`, calling `report` with a message at the start and periodically after that."""
    report(f"Downloading charts from {hide_credentials(url)}")
    reported_at = time.monotonic()

    def report_size(size: int) -> None:
        nonlocal reported_at
        if time.monotonic() - reported_at >= REPORT_INTERVAL:
            reported_at = time.monotonic()
            report(f"Downloading charts: {size / 1e6:.1f} MB so far")

    return get(url, progress=report_size)


def sha256(data: bytes) -> str:
    """Return the SHA-256 digest of `data` in hexadecimal."""
    return hashlib.sha256(data).hexdigest()


class Cache:
    """A cache of downloaded archives. Files are replaced atomically, so concurrent runs can share the folder."""

    def __init__(self, folder: Path | None = None) -> None:
        self._folder = folder

    def fetch(self, digest: str, download: Callable[[], bytes]) -> bytes:
        """Return the archive with the given SHA-256 digest, downloading it if it is not cached.

        A download with the wrong digest is returned but not cached, so the caller must verify the result.
        """
        name = f"sha256-{digest}.tgz"
        data = self.read(name)
        if data is None or sha256(data) != digest:
            data = download()
            if sha256(data) == digest:
                self.write(name, data)
        return data

    def remember_chart(self, label: str, name: str, version: str, digest: str) -> None:
        """Store which archive a source has for a chart, so that `recall_chart` does not have to ask the source."""
        self.write(_name_chart_entry(label, name, version), digest.encode())

    def recall_chart(self, label: str, name: str, version: str) -> bytes | None:
        """Return the archive that a source last had for a chart, or None if it is not cached."""
        digest = (self.read(_name_chart_entry(label, name, version)) or b"").decode(errors="replace")
        data = self.read(f"sha256-{digest}.tgz") if digest.isalnum() else None
        return data if data is not None and sha256(data) == digest else None

    def read(self, name: str) -> bytes | None:
        """Return the contents of a cached file, or None if it cannot be read. The caller must verify the contents."""
        try:
            return ((self._folder or locations.charts()) / name).read_bytes()
        except OSError:
            return None

    def write(self, name: str, data: bytes) -> None:
        """Store a file. Errors are ignored, because the cache is optional."""
        path = (self._folder or locations.charts()) / name
        with contextlib.suppress(OSError):
            path.parent.mkdir(parents=True, exist_ok=True)
            replace_file(path, data, is_private=True)


def _name_chart_entry(label: str, name: str, version: str) -> str:
    return f"chart-{sha256(f'{label} {name} {version}'.encode())}.txt"


class OnceInThreads(Generic[Result]):
    """Calls `compute` once, and shares its result or exception between threads.

    Sharing the exception means that if a download times out, the other threads do not have to wait for the same timeout
    again.
    """

    def __init__(self, compute: Callable[[], Result]) -> None:
        self._compute = compute
        self._lock = threading.Lock()
        self._outcome: Future[Result] = Future()

    def __call__(self) -> Result:
        with self._lock:
            if not self._outcome.done():
                try:
                    self._outcome.set_result(self._compute())
                except Exception as error:
                    self._outcome.set_exception(error)
        return self._outcome.result()
