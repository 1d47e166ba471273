"""Makes simulated nodes log the blocks that they receive.

Chains are computed on demand, so a single timer compares each node's height with the last one that it logged. Only a
sandbox that runs as its own process has this timer, because it would keep a test in virtual time from skipping ahead.
"""

from __future__ import annotations

import asyncio
from collections.abc import Callable, Iterable, Mapping, Sequence
from typing import NamedTuple

from bevel_tui.records.objects import Object, Pod
from bevel_tui.sandbox.apiserver.logs import LogStore
from bevel_tui.sandbox.workloads.shared_state import Site, World

#: Real seconds, regardless of the sandbox's speed.
_INTERVAL = 0.5
#: A node that has gained more blocks than this within one interval logs only the last ones.
_MAX_BLOCKS = 5


class LoggedChain(NamedTuple):
    """A running node's copy of a chain or channel. `describe` returns the log lines for a block number."""

    site: Site
    pod: Object
    container: str
    name: str
    newest: int
    describe: Callable[[int], Sequence[str]]


class BlockLogSource(NamedTuple):
    """A ledger's chains. `programs` are the nodes whose block lines replace the example in `Consensus.line`."""

    list_chains: Callable[[World], Iterable[LoggedChain]]
    programs: tuple[str, ...] = ()


async def log_blocks(world: World, logs: Mapping[str, LogStore], sources: Sequence[BlockLogSource]) -> None:
    """Append new blocks to the nodes' logs until cancelled. `logs` is keyed by cluster."""
    world.block_logging_programs = {program for source in sources for program in source.programs}
    logged: dict[tuple[str, str], int] = {}
    while True:
        previous, logged = logged, {}
        for chain in (chain for source in sources for chain in source.list_chains(world)):
            if world.is_replaying_log(chain.site, chain.pod):
                continue
            pod = Pod(chain.pod)
            logged[pod.uid, chain.name] = chain.newest
            last = max(previous.get((pod.uid, chain.name), chain.newest), chain.newest - _MAX_BLOCKS)
            for number in range(last + 1, chain.newest + 1):
                text = "\n".join(chain.describe(number))
                logs[chain.site.name].append(str(pod.namespace), pod.name, chain.container, text)
        await asyncio.sleep(_INTERVAL)
