"""The readers for `plan.running.questions`: what the decision of a plan asks that no API server answers."""

from __future__ import annotations

from collections.abc import Mapping
from functools import partial

from bevel_tui.clusters.connect_clusters import connect_each
from bevel_tui.clusters.connected_cluster import ConnectedCluster
from bevel_tui.clusters.nodes.chain_height import read_chain_height
from bevel_tui.clusters.options import RunOptions
from bevel_tui.clusters.read_answers import Readers
from bevel_tui.operations.deploy.dns.dns_cleanup import has_dns_records
from bevel_tui.operations.deploy.probe.newest_blocks import read_newest_blocks
from bevel_tui.operations.deploy.run.backend_interface import BackendFactories
from bevel_tui.plan.running.ledger_members import LedgerMembers
from bevel_tui.plan.running.questions import ChainHeight, FormerCluster, HasDnsRecords, NewestBlocks


def list_readers(clusters: dict[str, ConnectedCluster], options: RunOptions, backends: BackendFactories) -> Readers:
    """Return the readers for the questions that no API server answers."""

    async def connect(question: FormerCluster) -> None:
        opened, failures = await connect_each(
            question.network, [question.cluster], options.kubeconfig, backends.connect
        )
        clusters.update(opened)
        if failures:
            raise failures[question.cluster]

    async def read_blocks(question: NewestBlocks) -> Mapping[str, int]:
        return await read_newest_blocks(backends.reach(question.network, options), clusters, question)

    async def read_height(question: ChainHeight) -> int | None:
        return await read_chain_height(question.network, question.steps, clusters)

    async def read_dns(question: HasDnsRecords) -> bool:
        reach = backends.reach(question.network, options)
        return await has_dns_records(reach, question.step, question.gateway, clusters[question.step.cluster])

    return {
        FormerCluster: connect,
        LedgerMembers: partial(backends.members, clusters),
        NewestBlocks: read_blocks,
        ChainHeight: read_height,
        HasDnsRecords: read_dns,
    }
