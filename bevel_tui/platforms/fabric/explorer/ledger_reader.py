"""Read the blocks and block heights of a Fabric network's channels.

Each channel's blocks are read by a pod in one member organization. Heights come from the operations services of all
nodes.
"""

from __future__ import annotations

import re
from collections.abc import AsyncGenerator, Collection, Iterator, Mapping, Sequence
from contextlib import aclosing
from datetime import UTC, datetime
from typing import NamedTuple

from bevel_tui.platforms.common.access.ledger_access import WATCH, LedgerAccess, PodUnavailable
from bevel_tui.platforms.common.pod_commands import PodCommand
from bevel_tui.platforms.fabric.explorer.ledger_blocks import BlockParts, parse_line
from bevel_tui.platforms.fabric.explorer.ledger_heights import (
    OPERATIONS,
    FabricNode,
    Heights,
    follow_node,
    list_nodes,
    select_channels,
)
from bevel_tui.platforms.fabric.explorer.ledger_script import find_command, follow_command
from bevel_tui.platforms.fabric.steps.release_builder import FabricView, msp_id
from bevel_tui.reachability.joined_streams import join_streams
from bevel_tui.records.ledger import LedgerBlock, LedgerQuery, LedgerTransaction, NodeHeight
from bevel_tui.records.network import Network, Organization

#: the timeout for finding a block
_SEARCH_SECONDS = 180
#: how long to wait before retrying a pod that the cluster rejected
_RETRY_SECONDS = 30.0


class ChannelGroup(NamedTuple):
    """A set of channels that one pod reads.

    `readers` are the organizations that can run the pod, in order of preference.
    """

    channels: tuple[str, ...]
    readers: tuple[Organization, ...]


def group_channels(view: FabricView, clusters: Collection[str], channel: str = "") -> list[ChannelGroup]:
    """Split all channels, or only the given one, into as few groups as possible.

    Raise PodUnavailable if no organization in `clusters` can read any of them.
    """
    candidates = [o for o in view.network.organizations if o.managed and o.cluster in clusters]
    unread = select_channels(view.network, channel)
    groups = []
    while group := _find_largest_group(candidates, unread):
        groups.append(group)
        for name in group.channels:
            del unread[name]
    if not groups:
        what = f"channel {channel}" if channel else "the channels"
        raise PodUnavailable(f"no member of {what} has an administrator in a cluster that this machine can reach")
    return groups


def _find_largest_group(
    candidates: Sequence[Organization], members: Mapping[str, Sequence[str]]
) -> ChannelGroup | None:
    """Return the largest group of channels that one candidate belongs to, or None if no candidate is in a channel."""
    joined = {
        candidate.name: tuple(channel for channel, names in members.items() if candidate.name in names)
        for candidate in candidates
    }
    largest = max(joined.values(), key=len, default=())
    readers = tuple(candidate for candidate in candidates if joined[candidate.name] == largest)
    return ChannelGroup(largest, readers) if largest else None


async def follow(
    network: Network, access: LedgerAccess, query: LedgerQuery
) -> AsyncGenerator[NodeHeight | LedgerBlock]:
    """Yield blocks and node heights as they are read. See `LedgerReader.follow`."""
    view = FabricView(network)
    groups = group_channels(view, access.clusters, query.channel)
    reached = {node.endpoint.service: node for node in await access.nodes(OPERATIONS) if node.target is not None}
    nodes = list_nodes(view, query.channel)
    heights = Heights(follows=query.follow)
    internal_nodes = [node for node in nodes if node.operations not in reached]
    streams: list[AsyncGenerator[NodeHeight | LedgerBlock]] = [
        _GroupReader(view, access, query, group, heights, internal_nodes, has_heights=bool(reached)).follow()
        for group in groups
    ]

    def poll_nodes() -> list[AsyncGenerator[NodeHeight | LedgerBlock]]:
        return [follow_node(heights, n, access, reached[n.operations]) for n in nodes if n.operations in reached]

    async with aclosing(join_streams(streams + poll_nodes())) as items:
        async for item in items:
            yield item
    # Query the nodes again: a busy channel grows while the pod starts, so their first responses would make them seem
    # behind.
    async with aclosing(join_streams(poll_nodes())) as items:
        async for item in items:
            yield item


