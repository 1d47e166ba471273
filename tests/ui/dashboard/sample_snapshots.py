"""Snapshots for the dashboard's tests: a recording of a healthy network, and variants with faults.

`besu-two-clusters.snapshot.json.gz` was written by `bevel-tui diagnose --preset besu-two-clusters --save`. Each variant
changes one thing in it, as the kubelet would.
"""

from __future__ import annotations

import asyncio
import copy
from collections.abc import AsyncGenerator, AsyncIterator, Callable
from dataclasses import replace
from functools import cache
from pathlib import Path
from types import TracebackType
from typing import Any

from bevel_tui.diagnosis.snapshot_file import load
from bevel_tui.network.defaults import assume_running
from bevel_tui.network.load import load as read
from bevel_tui.network.model import Network
from bevel_tui.records.chain_reading import ChainReading
from bevel_tui.records.checks import CheckResult
from bevel_tui.records.errors import BevelError, Code
from bevel_tui.records.findings import Diagnosis
from bevel_tui.records.node_traits import NodeDifference
from bevel_tui.records.snapshot import Access, ClusterSnapshot, LedgerMetrics, NetworkFacts, PlannedEndpoint, Snapshot

FILE = Path(__file__).parent / "besu-two-clusters.snapshot.json.gz"
JOB = "besu-node-validator-2-pre-install-hook"
POD = "besu-node-member-supplychain-1-0"


@cache
def _read_network() -> Network:
    """The recording's network, which is open. The dashboard asks for it whenever it draws."""
    return assume_running(read("besu-two-clusters"))


def healthy() -> Snapshot:
    """A healthy network, including its nodes' reports about the ledger."""
    snapshot = load(FILE)
    ledgers = (
        LedgerMetrics(
            "east", "supplychain", "validator-1", height=120, peers=5, network="besu-two-clusters", block_age=4.0
        ),
        LedgerMetrics(
            "west", "carrier", "member-carrier-1", height=119, peers=4, network="besu-two-clusters", block_age=4.0
        ),
    )
    return replace(snapshot, ledgers=ledgers)


def two_networks() -> Snapshot:
    """The recorded network, and another one whose organization has the same name."""
    endpoint = PlannedEndpoint(
        "x", "east", "supplychain", "peer0", "peer0.example.test", 443, "peer0.other-net:7051", "edge/haproxy"
    )
    other = NetworkFacts(
        "other",
        "fabric",
        organizations={"supplychain": "east"},
        namespaces={"east": ("other-net", "edge")},
        endpoints=(endpoint,),
    )
    snapshot = healthy()
    checks = [
        CheckResult(id="x", cluster="east", target=target, status="failed", summary="")
        for target in ("other", "https://peer0.example.test:443", "peer0.other-net:7051", "edge/haproxy:443")
    ]
    figures = LedgerMetrics("east", "supplychain", "peer0", height=999, network="other")
    return replace(
        snapshot,
        networks=(*snapshot.networks, other),
        checks=(*snapshot.checks, *checks),
        ledgers=(*snapshot.ledgers, figures),
    )


def partitioned() -> Snapshot:
    """The simulated network `fabric-two-clusters` with a firewall between its clusters."""
    return load(FILE.with_name("fabric-partition.snapshot.json.gz"))


def two_faults() -> Snapshot:
    """`fabric-three-clusters` after two edits: west's gateway selects no pod, and north's orderer requests 200 CPUs."""
    return load(FILE.with_name("fabric-two-faults.snapshot.json.gz"))


def two_lost_endorsers() -> Snapshot:
    """Of three peers, bank's was scaled to 0, and the Service of carrier's has the selector app=typo."""
    return load(FILE.with_name("fabric-two-endorsers.snapshot.json.gz"))


def add_difference(diagnosis: Diagnosis) -> Diagnosis:
    """Let the first finding's node run another image than its sibling."""
    difference = NodeDifference("bank/peer0", "image", "image of peer0", "d98c", "6dce", ("maker/peer0",))
    first, *others = diagnosis.findings
    return Diagnosis(findings=(first.model_copy(update={"differences": (difference,)}), *others))


def _with(snapshot: Snapshot, name: str, **changes: Any) -> Snapshot:
    clusters = tuple(replace(c, **changes) if c.cluster == name else c for c in snapshot.clusters)
    return replace(snapshot, clusters=clusters)


