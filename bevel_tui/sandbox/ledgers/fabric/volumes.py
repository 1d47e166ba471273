"""Tracks the data that simulated peers and orderers store in their volumes.

A node that starts with an empty volume loses its channels, chaincodes and private data, even though its keys are
unchanged. A restored volume has the channels and blocks that it had when it was copied.
"""

from __future__ import annotations

from functools import partial

from bevel_tui.records.objects import Object
from bevel_tui.sandbox.ledgers.fabric import blocks, replication, unloaded_channels
from bevel_tui.sandbox.ledgers.fabric.ledger_files import generate_files, load_copies, load_lost_states
from bevel_tui.sandbox.ledgers.fabric.ledgers import LedgerDisk, Ledgers, SimulatedChannel
from bevel_tui.sandbox.ledgers.fabric.submission import cache_endpoints
from bevel_tui.sandbox.workloads.fake_containers import PodContext
from bevel_tui.sandbox.workloads.pod_requirements import claim_names, identify_data, is_restored
from bevel_tui.sandbox.workloads.service_backends import find_pod_component


async def start_peer(context: PodContext) -> None:
    """Simulate the startup of a peer, which panics if the orderers' next block doesn't follow its last one."""
    world = context.world
    ledgers = world.ledger(Ledgers)
    peer = get_certificate_digest(context, blocks.PEER_PORT)
    ledgers.settings[context.pod["metadata"]["uid"]] = context.env
    if peer is None:
        return
    if mount_volume(context, peer, is_orderer=False) and not ledgers.volumes[peer].copies:
        ledgers.installed.pop(peer, None)
    unloaded_channels.load_channels(context, peer)
    for channel in ledgers.channels.values():
        cache_endpoints(channel, ledgers.get_copies(peer).get(channel.name), peer)
        if panic := replication.find_peer_panic(world, channel, peer, blocks.RunningNode(context.site, context.pod)):
            raise context.fail(panic, 2)
    context.site.background_tasks.start(replication.synchronize_later(world))


def get_certificate_digest(context: PodContext, port: int) -> str | None:
    """Return the digest of the certificate that the pod presents on `port`."""
    return blocks.identify_component(find_pod_component(context.world, context.site, context.pod, port))


def mount_volume(context: PodContext, node: str, *, is_orderer: bool) -> bool:
    """Give a starting node the channels in its volume, and return whether it last ran with other data."""
    claim = _find_claim(context)
    if claim is None:
        return False
    ledgers = context.world.ledger(Ledgers)
    previous = ledgers.volumes.get(node)
    volume = _open_volume(context, claim, previous, is_orderer=is_orderer)
    for old_key in [key for key, other in ledgers.volumes.items() if other is volume and key != node]:
        _replace_key(ledgers, old_key, node)
    ledgers.volumes[node] = volume
    if previous is None or previous is volume:
        return False
    for name, channel in ledgers.channels.items():
        copy = volume.copies.get(name)
        if copy is None:
            _forget_node(channel, node)
        elif copy.genesis == channel.head.genesis:
            channel.outsiders.pop(node, None)
            (channel.orderers if is_orderer else channel.peers).add(node)
    return True


def is_empty(context: PodContext, authority: str) -> bool:
    """Record a CA's current volume, and return whether it is an empty replacement for an earlier one."""
    claim = _find_claim(context)
    if claim is None:
        return False
    claims = context.world.ledger(Ledgers).ca_claims
    previous = claims.get(authority)
    claims[authority] = identify_data(claim)
    return previous not in {None, claims[authority]} and not is_restored(context.site.view, context.pod, claim)


def _find_claim(context: PodContext) -> Object | None:
    view = context.site.view
    claims = (view.get("PersistentVolumeClaim", context.namespace, name) for name in claim_names(context.pod))
    return next(filter(None, claims), None)


def _open_volume(context: PodContext, claim: Object, previous: LedgerDisk | None, *, is_orderer: bool) -> LedgerDisk:
    ledgers = context.world.ledger(Ledgers)
    files = context.site.volumes
    name = str(claim["spec"].get("volumeName") or claim["metadata"]["uid"])
    if files.is_attached(name):
        return ledgers.disks[context.site.name, name]
    try:
        copies = load_copies(ledgers, files.read_files(name), is_orderer=is_orderer)
    except ValueError as error:
        raise context.fail(f"panic: {error}", 2) from None
    # Real control planes and storage drivers restore claims without any simulated files.
    if not copies and previous is not None and is_restored(context.site.view, context.pod, claim):
        copies = dict(previous.copies)
    volume = LedgerDisk(is_orderer, copies, load_lost_states(files.read_files(name)))
    ledgers.disks[context.site.name, name] = volume
    files.attach(name, partial(generate_files, ledgers, volume))
    return volume


def _replace_key(ledgers: Ledgers, old: str, new: str) -> None:
    """Keep a node's data under its new TLS key. The channels still name the old one, so an orderer only follows them."""
    del ledgers.volumes[old]
    if old in ledgers.installed:
        ledgers.installed[new] = ledgers.installed.pop(old)
    for channel in ledgers.channels.values():
        for nodes in (channel.peers, channel.orderers, *channel.private.values()):
            if old in nodes:
                nodes.remove(old)
                nodes.add(new)


def _forget_node(channel: SimulatedChannel, node: str) -> None:
    channel.peers.discard(node)
    channel.orderers.discard(node)
    channel.evicted.discard(node)
    channel.outsiders.pop(node, None)
    for holders in channel.private.values():
        holders.discard(node)
