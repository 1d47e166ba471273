"""Who gains or loses access to a network through its gateways. Pure.

After an incomplete deployment, some gateways have the old restrictions and some the new ones. Both count.
"""

from __future__ import annotations

import ipaddress
from collections.abc import Iterator, Sequence

from bevel_tui.platforms.common.permanent_facts import PermanentFacts
from bevel_tui.platforms.registry import platform
from bevel_tui.records.effects import Effect, make_effect
from bevel_tui.records.network import Network

#: values of `exposure.rpc`, the strictest first, with those who can use JSON-RPC
_CLIENTS = {
    "none": "only pods in the clusters",
    "token": "only clients with the token",
    "public": "everybody who reaches a gateway",
}


def list_access_effects(past: PermanentFacts | None, wanted: Network) -> Iterator[Effect]:
    """Yield the changes of access. For a new network (`past` None), yield who can send transactions."""
    if wanted.gateway.type == "none":
        return
    former = () if past is None else (past.deployed, past.applied)
    if platform(wanted.platform.type).narrows_rpc:
        yield from _compare_rpc([network.exposure.rpc for network in former], wanted)
    ranges = wanted.exposure.source_ranges
    if any(not is_within(ranges, network.exposure.source_ranges) for network in former):
        sentence = f"the gateways accept connections from more addresses: {', '.join(ranges) or 'all'}"
        yield make_effect("gateways-open", wanted.name, sentence, "warning")
    elif former and not is_within(former[0].exposure.source_ranges, ranges):
        yield make_effect("gateways-narrow", wanted.name, f"the gateways accept only {', '.join(ranges)}")


def _compare_rpc(former: Sequence[str], wanted: Network) -> Iterator[Effect]:
    rpc, order = wanted.exposure.rpc, list(_CLIENTS)
    sentence = f"{_CLIENTS[rpc]} can read the ledger and send transactions"
    strictest = min(former, key=order.index, default=rpc)
    if order.index(strictest) < order.index(rpc):
        sentence = f"JSON-RPC opens from {strictest} to {rpc}: {sentence}"
        yield make_effect("rpc-opens", wanted.name, sentence, "warning")
    elif not former or former[0] != rpc:
        yield make_effect("rpc-clients", wanted.name, sentence)


def is_within(inner: Sequence[str], outer: Sequence[str]) -> bool:
    """Whether all addresses of the ranges `inner` are in those of `outer`. No range means all addresses."""
    if not outer or not inner:
        return not outer
    allowed = [ipaddress.ip_network(text) for text in outer]
    return all(
        any(each[0] in other and each[-1] in other for other in allowed) for each in map(ipaddress.ip_network, inner)
    )
