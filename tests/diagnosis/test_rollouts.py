"""An ordinary rollout and an ordinary start give no findings."""

from __future__ import annotations

from typing import Any

import pytest

from bevel_tui.diagnosis.diagnose import diagnose
from bevel_tui.diagnosis.rules.reachability import is_outdated
from bevel_tui.records.checks import CheckResult
from bevel_tui.records.snapshot import NetworkFacts, PlannedEndpoint, Snapshot
from tests.diagnosis.snapshot_builders import NOW, cluster, make_metadata, time_ago


def node(name: str, *, made: float, ready: bool, **more: Any) -> dict[str, Any]:
    return {
        "metadata": {
            **make_metadata(name, labels={"app": name.rpartition("-")[0]}, **more),
            "creationTimestamp": time_ago(made),
        },
        "spec": {"containers": [{"name": "main"}]},
        "status": {
            "phase": "Running",
            "conditions": [{"type": "Ready", "status": str(ready), "lastTransitionTime": time_ago(made)}],
        },
    }


def client(message: str) -> tuple[dict[str, Any], dict[str, tuple[str, ...]]]:
    """A pod whose container has failed four times with `message`."""
    ended = {"terminated": {"exitCode": 1, "finishedAt": time_ago(20)}}
    state = {"waiting": {"reason": "CrashLoopBackOff"}}
    found = node("client-0", made=700, ready=False)
    found["status"]["containerStatuses"] = [{"name": "main", "restartCount": 4, "state": state, "lastState": ended}]
    return found, {"org/client-0/main": (message,)}


SERVICE = {"metadata": make_metadata("ca"), "spec": {"selector": {"app": "ca"}, "ports": [{"port": 7054}]}}


@pytest.mark.parametrize(
    ("pod", "told"),
    [
        (node("ca-0", made=40, ready=False), []),
        (node("ca-0", made=9000, ready=True, deletionTimestamp=time_ago(-20)), []),
        (node("ca-0", made=9000, ready=True), ["POD-CONNECT"]),
    ],
    ids=["starts", "ends", "runs"],
)
def test_a_component_that_is_being_replaced_may_refuse_connections(pod: dict[str, Any], told: list[str]) -> None:
    failing, logs = client("Error: dial tcp ca.org:7054: connect: connection refused")
    snapshot = Snapshot(NOW, (cluster("east", logs, Pod=[failing, pod], Service=[SERVICE]),))
    assert [f.code for f in diagnose(snapshot).roots] == told


def test_a_component_in_another_cluster_may_be_replaced_too() -> None:
    failing, logs = client("Error: dial tcp: lookup ca.org.west.example.com on 10.96.0.10:53: no such host")
    east = cluster("east", logs, Pod=[failing])
    west = cluster("west", Pod=[node("ca-0", made=30, ready=False)], Service=[SERVICE])
    endpoint = PlannedEndpoint("ca", "west", "org", "ca", "ca.org.west.example.com", 443, "ca.org:7054")
    network = NetworkFacts("net", clusters={"east": "e", "west": "w"}, endpoints=(endpoint,))
    assert diagnose(Snapshot(NOW, (east, west), (network,))).findings == ()


@pytest.mark.parametrize(
    ("check_id", "pod", "expected"),
    [
        ("tls-handshake", node("ca-0", made=40, ready=True), True),
        ("tls-handshake", node("ca-0", made=61, ready=True), True),
        ("tls-handshake", node("ca-0", made=70, ready=True), False),
        ("tls-handshake", node("ca-0", made=10, ready=True), True),
        ("tls-handshake", node("ca-0", made=40, ready=False), False),
        ("tls-handshake", node("peer-0", made=40, ready=True), False),
        ("dns-resolves", node("ca-0", made=40, ready=True), False),
    ],
    ids=["ready-since", "same-second", "ready-before", "just-ready", "not-ready", "other-pod", "dns"],
)
def test_only_a_later_start_of_its_pod_outdates_checks(check_id, pod, expected):
    host = "ca.org.east.example.com"
    network = NetworkFacts("net", endpoints=(PlannedEndpoint("ca", "east", "org", "ca", host, 443, "ca.org:7054"),))
    snapshot = Snapshot(NOW, (cluster("east", Pod=[pod], Service=[SERVICE]),), (network,))
    failure = CheckResult(id=check_id, cluster="east", target=f"{host}:443", status="failed", summary="no answer")
    assert is_outdated(snapshot, failure, seconds_ago=60.0) is expected


@pytest.mark.parametrize(
    ("words", "waited", "told"),
    [
        (
            'MountVolume.SetUp failed for volume "genesis" : failed to sync configmap cache: timed out waiting for the condition',
            30,
            [],
        ),
        (
            'MountVolume.SetUp failed for volume "kube-api-access-x" : object "org"/"kube-root-ca.crt" not registered',
            30,
            [],
        ),
        (
            'MountVolume.SetUp failed for volume "kube-api-access-x" : object "org"/"kube-root-ca.crt" not registered',
            400,
            ["MOUNT-FAIL"],
        ),
        (
            'failed to fetch PVC from API server: persistentvolumeclaims "data-0" is forbidden: '
            'User "system:node:east" cannot get resource "persistentvolumeclaims" in API group "" in the '
            "namespace \"org\": no relationship found between node 'east' and this object",
            30,
            [],
        ),
        (
            'MountVolume.SetUp failed for volume "certs" : references non-existent secret key: tls.crt',
            30,
            ["MOUNT-FAIL"],
        ),
    ],
    ids=["cache", "not-registered", "for-long", "rights", "key"],
)
def test_kubelet_races_of_young_pods_are_ignored(words: str, waited: float, told: list[str]) -> None:
    pod = {
        "metadata": make_metadata("node-0"),
        "spec": {"containers": []},
        "status": {
            "phase": "Pending",
            "conditions": [{"type": "PodScheduled", "status": "True", "lastTransitionTime": time_ago(waited)}],
        },
    }
    about = {"kind": "Pod", "name": "node-0", "namespace": "org", "uid": "org/node-0"}
    event = {"involvedObject": about, "reason": "FailedMount", "type": "Warning", "message": words}
    event |= {"metadata": {"name": "e"}, "lastTimestamp": time_ago(5)}
    assert [f.code for f in diagnose(Snapshot(NOW, (cluster(Pod=[pod], Event=[event]),))).findings] == told


@pytest.mark.parametrize(("ready", "told"), [(2, []), (1, ["POD-STATE"])])
def test_leftover_pods_count_only_while_their_controller_lacks_one(ready: int, told: list[str]) -> None:
    """Kubernetes keeps the pods of a machine that was taken back."""
    owners = [{"kind": "ReplicaSet", "name": "gateway-79688b8b7b", "controller": True}]
    words = {"reason": "Terminated", "message": "Pod was terminated in response to imminent node shutdown."}
    pod = {
        "metadata": {**make_metadata("gateway-79688b8b7b-old1x"), "ownerReferences": owners},
        "spec": {"nodeName": "spot-1"},
        "status": {"phase": "Failed", **words},
    }
    deployment = {
        "metadata": make_metadata("gateway"),
        "spec": {"replicas": 2},
        "status": {"replicas": 2, "readyReplicas": ready},
    }
    found = diagnose(Snapshot(NOW, (cluster("east", Pod=[pod], Deployment=[deployment]),)))
    assert [finding.code for finding in found.findings] == told
