"""Stream snapshots of all clusters of the selected networks.

A network is selected by a preset, or by its inventory in a selected context, and all of its clusters are included.
`cluster_matching` maps the observed clusters to the network's clusters. Every change produces a new snapshot, after a
short debounce. Snapshots are also taken periodically when nothing changes, because some problems depend on elapsed
time.
"""

from __future__ import annotations

import asyncio
import contextlib
import time
from collections.abc import AsyncGenerator, Awaitable, Callable, Iterable, Iterator, Mapping
from dataclasses import dataclass, replace
from functools import cache, partial
from itertools import chain
from typing import TYPE_CHECKING, NamedTuple

from bevel_tui.clusters.connect_clusters import connect_client, require_context
from bevel_tui.clusters.connected_cluster import ConnectedCluster
from bevel_tui.clusters.kube import logins
from bevel_tui.clusters.kube.client import ApiError, KubeClient
from bevel_tui.clusters.kube.contexts import ContextChoice, explain_missing_contexts, read
from bevel_tui.clusters.local_networks import find_by_context
from bevel_tui.clusters.nodes.node_queries import NodeAnswers
from bevel_tui.clusters.shared_connections import end_observation, share_connections
from bevel_tui.clusters.state import received_bundles
from bevel_tui.clusters.stop_pause_retry import limit_time
from bevel_tui.debugging.bug_reports import report_task_failure
from bevel_tui.diagnosis.relations.merged_metrics import merge_metrics
from bevel_tui.diagnosis.relations.network_presence import is_run_active, is_stopped
from bevel_tui.diagnosis.relations.open_work import find_open_work, is_first_deployment_open
from bevel_tui.diagnosis.suspects import Suspects, find_suspects, list_compared_pods
from bevel_tui.network.context_option import use_operator_settings
from bevel_tui.network.load import parse_stored
from bevel_tui.network.model import Network
from bevel_tui.network.ownership import organizations_in, seen_by
from bevel_tui.network.recorded_domains import use_deployed_domains, use_recorded_domains
from bevel_tui.network.save import dump
from bevel_tui.operations.watch.changed_objects import ClusterComparison
from bevel_tui.operations.watch.check_result_store import CheckResultStore
from bevel_tui.operations.watch.checks import (
    examine_nodes_once,
    examine_once,
    probe_forever,
    probe_once,
    query_nodes_forever,
    query_nodes_once,
)
from bevel_tui.operations.watch.cluster_feed import ClusterFeed, Connect
from bevel_tui.operations.watch.cluster_matching import (
    WatchedNetwork,
    match_clusters,
    place_found_network,
    place_preset,
    snapshot_names,
)
from bevel_tui.operations.watch.deploy_refusals import follow_deploy_refusals, read_deploy_refusals
from bevel_tui.operations.watch.last_run import read_last_run
from bevel_tui.operations.watch.pulse_sampler import PulseSampler
from bevel_tui.operations.watch.read_ahead import enable_read_ahead
from bevel_tui.operations.watch.watched_kinds import API_VERSION
from bevel_tui.plan.build import build
from bevel_tui.plan.decide.command import Planner, make_caching_planner
from bevel_tui.plan.network_facts import add_open_preset, build_network_facts, rename_clusters
from bevel_tui.plan.observed.placement import NetworkSite
from bevel_tui.plan.observed.stored_records import NETWORK_KEY, StoredHistory, list_stopped_presets
from bevel_tui.plan.ownership import list_own_clusters
from bevel_tui.records.checks import CheckResult
from bevel_tui.records.commands import next_command
from bevel_tui.records.errors import BevelError, Code
from bevel_tui.records.network import IgnoredField
from bevel_tui.records.objects import MutableObject, get_mutable
from bevel_tui.records.operator_waits import OpenWork
from bevel_tui.records.snapshot import LedgerMetrics, ListedVoters, NetworkFacts, Snapshot
from bevel_tui.records.steps import ObjectRef
from bevel_tui.system.tasks import gather_or_stop, run_tasks, stop_tasks

if TYPE_CHECKING:
    from bevel_tui.records.chain_reading import ChainReading

#: in seconds: the debounce delay, the interval between snapshots when nothing changes, and the maximum age of a
#: cluster's snapshot
DEBOUNCE = 0.1
TICK = 1.0
AGED = 3.0
#: seconds for which a snapshot is returned again if nothing has changed; shorter than any duration that a rule tests
_REUSE_SECONDS = 0.5
#: seconds to wait for slow clusters before taking the first snapshot without them
TIMEOUT_SECONDS = 4.0
#: seconds after which a single snapshot starts on the clusters that have responded
_HEAD_START_SECONDS = 1.0
#: timeout in seconds for comparing all clusters with their releases
_COMPARISON_TIMEOUT = 30.0
#: timeout in seconds for the metrics API, so that a lost cluster does not hold up the others
_METRICS_TIMEOUT = 10.0


