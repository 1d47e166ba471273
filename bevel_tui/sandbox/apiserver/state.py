"""The state of a simulated cluster: its objects, users, logs and volumes."""

from __future__ import annotations

import socket
from collections import Counter
from collections.abc import Awaitable, Callable, Sequence
from typing import Literal

from aiohttp import web

from bevel_tui.records.objects import Pod
from bevel_tui.sandbox.apiserver.admission.quota import QuotaController
from bevel_tui.sandbox.apiserver.command_result import CommandResult
from bevel_tui.sandbox.apiserver.crds import Definitions
from bevel_tui.sandbox.apiserver.deletion import Lifecycle
from bevel_tui.sandbox.apiserver.initial_objects import Bootstrap
from bevel_tui.sandbox.apiserver.kinds import KindTable
from bevel_tui.sandbox.apiserver.kubelets import Kubelets
from bevel_tui.sandbox.apiserver.logs import LogStore
from bevel_tui.sandbox.apiserver.rbac import AUTHENTICATED, MASTERS, AccessControl, User
from bevel_tui.sandbox.apiserver.store import Store, StoreEvent
from bevel_tui.sandbox.apiserver.verbs import Api
from bevel_tui.sandbox.apiserver.volume_files import VolumeFiles
from bevel_tui.sandbox.kubeconfig import KubeconfigEntry
from bevel_tui.sandbox.server_certificates import CertificateAuthority


class ClusterState:
    """The state of one simulated cluster. `name` is also the name of its kubeconfig context.

    `history` is the number of changes retained for each resource; watches that start from an older version get a 410.
    `bookmark_interval` is in seconds.

    The cluster starts with two users, so that their requests can be told apart: ``kubernetes-admin`` for the kubeconfig
    and ``bevel-tui-simulator`` for the workload simulator. Use `add_user` to add more. The functions in `faults` see
    each request first and can respond in place of the server.
    """

    def __init__(self, name: str, *, history: int = 1000, bookmark_interval: float = 60.0) -> None:
        self.name = name
        self.bookmark_interval = bookmark_interval
        self.store = Store(history)
        self.kinds = KindTable()
        self.api = Api(self.store, self.kinds)
        self.lifecycle = Lifecycle(self.api)
        self.access = AccessControl(self.store)
        self.logs = LogStore()
        self.volumes = VolumeFiles()
        self.kubelets = Kubelets(self.api)
        self.counts = Counts()
        self.faults: list[Fault] = []
        #: given the command of a pods/exec request, says what happens to its data on the way
        self.stream_fault: Callable[[Sequence[str]], StreamFault | None] = lambda command: None
        #: runs a command, given (namespace, pod, container, command); None if no simulator is running containers
        self.commands: Callable[[str, str, str, Sequence[str]], Awaitable[CommandResult]] | None = None
        #: connects to a pod's port, given (namespace, pod, port); None if no simulator is running containers
        self.connect_pod: Callable[[str, str, int], socket.socket | None] | None = None
        self.authority = CertificateAuthority(f"bevel-tui simulated cluster {name}")
        self.admin = self.access.add(User("kubernetes-admin", (MASTERS, AUTHENTICATED)))
        self.simulator = self.access.add(User("bevel-tui-simulator", (MASTERS, AUTHENTICATED)))
        self.host = ""
        self.port = 0
        #: the plain HTTP port for the workload simulator
        self.plain_port = 0
        #: the hostnames that clients may use; any port is accepted, because a tunnel has its own
        self.names: frozenset[str] = frozenset()
        self._definitions = Definitions(self.store, self.kinds)
        self.bootstrap = Bootstrap(self.api, self.authority.pem.decode())
        self._quotas = QuotaController(self.store, self.kinds)
        self.store.listeners.append(self._update_pod_logs)

    @property
    def address(self) -> str:
        """The ``host:port`` that the server listens on."""
        return f"{self.host}:{self.port}"

    @property
    def url(self) -> str:
        return f"https://{self.address}"

    @property
    def kubeconfig_entry(self) -> KubeconfigEntry:
        """The kubeconfig entry for the administrator."""
        return self.entry_for(self.admin)

    @property
    def simulator_entry(self) -> KubeconfigEntry:
        """The kubeconfig entry for the workload simulator, meant for use within this process only."""
        url = f"http://{self.host}:{self.plain_port}"
        return KubeconfigEntry(self.name, url, self.authority.pem, self.simulator.token)

    def entry_for(self, user: User, *, context: str | None = None, namespace: str | None = None) -> KubeconfigEntry:
        """Return the kubeconfig entry for a user. `context` defaults to the cluster's name."""
        return KubeconfigEntry(context or self.name, self.url, self.authority.pem, user.token, namespace)

    def add_user(self, name: str, *groups: str) -> User:
        """Add a user whose permissions are determined by the cluster's RBAC objects."""
        return self.access.add(User(name, (*groups, AUTHENTICATED)))

    def _update_pod_logs(self, resource: str, event: StoreEvent) -> None:
        if resource != "pods":
            return
        meta = event.obj["metadata"]
        if event.change == "DELETED":
            self.logs.forget(meta["namespace"], meta["name"])
        elif Pod(event.obj).phase in {"Succeeded", "Failed"}:
            self.logs.finish(meta["namespace"], meta["name"])


#: - ``lose-end``: the second half of the input or output is lost, although the command exits normally
#: - ``break``: the connection breaks halfway, which protocol v5 reports as a success
#: - ``stall``: the connection stays open halfway, but carries nothing more
StreamFault = Literal["lose-end", "break", "stall"]
#: intercepts a request by returning a response or raising ApiRefusal; returns None to let it through
Fault = Callable[["web.BaseRequest"], "web.StreamResponse | Awaitable[web.StreamResponse | None] | None"]
_WRITES = {"create", "update", "patch", "delete", "deletecollection"}


class Counts:
    """Request counts by user, verb and resource. `writes` excludes reviews and dry runs, which change nothing."""

    def __init__(self) -> None:
        self.requests: Counter[tuple[str, str, str]] = Counter()
        self.by_user: Counter[str] = Counter()

    def note(self, user: str, verb: str, resource: str, *, dry_run: bool) -> None:
        self.requests[user, verb, resource] += 1
        if verb in _WRITES and not dry_run and "review" not in resource:
            self.by_user[user] += 1

    def writes(self, user: str | None = None) -> int:
        """Return the number of mutating requests from `user`, or from all users by default."""
        return self.by_user[user] if user is not None else self.by_user.total()

    def document(self) -> dict[str, object]:
        return {
            "writes": self.writes(),
            "writes_by_user": dict(self.by_user),
            "requests": [
                {"user": u, "verb": v, "resource": r, "count": n} for (u, v, r), n in sorted(self.requests.items())
            ],
        }
