"""Snapshots of real nodes with a fault, which `benchmarks/real_faults.py --snapshots` has saved."""

from dataclasses import replace

import pytest

from bevel_tui.diagnosis.diagnose import diagnose
from bevel_tui.diagnosis.explanation.finding_subject import name_cause
from bevel_tui.diagnosis.health.evaluate import evaluate_cluster_links, evaluate_health
from bevel_tui.diagnosis.health.ledger_line import list_ledger_lines
from bevel_tui.diagnosis.refused_deployments import REFUSAL_CHECK
from bevel_tui.diagnosis.snapshot_file import load
from bevel_tui.views.network_state import explain_networks
from tests.diagnosis.ledger_snapshots import locate_first_cause
from tests.diagnosis.snapshot_builders import disown_releases
from tests.diagnosis.stored_snapshots import SNAPSHOTS, read

#: the code of the first cause and its place in the network, for every snapshot that the project stores
FIRST_CAUSES = {
    "besu-absent-validators": "LEDGER-OUTAGE nodes alpha/validator-1 beta/validator-beta-1",
    "besu-account-allowlist": "CHANGED nodes shop/validator-shop-1",
    "besu-firewall-after-key-repair": "NET-PARTITION link east>north east>west north>east west>east",
    "besu-file-limit-on-busy-machine": "LEDGER-DIFFERS nodes audit/validator-audit-1",
    "besu-copied-key": "LEDGER-DIFFERS nodes bank/validator-2",
    "besu-blocked-port": "NET-ANSWER nodes carrier/member-carrier-1",
    "besu-body-limit": "CHANGED gateway east",
    "besu-certificate-expired": "TLS-EXPIRED gateway west",
    "besu-connection-leak": "POD-PROBE nodes beta/validator-beta-1",
    "besu-damaged-current-file": "DATA-BROKEN nodes carrier/member-carrier-2",
    "besu-damaged-database": "DATA-BROKEN nodes beta/validator-beta-1",
    "besu-dead-load-balancer": "NET-CLOSED gateway west",
    "besu-deleted-class-slow-api": "HELM-GONE gateway west",
    "besu-deleted-routes": "HELM-GONE nodes carrier/member-carrier-1",
    "besu-grown-rounds": "LEDGER-ROUNDS nodes supplychain/validator-1 supplychain/validator-2 carrier/validator-carrier-1 carrier/validator-carrier-2",
    "besu-hung-cluster-dns": "CLUSTER-DNS nodes carrier/validator-carrier-2 carrier/member-carrier-1",
    "besu-lame-delegation": "DNS-ZONE name east",
    "besu-large-packets-both": "NET-PARTITION link east>west west>east",
    "besu-lost-proposals": "NET-PARTITION link east>west west>east",
    "besu-mtu": "LEDGER-BEHIND nodes carrier/member-carrier-1",
    "besu-out-of-memory": "POD-OOM nodes carrier/member-carrier-1",
    # recorded without connection counts, so the lossy link is unknown
    "besu-packet-loss": "LEDGER-OUTAGE nodes supplychain/validator-1 supplychain/validator-2 carrier/validator-carrier-1 carrier/validator-carrier-2",
    "besu-untraced-proxy-header": "NET-ANSWER gateway west",
    "fabric-two-faults.snapshot": "CHANGED gateway west",
    "fabric-untraced-wrong-port": "TLS-SERVED gateway west",
    "fabric-chaincode-on-other-machine": "LEDGER-REQUESTS nodes carrier/peer0",
    "besu-removed-peers": "NET-PARTITION link east>west west>east",
    "besu-replaced-key": "LEDGER-VOTE nodes alpha/validator-1",
    "besu-returning-validators": "LEDGER-OUTAGE nodes supplychain/validator-1 supplychain/validator-2 carrier/validator-carrier-1 carrier/validator-carrier-2",
    "besu-stall-after-partition": "LEDGER-OUTAGE nodes supplychain/validator-1 supplychain/validator-2 carrier/validator-carrier-1 carrier/validator-carrier-2",
    "besu-starved": "LEDGER-OUTAGE nodes supplychain/validator-1 supplychain/validator-2 supplychain/validator-3 supplychain/validator-4",
    "besu-two-clusters.snapshot": None,
    "besu-their-validator-stopped": "LEDGER-TURNS nodes bank/validator-1",
    "besu-unwritable-volume": "PVC-WRITE nodes supplychain/member-supplychain-1",
    "besu-wrong-load-balancer": "NET-ANSWER gateway west",
    "besu-wrong-tls-secret": "SHARED gateway west",
    "certificate-expired": "TLS-EXPIRED nodes carrier/peer0",
    "couchdb-disk-full": "PVC-FULL nodes carrier/peer0",
    "drain": "POD-SCHED-CPU nodes supplychain/peer1",
    "fabric-harmless-changes": None,
    "besu-voted-out": "LEDGER-CHANGED nodes audit/validator-audit-1",
    "fabric-hung-server-lost-queries": "POD-HUNG nodes maker/cc-assets",
    "fabric-moved-gateway": "DNS-WRONG name west",
    "fabric-one-package-missing": "LEDGER-REQUESTS nodes bank/peer0",
    "fabric-lost-database": "FAB-STATE nodes bank/peer0",
    "fabric-two-endorsers.snapshot": "WL-ZERO nodes bank/peer0",
    "fabric-their-gateway-stopped": "NET-PARTITION gateway east",
    "fabric-their-orderers-stopped": "LEDGER-OUTAGE nodes maker/orderer1 bank/orderer-bank-1",
    "fabric-their-servers-hung": "LEDGER-REQUESTS nodes maker/peer0",
    "fabric-their-servers-stopped": "LEDGER-REQUESTS nodes maker/peer0",
    "fabric-tag-pushed-again": "LEDGER-DISAGREES nodes carrier/cc-assets",
    "fabric-absent-endorser": "LEDGER-REQUESTS nodes supplychain/peer0",
    "fabric-approved-wrong-package": "LEDGER-REQUESTS nodes carrier/peer0",
    "fabric-blocked-port": "NET-ANSWER nodes carrier/peer0",
    "fabric-broadcast-timeout": "CHANGED nodes carrier/peer0",
    "fabric-chaincode-calls-hang": "LEDGER-REQUESTS nodes carrier/peer0",
    "fabric-chaincode-port": "CHANGED nodes supplychain/cc-asset-transfer-basic",
    "fabric-cut-outward": "LEDGER-REQUESTS link west>east",
    "fabric-damaged-index": "DATA-BROKEN nodes carrier/peer0",
    "fabric-dead-resolver-after-restart": "DNS-UPSTREAM cluster west",
    "fabric-hung-chaincode": "POD-HUNG nodes carrier/cc-accounts",
    "fabric-hung-gateway": "GW-DOWN gateway west",
    "fabric-large-packets": "NET-PARTITION link east>north north>east north>west west>north",
    "fabric-lost-package": "LEDGER-REQUESTS nodes supplychain/peer0",
    "fabric-maintenance-mode": "LEDGER-REQUESTS nodes supplychain/peer0",
    "fabric-packet-loss": "NET-PARTITION link east>west west>east",
    "fabric-partition.snapshot": "NET-PARTITION link east>west west>east",
    "fabric-peer-disk-full": "PVC-FULL nodes carrier/peer0",
    "fabric-proxy-403": "LEDGER-REQUESTS nodes bank/peer0",
    "fabric-revoked-user": "LEDGER-SETTING nodes carrier/peer0",
    "fabric-search-domain": "POD-RESOLVE nodes carrier/peer0",
    "besu-leaked-subscriptions": "POD-LOG nodes shop/validator-shop-1",
    "fabric-read-only-orderers": "POD-CRASH nodes supplychain/orderer1",
    "fabric-stale-override-after-restart": "DNS-OVERRIDE cluster west",
    "fabric-removed-orderers": "LEDGER-CHANNEL nodes supplychain/orderer2",
    "fabric-wrong-package-id": "CHANGED nodes carrier/cc-asset-transfer-basic",
    "fabric-wrong-tls-secret": "TLS-SERVED gateway west",
    "fabric-wrong-tls-secret-after-start": "TLS-SERVED gateway west",
    "hung-orderer": "POD-HUNG nodes supplychain/orderer1",
    # recorded without measurements, so the dead machine behind the gateway is unknown
    "node-loss": "NET-CLOSED gateway east",
    "besu-corefile-typo": "POD-CRASH cluster west",
    "besu-egress-denied": "CHANGED nodes carrier/member-carrier-1",
    "besu-proxy-protocol": "NET-ANSWER gateway west",
    "fabric-deleted-secret": "JOB-RESULT-GONE organization west",
    "fabric-forwarder-wrong-port": "TLS-SERVED gateway west",
    "fabric-kubelet-stopped": "NODE-NOTREADY nodes carrier/peer0",
}


