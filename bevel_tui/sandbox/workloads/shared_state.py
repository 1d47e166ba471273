"""The shared state of a sandbox's parts: the clusters, simulated time, names, the dial map, and what the platforms
simulate."""

from __future__ import annotations

import asyncio
import fnmatch
import json
import logging
from collections.abc import Awaitable, Callable, Coroutine, Iterator, Mapping, Sequence
from dataclasses import dataclass, field
from typing import Any, Literal, Protocol, TypeVar, cast

from bevel_tui.clusters.kube.client import KubeClient
from bevel_tui.records.objects import MutableObject, Object
from bevel_tui.records.pod_behaviour import ServedPort
from bevel_tui.sandbox.clock import Clock
from bevel_tui.sandbox.ledger_certificates import names_of, signed_by
from bevel_tui.sandbox.name_server import NameServer
from bevel_tui.sandbox.workloads.active_faults import ActiveFaults
from bevel_tui.sandbox.workloads.api_writes import ClusterWriter
from bevel_tui.sandbox.workloads.behaviour_lookup import Catalogue
from bevel_tui.sandbox.workloads.watch_cache import WatchCache
from bevel_tui.tasks import stop_tasks

L = TypeVar("L")

log = logging.getLogger(__name__)


class BackgroundTasks:
    """Background tasks without a waiting caller. References to them are kept, because asyncio may otherwise drop
    them."""

    def __init__(self) -> None:
        self._tasks: set[asyncio.Task[object]] = set()

    def start(self, work: Coroutine[object, object, object]) -> None:
        """Start a task in the background."""
        task = asyncio.create_task(work)
        self._tasks.add(task)
        task.add_done_callback(self._done)

    async def stop(self) -> None:
        """End all tasks."""
        await stop_tasks(*self._tasks)

    def _done(self, task: asyncio.Task[object]) -> None:
        self._tasks.discard(task)
        if not task.cancelled() and task.exception() is not None:
            log.info("an errand failed: %s", task.exception())


class LogSink(Protocol):
    """Stores the output of containers."""

    async def __call__(
        self, namespace: str, pod: str, container: str, lines: Sequence[str], *, restart: bool, end: bool
    ) -> None:
        """Append lines. `restart` starts a new log with them, and `end` closes the log after them."""
        ...


@dataclass(slots=True)
class Site:
    """A simulated cluster from its simulator's view. Its addresses contain `number` (from 1)."""

    name: str
    number: int
    client: KubeClient
    view: WatchCache
    cluster_writer: ClusterWriter
    logs: LogSink
    background_tasks: BackgroundTasks = field(default_factory=BackgroundTasks)
    #: the scheduler's decisions, by the uid of a pod
    chosen_nodes: dict[str, str] = field(default_factory=dict)


@dataclass(frozen=True, slots=True)
class Component:
    """A container of a ready pod that answers on one port. `certificate` and `key` are PEM, or None without TLS."""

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
        """Verify the component's certificate for `host` with the PEM in `trust`. Returns Go's error message, or None
        if it is valid."""
        if not self.tls or self.certificate is None:
            return "tls: first record does not look like a TLS handshake"
        if not signed_by(self.certificate, trust):
            return "tls: failed to verify certificate: x509: certificate signed by unknown authority"
        names = names_of(self.certificate)
        if host not in names:
            valid = ", ".join(names) or "any names"
            return f"tls: failed to verify certificate: x509: certificate is valid for {valid}, not {host}"
        return None


@dataclass(frozen=True, slots=True)
class HttpAnswer:
    """An HTTP answer. The component needs `seconds` of simulated time for it."""

    status: int
    body: bytes = b""
    content_type: str = "text/plain"
    seconds: float = 0.0

    @property
    def text(self) -> str:
        """The body as text."""
        return self.body.decode(errors="replace")


def answer_json(document: object, status: int = 200, seconds: float = 0.0) -> HttpAnswer:
    """An HTTP answer with a JSON document."""
    return HttpAnswer(status, json.dumps(document).encode(), "application/json", seconds)


#: (world, component, method, path, body) -> the answer
Answer = Callable[["World", Component, str, str, bytes], HttpAnswer]

#: handles a raw connection until its end
Connected = Callable[["World", Component, asyncio.StreamReader, asyncio.StreamWriter], Awaitable[None]]


class Follower(Protocol):
    """An object that must receive all changes of the clusters."""

    def watch(self, site: Site) -> None:
        """Watch a cluster. Called once, before any deployment there."""
        ...


