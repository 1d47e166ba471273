"""What a known cause explains is its consequence, and a network that has lost a voter or an endorser is not healthy."""

from dataclasses import replace

import pytest

from bevel_tui.diagnosis.diagnose import diagnose
from bevel_tui.diagnosis.explanation.explain import explain_diagnosis
from bevel_tui.diagnosis.health.client_trials import find_lost_endorser
from bevel_tui.diagnosis.health.evaluate import evaluate_health
from bevel_tui.diagnosis.relations.ledger_nodes import NodeState
from bevel_tui.platforms.common.quorums import LedgerNode, NodeQuorum, Service
from bevel_tui.records.checks import LINK_CHECK, CheckResult
from bevel_tui.records.client_trials import ClientTrial
from bevel_tui.records.findings import Diagnosis, Facts
from bevel_tui.records.network_record import HOME, UNFINISHED, inventory_name
from bevel_tui.records.snapshot import ClusterSnapshot, ProcessQueryResult, Snapshot
from bevel_tui.views.snapshots.overview import overview
from tests.diagnosis.ledger_snapshots import NOW, describe_network, read_line
from tests.diagnosis.stored_snapshots import read

HUNG_SERVER = "fabric-hung-server-lost-queries"


def list_root_codes(snapshot):
    return [root.code for root in diagnose(snapshot).roots]


def change_cluster(snapshot, name, **fields):
    clusters = tuple(replace(one, **fields) if one.cluster == name else one for one in snapshot.clusters)
    return replace(snapshot, clusters=clusters)


@pytest.mark.parametrize(
    ("name", "code", "blocked"),
    [
        (HUNG_SERVER, "POD-HUNG", "maker"),
        ("fabric-moved-gateway", "DNS-WRONG", "carrier"),
        ("fabric-one-package-missing", "LEDGER-REQUESTS", ""),
        ("besu-voted-out", "LEDGER-CHANGED", ""),
    ],
)
def test_one_fault_is_one_cause_and_blocks_only_the_clients_that_failed(name, code, blocked):
    assert list_root_codes(read(name)) == [code]
    assert read_line(read(name)) == ("failed", "yes", blocked)


def test_requests_that_need_a_closed_gateway_are_its_consequence():
    assert list_root_codes(read("node-loss")) == ["NET-CLOSED"]


def stall_peers(snapshot, organization):
    figures = []
    for one in snapshot.ledgers:
        is_stalled = (one.organization, one.node) == (organization, "peer0")
        figures.append(replace(one, height=one.height - 60, since=30.0) if is_stalled else one)
    return replace(snapshot, ledgers=tuple(figures))


@pytest.mark.parametrize(
    ("name", "organization", "code"),
    [(HUNG_SERVER, "maker", "POD-HUNG"), ("fabric-moved-gateway", "carrier", "DNS-WRONG")],
)
def test_a_peer_that_falls_behind_is_no_second_cause(name, organization, code):
    snapshot = stall_peers(read(name), organization)
    assert "blocks" in [link.link for link in evaluate_health(snapshot, snapshot.networks[0]).broken_links]
    assert list_root_codes(snapshot) == [code]


def test_a_peer_that_logs_a_partners_failure_has_not_failed():
    snapshot = read(HUNG_SERVER)
    line = (
        "WARN [gateway] func1 -> Endorse call to endorser failed channel=orders chaincode=assets MSPID=makerMSP "
        'endpoint=peer0.maker-net.east.example.test:443 error="rpc error: code = DeadlineExceeded desc = context '
        'deadline exceeded" (3 times)'
    )
    logs = {"bank-net/fabric-peernode-peer0-0/peer0": (line,)}
    findings = diagnose(change_cluster(snapshot, "north", logs=logs)).findings
    assert {finding.namespace for finding in findings} == {"maker-net"}


@pytest.mark.parametrize("name", ["besu-voted-out", "fabric-one-package-missing"])
def test_an_unfinished_change_may_still_add_a_voter_or_an_endorser(name):
    snapshot = read(name)
    metadata = {"name": inventory_name(snapshot.networks[0].name), "namespace": HOME, "annotations": {UNFINISHED: "1"}}
    objects = {**snapshot.cluster("east").objects, "ConfigMap": ({"kind": "ConfigMap", "metadata": metadata},)}
    assert read_line(change_cluster(snapshot, "east", objects=objects))[0] == "ok"


BANK, MAKER, SHOP = (LedgerNode(name, "east", name, "peer0", "peer") for name in ("bank", "maker", "shop"))


