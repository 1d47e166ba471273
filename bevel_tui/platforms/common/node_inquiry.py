"""How to learn whether a ledger works if its nodes have no usable metrics.

The requests are those of the ledger's checks, but go through forwarded ports, so they need no gateway.
"""

from __future__ import annotations

from collections.abc import Awaitable, Callable, Mapping
from dataclasses import dataclass
from typing import NamedTuple

from bevel_tui.platforms.common.node_questions import QuestionSession
from bevel_tui.platforms.common.quorums import LedgerNode
from bevel_tui.records.network import Network
from bevel_tui.records.snapshot import LedgerMetrics

#: the `ProcessQueryResult.program` of a `NodeDirectory`
DIRECTORY = "directory"


class BlockPace(NamedTuple):
    """The seconds between the blocks of an idle ledger, normally and at most. `noun` is what stands for a block."""

    period: float
    longest_pause: float
    noun: str = "block"


class NodeDirectory(NamedTuple):
    """A service that must list the nodes before they can use each other.

    `locate` returns its release and its pod. `ask` raises ProbeError of the kind ``unlisted`` if a node is missing.
    """

    locate: Callable[[Network], tuple[LedgerNode, str]]
    ask: Callable[[QuestionSession], Awaitable[object]]


@dataclass(frozen=True, slots=True, kw_only=True)
class NodeInquiry:
    """What to ask a ledger's nodes. The coroutines raise NotAskedError, ProbeError or OSError if they get no answer."""

    ask: Callable[[QuestionSession], Awaitable[LedgerMetrics | None]]
    """Returns the node's newest final block and its peers, or None if the node responds but has no block to report."""
    find_pace: Callable[[Network], BlockPace | None] = lambda network: None
    """None if the ledger does nothing while it is idle."""
    list_addresses: Callable[[QuestionSession], Awaitable[Mapping[str, tuple[str, int]]]] | None = None
    """For nodes that report no peers: the host and port at which the other clusters reach each node, by release."""
    directory: NodeDirectory | None = None
