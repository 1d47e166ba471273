"""Compute the "Ledger" line, which summarizes the ledger's health at the end of `check` and of a deployment.

It is the line of `status`: the same queries feed the same judge. Only the objects that the judge does not read are left
out of the snapshot.
"""

from __future__ import annotations

import asyncio
import time
from collections.abc import Awaitable, Callable, Mapping, Sequence
from dataclasses import replace
from functools import partial

from bevel_tui.clusters.connected_cluster import ConnectedCluster
from bevel_tui.clusters.interfaces import ClusterClient
from bevel_tui.clusters.kube.client import ApiError, KubeClient
from bevel_tui.clusters.kube.server_clock import measure_skew
from bevel_tui.clusters.measure_pods import measure_pods
from bevel_tui.clusters.nodes.health_evidence import list_objects, query_ledger, read_cluster
from bevel_tui.clusters.nodes.ledger_voters import read_listed_voters
from bevel_tui.clusters.nodes.node_queries import query_contracts
from bevel_tui.clusters.nodes.write_trials import ClientAccess, add_write_trials
from bevel_tui.clusters.shared_connections import end_observation, get_shared_connections
from bevel_tui.diagnosis.health.broken_path import list_all_path_pods
from bevel_tui.diagnosis.health.client_trials import PLAN_STEP
from bevel_tui.diagnosis.health.evaluate import evaluate_health
from bevel_tui.diagnosis.health.ledger_line import list_ledger_lines
from bevel_tui.diagnosis.health.located_checks import list_revised_checks
from bevel_tui.diagnosis.health.model import Health
from bevel_tui.diagnosis.health.peer_counts import is_discovering
from bevel_tui.diagnosis.relations.clocks import read_cluster_time
from bevel_tui.diagnosis.relations.ledger_nodes import list_node_states
from bevel_tui.network.ledger.damage_marks import read_state_mark
from bevel_tui.network.ledger.services import list_ledger_nodes
from bevel_tui.network.save import dump
from bevel_tui.operations.deploy.run.run_context import RunContext
from bevel_tui.operations.deploy.run.stall_diagnosis import UNRELATED_CODES
from bevel_tui.plan.decide.proposal import Proposal
from bevel_tui.plan.network_facts import describe_network
from bevel_tui.platforms.common.pod_commands import FailedNodes
from bevel_tui.records.checks import CheckResult
from bevel_tui.records.errors import BevelError
from bevel_tui.records.findings import Finding
from bevel_tui.records.network_record import HOME, inventory_name
from bevel_tui.records.objects import KubeObject, Object
from bevel_tui.records.snapshot import Access, ClusterSnapshot, NetworkFacts, ProcessQueryResult, ReleaseState, Snapshot
from bevel_tui.system.tasks import gather_all, gather_or_stop
from bevel_tui.text.enumerations import join_names, sort_names

_KINDS = ("Pod", "StatefulSet", "Deployment", "Job")
#: Seconds between attempts.
_RETRY_INTERVAL_SECONDS = 5.0
#: How long the cluster's DNS may remember that a name does not exist. This is CoreDNS's default, plus a margin.
_DNS_CACHE_SECONDS = 35.0
#: Older evidence is collected again before it decides a run, because pods and transactions can take minutes.
STALE_AFTER_SECONDS = 15.0
_SEVERITY = {"warning": 1, "failed": 2}


