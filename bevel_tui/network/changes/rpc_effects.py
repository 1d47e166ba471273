"""Report who gains or loses access to JSON-RPC.

The token is checked by a proxy inside the pods, so the change is not visible in Services or routes. After an incomplete
deployment, some nodes have the old restriction and some the new one, so both are taken into account. All functions are
pure.
"""

from __future__ import annotations

from collections.abc import Iterator

from bevel_tui.platforms.common.absence import limit_to_present
from bevel_tui.platforms.common.permanent_facts import PermanentFacts
from bevel_tui.platforms.registry import platform
from bevel_tui.records.effects import Effect, make_effect
from bevel_tui.records.network import Network

#: `exposure.rpc` value -> who can use JSON-RPC, ordered from strictest to most open
_CLIENTS = {
    "none": "only pods in the network's namespaces and in `pods.client_namespaces`",
    "token": "only clients with the token",
    "public": "anyone who can reach a gateway",
}


def list_rpc_effects(recorded_state: PermanentFacts | None, wanted: Network) -> Iterator[Effect]:
    """Yield the change in JSON-RPC access or, for a new network (`recorded_state` is None), who can send transactions."""
    if wanted.gateway.type == "none" or not platform(wanted.platform.type).can_restrict_rpc:
        return
    previous = (
        [] if recorded_state is None else [recorded_state.deployed.exposure.rpc, recorded_state.applied.exposure.rpc]
    )
    rpc = wanted.exposure.rpc
    order = list(_CLIENTS)
    sentence = f"{_CLIENTS[rpc]} can read the ledger and send transactions"
    strictest = min(previous, key=order.index, default=rpc)
    if order.index(strictest) < order.index(rpc):
        result = f"JSON-RPC access widened from {strictest} to {rpc}: {sentence}"
        sentence = f"JSON-RPC access widens from {strictest} to {rpc}: {sentence}"
        yield make_effect("rpc-opens", wanted.name, sentence, "warning", result=result)
    elif not previous or previous[0] != rpc:
        yield make_effect("rpc-clients", wanted.name, limit_to_present(recorded_state, wanted, sentence))


def describe_remaining_clients(received: Network, wanted: Network) -> str:
    """Return who loses access with `wanted`, but keeps it at nodes that still run `received`. Empty if nobody does."""
    before = received.exposure
    after = wanted.exposure
    if before.rpc == "public" and after.rpc != "public":
        return "anyone who can reach its gateway"
    if before.rpc == "token" and after.rpc == "none":
        return "clients with the token"
    if before.rpc == after.rpc == "token" and after.rpc_token not in (None, before.rpc_token):
        return "clients with the previous token"
    return ""