def describe_first_cause(snapshot):
    location = locate_first_cause(snapshot, diagnose(snapshot))
    if location is None:
        return None
    links = [f"{source}>{target}" for source, target in sorted(location.links)]
    places = links or [f"{node.organization}/{node.release}" for node in location.nodes] or [location.cluster]
    return f"{location.finding.code} {location.part} {' '.join(places)}"


def test_every_stored_snapshot_has_an_expected_first_cause():
    assert SNAPSHOTS.keys() == FIRST_CAUSES.keys()


@pytest.mark.parametrize("name", FIRST_CAUSES)
def test_first_cause(name):
    assert describe_first_cause(read(name)) == FIRST_CAUSES[name]


@pytest.mark.parametrize("name", ["fabric-their-servers-hung", "fabric-their-servers-stopped"])
def test_other_operators_chaincode_servers_are_one_cause_in_their_rows(name):
    snapshot = read(name)
    (cause,) = explain_networks(snapshot, diagnose(snapshot)).faults
    assert {node.organization for location in cause.locations for node in location.nodes} == {"maker", "bank"}
    assert cause.sentence.endswith(" maker/peer0 (also bank/peer0).")
    assert cause.finding.remedy.startswith("Ask the operators of bank and maker to check ")


@pytest.mark.parametrize(
    ("name", "failing_clients", "code"),
    [
        ("fabric-hung-chaincode", {"supplychain", "carrier"}, "POD-HUNG"),
        ("fabric-cut-outward", {"carrier"}, "LEDGER-REQUESTS"),  # it has only a timeout, and no sockets or logs
        ("fabric-wrong-tls-secret", {"supplychain", "carrier"}, "TLS-SERVED"),
        ("fabric-wrong-tls-secret-after-start", {"supplychain", "carrier"}, "TLS-SERVED"),
        ("fabric-blocked-port", {"supplychain", "carrier"}, "NET-ANSWER"),
        ("fabric-broadcast-timeout", {"carrier"}, "CHANGED"),
        ("fabric-wrong-package-id", {"supplychain", "carrier"}, "CHANGED"),
        ("fabric-dead-resolver-after-restart", {"carrier"}, "DNS-UPSTREAM"),
        ("besu-deleted-routes", {"carrier"}, "HELM-GONE"),
        ("besu-wrong-tls-secret", {"carrier"}, "SHARED"),
        ("besu-blocked-port", {"carrier"}, "NET-ANSWER"),
        ("besu-connection-leak", {"beta"}, "POD-PROBE"),
        ("besu-lost-proposals", {"alpha", "beta"}, "NET-PARTITION"),
        ("besu-absent-validators", {"alpha", "beta"}, "LEDGER-OUTAGE"),
        ("besu-removed-peers", {"alpha", "beta"}, "NET-PARTITION"),
        ("besu-lame-delegation", {"alpha"}, "DNS-ZONE"),
        ("besu-replaced-key", {"alpha", "beta"}, "LEDGER-VOTE"),
        ("besu-body-limit", {"alpha"}, "CHANGED"),
    ],
)
def test_the_diagnosis_agrees_with_real_clients(name, failing_clients, code):
    snapshot = read(name)
    assert set(evaluate_health(snapshot, snapshot.networks[0]).blocked) == failing_clients
    assert [root.code for root in diagnose(snapshot).roots] == [code]


