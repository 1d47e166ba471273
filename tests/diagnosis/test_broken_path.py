"""The walk along a broken path, on snapshots of real nodes to which measurements and log lines are added."""

from dataclasses import replace
from datetime import UTC, datetime
from functools import cache
from pathlib import Path

import pytest

from bevel_tui.cli.common.status_preview import describe_pending
from bevel_tui.diagnosis.diagnose import diagnose
from bevel_tui.diagnosis.health.broken_path import list_all_path_pods
from bevel_tui.diagnosis.health.evaluate import evaluate_health
from bevel_tui.diagnosis.health.ledger_line import list_ledger_lines
from bevel_tui.diagnosis.object_fields import list_claim_names
from bevel_tui.diagnosis.relations.ledger_nodes import read_shape
from bevel_tui.diagnosis.snapshot_file import from_tree, load, to_tree
from bevel_tui.records.measurements import ConnectionCounts, MachineState, Measurements, ResourceUsage, VolumeSpace
from bevel_tui.records.snapshot import LedgerMetrics
from bevel_tui.views.network_state import evaluate_networks
from tests.diagnosis.ledger_snapshots import locate_first_cause

GIB = 1 << 30
VALIDATOR = "supplychain-bes/besu-node-validator-2-0/validator-2-besu"


@cache
def read(name):
    (path,) = Path(__file__).parent.glob(f"real*/{name}.json.gz")
    return load(path)


def change_cluster(snapshot, name, **fields):
    clusters = tuple(replace(one, **fields) if one.cluster == name else one for one in snapshot.clusters)
    return replace(snapshot, clusters=clusters)


def measure(snapshot, cluster, *, containers=None, machines=None, available=GIB):
    """Everything on the path is fine, except for what is given."""
    pods = [one.pod for one in list_all_path_pods(snapshot) if one.cluster.cluster == cluster]
    keys = (f"{pod.namespace}/{pod.name}/{one.name}" for pod in pods for one in pod.pod_spec.containers)
    claims = (f"{pod.namespace}/{claim}" for pod in pods for claim in list_claim_names(pod))
    measurements = Measurements(
        dict.fromkeys(keys, ResourceUsage(0.05, 1 << 20)) | (containers or {}),
        dict.fromkeys(claims, VolumeSpace(2 * GIB, available)),
        {pod.pod_spec.node_name: MachineState(3.0, True) for pod in pods} | (machines or {}),
    )
    return change_cluster(snapshot, cluster, measurements=measurements)


def test_dead_machine_is_the_cause_before_kubernetes_notices():
    snapshot = measure(read("node-loss"), "east", machines={"east2": MachineState(35.0)})
    diagnosis = diagnose(from_tree(to_tree(snapshot)))
    location = locate_first_cause(snapshot, diagnosis)
    assert location.finding.id == "NODE-NOTREADY/east//Node/east2"
    assert {"orderer2", "orderer3", "peer1"} <= {node.release for node in location.nodes}
    assert "carrier" in {node.organization for node in location.affected}
    assert evaluate_health(snapshot, snapshot.networks[0]).is_consensus_down


def test_old_lease_of_a_responding_machine_is_only_a_slow_clock():
    snapshot = measure(read("node-loss"), "east", machines={"east2": MachineState(300.0, has_responded=True)})
    first = diagnose(snapshot).roots[0]
    assert first.code == "NET-CLOSED"
    assert "kube-proxy" in first.remedy
    assert [root.code for root in diagnose(snapshot).roots].count("NET-CLOSED") == 1


@pytest.mark.parametrize(
    ("usage", "field"), [(ResourceUsage(0.97, GIB), "limits.cpu"), (ResourceUsage(0.97, 1.99 * GIB), "limits.memory")]
)
def test_limit_explains_a_stall(usage, field):
    (root,) = diagnose(measure(read("besu-starved"), "east", containers={VALIDATOR: usage})).roots
    assert (root.code, root.name) == ("POD-LIMIT", "besu-node-validator-2-0")
    assert f"pods.roles.validator.resources.{field}" in root.remedy


@pytest.mark.parametrize(("do_neighbours_respond", "code"), [(True, "POD-HUNG"), (False, "NODE-CPU")])
def test_busy_machine_does_not_explain_one_frozen_node(do_neighbours_respond, code):
    snapshot = read("fabric-hung-chaincode")
    if not do_neighbours_respond:
        answers = (one for one in snapshot.answers if one.organization != "carrier" or one.state == "silent")
        snapshot = replace(snapshot, answers=tuple(answers))
    (machine,) = {one.pod.pod_spec.node_name for one in list_all_path_pods(snapshot)}
    busy = MachineState(3.0, True, ResourceUsage(cpu=999.0))
    (root,) = diagnose(measure(snapshot, "west", machines={machine: busy})).roots
    assert root.code == code
    assert machine in root.cause


