"""Who gains or loses access to JSON-RPC. Pure.

A proxy inside the pods checks the token, so Services and routes don't show this. After an incomplete deployment, some nodes
have the old restriction and some the new one, and both count.
"""

from __future__ import annotations

from collections.abc import Iterator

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


def list_rpc_effects(past: PermanentFacts | None, wanted: Network) -> Iterator[Effect]:
    """Yield the change of access to JSON-RPC. For a new network (`past` None), yield who can send transactions."""
    if wanted.gateway.type == "none" or not platform(wanted.platform.type).narrows_rpc:
        return
    former = [] if past is None else [past.deployed.exposure.rpc, past.applied.exposure.rpc]
    rpc = wanted.exposure.rpc
    order = list(_CLIENTS)
    sentence = f"{_CLIENTS[rpc]} can read the ledger and send transactions"
    strictest = min(former, key=order.index, default=rpc)
    if order.index(strictest) < order.index(rpc):
        sentence = f"JSON-RPC opens from {strictest} to {rpc}: {sentence}"
        yield make_effect("rpc-opens", wanted.name, sentence, "warning")
    elif not former or former[0] != rpc:
        yield make_effect("rpc-clients", wanted.name, sentence)
