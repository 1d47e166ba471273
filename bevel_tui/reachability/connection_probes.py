"""Probes for plain connections. Probes in a component's own protocol are in its platform's folder.

A probe returns its findings or raises `ProbeError` with the kind of failure: no listener, no route, no backend, a
wrong certificate or a wrong answer.
"""

from __future__ import annotations

import asyncio

from bevel_tui.reachability.ledger_questions import ProtocolProbe
from bevel_tui.reachability.protocols.streams import ProbeError, ProbeResult, Target, connected
from bevel_tui.reachability.protocols.tls import Trust
from bevel_tui.records.steps import Endpoint

#: seconds for which a raw TCP connection must stay open; a gateway without a backend closes it at once
_STAYS = 0.5


async def tcp(target: Target) -> ProbeResult:
    """Open and close a connection."""
    phases: dict[str, float] = {}
    async with connected(target, phases):
        pass
    return ProbeResult(f"{target.via}:{target.port} accepts connections", target.route, phases)


async def stays_open(endpoint: Endpoint, target: Target, trust: Trust | None) -> ProbeResult:
    """Open a connection and verify that the other side keeps it open. Without its protocol, raw TCP (RLPx) shows no
    more."""
    phases: dict[str, float] = {}
    async with connected(target, phases) as (reader, _):
        try:
            first = await asyncio.wait_for(reader.read(1), min(_STAYS, target.timeout))
        except TimeoutError:
            first = b"\0"
        except OSError:
            first = b""
    if not first:
        summary = f"port {target.port} accepts the connection, but closes it immediately"
        raise ProbeError("backend", summary, evidence=target.route, phases=phases)
    return ProbeResult(f"port {target.port} accepts the connection and keeps it open", target.route, phases)


#: the probes of all platforms, by `Endpoint.probe`
CONNECTIONS = {"tls": ProtocolProbe(stays_open), "tcp": ProtocolProbe(stays_open)}
