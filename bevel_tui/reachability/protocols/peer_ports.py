"""Test whether connections to a peer port reach a node, without speaking the ledger's protocol.

A node sends nothing until it gets a handshake, and a proxy whose backend is down also accepts connections for a while.
Only the node tells two connections apart: it closes one with an invalid handshake and keeps an idle one. The invalid
handshake is one that HTTP and TLS servers respond to, which reveals a port that is forwarded to the wrong place.

GoQuorum accepts one connection in 30 s from an address outside the private ranges, and closes the others at once.
Behind a gateway, all come from the gateway's pod. So a closed connection proves nothing there, and the node's peers
decide [Consensys/quorum: p2p/server.go, checkInboundConn].
"""

from __future__ import annotations

import asyncio
from dataclasses import replace

from bevel_tui.reachability.protocols.streams import ProbeError, ProbeResult, Target, connected
from bevel_tui.reachability.protocols.tls import Trust
from bevel_tui.records.steps import Endpoint

#: An ``rlpx`` node never responds to an invalid handshake, and may close any new connection unless it is ``rlpx-open``.
#: Any other kind of ``stream`` may respond, but not in HTTP.
PEER_PROTOCOLS = ("rlpx", "rlpx-open", "stream")
#: A malformed ClientHello. To RLPx, its first two bytes are the size of an auth message (EIP-8) that no key decrypts.
#: Besu takes each 2,048 bytes for a message of their own, and only rejects the zeros, which mean a size of 0.
INVALID_HANDSHAKE = bytes.fromhex("1603011600010015fc0303") + bytes(5626)
_IDLE_SECONDS = 0.4


async def probe_rlpx(endpoint: Endpoint, target: Target, trust: Trust | None) -> ProbeResult:
    """Raise ProbeError unless an Ethereum node reacts to a handshake."""
    return await _probe_port(target, "rlpx-open")


async def probe_throttled_rlpx(endpoint: Endpoint, target: Target, trust: Trust | None) -> ProbeResult:
    """Like `probe_rlpx`, but the result is unproven if the port closes its connections."""
    return await _probe_port(target, "rlpx")


async def _probe_port(target: Target, protocol: str) -> ProbeResult:
    phases: dict[str, float] = {}
    if not await greet_peer(target, phases, protocol):
        summary = f"port {target.port} closes new connections, as GoQuorum does for 30 s after accepting one"
        return ProbeResult(summary, target.route, phases, is_unproven=True)
    return ProbeResult(f"the server behind port {target.port} reacts to an RLPx handshake", target.route, phases)


async def greet_peer(target: Target, phases: dict[str, float], protocol: str) -> bool:
    """Return whether a node has reacted. Raise ProbeError if the port is known not to lead to a working one."""
    is_rlpx = protocol != "stream"
    # Both connections use one slot, because probes that wait for a second slot could block each other.
    async with connected(target, phases) as (idle, _), connected(replace(target, sockets=None), {}) as (reader, writer):
        writer.write(INVALID_HANDSHAKE)
        response = await _read_start(reader, target.timeout)
        if response is None and is_rlpx:
            summary = f"port {target.port} accepts the connection, but no node responds within {target.timeout:g} s"
            raise ProbeError("timeout", summary, evidence=target.route, phases=phases)
        # A server that speaks first, as ZeroMQ does, may reject the handshake before it has sent its greeting.
        greeting = await _read_start(idle, _IDLE_SECONDS) if response == b"" else None
        response = greeting or response
        if response == b"HTTP" or (response and is_rlpx):
            server = "an HTTP server" if response == b"HTTP" else "a server that does not use RLPx"
            raise ProbeError("answer", f"port {target.port} leads to {server}", evidence=target.route, phases=phases)
        if greeting == b"" and protocol == "rlpx":
            return False
        if greeting == b"":
            summary = f"port {target.port} accepts the connection, but closes it before a node responds"
            raise ProbeError("backend", summary, evidence=target.route, phases=phases)
    return response is not None


async def _read_start(reader: asyncio.StreamReader, seconds: float) -> bytes | None:
    """Return up to four bytes, no bytes if the connection is closed, or None if nothing happens in time."""
    try:
        return await asyncio.wait_for(reader.read(4), seconds)
    except TimeoutError:
        return None
    except OSError:
        return b""
