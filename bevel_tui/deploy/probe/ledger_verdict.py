"""The last line of `bevel-tui check`. It has the verdict of `status` and `diagnose`, from a snapshot of only what that needs."""

from __future__ import annotations

import asyncio
import time
from collections.abc import Iterable, Mapping, Sequence
from dataclasses import replace

from bevel_tui.clusters.connected_cluster import Access
from bevel_tui.clusters.interfaces import PlanLike
from bevel_tui.clusters.node_metrics import read_node_metrics
from bevel_tui.diagnosis.rules.verdict import list_ledger_lines
from bevel_tui.kube.client import ApiError, KubeClient
from bevel_tui.network.model import Network
from bevel_tui.network.save import dump
from bevel_tui.records.checks import CheckResult
from bevel_tui.records.network_record import HOME
from bevel_tui.records.objects import Object
from bevel_tui.records.snapshot import ClusterSnapshot, NetworkFacts, PlannedEndpoint, PlannedStep, Snapshot, object_key
from bevel_tui.records.steps import ReleaseStep

_API_VERSIONS = {"Pod": "v1", "StatefulSet": "apps/v1", "Deployment": "apps/v1", "Job": "batch/v1"}
#: seconds between two attempts with --wait
_AGAIN = 5.0


async def judge_ledger(
    network: Network, plan: PlanLike, clusters: Mapping[str, Access], results: Sequence[CheckResult], retry: float
) -> CheckResult | None:
    """The check ``ledger-works``, after the other `results`. It is repeated for `retry` seconds while only the verdict fails.

    None if no cluster can forward ports.
    """
    clients = {name: access.client for name, access in clusters.items() if isinstance(access.client, KubeClient)}
    if not clients:
        return None
    facts, deadline = _describe_network(network, plan), time.monotonic() + retry
    while True:
        reads = (_read_cluster(facts, clusters[name], client) for name, client in clients.items())
        cluster_snapshots = tuple(await asyncio.gather(*reads))
        snapshot = Snapshot(time.time(), cluster_snapshots, (facts,), tuple(results))
        (line,) = list_ledger_lines(replace(snapshot, ledgers=await read_node_metrics(snapshot, facts, clients, set())))
        has_other_failure = any(result.status == "failed" for result in results)
        if line.status != "failed" or has_other_failure or time.monotonic() + _AGAIN > deadline:
            return line
        await asyncio.sleep(_AGAIN)


def _describe_network(network: Network, plan: PlanLike) -> NetworkFacts:
    releases = [step for step in plan.steps if isinstance(step, ReleaseStep)]
    return NetworkFacts(
        network.name,
        document=dump(network),
        clusters={cluster.name: cluster.context for cluster in network.clusters},
        steps=tuple(
            PlannedStep(
                step.id,
                step.kind,
                step.cluster,
                step.namespace,
                step.organization,
                step.release,
                renders=tuple(object_key(item.ref.kind, item.ref.namespace, item.ref.name) for item in step.expects),
                managed=step.managed,
            )
            for step in releases
        ),
        endpoints=tuple(
            PlannedEndpoint(e.id, e.cluster, e.organization, e.release, e.host, e.port, e.service)
            for step in releases
            for e in step.endpoints
        ),
    )


async def _read_cluster(network: NetworkFacts, access: Access, client: KubeClient) -> ClusterSnapshot:
    steps = (step for step in network.steps if step.cluster == access.name and step.organization and step.managed)
    namespaces = sorted({str(step.namespace) for step in steps})
    requests = {kind: (version, namespaces) for kind, version in _API_VERSIONS.items()}
    requests |= {"Node": ("v1", [""]), "Lease": ("coordination.k8s.io/v1", [HOME])}
    lists = await asyncio.gather(*(_list_objects(client, kind, *request) for kind, request in requests.items()))
    objects = {kind: several for kind, several in zip(requests, lists, strict=True) if several is not None}
    is_simulated = access.simulation is not None
    return ClusterSnapshot(access.name, time.time(), objects, simulated=is_simulated, namespaces=tuple(namespaces))


async def _list_objects(
    client: KubeClient, kind: str, api_version: str, namespaces: Iterable[str]
) -> tuple[Object, ...] | None:
    """None if they cannot be read."""
    try:
        return tuple([obj for name in namespaces for obj in await client.list(api_version, kind, name or None)])
    except ApiError:
        return None
