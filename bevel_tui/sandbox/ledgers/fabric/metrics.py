"""Generates the channel metrics that simulated peers and orderers publish, in Fabric's format."""

from __future__ import annotations

from collections import Counter
from collections.abc import Iterator, Mapping, Sequence

from bevel_tui.platforms.fabric.messages.block_format import VALIDATION_CODES
from bevel_tui.sandbox.ledgers.common.process_counters import find_baseline
from bevel_tui.sandbox.ledgers.fabric import blocks, lost_state, replication
from bevel_tui.sandbox.ledgers.fabric.blocks import ORDERER_PORT, PEER_PORT, RunningNode
from bevel_tui.sandbox.ledgers.fabric.ledgers import Ledgers, SimulatedChannel, WrittenBlock
from bevel_tui.sandbox.ledgers.fabric.orderers import record_raft_progress
from bevel_tui.sandbox.workloads.connections import are_separated
from bevel_tui.sandbox.workloads.service_backends import find_pod_component
from bevel_tui.sandbox.workloads.shared_state import Component, World

#: [hyperledger/fabric: orderer/common/multichannel/metrics.go]
_CONSENTER = 1
_FOLLOWER = 2


def render_metrics_page(world: World, component: Component) -> str | None:
    """Return the /metrics page, or None if the Prometheus provider is not enabled and Fabric would not serve it."""
    site = component.site
    pod = component.pod
    settings = RunningNode(site, pod).read_settings()
    if "prometheus" not in (settings.get("CORE_METRICS_PROVIDER"), settings.get("ORDERER_METRICS_PROVIDER")):
        return None
    running = blocks.running_nodes(world, ORDERER_PORT)
    channels = sorted(world.ledger(Ledgers).channels.items())
    lines = [
        line
        for name, channel in channels
        for line in _generate_channel_metrics(world, name, channel, component, running)
    ]
    lines += (f"{line} {count}" for line, count in world.ledger(Ledgers).counters[pod["metadata"]["uid"]].items())
    return "\n".join(["# simulated", *lines, ""])


def _count_known_peers(world: World, channel: SimulatedChannel, peer: RunningNode) -> int:
    """Count the other running peers in a channel that a peer knows through gossip.

    A peer without a gossip endpoint advertises its pod IP within its organization. Its certificate does not cover that
    address, so the peers in that organization cannot connect to it. They still learn about it if the channel has peers
    of other organizations, which use its public hostname and relay its alive messages.
    """
    settings = [
        node.read_settings()
        for key, node in blocks.running_nodes(world, PEER_PORT).items()
        if key in channel.peers and not are_separated(peer.site, node.site)
    ]
    own_settings = peer.read_settings()
    others = [other for other in settings if other.get("CORE_PEER_ID") != own_settings.get("CORE_PEER_ID")]
    if any(other.get("CORE_PEER_LOCALMSPID") != own_settings.get("CORE_PEER_LOCALMSPID") for other in others):
        return len(others)
    return sum("CORE_PEER_GOSSIP_ENDPOINT" in other for other in others)


def _count_transactions(channel: str, committed: Sequence[WrittenBlock]) -> Iterator[str]:
    """Yield a peer's transaction counters, which only exist once it has committed a block since its start."""
    counts: Counter[tuple[str, str, int]] = Counter()
    for block in committed:
        content = block.transaction
        if "chaincode" in content:
            counts[f"{content['chaincode']}:{content['version']}", "ENDORSER_TRANSACTION", block.code] += 1
        else:
            counts["unknown", "CONFIG", block.code] += 1
    for (chaincode, kind, code), count in counts.items():
        labels = f'chaincode="{chaincode}",channel="{channel}",transaction_type="{kind}"'
        yield f'ledger_transaction_count{{{labels},validation_code="{VALIDATION_CODES[code]}"}} {count}'


def _generate_channel_metrics(
    world: World, name: str, channel: SimulatedChannel, component: Component, running: Mapping[str, RunningNode]
) -> Iterator[str]:
    site = component.site
    pod = component.pod
    peer, orderer = (
        blocks.identify_component(find_pod_component(world, site, pod, port)) for port in (PEER_PORT, ORDERER_PORT)
    )
    if peer in channel.peers:
        copy = replication.read_copy(world, channel, peer)
        validated = lost_state.list_validated_blocks(world, name, peer)
        baseline = find_baseline(world, component, len(copy.blocks), name)
        yield from _count_transactions(name, validated[baseline:])
        yield f'ledger_blockchain_height{{channel="{name}"}} {copy.height}'
        stored = len(copy.blocks) - baseline if peer in channel.cached_endpoints else copy.height
        yield f'ledger_blockstorage_commit_time_count{{channel="{name}"}} {stored}'
        known_count = _count_known_peers(world, channel, RunningNode(site, pod))
        yield f'gossip_membership_total_peers_known{{channel="{name}"}} {known_count}'
    for node in channel.outsiders.keys() & {peer, orderer}:
        yield f'ledger_blockchain_height{{channel="{name}"}} {channel.outsiders[str(node)]}'
    if orderer and orderer in channel.orderers | channel.evicted:
        relation = _CONSENTER if channel.is_served_by(orderer) else _FOLLOWER
        yield f'participation_consensus_relation{{channel="{name}"}} {relation}'
        record_raft_progress(world, channel)
        yield f'ledger_blockchain_height{{channel="{name}"}} {replication.read_copy(world, channel, orderer).height}'
    if orderer and channel.is_served_by(orderer):  # Followers do not run Raft.
        consenters = blocks.find_quorum(world, channel, running, orderer)
        leader = None if replication.is_electing(world, channel, running) else channel.choose_leader(consenters)
        yield f'consensus_etcdraft_active_nodes{{channel="{name}"}} {len(consenters) if leader else 0}'
        yield f'consensus_etcdraft_cluster_size{{channel="{name}"}} {len(channel.consenters)}'
        yield f'consensus_etcdraft_is_leader{{channel="{name}"}} {int(leader == orderer)}'
