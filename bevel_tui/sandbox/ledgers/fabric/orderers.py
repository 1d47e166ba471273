"""Simulates how Fabric orderers join channels (osnadmin) and how the Raft leader tracks their progress.

If an orderer restarts with an empty or restored volume, the leader still expects it to have the blocks that it had
before. The orderer then crashes on every start until a new leader is elected or the leader restarts.

An orderer that joins from block 0 starts Raft with that block's consenters and rejects all others [hyperledger/fabric:
orderer/common/multichannel/registrar.go, JoinChannel]. One that joins from a later block downloads the chain first.
"""

from __future__ import annotations

import hashlib
import re
from collections.abc import Collection, Mapping
from dataclasses import replace
from typing import Any

from bevel_tui.platforms.fabric.charts.patched_scripts import EVERY_ORDERER_LINE
from bevel_tui.sandbox.ledgers.fabric import blocks, replication
from bevel_tui.sandbox.ledgers.fabric.ledgers import ChannelCopy, Ledgers, SimulatedChannel, digest
from bevel_tui.sandbox.ledgers.fabric.orderer_client import list_added_roots
from bevel_tui.sandbox.ledgers.fabric.volumes import get_certificate_digest, mount_volume
from bevel_tui.sandbox.workloads.fake_containers import ContainerFailed, PodContext, find_file
from bevel_tui.sandbox.workloads.shared_state import World


async def create(context: PodContext) -> None:
    """Simulate createchannel in Fabric 2.5, which sends a configuration block to each orderer's in-cluster admin port.

    Like the real script, this continues if an individual orderer fails to join. In that case, the patched scripts fail
    at the end, whereas Bevel's script succeeds. Only the script with ORDERERS looks for a block other than block 0.
    """
    name = context.env.get("CHANNEL_NAME", "")
    block = _read_block(context, name)
    if await context.read("Secret", "admin-msp") is None:
        raise context.fail("osnadmin: error: admin-msp: secret not found")
    addresses = _list_admin_addresses(context)
    if not addresses:
        raise context.fail("osnadmin: error: no orderers are listed")
    digests = {}
    for orderer, url in addresses.items():
        try:
            digests[orderer] = await _connect_admin(context, name, orderer, url)
        except ContainerFailed as error:
            context.log(error.message)
    channel = context.world.ledger(Ledgers).channels.get(name)
    members = [one for one in digests.values() if channel and _has_channel(channel, one)]
    asks_first = "ORDERERS" in context.env
    chain = None
    if asks_first and len(members) < len(digests):
        chain = await fetch_join_block(context, block, members)
    for orderer, orderer_digest in digests.items():
        _join_channel(context, block, chain, orderer_digest, addresses[orderer])
    absent = [orderer for orderer in addresses if orderer not in digests]
    if absent and (asks_first or EVERY_ORDERER_LINE in context.args):
        raise context.fail(f"Error: these orderers are not in channel {name}: {' '.join(absent)}")


def _list_admin_addresses(context: PodContext) -> dict[str, str]:
    if "ORDERERS" in context.env:
        return dict(re.findall(r"(\S+)=(\S+)", context.env["ORDERERS"]))
    pairs = re.findall(r'ORDERER_NAME=(\S+)[\s\S]*?ORDERER_URL="([^"]*)"', context.args)
    return {orderer: url for orderer, url in pairs if "$" not in orderer}


async def _connect_admin(context: PodContext, name: str, orderer: str, url: str) -> str:
    """Connect to an orderer's admin port, and return the digest of its certificate."""
    for part in ("msp", "tls"):
        if await context.read("Secret", f"{orderer}-{part}") is None:
            raise context.fail(
                f'Error from server (NotFound): secrets "{orderer}-{part}" not found\n'
                "osnadmin: error: tls: failed to find any PEM data in certificate input"
            )
    trust = await context.read_value("Secret", f"{orderer}-tls", "cacrt")
    error_prefix = f'osnadmin: error: Get "https://{url}/participation/v1/channels/{name}"'
    return digest(await context.connect(url, trust, error_prefix, 7055))


def _join_channel(
    context: PodContext, block: dict[str, object], chain: ChannelCopy | None, orderer: str, url: str
) -> None:
    """Join an orderer with the last block of `chain`, or with the genesis `block` if there is no chain."""
    world = context.world
    ledgers = world.ledger(Ledgers)
    name = str(block["channel"])
    channel = ledgers.channels.get(name)
    if channel is None or channel.block != block or (not channel.orderers and _has_changed_consenters(channel)):
        channel = ledgers.channels[name] = _create_channel(ledgers, block, channel)
    if _has_channel(channel, orderer):
        context.log(f"Channel {name}, is already created for url: {url}")
        return
    context.log("Creating channel.....")
    context.log(f'Status: 201\n{{"name": "{name}", "status": "active", "consensusRelation": "consenter"}}')
    leadership = find_leadership(world, channel)
    if chain is not None and chain.blocks:
        # Its Raft log has no membership yet, so it cannot campaign.
        channel.replaced.discard(orderer)
    elif _is_stranded(channel, orderer):
        _start_apart(ledgers, channel, orderer)
        return
    elif leadership is None and orderer in channel.progress:
        channel.emptied.add(orderer)
        if 2 * len(channel.emptied) > len(channel.consenters):
            emptied = channel.emptied
            channel = ledgers.channels[name] = _create_channel(ledgers, block, channel)
            channel.orderers |= emptied
            channel.outsiders = {node: height for node, height in channel.outsiders.items() if node not in emptied}
    channel.orderers.add(orderer)
    ledgers.get_copies(orderer)[name] = chain or ChannelCopy(channel.genesis)
    if leadership is not None and channel.progress.get(orderer) == leadership:
        channel.returned.add(orderer)
        node = blocks.running_nodes(world, blocks.ORDERER_PORT).get(orderer)
        if node is not None:
            node.crash(world, blocks.ORDERER_PORT, *_format_panic(channel))
    record_raft_progress(world, channel)
    replication.synchronize(world, channel)


