"""Builds snapshots of Fabric and Besu networks, with pods and node metrics, and evaluates the ledger's health."""

from __future__ import annotations

import json
from functools import cache

from bevel_tui.diagnosis.explanation.explain import explain_diagnosis
from bevel_tui.diagnosis.health.evaluate import evaluate_health
from bevel_tui.diagnosis.health.ledger_line import list_ledger_lines
from bevel_tui.diagnosis.relations.ledger_nodes import read_shape
from bevel_tui.network.load import parse_stored
from bevel_tui.network.save import dump
from bevel_tui.plan.network_facts import build_network_facts
from bevel_tui.records.snapshot import ClusterSnapshot, LedgerMetrics, ProcessQueryResult, Snapshot
from tests.platforms.networks import make_document

NOW = 1_800_000_000.0
LONG_AGO, JUST_NOW = "2020-01-01T00:00:00Z", "2027-01-15T07:59:50Z"
CHAINCODE = {"name": "assets", "external": {"image": "example.test/assets:1"}}


@cache
def describe_network(ledger, *members, chaincodes=True):
    """`members` are (name, cluster, voters, other nodes)."""
    roles = ("orderers", "peers") if ledger == "fabric" else ("validators", "members")
    organizations = [
        {"name": name, "cluster": cluster, ledger: dict(zip(roles, counts, strict=True))}
        for name, cluster, *counts in members
    ]
    settings = {"type": ledger, **({"chaincodes": [CHAINCODE]} if ledger == "fabric" and chaincodes else {})}
    tree = make_document(settings, "haproxy" if ledger == "fabric" else "ambassador", organizations)
    names = dict.fromkeys(member[1] for member in members)
    tree["clusters"] = [{"name": name, "context": name, "domain": f"{name}.example.test"} for name in names]
    network = parse_stored(json.dumps(tree), source="test")
    return build_network_facts(network, dump(network))


def take_snapshot(network, pages, *, since=LONG_AGO, lost=(), hidden=(), hung=()):
    """`pages` returns a node's metrics. The releases in `lost` are on a lost Kubernetes node; `hidden` clusters are not read."""
    shape = read_shape(network.document)
    clusters, figures, answers = [], [], []
    for name in sorted(network.clusters.keys() - set(hidden)):
        pods = [
            {
                "kind": "Pod",
                "metadata": {"name": f"{key[2]}-0", "namespace": key[1], "ownerReferences": [{"kind": key[0], "name": key[2], "controller": True}]},
                "spec": {"nodeName": "n2" if f"{step.organization}/{step.release}" in lost else "n1", "containers": []},
                "status": {"phase": "Running", "conditions": [{"type": "Ready", "status": "True", "lastTransitionTime": since}]},
            }
            for step in network.steps
            for key in (key.split("/") for key in step.renders)
            if step.cluster == name and key[0] in {"StatefulSet", "Deployment"}
        ]  # fmt: skip
        silent = {"type": "Ready", "status": "Unknown", "reason": "NodeStatusUnknown", "lastTransitionTime": LONG_AGO}
        has_lost = any(pod["spec"]["nodeName"] == "n2" for pod in pods)
        hosts = [{"kind": "Node", "metadata": {"name": "n2"}, "status": {"conditions": [silent]}}] * has_lost
        objects = {"Pod": tuple(pods), "Node": tuple(hosts), "StatefulSet": (), "Deployment": ()}
        for metadata in (pod["metadata"] for pod in pods):
            (owner,) = metadata["ownerReferences"]
            objects[owner["kind"]] += (
                {"kind": owner["kind"], "metadata": {"name": owner["name"], "namespace": metadata["namespace"]}},
            )
        clusters.append(ClusterSnapshot(name, NOW, objects))
    for node in shape.nodes if shape.metrics else ():
        if node.cluster not in hidden:
            named = LedgerMetrics(node.cluster, node.organization, node.release, network=network.name, asked=NOW)
            page = "" if str(node) in hung else pages(node)
            figures += shape.metrics.read_page(page, named)
            if page or str(node) in hung or node.role == "chaincode":
                state = "silent" if str(node) in hung else "answers"
                answers.append(
                    ProcessQueryResult(
                        network.name, node.organization, node.release, node.role, state, "no answer", "None/0"
                    )
                )
    return Snapshot(NOW, tuple(clusters), (network,), ledgers=tuple(figures), answers=tuple(answers))


def fabric_pages(known, active):
    """The known peers and the active consenters by cluster. orderer1 leads if it has any."""

    def write(node):
        numbers = {"ledger_blockchain_height": 9}
        if node.role == "peer":
            numbers["gossip_membership_total_peers_known"] = known[node.cluster]
        elif node.role == "orderer":
            count = active[node.cluster]
            raft = {
                "is_leader": int(node.release == "orderer1" and count > 0),
                "active_nodes": count,
                "cluster_size": 3,
            }
            numbers |= {f"consensus_etcdraft_{name}": number for name, number in raft.items()}
        else:
            return ""
        return "".join(f'{name}{{channel="allchannel"}} {number}\n' for name, number in numbers.items())

    return write


def besu_pages(peers, ages):
    return lambda node: (
        f"ethereum_blockchain_height 23.0\nethereum_peer_count {peers[node.cluster]}.0\n"
        f"besu_blockchain_chain_head_timestamp {(NOW - ages[node.cluster]) / 1e9:.9f}E9\n"
    )


def evaluate_snapshot(snapshot):
    verdict = evaluate_health(snapshot, snapshot.networks[0])
    return verdict.answer, sorted({"-".join(sorted(cut)) for cut in verdict.cuts})


def locate_first_cause(snapshot, diagnosis):
    return next((location for location, _ in explain_diagnosis(snapshot, diagnosis).list_places()), None)


def per_cluster(east, west=0, north=0):
    return {"east": east, "west": west, "north": north}


TWO_CLUSTER_FABRIC = ("fabric", ("maker", "east", 3, 2), ("carrier", "west", 0, 1))
BESU = ("besu", ("bank", "east", 2, 1), ("fund", "west", 2, 1))
PARTITIONED = fabric_pages(per_cluster(1, 0), per_cluster(3))

HEALTHY = fabric_pages(per_cluster(2, 2), per_cluster(3))


def read_line(snapshot):
    (line,) = list_ledger_lines(snapshot)
    return line.status, line.facts["answer"], line.facts.get("not-from", "")