@dataclass(slots=True, kw_only=True)
class WatchScope:
    """Selects what to watch. If no networks or contexts are given, every kubeconfig context that has a network is
    watched.

    `probe` is the number of seconds between rounds of reachability checks, or None to disable them. If `namespaces` is
    set, only networks with an organization in one of those namespaces are watched, as that organization's operator sees
    them: objects in other organizations' namespaces are omitted. Without `probes_others`, a single snapshot only checks
    `networks`, and not the other networks that it finds in their clusters. It looks for manual changes to those only if
    there is a problem to explain. Without `probes_endpoints`, it queries the nodes but runs no checks.
    """

    networks: tuple[Network, ...] = ()
    contexts: tuple[str, ...] = ()
    kubeconfig: str | None = None
    probe: float | None = None
    namespaces: frozenset[str] = frozenset()
    connect: Connect = connect_client
    probes_others: bool = True
    probes_endpoints: bool = True


class _MergedSnapshot(NamedTuple):
    """A snapshot before and after the nodes' metrics were merged into it."""

    unmerged: Snapshot
    metrics: tuple[LedgerMetrics, ...]
    merged: Snapshot

    def is_current(self, unmerged: Snapshot, metrics: tuple[LedgerMetrics, ...]) -> bool:
        is_recent = 0.0 <= unmerged.taken - self.unmerged.taken < _REUSE_SECONDS
        return is_recent and metrics == self.metrics and not _is_different(self.unmerged, unmerged)


