"""The interface through which a platform asks its nodes what their metrics do not show.

All questions for all nodes run concurrently. The questions for one node get the same `QuestionSession`, so they need only
one forwarded port, one connection and one read of each Secret between them.
"""

from __future__ import annotations

from collections.abc import Awaitable, Callable, Mapping, Sequence
from contextlib import AbstractAsyncContextManager
from dataclasses import dataclass, field
from typing import NamedTuple, Protocol, TypeVar

from bevel_tui.platforms.common.client_routes import ClientRoute
from bevel_tui.platforms.common.quorums import LedgerNode
from bevel_tui.reachability.protocols.streams import Target
from bevel_tui.records.chain_activity import ChainActivity
from bevel_tui.records.client_trials import ClientTrial, TrialStage
from bevel_tui.records.ledger_configuration import LedgerConfiguration
from bevel_tui.records.network import Network
from bevel_tui.records.snapshot import LedgerMetrics

_Shared = TypeVar("_Shared")


class NotAskedError(Exception):
    """A node cannot be asked. The message completes the sentence "It was not tested, because ...".

    `reason` is ``forbidden``, ``missing`` (a Secret), ``unusable`` (its content), or ``cluster-error`` (any other
    failure of the API server). None of them says anything about the node.
    """

    def __init__(self, reason: str, detail: str, *, is_about_port: bool = False) -> None:
        super().__init__(detail)
        self.is_about_port = is_about_port
        self.reason = reason


class NodeReply(NamedTuple):
    """The answer to a question. Its fields are stored in the node's `ProcessQueryResult`."""

    trials: tuple[ClientTrial, ...] = ()
    activity: ChainActivity | None = None
    configurations: tuple[LedgerConfiguration, ...] = ()


class QuestionSession(Protocol):
    """Access to one node during one round of questions. Everything is opened on first use, and at most once."""

    @property
    def network(self) -> Network:
        """The node's network."""

    @property
    def node(self) -> LedgerNode:
        """The node that is being asked."""

    @property
    def seconds(self) -> float:
        """The timeout for one request."""

    @property
    def earlier(self) -> NodeReply:
        """What the node reported in the previous round. It is empty if the node has restarted since."""

    def read_time(self) -> float:
        """Return the time on the clock of the node's cluster, which is what the node expects in a signed request."""

    async def pause(self, seconds: float) -> None:
        """Wait before repeating a request."""

    async def read_startup_log(self, container: str) -> Sequence[str]:
        """Return the first lines of a container's log, or none if they cannot be read."""

    async def read_figures(self) -> Sequence[LedgerMetrics]:
        """Return this round's metrics of all nodes, without waiting more than a second for slow ones."""

    async def forward_port(self, port: int) -> Target:
        """Return the target for a port of the node's pod. Raise NotAskedError."""

    async def read_secret(self, name: str) -> Mapping[str, bytes]:
        """Return the data of a Secret in the node's namespace. Raise NotAskedError."""

    async def read_config_map(self, name: str) -> Mapping[str, str]:
        """Return the data of a ConfigMap in the node's namespace, or nothing if it cannot be read."""

    async def share(self, open_shared: Callable[[QuestionSession], AbstractAsyncContextManager[_Shared]]) -> _Shared:
        """Enter `open_shared(self)` for the rest of the round. Every caller gets the same value or error."""


class WriteTest(NamedTuple):
    """The part of a transaction that writes nothing, as an application sends it to the endpoint with this `probe`.

    `ask` finds the node's other trials in the session's `earlier`. It raises NotAskedError, ProbeError or OSError if it
    cannot send its requests. On a node that lacks the `correction`, the test could do harm, so it is not made.
    """

    probe: str
    stage: TrialStage
    ask: Callable[[QuestionSession, ClientRoute], Awaitable[Sequence[ClientTrial]]]
    correction: str = ""


@dataclass(frozen=True, slots=True)
class NodeQuestion:
    """A question for every running node that has one of `roles`.

    If `ask` times out, or raises NotAskedError, ProbeError, GrpcError or OSError, its report is `fallback`. While the
    ledger is healthy, a dashboard repeats a question that `is_logged` by the node only about once a minute, and keeps
    its last report. A `write_test` follows it at the one node that each organization's applications use.
    """

    roles: frozenset[str]
    ask: Callable[[QuestionSession], Awaitable[NodeReply]]
    is_logged: bool = True
    fallback: NodeReply = field(default_factory=NodeReply)
    write_test: WriteTest | None = None
