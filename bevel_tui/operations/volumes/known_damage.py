"""The `damage` command, which stores, lists and acknowledges damage. It only writes annotations, so it needs no Lease."""

from __future__ import annotations

from collections.abc import Mapping
from functools import partial
from typing import NamedTuple

from bevel_tui.clusters.connected_cluster import ConnectedCluster
from bevel_tui.clusters.nodes.store_damage import acknowledge_losses, read_claims, store_damage, store_losses
from bevel_tui.clusters.observe import evaluate
from bevel_tui.clusters.operation import NetworkOperation
from bevel_tui.network.ledger import damage_marks
from bevel_tui.network.ledger.services import list_ledger_nodes
from bevel_tui.network.model import Network
from bevel_tui.operations.connections import open_reachable_clusters
from bevel_tui.plan.decide.recovery.emptied_stores import list_emptied_stores
from bevel_tui.plan.step_queries import list_rendered, select_releases
from bevel_tui.platforms.common.quorums import LedgerNode
from bevel_tui.records.errors import BevelError
from bevel_tui.records.objects import KubeObject
from bevel_tui.records.steps import ReleaseStep


class KnownDamage(NamedTuple):
    """A sentence for each peer with a damaged state, and for each loss of data. `unreachable` has the skipped clusters."""

    states: list[str]
    losses: list[str]
    unreachable: list[BevelError]


async def store_known_damage(network: Network, kubeconfig: str | None, *, acknowledge: bool = False) -> KnownDamage:
    """Store the damage that the nodes show now, and return all that is stored. Raises BevelError.

    With `acknowledge`, the returned losses are removed from the claims.
    """
    async with open_reachable_clusters(network, kubeconfig) as (clusters, unreachable):
        if not clusters:
            raise next(iter(unreachable.values()))
        proposal = await NetworkOperation(network, clusters, "back-up").decide(lambda proposal: proposal)
        node_ids = {node.id for node in list_ledger_nodes(proposal.network) if node.role in {"peer", "member"}}
        steps = [step for step in select_releases(proposal.plan.steps) if step.id in node_ids]
        steps = [step for step in steps if step.managed and step.cluster in clusters]
        peers = await store_damage(proposal.network, proposal.plan.steps, clusters, node_ids)
        emptied = await evaluate(partial(list_emptied_stores, proposal), proposal.running, clusters)
        await store_lost_payloads(clusters, emptied)
        losses = []
        for step in steps:
            claims = await _read_all_claims(clusters, step)
            losses += damage_marks.read_losses(claims)
            if acknowledge:
                await acknowledge_losses(clusters[step.cluster].client, claims)
    states = [f"Peer {peer.mark.describe(peer.name)}." for peer in peers.values() if peer.mark]
    return KnownDamage(states, list(dict.fromkeys(losses)), list(unreachable.values()))


async def store_lost_payloads(
    clusters: Mapping[str, ConnectedCluster], emptied: Mapping[LedgerNode, ReleaseStep]
) -> list[str]:
    """Store the loss on the new claim of each of these Tesseras that has started, and return the sentences.

    Raises ApiError.
    """
    sentences = []
    for node, step in emptied.items():
        claims = list(filter(damage_marks.is_payload_claim, await _read_all_claims(clusters, step)))
        if claims:
            sentences.append(damage_marks.describe_lost_payloads(node))
            await store_losses(clusters[step.cluster].client, claims, sentences[-1:])
    return sentences


async def _read_all_claims(clusters: Mapping[str, ConnectedCluster], step: ReleaseStep) -> list[KubeObject]:
    return await read_claims(clusters[step.cluster].client, step, list_rendered(step, "StatefulSet"))
