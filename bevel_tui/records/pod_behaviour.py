"""The behaviour of a chart's pods as data, in one table for each chart.

The planner reads the products of a release and the condition for its readiness. `clusters.helm.generated_charts` renders charts with
the same names and behaviour. The sandbox runs it.
"""

from __future__ import annotations

from dataclasses import dataclass
from typing import Literal

WorkloadKind = Literal["Job", "StatefulSet", "Deployment", "DaemonSet"]


@dataclass(frozen=True, slots=True)
class ServedPort:
    """A port of a running container, and its protocol for the gateway's listeners.

    Port 0 stands for all declared ports, if the chart takes them from its values (Indy).

    `tls` is a Secret (``{release}-tls``) with the entries for certificate and key, for components that terminate TLS
    themselves.
    """

    port: int
    #: "tcp", "tls", "grpc", "zmq", "http", or a protocol in `sandbox/ledgers/LEDGER/services.py`
    protocol: str
    tls: tuple[str, str, str] | None = None
    #: nominal seconds after the pod is ready until the port accepts connections (charts without readiness probes)
    after: float = 0.0
    #: the Secret and entry with the bearer token that HTTP requests need
    token: tuple[str, str] | None = None


@dataclass(frozen=True, slots=True)
class Leadership:
    """Regular expressions for the log lines that show whether a node leads a channel. Their group is the channel.

    `held`: only the leader logs it. `changed`: every node logs it when it loses or finds a leader.
    """

    held: str
    changed: str


@dataclass(frozen=True, slots=True)
class Consensus:
    """The log line of a ledger node that takes part in consensus: a regular expression for the whole line, and an
    example.

    `lost`: a regular expression for the error of a node without the blocks that the leader remembers. None: a node with an
    empty volume gets them from the others. `leadership` is None if the nodes take turns with each block.
    """

    pattern: str
    line: str
    lost: str | None = None
    leadership: Leadership | None = None


@dataclass(frozen=True, slots=True)
class Behaviour:
    """The behaviour of one container after its pod has started.

    Kubernetes starts a pod only when its ServiceAccount, mounted ConfigMaps, Secrets and claims exist, so these are
    not repeated here. `workload` and `container` are regular expressions for complete names; the simulation can use
    the groups of `workload`. `program` is the name of a function in `sandbox/ledgers/LEDGER/programs.py`. It reads the
    rendered pod spec and the cluster, writes the same objects as the real container, and fails with the real
    container's message if an input is missing. None: the container only runs.
    """

    kind: WorkloadKind
    workload: str
    container: str
    program: str | None = None
    #: nominal seconds until the end (Jobs) or until it is ready (servers), at speed 1
    seconds: float = 1.0
    serves: tuple[ServedPort, ...] = ()
    #: Secrets for which the container polls the API before it continues, with the groups of `workload` inserted.
    #: After `patience` seconds at speed 1, it exits with 1
    waits_for: tuple[str, ...] = ()
    patience: float = 0.0
    #: an initContainer, which ends before the other containers start
    init: bool = False
    #: for ledger nodes whose ledger stops if too many of them are missing
    consensus: Consensus | None = None
    #: for a node that signs transactions for its organization: the text that it logs when it begins to do so
    endorser_line: str = ""


@dataclass(frozen=True, slots=True)
class ChartBehaviour:
    """The behaviour of a chart, including its subcharts.

    The first entry of `pods` that matches kind, workload and container applies.
    """

    version: str
    pods: tuple[Behaviour, ...] = ()


def describe_pods(version: str, *pods: Behaviour) -> ChartBehaviour:
    """The behaviour of the containers in a chart of this version (from the files in its folder ``templates``)."""
    return ChartBehaviour(version, pods)


def job_container(workload: str, container: str, seconds: float, program: str | None = None) -> Behaviour:
    """A container of a Job. ``{release}`` in `workload` stands for the release's name, here and below."""
    return Behaviour("Job", _pattern(workload), container, program, seconds)


def init_container(
    workload: str,
    container: str,
    seconds: float,
    program: str | None = None,
    *,
    kind: WorkloadKind = "StatefulSet",
    waits_for: tuple[str, ...] = (),
    patience: float = 0.0,
) -> Behaviour:
    """A container that ends before the other ones start."""
    return Behaviour(
        kind, _pattern(workload), container, program, seconds, waits_for=waits_for, patience=patience, init=True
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
    """A container that keeps running."""
    return Behaviour(
        kind, _pattern(workload), container, program, seconds, serves, consensus=consensus, endorser_line=endorser_line
    )


def _pattern(workload: str) -> str:
    return workload.replace("{release}", "(?P<release>.+)")


@dataclass(frozen=True, slots=True)
class ChartFile:
    """The content of a chart file from a handoff, as a placeholder in a manifest.

    The content is unknown during planning, so placeholder charts use ``.Files.Get`` like the real ones.
    """

    path: str
