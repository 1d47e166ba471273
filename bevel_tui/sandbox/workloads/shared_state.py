"""Holds the state shared across a sandbox: clusters, simulated time, DNS, the dial map and the simulated ledgers."""

from __future__ import annotations

import asyncio
import fnmatch
import hashlib
import json
import logging
import socket
from collections.abc import Awaitable, Callable, Coroutine, Iterator, Mapping, Sequence
from dataclasses import dataclass, field
from typing import Any, Protocol, TypeVar, cast

from bevel_tui.charts.pod_behaviour import ServedPort
from bevel_tui.clusters.kube.client import KubeClient
from bevel_tui.platforms.common.certificates.enrolment_records import read_dns_names
from bevel_tui.platforms.common.pod_policy import qualify_image, split_image
from bevel_tui.records.objects import MutableObject, Object
from bevel_tui.sandbox.apiserver.volume_files import VolumeFiles
from bevel_tui.sandbox.clock import Clock
from bevel_tui.sandbox.ledger_certificates import signed_by
from bevel_tui.sandbox.name_server import NameServer
from bevel_tui.sandbox.workloads.active_faults import ActiveFaults
from bevel_tui.sandbox.workloads.api_writes import ClusterWriter
from bevel_tui.sandbox.workloads.behaviour_lookup import Catalogue
from bevel_tui.sandbox.workloads.watch_cache import WatchCache
from bevel_tui.system.tasks import stop_tasks

L = TypeVar("L")

log = logging.getLogger(__name__)


class BackgroundTasks:
    """Holds references to fire-and-forget tasks so that they are not garbage-collected while running."""

    def __init__(self) -> None:
        self._tasks: set[asyncio.Task[object]] = set()

    def start(self, work: Coroutine[object, object, object]) -> None:
        """Start a task in the background."""
        task = asyncio.create_task(work)
        self._tasks.add(task)
        task.add_done_callback(self._on_task_done)

    async def stop(self) -> None:
        """Cancel all tasks and wait for them to finish."""
        await stop_tasks(*self._tasks)

    def _on_task_done(self, task: asyncio.Task[object]) -> None:
        self._tasks.discard(task)
        if not task.cancelled() and task.exception() is not None:
            log.info("a background task failed: %s", task.exception())


class LogSink(Protocol):
    """A destination for container logs."""

    async def __call__(
        self, namespace: str, pod: str, container: str, lines: Sequence[str], *, restart: bool, end: bool
    ) -> None:
        """Append lines to a container's log. `restart` starts a new log first, and `end` closes the log afterwards."""
        ...


@dataclass(slots=True)
class Site:
    """A cluster as seen by its simulator. `number` starts at 1 and is part of the cluster's IP addresses."""

    name: str
    number: int
    client: KubeClient
    view: WatchCache
    cluster_writer: ClusterWriter
    logs: LogSink
    background_tasks: BackgroundTasks = field(default_factory=BackgroundTasks)
    #: The node that the scheduler chose for each pod, by pod UID.
    chosen_nodes: dict[str, str] = field(default_factory=dict)
    volumes: VolumeFiles = field(default_factory=VolumeFiles)
    has_real_control_plane: bool = False

    @property
    def pod_prefix(self) -> str:
        """The first half of the pods' addresses. They are on loopback, which a real API server rejects in endpoints."""
        return f"10.{self.number}" if self.has_real_control_plane else f"127.{110 + self.number}"


@dataclass(frozen=True, slots=True)
class Component:
    """A container in a ready pod that listens on one port. `certificate` and `key` are PEM, or None without TLS."""

    site: Site
    pod: Object
    serves: ServedPort
    certificate: bytes | None = None
    key: bytes | None = None

    @property
    def tls(self) -> bool:
        """Whether the component terminates TLS itself."""
        return self.certificate is not None and self.key is not None

    def verify(self, host: str, trust: bytes) -> str | None:
        """Verify the certificate for `host` against the PEM in `trust`. Return Go's error message, or None if valid."""
        if not self.tls or self.certificate is None:
            return "tls: first record does not look like a TLS handshake"
        if not signed_by(self.certificate, trust):
            return "tls: failed to verify certificate: x509: certificate signed by unknown authority"
        names = read_dns_names(self.certificate)
        if host not in names:
            valid = ", ".join(names) or "any names"
            return f"tls: failed to verify certificate: x509: certificate is valid for {valid}, not {host}"
        return None