async def check_ledger_health(
    proposal: Proposal,
    clusters: Mapping[str, ConnectedCluster],
    results: Sequence[CheckResult],
    revise: Callable[[CheckResult], object],
    retry: float,
    *,
    holds_lease: bool = False,
    is_unchanged: bool = False,
    early: Snapshot | None = None,
) -> CheckResult:
    """Run the ``ledger-works`` check, taking the `results` of the other checks into account.

    Nodes may have only just started, so the check is retried while its result is worse than all the others: for up to
    `retry` seconds on a failure, and once on a warning. If the answer is unknown while nodes are still looking for each
    other, it is retried until they have succeeded or `retry` seconds have passed. The contracts are queried last.

    `revise` receives a new version of each result whose cause the other results and the nodes have narrowed down.
    Set `holds_lease` if the caller is the run that is changing the network. If that run `is_unchanged`, only a node
    that has just started is a reason to retry, so that one lucky reading does not hide a lasting fault.
    `early` holds the nodes' responses from the time of the other checks. They are not asked again if all is well.
    """
    loop = asyncio.get_running_loop()
    deadline = loop.time() + retry
    attempts = 0
    worst_other = max((_SEVERITY.get(result.status, 0) for result in results), default=0)
    while True:
        began_in_time = loop.time() < deadline
        reading = _judge_early_snapshot(early, results) if early is not None and not attempts else None
        snapshot, health = reading or await read_health(proposal, clusters, results, holds_lease=holds_lease)
        (line,) = list_ledger_lines(snapshot)
        attempts += 1
        awaits_others = holds_lease and (_has_missing_operator(proposal, health) or _is_waiting_for_partner(health))
        is_lasting = is_unchanged and all(state.settled <= snapshot.taken for state in health.nodes)
        is_worse = _SEVERITY.get(line.status, 0) > worst_other
        has_time = loop.time() + _RETRY_INTERVAL_SECONDS <= deadline
        if line.status == "failed":
            should_retry = has_time and is_worse and not (awaits_others or is_lasting)
        elif _is_too_early_to_tell(health) and not awaits_others:
            # By default, the nodes' time ends with `retry`, so only a reading after the deadline can tell.
            should_retry = began_in_time
        else:
            should_retry = has_time and is_worse and attempts == 1
        if not should_retry:
            break
        end_observation()
        await asyncio.sleep(_RETRY_INTERVAL_SECONDS)
    for result in list_revised_checks(snapshot):
        revise(result)
    snapshot = await _add_contract_responses(snapshot, clusters, retry)
    read_access = partial(_read_client_access, proposal, clusters)
    (line,) = list_ledger_lines(await add_write_trials(snapshot, snapshot.networks[0], read_access))
    line = _name_silent_clusters(line, proposal)
    is_new_failure = line.status == "failed" and worst_other < _SEVERITY["failed"]
    return line.model_copy(update={"status": "warning"}) if awaits_others and is_new_failure else line


def _judge_early_snapshot(early: Snapshot, results: Sequence[CheckResult]) -> tuple[Snapshot, Health] | None:
    """Add the checks' `results` to a snapshot and judge it. Return None unless it is current and shows no problem.

    A problem needs a new snapshot, because the failed checks determine what the nodes are asked.
    """
    has_waited = get_shared_connections() is None or time.time() - early.taken > STALE_AFTER_SECONDS
    if has_waited or any(result.status == "failed" for result in results):
        return None
    snapshot = replace(early, checks=tuple(results))
    (network,) = snapshot.networks
    health = evaluate_health(snapshot, network)
    return (snapshot, health) if health.answer == "yes" and not (health.reason or health.broken_links) else None


def _is_too_early_to_tell(health: Health) -> bool:
    """Return whether the answer is unknown for some organization, while nodes are still looking for each other."""
    answers = {health.answer, *(verdict.answer for verdict in health.organizations.values())}
    return "unknown" in answers and any(is_discovering(health.nodes, channel) for channel in health.channels)


def _name_silent_clusters(line: CheckResult, proposal: Proposal) -> CheckResult:
    """Add the clusters that don't respond to a line that reports a problem, because the snapshot omits them."""
    silent = sort_names(proposal.attendance.silent_clusters, [cluster.name for cluster in proposal.network.clusters])
    if not silent or line.status not in _SEVERITY:
        return line
    subject = f"cluster {silent[0]} is" if len(silent) == 1 else f"clusters {join_names(silent)} are"
    return line.model_copy(update={"summary": f"{line.summary}; {subject} not responding"})


def _has_missing_operator(proposal: Proposal, health: Health) -> bool:
    """Return whether another operator may not have deployed its nodes yet, which is no failure of this deployment."""
    others = {
        organization.name for organization in proposal.reachable_network.organizations if not organization.managed
    }
    # Nothing shows whether their chaincode servers run.
    nodes = [one.node for one in health.nodes if one.node.organization in others and one.node.role != "chaincode"]
    return bool(others) and not (nodes and all(health.verdict.find(node).code == "working" for node in nodes))


