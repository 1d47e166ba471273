"""Keep the snapshot of one cluster up to date using watches, reconnecting after every failure.

An unresponsive cluster is recorded as a state in its snapshot instead of raising an error, so that the other clusters
are still observed.
"""

from __future__ import annotations

import asyncio
import contextlib
import time
from collections.abc import AsyncIterator, Awaitable, Callable, Mapping, Sequence
from dataclasses import replace
from itertools import starmap
from typing import TypeVar

from bevel_tui.clusters.connect_clusters import measure_silence, read_environment
from bevel_tui.clusters.environment import Environment
from bevel_tui.clusters.kube.client import TOO_MANY, ApiError, KubeClient
from bevel_tui.clusters.kube.contexts import ContextChoice
from bevel_tui.clusters.kube.logins import time_limit
from bevel_tui.clusters.measure_pods import measure_pods
from bevel_tui.clusters.stop_pause_retry import limit_time
from bevel_tui.debugging.bug_reports import report_bug
from bevel_tui.diagnosis.health.broken_path import PathPod
from bevel_tui.diagnosis.health.stored_states import find_previous_crash
from bevel_tui.diagnosis.relations.awaited_controllers import PROGRAMS, has_stopped_serving
from bevel_tui.diagnosis.relations.ledger_nodes import is_on_dead_machine
from bevel_tui.diagnosis.rules.dependencies import ROUTES
from bevel_tui.diagnosis.rules.failing_containers import is_between_crashes
from bevel_tui.diagnosis.suspects import ComparedPod, Suspects
from bevel_tui.operations.watch import container_logs, release_and_vault_details
from bevel_tui.operations.watch.api_access import describe_unusable_access, measure_access
from bevel_tui.operations.watch.investigation import FurtherEvidence, investigate
from bevel_tui.operations.watch.pod_readings import read_pods
from bevel_tui.operations.watch.suspect_logs import LogReader
from bevel_tui.operations.watch.watched_kinds import (
    KINDS,
    SYSTEM_NAMESPACE,
    WatchedKind,
    is_definition_of,
    reduce_object,
    reduce_to_identity,
)
from bevel_tui.plan.observed.stored_records import StoredHistory, group_records
from bevel_tui.records.errors import BevelError
from bevel_tui.records.labels import HOME
from bevel_tui.records.measurements import Measurements
from bevel_tui.records.node_traits import PodReading, RevisionImage
from bevel_tui.records.objects import KubeObject, MutableObject, Object, Pod, Workload
from bevel_tui.records.operator_waits import OPEN_WORK_KEY, OpenWork, read_open_work
from bevel_tui.records.snapshot import (
    Access,
    CertificateFacts,
    ChangedObject,
    ClusterSnapshot,
    VaultHealth,
    revision_key,
)
from bevel_tui.system.tasks import gather_or_stop, run_tasks

#: minimum and maximum delay in seconds between connection attempts
_MIN_RETRY_DELAY = 2.0
_MAX_RETRY_DELAY = 30.0
#: timeout in seconds for the first response, and again for measuring the access
_CONNECT_TIMEOUT_SECONDS = 8.0
#: seconds between measurements of the API latency
_RECHECK_INTERVAL = 10.0
#: how many seconds a pod's measurements remain valid
_MEASUREMENT_TTL = 8.0
#: the same for what is read to compare failing nodes, which runs commands in their pods
_READING_TTL = 100.0
#: concurrent list requests per cluster; each extra connection needs a TLS handshake, which takes longer than most lists
_LISTS_AT_ONCE = 8
#: with more namespaces than this, listing each one would cost more than the objects of other tenants do
_MAX_LISTED_NAMESPACES = 8
#: controllers that serve all namespaces
_CLUSTER_WIDE_CONTROLLERS = frozenset({"external-dns", "emissary-ingress", "edge-stack"})
T = TypeVar("T")
Connect = Callable[[str, str | None], Awaitable[KubeClient]]


