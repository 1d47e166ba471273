"""Collect the evidence from which a ledger's health is judged: the nodes' objects, their responses and the voters.

`check`, a deployment and the stop rule list the objects with `read_cluster`, whereas a watch already has them. The stop
rule runs before every stop, so it only samples the nodes (see `node_states`). All others use `query_ledger`.
"""

from __future__ import annotations

import time
from collections.abc import Awaitable, Callable, Iterable, Mapping, Sequence
from dataclasses import replace
from itertools import chain

from bevel_tui.clusters.connected_cluster import ConnectedCluster
from bevel_tui.clusters.interfaces import ClusterClient
from bevel_tui.clusters.kube.client import ApiError
from bevel_tui.clusters.nodes.node_queries import NO_ANSWERS, NodeAnswers, query_nodes, recount_requests
from bevel_tui.clusters.nodes.write_trials import ClientAccess
from bevel_tui.diagnosis.health.evaluate import evaluate_health
from bevel_tui.records.objects import Object
from bevel_tui.records.snapshot import ClusterSnapshot, ListedVoters, NetworkFacts, Snapshot
from bevel_tui.system.tasks import gather_all

#: the kinds that are not in the core group
_API_VERSIONS = {
    "StatefulSet": "apps/v1",
    "Deployment": "apps/v1",
    "Job": "batch/v1",
    "Lease": "coordination.k8s.io/v1",
}


async def list_objects(
    client: ClusterClient, kind: str, namespaces: Iterable[str | None], **selectors: str
) -> tuple[Object, ...] | None:
    """List the objects of a kind across `namespaces`, or return None if they cannot be read."""
    version = _API_VERSIONS.get(kind, "v1")
    try:
        return tuple(chain(*await gather_all(client.list(version, kind, name, **selectors) for name in namespaces)))
    except ApiError:
        return None


async def read_cluster(
    access: ConnectedCluster, namespaces: Sequence[str], kinds: Sequence[str] = ("Pod",)
) -> ClusterSnapshot:
    """Return a snapshot of the `kinds`, which must include pods. A kind that cannot be listed is left out.

    So is a namespace whose pods cannot be listed, because it must not hide the nodes in the other namespaces.
    """
    requests = [(kind, namespace) for kind in kinds for namespace in namespaces]
    responses = await gather_all(list_objects(access.client, kind, [namespace]) for kind, namespace in requests)
    lists = {request: listed for request, listed in zip(requests, responses, strict=True) if listed is not None}
    covered = tuple(namespace for namespace in namespaces if ("Pod", namespace) in lists) or tuple(namespaces)
    objects = {}
    for kind in kinds:
        if all((kind, namespace) in lists for namespace in covered):
            objects[kind] = tuple(obj for namespace in covered for obj in lists[kind, namespace])
    is_simulated = access.environment.is_simulated
    return ClusterSnapshot(
        access.name, time.time(), objects, context=access.context, simulated=is_simulated, namespaces=covered
    )


async def query_ledger(
    snapshot: Snapshot,
    network: NetworkFacts,
    clients: Mapping[str, ClusterClient],
    read_voters: Callable[[], Awaitable[tuple[ListedVoters, ...]]],
    read_access: Callable[[], Awaitable[ClientAccess]],
    earlier: NodeAnswers = NO_ANSWERS,
    *,
    relays: bool = True,
    recounts: bool = False,
) -> tuple[Snapshot, NetworkFacts]:
    """Add the nodes' responses to the snapshot, and the ledger's voters to `network`. The options are `query_nodes`'s.

    With `recounts`, the nodes are sampled until it is clear whether their clients' requests succeed. The voters are
    only read if consensus appears to be down while a node responds, because only then can they change the verdict.
    """
    nodes = await query_nodes(snapshot, network, clients, read_access, earlier, relays=relays)
    if recounts:
        nodes = await recount_requests(snapshot, network, clients, nodes)
    snapshot = replace(snapshot, answers=nodes.answers, ledgers=nodes.figures)
    health = evaluate_health(snapshot, network)
    if not health.is_consensus_down or not any(state.figures or state.is_working for state in health.nodes):
        return snapshot, network
    network = replace(network, voters=await read_voters() or network.voters)
    networks = tuple(network if one.name == network.name else one for one in snapshot.networks)
    return replace(snapshot, networks=networks), network
