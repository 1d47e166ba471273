"""Builds snapshots in which the right cause only follows from comparing addresses, changes or connections."""

from __future__ import annotations

from dataclasses import replace

from bevel_tui.records.checks import CheckResult
from bevel_tui.records.measurements import ConnectionCounts, Measurements, ResourceUsage, VolumeSpace
from tests.diagnosis.generated_networks import ADDRESSES, add_relay, list_peers
from tests.diagnosis.ledger_snapshots import (
    JUST_NOW,
    LONG_AGO,
    describe_network,
    fabric_pages,
    per_cluster,
    take_snapshot,
)

SMALL = ("fabric", ("maker", "east", 3, 1), ("carrier", "west", 0, 1))
SERVER_FAILURE = "dial tcp: lookup peer0.maker-net.east.example.test on 10.96.0.10:53: server misbehaving"


def change_cluster(snapshot, name, **fields):
    clusters = (replace(one, **fields) if one.cluster == name else one for one in snapshot.clusters)
    return replace(snapshot, clusters=tuple(clusters))


def add_objects(snapshot, name, *objects):
    kinds = dict(snapshot.cluster(name).objects)
    for obj in objects:
        kinds[obj["kind"]] = (*kinds.get(obj["kind"], ()), obj)
    return change_cluster(snapshot, name, objects=kinds)


def resolve_from_here(snapshot):
    """Add the checks which show that this machine resolves every host to its gateway."""
    hosts = {one.host: one.cluster for one in snapshot.networks[0].endpoints}
    passed = CheckResult(id="dns-address", category="dns", cluster="", target="", status="ok", summary="resolves")
    checks = [
        passed.model_copy(update={"cluster": cluster, "target": host, "facts": {"addresses": ADDRESSES[cluster]}})
        for host, cluster in hosts.items()
        if host.startswith(("peer0.", "validator"))
    ]
    return replace(snapshot, checks=(*snapshot.checks, *checks))


def take_small_snapshot(known=1):
    return take_snapshot(
        describe_network(*SMALL, chaincodes=False), fabric_pages(per_cluster(known, known), per_cluster(3))
    )


def fail_relay(error):
    """Carrier's peer in west has lost contact with maker's in east, and reports `error`."""
    return add_relay(resolve_from_here(take_small_snapshot(0)), "carrier", "maker", error)


def add_dns_log(snapshot, line):
    metadata = {"name": "coredns-1", "namespace": "kube-system", "labels": {"k8s-app": "kube-dns"}}
    status = {"phase": "Running", "containerStatuses": [{"name": "coredns", "ready": True}]}
    pod = {"kind": "Pod", "metadata": metadata, "spec": {"containers": [{"name": "coredns"}]}, "status": status}
    return change_cluster(add_objects(snapshot, "west", pod), "west", logs={"kube-system/coredns-1/coredns": (line,)})


def fill_gateway(count, address="192.0.2.77"):
    """The gateway's pod in east is not ready, and `address` has `count` connections."""
    snapshot = take_small_snapshot()
    namespace, name = list_peers(snapshot.networks[0])["east"].gateway.split("/")
    labels = {"app.kubernetes.io/name": "haproxy-ingress"}
    metadata = {"name": name, "namespace": namespace, "labels": labels}
    service = {"kind": "Service", "metadata": metadata, "spec": {"selector": labels}}
    unready = {"type": "Ready", "status": "False", "lastTransitionTime": JUST_NOW}
    pod = {
        "kind": "Pod",
        "metadata": {**metadata, "name": f"{name}-1"},
        "spec": {"nodeName": "n1", "containers": []},
        "status": {"phase": "Running", "podIP": "10.0.0.3", "conditions": [unready]},
    }
    measurements = Measurements(connections={address: ConnectionCounts(count)})
    return change_cluster(add_objects(snapshot, "east", service, pod), "east", measurements=measurements)


def add_measurements(snapshot, name, pod_name, *, free_bytes=1 << 30, cpu=0.1):
    """Give a pod a volume and a container that is limited to one core, and measure both."""
    objects = snapshot.cluster(name).objects
    pod = next(one for one in objects["Pod"] if one["metadata"]["name"] == pod_name)
    container = {"name": "main", "resources": {"limits": {"cpu": "1"}}}
    volume = {"name": "data", "persistentVolumeClaim": {"claimName": "data"}}
    changed = {**pod, "spec": {**pod["spec"], "containers": [container], "volumes": [volume]}}
    namespace = pod["metadata"]["namespace"]
    usage = {f"{namespace}/{pod_name}/main": ResourceUsage(cpu)}
    measurements = Measurements(usage, {f"{namespace}/data": VolumeSpace(1 << 32, free_bytes)})
    pods = tuple(changed if one is pod else one for one in objects["Pod"])
    return change_cluster(snapshot, name, objects={**objects, "Pod": pods}, measurements=measurements)


def restart_peer(finished_at=JUST_NOW, restarts=1):
    """Carrier's peer was killed. Its new container is ready, but has not been queried yet."""
    snapshot = take_small_snapshot()
    objects = snapshot.cluster("west").objects
    container = {
        "name": "peer0",
        "ready": True,
        "restartCount": restarts,
        "state": {"running": {"startedAt": finished_at}},
        "lastState": {"terminated": {"exitCode": 137, "startedAt": LONG_AGO, "finishedAt": finished_at}},
    }
    pods = [
        {**pod, "status": {**pod["status"], "containerStatuses": [container]}}
        if pod["metadata"]["name"] == "fabric-peernode-peer0-0"
        else pod
        for pod in objects["Pod"]
    ]
    snapshot = change_cluster(snapshot, "west", objects={**objects, "Pod": tuple(pods)})
    return replace(snapshot, ledgers=tuple(one for one in snapshot.ledgers if one.cluster != "west"))