class Watching:
    """A watch on a set of clusters. Use it as an async context manager, and iterate over `snapshots`.

    With `is_single`, objects are listed once instead of watched, because each watch needs its own connection.
    """

    def __init__(self, wanted: WatchScope, *, is_single: bool = False) -> None:
        self.wanted = wanted
        #: a long-running watch does not cache plans, because the cache would grow with every deployment
        self.planner: Planner = make_caching_planner() if is_single else build
        self._is_single = is_single
        #: one feed per context; several may point to the same cluster
        self.feeds: dict[ContextChoice, ClusterFeed] = {}
        self.checks = CheckResultStore(time.monotonic)
        #: figures from the checks, by network and cluster, and node responses, by network
        self.ledgers: dict[str, tuple[LedgerMetrics, ...]] = {}
        self.nodes: dict[str, NodeAnswers] = {}
        #: the voters that each network's ledger reports; only set while its consensus appears to have stopped
        self.voters: dict[str, tuple[ListedVoters, ...]] = {}
        #: the networks whose Lease a run held at the last snapshot
        self._changing: set[str] = set()
        #: cached, because every snapshot resolves the contexts several times and each lookup searches for kubeconfig
        #: files
        self._choose_way = cache(ContextChoice.to)
        self._named = bool(wanted.networks or wanted.contexts)
        self._preset_names = frozenset(network.name for network in wanted.networks)
        self._documents: dict[str, Network] = {network.name: network for network in wanted.networks}
        #: presets that matched the deployed network, and are therefore updated after later deployments
        self._followed: set[str] = set()
        #: built lazily, because the recorded state arrives a moment later and changes the plan
        self._facts: dict[str, Callable[[], NetworkFacts]] = {}
        self._texts: dict[str, str] = {}
        #: the presets in the inventories. Those in `_documents` may be the user's files
        self._stored_presets: dict[str, Network] = {}
        self._shown_facts: dict[str, tuple[object, NetworkFacts]] = {}
        self._inventories: dict[str, str] = {}
        #: each network's records by context, with the most recently changed last
        self._sites: dict[str, dict[ContextChoice, NetworkSite]] = {}
        #: an error for each network where a context that the user specified holds a copy of the network or is a former
        #: member
        self._conflicts: dict[str, BevelError] = {}
        #: the recorded state of each network
        self._founding: dict[str, dict[str, str]] = {}
        self._tasks: dict[ContextChoice, asyncio.Task[None]] = {}
        self._changed = asyncio.Event()
        self._comparisons: dict[ContextChoice, ClusterComparison] = {}
        self._latest: _MergedSnapshot | None = None
        self._probers: list[asyncio.Task[None]] = []

    async def __aenter__(self) -> Watching:
        merged = read(self.wanted.kubeconfig)
        for context in self.wanted.contexts:
            merged.context(context)  # fail early on an unknown context
        if not self._named and not merged.contexts:
            raise explain_missing_contexts(self.wanted.kubeconfig)
        for network in self.wanted.networks:
            own_names = list_own_clusters(network)
            for cluster in (one for one in network.clusters if one.name in own_names):
                require_context(cluster.name, cluster.context)
        for network in self.wanted.networks:
            self._add_network(network, dump(network))
        for context in self.wanted.contexts:
            self._add_feed(context, self.wanted.kubeconfig)
        if not self._named:
            with logins.listing():
                for listed in merged.list_choices():
                    self._add_feed(listed.context, listed.kubeconfig or self.wanted.kubeconfig)
        self._start_probers()
        return self

    def _start_probers(self) -> None:
        if not self._is_single:
            self._probers.append(asyncio.create_task(self._compare_forever()))
        if self.wanted.probe is not None:
            self._probers.append(asyncio.create_task(probe_forever(self, self.wanted.probe)))
            self._probers.append(asyncio.create_task(query_nodes_forever(self)))
            self._probers.append(asyncio.create_task(follow_deploy_refusals(self)))
        for task in self._probers:
            task.add_done_callback(report_task_failure)

    async def __aexit__(self, *_: object) -> None:
        # stop the checks first, because they use the clients that the cluster tasks close
        await stop_tasks(*self._probers)
        await stop_tasks(*self._tasks.values())

    @property
    def kubeconfig(self) -> str | None:
        """The default kubeconfig, for clusters that do not specify their own."""
        return self.wanted.kubeconfig

    def networks(self) -> tuple[Network, ...]:
        """Return the currently known networks, with the contexts that point to their clusters on this machine."""
        return tuple(
            network if self._is_from_preset(network) else self._with_own_contexts(network)
            for network in self._documents.values()
        )

    def running_networks(self) -> tuple[Network, ...]:
        """Return the known networks, excluding stopped ones."""
        snapshot = self._list_objects()
        stopped = {facts.name for facts in snapshot.networks if is_stopped(snapshot, facts)}
        return tuple(network for network in self.networks() if network.name not in stopped)

    def find_stored_network(self, network: Network) -> Network | None:
        """Return the preset in a network's inventory with this machine's contexts, or None if there is none."""
        with contextlib.suppress(BevelError, KeyError):
            stored = parse_stored(self._inventories[network.name], source=f"the inventory of network {network.name}")
            return use_operator_settings(network, stored)
        return None

    def founding(self, network: str) -> Mapping[str, str] | None:
        """Return the recorded state of a network, or None if no cluster has it."""
        return self._founding.get(network)

    def cluster_of(self, network: str, cluster: str) -> ClusterFeed | None:
        """Return the observed cluster that a network calls `cluster`, or None."""
        known_network = self._documents.get(network)
        return self._match_feeds(known_network).get(cluster) if known_network is not None else None

    def touch(self) -> None:
        """Signal a change that did not come from a cluster watch, such as a new check result."""
        self._changed.set()

    async def settled(self, within: float) -> bool:
        """Wait up to `within` seconds for all clusters to be read, and return whether they were."""
        with contextlib.suppress(TimeoutError):
            async with logins.time_limit(within):
                while True:
                    feeds = tuple(self.feeds.values())
                    await gather_or_stop(*(feed.settled.wait() for feed in feeds))
                    if len(feeds) == len(self.feeds):
                        return True
        return False

    async def read_again(self, within: float) -> None:
        """Relist the objects of all clusters, waiting at most `within` seconds."""
        end_observation()
        async with limit_time(within):
            await gather_or_stop(*(feed.read_again() for feed in self._list_shown_feeds()))

    async def snapshots(self, *, patience: float = TIMEOUT_SECONDS) -> AsyncGenerator[Snapshot, None]:
        """Yield snapshots indefinitely. Before the first one, wait up to `patience` seconds for slow clusters.

        Raises BevelError if `refuse_conflicts` does.
        """
        async with limit_time(patience):  # this limit also applies during a login
            await self.settled(patience)
        last: Snapshot | None = None
        while True:
            self._changed.clear()
            self.refuse_conflicts()
            snapshot = self.now()
            if last is None or _is_different(last, snapshot):
                last = snapshot
                yield snapshot
            async with limit_time(TICK):
                await self._changed.wait()
                await asyncio.sleep(DEBOUNCE)

    def refuse_conflicts(self) -> None:
        """Raise BevelError if the user selected a cluster that holds a copy of a network or is no longer a member of
        it.

        Diagnosing such a cluster would suggest starting its nodes, even though their keys are in use elsewhere. Nothing
        is raised if there is another network to show.
        """
        if self._conflicts and self._documents.keys() <= self._conflicts.keys():
            raise next(iter(self._conflicts.values()))

    def now(self) -> Snapshot:
        """Return the current snapshot of all clusters.

        For a moment, the same object is returned unless something changes, so that what it has cached is used again.
        """
        snapshot = self._list_objects()
        for network in snapshot.networks:
            self._forget_outdated_answers(snapshot, network)
        snapshot = replace(
            snapshot,
            checks=self.checks.all(snapshot),
            ledgers=tuple(self._list_checked_figures()),
            answers=tuple(answer for nodes in self.nodes.values() for answer in nodes.answers),
        )
        metrics = tuple(figures for nodes in self.nodes.values() for figures in nodes.figures)
        if self._latest is None or not self._latest.is_current(snapshot, metrics):
            self._latest = _MergedSnapshot(
                snapshot, metrics, replace(snapshot, ledgers=merge_metrics(snapshot, metrics))
            )
        return self._latest.merged

    def _list_checked_figures(self) -> Iterator[LedgerMetrics]:
        for key, nodes in self.ledgers.items():
            network, _, cluster = key.partition("/")
            yield from self.checks.drop_stale_counts(network, cluster, nodes)

    def _list_objects(self) -> Snapshot:
        """Return a snapshot without the checks and the nodes' responses."""
        self._update_feeds()
        clusters = tuple(feed.snapshot(aged=AGED) for feed in self._list_shown_feeds())
        recorded = (self.describe(name) for name in self._facts if name not in self._conflicts)
        networks = (replace(one, voters=self.voters[one.name]) if one.name in self.voters else one for one in recorded)
        return Snapshot(time.time(), clusters, tuple(networks))

    def _forget_outdated_answers(self, snapshot: Snapshot, network: NetworkFacts) -> None:
        if is_run_active(snapshot, network.name):
            # A run that only waits for other operators can do so for days, and breaks no address meanwhile.
            if is_first_deployment_open(snapshot, network) or not find_open_work(snapshot, network).waits:
                self.checks.record_deployment(network.name)
            self._changing.add(network.name)
        elif network.name in self._changing:  # the nodes were last queried before the run had finished
            self._changing.remove(network.name)
            self.nodes.pop(network.name, None)
            self.voters.pop(network.name, None)
        elif is_stopped(snapshot, network):  # it may have stopped since the last checks
            self.checks.forget(network.name)
            self.ledgers = {key: some for key, some in self.ledgers.items() if not key.startswith(f"{network.name}/")}

    async def probe(self, network: str | None = None) -> None:
        """Run the reachability checks once for a network, or for all networks if `network` is None."""
        await self.settled(TIMEOUT_SECONDS)  # the network's recorded state determines which addresses are checked
        selected = [running for running in self.running_networks() if network in {None, running.name}]
        await gather_or_stop(
            *(probe_once(self, one) for one in selected), *(query_nodes_once(self, one.name) for one in selected)
        )

    async def investigate(self, within: float) -> None:
        """Spend up to `within` seconds collecting evidence about the clusters' problems.

        This covers the controllers that should have acted, the logs of unresponsive components, and manual changes,
        including those outside the networks' namespaces.
        """
        snapshot = self.now()
        suspects = find_suspects(snapshot)
        compared = [pod for network in snapshot.networks for pod in list_compared_pods(snapshot, network)]
        has_problems = any(one.has_problems for one in suspects.values())
        async with limit_time(within), asyncio.TaskGroup() as group:
            for feed in self._list_shown_feeds():
                feed_suspects = suspects.get(feed.name, Suspects())
                own_pods = [pod for pod in compared if pod.replica.cluster.cluster == feed.name]
                group.create_task(feed.investigate(feed_suspects, own_pods))
                namespaces = set(feed_suspects.namespaces)
                if has_problems:  # the cause may be a change to another network
                    namespaces |= self._list_unchecked_namespaces(snapshot, feed.name)
                group.create_task(self._compare_cluster(snapshot, feed, namespaces))

    async def compare(self, within: float) -> None:
        """Look for manual changes in the networks' namespaces, for at most `within` seconds."""
        async with limit_time(within):
            await gather_or_stop(*map(partial(self._compare_cluster, self.now()), self._list_shown_feeds()))

    async def _compare_forever(self) -> None:
        await self.settled(TIMEOUT_SECONDS)
        while True:
            await asyncio.sleep(AGED)  # let the first frame render before comparing
            await self.compare(_COMPARISON_TIMEOUT)

    async def _compare_cluster(
        self,
        snapshot: Snapshot,
        feed: ClusterFeed,
        further_namespaces: Iterable[str] = (),
    ) -> None:
        cluster = snapshot.cluster(feed.name)
        # skip the comparison during a run, because the run itself changes objects
        is_busy = any(is_run_active(snapshot, network.name) for network in snapshot.networks)
        if feed.client is None or cluster is None or is_busy or not feed.settled.is_set():
            return
        access = ConnectedCluster(feed.name, feed.context, None, feed.client)
        comparison = self._comparisons.setdefault(feed.way, ClusterComparison())
        namespaces = set(cluster.namespaces) - self._list_unchecked_namespaces(snapshot, feed.name)
        ignored = self._list_ignored_fields(snapshot, feed.name)
        try:
            await comparison.update(access, cluster, namespaces.union(further_namespaces), ignored)
        finally:  # when the time runs out, the namespaces that have not answered are unknown
            feed.show_changes(comparison.changed, comparison.uncompared)

    def _list_ignored_fields(self, snapshot: Snapshot, cluster: str) -> dict[str, tuple[IgnoredField, ...]]:
        """Return the `ignore_drift` of the networks that use each of a cluster's namespaces."""
        ignored: dict[str, tuple[IgnoredField, ...]] = {}
        for facts in snapshot.networks:
            network = self._documents.get(facts.name)
            for namespace in facts.namespaces.get(cluster, ()):
                ignored[namespace] = (*ignored.get(namespace, ()), *(network.ignore_drift if network else ()))
        return ignored

    def _list_unchecked_namespaces(self, snapshot: Snapshot, cluster: str) -> set[str]:
        """Return a cluster's namespaces that only the networks excluded by `WatchScope.probes_others` use."""
        if self.wanted.probes_others or not self.wanted.networks:
            return set()
        own: set[str] = set()
        others: set[str] = set()
        for network in snapshot.networks:
            namespaces = own if network.name in self._preset_names else others
            namespaces.update(network.namespaces.get(cluster, ()))
        known = snapshot.cluster(cluster)
        return (others - own).intersection(known.namespaces if known else ())

    async def object(self, cluster: str, kind: str, namespace: str | None, name: str) -> MutableObject | None:
        """Fetch the complete object with any Secret values hidden, or return None if it does not exist.

        Raises BevelError(CLUSTER_UNREACHABLE) if the object cannot be read.
        """
        client = self._find_client(cluster)
        with _explain_failed_read(f"{kind} {name}"):
            obj = await client.get(ObjectRef(API_VERSION.get(kind, "v1"), kind, name, namespace))
        if obj is not None and kind == "Secret":
            for values in ("data", "stringData"):
                if obj.get(values):
                    obj[values] = dict.fromkeys(obj[values], "(hidden)")
            get_mutable(obj, "metadata", "annotations").pop("kubectl.kubernetes.io/last-applied-configuration", None)
        return obj

    async def logs(
        self,
        cluster: str,
        namespace: str,
        pod: str,
        container: str,
        *,
        previous: bool = False,
        tail: int = 200,
        timestamps: bool = False,
    ) -> tuple[str, ...]:
        """Return a container's last log lines, each prefixed with its time if `timestamps` is true.

        Raises BevelError(CLUSTER_UNREACHABLE).
        """
        client = self._find_client(cluster)
        with _explain_failed_read(f"The log for {pod}"):
            return await client.logs(namespace, pod, container, previous=previous, tail=tail, timestamps=timestamps)

    async def follow(
        self, cluster: str, namespace: str, pod: str, container: str, *, tail: int = 50, timestamps: bool = False
    ) -> AsyncGenerator[str, None]:
        """Stream a container's log lines until it exits, each prefixed with its time if `timestamps` is true.

        Raises BevelError(CLUSTER_UNREACHABLE).
        """
        client = self._find_client(cluster)
        with _explain_failed_read(f"The log for {pod}"):
            async for line in client.follow_logs(namespace, pod, container, tail=tail, timestamps=timestamps):
                yield line

    async def read_pod_metrics(self, cluster: str, namespace: str) -> list[MutableObject]:
        """Return a namespace's PodMetrics, or an empty list if the metrics API is unavailable or the user may not read
        it.
        """
        path = f"/apis/metrics.k8s.io/v1beta1/namespaces/{namespace}/pods"
        with contextlib.suppress(ApiError, BevelError):
            async with limit_time(_METRICS_TIMEOUT):
                response = await self._find_client(cluster).request("GET", path)
                return list(response.get("items") or ())
        return []

    async def sample_chains(self, get_snapshot: Callable[[], Snapshot], record: Callable[[ChainReading], None]) -> None:
        """Pass the counters of the snapshot's chains to `record` every few seconds, until cancelled."""
        await PulseSampler(self._find_client, record).run(get_snapshot)

    def _find_client(self, cluster: str) -> KubeClient:
        for feed in self._list_shown_feeds():
            if cluster == feed.name and feed.client is not None:
                return feed.client
        raise BevelError(Code.CLUSTER_UNREACHABLE, f"Cluster {cluster} is not responding.")

    # ------------------------------------------------------------ clusters and networks

    def _add_feed(self, context: str, kubeconfig: str | None) -> None:
        way = self._choose_way(context, kubeconfig)
        if way in self.feeds:
            return
        feed = ClusterFeed(
            way,
            self.wanted.connect,
            changed=self._changed.set,
            inventory=partial(self._update_records, way),
            follows_changes=not self._is_single,
        )
        feed.own_kubeconfig = "" if way == self._choose_way(context, self.wanted.kubeconfig) else way.kubeconfig or ""
        self.feeds[way] = feed
        self._tasks[way] = asyncio.create_task(feed.run(), name=f"feed {context}")

    def _update_records(self, way: ContextChoice, histories: Mapping[str, StoredHistory]) -> None:
        """Store a cluster's current records, and update each network from the records of its member clusters."""
        feed = self.feeds[way]
        for name in {*self._sites, *histories}:
            sites = self._sites.setdefault(name, {})
            if way in sites and (sites[way].history, sites[way].uid) != (histories.get(name), feed.access.uid):
                del sites[way]
            if name in histories and way not in sites:
                sites[way] = NetworkSite(
                    name, way.context, feed.access.uid, histories[name], way.kubeconfig, feed.access.server
                )
        placed = {name: self._place_network(name, sites) for name, sites in sorted(self._sites.items()) if sites}
        for each in self.feeds.values():
            members = {name: network.sites[each.way] for name, network in placed.items() if each.way in network.sites}
            each.roles = {name: site.cluster for name, site in members.items() if site.cluster}
        self._conflicts = {name: network.conflict for name, network in placed.items() if network.conflict}
        for name in self._conflicts.keys() - self._preset_names:
            self._documents.pop(name, None)
            self._inventories.pop(name, None)
        shown = {name: network.choose_history() for name, network in placed.items() if network.sites}
        self._add_found_networks(
            {name: history.inventory[NETWORK_KEY] for name, history in shown.items() if history.inventory},
            {name: dict(history.founding) for name, history in shown.items() if history.founding},
        )

    def _place_network(self, name: str, sites: Mapping[ContextChoice, NetworkSite]) -> WatchedNetwork:
        if name in self._preset_names:
            return place_preset(sites, self._list_ways(self._documents[name]))
        return place_found_network(sites, self._list_named_ways())

    def _list_ways(self, network: Network) -> dict[str, ContextChoice]:
        return {
            cluster.name: self._choose_way(cluster.context, cluster.kubeconfig or self.wanted.kubeconfig)
            for cluster in network.clusters
        }

    def _list_named_ways(self) -> set[ContextChoice]:
        return {self._choose_way(context, self.wanted.kubeconfig) for context in self.wanted.contexts}

    def _add_found_networks(self, inventories: dict[str, str], founding: dict[str, dict[str, str]]) -> None:
        """Add the networks whose inventories were found in a cluster. `founding` holds their recorded state."""
        for name, recorded in founding.items():
            if self._founding.get(name) != recorded:
                self._founding[name] = recorded
                if name in self._documents:
                    self._renew_facts(name)
        unknown = {name: data for name, data in founding.items() if name not in self._facts and name not in inventories}
        for name, document in (list_stopped_presets(unknown) | inventories).items():
            if self._inventories.get(name) != document:
                self._inventories[name] = document
                self._add_inventory(name, document)
        self._update_feeds()

    def _add_inventory(self, name: str, document: str) -> None:
        try:
            network = parse_stored(document, source=f"the inventory of network {name}")
        except BevelError:  # written by a newer version; the network's objects can still be shown
            if name not in self._preset_names:
                self._facts[name] = cache(partial(NetworkFacts, name, document=document))
                self._changed.set()
            return
        self._stored_presets[name] = network
        if name in self._preset_names:
            self._update_preset(self._documents[name], network)
            self._renew_facts(name)
        elif not self.wanted.namespaces:
            self._add_network(network, document)
        elif ours := organizations_in(network, self.wanted.namespaces, strict=False):
            visible_network = seen_by(network, ours)
            self._add_network(visible_network, dump(visible_network))

    def _update_preset(self, preset: Network, stored: Network) -> None:
        deployed = use_operator_settings(preset, stored)
        if deployed == preset:
            self._followed.add(preset.name)
        with_domains = use_deployed_domains(use_recorded_domains(preset, (stored,)), stored)
        current = deployed if preset.name in self._followed else with_domains
        if current != preset:
            self._add_network(current, dump(current))

    def _add_network(self, network: Network, document: str) -> None:
        self._documents[network.name] = network
        self._texts[network.name] = document
        self._renew_facts(network.name)
        for cluster in network.clusters:
            kubeconfig = cluster.kubeconfig or self.wanted.kubeconfig
            with contextlib.suppress(BevelError):
                read(kubeconfig).context(cluster.context)
                self._add_feed(cluster.context, kubeconfig)
                continue
            ours = any(org.managed and org.cluster == cluster.name for org in network.organizations)
            if ours and self._is_from_preset(network):
                self._add_feed(cluster.context, kubeconfig)  # the snapshot will report the missing context

    def _renew_facts(self, name: str) -> None:
        founding = self._founding.get(name)
        stored = self._stored_presets.get(name)
        build_facts = partial(build_network_facts, self._documents[name], self._texts[name], founding, self.planner)
        self._facts[name] = cache(lambda: add_open_preset(build_facts(), stored, founding))
        self._changed.set()

    def _is_from_preset(self, network: Network) -> bool:
        return network.name in self._preset_names

    def _match_feeds(self, network: Network) -> dict[str, ClusterFeed]:
        """Return a network's observed clusters, keyed by their names in the network."""
        ways = self._list_ways(network)
        return match_clusters(network.name, ways, tuple(self.feeds.values()), certain=self._is_from_preset(network))

    def _with_own_contexts(self, network: Network) -> Network:
        """Return the network with this user's contexts in place of those in the inventory, which someone else may have
        written.
        """
        ways = {
            name: {"context": feed.context, "kubeconfig": feed.own_kubeconfig or None}
            for name, feed in self._match_feeds(network).items()
        }
        clusters = tuple(cluster.model_copy(update=ways.get(cluster.name)) for cluster in network.clusters)
        return network if clusters == network.clusters else network.model_copy(update={"clusters": clusters})

    def _list_shown_feeds(self) -> tuple[ClusterFeed, ...]:
        """Return the feeds to include in the snapshot: the networks' clusters in the order of their presets, and any
        contexts that the user specified. Another operator's cluster is only included if it can be read.
        """
        shown: dict[ContextChoice, ClusterFeed] = {}
        for network in self._documents.values():
            own = list_own_clusters(network)
            feeds = self._match_feeds(network)
            feeds = {name: feed for name, feed in feeds.items() if name in own or feed.access.state == "ok"}
            shown |= {feeds[one.name].way: feeds[one.name] for one in network.clusters if one.name in feeds}
        named_ways = self._list_named_ways()
        shown |= {way: feed for way, feed in self.feeds.items() if way in named_ways}
        return tuple(shown.values())

    def _update_feeds(self) -> None:
        """Update each feed's cluster name and the namespaces it keeps."""
        roles = {name: self._match_feeds(network) for name, network in self._documents.items()}
        names = snapshot_names(roles.values(), tuple(self.feeds.values()))
        for feed in self.feeds.values():
            feed.name = names[feed.way]
            namespaces: set[str] = set()
            for network, feeds in roles.items():
                for cluster in (name for name in feeds if feeds[name] is feed):
                    namespaces |= _select_namespaces(self._facts[network](), cluster, self.wanted.namespaces)
            feed.keep(frozenset(namespaces) or self.wanted.namespaces or None)

    def names(self, network: str) -> dict[str, str]:
        """Map the cluster names that a network uses to the cluster names in the snapshot."""
        known_network = self._documents.get(network)
        if known_network is None:
            return {}
        used_names = {feed.name for feed in self.feeds.values()}
        own_names = (cluster.name for cluster in known_network.clusters)
        names = {name: f"{name} of {network}" if name in used_names else name for name in own_names}
        return names | {name: feed.name for name, feed in self._match_feeds(known_network).items()}

    def describe(self, network: str) -> NetworkFacts:
        """Return a network's recorded facts, using the snapshot's cluster names and contexts.

        If nothing has changed, the same object is returned as before, because snapshots are compared to detect changes.
        """
        original = self._facts[network]()
        names = self.names(network)
        known_network = self._documents.get(network)
        feeds = self._match_feeds(known_network) if known_network else {}
        if known_network and (open_work := _select_open_work(known_network, feeds.values())):
            original = replace(original, open_work=open_work)
        sources = (original, names, {cluster: feed.context for cluster, feed in feeds.items()})
        if network not in self._shown_facts or self._shown_facts[network][0] != sources:
            self._shown_facts[network] = (sources, rename_clusters(*sources))
        return self._shown_facts[network][1]