@pytest.mark.parametrize(
    ("quorum", "layouts", "is_lost"),
    [
        (NodeQuorum(2, (BANK, MAKER, SHOP)), [("maker", "shop")], True),
        (NodeQuorum(1, (BANK, MAKER)), [("maker",)], True),
        (NodeQuorum(2, (BANK, MAKER, SHOP)), [("bank", "maker")], False),
        (NodeQuorum(2, (MAKER, SHOP)), [("maker", "shop")], False),
        (NodeQuorum(1, (MAKER, NodeQuorum(2, (BANK, SHOP)))), [("maker",)], False),
        (NodeQuorum(2, (BANK, MAKER, SHOP)), [], False),
    ],
    ids=["majority", "any", "another is missing", "not in the policy", "needs a missing one", "too many layouts"],
)
def test_a_peer_is_only_missed_if_the_policy_could_use_it(quorum, layouts, is_lost):
    trial = ClientTrial("plan", "accepted", "orders", "assets", layouts=tuple(layouts))
    answer = ProcessQueryResult("net", "bank", "peer0", "peer", "answers", trials=(trial,))
    service = Service("endorsement", "chaincode assets", quorum, "orders", "assets")
    assert bool(find_lost_endorser(NodeState(BANK, "east", "ready", answers=(answer,)), [service])) == is_lost


def test_scaling_to_zero_is_not_told_by_its_symptom():
    snapshot = read("fabric-two-endorsers.snapshot")
    (change,) = snapshot.cluster("north").changed
    change = replace(change, fields=("template.spec.containers[peer0].image", *change.fields))
    snapshot = change_cluster(snapshot, "north", changed=(change,))
    causes = explain_diagnosis(snapshot, diagnose(snapshot)).faults
    assert [cause.sentence for cause in causes if cause.finding.cluster == "north"] == [
        "bank/peer0 in north: scaled to 0."
    ]


def test_an_organization_that_only_logs_a_partners_failure_is_not_marked():
    snapshot = read(HUNG_SERVER)
    diagnosis = diagnose(snapshot)
    (root,) = diagnosis.roots
    report = root.model_copy(update={"cluster": "north", "namespace": "bank-net", "caused_by": root.id})
    findings = (*diagnosis.findings, report.with_facts(Facts(is_from_ready_pod=True)))
    rows = overview(snapshot, Diagnosis(findings=findings)).clusters
    assert {row.cluster: row.state for row in rows} == {"east": "failed", "west": "ok", "north": "ok"}


def test_a_clusters_warning_has_a_reason():
    snapshot = read("fabric-harmless-changes")
    snapshot = change_cluster(snapshot, "east", access=replace(snapshot.cluster("east").access, latency=5.9))
    east = overview(snapshot, diagnose(snapshot)).clusters[0]
    assert (east.state, east.reason) == ("warning", "The API server is responding slowly")


def diagnose_blocked_links(*links):
    """Diagnose a deployment that stopped at these links, each given as (origin, target, reason)."""
    network = describe_network("besu", ("bank", "east", 1, 0), ("shop", "west", 1, 0), ("audit", "north", 1, 0))
    results = []
    for origin, target, reason in links:
        result = CheckResult(
            id=LINK_CHECK,
            cluster=target,
            vantage=origin,
            target=f"{origin} -> {target}",
            status="failed",
            code="link-blocked",
            summary=f"pods in {origin} cannot reach {target}",
            remedy=f"Allow:\nTCP 80 from {origin} to {target}",
            facts={"network": network.name, "reason": reason},
        )
        results.append(result)
    clusters = tuple(ClusterSnapshot(name, NOW, {"Pod": (), "Secret": ()}) for name in network.clusters)
    findings = diagnose(Snapshot(NOW, clusters, (network,), checks=tuple(results))).findings
    return [finding for finding in findings if finding.code == "NET-LINK"]


def test_both_directions_of_a_firewall_are_one_cause_with_all_rules():
    pairs = [("north", "east"), ("north", "west"), ("east", "north"), ("west", "north")]
    (finding,) = diagnose_blocked_links(*((*pair, "no response") for pair in pairs))
    assert finding.remedy.splitlines() == [
        "Allow:",
        "TCP 80 from east to north",
        "TCP 80 from north to east",
        "TCP 80 from north to west",
        "TCP 80 from west to north",
    ]
    assert finding.cause == (
        "Pods in north cannot reach east or west, and pods in east and west cannot reach north: no response."
    )


@pytest.mark.parametrize("second", [("north", "west", "connection refused"), ("west", "west", "no response")])
def test_links_that_fail_differently_or_elsewhere_stay_apart(second):
    assert len(diagnose_blocked_links(("north", "east", "no response"), second)) == 2