def test_page_cache_does_not_prove_a_memory_shortage():
    usage = ResourceUsage(0.05, 1.99 * GIB, includes_page_cache=True)
    findings = diagnose(measure(read("besu-starved"), "east", containers={VALIDATOR: usage})).findings
    assert findings and "POD-LIMIT" not in {finding.code for finding in findings}


def test_limit_does_not_outrank_a_known_cause():
    key = "carrier-net/fabric-peernode-peer0-0/peer0"
    snapshot = measure(read("certificate-expired"), "west", containers={key: ResourceUsage(99.0, 99 * GIB)})
    assert [finding.code for finding in diagnose(snapshot).findings] == ["TLS-EXPIRED", "LEDGER-OUTAGE", "TLS-SERVED"]


def test_full_volume_explains_a_stall_without_a_log_line():
    roots = diagnose(measure(read("besu-starved"), "east", available=4096)).roots
    assert roots[0].code == "PVC-FULL"


def test_free_space_contradicts_an_old_log_line():
    snapshot = measure(read("couchdb-disk-full"), "west")
    assert "PVC-FULL" not in {finding.code for finding in diagnose(snapshot).findings}


def test_unexplained_stall_says_what_was_ruled_out_and_restarts_nothing():
    (unmeasured,) = diagnose(read("besu-starved")).roots
    assert unmeasured.facts.details == (
        "Ruled out: a crashed or hung node. Not measured: CPU, memory, disk space and Kubernetes node failure.",
    )
    assert any("Broken pipe" in line for line in unmeasured.evidence)
    diagnosis = diagnose(measure(read("besu-starved"), "east"))
    assert diagnosis.roots[0].facts.details == (
        "Ruled out: a crashed or hung node, CPU, memory, disk space and Kubernetes node failure.",
    )
    assert {finding.effect for finding in diagnosis.findings} == {"reads"}


@pytest.mark.parametrize(("returned", "has_grown"), [("1", False), ("12", True), ("123", True), ("1234", False)])
def test_timeouts_have_only_grown_after_a_loss_of_quorum(returned, has_grown):
    tree = to_tree(read("besu-starved"))
    east = tree["clusters"][0]
    for figures in tree["ledgers"]:
        figures["block_age"] = 200.0
    for pod in east["objects"]["Pod"]:
        if pod["metadata"]["name"] in {f"besu-node-validator-{number}-0" for number in returned}:
            for condition in pod["status"]["conditions"]:
                condition["lastTransitionTime"] = f"{datetime.fromtimestamp(east['now'] - 150, UTC):%FT%TZ}"
    snapshot = from_tree(tree)
    assert evaluate_health(snapshot, snapshot.networks[0]).has_grown_rounds == has_grown


def test_cause_on_the_path_comes_before_an_error_beside_it():
    snapshot = read("drain")
    west = snapshot.cluster("west")
    logs = {**west.logs, "carrier-net/fabric-peernode-peer0-0/peer0": ("java.lang.OutOfMemoryError: Java heap space",)}
    roots = diagnose(change_cluster(snapshot, "west", logs=logs)).roots
    assert [(root.code, root.severity) for root in roots[:2]] == [("POD-SCHED-CPU", "warning"), ("POD-HEAP", "error")]


def test_connected_node_without_blocks_gets_the_mtu_hint():
    assert "MTU" in diagnose(read("besu-mtu")).roots[0].remedy
    alone = tuple(replace(one, peers=0) if one.cluster == "west" else one for one in read("besu-mtu").ledgers)
    assert "MTU" not in diagnose(replace(read("besu-mtu"), ledgers=alone)).roots[0].remedy


def test_unavailable_log_is_not_an_empty_one():
    snapshot = read("besu-damaged-database")
    unavailable = diagnose(change_cluster(snapshot, "west", logs={})).roots[0]
    empty = diagnose(change_cluster(snapshot, "west", logs=dict.fromkeys(snapshot.cluster("west").logs, ()))).roots[0]
    assert (unavailable.effect, "could not be read" in unavailable.remedy) == ("reads", True)
    assert "could not be read" not in empty.remedy


def test_corrupt_database_is_only_discarded_if_another_node_has_the_ledger():
    snapshot = read("besu-damaged-database")
    _, _, stop, save, _, delete_claim, deploy = diagnose(snapshot).roots[0].remedy.splitlines()
    assert stop.endswith("-n beta-bes scale --replicas=0 statefulset besu-node-validator-beta-1")
    assert " --release validator-beta-1 --volumes copy " in save
    assert delete_claim.endswith("-n beta-bes delete pvc data-besu-node-validator-beta-1-0")
    assert deploy.startswith("  bevel-tui deploy ")
    empty = replace(snapshot, ledgers=tuple(replace(one, height=0) for one in snapshot.ledgers))
    assert diagnose(empty).roots[0].remedy.startswith("Do not delete the volume")