class ClusterFeed:
    """Tracks the current state of the cluster behind one kubeconfig context.

    The `changed` callback is called when the snapshot changes, and the `inventory` callback when the cluster's
    inventories or recorded network state change.

    Only objects in `namespaces` are kept. If the cluster has no known network, `namespaces` is None and all objects are
    kept. If `follows_changes` is false, objects are listed once instead of watched.
    """

    def __init__(
        self,
        way: ContextChoice,
        connect: Connect,
        *,
        changed: Callable[[], None],
        inventory: Callable[[dict[str, StoredHistory]], None],
        follows_changes: bool = True,
    ) -> None:
        self.way = way
        self.context = way.context
        #: name of the cluster in the snapshot
        self.name = way.context
        #: the kubeconfig specific to this cluster, or empty if it uses the default
        self.own_kubeconfig = ""
        #: the cluster's name in each network that it belongs to; set by the watch
        self.roles: dict[str, str] = {}
        #: number of kinds that could not be read during the last full listing
        self.limits = 0
        self.namespaces: frozenset[str] | None = None
        self.client: KubeClient | None = None
        self.access = Access("connecting", "not connected yet")
        self.environment = Environment()
        #: the explanation to show if no network is found in the cluster
        self.silent = "no network"
        #: set once all existing objects have been read, or reading has failed
        self.settled = asyncio.Event()
        self._connect = connect
        self._follows_changes = follows_changes
        self._list_limit = asyncio.Semaphore(_LISTS_AT_ONCE)
        self._changed = changed
        self._inventory = inventory
        #: by the name of the ConfigMap, and then by organization
        self.open_work: dict[str, dict[str, OpenWork]] = {}
        self._objects: dict[str, dict[tuple[str, str], Object]] = {}
        #: The kinds whose first list is incomplete. Snapshots omit them, or their objects would seem to be missing.
        self._unlisted: set[str] = set()
        self._tuples: dict[str, tuple[Object, ...]] = {}
        #: the kinds that the user may not read, with the namespace (None for cluster-wide) and the server's message
        self._refused: dict[WatchedKind, tuple[str | None, str]] = {}
        self._logs = container_logs.ContainerLogs()
        self._running = container_logs.RunningLogs()
        self._helm_descriptions: dict[str, str] = {}
        self._revision_images: dict[str, tuple[RevisionImage, ...]] = {}
        self._certificates: dict[str, tuple[CertificateFacts, ...]] = {}
        self._vaults: dict[str, VaultHealth] = {}
        self._changes: tuple[ChangedObject, ...] = ()
        self._uncompared: Mapping[str, tuple[str, ...]] = {}
        self._evidence = FurtherEvidence()
        self._measurements = Measurements()
        self._readings: dict[str, PodReading] = {}
        self._read_starts: set[tuple[str, float | None]] = set()
        self._read_at = 0.0
        self._measured_uids: set[str] = set()
        self._measured_at = 0.0
        self._snapshot: ClusterSnapshot | None = None
        self._broken = asyncio.Event()
        self._refilter = asyncio.Event()
        self._details = asyncio.Event()
        self._details_done = asyncio.Event()
        #: set and replaced when a CustomResourceDefinition has changed
        self._defined = asyncio.Event()

    # ------------------------------------------------------------ snapshot

    def snapshot(self, *, aged: float) -> ClusterSnapshot:
        """Return the current snapshot, reusing the previous one if nothing has changed and it is less than `aged`
        seconds old.
        """
        skew = self.access.skew or 0.0
        cluster_time = time.time() + (skew if abs(skew) > 2 else 0.0)
        last = self._snapshot
        if last is None or last.cluster != self.name or abs(cluster_time - last.now) >= aged:
            last = self._snapshot = self._build_snapshot(cluster_time)
        return last

    def _build_snapshot(self, cluster_time: float) -> ClusterSnapshot:
        for kind, objects in self._objects.items():
            if kind not in self._tuples and kind not in self._unlisted:
                self._tuples[kind] = tuple(objects.values())
        snapshot = ClusterSnapshot(
            self.name,
            cluster_time,
            self._evidence.merge_objects(self._tuples),
            {},
            self.context,
            self.access,
            {watched.kind: message for watched, (_, message) in self._refused.items() if not watched.extra},
            release_and_vault_details.read_releases(self._tuples, self._helm_descriptions),
            tuple(fact for facts in self._certificates.values() for fact in facts),
            tuple(self._vaults.values()),
            self.environment.is_simulated,
            self.environment.writes_records,
            tuple(sorted(self.namespaces or ())),
            self._changes,
            self.own_kubeconfig,
            self._measurements,
            self._readings,
            self._revision_images,
            self._uncompared,
        )
        return replace(snapshot, logs=self._evidence.merge_logs(self._select_log_lines(snapshot)))

    def _select_log_lines(self, snapshot: ClusterSnapshot) -> dict[str, tuple[str, ...]]:
        """Return the last log lines by container, for running components and for failed containers that are not ready.

        A container that is ready again keeps its previous log while its crashes count. After that, it only keeps the
        lines about damage that a restart does not repair.
        """
        pods = self._objects.get("Pod", {})
        lines_by_container = dict(self._running.lines)
        for key, lines in self._logs.lines.items():
            namespace, pod_name, container = key.split("/")
            statuses = Pod(pods.get((namespace, pod_name))).all_statuses
            ready = next((status for status in statuses if status.name == container and status.is_ready), None)
            if ready is None:
                lines_by_container[key] = lines
            elif is_between_crashes(snapshot, ready):
                lines_by_container[key] = (*lines, *lines_by_container.get(key, ()))
            elif crash_line := find_previous_crash(ready, lines):
                lines_by_container[key] = (crash_line, *lines_by_container.get(key, ()))
        return lines_by_container

    def keep(self, namespaces: frozenset[str] | None) -> None:
        """Set the namespaces whose objects are kept. Adding a namespace causes the cluster to be read again."""
        if namespaces == self.namespaces:
            return
        last_namespaces = self.namespaces
        self.namespaces = namespaces
        if self.client is None:
            return
        if namespaces is None or last_namespaces is None or not namespaces <= last_namespaces:
            self._refilter.set()
        self._report_change()

    async def read_again(self) -> None:
        """Relist all objects and wait for the result. An unresponsive cluster keeps its current state."""
        if self.client is not None and self.settled.is_set():
            await self._details_done.wait()  # relisting would cancel the details that are still being read
            self.settled.clear()
            self._details_done.clear()
            self._refilter.set()
            await self.settled.wait()

    async def wait_for_details(self, within: float) -> None:
        """Wait up to `within` seconds for the logs and other details of the current objects to be read."""
        if self.client is not None:
            async with limit_time(within):
                await self._details_done.wait()

    def show_changes(self, changes: tuple[ChangedObject, ...], uncompared: Mapping[str, tuple[str, ...]]) -> None:
        """Update the snapshot with the objects that differ from their releases, and with what could not be compared."""
        if (changes, uncompared) != (self._changes, self._uncompared):
            self._changes = changes
            self._uncompared = uncompared
            self._report_change()

    async def investigate(self, suspects: Suspects, compared: Sequence[ComparedPod]) -> None:
        """Collect additional evidence about the cluster's problems. Errors are ignored."""
        if self.client is None:
            return
        logs = LogReader(self.client, self.snapshot(aged=60.0))
        await gather_or_stop(
            self._read_evidence(self.client, logs, suspects),
            self.measure(suspects.path_pods),
            self._read_compared_pods(self.client, logs, compared),
        )

    async def _read_evidence(self, client: KubeClient, logs: LogReader, suspects: Suspects) -> None:
        evidence = await investigate(client, logs, self.snapshot(aged=60.0), suspects.findings, suspects.pods)
        if evidence != self._evidence:
            self._evidence = evidence
            self._report_change()

    async def _read_compared_pods(self, client: KubeClient, logs: LogReader, pods: Sequence[ComparedPod]) -> None:
        """Replace the snapshot's readings with those of `pods`. The same failing pods are only read now and then."""
        if not (pods or self._readings):
            return
        starts = {(one.replica.pod.uid, one.replica.started_at) for one in pods if one.is_read_in_full}
        now = asyncio.get_running_loop().time()
        if starts and starts == self._read_starts and now - self._read_at < _READING_TTL:
            return
        self._read_starts = set()
        await read_pods(client, logs, pods, self._store_readings)
        self._read_starts = starts
        self._read_at = now

    def _store_readings(self, readings: dict[str, PodReading]) -> None:
        if readings != self._readings:
            self._readings = readings
            self._report_change()

    async def measure(self, pods: Sequence[PathPod]) -> None:
        """Add measurements for these pods to the snapshot, unless it already has recent ones.

        Pass no pods to clear them.
        """
        uids = {path_pod.pod.uid for path_pod in pods}
        is_current = uids and uids <= self._measured_uids and time.monotonic() - self._measured_at < _MEASUREMENT_TTL
        if self.client is None or is_current:
            return
        measurements = await measure_pods(self.client, pods)
        self._measured_uids = uids
        self._measured_at = time.monotonic()
        if measurements != self._measurements:
            self._measurements = measurements
            self._report_change()

    def _report_change(self) -> None:
        self._snapshot = None
        self._changed()

    # ------------------------------------------------------------ lifecycle

    async def run(self) -> None:
        """Connect and watch indefinitely, reconnecting after each failure."""
        wait = _MIN_RETRY_DELAY
        while True:
            try:
                remaining = _CONNECT_TIMEOUT_SECONDS - measure_silence(self.context, self.way.kubeconfig)
                async with time_limit(max(remaining, _MIN_RETRY_DELAY)):
                    self.client = await self._connect(self.context, self.way.kubeconfig)
                async with time_limit(_CONNECT_TIMEOUT_SECONDS):
                    self.access = await measure_access(self.client)
                wait = _MIN_RETRY_DELAY
                await self._watch_cluster(self.client)
            except BevelError as error:
                self.access = describe_unusable_access(error)
            except ApiError as error:
                self.access = Access(error.state, error.message, self.client.server if self.client else "")
            except TimeoutError:
                self.access = Access("unreachable", f"no response within {_CONNECT_TIMEOUT_SECONDS:.0f} s")
            except Exception as error:  # report the error, because an unread cluster would otherwise have no findings
                message = ". ".join(report_bug(error))
                self.access = Access("internal-error", message, self.client.server if self.client else "")
            finally:
                if self.client is not None:
                    client = self.client
                    self.client = None
                    await client.close()
            self.settled.set()
            self._report_change()
            await asyncio.sleep(wait)
            # no backoff during a pending login: checking it does not start a plugin, and the user may finish it at any
            # moment
            wait = _MIN_RETRY_DELAY if self.access.state == "login" else min(wait * 2, _MAX_RETRY_DELAY)

    async def _watch_cluster(self, client: KubeClient) -> None:
        """Watch the cluster until the connection fails. Raises ApiError."""
        await self._read_inventories(client)
        while True:
            self._broken.clear()
            self._refilter.clear()
            self._refused.clear()
            parts = [self._watch_kinds(client), self._read_details(client), self._broken.wait(), self._refilter.wait()]
            if self._follows_changes:
                parts.append(self._recheck_access(client))
            async with run_tasks(*parts) as tasks:
                await asyncio.wait(tasks, return_when=asyncio.FIRST_COMPLETED)
            for task in tasks:
                if not task.cancelled():
                    task.result()  # re-raises the task's exception
            if self._broken.is_set():
                raise ApiError(0, "Unreachable", f"{client.server} is no longer responding")

    async def _read_inventories(self, client: KubeClient) -> None:
        """Read the networks that have records in the cluster. Missing permissions are not an error."""
        try:
            config_maps = await client.list("v1", "ConfigMap", HOME)
        except ApiError as error:
            if error.status not in {403, 404}:
                raise
            config_maps = []
            if error.status == 403:
                self.silent = f"you do not have permission to list its networks (ConfigMaps in namespace {HOME})"
        views = map(KubeObject, config_maps)
        self.open_work = {view.name: read_open_work(view.data) for view in views if OPEN_WORK_KEY in view.data}
        self._inventory(group_records(config_maps))
        self.environment = await read_environment(client)

    async def _watch_kinds(self, client: KubeClient) -> None:
        synced = {watched.kind: asyncio.Event() for watched in KINDS}
        async with asyncio.TaskGroup() as group:
            for watched in KINDS:
                group.create_task(self._follow(client, watched, synced[watched.kind]))
            await gather_or_stop(*(event.wait() for event in synced.values()))
            self.limits = len(self._refused)
            self.settled.set()
            self._report_change()

    async def _follow(self, client: KubeClient, watched: WatchedKind, synced: asyncio.Event) -> None:
        """Watch one kind cluster-wide or, if that is forbidden or too much, in each relevant namespace."""
        own = self.namespaces or frozenset()
        is_bounded = watched.shared_namespaces is not None and 0 < len(own) <= _MAX_LISTED_NAMESPACES
        try:
            await self._watch_objects(client, watched, watched.place, synced, is_bounded=is_bounded)
        except ApiError as error:
            if error.status in {0, 401}:
                self._broken.set()  # reconnecting will reveal the reason
            elif error.status == 403 and watched.namespaced and not watched.place and self.namespaces:
                await self._watch_each_namespace(client, watched, sorted(self.namespaces), synced)
            elif error.status == TOO_MANY:
                await self._watch_each_namespace(
                    client, watched, sorted(own.union(watched.shared_namespaces or ())), synced
                )
            elif error.status == 404:
                await self._wait_for_definition(watched, synced)
            else:
                self._refused[watched] = (watched.place, error.message)
                self._forget_kind(watched.kind)
        finally:
            synced.set()
            self._report_change()

    async def _watch_each_namespace(
        self, client: KubeClient, watched: WatchedKind, places: Sequence[str], synced: asyncio.Event
    ) -> None:
        """Watch a kind in each of these namespaces. If any is forbidden, the kind is marked as incomplete."""
        events = [asyncio.Event() for _ in places]
        refusals: dict[str, str] = {}

        async def watch_namespace(place: str, event: asyncio.Event) -> None:
            try:
                await self._watch_objects(client, watched, place, event)
            except ApiError as error:
                if error.status == 0:
                    self._broken.set()
                elif error.status != 404:
                    refusals[place] = error.message
            finally:
                event.set()

        async with asyncio.TaskGroup() as group:
            for place, event in zip(places, events, strict=True):
                group.create_task(watch_namespace(place, event))
            await gather_or_stop(*(event.wait() for event in events))
            if refusals:
                self._refused[watched] = next(iter(refusals.items()))
            if len(refusals) == len(places):
                self._forget_kind(watched.kind)
            synced.set()
            self._report_change()

    def _forget_kind(self, kind: str) -> None:
        self._objects.pop(kind, None)
        self._tuples.pop(kind, None)

    async def _wait_for_definition(self, watched: WatchedKind, synced: asyncio.Event) -> None:
        """Wait for the CustomResourceDefinition of an unknown kind to be established, then restart all watches."""
        self._forget_kind(watched.kind)
        synced.set()
        while not any(
            is_definition_of(definition, watched.api_version, watched.kind)
            and definition.condition("Established").is_true
            for definition in map(KubeObject, self._objects.get("CustomResourceDefinition", {}).values())
        ):
            await self._defined.wait()
        self._refilter.set()

    async def _watch_objects(
        self,
        client: KubeClient,
        watched: WatchedKind,
        place: str | None,
        synced: asyncio.Event,
        *,
        is_bounded: bool = False,
    ) -> None:
        if watched.kind not in self._objects:
            self._unlisted.add(watched.kind)
        objects = self._objects.setdefault(watched.kind, {})
        #: any keys left when the list completes were deleted while the watch was interrupted
        missing = {key for key in objects if place in {None, key[0]}}
        stream = client.watch(
            watched.api_version, watched.kind, place, metadata_only=watched.metadata_only, is_bounded=is_bounded
        )
        async for change, obj in _limit_first_item(stream, self._list_limit):
            if change == "SYNCED":
                while missing:
                    objects.pop(missing.pop(), None)
                self._unlisted.discard(watched.kind)
                self._tuples.pop(watched.kind, None)
                synced.set()
                self._report_change()
                if not self._follows_changes:
                    await asyncio.Future()  # block forever, because reading further would start the watch
                continue
            obj["kind"] = watched.kind
            key = (obj["metadata"].get("namespace", ""), obj["metadata"]["name"])
            missing.discard(key)
            if synced.is_set() and (watched.kind, key[0]) == ("ConfigMap", HOME):
                await self._read_inventories(client)
            if self._store_object(objects, key, obj, is_deleted=change == "DELETED") and synced.is_set():
                self._report_changed_kind(watched.kind)

    def _store_object(
        self, objects: dict[tuple[str, str], Object], key: tuple[str, str], obj: MutableObject, *, is_deleted: bool
    ) -> bool:
        """Store or remove an object, and return whether this changed the snapshot."""
        if not is_deleted and self._is_relevant(KubeObject(obj)):
            objects[key] = reduce_object(obj)
            return True
        reduce_to_identity(obj)
        return objects.pop(key, None) is not None

    def _report_changed_kind(self, kind: str) -> None:
        self._tuples.pop(kind, None)
        if kind in {"Pod", "Secret", "Ingress", "Host"}:
            self._details.set()
        elif kind == "CustomResourceDefinition":
            old_event = self._defined
            self._defined = asyncio.Event()
            old_event.set()
        self._report_change()

    def _is_relevant(self, obj: KubeObject) -> bool:
        namespace = obj.namespace
        return namespace is None or self.namespaces is None or namespace in self.namespaces or _affects_others(obj)

    # ------------------------------------------------------------ details

    async def _recheck_access(self, client: KubeClient) -> None:
        while True:
            await asyncio.sleep(_RECHECK_INTERVAL)
            self.access = await measure_access(client)
            if await self._can_read_again(client):
                self._refilter.set()

    async def _can_read_again(self, client: KubeClient) -> bool:
        """Return whether a previously forbidden kind can now be read, because permissions were granted."""
        for watched, (place, _) in tuple(self._refused.items()):
            with contextlib.suppress(ApiError):
                await client.list(watched.api_version, watched.kind, place, fields="metadata.name=nothing")
                return True
        return False

    async def _read_details(self, client: KubeClient) -> None:
        """Read logs, Helm's failed revisions, certificates and Vault's health whenever the snapshot needs them."""
        await self.settled.wait()
        due = 0.0
        while True:
            self._details.clear()
            snapshot = self.snapshot(aged=60.0)
            pods = [pod for pod in snapshot.of("Pod") if not is_on_dead_machine(snapshot, pod)]
            updated = await self._logs.read(client, pods)
            updated |= await self._running.read(client, pods)
            updated |= await self._read_revisions(client, snapshot)
            updated |= await self._read_certificates(client, snapshot)
            if time.monotonic() >= due:
                due = time.monotonic() + _RECHECK_INTERVAL
                updated |= await self._read_vault_health(release_and_vault_details.list_vault_addresses(pods))
            if updated:
                self._report_change()
            self._details_done.set()
            await asyncio.sleep(0.2)
            async with limit_time(_RECHECK_INTERVAL):
                await self._details.wait()

    async def _read_revisions(self, client: KubeClient, snapshot: ClusterSnapshot) -> bool:
        """Read the description and the images of each revision that an incomplete release refers to."""
        targets = {revision_key(*each): each for each in release_and_vault_details.list_rollback_targets(snapshot)}
        if targets.keys() == self._revision_images.keys():
            return False
        images = {key: known for key, known in self._revision_images.items() if key in targets}
        for key in targets.keys() - images.keys():
            record = await release_and_vault_details.read_revision(client, *targets[key])
            images[key] = release_and_vault_details.list_revision_images(record.objects if record else ())
            self._helm_descriptions[key] = record.description if record and record.status == "failed" else ""
        self._revision_images = images
        return True

    async def _read_certificates(self, client: KubeClient, snapshot: ClusterSnapshot) -> bool:
        certificate_secrets = release_and_vault_details.find_certificate_secrets(snapshot)
        updated = False
        for key in [key for key in self._certificates if key not in certificate_secrets]:
            del self._certificates[key]
            updated = True
        unread = {key: place for key, place in certificate_secrets.items() if key not in self._certificates}
        certificates = await release_and_vault_details.read_certificates(client, unread.values(), snapshot.namespaces)
        self._certificates |= {key: certificates[place] for key, place in unread.items() if place in certificates}
        return updated or any(certificates.values())

    async def _read_vault_health(self, addresses: dict[str, set[str]]) -> bool:
        if self.environment.dialer.is_loopback_only:
            return False  # Vault is out of reach, so its errors only show up in pod logs
        health = await gather_or_stop(*starmap(release_and_vault_details.vault_health, addresses.items()))
        last_vaults = self._vaults
        self._vaults = {vault.address: vault for vault in health}
        return last_vaults != self._vaults


