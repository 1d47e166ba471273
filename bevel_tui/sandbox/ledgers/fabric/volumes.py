"""The data of simulated peers and orderers in their volumes.

A node that starts with an empty volume has no channels, chaincodes and private data, although its keys are the same.
"""

from __future__ import annotations

from bevel_tui.sandbox.ledgers.fabric import blocks
from bevel_tui.sandbox.ledgers.fabric.ledgers import Ledgers, SimulatedChannel, digest
from bevel_tui.sandbox.workloads.fake_containers import PodContext
from bevel_tui.sandbox.workloads.pod_requirements import claim_names
from bevel_tui.sandbox.workloads.service_backends import of_pod


async def start_peer(context: PodContext) -> None:
    """The start of a peer."""
    ledgers, peer = context.world.ledger(Ledgers), certificate_of(context, blocks.PEER_PORT)
    ledgers.settings[context.pod["metadata"]["uid"]] = context.env
    if peer is None or not is_empty(context, peer):
        return
    ledgers.installed.pop(peer, None)
    for channel in ledgers.channels.values():
        forget_node(channel, peer)


def certificate_of(context: PodContext, port: int) -> str | None:
    """The digest of the certificate that the pod's node shows at a port."""
    component = of_pod(context.world, context.site, context.pod, port)
    return digest(component.certificate) if component is not None and component.certificate else None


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
    view, namespace = context.site.view, context.namespace
    volume_claims = [view.get("PersistentVolumeClaim", namespace, name) for name in claim_names(context.pod)]
    claims_metadata = [claim["metadata"] for claim in volume_claims if claim is not None]
    if not claims_metadata:
        return False
    volumes = context.world.ledger(Ledgers).volumes
    former, volumes[node] = volumes.get(node), str(claims_metadata[0]["uid"])
    if former in {None, volumes[node]}:
        return False
    owners = context.pod["metadata"].get("ownerReferences") or ()
    sets = [view.get("StatefulSet", namespace, owner["name"]) for owner in owners]
    began = min(
        (str(stateful_set["metadata"]["creationTimestamp"]) for stateful_set in sets if stateful_set), default=""
    )
    return not str(claims_metadata[0]["creationTimestamp"]) < began
