"""Probes for plain TCP connections. Protocol-specific probes are in each platform's package.

A probe returns a `ProbeResult`, or raises `ProbeError` with the kind of failure: no listener, no route, no backend, a
wrong certificate or an unexpected response.
"""

from __future__ import annotations

import asyncio

from bevel_tui.reachability.ledger_probes import ProtocolProbe
from bevel_tui.reachability.protocols.streams import ProbeError, ProbeResult, Target, connected
from bevel_tui.reachability.protocols.tls import Trust
from bevel_tui.records.steps import Endpoint

#: How many seconds a raw TCP connection must stay open. A gateway with no backend closes it immediately.
_MIN_OPEN_SECONDS = 0.5


async def tcp(target: Target) -> ProbeResult:
    """Open and close a connection."""
    phases: dict[str, float] = {}
    async with connected(target, phases):
        pass
    return ProbeResult(f"{target.via}:{target.port} accepts connections", target.route, phases)


async def stays_open(endpoint: Endpoint, target: Target, trust: Trust | None) -> ProbeResult:
    """Open a connection and verify that the server keeps it open.

    This does not prove that a node is behind the port, because a proxy may still be trying to reach it.
    """
    phases: dict[str, float] = {}
    async with connected(target, phases) as (reader, _):
        try:
            first = await asyncio.wait_for(reader.read(1), min(_MIN_OPEN_SECONDS, target.timeout))
        except TimeoutError:
            first = b"\0"
        except OSError:
            first = b""
    if not first:
        summary = f"port {target.port} accepts the connection, but closes it immediately"
        raise ProbeError("backend", summary, evidence=target.route, phases=phases)
    return ProbeResult(
        f"port {target.port} accepts connections; the node behind it was not queried", target.route, phases
    )


#: the probes shared by all platforms, by `Endpoint.probe`
CONNECTIONS = {"tls": ProtocolProbe(stays_open), "tcp": ProtocolProbe(stays_open)}