@contextlib.contextmanager
def _explain_failed_read(subject: str) -> Iterator[None]:
    try:
        yield
    except ApiError as error:
        raise BevelError(Code.CLUSTER_UNREACHABLE, f"{subject} cannot be read: {error.message}") from None


def _select_open_work(network: Network, feeds: Iterable[ClusterFeed]) -> dict[str, OpenWork]:
    """Return what is left to do for this operator's organizations. A cluster that missed a run has an outdated copy."""
    config_map = received_bundles.ref(network.name).name
    copies = (entry for feed in feeds for entry in feed.open_work.get(config_map, {}).items())
    latest = dict(sorted(copies, key=lambda entry: entry[1].time))
    own_names = {organization.name for organization in network.organizations if organization.managed}
    return {name: work for name, work in latest.items() if name in own_names and (work.waits or work.unsent)}


def _select_namespaces(facts: NetworkFacts, cluster: str, wanted: frozenset[str]) -> set[str]:
    """Return a network's namespaces in a cluster.

    If `wanted` is not empty, other organizations' namespaces are omitted.
    """
    namespaces = set(facts.namespaces.get(cluster, ()))
    if not wanted:
        return namespaces
    return namespaces - (
        {step.namespace for step in facts.steps if step.organization and step.kind == "namespace"} - wanted
    )


