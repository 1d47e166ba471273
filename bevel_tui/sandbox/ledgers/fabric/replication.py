"""Simulates how a channel's blocks reach the volumes of its orderers and peers, and what happens if copies disagree.

Raft assumes that no voter forgets an entry. If orderers with older volumes form a majority, a real election can go
either way, and the sandbox always takes the bad one: they continue from their own last block. Their leader then panics
when it meets an orderer with more blocks. A peer with more blocks notices nothing until the orderers pass its height,
and then panics too.
"""

from __future__ import annotations

from collections.abc import Iterable, Mapping
from dataclasses import replace

from bevel_tui.sandbox.ledgers.fabric import blocks, private_data, slow_nodes
from bevel_tui.sandbox.ledgers.fabric.blocks import RunningNode
from bevel_tui.sandbox.ledgers.fabric.ledgers import ChannelCopy, Ledgers, SimulatedChannel, WrittenBlock
from bevel_tui.sandbox.workloads.connections import are_separated
from bevel_tui.sandbox.workloads.shared_state import World

#: How long an orderer with an older volume runs before it catches up.
ELECTION_SECONDS = 5.0
#: [go.etcd.io/etcd/raft: raft.go, maybeSendAppend]
SNAPSHOT_PANIC = "panic: need non-empty snapshot"


def read_copy(world: World, channel: SimulatedChannel, node: str) -> ChannelCopy:
    """Return the blocks that a node has now."""
    synchronize(world, channel)
    return _get_copy(world, channel, node)


def read_channel(world: World, channel: SimulatedChannel, node: str) -> SimulatedChannel:
    """Return the channel as a node knows it, for reading only."""
    copy = read_copy(world, channel, node)
    if copy.blocks == channel.blocks:
        return channel
    view = replace(channel)
    view.continue_from(copy)
    return view


def append_block(world: World, channel: SimulatedChannel, block: WrittenBlock) -> None:
    """Commit a block, and deliver it to every node that can receive it."""
    orderers = blocks.running_nodes(world, blocks.ORDERER_PORT)
    channel.blocks += (block,)
    for orderer in _list_voters(world, channel, orderers) or channel.orderers:
        if channel.head.contains(_get_copy(world, channel, orderer)):
            _set_copy(world, channel, orderer, channel.head)
    synchronize(world, channel)


async def synchronize_later(world: World) -> None:
    """Let a node that is starting catch up, even if nobody queries it."""
    await world.clock.sleep(ELECTION_SECONDS + 1)
    for channel in world.ledger(Ledgers).channels.values():
        synchronize(world, channel)


def synchronize(world: World, channel: SimulatedChannel, *, ends_election: bool = False) -> None:
    """Bring all running nodes up to date. Set `ends_election` before a write, which would wait for the leader."""
    copies = [_get_copy(world, channel, node) for node in channel.orderers | channel.evicted | channel.peers]
    if all(copy.blocks == channel.blocks for copy in copies):
        channel.replaced -= channel.orderers
        return
    orderers = blocks.running_nodes(world, blocks.ORDERER_PORT)
    if ends_election or not is_electing(world, channel, orderers):
        _replicate(world, channel, orderers)
    _deliver(world, channel, orderers)


def is_electing(world: World, channel: SimulatedChannel, orderers: Mapping[str, RunningNode]) -> bool:
    """Return whether the quorum depends on orderers that have just started with other volumes and unequal blocks."""
    if not channel.replaced:
        return False
    voters = _list_voters(world, channel, orderers)
    if len({_get_copy(world, channel, voter).height for voter in voters}) < 2:
        return False
    settled = set(voters)
    for voter in channel.replaced.intersection(voters):
        if world.clock.now() < world.ready_since[orderers[voter].pod["metadata"]["uid"]] + ELECTION_SECONDS:
            settled.remove(voter)
    return 2 * len(settled) <= len(channel.consenters)


def is_outrun(world: World, channel: SimulatedChannel, leader: str, others: Iterable[str]) -> bool:
    """Return whether an orderer would win an election against one that has committed more blocks."""
    if leader not in channel.orderers:
        return False
    own = _get_copy(world, channel, leader)
    copies = [_get_copy(world, channel, other) for other in channel.orderers.intersection(others)]
    return any(copy.term < own.term and copy.height > own.height for copy in copies)


