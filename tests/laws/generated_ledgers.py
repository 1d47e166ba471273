"""Generates ledgers with random faults, and the evidence that their clusters and nodes would give."""

from __future__ import annotations

from dataclasses import dataclass, replace
from random import Random

from bevel_tui.diagnosis.relations.ledger_nodes import read_shape
from bevel_tui.records.client_trials import ClientTrial
from bevel_tui.records.snapshot import NetworkFacts
from tests.diagnosis.ledger_snapshots import NOW, describe_network, take_snapshot

CLUSTERS = {"maker": "east", "carrier": "west", "bank": "north"}
#: each organization's voters and other nodes
LAYOUTS = {
    "fabric": [((1, 1), (1, 1), (1, 1)), ((2, 2), (2, 1), (1, 1))],
    "besu": [((2, 1), (2, 0), (2, 0)), ((2, 0), (1, 1), (1, 0))],
    "quorum": [((4, 1), (0, 1), (0, 1))],
}
HEIGHT = 900


@dataclass(frozen=True)
class LedgerWorld:
    """The truth about a ledger. `faults` maps nodes to stopped, hung, forbidden, behind or refusing."""

    network: NetworkFacts
    faults: dict
    cut: frozenset[str]
    unseen: frozenset[str]

    @property
    def shape(self):
        return read_shape(self.network.document)

    @property
    def quorum(self):
        return next(service.quorum for service in self.shape.services if service.kind == "consensus")

    def list_connected(self, node):
        """The running nodes that a node can exchange messages with, including itself."""
        running = [one for one in self.shape.nodes if self.faults.get(one) not in ("stopped", "hung")]
        return [one for one in running if one.cluster == node.cluster or not self.cut & {one.cluster, node.cluster}]

    def list_voting(self, node):
        """The voters on a node's side, if they are a quorum."""
        voters = [one for one in self.list_connected(node) if one in self.quorum.parts]
        return voters if self.quorum.is_met(voters) else []


def generate_ledger(ledger, seed):
    chance = Random(seed)
    layout = chance.choice(LAYOUTS[ledger])
    members = [(*place, *counts) for place, counts in zip(CLUSTERS.items(), layout, strict=True)]
    network = describe_network(ledger, *members, chaincodes=False)
    shape = read_shape(network.document)
    faults = {}
    for node in chance.sample(shape.nodes, chance.choice([0, 1, 1, 2, 3])):
        kinds = ["stopped", "stopped", "hung", "forbidden"] if shape.metrics else ["stopped"]
        if shape.metrics and node.role in ("peer", "member"):
            kinds += ["behind", "refusing"]
        faults[node] = chance.choice(kinds)
    clusters = list(CLUSTERS.values())
    cut = chance.sample(clusters, chance.choice([0, 0, 1, 1, 2]) if shape.metrics else 0)
    unseen = chance.sample(clusters, chance.choice([0, 0, 0, 1]))
    return LedgerWorld(network, faults, frozenset(cut), frozenset(unseen))


def observe_ledger(world):
    """Return the snapshot that `status` would take."""
    write_page = write_fabric_page if world.network.platform == "fabric" else write_besu_page
    hung = [str(node) for node, fault in world.faults.items() if fault == "hung"]
    snapshot = take_snapshot(world.network, lambda node: write_page(world, node), hidden=world.unseen, hung=hung)
    faults = {(node.organization, node.release): fault for node, fault in world.faults.items()}
    answers = []
    for answer in snapshot.answers:
        fault = faults.get((answer.organization, answer.node))
        if fault == "forbidden":
            answers.append(replace(answer, state="unasked", detail="pods/portforward is forbidden"))
        elif fault != "stopped":
            answers.append(replace(answer, trials=(make_refusal(world),) if fault == "refusing" else ()))
    ledgers = [
        one for one in snapshot.ledgers if faults.get((one.organization, one.node)) not in ("stopped", "forbidden")
    ]
    clusters = tuple(remove_stopped_pods(world, cluster) for cluster in snapshot.clusters)
    return replace(snapshot, clusters=clusters, answers=tuple(answers), ledgers=tuple(ledgers))


def make_refusal(world):
    stage, channel = ("plan", "allchannel") if world.network.platform == "fabric" else ("wallet", "")
    return ClientTrial(stage, "refused", channel, detail="access denied", asked=NOW, refusals=3)


def remove_stopped_pods(world, cluster):
    stopped = {node.id for node, fault in world.faults.items() if fault == "stopped"}
    workloads = {key.partition("/")[2] for step in world.network.steps if step.id in stopped for key in step.renders}
    pods = [
        obj
        for obj, pod in zip(cluster.objects["Pod"], cluster.of("Pod"), strict=True)
        if f"{pod.namespace}/{pod.owner.name}" not in workloads
    ]
    return replace(cluster, objects={**cluster.objects, "Pod": tuple(pods)}, simulated=True)


def count_missed_blocks(world, node):
    is_advancing = any(map(world.list_voting, world.shape.nodes))
    return 200 if is_advancing and (world.faults.get(node) == "behind" or not world.list_voting(node)) else 0


def write_fabric_page(world, node):
    numbers = {"ledger_blockchain_height": HEIGHT - count_missed_blocks(world, node)}
    if node.role == "peer":
        peers = [one for one in world.list_connected(node) if one.role == "peer" and one != node]
        numbers["gossip_membership_total_peers_known"] = len(peers)
    else:
        voting = world.list_voting(node)
        numbers["consensus_etcdraft_is_leader"] = int(voting[:1] == [node])
        numbers["consensus_etcdraft_active_nodes"] = len(voting)
        numbers["consensus_etcdraft_cluster_size"] = len(world.quorum.parts)
    return "".join(f'{name}{{channel="allchannel"}} {number}\n' for name, number in numbers.items())


def write_besu_page(world, node):
    missed = count_missed_blocks(world, node)
    age = 1 if world.list_voting(node) and not missed else 3600
    return (
        f"ethereum_blockchain_height {HEIGHT - missed}\n"
        f"ethereum_peer_count {max(len(world.list_connected(node)) - 1, 0)}\n"
        f"besu_blockchain_chain_head_timestamp {NOW - age:.0f}\n"
    )