def _is_different(last: Snapshot, current: Snapshot) -> bool:
    return (
        len(last.clusters) != len(current.clusters)
        or any(a is not b for a, b in zip(last.clusters, current.clusters, strict=True))
        or last.checks != current.checks
        or last.ledgers != current.ledgers
        or last.answers != current.answers
        or last.networks != current.networks
    )


async def take_snapshot(
    wanted: WatchScope, *, within: float = 15.0, probe: bool = False, show: Callable[[Snapshot], None] | None = None
) -> Snapshot:
    """Return one complete snapshot of all responding clusters, including the logs of failing containers.

    `show` is called with partial snapshots in the meantime. Raises BevelError: CONTEXT_UNKNOWN, KUBECONFIG, or USAGE if
    no network is found.
    """
    with share_connections() as shared:
        enable_read_ahead()
        try:
            return await _read_once(wanted, within, probe, show)
        finally:
            await shared.stop_requests()


async def _read_once(
    wanted: WatchScope, within: float, probe: bool, show: Callable[[Snapshot], None] | None
) -> Snapshot:
    async with (
        Watching(wanted, is_single=True) as watching,
        run_tasks(_show_partial_snapshots(watching, show)),
    ):
        results = await _examine_while_connecting(watching, within, probe)
        snapshot = await complete_snapshot(watching)
        for network in watching.running_networks():
            results += read_last_run(network.name, watching.names(network.name))
        if results:  # a copy would have to be evaluated again
            snapshot = replace(snapshot, checks=(*snapshot.checks, *results))
    if not snapshot.clusters:
        raise no_network_found_error(watching)
    return snapshot