def _is_waiting_for_partner(health: Health) -> bool:
    """Return whether only contracts that need a partner are down. It can only approve them after the deployment."""
    stopped = [count for count in health.verdict.quorums if count.answer == "no"]
    has_other_fault = (
        health.is_split or health.is_obstructed or any(one.step != PLAN_STEP for one in health.broken_links)
    )
    return bool(stopped) and not has_other_fault and all(count.service.needs_partners for count in stopped)


async def _add_contract_responses(
    snapshot: Snapshot, clusters: Mapping[str, ConnectedCluster], retry: float
) -> Snapshot:
    (network,) = snapshot.networks
    health = evaluate_health(snapshot, network)
    query = partial(query_contracts, health, network, _list_clients(clusters))
    answers = () if health.is_changing else await query_until_resolved(query, retry)
    return replace(snapshot, answers=snapshot.answers + answers) if answers else snapshot


async def _read_client_access(proposal: Proposal, clusters: Mapping[str, ConnectedCluster]) -> ClientAccess:
    return ClientAccess(proposal.reachable_network, proposal.plan, clusters)


async def query_until_resolved(
    query: Callable[[], Awaitable[tuple[ProcessQueryResult, ...]]], retry: float
) -> tuple[ProcessQueryResult, ...]:
    """Query the contracts, and repeat that for up to `retry` seconds while a node may see a cached DNS failure.

    A peer that starts with its data, as after a move, looks up its chaincodes before their Services exist.
    """
    loop = asyncio.get_running_loop()
    deadline = loop.time() + min(retry, _DNS_CACHE_SECONDS)
    answers = await query()
    while any("no such host" in answer.detail for answer in answers) and loop.time() < deadline:
        await asyncio.sleep(_RETRY_INTERVAL_SECONDS)
        answers = await query()
    return answers


def _list_clients(clusters: Mapping[str, ConnectedCluster]) -> dict[str, ClusterClient]:
    return {name: access.client for name, access in clusters.items()}


async def list_ledger_faults(ctx: RunContext, results: Sequence[CheckResult]) -> list[Finding]:
    """Return the causes that `diagnose` would report for `results`, or none if the ledger is not impaired."""
    if ctx.diagnose is None:
        return []
    snapshot, health = await read_health(ctx.proposal, ctx.clusters, results, holds_lease=True)
    if not health.is_impaired:
        return []
    try:
        explanation = await ctx.diagnose(ctx.network, ctx.options.kubeconfig, snapshot)
    except (ApiError, BevelError):  # the failed check keeps its own advice
        return []
    return [root for fault in explanation.faults for root in fault.roots if root.code not in UNRELATED_CODES]


async def list_failed_nodes(
    proposal: Proposal, clusters: Mapping[str, ConnectedCluster], results: Sequence[CheckResult]
) -> FailedNodes:
    """Return the nodes that are known not to take part or to be behind, given the `results` of the checks."""
    _, health = await read_health(proposal, clusters, results, holds_lease=False)
    end_observation()
    failed = set()
    for node in health.verdict.nodes:
        participation = health.verdict.find(node)
        if participation.answer == "no" or participation.code in ("behind", "syncing"):
            failed.add((node.organization, node.release))
    return failed


