"""Run reachability checks repeatedly during a watch, and collect the ledger state they report: heights, peers and
genesis.

Every cluster that responds is checked, and an unresponsive cluster does not block the others.
"""

from __future__ import annotations

import asyncio
import contextlib
import time
from collections.abc import Iterable, Mapping, Sequence
from dataclasses import replace
from functools import cached_property, partial
from itertools import count, starmap
from pathlib import Path
from typing import TYPE_CHECKING, Protocol

from bevel_tui.clusters.connect_clusters import read_environment
from bevel_tui.clusters.connected_cluster import ConnectedCluster
from bevel_tui.clusters.endpoint_addresses import find_gateway_step, locate_endpoints
from bevel_tui.clusters.kube.client import ApiError, KubeClient
from bevel_tui.clusters.nodes.health_evidence import query_ledger
from bevel_tui.clusters.nodes.ledger_voters import read_listed_voters
from bevel_tui.clusters.nodes.node_queries import NO_ANSWERS, NodeAnswers, query_contracts, recount_requests
from bevel_tui.clusters.nodes.write_trials import HUNG_CONTRACT_SECONDS, ClientAccess, add_write_trials
from bevel_tui.clusters.options import RunOptions
from bevel_tui.diagnosis.health.broken_path import list_all_path_pods
from bevel_tui.diagnosis.health.evaluate import evaluate_health
from bevel_tui.diagnosis.health.model import VOTER_ROLES, Health
from bevel_tui.diagnosis.relations.ledger_nodes import NodeState
from bevel_tui.network.model import Network
from bevel_tui.operations.deploy.probe.reachability import LiveReachability
from bevel_tui.operations.deploy.run.check_results import CheckResults
from bevel_tui.operations.deploy.run.check_round import CheckRound
from bevel_tui.operations.watch.check_result_store import CheckResultStore
from bevel_tui.plan.decide.absence.received_steps import omit_pending_changes
from bevel_tui.plan.decide.command import Planner
from bevel_tui.plan.graph import Plan
from bevel_tui.plan.network_facts import read_recorded_state
from bevel_tui.platforms.common.node_questions import NotAskedError
from bevel_tui.platforms.registry import platform
from bevel_tui.reachability.ledger_facts import read_facts
from bevel_tui.reachability.trace.failures import is_traceable
from bevel_tui.records.checks import CheckResult, split_target
from bevel_tui.records.errors import BevelError
from bevel_tui.records.snapshot import LedgerMetrics, ListedVoters, NetworkFacts, ProcessQueryResult, Snapshot
from bevel_tui.records.steps import CheckStep, Endpoint
from bevel_tui.system.tasks import gather_or_stop, run_tasks

if TYPE_CHECKING:
    from bevel_tui.operations.watch.cluster_feed import ClusterFeed


#: seconds between node queries; a full round of checks is too slow to detect a partition within a minute
_NODE_QUERY_INTERVAL = 10.0
#: while the network is healthy, run cross-organization reads only every Nth round, because the nodes log them
_RELAY_ROUNDS = 5
#: seconds that the checks get beyond one timeout, or after the nodes' responses, if these already explain an outage
_SPARE_SECONDS = 2.0


def read_ledger_figures(
    network: str, endpoints: Iterable[Endpoint], results: Iterable[CheckResult]
) -> tuple[LedgerMetrics, ...]:
    """Return one entry for each endpoint whose ledger reported its state."""
    facts_by_host: dict[tuple[str, str], dict[str, str]] = {}
    for result in results:
        facts = facts_by_host.setdefault((result.cluster, split_target(result.target)[0]), {})
        facts |= {"peer-count": "0"} if result.code == "ledger-no-peers" else result.facts
    all_figures = []
    for endpoint in endpoints:
        place = (endpoint.cluster, endpoint.organization, endpoint.release)
        for reading in read_facts(facts_by_host.get((endpoint.cluster, endpoint.host), {})):
            if not reading.channel and (reading.height, reading.peers) != (None, None):
                all_figures.append(LedgerMetrics(*place, reading.height, reading.peers, reading.genesis, network))
    return tuple(all_figures)