@pytest.mark.parametrize(
    ("name", "place"),
    [("besu-wrong-tls-secret", "Secret bevel-rpc-tls"), ("besu-blocked-port", "Pod besu-node-member-carrier-1-0")],
)
def test_the_cause_is_at_the_broken_object(name, place):
    (root,) = diagnose(read(name)).roots
    assert f"{root.kind} {root.name}" == place
    assert "bevel-tui renew" not in root.remedy


def test_an_outage_is_an_error_while_its_cause_may_pass():
    snapshot = read("fabric-wrong-tls-secret-after-start")
    checks = tuple(
        check.model_copy(update={"code": "tls-closed"}) if check.code == "tls-wrong-name" else check
        for check in snapshot.checks
    )
    answers = tuple(one for one in snapshot.answers if one.state != "unasked")  # a rejected certificate cannot pass
    (root,) = diagnose(replace(snapshot, checks=checks, answers=answers)).roots
    assert (root.code, root.severity) == ("LEDGER-OUTAGE", "error")


def test_lost_large_packets_are_not_green():
    snapshot = read("besu-large-packets-both")
    assert evaluate_health(snapshot, snapshot.networks[0]).answer == "unknown"
    assert diagnose(snapshot).roots[0].code == "NET-PARTITION"


def test_an_unready_validator_that_votes_stops_only_its_clients():
    snapshot = read("besu-connection-leak")
    assert evaluate_health(snapshot, snapshot.networks[0]).answer == "yes"
    assert "Max 80 active connections" in diagnose(snapshot).roots[0].evidence[-1]
    halted = replace(snapshot, ledgers=tuple(replace(one, block_age=60.0) for one in snapshot.ledgers))
    assert evaluate_health(halted, snapshot.networks[0]).answer == "no"


