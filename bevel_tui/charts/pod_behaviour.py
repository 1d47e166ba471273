"""Describe the behaviour of a chart's pods as data, with one table per chart.

The planner uses the tables to find out what a release produces and when it is ready. `clusters.helm.generated_charts`
renders charts with the same names and behaviour, and the sandbox simulates that behaviour.
"""

from __future__ import annotations

from dataclasses import dataclass
from typing import Literal

WorkloadKind = Literal["Job", "StatefulSet", "Deployment", "DaemonSet"]


@dataclass(frozen=True, slots=True)
class ServedPort:
    """A port that a running container listens on, and the protocol that the simulated gateway should serve for it.

    Port 0 stands for all of the container's declared ports, and is used for charts whose ports are set in values
    (Indy). If the component terminates TLS itself, `tls` holds the name of the Secret (``{release}-tls``) and the
    Secret's entries for the certificate and the key.
    """

    port: int
    #: "tcp", "tls", "grpc", "zmq", "http", or a protocol in `sandbox/ledgers/LEDGER/services.py`
    protocol: str
    tls: tuple[str, str, str] | None = None
    #: nominal seconds between the pod becoming ready and the port accepting connections (for charts without readiness
    #: probes)
    after: float = 0.0
    #: the Secret and entry that hold the bearer token for HTTP requests
    token: tuple[str, str] | None = None
    #: whether only the requests that reached the gateway over TLS need that token
    admits_plain_http: bool = False
    #: whether the component serves plain HTTP if the Secret in `tls` does not exist
    is_tls_optional: bool = False


@dataclass(frozen=True, slots=True)
class Leadership:
    """Regular expressions for the log lines that show whether a node is a channel's leader. Each captures the channel
    name.

    `held` matches a line that only the leader logs. `changed` matches a line that every node logs when it loses or
    finds a leader.
    """

    held: str
    changed: str


@dataclass(frozen=True, slots=True)
class Consensus:
    """The log line that shows that a node is participating in consensus.

    `pattern` is a regular expression for the whole line, and `line` is an example. `lost` matches the error that a node
    logs when it has lost blocks that the leader expects it to have. It is None if a node with an empty volume simply
    syncs from the other nodes. `leadership` is None if the nodes take turns proposing blocks.
    """

    pattern: str
    line: str
    lost: str | None = None
    leadership: Leadership | None = None


@dataclass(frozen=True, slots=True)
class Behaviour:
    """The behaviour of one container after its pod has started.

    It does not list the pod's ServiceAccount or its mounted ConfigMaps, Secrets and claims as prerequisites, because
    Kubernetes only starts a pod once they exist. `workload` and `container` are regular expressions that match whole
    names, and the simulation can use the groups that `workload` captures.

    `program` is the name under which a function is registered in `sandbox/ledgers/LEDGER/programs.py`. That function
    reads the rendered pod spec and the cluster, writes the same objects as the real container, and fails with the real
    container's message if an input is missing. If `program` is None, the container runs without side effects.
    """

    kind: WorkloadKind
    workload: str
    container: str
    program: str | None = None
    #: nominal seconds, at speed 1, until a Job finishes or a server is ready
    seconds: float = 1.0
    serves: tuple[ServedPort, ...] = ()
    #: Secrets that the container polls for before it continues, with the groups from `workload` substituted. The
    #: container exits with code 1 after `wait_timeout` seconds at speed 1.
    waits_for: tuple[str, ...] = ()
    wait_timeout: float = 0.0
    #: whether this is an init container, which finishes before the other containers start
    init: bool = False
    #: set for nodes that form a quorum, so that the ledger stops if too many of them are down
    consensus: Consensus | None = None
    #: for a node that endorses transactions for its organization, the text that it logs once it starts doing so
    endorser_line: str = ""


@dataclass(frozen=True, slots=True)
class ChartBehaviour:
    """The behaviour of a chart, including its subcharts.

    The first entry of `pods` that matches kind, workload and container applies.
    """

    version: str
    pods: tuple[Behaviour, ...] = ()


def describe_pods(version: str, *pods: Behaviour) -> ChartBehaviour:
    """Return the behaviour of the containers in this version of a chart, as derived from its ``templates`` folder."""
    return ChartBehaviour(version, pods)


def job_container(workload: str, container: str, seconds: float, program: str | None = None) -> Behaviour:
    """Describe a Job's container. ``{release}`` in `workload` stands for the release name."""
    return Behaviour("Job", _expand_release(workload), container, program, seconds)


def init_container(
    workload: str,
    container: str,
    seconds: float,
    program: str | None = None,
    *,
    kind: WorkloadKind = "StatefulSet",
    waits_for: tuple[str, ...] = (),
    wait_timeout: float = 0.0,
) -> Behaviour:
    """Describe an init container, which finishes before the other containers start.

    ``{release}`` in `workload` stands for the release name.
    """
    return Behaviour(
        kind,
        _expand_release(workload),
        container,
        program,
        seconds,
        waits_for=waits_for,
        wait_timeout=wait_timeout,
        init=True,
    )


def server_container(
    workload: str,
    container: str,
    seconds: float,
    *serves: ServedPort,
    program: str | None = None,
    consensus: Consensus | None = None,
    endorser_line: str = "",
    kind: WorkloadKind = "StatefulSet",
) -> Behaviour:
    """Describe a long-running container. ``{release}`` in `workload` stands for the release name."""
    return Behaviour(
        kind,
        _expand_release(workload),
        container,
        program,
        seconds,
        serves,
        consensus=consensus,
        endorser_line=endorser_line,
    )


def _expand_release(workload: str) -> str:
    return workload.replace("{release}", "(?P<release>.+)")


@dataclass(frozen=True, slots=True)
class ChartFile:
    """A placeholder in a manifest for the content of a chart file that a `HandoffStep` provides.

    The content is unknown during planning, so placeholder charts read the file with ``.Files.Get``, as the real charts
    do.
    """

    path: str
