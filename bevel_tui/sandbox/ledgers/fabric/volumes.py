"""The data of simulated peers and orderers in their volumes.

A node that starts with an empty volume has no channels, chaincodes and private data, although its keys are the same.
"""

from __future__ import annotations

from bevel_tui.sandbox.ledgers.fabric import blocks
from bevel_tui.sandbox.ledgers.fabric.ledgers import Ledgers, SimulatedChannel
from bevel_tui.sandbox.workloads.fake_containers import PodContext
from bevel_tui.sandbox.workloads.pod_requirements import claim_names, is_restored
from bevel_tui.sandbox.workloads.service_backends import of_pod


async def start_peer(context: PodContext) -> None:
    """The start of a peer."""
    ledgers = context.world.ledger(Ledgers)
    peer = certificate_of(context, blocks.PEER_PORT)
    ledgers.settings[context.pod["metadata"]["uid"]] = context.env
    if peer is None or not is_empty(context, peer):
        return
    ledgers.installed.pop(peer, None)
    for channel in ledgers.channels.values():
        forget_node(channel, peer)


def certificate_of(context: PodContext, port: int) -> str | None:
    """The digest of the certificate that the pod's node shows at a port."""
    return blocks.identify_component(of_pod(context.world, context.site, context.pod, port))


def forget_node(channel: SimulatedChannel, node: str) -> None:
    """Remove all data of a node."""
    channel.peers.discard(node)
    channel.orderers.discard(node)
    channel.heights.pop(node, None)
    channel.outsiders.pop(node, None)
    for holders in channel.private.values():
        holders.discard(node)


def is_empty(context: PodContext, node: str) -> bool:
    """Whether a node that ran before has got another, empty volume.

    A claim that is older than its StatefulSet has the data of a backup.
    """
    view = context.site.view
    claims = (view.get("PersistentVolumeClaim", context.namespace, name) for name in claim_names(context.pod))
    claim = next(filter(None, claims), None)
    if claim is None:
        return False
    volumes = context.world.ledger(Ledgers).volumes
    former = volumes.get(node)
    volumes[node] = str(claim["metadata"]["uid"])
    return former not in {None, volumes[node]} and not is_restored(view, context.pod, claim)