class _GroupReader:
    """Follows the channels of one group.

    `nodes` are the nodes whose metrics are only reachable from within their cluster. `has_heights` means that other
    nodes report their heights directly, so reading can continue even if the pod is rejected.
    """

    def __init__(
        self,
        view: FabricView,
        access: LedgerAccess,
        query: LedgerQuery,
        group: ChannelGroup,
        heights: Heights,
        nodes: Sequence[FabricNode],
        *,
        has_heights: bool,
    ) -> None:
        self._view = view
        self._access = access
        self._query = query
        self._group = group
        self._has_heights = has_heights
        self._heights = heights
        self._nodes = {node.operations: node for node in nodes}
        #: keyed by in-cluster address
        self._peers = {f"{n.release}.{view.namespace(n.organization)}:7051": n for n in list_nodes(view) if not n.role}
        self._parts = BlockParts(names_by_msp(view.network))
        #: the next block to read in each channel
        self._starts = dict.fromkeys(group.channels, -query.blocks)
        #: the height of each channel when a peer first responded
        self._ends: dict[str, int] = {}

    async def follow(self) -> AsyncGenerator[NodeHeight | LedgerBlock]:
        """Yield blocks and height changes. When a pod exits, start another one where it left off."""
        while True:
            refusals: list[tuple[Organization, PodUnavailable]] = []
            for reader in self._group.readers:
                try:
                    async with aclosing(self._run_pods(reader)) as items:
                        async for item in items:
                            yield item
                    if self._query.follow or not self._list_unread():
                        break
                except PodUnavailable as error:
                    refusals.append((reader, error))
            all_refused = len(refusals) == len(self._group.readers)
            if all_refused and not self._has_heights:
                raise refusals[0][1]
            if all_refused:
                for height in self._report_refusals(refusals):
                    yield height
            if not self._query.follow:
                return
            await self._access.pause(_RETRY_SECONDS if all_refused else 1.0)

    async def _run_pods(self, reader: Organization) -> AsyncGenerator[NodeHeight | LedgerBlock]:
        """Run a reader's pod, and another one if a long list of blocks is cut off by the pod's deadline."""
        while True:
            unread = self._list_unread()
            async with aclosing(self._access.lines(self._make_command(reader))) as lines:
                async for line in lines:
                    for item in self._read_line(reader, line):
                        yield item
            if self._query.follow or self._list_unread() in ({}, unread):
                return

    def _list_unread(self) -> dict[str, int]:
        """Return the next block of each channel that has more to read, or in which no peer has responded."""
        unread = {}
        for channel, start in self._starts.items():
            if self._query.follow or channel not in self._ends or 0 <= start < self._ends[channel]:
                unread[channel] = start
        return unread

    def _report_refusals(self, refusals: Sequence[tuple[Organization, PodUnavailable]]) -> Iterator[NodeHeight]:
        for reader, refusal in refusals:
            problem = f"its blocks cannot be read: {refusal.problem.cause}"
            for peer in self._peers.values():
                if peer.organization is reader:
                    for channel in self._group.channels:
                        yield from self._heights.record_blocks_problem(peer, channel, problem)

    def _make_command(self, reader: Organization) -> PodCommand:
        since = self._query.since
        return follow_command(
            self._view,
            reader,
            self._list_unread(),
            seconds=WATCH,
            since="" if since is None else datetime.fromtimestamp(since, UTC).strftime("%Y-%m-%dT%H:%M:%S"),
            follow=self._query.follow,
            metrics=[node.operations for node in self._nodes.values() if node.organization.cluster == reader.cluster],
        )

    def _read_line(self, reader: Organization, line: str) -> Iterator[NodeHeight | LedgerBlock]:
        document = parse_line(line)
        if document is None:
            return
        if "metrics" in document:
            yield from self._heights.read_metrics(self._nodes[document["node"]], document["metrics"])
            return
        peer = self._peers[document["node"]]
        channel = document["channel"]
        if "problem" in document:
            yield from self._heights.record_blocks_problem(peer, channel, document["problem"])
        elif "height" in document:
            self._ends.setdefault(channel, document["height"])
            yield from self._heights.read_block(peer, channel, document["height"] - 1)
        elif (block := self._parts.add(document)) is not None:
            self._starts[channel] = block.number + 1
            yield from self._heights.read_block(peer, channel, block.number)
            yield block


async def read(
    network: Network, access: LedgerAccess, name: str, channel: str
) -> LedgerBlock | LedgerTransaction | None:
    """Find a block or a transaction (see `LedgerReader.read`).

    A search by block hash only covers the most recent blocks.
    """
    view = FabricView(network)
    wanted = name.lower().removeprefix("0x")
    if not re.fullmatch(r"[0-9a-f]{1,64}", wanted):
        return None
    for group in group_channels(view, access.clusters, channel):
        parts = BlockParts(names_by_msp(network))
        async with aclosing(_search_group(view, access, group, wanted)) as lines:
            async for line in lines:
                block = parts.add_line(line)
                if block is None:
                    continue
                if wanted in {str(block.number), block.hash}:
                    return block
                for transaction in block.transactions:
                    if transaction.id == wanted:
                        return transaction
    return None


async def _search_group(view: FabricView, access: LedgerAccess, group: ChannelGroup, name: str) -> AsyncGenerator[str]:
    """Yield the output of the first search pod that a cluster accepts. Raise PodUnavailable if all are rejected."""
    for reader in group.readers:
        command = find_command(view, reader, group.channels, name, seconds=_SEARCH_SECONDS)
        try:
            async with aclosing(access.lines(command)) as lines:
                async for line in lines:
                    yield line
            return
        except PodUnavailable:
            if reader is group.readers[-1]:
                raise


def names_by_msp(network: Network) -> dict[str, str]:
    """Return the names of the preset's organizations, keyed by MSP ID."""
    return {msp_id(organization): organization.name for organization in network.organizations}