class CheckedClusters(Protocol):
    """The interface through which the checks read the watched clusters and store their results."""

    checks: CheckResultStore
    ledgers: dict[str, tuple[LedgerMetrics, ...]]
    nodes: dict[str, NodeAnswers]
    voters: dict[str, tuple[ListedVoters, ...]]
    planner: Planner

    @property
    def kubeconfig(self) -> str | None:
        """The default kubeconfig, for clusters that do not specify their own."""

    def running_networks(self) -> tuple[Network, ...]:
        """Return the currently known networks, excluding stopped ones."""

    def founding(self, network: str) -> Mapping[str, str] | None:
        """Return the recorded state of a network, or None if no cluster has it."""

    def names(self, network: str) -> dict[str, str]:
        """Map the cluster names that a network uses to the cluster names in the snapshot."""

    def describe(self, network: str) -> NetworkFacts:
        """Return a network's facts from its records, without the `voters` reported by the ledger."""

    def cluster_of(self, network: str, cluster: str) -> ClusterFeed | None:
        """Return the observed cluster that a network calls `cluster`, or None."""

    def now(self) -> Snapshot:
        """Return the current snapshot of all clusters."""

    def touch(self) -> None:
        """Signal a change that did not come from a cluster watch, such as new check results."""

    async def settled(self, within: float) -> bool:
        """Wait up to `within` seconds for all clusters to be read, and return whether they were."""

    async def investigate(self, within: float) -> None:
        """Collect additional evidence about problems in the clusters."""


async def probe_forever(watching: CheckedClusters, every: float) -> None:
    """Check all networks in parallel, forever, pausing for `every` seconds between rounds."""
    await watching.settled(5.0)
    while True:
        await gather_or_stop(*(probe_once(watching, network) for network in watching.running_networks()))
        await watching.investigate(every)
        await asyncio.sleep(every)


async def query_nodes_forever(watching: CheckedClusters) -> None:
    """Query all nodes every few seconds, forever."""
    await watching.settled(5.0)
    healthy: set[str] = set()
    for number in count():
        names = [network.name for network in watching.now().networks]
        quiet = healthy if number % _RELAY_ROUNDS else set()
        healths = await gather_or_stop(*(query_nodes_once(watching, name, relays=name not in quiet) for name in names))
        healthy = {name for name, health in zip(names, healths, strict=True) if not health.reason}
        await asyncio.sleep(_NODE_QUERY_INTERVAL)


def _list_clients(watching: CheckedClusters, network: str) -> dict[str, KubeClient]:
    feeds = (watching.cluster_of(network, cluster) for cluster in watching.names(network))
    return {feed.name: feed.client for feed in feeds if feed is not None and feed.client is not None}


async def query_nodes_once(
    watching: CheckedClusters, network: str, *, relays: bool = True, probes_endpoints: bool = True
) -> Health:
    """Query a network's nodes, store their responses, and return the network's health."""
    recorded = watching.describe(network)
    clients = _list_clients(watching, network)
    read_voters = partial(_read_voters, watching, network)
    earlier = watching.nodes.get(network, NO_ANSWERS)
    read_access = partial(_read_client_access, watching, network) if probes_endpoints else _refuse_client_access
    snapshot, facts = await query_ledger(
        watching.now(), recorded, clients, read_voters, read_access, earlier, relays=relays
    )
    snapshot = await add_write_trials(snapshot, facts, read_access, earlier.answers, is_quiet=not relays)
    if relays or not any(answer.contract for answer in snapshot.answers):
        snapshot = await _query_external_contracts(snapshot, facts, clients, earlier)
    if facts.voters == recorded.voters:
        watching.voters.pop(network, None)
    else:
        watching.voters[network] = facts.voters
    watching.nodes[network] = NodeAnswers(snapshot.answers, snapshot.ledgers)
    watching.touch()
    if await _measure_broken_paths(watching, network):
        snapshot = replace(snapshot, clusters=watching.now().clusters)
    # callers ask what the responses alone show, and a copy would have to be evaluated again
    return evaluate_health(replace(snapshot, checks=()) if snapshot.checks else snapshot, facts)


async def _read_client_access(watching: CheckedClusters, name: str) -> ClientAccess:
    network = next((one for one in watching.running_networks() if one.name == name), None)
    if network is None:
        raise NotAskedError("skipped", "the network is not running")
    return ClientAccess(network, _plan_running_network(watching, network), await open_own_clusters(watching, network))


def _plan_running_network(watching: CheckedClusters, network: Network) -> Plan:
    recorded_state = read_recorded_state(network, watching.founding(network.name))
    return omit_pending_changes(watching.planner(network, recorded_state), recorded_state, watching.planner)


async def _refuse_client_access() -> ClientAccess:
    raise NotAskedError("skipped", "requests to the public addresses are turned off")


