"""Faults in the data of a simulated Besu or GoQuorum chain, which no Kubernetes object shows."""

from __future__ import annotations

from collections.abc import Awaitable, Callable

from bevel_tui.sandbox.ledgers.ethereum.chain import Ledger, SimulatedNode
from bevel_tui.sandbox.workloads.active_faults import target_matches
from bevel_tui.sandbox.workloads.fault import Fault
from bevel_tui.sandbox.workloads.shared_state import World

DEAD_VALIDATOR = "0x" + "dead" * 10


def _list_nodes(world: World, target: str) -> list[SimulatedNode]:
    return [node for node in world.ledger(Ledger).nodes() if target_matches(target, node.site.name, node.pod)]


async def fill_blocks(world: World, _servers: object, target: str) -> Callable[[], Awaitable[None]]:
    """Let one sender fill every block of the matching nodes' chains."""
    ledger = world.ledger(Ledger)
    chains = {node.chain: node for node in _list_nodes(world, target)}
    for node in chains.values():
        ledger.start_hog(node)

    async def heal() -> None:
        for node in chains.values():
            ledger.stop_hog(node)

    return heal


async def vote_in_dead_validator(world: World, _servers: object, target: str) -> Callable[[], Awaitable[None]]:
    """Let the matching nodes vote for an address that no node has. Healing makes them vote it out."""
    ledger = world.ledger(Ledger)
    for node in _list_nodes(world, target):
        ledger.vote(node, DEAD_VALIDATOR, True)

    async def heal() -> None:
        for node in _list_nodes(world, target):
            ledger.vote(node, DEAD_VALIDATOR, False)

    return heal


FAULTS: tuple[Fault, ...] = (
    Fault("gas-hog", "LEDGER-CROWDED", "one sender fills every block of a running chain", script=fill_blocks),
    Fault("dead-validator", "LEDGER-TURNS", "an address without a node is voted in", script=vote_in_dead_validator),
)
