"""Connect from the peers' pods to orderers whose clusters have no peer.

Elsewhere, a read that one peer relays to another shows that the gateway in front of the orderers can be reached.
"""

from __future__ import annotations

from collections.abc import Sequence
from dataclasses import replace

from bevel_tui.clusters.nodes.dial_peers import dial_peers
from bevel_tui.clusters.nodes.node_querier import NodeQuerier, identify_answer, identify_start
from bevel_tui.diagnosis.health.model import VOTER_ROLES
from bevel_tui.diagnosis.relations.ledger_nodes import NodeState
from bevel_tui.records.node_dials import NodeDial
from bevel_tui.records.snapshot import ProcessQueryResult, Snapshot
from bevel_tui.system.tasks import gather_all


async def add_voter_dials(
    querier: NodeQuerier, snapshot: Snapshot, states: Sequence[NodeState], answers: Sequence[ProcessQueryResult]
) -> list[ProcessQueryResult]:
    """Return the answers with the outcomes added to that of one responding peer in each cluster."""
    peers = [state for state in states if state.node.role == "peer" and querier.figures.get(state.node.id)]
    dials = _list_dials(querier) if peers else []
    if not dials:
        return list(answers)

    async def dial(sender: NodeState) -> tuple[NodeDial, ...]:
        cluster = snapshot.cluster(sender.cluster)
        pod = cluster.find("Pod", sender.node.namespace, sender.pod) if cluster else None
        return tuple(await dial_peers(querier.clients[sender.cluster], pod, dials, querier.seconds)) if pod else ()

    senders = {state.cluster: state for state in peers}.values()
    outcomes = dict(zip(map(identify_start, senders), await gather_all(map(dial, senders)), strict=True))
    return [replace(one, dials=outcomes.get(identify_answer(one), ())) if one.has_metrics else one for one in answers]


def _list_dials(querier: NodeQuerier) -> list[NodeDial]:
    """Return one for each cluster with voters. They name no release, because only the gateway responds."""
    voters = {state.cluster: state for state in querier.all_states if state.node.role in VOTER_ROLES}
    if any(state.node.role == "peer" and state.cluster in voters for state in querier.all_states):
        return []
    suffix = f"/{querier.metrics.client_endpoint}"
    endpoints = ((name, one) for name, state in voters.items() for one in state.endpoints if one.id.endswith(suffix))
    return [NodeDial(cluster, "", endpoint.host, endpoint.port) for cluster, endpoint in endpoints]