async def read_health(
    proposal: Proposal, clusters: Mapping[str, ConnectedCluster], results: Sequence[CheckResult], *, holds_lease: bool
) -> tuple[Snapshot, Health]:
    """Collect the evidence, including the checks' `results`, and judge it. Set `holds_lease` in a deployment."""
    clients = _list_clients(clusters)
    network = proposal.reachable_network
    plan = proposal.plan
    recorded_state = proposal.new_state or proposal.former_state
    facts = describe_network(network, dump(network), plan, recorded_state)
    reads = (_read_cluster(facts, access, holds_lease=holds_lease) for access in clusters.values())
    snapshot = Snapshot(time.time(), await gather_or_stop(*reads), (facts,), tuple(results))
    if not holds_lease and any(one.node.managed and one.state != "ready" for one in list_node_states(snapshot, facts)):
        reads = (_add_installations(facts, cluster, clients[cluster.cluster]) for cluster in snapshot.clusters)
        snapshot = replace(snapshot, clusters=await gather_or_stop(*reads))
    if any(node.role == "peer" for node in list_ledger_nodes(network)):
        reads = (_add_marked_claims(cluster, clients[cluster.cluster]) for cluster in snapshot.clusters)
        snapshot = replace(snapshot, clusters=await gather_or_stop(*reads))
    read_voters = partial(read_listed_voters, network, plan, recorded_state, clusters)
    read_access = partial(_read_client_access, proposal, clusters)
    snapshot, facts = await query_ledger(snapshot, facts, clients, read_voters, read_access, recounts=True)
    snapshot = await _add_measurements(snapshot, clients)
    return snapshot, evaluate_health(snapshot, facts)


async def _add_measurements(snapshot: Snapshot, clients: Mapping[str, ClusterClient]) -> Snapshot:
    pods = list_all_path_pods(snapshot)

    async def measure(cluster: ClusterSnapshot) -> ClusterSnapshot:
        own_pods = [one for one in pods if one.cluster is cluster]
        return replace(cluster, measurements=await measure_pods(clients[cluster.cluster], own_pods))

    return replace(snapshot, clusters=await gather_or_stop(*map(measure, snapshot.clusters))) if pods else snapshot


async def _read_cluster(network: NetworkFacts, access: ConnectedCluster, *, holds_lease: bool) -> ClusterSnapshot:
    steps = (step for step in network.steps if step.cluster == access.name and step.managed)
    namespaces = sorted({str(step.namespace) for step in steps if step.organization and step.release})
    others = {"Node": None} if holds_lease else {"Node": None, "Lease": HOME}
    cluster, lists = await gather_or_stop(
        read_cluster(access, namespaces, _KINDS),
        gather_all(list_objects(access.client, kind, [namespace]) for kind, namespace in others.items()),
    )
    cluster = _add_objects(cluster, dict(zip(others, lists, strict=True)))
    # the ages of blocks and pods, and the times in signed requests, use the cluster's clock
    if isinstance(access.client, KubeClient):
        cluster = replace(cluster, access=Access(skew=await measure_skew(access.client)))
    return replace(cluster, now=read_cluster_time(cluster))


async def _add_marked_claims(cluster: ClusterSnapshot, client: ClusterClient) -> ClusterSnapshot:
    """Add the claims if one of them shows that a peer's state is damaged."""
    claims = await list_objects(client, "PersistentVolumeClaim", cluster.namespaces)
    is_marked = read_state_mark(map(KubeObject, claims or ())) is not None
    return _add_objects(cluster, {"PersistentVolumeClaim": claims}) if is_marked else cluster


async def _add_installations(network: NetworkFacts, cluster: ClusterSnapshot, client: ClusterClient) -> ClusterSnapshot:
    """Add what tells a lost node from one that has never joined. A deployment has just installed all of them."""
    claims, inventories, records = await gather_or_stop(
        list_objects(client, "PersistentVolumeClaim", cluster.namespaces),
        list_objects(client, "ConfigMap", [HOME], fields=f"metadata.name={inventory_name(network.name)}"),
        list_objects(client, "Secret", cluster.namespaces, labels="owner=helm,status!=superseded"),
    )
    releases = []
    for record in map(KubeObject, records or ()):
        name = record.labels.get("name", "")
        releases.append(ReleaseState(str(record.namespace), name, 0, record.labels.get("status", "unknown")))
    # The records hold the releases' values, so the snapshot only notes that they could be read.
    lists = {"PersistentVolumeClaim": claims, "ConfigMap": inventories, "Secret": None if records is None else ()}
    return replace(_add_objects(cluster, lists), releases=tuple(releases))


def _add_objects(cluster: ClusterSnapshot, lists: Mapping[str, tuple[Object, ...] | None]) -> ClusterSnapshot:
    """Add the kinds that could be listed."""
    objects = {kind: listed for kind, listed in lists.items() if listed is not None}
    return replace(cluster, objects={**cluster.objects, **objects})
