"""The blocks of a simulated chain, and how many of them each node has.

Validators with empty volumes begin at block 0, although nodes elsewhere may have later blocks. The two groups then have
different blocks with the same numbers. When they are connected, all nodes keep the longest chain.
"""

from __future__ import annotations

from collections.abc import Collection
from dataclasses import dataclass, field

from bevel_tui.records.objects import Object
from bevel_tui.sandbox.workloads.pod_requirements import claim_names, is_restored
from bevel_tui.sandbox.workloads.shared_state import Site


@dataclass(eq=False, slots=True)
class Branch:
    """The blocks after block `fork` of `parent`. `name` is empty for the first branch of a chain.

    `made` is the number of its newest block at the nominal time `changed`, with the finished part of the next one. At that
    time the validators started or stopped, as `making` says.
    """

    name: str = ""
    parent: Branch | None = None
    fork: int = 0
    made: float = 0.0
    changed: float | None = None
    making: bool = False

    def newest(self, now: float, period: float) -> float:
        """The number of the newest block, with the finished part of the next one."""
        return self.made + ((now - (self.changed or 0.0)) / period if self.making else 0.0)

    def turn(self, making: bool, now: float, period: float) -> None:
        """Let the validators start or stop."""
        if making != self.making:
            self.made = self.newest(now, period)
            self.making = making
            self.changed = now

    def of(self, number: int) -> Branch:
        """The branch in which block `number` was made."""
        branch = self
        while branch.parent is not None and number <= branch.fork:
            branch = branch.parent
        return branch


@dataclass(slots=True)
class Blocks:
    """All branches of a chain. `period` is the time between two blocks in seconds. Nodes are known by their volumes."""

    period: float
    first: Branch = field(default_factory=Branch)
    #: volume -> the branch and the number of its newest block
    copies: dict[str, tuple[Branch, int]] = field(default_factory=dict)
    #: the volumes of the nodes that are connected to enough validators
    front: frozenset[str] = frozenset()
    _forks: int = 0

    def copy(self, volume: str) -> tuple[Branch, int]:
        """The branch and the number of the newest block in a volume. An empty volume has only block 0."""
        return self.copies.get(volume, (self.first, 0))

    def update(self, groups: Collection[tuple[frozenset[str], bool]], now: float) -> None:
        """Give each node the blocks that it has at the nominal time `now`.

        `groups` are the volumes of connected nodes, each with whether their validators can make blocks. At most one group
        can.
        """
        for volume in self.front:  # until now they have got each block
            branch, _ = self.copy(volume)
            self.copies[volume] = (branch, int(branch.newest(now, self.period)))
        growing_branches = {branch for branch, _ in self.copies.values() if branch.making}
        self.front = frozenset()
        active = None
        for volumes, makes in groups:
            branch, newest = max((self.copy(volume) for volume in volumes), key=lambda copy: copy[1])
            if makes:
                if int(branch.newest(now, self.period)) > newest:  # only nodes elsewhere have the later blocks
                    self._forks += 1
                    branch = Branch(f"/{self._forks}", branch, newest, float(newest))
                self.front = volumes
                active = branch
            self.copies.update(dict.fromkeys(volumes, (branch, newest)))
        for branch in growing_branches - {active}:
            branch.turn(False, now, self.period)
        if active is not None:
            active.turn(True, now, self.period)


@dataclass(slots=True)
class NodeVolumes:
    """The volume of each node, which identifies its blocks."""

    #: pod UID -> the UID of the claim for the node's volume
    _claims: dict[str, str] = field(default_factory=dict)
    #: the key of a node -> the UID of its last claim
    _last: dict[str, str] = field(default_factory=dict)

    def identify(self, blocks: Blocks, site: Site, pod: Object, key: str) -> str:
        """The UID of a node's claim, or of its pod if it has no volume. `key` identifies the node.

        A claim that is older than its StatefulSet is new to the ledger only if a backup was restored. Its volume has
        the blocks of the node's former one.
        """
        meta = pod["metadata"]
        if meta["uid"] in self._claims:
            return self._claims[meta["uid"]]
        claim_objects = [site.view.get("PersistentVolumeClaim", meta["namespace"], name) for name in claim_names(pod)]
        if not claim_objects or claim_objects[0] is None:
            return str(meta["uid"])
        claim = str(claim_objects[0]["metadata"]["uid"])
        former = self._last.get(key)
        if claim not in blocks.copies and former in blocks.copies and is_restored(site.view, pod, claim_objects[0]):
            blocks.copies[claim] = blocks.copies[former]
        self._claims[meta["uid"]] = self._last[key] = claim
        return claim