def find_peer_panic(world: World, channel: SimulatedChannel, peer: str, node: RunningNode) -> str:
    """Return the output of a peer whose next block refers to another predecessor, or an empty string."""
    if peer not in channel.peers:
        return ""
    own = _get_copy(world, channel, peer)
    offers = _list_offers(world, channel, node, blocks.running_nodes(world, blocks.ORDERER_PORT))
    for offer in offers:
        if offer.height > own.height and not offer.contains(own):
            return (
                "panic: Cannot commit block to the ledger due to unexpected Previous block hash. Expected PreviousHash = "
                f"[{own.hash_block(own.height - 1)}], PreviousHash referred in the latest block= "
                f"[{offer.hash_block(own.height - 1)}]"
            )
    return ""


def _replicate(world: World, channel: SimulatedChannel, orderers: Mapping[str, RunningNode]) -> None:
    copies = {voter: _get_copy(world, channel, voter) for voter in _list_voters(world, channel, orderers)}
    if not copies:
        return
    ranked = sorted(copies, key=lambda voter: (copies[voter].term, copies[voter].height))
    leader = ranked[-1]
    if channel.replaced.intersection(copies):
        leader = ranked[len(channel.consenters) // 2]  # The oldest copy that a majority would vote for.
        if copies[leader].blocks != channel.blocks:
            channel.continue_from(copies[leader])
    for orderer in (channel.orderers | channel.evicted) & orderers.keys() - channel.returned:
        is_connected = orderer in copies or _can_follow(world, channel, orderer, orderers)
        if is_connected and channel.head.contains(_get_copy(world, channel, orderer)):
            _set_copy(world, channel, orderer, channel.head)
            channel.replaced.discard(orderer)
            channel.emptied.discard(orderer)
    for voter in copies:
        if is_outrun(world, channel, voter, copies):
            orderers[voter].crash(world, blocks.ORDERER_PORT, SNAPSHOT_PANIC)


def _can_follow(world: World, channel: SimulatedChannel, orderer: str, orderers: Mapping[str, RunningNode]) -> bool:
    """Return whether an orderer is a follower that reaches a consenter. Nobody has to reach the follower for that."""
    if orderer in channel.consenters.values():
        return False
    reached = (orderers[orderer].reaches(world, address) for address in channel.endpoints)
    return any(one in orderers and channel.is_served_by(one) for one in reached if one)


def _deliver(world: World, channel: SimulatedChannel, orderers: Mapping[str, RunningNode]) -> None:
    peers = {key: node for key, node in blocks.running_nodes(world, blocks.PEER_PORT).items() if key in channel.peers}
    for peer, node in peers.items():
        offers = _list_offers(world, channel, node, orderers)
        for other, other_node in peers.items():  # Gossip spreads the blocks that the orderers have lost.
            copy = _get_copy(world, channel, other)
            if not channel.head.contains(copy) and not are_separated(node.site, other_node.site):
                offers.append(copy)
        for offer in offers:
            if offer.contains(_get_copy(world, channel, peer)):
                downloaded = slow_nodes.limit_offer(world, channel, peer, offer)
                _set_copy(world, channel, peer, private_data.receive_blocks(world, channel, peer, downloaded))
        own = _get_copy(world, channel, peer)
        if not channel.head.contains(own) and (panic := find_peer_panic(world, channel, peer, node)):
            node.crash(world, blocks.PEER_PORT, panic)


def _list_offers(
    world: World, channel: SimulatedChannel, peer: RunningNode, orderers: Mapping[str, RunningNode]
) -> list[ChannelCopy]:
    """Return the copies of the orderers that a peer can reach."""
    reached = {peer.reaches(world, address) for address in channel.consenters}
    return [_get_copy(world, channel, one) for one in orderers if one in reached and one in channel.orderers]


def _list_voters(world: World, channel: SimulatedChannel, orderers: Mapping[str, RunningNode]) -> list[str]:
    """Return the consenters that are connected to a leader."""
    leader = blocks.find_leader(world, channel, orderers)
    return blocks.find_quorum(world, channel, orderers, leader) if leader else []


def _get_copy(world: World, channel: SimulatedChannel, node: str) -> ChannelCopy:
    """Return a member's blocks. A node that has just joined gets all of them at once."""
    return world.ledger(Ledgers).get_copies(node).setdefault(channel.name, channel.head)


def _set_copy(world: World, channel: SimulatedChannel, node: str, copy: ChannelCopy) -> None:
    world.ledger(Ledgers).get_copies(node)[channel.name] = copy