@dataclass(frozen=True, slots=True)
class SimulatedHttpResponse:
    """An HTTP response. `seconds` is the simulated time that the component takes to produce it."""

    status: int
    body: bytes = b""
    content_type: str = "text/plain"
    seconds: float = 0.0

    @property
    def text(self) -> str:
        """The body as text."""
        return self.body.decode(errors="replace")


def build_json_response(document: object, status: int = 200, seconds: float = 0.0) -> SimulatedHttpResponse:
    """Build an HTTP response with a JSON body."""
    return SimulatedHttpResponse(status, json.dumps(document).encode(), "application/json", seconds)


#: An HTTP handler, called with (world, component, method, path, body).
Answer = Callable[["World", Component, str, str, bytes], SimulatedHttpResponse]

#: A handler that serves a raw connection until it is closed.
Connected = Callable[["World", Component, asyncio.StreamReader, asyncio.StreamWriter], Awaitable[None]]


class Follower(Protocol):
    """An object that needs to be notified of changes in every cluster."""

    def watch(self, site: Site) -> None:
        """Start watching a cluster. This is called once per cluster, before anything is deployed to it."""
        ...


@dataclass(frozen=True, slots=True, kw_only=True)
class PlatformServices:
    """The request handlers for a platform's simulated components."""

    http: Mapping[str, Answer] = field(default_factory=dict)
    """HTTP request handlers, keyed by `ServedPort.protocol`."""
    raw: Mapping[str, Connected] = field(default_factory=dict)
    """Handlers for protocols other than HTTP, keyed by `ServedPort.protocol`."""
    grpc: Mapping[str, Callable[[World, Component, bytes], bytes]] = field(default_factory=dict)
    """gRPC handlers, keyed by method path. They raise GrpcError on failure."""
    pods: Mapping[str, Callable[[World, Component], str | None]] = field(default_factory=dict)
    """Handlers for probe pod checks, keyed by `reachability.probe_pod.script.Try`. None means no response."""
    follow: Callable[[World], Follower] | None = None
    """A factory for the state that all of the platform's nodes in the sandbox share."""


class RunningContainer(Protocol):
    """A simulated container."""

    name: str
    spec: Object

    def status(self) -> Object:
        """Return the container's entry for the pod status."""
        ...

    def end(self, code: int, *lines: str) -> None:
        """Log `lines` and terminate the container with exit code `code`, as a signal or an exec command would."""
        ...


