"""Read each node's latest block number, to find out which nodes still have the ledger after others lost their volumes."""

from __future__ import annotations

from collections.abc import Mapping, Sequence
from dataclasses import replace

from bevel_tui.clusters.connected_cluster import ConnectedCluster
from bevel_tui.operations.deploy.run.reachability_interface import Reachability
from bevel_tui.plan.decide.lost_volumes import list_transaction_endpoints
from bevel_tui.plan.observed.questions import NewestBlocks
from bevel_tui.records.steps import CheckStep, Endpoint, ReleaseStep
from bevel_tui.tasks import gather_all


async def read_newest_blocks(
    reach: Reachability, clusters: Mapping[str, ConnectedCluster], question: NewestBlocks
) -> dict[str, int]:
    """Query the nodes from this machine, and return their latest block numbers by step ID."""
    nodes = [step for step in question.steps if isinstance(step, ReleaseStep) and step.id in question.nodes]
    endpoints = [(node.id, one) for node in nodes for one in list_transaction_endpoints(question.network, node)]
    access = next(iter(clusters.values()))
    checks = (step for step in question.steps if isinstance(step, CheckStep))
    parts = await gather_all(
        _query_cluster(reach, clusters.get(check.cluster, access), check, endpoints) for check in checks
    )
    return {node: block for part in parts for node, block in part.items()}


async def _query_cluster(
    reach: Reachability, access: ConnectedCluster, check: CheckStep, endpoints: Sequence[tuple[str, Endpoint]]
) -> dict[str, int]:
    own = [(node, endpoint) for node, endpoint in endpoints if endpoint.cluster == check.cluster]
    if not own:
        return {}
    results = reach.elsewhere(access, replace(check, endpoints=tuple(endpoint for _, endpoint in own)))
    blocks = {r.target: int(r.facts["block"]) async for r in results if r.id == "protocol" and "block" in r.facts}
    return {node: blocks[endpoint.url] for node, endpoint in own if endpoint.url in blocks}