async def _limit_first_item(stream: AsyncIterator[T], limit: asyncio.Semaphore) -> AsyncIterator[T]:
    """Yield the items of a watch, holding `limit` only for the first item, which requires a full list request."""
    async with limit:
        first = await anext(stream)
    yield first
    async for item in stream:
        yield item


def _affects_others(obj: KubeObject) -> bool:
    """Return whether an object outside the networks' namespaces can affect the networks."""
    if obj.kind == "Lease" or (obj.kind, obj.namespace) == ("ConfigMap", HOME):  # the networks' records
        return True
    if obj.kind == "Prometheus":  # it usually has its own namespace, and selects monitors in all others
        return True
    if obj.namespace == SYSTEM_NAMESPACE:  # the cluster's DNS and other services that all pods depend on
        is_failing_pod = obj.kind == "Pod" and not obj.is_ready and obj.phase != "Succeeded"
        return is_failing_pod or obj.kind in {"Deployment", "DaemonSet", "Service", "EndpointSlice"}
    if obj.kind in PROGRAMS:  # controllers that create DNS records or serve routes for all namespaces
        names = {obj.name, obj.labels.get("app.kubernetes.io/name")}
        return bool(names & _CLUSTER_WIDE_CONTROLLERS) or has_stopped_serving(Workload(obj))
    # admission and conversion webhooks can run in any namespace, and routes in any namespace can use the same hostnames
    return obj.kind in {"EndpointSlice", "Service", *ROUTES}
