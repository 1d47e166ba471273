"""How a platform reads the state of its nodes, for the verdict whether its ledger takes transactions."""

from __future__ import annotations

import re
from collections.abc import Awaitable, Callable, Container, Mapping, Sequence
from dataclasses import dataclass
from typing import NamedTuple

from bevel_tui.platforms.common.quorums import LedgerNode
from bevel_tui.reachability.protocols.streams import Target
from bevel_tui.records.snapshot import LedgerFigures, ProgramState, RequestCounts, RequestStep

_LABEL = re.compile(r'(\w{1,100})="([^"]*)"')


class Sample(NamedTuple):
    """One line of a page of metrics."""

    name: str
    labels: Mapping[str, str]
    value: int

    def has_labels(self, **labels: str) -> bool:
        """Whether it has at least these labels."""
        return labels.items() <= self.labels.items()


def read_samples(page: str, *names: str) -> list[Sample]:
    """The lines of these metrics in Prometheus' text format. Values that are negative or no numbers are left out."""
    # a search for the line break is many times faster than one for the start of a line
    line = rf"\n({'|'.join(names)})(?:\{{([^}}\n]*)\}})? (\d{{1,30}}(?:\.\d+)?(?:[eE]\+?\d\d?)?)(?!\S)"
    matches = re.findall(line, f"\n{page}")
    return [Sample(name, dict(_LABEL.findall(labels)), int(float(value))) for name, labels, value in matches]


def count_outcomes(
    step: RequestStep, passed: int, errors: Mapping[str, int], failures: Container[str], waiting: int = 0
) -> RequestCounts:
    """`errors` are numbers of requests by the node's name for their error. `failures` are the names that no client causes."""
    failed = {name: count for name, count in errors.items() if name in failures}
    refused = sum(errors.values()) - sum(failed.values())
    names = tuple(sorted(failed or errors))
    return RequestCounts(
        step, passed=passed, failed=sum(failed.values()), refused=refused, waiting=waiting, errors=names
    )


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


class RelayedRead(NamedTuple):
    """A read for the nodes of an organization. With a `contract`, these pass it on to that contract."""

    organization: str
    channel: str
    contract: str = ""


class ReadOutcome(NamedTuple):
    """`detail` is the error of a read that got no answer."""

    state: ProgramState
    detail: str = ""


@dataclass(frozen=True, slots=True)
class Relay:
    """How the nodes with a `role` pass a read on, which tests the way to other organizations and to contracts.

    - `secret`: the name of the Secret with the node's identity. It contains ``{release}``.
    - `list_partners`: a read for each organization that the nodes of an organization must reach.
    - `ask`: gets the node, the Secret's data, the way to `port` and the reads. Returns the outcomes that say something about the
      way. Raises ProbeError, or KeyError and ValueError for a Secret that it cannot use.
    """

    role: str
    port: int
    secret: str
    list_partners: Callable[[str], Sequence[RelayedRead]]
    ask: Callable[
        [LedgerNode, Mapping[str, bytes], Target, Sequence[RelayedRead]], Awaitable[Mapping[RelayedRead, ReadOutcome]]
    ]


@dataclass(frozen=True, slots=True, kw_only=True)
class NodeMetrics:
    """The page ``/metrics`` at `port` of the nodes with `roles`.

    `read_page` gets a record that names the node, and returns copies with figures: one for each channel, or none.
    """

    port: int
    roles: frozenset[str]
    read_page: Callable[[str, LedgerFigures], Sequence[LedgerFigures]]

    read_requests: Callable[[str], Sequence[RequestCounts]]
    """Reads from the page what clients have met. Every page of a node gives the same steps."""
    list_channels: Callable[[LedgerNode], Sequence[str]] = lambda node: ()
    """The channels that a node with metrics must have joined."""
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

    def choose_patience(self, timeout: float) -> float:
        """Seconds for which the requests of clients may wait, where a node must answer within `timeout`."""
        return max(timeout, self.longest_wait or 0.0)

    def list_programs(self, role: str, containers: Container[str]) -> tuple[Program, ...]:
        """The programs in the pod of a node. The one with the metrics has the name of the role."""
        programs = [Program(role, role, self.port, "/metrics")] if role in self.roles else []
        programs += (one for one in self.other_programs if one.role == role)
        return tuple(one for one in programs if not one.container or one.container in containers)
