"""Simulates how Fabric orderers join channels (osnadmin) and how the Raft leader tracks their progress.

If an orderer restarts with an empty or restored volume, the leader still expects it to have the blocks that it had
before. The orderer then crashes on every start until a new leader is elected or the leader restarts.
"""

from __future__ import annotations

import re

from bevel_tui.platforms.fabric.patched_scripts import EVERY_ORDERER_LINE
from bevel_tui.sandbox.ledgers.fabric import blocks, replication
from bevel_tui.sandbox.ledgers.fabric.ledgers import ChannelCopy, Ledgers, SimulatedChannel, digest
from bevel_tui.sandbox.ledgers.fabric.volumes import get_certificate_digest, mount_volume
from bevel_tui.sandbox.workloads.fake_containers import ContainerFailed, PodContext, find_file
from bevel_tui.sandbox.workloads.shared_state import World


async def create(context: PodContext) -> None:
    """Simulate createchannel in Fabric 2.5, which sends the genesis block to each orderer's in-cluster admin port.

    Like the real script, this continues if an individual orderer fails to join. In that case, the patched script fails
    at the end, whereas Bevel's script succeeds.
    """
    name = context.env.get("CHANNEL_NAME", "")
    block = _read_block(context, name)
    if await context.read("Secret", "admin-msp") is None:
        raise context.fail("osnadmin: error: admin-msp: secret not found")
    pairs = re.findall(r'ORDERER_NAME=(\S+)[\s\S]*?ORDERER_URL="([^"]*)"', context.args)
    orderers = list(dict.fromkeys((n, url) for n, url in pairs if "$" not in n))
    if not orderers:
        raise context.fail("osnadmin: error: no orderers are listed")
    failed_orderers = []
    for orderer, url in orderers:
        try:
            await _join_channel(context, name, block, orderer, url)
        except ContainerFailed as error:
            context.log(error.message)
            failed_orderers.append(orderer)
    if failed_orderers and EVERY_ORDERER_LINE in context.args:
        raise context.fail(f"Error: these orderers are not in channel {name}: {' '.join(failed_orderers)}")


async def _join_channel(context: PodContext, name: str, block: dict[str, object], orderer: str, url: str) -> None:
    for part in ("msp", "tls"):
        if await context.read("Secret", f"{orderer}-{part}") is None:
            raise context.fail(
                f'Error from server (NotFound): secrets "{orderer}-{part}" not found\n'
                "osnadmin: error: tls: failed to find any PEM data in certificate input"
            )
    trust = await context.read_value("Secret", f"{orderer}-tls", "cacrt")
    error_prefix = f'osnadmin: error: Get "https://{url}/participation/v1/channels/{name}"'
    orderer_digest = digest(await context.connect(url, trust, error_prefix, 7055))
    ledgers = context.world.ledger(Ledgers)
    channels = ledgers.channels
    channel = channels.get(name)
    if channel is None or channel.block != block:
        channel = channels[name] = _create_channel(ledgers, block, channel)
    if orderer_digest in channel.orderers or orderer_digest in channel.outsiders:
        context.log(f"Channel {name}, is already created for url: {url}")
        return
    context.log("Creating channel.....")
    leadership = find_leadership(context.world, channel)
    if leadership is None and orderer_digest in channel.progress:
        channel.emptied.add(orderer_digest)
        if 2 * len(channel.emptied) > len(channel.consenters):
            emptied = channel.emptied
            channel = channels[name] = _create_channel(ledgers, block, channel)
            channel.orderers |= emptied
            channel.outsiders = {node: height for node, height in channel.outsiders.items() if node not in emptied}
    channel.orderers.add(orderer_digest)
    ledgers.get_copies(orderer_digest)[name] = ChannelCopy(channel.genesis)
    context.log(f'Status: 201\n{{"name": "{name}", "status": "active", "consensusRelation": "consenter"}}')
    if leadership is not None and channel.progress.get(orderer_digest) == leadership:
        channel.returned.add(orderer_digest)
        node = blocks.running_nodes(context.world, blocks.ORDERER_PORT).get(orderer_digest)
        if node is not None:
            node.crash(context.world, blocks.ORDERER_PORT, *_format_panic(channel))
    record_raft_progress(context.world, channel)
    replication.synchronize(context.world, channel)


def _create_channel(ledgers: Ledgers, block: dict[str, object], previous: SimulatedChannel | None) -> SimulatedChannel:
    """Create a channel from a new genesis block.

    Nodes that joined `previous`, an earlier channel with the same name, remain on that earlier channel.
    """
    channel = SimulatedChannel(block)
    if previous is not None:
        nodes = previous.peers | previous.orderers
        channel.outsiders = {
            **previous.outsiders,
            **{node: ledgers.get_copies(node).get(previous.name, previous.head).height for node in nodes},
        }
    return channel


def _read_block(context: PodContext, name: str) -> dict[str, object]:
    failure = "osnadmin: error: reading config block: proto: cannot parse invalid wire-format data"
    block = context.decode_json(find_file(context.files, "/genesis.block.base64"), failure)
    if block.get("channel") != name:
        raise context.fail(f"osnadmin: error: config block is for channel {block.get('channel')}, not {name}")
    return block


async def start_orderer(context: PodContext) -> None:
    """Simulate the startup of an orderer, which panics if it has lost blocks that the leader expects it to have."""
    orderer = get_certificate_digest(context, blocks.ORDERER_PORT)
    if orderer is None:
        return
    is_replaced = mount_volume(context, orderer, is_orderer=True)
    running = blocks.running_nodes(context.world, blocks.ORDERER_PORT)
    for channel in context.world.ledger(Ledgers).channels.values():
        if is_replaced:
            channel.replaced.add(orderer)
        if is_replaced and orderer in channel.orderers and orderer in channel.progress:
            channel.returned.add(orderer)  # A restored volume is missing all entries since the backup.
        record_raft_progress(context.world, channel)
        if orderer in channel.returned and channel.progress.get(orderer) == find_leadership(context.world, channel):
            raise context.fail("\n".join(_format_panic(channel)), 2)
        channel.returned.discard(orderer)
        if replication.is_outrun(context.world, channel, orderer, running):
            raise context.fail(replication.SNAPSHOT_PANIC, 2)
    context.site.background_tasks.start(replication.synchronize_later(context.world))


def find_leadership(world: World, channel: SimulatedChannel) -> tuple[str, float] | None:
    """Return the current leader and its start time, or None if there is no leader.

    The start time matters because a restarted leader forgets the other orderers' progress.
    """
    orderers = blocks.running_nodes(world, blocks.ORDERER_PORT)
    leader = blocks.find_leader(world, channel, orderers)
    return None if leader is None else (leader, world.ready_since.get(orderers[leader].pod["metadata"]["uid"], 0.0))


def record_raft_progress(world: World, channel: SimulatedChannel) -> None:
    """Record that the current leader knows the progress of each running orderer."""
    leadership = find_leadership(world, channel)
    if leadership is not None:
        for orderer in channel.orderers & blocks.running_nodes(world, blocks.ORDERER_PORT).keys() - channel.returned:
            channel.progress[orderer] = leadership


def _format_panic(channel: SimulatedChannel) -> tuple[str, str]:
    """Return the panic output of an orderer with missing log entries (go.etcd.io/etcd/raft: log.go, commitTo)."""
    message = (
        f"tocommit({channel.height}) is out of range [lastIndex(1)]. Was the raft log corrupted, truncated, or lost?"
    )
    return f"PANI 03c {message} channel={channel.block.get('channel')}", f"panic: {message}"