async def _examine_while_connecting(watching: Watching, within: float, probe: bool) -> list[CheckResult]:
    """Run `_examine_networks` once the responding clusters have been read, and again if another one responds later.

    The other nodes' requests to a lost cluster time out too, and these timeouts should not add up.
    """
    async with run_tasks(watching.settled(within)) as (reading,):
        await asyncio.wait([reading], timeout=_HEAD_START_SECONDS)
        while not reading.done() and (busy := _list_feeds_being_read(watching)):
            settled: Awaitable[bool] = busy[0].settled.wait()
            async with run_tasks(settled) as (settling,):
                await asyncio.wait([reading, settling], return_when=asyncio.FIRST_COMPLETED)
        late = [feed for feed in watching.feeds.values() if not feed.settled.is_set()]
        if not reading.done() and len(late) < len(watching.feeds):
            async with run_tasks(_examine_networks(watching, within, probe)) as (examining,):
                await reading
                if all(feed.client is None for feed in late):
                    return await examining
            await watching.settled(TIMEOUT_SECONDS)  # the examination may have been relisting
        await reading
    return await _examine_networks(watching, within, probe)


def _list_feeds_being_read(watching: Watching) -> list[ClusterFeed]:
    return [feed for feed in watching.feeds.values() if feed.client is not None and not feed.settled.is_set()]


