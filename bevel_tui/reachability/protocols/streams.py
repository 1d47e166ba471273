"""Open connections for probes, timing each phase and classifying failures."""

from __future__ import annotations

import asyncio
import contextlib
import errno
import ssl
import time
from collections.abc import AsyncIterator, Iterator
from dataclasses import dataclass, field
from typing import Literal

from bevel_tui.reachability.protocols.dialer import Dialer

#: The kinds of failure. `closed`: the connection was accepted and then closed. `route`: the response is HTTP 404.
#: `backend`: the route has no backend. `answer`: the response is unexpected, or the component reports a problem.
#: `no-peers`: a node has no peers. `halted`: a chain has no new blocks. `unlisted`: some nodes are missing from a
#: network map.
FailureKind = Literal[
    "refused", "timeout", "unreachable", "closed", "tls", "old-protocol", "other-ca", "wrong-name", "expired", "default-certificate", "trust",
    "route", "backend", "answer", "no-peers", "halted", "unlisted",
]  # fmt: skip


class ProbeError(Exception):
    """A failed probe, with the kind of failure, a one-sentence summary, evidence, and the duration of each completed
    phase.
    """

    def __init__(
        self,
        kind: FailureKind,
        words: str,
        *,
        evidence: tuple[str, ...] = (),
        phases: dict[str, float] | None = None,
        is_host_rejected: bool = False,
    ) -> None:
        super().__init__(words)
        self.is_host_rejected = is_host_rejected
        self.kind = kind
        self.words = words
        self.evidence = evidence
        self.phases = dict(phases or {})


@dataclass(frozen=True, slots=True)
class Target:
    """The target of a probe.

    `host` is sent in SNI and in the Host header, and `via` is the address or hostname to connect to. `sockets` is a
    semaphore that limits the number of open connections. Time spent waiting for the semaphore is not included in the
    timings.
    """

    host: str
    port: int
    via: str
    dialer: Dialer
    timeout: float
    sockets: asyncio.Semaphore | None = None

    @classmethod
    def of_forwarded_port(cls, local_port: int, timeout: float) -> Target:
        """Describe a port on 127.0.0.1 that is forwarded to a pod."""
        return cls("localhost", local_port, "127.0.0.1", Dialer(), timeout)

    @property
    def route(self) -> tuple[str, ...]:
        """A line of evidence describing the redirection, if the Dialer redirects this connection."""
        address, port = self.dialer.route(self.via, self.port)
        if (address, port) == (self.via, self.port):
            return ()
        return (f"dialed {address}:{port} for {self.via}:{self.port} (connection map)",)


Streams = tuple[asyncio.StreamReader, asyncio.StreamWriter]


@contextlib.asynccontextmanager
async def connected(target: Target, phases: dict[str, float]) -> AsyncIterator[Streams]:
    """Open a TCP connection for the duration of the block, and record ``phases["connect"]``.

    Raise ProbeError on failure.
    """
    async with target.sockets or contextlib.nullcontext():
        try:
            with _measure(phases, "connect"):
                reader, writer = await target.dialer.open(target.via, target.port, timeout=target.timeout)
        except OSError as error:
            raise ProbeError(*_explain_no_connection(error, target), evidence=target.route, phases=phases) from error
        try:
            yield reader, writer
        finally:
            # Abort rather than close, because a TLS peer that ignores close_notify would delay the probe.
            writer.transport.abort()


@contextlib.contextmanager
def _measure(phases: dict[str, float], name: str) -> Iterator[None]:
    started = time.perf_counter()
    try:
        yield
    finally:
        phases[name] = time.perf_counter() - started


@contextlib.asynccontextmanager
async def secured(
    target: Target, context: ssl.SSLContext, phases: dict[str, float], *, sni: str | None = None
) -> AsyncIterator[Streams]:
    """Open a TLS connection, and record the connect and tls timings in ``phases``. If `sni` is None, no server name is
    sent.

    Raise ProbeError (`tls`, `closed`, `timeout`...) on failure. ssl.SSLCertVerificationError is propagated, so that the
    caller can decide how to report a certificate that fails verification.
    """
    async with connected(target, phases) as (reader, writer):
        try:
            with _measure(phases, "tls"):
                # SNI cannot contain an address (RFC 6066); an empty name tells asyncio to send none
                await asyncio.wait_for(writer.start_tls(context, server_hostname=sni or ""), target.timeout)
        except ssl.SSLCertVerificationError:
            raise
        except TimeoutError as error:
            problem = f"the TLS handshake did not complete within {target.timeout:g} s"
            raise ProbeError("timeout", problem, evidence=target.route, phases=phases) from error
        except ssl.SSLError as error:
            evidence = (*target.route, f"TLS: {str(error.reason or error).lower().replace('_', ' ')}")
            raise ProbeError(*_explain_handshake(error), evidence=evidence, phases=phases) from error
        except (OSError, EOFError) as error:
            problem = "the connection was closed during the TLS handshake"
            raise ProbeError("closed", problem, evidence=target.route, phases=phases) from error
        yield reader, writer


def _explain_handshake(error: ssl.SSLError) -> tuple[FailureKind, str]:
    if error.reason in ("WRONG_VERSION_NUMBER", "RECORD_LAYER_FAILURE", "HTTP_REQUEST", "UNKNOWN_PROTOCOL"):
        return "tls", "the server does not use TLS"
    if error.reason in ("TLSV1_ALERT_PROTOCOL_VERSION", "UNSUPPORTED_PROTOCOL", "NO_PROTOCOLS_AVAILABLE"):
        return "old-protocol", "the server does not support TLS 1.2 or newer"
    return "tls", f"the TLS handshake failed: {error.reason or error}".lower().replace("_", " ").replace("tls", "TLS")


def _explain_no_connection(error: OSError, target: Target) -> tuple[FailureKind, str]:
    address = f"{target.via}:{target.port}"
    if isinstance(error, TimeoutError) and not error.errno:
        return "timeout", f"no response from {address} within {target.timeout:g} s"
    if isinstance(error, ConnectionRefusedError):
        return "refused", f"{address} refused the connection"
    kind: FailureKind = "timeout" if error.errno == errno.ETIMEDOUT else "unreachable"
    return kind, f"{address} cannot be reached: {error.strerror or error}"


@dataclass(frozen=True, slots=True)
class ProbeResult:
    """A successful probe, with a one-sentence summary, evidence, and the duration of each phase in seconds.

    If `warning` is set, `code` identifies the issue. `facts` are compared across clusters (chain ID, genesis,
    certificate). `is_unproven` means that the probe has shown neither a fault nor a working component.
    """

    words: str
    evidence: tuple[str, ...] = ()
    phases: dict[str, float] = field(default_factory=dict)
    warning: bool = False
    facts: dict[str, str] = field(default_factory=dict)
    code: str | None = None
    remedy: str | None = None
    is_unproven: bool = False
