"""How a platform reads the state of its nodes, for the verdict whether its ledger takes transactions."""

from __future__ import annotations

from collections.abc import Callable, Mapping, Sequence
from dataclasses import dataclass

from bevel_tui.records.snapshot import LedgerFigures


@dataclass(frozen=True, slots=True, kw_only=True)
class NodeMetrics:
    """The page ``/metrics`` at `port` of the nodes with `roles`.

    Both readers get a record that names the node, and return copies with figures: one for each channel, or none.
    """

    port: int
    roles: frozenset[str]
    read_page: Callable[[str, LedgerFigures], Sequence[LedgerFigures]]
    read_facts: Callable[[Mapping[str, str], LedgerFigures], Sequence[LedgerFigures]]
    """Reads the facts of the node's checks. They serve users who may not forward ports, and earlier snapshots."""
    block_period: float = 0.0
    """Seconds between the blocks of an idle chain. 0 if only transactions make blocks."""
    longest_pause: float = 0.0
    """The same while as many voters are down as the ledger tolerates."""
    foreign_contracts: frozenset[str] = frozenset()
    """Contracts whose servers are not part of the network."""