def with_missing_image(snapshot: Snapshot | None = None) -> Snapshot:
    """A pod whose image does not exist, with containerd's message as the kubelet reports it."""
    snapshot = snapshot or healthy()
    east = snapshot.cluster("east")
    assert isinstance(east, ClusterSnapshot)
    pods = []
    message = 'Back-off pulling image "hyperledger/besu:23.10.99"'
    for pod in copy.deepcopy(east.objects["Pod"]):
        if pod["metadata"]["name"] == POD:
            pod["status"] = {
                "phase": "Pending",
                "conditions": [{"type": "Ready", "status": "False", "reason": "ContainersNotReady"}],
                "containerStatuses": [
                    {
                        "name": "member-supplychain-1-besu",
                        "image": "hyperledger/besu:23.10.99",
                        "ready": False,
                        "restartCount": 0,
                        "state": {"waiting": {"reason": "ImagePullBackOff", "message": message}},
                    }
                ],
            }
        pods.append(pod)
    event = {
        "kind": "Event",
        "apiVersion": "v1",
        "metadata": {"name": "image", "namespace": "supplychain-bes"},
        "involvedObject": {"kind": "Pod", "name": POD, "namespace": "supplychain-bes"},
        "reason": "Failed",
        "type": "Warning",
        "count": 3,
        "lastTimestamp": "2026-11-27T05:00:00Z",
        "message": 'Failed to pull image "hyperledger/besu:23.10.99": rpc error: code = NotFound desc = failed to pull and '
        'unpack image "docker.io/hyperledger/besu:23.10.99": failed to resolve reference '
        '"docker.io/hyperledger/besu:23.10.99": docker.io/hyperledger/besu:23.10.99: not found',
    }
    sets = []
    for workload in copy.deepcopy(east.objects["StatefulSet"]):
        if workload["metadata"]["name"] == POD.removesuffix("-0"):
            workload["status"]["readyReplicas"] = 0
        sets.append(workload)
    objects = {**east.objects, "Pod": tuple(pods), "StatefulSet": tuple(sets), "Event": (*east.objects["Event"], event)}
    return _with(snapshot, "east", objects=objects)


def scaled_to_zero(*releases: str) -> Snapshot:
    """Somebody has scaled these nodes in east to 0."""
    snapshot = replace(healthy(), ledgers=())
    east, names = snapshot.cluster("east"), {f"besu-node-{release}" for release in releases}
    pods = tuple(pod for pod in east.objects["Pod"] if pod["metadata"]["name"].removesuffix("-0") not in names)
    sets = copy.deepcopy(east.objects["StatefulSet"])
    for workload in sets:
        if workload["metadata"]["name"] in names:
            workload["spec"]["replicas"] = 0
            workload["status"] = {"replicas": 0}
    return _with(snapshot, "east", objects={**east.objects, "Pod": pods, "StatefulSet": sets})


def argocd() -> Snapshot:
    """Argo CD applies the founder's releases: Helm has no records of them."""
    snapshot = healthy()
    east = snapshot.cluster("east")
    assert isinstance(east, ClusterSnapshot)
    sets = []
    for workload in copy.deepcopy(east.objects["StatefulSet"]):
        meta = workload["metadata"]
        mark = f"founder:apps/StatefulSet:{meta['namespace']}/{meta['name']}"
        meta["annotations"] = {"argocd.argoproj.io/tracking-id": mark}
        sets.append(workload)
    releases = tuple(release for release in east.releases if release.namespace != "supplychain-bes")
    return _with(snapshot, "east", objects={**east.objects, "StatefulSet": tuple(sets)}, releases=releases)


def with_failed_job(snapshot: Snapshot | None = None) -> Snapshot:
    """A Job has failed for good, and Kubernetes has deleted its pod."""
    snapshot = snapshot or healthy()
    east = snapshot.cluster("east")
    assert isinstance(east, ClusterSnapshot)
    job = {
        "metadata": {"name": JOB, "namespace": "supplychain-bes", "creationTimestamp": "2026-11-27T05:00:00Z"},
        "spec": {},
        "status": {"failed": 7, "conditions": [{"type": "Failed", "status": "True", "reason": "BackoffLimitExceeded"}]},
    }
    others = [other for other in east.objects["Job"] if other["metadata"]["name"] != JOB]
    pods = [pod for pod in east.objects["Pod"] if not pod["metadata"]["name"].startswith(JOB)]
    return _with(snapshot, "east", objects={**east.objects, "Job": (*others, job), "Pod": tuple(pods)})


def emptied(*clusters: str, records: tuple[str, ...] = ()) -> Snapshot:
    """The network without anything installed in these clusters. `records` are the ConfigMaps of bevel-tui that stay there."""
    snapshot = healthy()
    for name in clusters:
        kept = dict.fromkeys(snapshot.cluster(name).objects, ())
        kept["Node"] = snapshot.cluster(name).objects["Node"]
        kept["ConfigMap"] = tuple({"metadata": {"name": record, "namespace": "bevel-tui"}} for record in records)
        snapshot = _with(snapshot, name, objects=kept, releases=(), certificates=())
    checks = tuple(check for check in snapshot.checks if check.cluster not in clusters)
    return replace(
        snapshot, checks=checks, ledgers=tuple(one for one in snapshot.ledgers if one.cluster not in clusters)
    )