async def _query_external_contracts(
    snapshot: Snapshot, network: NetworkFacts, clients: Mapping[str, KubeClient], earlier: NodeAnswers
) -> Snapshot:
    """Add the responses of other operators' contracts, which we can only reach through our own nodes."""
    timeouts = [answer for answer in earlier.answers if answer.contract and answer.has_timed_out]
    recent = [answer for answer in timeouts if time.time() - (answer.asked or 0.0) < HUNG_CONTRACT_SECONDS]
    snapshot = _add_answers(snapshot, recent)
    answers = await query_contracts(evaluate_health(snapshot, network), network, clients, only_external=True)
    return _add_answers(snapshot, answers)


def _add_answers(snapshot: Snapshot, answers: Sequence[ProcessQueryResult]) -> Snapshot:
    return replace(snapshot, answers=(*snapshot.answers, *answers)) if answers else snapshot


async def _measure_broken_paths(watching: CheckedClusters, network: str) -> bool:
    """Collect measurements for the pods on broken network paths, and return whether there are any such pods."""
    pods = list_all_path_pods(watching.now())
    feeds = filter(None, (watching.cluster_of(network, cluster) for cluster in watching.names(network)))
    await gather_or_stop(*(feed.measure([one for one in pods if one.cluster.cluster == feed.name]) for feed in feeds))
    return bool(pods)


async def _recount_requests(watching: CheckedClusters, network: str, health: Health) -> bool:
    """Refresh the client request counts that `query_nodes_once` stored, and return whether the requests show no failures."""
    if not any(state.requests for state in health.nodes):
        return True
    nodes = watching.nodes.get(network, NO_ANSWERS)
    facts = watching.describe(network)
    counted = await recount_requests(watching.now(), facts, _list_clients(watching, network), nodes)
    if counted is nodes:
        return True
    watching.nodes[network] = counted
    watching.touch()
    return not evaluate_health(watching.now(), facts).broken_links


async def _read_voters(watching: CheckedClusters, name: str) -> tuple[ListedVoters, ...]:
    network = next((one for one in watching.running_networks() if one.name == name), None)
    if network is None:
        return ()
    try:
        recorded_state = read_recorded_state(network, watching.founding(name))
        plan = watching.planner(network, recorded_state)
        clusters = await open_own_clusters(watching, network)
    except (ApiError, BevelError):
        return ()
    return await read_listed_voters(network, plan, recorded_state, clusters)


async def open_own_clusters(watching: CheckedClusters, network: Network) -> dict[str, ConnectedCluster]:
    """Return the managed clusters that are responding, reusing the watch's connections. Raises ApiError."""
    clusters = {}
    for name in {organization.cluster for organization in network.organizations if organization.managed}:
        feed = watching.cluster_of(network.name, name)
        if feed is not None and feed.client is not None and feed.access.state == "ok":
            clusters[name] = await _open_access(feed, name)
    return clusters


async def examine_once(watching: CheckedClusters, network: Network) -> bool:
    """Query the nodes and run the checks once, and return whether the network is healthy.

    The queries and checks run concurrently, so that a hung process costs only one timeout. The checks only wait for a
    new block if the nodes' responses leave that necessary.
    """
    loop = asyncio.get_running_loop()
    first_deadline = loop.time() + network.probe.timeout + _SPARE_SECONDS
    needs_block_wait: asyncio.Future[bool] = loop.create_future()
    checks = _WatchRound(watching, network, needs_block_wait)

    async def finish_checks(health: Health) -> None:
        # limit the wait, because the checks would be waiting for blocks that cannot arrive or for a dead machine
        is_explained = health.stopped or health.is_split or any(state.state == "down" for state in health.nodes)
        deadline = max(first_deadline, loop.time() + _SPARE_SECONDS)
        with contextlib.suppress(TimeoutError):
            async with asyncio.timeout_at(deadline if is_explained else None):
                await check_task
        await checks.trace_failures()

    async with run_tasks(checks.run()) as (check_task,):
        health = await query_nodes_once(watching, network.name)
        needs_block_wait.set_result(not _can_skip_block_wait(health))
        recounting = _recount_requests(watching, network.name, health)
        are_requests_succeeding, _ = await gather_or_stop(recounting, finish_checks(health))
    has_failed_check = any(result.status == "failed" for result in watching.now().checks)
    return _has_current_nodes(health) and are_requests_succeeding and not has_failed_check


async def examine_nodes_once(watching: CheckedClusters, network: Network) -> bool:
    """Like `examine_once`, but send no request from this machine to the network's public endpoints."""
    health = await query_nodes_once(watching, network.name, probes_endpoints=False)
    return await _recount_requests(watching, network.name, health) and _has_current_nodes(health)


def _is_missing(state: NodeState) -> bool:
    return state.state == "down" or (state.state == "unseen" and state.node.managed)