def _has_channel(channel: SimulatedChannel, orderer: str) -> bool:
    return orderer in channel.orderers or orderer in channel.evicted or orderer in channel.outsiders


def _has_changed_consenters(channel: SimulatedChannel) -> bool:
    return channel.consenters.keys() != list_founders(channel.block).keys()


def _is_stranded(channel: SimulatedChannel, orderer: str) -> bool:
    """Return whether block 0 lists an orderer, but none of the consenters that could send it the later blocks."""
    founders = set(list_founders(channel.block).values())
    sources = founders & channel.orderers & set(channel.consenters.values())
    return _has_changed_consenters(channel) and orderer in founders and not sources


def _start_apart(ledgers: Ledgers, channel: SimulatedChannel, orderer: str) -> None:
    """Start Raft with block 0's consenters. A majority of them writes a second ledger, and a minority waits forever."""
    founders = set(list_founders(channel.block).values())
    apart = founders & {orderer, *channel.outsiders}
    copy = ChannelCopy(channel.genesis)
    if 2 * len(apart) > len(founders):
        data = hashlib.sha256(b"a transaction of the second ledger").digest()
        first = replace(channel.blocks[0], data=data)
        copy = ChannelCopy(channel.genesis, (first,))
    for node in apart:
        channel.outsiders[node] = copy.height
        ledgers.get_copies(node)[channel.name] = copy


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


def list_founders(block: Mapping[str, Any]) -> dict[str, str]:
    """Return the consenters in a genesis block, as certificate digests by address."""
    return {f"{one['host']}:{one['port']}": one["certificate"] for one in block["consenters"]}


async def fetch_join_block(
    context: PodContext, block: Mapping[str, Any], members: Collection[str]
) -> ChannelCopy | None:
    """Return the chain up to the highest configuration block that an orderer sends, or None to use the genesis `block`.

    `members` are the Job's own orderers that have the channel. Raise ContainerFailed if neither block will do.
    """
    changed = context.env.get("CONSENTERS", "").split()
    founders = list_founders(block)
    chains = []
    is_absent = not members and founders.keys() <= set(changed)
    for address in changed or founders:
        try:
            chain = await _fetch_chain(context, block, address)
        except ContainerFailed as error:
            context.log(f"{address} did not send a block: {error.message}")
            is_absent = False
            continue
        if chain is None:
            context.log(f"{address} does not serve channel {block['channel']}.")
        else:
            context.log(f"The latest configuration block of {address} is block {chain.height - 1}.")
            chains.append(chain)
    if chains or not changed or is_absent:
        return max(chains, key=lambda chain: chain.height, default=None)
    raise context.fail(
        f"Error: no orderer sent the latest configuration block of channel {block['channel']}, "
        "whose consenters have changed"
    )


async def _fetch_chain(context: PodContext, block: Mapping[str, Any], address: str) -> ChannelCopy | None:
    """Return an orderer's blocks up to its last configuration block, or None if it responds with NOT_FOUND."""
    ledgers = context.world.ledger(Ledgers)
    founding = (ledgers.certificates[block["organizations"][msp]["authority"]] for msp in block["orderer"])
    roots = b"\n".join((*founding, *list_added_roots(context)))
    failure = f"failed to create deliver client for orderer: orderer client failed to connect to {address}"
    orderer = digest(await context.connect(address, roots, failure, blocks.ORDERER_PORT))
    channel = ledgers.channels.get(block["channel"])
    if channel is None or channel.block != block or orderer not in channel.orderers:
        return None
    if orderer not in replication.read_channel(context.world, channel, orderer).consenters.values():
        return None  # Followers serve no blocks.
    if not replication.read_channel(context.world, channel, orderer).has_organization(
        context.env["CORE_PEER_LOCALMSPID"]
    ):
        raise context.fail("can't read the block: &{FORBIDDEN}")
    written = replication.read_copy(context.world, channel, orderer).blocks
    numbers = [number for number, one in enumerate(written, start=1) if "changed" in one.transaction]
    return ChannelCopy(channel.genesis, written[: max(numbers, default=0)])