def _select_checked(watching: Watching, networks: tuple[Network, ...]) -> tuple[Network, ...]:
    """Return those of `networks` that `WatchScope.probes_others` does not exclude."""
    names = {network.name for network in watching.wanted.networks}
    return tuple(one for one in networks if watching.wanted.probes_others or not names or one.name in names)


async def _examine_networks(watching: Watching, within: float, probe: bool) -> list[CheckResult]:
    """Query the nodes, run the checks and look for manual changes. Return the results of `read_deploy_refusals`."""
    watching.refuse_conflicts()
    running = _select_checked(watching, watching.running_networks())
    # report data loss in a stopped network only if the user asked for that network
    to_check = _select_checked(watching, watching.networks()) if watching.wanted.networks else running
    examine = examine_once if watching.wanted.probes_endpoints else examine_nodes_once
    verdicts, health_results, _ = await gather_or_stop(
        gather_or_stop(*(read_deploy_refusals(watching, network, within) for network in to_check)),
        gather_or_stop(*(examine(watching, network) for network in running if probe)),
        watching.compare(within),
    )
    if not all(health_results):  # the cause may be a change made after the objects were listed
        await watching.read_again(5.0)
    return list(chain(*verdicts))


async def _show_partial_snapshots(watching: Watching, show: Callable[[Snapshot], None] | None) -> None:
    if show is not None:
        async for snapshot in watching.snapshots(patience=0.3):
            show(snapshot)