def _can_skip_block_wait(health: Health) -> bool:
    """Return whether the nodes' responses already show what waiting for a new block would reveal."""
    # without some of its voters, a chain that works can still take many seconds for its next block
    is_short_of_voters = health.answer == "yes" and any(
        one.node.role in VOTER_ROLES and _is_missing(one) for one in health.nodes
    )
    has_figures = any(state.figures for state in health.nodes)
    is_explained = bool(health.failed_nodes or health.is_split or (is_short_of_voters and has_figures))
    return _has_current_nodes(health) or is_explained or _is_block_ruled_out(health)


def _is_block_ruled_out(health: Health) -> bool:
    """Return whether a block is known not to come, because the chain has stopped or a node has no peers."""
    return health.is_consensus_down or any(broken.link == "peers" for broken in health.broken_links)


def _has_current_nodes(health: Health) -> bool:
    """Return whether every node has reported its state, has peers, and is at most one block behind."""
    for figures in (figures for state in health.nodes for figures in state.figures):
        is_alone = figures.peers == 0 and not figures.channel
        if is_alone or health.channels[figures.channel].count_missing_blocks(figures) > 1:
            return False
    return health.answer == "yes" and not health.reason and all(state.has_answered for state in health.nodes)


async def probe_once(watching: CheckedClusters, network: Network) -> None:
    """Run all checks once on a network's managed clusters, and trace their failures."""
    await _WatchRound(watching, network).run()


class _WatchRound(CheckRound):
    """The round of `status` and the dashboard, which starts no pods and stores its results in the watch.

    A failure is normally traced before it is stored, so that a dashboard's finding does not change twice in each round.
    A caller that queries the nodes meanwhile passes `needs_block_wait`. The checks that wait for new blocks then come
    last, and only run if its result is true. That caller must call `trace_failures`, even if it has cancelled `run`.
    """

    reach: LiveReachability

    def __init__(
        self, watching: CheckedClusters, network: Network, needs_block_wait: asyncio.Future[bool] | None = None
    ) -> None:
        reach = LiveReachability(network, RunOptions(kubeconfig=watching.kubeconfig, journal=False))
        super().__init__(network.name, reach, CheckResults(platform(network.platform.type).checks().common))
        self._watching = watching
        self._network = network
        self._needs_block_wait = needs_block_wait
        self._began = watching.checks.begin()
        self._feeds: dict[str, ClusterFeed] = {}
        #: the clusters whose checks have begun, with their located endpoints
        self._checked: list[tuple[ConnectedCluster, CheckStep]] = []

    @cached_property
    def _plan(self) -> Plan:
        return _plan_running_network(self._watching, self._network)

    async def run(self) -> None:
        """Run the shares of the managed clusters that are connected."""
        try:
            steps = [step for step in self._plan.steps if isinstance(step, CheckStep) and step.managed]
        except BevelError:
            return
        feeds = ((step.cluster, self._watching.cluster_of(self.network_name, step.cluster)) for step in steps)
        self._feeds = {name: feed for name, feed in feeds if feed is not None and feed.client is not None}
        await gather_or_stop(*(self.run_share(step) for step in steps if step.cluster in self._feeds))

    async def check_from_here(self, step: CheckStep) -> None:
        try:
            access = await _open_access(self._feeds[step.cluster], step.cluster)
            endpoints = await locate_endpoints(step.endpoints, access.client, self._plan)
            await self._check_cluster(access, replace(step, endpoints=endpoints))
        except (ApiError, BevelError):
            pass  # the diagnosis already reports unusable clusters
        finally:  # keep the results even if the round is interrupted
            self._store(step.cluster, self._list_results(step))
        _store_figures(self._watching, self.network_name, step, self._list_results(step))

    async def _check_cluster(self, access: ConnectedCluster, step: CheckStep) -> None:
        self._checked.append((access, step))
        self.results.reset_local(step.cluster, step.endpoints)
        await self._check_endpoints(access, step, settled=self._needs_block_wait is None)
        if self._needs_block_wait is None:
            await self._trace(access, step)
            return
        waiting_endpoints = _select_waiting_endpoints(self._network, step, self._list_results(step))
        is_needed = bool(waiting_endpoints) and await asyncio.shield(self._needs_block_wait)
        if is_needed:
            await self._check_endpoints(access, replace(step, endpoints=waiting_endpoints), settled=True)

    async def _check_endpoints(self, access: ConnectedCluster, step: CheckStep, *, settled: bool) -> None:
        gateway = find_gateway_step(self._plan, step.cluster)
        async for result in self.reach.check(access, step, gateway, 0.0, settled=settled, should_trace=False):
            self.results.add_local(result)

    async def trace_failures(self) -> None:
        """Trace the failures that `run` has found so far."""
        await gather_or_stop(*starmap(self._trace, self._checked))

    async def _trace(self, access: ConnectedCluster, step: CheckStep) -> None:
        failures = _select_unexplained(self._watching, self.network_name, self._list_results(step))
        if failures:
            for result in await self.reach.trace(access, step, find_gateway_step(self._plan, step.cluster), failures):
                self.results.add_local(result)
            self._store(step.cluster, self._list_results(step))

    async def report_ledger(self, step: CheckStep, summary: CheckResult | None) -> None:
        """Store the comparisons and their summary. The views complete the line from the nodes' responses."""
        if summary is not None and summary.status == "ok" and self.results.has_local_failure:
            # unlike `check`, the views don't show the failed check next to the line
            text = f"some nodes cannot be reached; {summary.summary}"
            summary = summary.model_copy(update={"status": "warning", "summary": text})
        comparisons = (result for _, results in sorted(self.results.others.items()) for result in results)
        self._store("", [*comparisons, *filter(None, [summary])])

    def _list_results(self, step: CheckStep) -> list[CheckResult]:
        return [result for result in self.results.local if result.cluster == step.cluster]

    def _store(self, cluster: str, results: Iterable[CheckResult]) -> None:
        name = self.network_name
        self._watching.checks.put(name, cluster, self._began, _rename_clusters(results, self._watching.names(name)))
        self._watching.touch()


