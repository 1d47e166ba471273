"""The newest blocks of Fabric's peers and orderers, from the metrics of their operations services."""

from __future__ import annotations

from collections.abc import AsyncGenerator, Iterator
from dataclasses import dataclass

from bevel_tui.platforms.common.access.ledger_access import LedgerAccess, NodeAccess
from bevel_tui.platforms.fabric.health.node_figures import read_page
from bevel_tui.platforms.fabric.names import channels
from bevel_tui.platforms.fabric.steps.release_builder import FabricView
from bevel_tui.reachability.protocols.http import http
from bevel_tui.reachability.protocols.streams import ProbeError
from bevel_tui.records.ledger import NodeHeight
from bevel_tui.records.network import Network, Organization

OPERATIONS = "fabric-operations"
#: seconds between two readings of the metrics if no block arrives
_PAUSES = 5


@dataclass(frozen=True, slots=True)
class FabricNode:
    """A peer or an orderer. `operations` is the address of its metrics inside the cluster."""

    organization: Organization
    release: str
    #: "orderer", or empty for a peer
    role: str
    channels: tuple[str, ...]
    operations: str


def list_nodes(view: FabricView, channel: str = "") -> list[FabricNode]:
    """All peers and orderers with their channels, or only those of one channel."""
    selected = select_channels(view.network, channel)
    nodes = []
    for organization in view.network.organizations:
        joined = tuple(name for name, participants in selected.items() if organization.name in participants)
        for release in view.list_nodes(organization):
            role, names = ("orderer", tuple(selected)) if release.role == "orderer" else ("", joined)
            if names:
                operations = f"{release.name}.{view.namespace(organization)}:9443"
                nodes.append(FabricNode(organization, release.name, role, names, operations))
    return nodes


def select_channels(network: Network, name: str) -> dict[str, tuple[str, ...]]:
    """The participants of the channel with this name, or of all channels if it is empty."""
    return {channel.name: channel.participants for channel in channels(network) if name in ("", channel.name)}


@dataclass(slots=True)
class _Height:
    """What is known about a node in one channel."""

    height: int | None = None
    role: str = ""
    #: why the metrics tell no height, and why a pod cannot read blocks from the node
    metrics_problem: str = ""
    blocks_problem: str = ""
    has_given_blocks: bool = False
    reported: NodeHeight | None = None


class Heights:
    """The newest block of each node in each channel, as far as it is known. The methods yield what they change."""

    def __init__(self, *, follows: bool) -> None:
        self.follows = follows
        #: how many blocks have been read
        self.blocks = 0
        self._heights: dict[tuple[str, str, str], _Height] = {}

    def read_metrics(self, node: FabricNode, metrics: str) -> Iterator[NodeHeight]:
        """Read the heights in a node's metrics."""
        by_channel = {figures.channel: figures for figures in read_page(metrics)}
        for channel in node.channels:
            state = self._find(node, channel)
            figures = by_channel.get(channel)
            if figures is not None and (height := figures.height) is not None:
                # the metrics may be older than the newest block that was read
                state.height = max(height, state.height or 0) if state.has_given_blocks else height
                state.metrics_problem = ""
                state.role = "leading orderer" if figures.is_leader else node.role
            else:
                state.metrics_problem = "its metrics do not report the height of this channel"
            yield from _report(node, channel, state)

    def read_silence(self, node: FabricNode, problem: str) -> Iterator[NodeHeight]:
        """Note why a node's metrics cannot be read."""
        for channel in node.channels:
            state = self._find(node, channel)
            state.metrics_problem = problem
            yield from _report(node, channel, state)

    def read_block(self, node: FabricNode, channel: str, number: int) -> Iterator[NodeHeight]:
        """Note that a peer has this block."""
        self.blocks += 1
        state = self._find(node, channel)
        state.height = max(number, -1 if state.height is None else state.height)
        state.has_given_blocks = True
        state.blocks_problem = ""
        yield from _report(node, channel, state)

    def refuse_blocks(self, node: FabricNode, channel: str, problem: str) -> Iterator[NodeHeight]:
        """Note why the blocks of a peer cannot be read."""
        state = self._find(node, channel)
        state.blocks_problem = problem
        yield from _report(node, channel, state)

    def _find(self, node: FabricNode, channel: str) -> _Height:
        return self._heights.setdefault((node.organization.name, node.release, channel), _Height(role=node.role))


def _report(node: FabricNode, channel: str, state: _Height) -> Iterator[NodeHeight]:
    problem = state.blocks_problem or ("" if state.has_given_blocks else state.metrics_problem)
    height = NodeHeight(
        node=node.release,
        organization=node.organization.name,
        cluster=node.organization.cluster,
        channel=channel,
        height=state.height,
        role=state.role,
        problem=problem,
    )
    if height != state.reported:
        state.reported = height
        yield height


async def follow_node(
    heights: Heights, node: FabricNode, access: LedgerAccess, reached: NodeAccess
) -> AsyncGenerator[NodeHeight]:
    """Yield what changes at a node that is reached from this machine: every few seconds, and soon after a new block."""
    while True:
        seen_blocks = heights.blocks
        metrics, problem = await _read_metrics(reached)
        for height in heights.read_metrics(node, metrics) if not problem else heights.read_silence(node, problem):
            yield height
        if not heights.follows:
            return
        for _ in range(_PAUSES):
            await access.pause(1.0)
            if heights.blocks != seen_blocks:
                break


async def _read_metrics(node: NodeAccess) -> tuple[str, str]:
    """A node's metrics, or why there are none."""
    if node.target is None:
        return "", "only pods in its cluster can reach it"
    try:
        answer = await http(node.target, None, False, {}, path="/metrics")
    except ProbeError as error:
        return "", error.words
    return (answer.text, "") if answer.status == 200 else ("", f"it publishes no metrics (HTTP {answer.status})")