def test_equal_pools_do_not_blame_the_link():
    snapshot = read("besu-lost-proposals")
    equal = replace(snapshot, ledgers=tuple(replace(one, waiting=60) for one in snapshot.ledgers))
    assert [root.code for root in diagnose(equal).roots] == ["LEDGER-OUTAGE"]


def test_a_halt_names_the_voters_outside_the_preset():
    snapshot = read("besu-absent-validators")
    (stranger,) = evaluate_health(snapshot, snapshot.networks[0]).unknown_voters
    assert stranger in diagnose(snapshot).roots[0].cause


@pytest.mark.parametrize(
    ("name", "namespace"),
    [("fabric-approved-wrong-package", "carrier-net"), ("fabric-lost-package", "supplychain-net")],
)
def test_refusals_everywhere_lead_to_the_peer_without_chaincode(name, namespace):
    snapshot = read(name)
    assert evaluate_health(snapshot, snapshot.networks[0]).answer == "no"
    assert [(root.code, root.namespace) for root in diagnose(snapshot).roots] == [("LEDGER-REQUESTS", namespace)]


def test_a_pause_of_the_clients_hides_no_frequent_failures():
    snapshot = read("fabric-chaincode-port")
    assert evaluate_health(snapshot, snapshot.networks[0]).answer == "unknown"
    assert [(root.code, root.kind) for root in diagnose(snapshot).roots] == [("CHANGED", "Service")]


def test_failed_requests_are_reported_with_the_nodes_error():
    (root,) = diagnose(read("fabric-maintenance-mode")).roots
    assert root.code == "LEDGER-REQUESTS"
    assert "maintenance mode" in root.cause[:330]


def test_orderers_that_keep_their_last_figures_are_named():
    snapshot = read("fabric-removed-orderers")
    roots = [(root.code, root.name, root.command) for root in diagnose(snapshot).roots]
    assert roots == [("LEDGER-CHANNEL", "orderer2", None), ("LEDGER-CHANNEL", "orderer3", None)]
    idle = replace(snapshot, answers=tuple(replace(answer, requests=()) for answer in snapshot.answers))
    assert evaluate_health(idle, idle.networks[0]).answer == "unknown"


@pytest.mark.parametrize(
    ("name", "code"), [("besu-wrong-load-balancer", "NET-ANSWER"), ("besu-deleted-class-slow-api", "HELM-GONE")]
)
def test_old_logs_and_a_slow_api_hide_no_cause(name, code):
    assert diagnose(read(name)).roots[0].code == code


