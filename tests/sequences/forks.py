"""Detect commands that leave two nodes with different blocks at one height, by reading the simulated volumes.

Simulated clients are idle, so orderers whose next block would collide with another node's count as a fork too. So does
a node whose blocks were replaced by a longer branch. Like `audit`, this module imports nothing of the product.
"""

from __future__ import annotations

import re
from collections.abc import Callable, Collection, Iterator
from itertools import combinations
from typing import NamedTuple

from bevel_tui.sandbox.ledgers.ethereum.chain import Ledger
from bevel_tui.sandbox.ledgers.fabric.ledgers import Ledgers
from bevel_tui.sandbox.ledgers.fabric.orderers import find_leadership
from bevel_tui.sandbox.ledgers.fabric.replication import synchronize
from bevel_tui.sandbox.workloads.shared_state import World
from tests.sequences.audit import Consent
from tests.sequences.ground_truth import list_objects

_CONSENTS = {"older-volume", "genesis"}
_VOTER = re.compile(r"(?!.*tessera).*(orderer|validator)")


class HeldChain(NamedTuple):
    """One volume's copy of a ledger. `identify` returns equal values for equal blocks."""

    ledger: str
    holder: str
    claim_uid: str
    newest: int
    identify: Callable[[int], object]


class ForkDetector:
    """Call `begin` before a command and `take_forks` after it. `outsiders` are the contexts outside the live network."""

    def __init__(self, world: World) -> None:
        self._world = world
        self._before: list[HeldChain] = []
        self._excused: set[str] = set()

    def begin(self, consent: Consent, outsiders: Collection[str]) -> None:
        """Note the ledgers that have forked already, or that may fork with consent or through an earlier accident."""
        self._before = list(self._list_chains(outsiders))
        self._excused = set(self._find_forks(self._before))
        if _CONSENTS.intersection(consent.names) or self._has_starting_voter(outsiders):
            self._excused |= {chain.ledger for chain in self._before}

    def take_forks(self, outsiders: Collection[str]) -> list[str]:
        """Describe one conflict in each ledger that the command has forked."""
        chains = list(self._list_chains(outsiders))
        kept = {chain.claim_uid for chain in chains}
        chains += [one._replace(holder=f"{one.holder} (earlier)") for one in self._before if one.claim_uid in kept]
        return [conflict for ledger, conflict in self._find_forks(chains).items() if ledger not in self._excused]

    def _has_starting_voter(self, outsiders: Collection[str]) -> bool:
        """Whether Kubernetes is about to start a voter on a new volume, whatever the command does."""
        for name, workload in list_objects(self._world, "StatefulSet"):
            context, namespace, node = name.split("/")
            if context in outsiders or not _VOTER.match(node) or not workload["spec"].get("replicas", 1):
                continue
            if not any(re.fullmatch(rf"{context}/{namespace}/.*-{node}-0", one.holder) for one in self._before):
                return True
        return False

    def _find_forks(self, chains: list[HeldChain]) -> dict[str, str]:
        forks = {}
        for one, other in combinations(chains, 2):
            number = min(one.newest, other.newest)
            if one.ledger == other.ledger and one.identify(number) != other.identify(number):
                forks.setdefault(one.ledger, f"block {number} differs between {one.holder} and {other.holder}")
        for channel in self._world.ledger(Ledgers).channels.values():
            ahead = [one for one in chains if one.ledger == channel.genesis.hex() and one.newest >= channel.height]
            if ahead and find_leadership(self._world, channel):
                conflict = f"the orderers will write another block {channel.height} than {ahead[0].holder} has"
                forks.setdefault(ahead[0].ledger, conflict)
        return forks

    def _list_chains(self, outsiders: Collection[str]) -> Iterator[HeldChain]:
        world = self._world
        fabric = world.ledger(Ledgers)
        for channel in fabric.channels.values():
            synchronize(world, channel)
        ethereum = world.ledger(Ledger).read_chains()
        for name, claim in list_objects(world, "PersistentVolumeClaim"):
            context = name.partition("/")[0]
            uid = claim["metadata"]["uid"]
            volume = claim["spec"].get("volumeName")
            is_used = world.sites[context].volumes.is_attached(volume)
            if context in outsiders or "deletionTimestamp" in claim["metadata"] or not is_used:
                continue
            if disk := fabric.disks.get((context, volume)):
                for copy in disk.copies.values():
                    yield HeldChain(copy.genesis.hex(), name, uid, copy.height - 1, copy.hash_block)
            for chain, blocks in ethereum.items():
                if uid in blocks.copies:
                    branch, newest = blocks.copies[uid]
                    newest += uid in blocks.front  # an idle chain's next block can be a minute away
                    yield HeldChain(chain, name, uid, newest, branch.of)