def test_corrupt_peer_is_warned_about_private_data_and_joins_again():
    logs = {"carrier-net/fabric-peernode-peer0-0/peer0": ("panic: Error opening leveldb: leveldb: manifest corrupted",)}
    root = diagnose(change_cluster(read("couchdb-disk-full"), "west", logs=logs)).roots[0]
    assert root.cause.startswith("carrier/peer0: ")
    assert "loses the private data" in root.remedy
    assert root.remedy.endswith("\n  bevel-tui deploy fabric-two-clusters")


def test_corrupt_peer_keeps_its_volumes_if_only_other_peers_have_the_blocks():
    logs = {"carrier-net/fabric-peernode-peer0-0/peer0": ("panic: Error opening leveldb: leveldb: manifest corrupted",)}
    snapshot = change_cluster(read("couchdb-disk-full"), "west", logs=logs)
    answers = tuple(replace(one, state="silent") if one.program == "orderer" else one for one in snapshot.answers)
    peers = tuple(one for one in snapshot.ledgers if one.node.startswith("peer"))
    findings = diagnose(replace(snapshot, answers=answers, ledgers=peers)).findings
    (finding,) = (one for one in findings if one.code == "DATA-BROKEN")
    assert "delete pvc" not in finding.remedy


def test_nonce_gap_is_a_note():
    healthy = load(Path(__file__).parents[1] / "ui/dashboard/besu-two-clusters.snapshot.json.gz")
    page = (
        "ethereum_blockchain_height 5\nbesu_blockchain_chain_head_timestamp 1\n"
        'besu_transaction_pool_number_of_transactions{layer="sparse"} 25.0\n'
    )
    (figures,) = read_shape(healthy.networks[0].document).metrics.read_page(page, LedgerMetrics("", "", ""))
    snapshot = replace(healthy, ledgers=tuple(replace(one, gapped=figures.gapped) for one in healthy.ledgers))
    (line,), (usual,) = list_ledger_lines(snapshot), list_ledger_lines(healthy)
    assert line.facts["note"].startswith("25 transactions at ")
    assert (line.status, diagnose(snapshot)) == (usual.status, diagnose(healthy))


@pytest.mark.parametrize("name", ["besu-large-packets-both", "hung-orderer"])
def test_certain_fault_is_not_an_unknown_state(name):
    assert [state.name for state in evaluate_networks(read(name), diagnose(read(name))).values()] == ["degraded"]


def test_preview_names_what_it_waits_for():
    snapshot = read("node-loss")
    assert describe_pending(replace(snapshot, checks=())) == "the reachability checks in east and west"
    silent = tuple(answer for answer in snapshot.answers if answer.node != "orderer2")
    assert describe_pending(replace(snapshot, answers=silent)) == "supplychain/orderer2 to respond"


def lose_packets(snapshot, counts):
    """Add connections from west to east's gateway."""
    measurements = replace(snapshot.cluster("west").measurements, connections={"203.0.113.10": counts})
    return from_tree(to_tree(change_cluster(snapshot, "west", measurements=measurements)))


def test_packet_loss_outranks_a_busy_machine():
    snapshot = lose_packets(read("besu-packet-loss"), ConnectionCounts(total=5, retransmitting=3))
    location = locate_first_cause(snapshot, diagnose(snapshot))
    assert (location.finding.code, location.links) == ("NET-PARTITION", {("west", "east")})
    assert location.finding.cause.startswith(
        "Packets between west and east are being lost: 3 of 5 TCP connections to 203.0.113.10 are retransmitting."
    )


@pytest.mark.parametrize("counts", [ConnectionCounts(5, 1), ConnectionCounts(50, 2)])
def test_a_few_retransmissions_are_not_packet_loss(counts):
    snapshot = lose_packets(read("besu-packet-loss"), counts)
    assert evaluate_health(snapshot, snapshot.networks[0]).packet_losses == ()


def test_retransmissions_to_a_dead_load_balancer_do_not_blame_the_link():
    snapshot = read("besu-dead-load-balancer")
    measurements = Measurements(connections={"198.51.100.10": ConnectionCounts(6, 6)})
    snapshot = change_cluster(snapshot, "east", measurements=measurements)
    assert [root.code for root in diagnose(snapshot).roots] == ["NET-CLOSED"]


def test_a_hung_gateway_blocks_its_clients_before_any_check_has_finished():
    snapshot = read("fabric-hung-gateway")
    assert {check.status for check in snapshot.checks} == {"ok"}
    assert set(evaluate_health(snapshot, snapshot.networks[0]).blocked) == {"supplychain", "carrier"}


def test_the_mtu_is_not_suspected_while_other_nodes_in_the_cluster_get_blocks():
    (root,) = diagnose(change_cluster(read("besu-unwritable-volume"), "east", logs={})).roots
    assert root.code == "LEDGER-BEHIND"
    assert "MTU" not in root.remedy


def test_a_halted_node_is_blocked_before_its_last_block_is_overdue():
    snapshot = read("besu-unwritable-volume")
    fresh = replace(snapshot, ledgers=tuple(replace(one, block_age=1.0) for one in snapshot.ledgers))
    assert evaluate_health(fresh, fresh.networks[0]).blocked == ("supplychain",)