def test_a_memory_limit_is_only_raised_by_hand_in_an_adopted_release():
    snapshot = read("besu-out-of-memory")
    assert [root.effect for root in diagnose(snapshot).roots] == ["reads"]
    (root,) = (one for one in diagnose(disown_releases(snapshot)).roots if one.code == "POD-OOM")
    change, replacement = root.command.split(" && ")
    assert "set resources statefulset besu-node-member-carrier-1 " in change
    assert replacement == "kubectl --context bevel-west -n carrier-bes delete pod besu-node-member-carrier-1-0"


def test_a_raised_memory_limit_is_not_blamed_for_a_later_fault():
    snapshot = read("besu-hung-cluster-dns")
    assert snapshot.cluster("west").changed
    assert [root.code for root in diagnose(snapshot).roots] == ["CLUSTER-DNS"]


def test_a_volume_that_cannot_be_expanded_is_not_just_raised_in_the_preset():
    root, orderer = diagnose(read("fabric-peer-disk-full")).roots
    assert (orderer.code, orderer.name) == ("LEDGER-VOTE", "orderer3")  # at block 363 of 390, with two voters active
    assert root.remedy.startswith("StorageClass standard does not allow volume expansion.")


def test_a_lossy_link_is_not_called_a_partition():
    snapshot = read("fabric-packet-loss")
    health = evaluate_health(snapshot, snapshot.networks[0])
    assert (health.cuts, len(health.packet_losses)) == (frozenset(), 2)
    assert health.answer != "yes"


def test_a_link_whose_requests_got_no_response_is_not_reported_as_working():
    snapshot = read("fabric-packet-loss")
    assert evaluate_cluster_links(snapshot) == {("west", "east"): "ok"}


@pytest.mark.parametrize(
    ("name", "node_ports"), [("besu-untraced-proxy-header", {80: 30080}), ("fabric-untraced-wrong-port", {443: 30443})]
)
def test_a_snapshot_without_traces_points_to_the_forwarder_and_leaves_other_hops_untested(name, node_ports):
    trace = diagnose(read(name)).roots[0].trace
    assert [hop.status for hop in trace.hops] == ["passed", "failed", "untested", "untested", "untested"]
    assert trace.facts.node_ports == node_ports


def test_a_timeout_between_ready_pods_names_both_machines():
    assert diagnose(load(SNAPSHOTS["fabric-chaincode-on-other-machine"])).roots[0].cause == (
        "Connections from carrier/peer0 on Kubernetes node west to pod cc-assets-65d4454ddd-dtvf9 on west2 get no response, "
        "although both pods are ready."
    )


@pytest.mark.parametrize("name", ["besu-proxy-protocol", "fabric-forwarder-wrong-port"])
def test_a_stored_trace_shows_that_only_the_public_address_fails(name):
    trace = diagnose(read(name)).roots[0].trace
    assert [hop.status for hop in trace.hops] == ["passed", "failed", "passed", "passed", "passed"]


def test_a_wrong_forwarding_is_not_titled_as_a_wrong_certificate():
    root = diagnose(load(SNAPSHOTS["fabric-forwarder-wrong-port"])).roots[0]
    assert (root.code, name_cause(root)) == ("TLS-SERVED", "A hostname cannot be reached")


def test_an_open_connection_does_not_outweigh_an_expired_certificate():
    (line,) = list_ledger_lines(load(SNAPSHOTS["certificate-expired"]))
    assert line.facts["answer"] == "no"


@pytest.mark.parametrize(
    ("refusal", "roots"),
    [
        ({}, ["JOB-RESULT-GONE"]),
        (
            {"facts": {"network": "trade", "organization": "carrier", "namespace": "other"}},
            ["JOB-RESULT-GONE", "LEDGER-BLOCKED"],
        ),
        ({"code": "ledger-other-keys"}, ["JOB-RESULT-GONE", "LEDGER-BLOCKED"]),
    ],
)
def test_a_deleted_key_only_explains_the_refusal_that_asks_for_its_backup(refusal, roots):
    snapshot = load(SNAPSHOTS["fabric-deleted-secret"])
    checks = tuple(one.model_copy(update=refusal) if one.id == REFUSAL_CHECK else one for one in snapshot.checks)
    assert sorted(root.code for root in diagnose(replace(snapshot, checks=checks)).roots) == roots
