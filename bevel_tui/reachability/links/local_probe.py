"""Run a `LinkProbe` from this machine, with the same requests and outcomes as the probe pod's script."""

from __future__ import annotations

from collections.abc import Sequence
from dataclasses import replace

from bevel_tui.reachability import connection_probes
from bevel_tui.reachability.probe_pod.script import LinkProbe, PortReading, ProbeLog
from bevel_tui.reachability.protocols.address_families import has_route, is_dual_stack
from bevel_tui.reachability.protocols.dialer import Dialer
from bevel_tui.reachability.protocols.http import http
from bevel_tui.reachability.protocols.peer_ports import PEER_PROTOCOLS, greet_peer
from bevel_tui.reachability.protocols.streams import ProbeError, Target
from bevel_tui.reachability.protocols.tls import tls
from bevel_tui.reachability.trace.failures import classify_error
from bevel_tui.records.trace import UNCONNECTED
from bevel_tui.system.tasks import gather_all

_PADDING = {"X-Padding": "0" * 2000}
_BAD_REQUEST = 400
_NOT_FOUND = 404


async def run_link_probe(probe: LinkProbe, addresses: Sequence[str], dialer: Dialer, seconds: float) -> ProbeLog:
    """Test each port at each of the host's `addresses` once. `seconds` is the timeout of one request."""

    async def knock(protocol: str, port: int, address: str) -> tuple[int, str, PortReading]:
        via = probe.host if f"{probe.host}:{port}" in dialer.routes else address
        return port, address, await read_port(probe, protocol, Target(probe.host, port, via, dialer, seconds))

    requests = (knock(protocol, port, address) for protocol, port in probe.ports for address in addresses)
    links: dict[tuple[str, int], dict[str, PortReading]] = {}
    for port, address, reading in await gather_all(requests):
        links.setdefault((probe.host, port), {})[address] = reading
    untested = frozenset(address for address in addresses if is_dual_stack(addresses) and not has_route(address))
    return ProbeLog({probe.host: tuple(addresses)}, complete=True, links=links, untested=untested)


async def read_port(probe: LinkProbe, protocol: str, target: Target) -> PortReading:
    """Test one port. The host's route may lead to a node that is not ready, so a failure is tried under another name."""
    reading = await send_request(protocol, target)
    if protocol not in ("http", "https") or reading.outcome in ("ok", "answer", *UNCONNECTED):
        return reading
    return await send_request(protocol, replace(target, host=probe.unrouted_name))


async def send_request(protocol: str, target: Target) -> PortReading:
    """Send one request of a `LinkProbe`. No certificate is verified, because the request carries no secret."""
    is_connected = False
    try:
        await connection_probes.tcp(target)
        is_connected = True
        if protocol in PEER_PROTOCOLS and await greet_peer(target, {}, protocol):
            return PortReading("ok", target.host)
        if protocol in ("https", "tls"):
            facts = (await tls(target, None)).facts
            return PortReading(
                "ok", target.host, facts.get("certificate", ""), target.host in facts.get("names", "").split()
            )
        if protocol in ("http", "rpc"):
            response = await http(target, None, False, {}, headers=_PADDING)
            if (protocol, response.status) == ("rpc", _NOT_FOUND):
                return PortReading("route", target.host)
            return PortReading("bad-request" if response.status == _BAD_REQUEST else "ok", target.host)
    except ProbeError as error:
        return PortReading(classify_error(error.kind, error.evidence, is_connected=is_connected))
    return PortReading("connected")
