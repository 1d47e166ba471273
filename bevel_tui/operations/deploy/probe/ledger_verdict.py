"""The Ledger line of `check` and of a deployment: the `Health` of `status`, from a snapshot of only what that needs."""

from __future__ import annotations

import asyncio
import time
from collections.abc import Iterable, Mapping, Sequence
from dataclasses import replace

from bevel_tui.clusters.connected_cluster import ConnectedCluster
from bevel_tui.clusters.kube.client import ApiError, KubeClient
from bevel_tui.clusters.nodes.node_answers import ask_contracts, ask_nodes, recount_requests
from bevel_tui.diagnosis.health.judge import judge_health
from bevel_tui.diagnosis.health.ledger_line import list_ledger_lines
from bevel_tui.diagnosis.health.model import Health
from bevel_tui.network.save import dump
from bevel_tui.operations.deploy.probe.listed_voters import needs_listed_voters, read_listed_voters
from bevel_tui.plan.decide.proposal import Proposal
from bevel_tui.plan.network_facts import describe_network
from bevel_tui.records.checks import CheckResult
from bevel_tui.records.network_record import HOME
from bevel_tui.records.objects import Object
from bevel_tui.records.snapshot import ClusterSnapshot, NetworkFacts, Snapshot
from bevel_tui.tasks import gather_all

_API_VERSIONS = {"Pod": "v1", "StatefulSet": "apps/v1", "Deployment": "apps/v1", "Job": "batch/v1"}
#: seconds between two attempts
_AGAIN = 5.0
_SEVERITY = {"warning": 1, "failed": 2}


async def judge_ledger(
    proposal: Proposal,
    clusters: Mapping[str, ConnectedCluster],
    results: Sequence[CheckResult],
    retry: float,
    *,
    holds_lease: bool = False,
) -> CheckResult | None:
    """The check ``ledger-works``, after the other `results`.

    It is repeated while it is worse than all of them, because nodes may have just started: a failure for `retry` seconds, and
    a warning once. The contracts are asked after that, and only once.

    None if no cluster can forward ports. `holds_lease`: the caller is the run that changes the network.
    """
    deadline, attempts = time.monotonic() + retry, 0
    worst_other = max((_SEVERITY.get(result.status, 0) for result in results), default=0)
    # the other operators may deploy later
    is_shared = holds_lease and not all(organization.managed for organization in proposal.network.organizations)
    while True:
        if (snapshot := await _read_snapshot(proposal, clusters, results, holds_lease=holds_lease)) is None:
            return None
        (line,) = list_ledger_lines(snapshot)
        attempts += 1
        is_final = is_shared if line.status == "failed" else attempts > 1
        if _SEVERITY.get(line.status, 0) <= worst_other or is_final or time.monotonic() + _AGAIN > deadline:
            break
        await asyncio.sleep(_AGAIN)
    (network,) = snapshot.networks
    health = judge_health(snapshot, network)
    if not health.is_changing and (answers := await ask_contracts(health, network, _list_clients(clusters))):
        (line,) = list_ledger_lines(replace(snapshot, answers=snapshot.answers + answers))
    is_new_failure = line.status == "failed" and worst_other < _SEVERITY["failed"]
    return line.model_copy(update={"status": "warning"}) if is_shared and is_new_failure else line


def _list_clients(clusters: Mapping[str, ConnectedCluster]) -> dict[str, KubeClient]:
    return {name: access.client for name, access in clusters.items() if isinstance(access.client, KubeClient)}


async def read_health(proposal: Proposal, clusters: Mapping[str, ConnectedCluster]) -> Health | None:
    """The health of the nodes, for the run that holds the Lease. None if no cluster can forward ports."""
    snapshot = await _read_snapshot(proposal, clusters, (), holds_lease=True)
    return None if snapshot is None else judge_health(snapshot, snapshot.networks[0])


async def _read_snapshot(
    proposal: Proposal, clusters: Mapping[str, ConnectedCluster], results: Sequence[CheckResult], *, holds_lease: bool
) -> Snapshot | None:
    if not (clients := _list_clients(clusters)):
        return None
    network, plan, past = proposal.network, proposal.plan, proposal.new_state or proposal.former_state
    facts = describe_network(network, dump(network), plan, past)
    reads = (_read_cluster(facts, clusters[name], client, holds_lease=holds_lease) for name, client in clients.items())
    snapshot = Snapshot(time.time(), tuple(await asyncio.gather(*reads)), (facts,), tuple(results))
    answers, figures = await recount_requests(snapshot, facts, clients, await ask_nodes(snapshot, facts, clients))
    snapshot = replace(snapshot, answers=answers, ledgers=figures)
    if past is None or not needs_listed_voters(judge_health(snapshot, facts)):
        return snapshot
    voters = await read_listed_voters(network, plan, past, clusters)
    return replace(snapshot, networks=(replace(facts, voters=voters),))


async def _read_cluster(
    network: NetworkFacts, access: ConnectedCluster, client: KubeClient, *, holds_lease: bool
) -> ClusterSnapshot:
    steps = (s for s in network.steps if s.cluster == access.name and s.organization and s.release and s.managed)
    namespaces = sorted({str(step.namespace) for step in steps})
    requests = {kind: (version, namespaces) for kind, version in _API_VERSIONS.items()}
    requests["Node"] = ("v1", [""])
    if not holds_lease:
        requests["Lease"] = ("coordination.k8s.io/v1", [HOME])
    lists = await asyncio.gather(*(_list_objects(client, kind, *request) for kind, request in requests.items()))
    objects = {kind: several for kind, several in zip(requests, lists, strict=True) if several is not None}
    is_simulated = access.simulation is not None
    return ClusterSnapshot(access.name, time.time(), objects, simulated=is_simulated, namespaces=tuple(namespaces))


async def _list_objects(
    client: KubeClient, kind: str, api_version: str, namespaces: Iterable[str]
) -> tuple[Object, ...] | None:
    """None if they cannot be read."""
    try:
        lists = await gather_all(client.list(api_version, kind, name or None) for name in namespaces)
        return tuple(obj for several in lists for obj in several)
    except ApiError:
        return None