@dataclass(frozen=True, slots=True, kw_only=True)
class PlatformServices:
    """The answers of platforms' components."""

    http: Mapping[str, Answer] = field(default_factory=dict)
    """Answers to HTTP requests, by `Serves.protocol`."""
    raw: Mapping[str, Connected] = field(default_factory=dict)
    """Handlers for protocols other than HTTP, by `Serves.protocol`."""
    grpc: Mapping[str, Callable[[World, Component, bytes], bytes]] = field(default_factory=dict)
    """Responses to gRPC requests, by the method's path. They raise GrpcError."""
    pods: Mapping[str, Callable[[World, Component], str | None]] = field(default_factory=dict)
    """Answers to probe pods' checks of a Service, by `reachability.probe_pod.script.Try`. None: no answer."""
    follow: Callable[[World], Follower] | None = None
    """Creates the state that all nodes of the sandbox share."""


class RunningContainer(Protocol):
    """A simulated container."""

    name: str
    spec: Object

    def status(self) -> Object:
        """The container's entry in the pod's status."""
        ...

    def end(self, code: int, *lines: str) -> None:
        """End the container's program, like a signal or a command in the container. It logs `lines` before."""
        ...


@dataclass(slots=True)
class World:
    """The state of a sandbox. `dial` maps ``address:port`` of load balancers to the loopback ``address:port`` of the
    listener. `unpullable` has shell patterns of images that no registry provides (faults)."""

    clock: Clock
    names: NameServer
    catalogue: Catalogue
    #: the programs of containers, by the names in the tables of behaviours; each gets the container's `PodContext`
    programs: Mapping[str, Callable[[Any], Awaitable[None]]] = field(default_factory=dict)
    #: the answers of all platforms' components
    services: PlatformServices = field(default_factory=PlatformServices)
    sites: dict[str, Site] = field(default_factory=dict)
    dial: dict[str, str] = field(default_factory=dict)
    unpullable: set[str] = field(default_factory=set)
    #: active faults
    active_faults: ActiveFaults = field(default_factory=ActiveFaults)
    #: the platforms' state of their ledgers in all clusters, by its class (see `ledger`)
    ledgers: dict[type, Any] = field(default_factory=dict)
    #: files from ConfigMaps and Secrets at the start of a server container, by the pod's uid
    mounted: dict[str, dict[str, bytes]] = field(default_factory=dict)
    #: the time (`clock.now`) at which a server container became ready, by the pod's uid
    ready_since: dict[str, float] = field(default_factory=dict)
    #: the Secrets (their `data`) with a server container's certificates, as they were at its start: by the pod's uid,
    #: then by name
    identities_shown: dict[str, dict[str, dict[str, str]]] = field(default_factory=dict)
    #: the simulated containers, by cluster, namespace and pod
    running: dict[tuple[str, str, str], Sequence[RunningContainer]] = field(default_factory=dict)
    #: age in days of ledgers' certificates when a deployment creates them
    certificate_age: float = 0.0
    #: the component behind a load balancer's ``address, port``, or behind ``address, port, TLS server name`` (set by
    #: the gateways)
    tcp_route: Callable[..., Component | None] | None = None
    #: the component behind a load balancer's ``address, port`` for an HTTP request to a host, and for TLS a function that
    #: accepts or refuses the certificate (set by the gateways)
    http_route: Callable[..., Component | None] | None = None
    #: a node's answer to a JSON-RPC request (set by the ledger)
    rpc: Callable[[Component, object], object] | None = None
    #: called for every server container that starts, with its cluster and pod (set by the ledger)
    server_started: Callable[[Site, MutableObject], None] = lambda _site, _pod: None
    #: the binding of each of Vault's Kubernetes auth paths (cluster, namespace, ServiceAccount; the last one applies)
    vault: dict[str, tuple[str, str, str]] = field(default_factory=dict)
    #: runs a container's access to a real Vault (its context, and ``manage`` or ``login``); None: Vault is simulated
    vault_program: Callable[[Any, Literal["manage", "login"]], Awaitable[None]] | None = None

    def ledger(self, kind: type[L]) -> L:
        """A platform's state of its ledgers in all clusters, created on first use."""
        if kind not in self.ledgers:
            self.ledgers[kind] = kind()
        return cast("L", self.ledgers[kind])

    def list_pods(self) -> Iterator[tuple[Site, MutableObject]]:
        """The pods of all clusters."""
        return ((site, pod) for site in self.sites.values() for pod in site.view.all("Pod"))

    def read_mounts(self, pod: Object) -> Mapping[str, bytes]:
        """The files that a pod's servers read at their start, by path."""
        return self.mounted.get(pod["metadata"]["uid"], {})

    def find_container(self, cluster: str, namespace: str, pod: str, name: str) -> RunningContainer | None:
        """A container of a pod that the kubelet runs."""
        return next((run for run in self.running.get((cluster, namespace, pod), ()) if run.name == name), None)

    def pullable(self, image: str) -> bool:
        """Whether an image can be pulled."""
        return not any(fnmatch.fnmatch(image, pattern) for pattern in self.unpullable)