async def complete_snapshot(watching: Watching) -> Snapshot:
    """Read the logs and other evidence for the current problems, then return the watch's snapshot."""
    await gather_or_stop(*(feed.wait_for_details(5.0) for feed in watching.feeds.values()))
    await watching.investigate(5.0)
    return watching.now()


def no_network_found_error(watching: Watching) -> BevelError:
    """Return the error for a kubeconfig in which no network was found, with one line of detail per context."""
    lines = tuple(f"{feed.context}: {feed.access.message or feed.silent}" for feed in watching.feeds.values())
    unusable = [feed for feed in watching.feeds.values() if feed.access.state != "ok"]
    remedy = _advise_on_access(unusable)
    if len(unusable) == len(watching.feeds):
        message = "None of the clusters in the kubeconfig can be used."
        return BevelError(Code.CLUSTER_UNREACHABLE, message, details=lines, remedy=remedy)
    newer = [facts.name for facts in watching.now().networks if not facts.platform]
    if newer:
        return BevelError(
            Code.USAGE,
            f"Network {', '.join(newer)} was deployed with a newer version of bevel-tui. This version cannot read its inventory.",
            remedy="Update bevel-tui, or specify contexts (--context) to view all objects in those clusters.",
        )
    namespaces = ", ".join(sorted(watching.wanted.namespaces))
    restriction = f" with an organization in namespace {namespaces}" if namespaces else ""
    return BevelError(
        Code.USAGE,
        f"No network was found in any kubeconfig context{restriction}.",
        remedy=remedy
        or "Specify a preset (--preset) or contexts (--context). Only networks deployed with bevel-tui are found automatically. "
        f"For a network deployed with Bevel's playbooks, Flux or Helm, run: {next_command('adopt -o my-network.yaml').spell()}",
        details=lines,
    )


def _advise_on_access(unusable: list[ClusterFeed]) -> str | None:
    if any(feed.access.state == "login" for feed in unusable):
        return logins.FINISH_LOGIN
    for feed in unusable:
        if local := find_by_context(feed.context):
            return local.start_remedy
    return None
