"""How a platform reads the state of its nodes, for the verdict whether its ledger takes transactions."""

from __future__ import annotations

from collections.abc import Awaitable, Callable, Collection, Container, Mapping, Sequence
from dataclasses import dataclass

from bevel_tui.platforms.common.quorums import LedgerNode
from bevel_tui.reachability.protocols.streams import Target
from bevel_tui.records.snapshot import LedgerFigures


@dataclass(frozen=True, slots=True)
class Program:
    """A program in the pods of the nodes with a `role`, and a request that only a working program answers.

    - `path`: of an HTTP request. None: the program is a gRPC server without TLS.
    - `container`: only pods with this container have the program.
    - `witness`: the name of the node's endpoint whose check also asks this program.
    - `is_for_clients`: only clients need it. The node votes and follows the chain without it.
    """

    name: str
    role: str
    port: int
    path: str | None = None
    container: str = ""
    witness: str = ""
    is_for_clients: bool = False


@dataclass(frozen=True, slots=True)
class Relay:
    """How the nodes with a `role` pass a read to the nodes of other organizations, which tests the way to those.

    - `secret`: the name of the Secret with the node's identity. It contains ``{release}``.
    - `list_partners`: the organizations that the nodes of an organization must reach.
    - `ask`: gets the node, the Secret's data and the way to `port`. Returns the failure for each partner that was tried, or an
      empty text for one that has answered. Raises ProbeError, or KeyError and ValueError for a Secret that it cannot use.
    """

    role: str
    port: int
    secret: str
    list_partners: Callable[[str], Collection[str]]
    ask: Callable[[LedgerNode, Mapping[str, bytes], Target], Awaitable[Mapping[str, str]]]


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
    longest_wait: float | None = None
    """Seconds within which a transaction in a node's pool gets into a block while all voters work. None without such pools."""
    tolerated_lag: int | None = None
    """A node that lacks more blocks refuses transactions until it has downloaded them. None if nodes never do that."""
    foreign_contracts: frozenset[str] = frozenset()
    """Contracts whose servers are not part of the network."""
    other_programs: tuple[Program, ...] = ()
    """Programs without these metrics that a transaction needs."""
    client_endpoint: str = "rpc"
    """The name of a node's endpoint that carries transactions."""
    relay: Relay | None = None
    """Needed where a node can look healthy although it cannot open connections."""

    def list_programs(self, role: str, containers: Container[str]) -> tuple[Program, ...]:
        """The programs in the pod of a node. The one with the metrics has the name of the role."""
        programs = [Program(role, role, self.port, "/metrics")] if role in self.roles else []
        programs += (one for one in self.other_programs if one.role == role)
        return tuple(one for one in programs if not one.container or one.container in containers)