def _select_waiting_endpoints(
    network: Network, step: CheckStep, results: Iterable[CheckResult]
) -> tuple[Endpoint, ...]:
    """Return the endpoints that have responded, and whose full checks wait for new blocks."""
    checks = platform(network.platform.type).checks()
    probes = set(checks.preliminary_probes)
    first_queries = checks.nodes(network, False, False)
    all_queries = checks.nodes(network, True, False)
    if all_queries.asks.keys() != first_queries.asks.keys():
        probes.add(all_queries.probe)
    responding = {one.target for one in results if one.id == "protocol" and one.status in {"ok", "warning"}}
    return tuple(endpoint for endpoint in step.endpoints if endpoint.probe in probes and endpoint.url in responding)


def _select_unexplained(watching: CheckedClusters, network: str, results: Iterable[CheckResult]) -> list[CheckResult]:
    """Return the failures that need a trace. For a node that is known to be down or hung, it would only add a timeout."""
    failures = list(filter(is_traceable, results))
    if not failures:
        return []
    health = evaluate_health(watching.now(), watching.describe(network))
    failed_nodes = (state for state in health.nodes if state.state == "down" or state.unresponsive_processes)
    explained = {host for state in failed_nodes for host in state.hosts}
    return [result for result in failures if split_target(result.target)[0] not in explained]


def _rename_clusters(results: Iterable[CheckResult], names: Mapping[str, str]) -> tuple[CheckResult, ...]:
    """Return the results with cluster names translated to those used in the snapshot."""

    def rename(result: CheckResult) -> CheckResult:
        cluster, vantage = (names.get(name, name) for name in (result.cluster, result.vantage))
        return result.model_copy(update={"cluster": cluster, "vantage": vantage})

    return tuple(map(rename, results))


def _store_figures(watching: CheckedClusters, network: str, step: CheckStep, results: Iterable[CheckResult]) -> None:
    """Store the figures reported by a cluster's nodes, including how long each block height has been unchanged."""
    key = f"{network}/{step.cluster}"
    now = time.time()
    cluster = watching.names(network).get(step.cluster, step.cluster)
    earlier = {figures.node: figures for figures in watching.ledgers.get(key, ())}
    current = []
    for figures in read_ledger_figures(network, step.endpoints, results):
        last = earlier.get(figures.node)
        since = 0.0
        if last is not None and figures.height is not None and last.height == figures.height:
            since = last.since + now - last.asked
        current.append(replace(figures, cluster=cluster, asked=now, since=since))
    watching.ledgers[key] = tuple(current)
    watching.touch()


async def _open_access(feed: ClusterFeed, cluster: str) -> ConnectedCluster:
    if feed.client is None:
        raise ApiError(0, "Unreachable", "the connection to the cluster was lost")
    kubeconfig = Path(feed.way.kubeconfig) if feed.way.kubeconfig else None
    return ConnectedCluster(cluster, feed.context, kubeconfig, feed.client, await read_environment(feed.client))
