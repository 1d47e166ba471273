"""Tracks the data that simulated peers and orderers store in their volumes.

A node that starts with an empty volume loses its channels, chaincodes and private data, even though its keys are
unchanged.
"""

from __future__ import annotations

from bevel_tui.sandbox.ledgers.fabric import blocks
from bevel_tui.sandbox.ledgers.fabric.ledgers import Ledgers, SimulatedChannel
from bevel_tui.sandbox.workloads.fake_containers import PodContext
from bevel_tui.sandbox.workloads.pod_requirements import claim_names, is_restored
from bevel_tui.sandbox.workloads.service_backends import find_pod_component


async def start_peer(context: PodContext) -> None:
    """Simulate the startup of a peer, which loses its channels and chaincodes if its volume is empty."""
    ledgers = context.world.ledger(Ledgers)
    peer = get_certificate_digest(context, blocks.PEER_PORT)
    ledgers.settings[context.pod["metadata"]["uid"]] = context.env
    if peer is None or not is_empty(context, peer):
        return
    ledgers.installed.pop(peer, None)
    for channel in ledgers.channels.values():
        forget_node(channel, peer)


def get_certificate_digest(context: PodContext, port: int) -> str | None:
    """Return the digest of the certificate that the pod presents on `port`."""
    return blocks.identify_component(find_pod_component(context.world, context.site, context.pod, port))


def forget_node(channel: SimulatedChannel, node: str) -> None:
    """Remove all of a node's state from a channel."""
    channel.peers.discard(node)
    channel.orderers.discard(node)
    channel.heights.pop(node, None)
    channel.outsiders.pop(node, None)
    for holders in channel.private.values():
        holders.discard(node)


def is_empty(context: PodContext, node: str) -> bool:
    """Record a node's current volume and return whether it is an empty replacement for an earlier one.

    A claim that is older than its StatefulSet was restored from a backup, so it does not count as empty.
    """
    view = context.site.view
    claims = (view.get("PersistentVolumeClaim", context.namespace, name) for name in claim_names(context.pod))
    claim = next(filter(None, claims), None)
    if claim is None:
        return False
    volumes = context.world.ledger(Ledgers).volumes
    previous = volumes.get(node)
    volumes[node] = str(claim["metadata"]["uid"])
    return previous not in {None, volumes[node]} and not is_restored(view, context.pod, claim)
