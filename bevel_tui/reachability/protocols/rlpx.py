"""Test whether connections to an Ethereum node's p2p port reach the node.

The node sends nothing until it gets a handshake for its key, and a proxy whose backend is down also accepts connections
for a while. Only the node tells two connections apart: it closes one with an invalid handshake and keeps an idle one.
"""

from __future__ import annotations

import asyncio
from dataclasses import replace

from bevel_tui.reachability.protocols.streams import ProbeError, ProbeResult, Target, connected
from bevel_tui.reachability.protocols.tls import Trust
from bevel_tui.records.steps import Endpoint

#: a complete auth message with its size prefix (EIP-8), which no key decrypts
_INVALID_HANDSHAKE = (510).to_bytes(2, "big") + bytes(510)
_IDLE_SECONDS = 0.4


async def probe_rlpx(endpoint: Endpoint, target: Target, trust: Trust | None) -> ProbeResult:
    """Raise ProbeError unless a node reacts to a handshake."""
    phases: dict[str, float] = {}
    # Both connections use one slot, because probes that wait for a second slot could block each other.
    async with connected(target, phases) as (idle, _), connected(replace(target, sockets=None), {}) as (reader, writer):
        writer.write(_INVALID_HANDSHAKE)
        response = await _read_byte(reader, target.timeout)
        if response is None:
            summary = f"port {target.port} accepts the connection, but no node responds within {target.timeout:g} s"
            raise ProbeError("timeout", summary, evidence=target.route, phases=phases)
        if response:
            summary = f"port {target.port} leads to a server that does not use RLPx"
            raise ProbeError("answer", summary, evidence=target.route, phases=phases)
        if await _read_byte(idle, _IDLE_SECONDS) is not None:
            summary = f"port {target.port} accepts the connection, but closes it before a node responds"
            raise ProbeError("backend", summary, evidence=target.route, phases=phases)
    return ProbeResult(f"the server behind port {target.port} reacts to an RLPx handshake", target.route, phases)


async def _read_byte(reader: asyncio.StreamReader, seconds: float) -> bytes | None:
    """Return the next byte, no bytes if the connection is closed, or None if nothing happens in time."""
    try:
        return await asyncio.wait_for(reader.read(1), seconds)
    except TimeoutError:
        return None
    except OSError:
        return b""