@dataclass(slots=True)
class World:
    """The state of a sandbox.

    `dial` maps a load balancer's ``address:port`` to the loopback ``address:port`` of its listener. `unpullable` holds
    glob patterns for images that a fault has made unavailable. `pushed` has the digests of the tags that have moved.
    """

    clock: Clock
    names: NameServer
    catalogue: Catalogue
    #: Simulated container scripts, keyed by their names in the behaviour tables. Each is called with a `PodContext`.
    programs: Mapping[str, Callable[[Any], Awaitable[None]]] = field(default_factory=dict)
    #: The request handlers of all platforms.
    services: PlatformServices = field(default_factory=PlatformServices)
    sites: dict[str, Site] = field(default_factory=dict)
    dial: dict[str, str] = field(default_factory=dict)
    unpullable: set[str] = field(default_factory=set)
    pushed: dict[str, str] = field(default_factory=dict)
    active_faults: ActiveFaults = field(default_factory=ActiveFaults)
    #: Each platform's ledger state across all clusters, keyed by its class (see `ledger`).
    ledgers: dict[type, Any] = field(default_factory=dict)
    #: The ConfigMap and Secret files that were mounted when a server container started, by pod UID.
    mounted: dict[str, dict[str, bytes]] = field(default_factory=dict)
    #: The time (`clock.now`) at which a server container became ready, by pod UID.
    ready_since: dict[str, float] = field(default_factory=dict)
    #: The only port that a server listens on while it is busy with its start, by pod UID.
    only_ports: dict[str, int] = field(default_factory=dict)
    #: The `data` of a server container's certificate Secrets at startup, by pod UID and then by Secret name.
    startup_tls_secrets: dict[str, dict[str, dict[str, str]]] = field(default_factory=dict)
    #: The simulated containers, by cluster, namespace and pod.
    running: dict[tuple[str, str, str], Sequence[RunningContainer]] = field(default_factory=dict)
    #: The `programs` whose nodes show their part in consensus by logging actual blocks. Set by the block logger.
    block_logging_programs: set[str] = field(default_factory=set)
    #: How many days old ledger certificates already are when a deployment creates them.
    certificate_age: float = 0.0
    #: Finds the component behind a load balancer's address and port, and optionally a TLS server name. Set by the
    #: gateways.
    tcp_route: Callable[..., Component | None] | None = None
    #: Connects to a port of a pod, given its cluster, namespace and name. Returns None if nothing is listening.
    connect_pod: Callable[[str, str, str, int], socket.socket | None] | None = None
    #: Finds the component behind a load balancer's address and port for an HTTP request to a host. For TLS, it also
    #: takes a function that accepts or rejects the certificate. Set by the gateways.
    http_route: Callable[..., Component | None] | None = None
    #: Returns a node's response to a JSON-RPC request. Set by the ledger.
    rpc: Callable[[Component, object], object] | None = None
    #: Called with the cluster and pod whenever a server container starts. Set by the ledger.
    server_started: Callable[[Site, MutableObject], None] = lambda _site, _pod: None
    #: Maps each Vault Kubernetes auth path to its most recent binding, as (cluster, namespace, ServiceAccount).
    vault: dict[str, tuple[str, str, str]] = field(default_factory=dict)

    def ledger(self, kind: type[L]) -> L:
        """Return a platform's sandbox-wide ledger state of type `kind`, creating it on first use."""
        if kind not in self.ledgers:
            self.ledgers[kind] = kind()
        return cast("L", self.ledgers[kind])

    def list_pods(self) -> Iterator[tuple[Site, MutableObject]]:
        """Iterate over the pods in all clusters, as (site, pod) pairs."""
        return ((site, pod) for site in self.sites.values() for pod in site.view.all("Pod"))

    def read_mounts(self, pod: Object) -> Mapping[str, bytes]:
        """Return the files that a pod's servers read at startup, keyed by path."""
        return self.mounted.get(pod["metadata"]["uid"], {})

    def find_container(self, cluster: str, namespace: str, pod: str, name: str) -> RunningContainer | None:
        """Return a container that the simulated kubelet is running, or None if there is no such container."""
        return next((run for run in self.running.get((cluster, namespace, pod), ()) if run.name == name), None)

    def is_replaying_log(self, site: Site, pod: Object) -> bool:
        """Return whether a fault supplies a server's log, which lines about new blocks would contradict."""
        return self.active_faults.at("serve", site.name, pod) is not None

    def pullable(self, image: str) -> bool:
        """Return whether an image can be pulled."""
        names = (image, image.partition("@")[0])
        return not any(fnmatch.filter(names, pattern) for pattern in self.unpullable)

    def identify_image(self, image: str) -> str:
        """Return the `imageID` that containerd reports after pulling an image."""
        repository, version = split_image(qualify_image(image))
        original = hashlib.sha256(f"{repository}{version or ':latest'}".encode()).hexdigest()
        digest = image.partition("@")[2] or self.pushed.get(image, f"sha256:{original}")
        return f"{repository}@{digest}"