def unfinished() -> Snapshot:
    """The first deployment has ended before its first release."""
    return emptied("east", "west", records=("bevel-tui-besu-two-clusters",))


def stopped() -> Snapshot:
    snapshot = emptied("east", "west", records=("bevel-tui-besu-two-clusters.founding",))
    for cluster, running in zip(snapshot.clusters, healthy().clusters, strict=True):
        claims = {"PersistentVolumeClaim": running.objects["PersistentVolumeClaim"]}
        snapshot = _with(snapshot, cluster.cluster, objects={**cluster.objects, **claims})
    return snapshot


def before_first_query() -> Snapshot:
    """The snapshot of a watch that has not queried the nodes yet."""
    return replace(healthy(), checks=(), ledgers=(), answers=())


def with_unreachable_cluster(snapshot: Snapshot | None = None) -> Snapshot:
    """A cluster whose API server refuses connections."""
    access = Access(
        state="unreachable", message="connection refused by 127.0.0.1:6443", server="https://127.0.0.1:6443"
    )
    return _with(snapshot or healthy(), "west", access=access)


def with_failed_checks(snapshot: Snapshot | None = None) -> Snapshot:
    """A snapshot with failed checks, both from this machine and from inside a cluster."""
    snapshot = snapshot or healthy()
    wrong = CheckResult(
        id="dns-address",
        category="dns",
        cluster="west",
        target="member-carrier-1.west.example.test",
        status="failed",
        summary="member-carrier-1.west.example.test leads to 192.0.2.9, not to the gateway",
        code="dns-other-address",
        evidence=("ns1.example.test answers 192.0.2.9", "the gateway's Service has 127.101.2.1"),
        remedy="Create the record member-carrier-1.west.example.test A 127.101.2.1.",
        command="bevel-tui dns --preset FILE",
        phases={"resolve": 0.021},
    )
    inside = [
        CheckResult(
            id="matrix",
            category="clusters",
            cluster=to,
            target=to,
            status="failed" if (one, to) == ("east", "west") else "ok",
            summary="does not connect from inside" if (one, to) == ("east", "west") else "connects",
            vantage=one,
        )
        for one in ("east", "west")
        for to in ("east", "west")
    ]
    return replace(snapshot, checks=(*snapshot.checks, wrong, *inside))


class FakeWatch:
    """A fake watch for `Source`, which yields each snapshot that is passed to `push`."""

    def __init__(self, *snapshots: Snapshot, refuse: BevelError | None = None) -> None:
        self.queue: asyncio.Queue[Snapshot] = asyncio.Queue()
        for snapshot in snapshots:
            self.queue.put_nowait(snapshot)
        self.refuse = refuse
        self.probed: list[str | None] = []
        self.stamped = False
        #: the pod and the container of each log that was followed
        self.followed: list[tuple[str, str]] = []
        self.pod_metrics: list[dict[str, Any]] = []
        self.readings: list[ChainReading] = []
        self.lines = ("starting", "\x1b[31mred?\x1b[0m", "ready")

    async def __aenter__(self) -> FakeWatch:
        if self.refuse is not None:
            raise self.refuse
        return self

    async def __aexit__(
        self, kind: type[BaseException] | None, error: BaseException | None, trace: TracebackType | None
    ) -> None:
        pass

    async def snapshots(self) -> AsyncIterator[Snapshot]:
        while True:
            yield await self.queue.get()

    def networks(self) -> tuple[Network, ...]:
        return (_read_network(),)

    def find_stored_network(self, network: Network) -> Network:
        return network

    async def probe(self, network: str | None = None) -> None:
        self.probed.append(network)

    async def object(self, cluster: str, kind: str, namespace: str | None, name: str) -> dict[str, Any] | None:
        if name == "gone":
            raise BevelError(Code.CLUSTER_UNREACHABLE, f"{kind} {name} cannot be read: forbidden")
        return {
            "kind": kind,
            "metadata": {"name": name, "namespace": namespace, "managedFields": [{"manager": "helm"}]},
            "spec": {"a": "b"},
        }

    async def read_pod_metrics(self, cluster: str, namespace: str) -> list[dict[str, Any]]:
        return self.pod_metrics

    async def sample_chains(self, get_snapshot: object, record: Callable[[ChainReading], None]) -> None:
        for reading in self.readings:
            record(reading)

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
        return ("the run before",) if previous else self.lines

    async def follow(
        self, cluster: str, namespace: str, pod: str, container: str, *, tail: int = 50, timestamps: bool = False
    ) -> AsyncGenerator[str, None]:
        self.followed.append((pod, container))
        for line in self.lines:
            yield f"2026-11-27T05:00:00.123456789Z {line}" if self.stamped or timestamps else line
