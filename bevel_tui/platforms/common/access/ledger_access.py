"""How a platform's `ledger_reader` reaches the ledger: connections through gateways, and commands in pods.

A reader uses the same ways as `bevel-tui check` and needs no other rights. Nodes that a gateway exposes are read from this
machine:

    for node in await access.nodes("json-rpc"):
        if node.target is not None:
            block = await call(node.target, node.trust, node.endpoint.over_tls, "eth_getBlockByNumber", ...)

What only a pod can read is printed by a script, one JSON line for each block, as long as the script runs:

    async with aclosing(access.lines(PodCommand(cluster="east", role="fabric-ledger", seconds=WATCH, ...))) as lines:
        async for line in lines:
            yield parse_block(line)

The pod is deleted when the generator is closed, and by the cluster after `PodCommand.seconds`. When the lines end, the
reader starts another pod from the next block. In the sandbox the container does what
`CONTAINERS["role <role>"]` in `sandbox/ledgers/LEDGER/programs.py` does.
"""

from __future__ import annotations

from collections.abc import AsyncGenerator, Awaitable, Callable, Sequence
from dataclasses import dataclass
from typing import TYPE_CHECKING, Protocol

from bevel_tui.records.problem import Problem, ProblemError

if TYPE_CHECKING:
    from bevel_tui.platforms.common.pod_commands import PodAnswer, PodCommand
    from bevel_tui.reachability.protocols.streams import Target
    from bevel_tui.reachability.protocols.tls import Trust
    from bevel_tui.records.objects import Object
    from bevel_tui.records.steps import Endpoint

#: `PodCommand.seconds` of a pod that follows a ledger. A pod whose reader was killed lives as long
WATCH = 1800


class LedgerUnreadable(ProblemError):  # noqa: N818 - named after the event
    """No node can be read. `reason` is a sentence without a full stop, and `remedy` says what helps."""

    def __init__(self, reason: str, remedy: str | None = None) -> None:
        super().__init__(Problem(reason, remedy or ""))


class PodUnavailable(LedgerUnreadable):
    """A cluster or the user's rights do not allow a pod."""


async def find_first_block(read_time: Callable[[int], Awaitable[float]], newest: int, since: float) -> int:
    """The number of the first block whose time is `since` or later, or `newest` if there is none.

    `read_time` returns the time of a block, in seconds since the epoch, and is called about log2(newest) times.
    """
    low = 0
    high = newest
    while low < high:
        middle = (low + high) // 2
        if await read_time(middle) < since:
            low = middle + 1
        else:
            high = middle
    return low


@dataclass(frozen=True, slots=True)
class NodeAccess:
    """A node of the network, and how it is reached from this machine."""

    endpoint: Endpoint
    target: Target | None
    """None: only pods in its cluster reach it, at `endpoint.service` or `endpoint.health`."""
    trust: Trust | None = None


class LedgerAccess(Protocol):
    """The clusters in which a ledger is read."""

    @property
    def clusters(self) -> Sequence[str]:
        """Those of ours that can be read, by name."""
        ...

    async def nodes(self, probe: str) -> Sequence[NodeAccess]:
        """The nodes whose `Endpoint.probe` is `probe`, in the order of the preset."""
        ...

    async def list_objects(self, cluster: str, kind: str, namespace: str, labels: str) -> Sequence[Object]:
        """The objects of a kind in the API group ``v1`` that match a label selector. Raises BevelError."""
        ...

    async def pause(self, seconds: float) -> None:
        """Wait between two requests for new blocks, where a node cannot announce them."""
        ...

    async def run(self, command: PodCommand) -> PodAnswer:
        """Run a command that ends by itself, and delete its pod. Never raises for what a cluster refuses."""
        ...

    def lines(self, command: PodCommand) -> AsyncGenerator[str]:
        """Yield what a command prints, while it runs. Close the generator (`contextlib.aclosing`) to delete the pod.

        Raises PodUnavailable.
        """
        ...
