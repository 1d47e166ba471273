"""A cause must fit all observations. The property test breaks hops of generated networks and hides some evidence."""

from __future__ import annotations

from dataclasses import replace
from itertools import permutations

import pytest

from bevel_tui.diagnosis.diagnose import diagnose
from bevel_tui.diagnosis.health.evaluate import evaluate_health
from bevel_tui.diagnosis.health.ledger_line import list_ledger_lines
from bevel_tui.diagnosis.health.located_checks import list_revised_checks
from bevel_tui.reachability.trace.elimination import Observation, TransferSize, eliminate, is_before_address
from bevel_tui.records.checks import CheckResult
from bevel_tui.records.measurements import ConnectionCounts
from tests.diagnosis.generated_networks import (
    ADDRESSES,
    HOPS,
    BrokenNetwork,
    add_log_line,
    add_relay,
    add_sockets,
    check_from_here,
    list_parts,
    list_peers,
    probe,
)
from tests.diagnosis.ledger_snapshots import (
    BESU,
    HEALTHY,
    JUST_NOW,
    NOW,
    PARTITIONED,
    TWO_CLUSTER_FABRIC,
    besu_pages,
    describe_network,
    per_cluster,
    take_snapshot,
)
from tests.marks import repeated

#: how the Ledger line names each hop
WORDS = {
    "address": "through the load balancer in",
    "node-port": "node port in",
    "gateway": "through the gateway in",
    "pod": "at its pod",
}


def read_health(snapshot):
    return evaluate_health(snapshot, snapshot.networks[0])


def assert_causes_fit(case, findings):
    health = read_health(case.snapshot)
    for fault in health.faults:
        path = list_parts(*fault.failure.direction)
        stated = {part for part in path if part[0] in fault.suspects}
        if fault.failure.outcome == "certificate":  # it may come from the pod, or from anything that responds instead
            assert "pod" in fault.suspects or len(case.broken) > 1, fault
            assert fault.suspects and "link" not in fault.suspects, fault
            continue
        assert stated and not stated & case.working, fault
        if len(case.broken) == 1:  # the client's own network is only told apart from its link with a witness
            assert stated & case.broken or (("client", "here") in case.broken and "link" in fault.suspects), fault
    assert all(case.connect(*cut) not in ("ok", "certificate") for cut in health.cuts)
    assert not {("link", *cut) for cut in health.failed_links} & case.working
    assert all(("dns", cluster) in case.broken for cluster in health.dns_failures)
    if all(part[0] in ("certificate", "program") or "here" in part for part in case.broken):
        assert "NET-PARTITION" not in {finding.code for finding in findings}
    if health.blocked or health.answer == "no":
        assert any(finding.severity == "error" for finding in findings)


def assert_commands_agree(snapshot, findings):
    """Compare the rows of `check` with the findings and the Ledger line, and return the hops that the line names."""
    health = read_health(snapshot)
    checked = {one.cluster: one.trace for one in (*snapshot.checks, *list_revised_checks(snapshot)) if one.trace}
    assert {one.cluster: one.trace for one in findings if one.trace and one.kind == "Host"} == checked
    assert health.shut_out_from == sorted(name for name, trace in checked.items() if is_before_address(trace.suspects))
    for broken in (one for one in health.broken_links if one.check and one.check.trace):
        trace = checked[broken.state.cluster]
        assert broken.link.replace("certificate", "pod") == trace.stops_at
        assert trace.stops_at in trace.suspects
    (line,) = list_ledger_lines(snapshot)
    hops = {hop for hop, words in WORDS.items() if words in line.summary}
    assert hops <= {trace.stops_at for trace in checked.values()}
    return hops


@pytest.mark.parametrize("seeds", [range(120), repeated(range(120, 1000))])
def test_causes_fit_all_observations_and_all_commands_agree(seeds):
    named_hops = set()
    failures = []
    for seed in seeds:
        case = BrokenNetwork(seed)
        print("seed", seed, case.ledger, case.broken)
        findings = diagnose(case.snapshot).findings
        assert_causes_fit(case, findings)
        named_hops |= assert_commands_agree(case.snapshot, findings)
        failures += (fault.failure for fault in read_health(case.snapshot).faults)
    assert named_hops == set(HOPS)
    assert {one.source for one in failures} == {"check", "probe", "relay", "log", "sockets"}
    assert {one.outcome for one in failures} == {"no-record", "timeout", "refused", "closed", "certificate", "silent"}


FAILURE = Observation("probe", "west", "east", "silent", "a.test", "192.0.2.1", 443, TransferSize.HANDSHAKE)
SUCCESS = replace(FAILURE, outcome="ok")


@pytest.mark.parametrize(
    ("difference", "suspect"),
    [
        ({"is_new": False}, "link"),
        ({"age": 0.1}, "link"),
        ({"origin": "north"}, "link"),
        ({"origin": "east"}, "address"),
        ({"address": "192.0.2.2"}, "address"),
        ({"port": 80}, "address"),
        ({"host": "b.test"}, "pod"),
        ({"size": TransferSize.CONNECTION}, "link"),
    ],
)
def test_a_different_connection_does_not_clear_a_suspect(difference, suspect):
    (fault,) = eliminate([FAILURE, replace(SUCCESS, **difference)])
    assert suspect in fault.suspects


def test_mixed_results_are_intermittent_unless_the_failure_is_older():
    assert eliminate([FAILURE, SUCCESS])[0].is_intermittent
    assert eliminate([replace(FAILURE, age=30.0), SUCCESS]) == []


@pytest.mark.parametrize(("age", "suspects"), [(0, {"link"}), (5, {"link", "address"}), (90, {"address"})])
def test_an_address_that_has_just_worked_does_not_displace_the_links(age, suspects):
    observations = [FAILURE, replace(FAILURE, origin="north"), replace(SUCCESS, origin="here", age=age)]
    assert {"link", "address"}.intersection(eliminate(observations)[0].suspects) == suspects


def test_a_logged_failure_is_only_ended_by_a_later_success():
    logged = replace(FAILURE, source="log", age=5.0)
    assert eliminate([logged, replace(SUCCESS, age=4.0)]) == []
    assert len(eliminate([logged, replace(SUCCESS, age=6.0)])) == 1


@pytest.mark.parametrize(("error", "is_split"), [("handshake failed: EOF", True), ("reading from server: EOF", False)])
def test_only_a_new_connection_that_is_closed_shows_a_cut(error, is_split):
    assert read_health(fail_one_way(error)).is_split == is_split


def test_timeouts_alone_name_both_suspects_instead_of_a_partition():
    snapshot = take_snapshot(describe_network(*TWO_CLUSTER_FABRIC), HEALTHY)
    for pair in permutations(("maker", "carrier")):
        snapshot = add_relay(snapshot, *pair, "no response within 5 s")
    assert {fault.suspects for fault in read_health(snapshot).faults} == {("link", "program")}
    assert [(one.code, one.command) for one in diagnose(snapshot).findings] == [
        ("LEDGER-OUTAGE", "bevel-tui check net")
    ]


def test_lost_peers_are_no_partition_if_pods_can_connect():
    snapshot = take_snapshot(describe_network(*TWO_CLUSTER_FABRIC), PARTITIONED)
    peers = list_peers(snapshot.networks[0])
    assert read_health(snapshot).cuts
    health = read_health(replace(snapshot, checks=(probe("east", peers["west"]), probe("west", peers["east"]))))
    assert (health.answer, health.is_split) == ("no", False)


@pytest.mark.parametrize(("owner", "partner", "is_down"), [("carrier", "maker", True), ("maker", "carrier", False)])
def test_quorums_decide_after_a_rejected_certificate_even_at_startup(owner, partner, is_down):
    snapshot = take_snapshot(describe_network(*TWO_CLUSTER_FABRIC), HEALTHY, since=JUST_NOW)
    snapshot = add_relay(snapshot, owner, partner, "rejected: self-signed certificate in certificate chain", "unasked")
    assert (read_health(snapshot).answer == "no") == is_down
    assert [(root.code, root.namespace) for root in diagnose(snapshot).roots] == [("TLS-SERVED", f"{owner}-net")]


def test_a_tolerated_fault_comes_after_the_one_that_stops_the_ledger():
    snapshot = take_snapshot(describe_network(*TWO_CLUSTER_FABRIC), HEALTHY, hung=["maker/orderer3", "maker/peer1"])
    snapshot = add_relay(snapshot, "carrier", "maker", "rejected: certificate has expired", "unasked")
    assert [root.code for root in diagnose(snapshot).roots] == ["TLS-SERVED", "POD-HUNG", "POD-HUNG"]


@pytest.mark.parametrize(("code", "answer"), [("tcp-timeout", "yes"), ("tcp-refused", "unknown")])
def test_a_connected_chain_works_while_this_machine_is_shut_out(code, answer):
    snapshot = take_snapshot(describe_network(*BESU), besu_pages(per_cluster(5, 5), per_cluster(1, 1)))
    targets = sorted({(one.cluster, f"{ADDRESSES[one.cluster]}:{one.port}") for one in snapshot.networks[0].endpoints})
    checks = (
        CheckResult(id="tcp-connect", cluster=name, target=target, status="failed", summary="failed", code=code)
        for name, target in targets
    )
    snapshot = replace(snapshot, checks=tuple(checks))
    assert read_health(snapshot).answer == answer
    assert len(diagnose(snapshot).roots) == (1 if answer == "yes" else 2)


def fail_one_way(error):
    """Return a snapshot in which all checks pass, and only carrier's queries to maker fail."""
    snapshot = add_relay(
        add_relay(take_snapshot(describe_network(*TWO_CLUSTER_FABRIC), HEALTHY), "maker", "carrier"),
        "carrier",
        "maker",
        error,
    )
    peers = list_peers(snapshot.networks[0]).values()
    return replace(snapshot, checks=tuple(check for peer in peers for check in check_from_here(set(), peer)))


@pytest.mark.parametrize(
    ("counts", "code", "reason"),
    [
        (ConnectionCounts(4), "LEDGER-REQUESTS", "requests from the peers of carrier to those of maker are timing out"),
        (ConnectionCounts(4, 1), "NET-PARTITION", "packets between west and east are being lost"),
        (ConnectionCounts(4, 1, (443,)), "NET-PARTITION", "cluster west cannot reach east"),
    ],
)
def test_sockets_tell_a_slow_response_from_lost_packets(counts, code, reason):
    snapshot = add_sockets(fail_one_way("no response within 5 s"), "west", "east", counts)
    assert read_health(snapshot).organizations["carrier"].reason == reason
    assert [(root.code, root.severity) for root in diagnose(snapshot).roots] == [(code, "error")]


@pytest.mark.parametrize(("age", "code"), [(5, "LEDGER-REQUESTS"), (90, "NET-PARTITION")])
def test_only_a_current_probe_rules_out_a_partition(age, code):
    snapshot = fail_one_way("dial tcp 203.0.113.1:443: i/o timeout")
    passed = probe("west", list_peers(snapshot.networks[0])["east"]).model_copy(update={"checked_at": NOW - age})
    assert [root.code for root in diagnose(replace(snapshot, checks=(*snapshot.checks, passed))).roots] == [code]


@pytest.mark.parametrize(
    ("error", "reason"),
    [
        ("no membership", "the nodes in east and west are not connected to each other"),
        ("dial tcp 203.0.113.1:443: i/o timeout", "clusters east and west cannot reach each other"),
        ("lookup peer0.maker-net.east.example.test on 10.96.0.10:53: no such host", "DNS lookups are failing in west"),
        ("Client TLS handshake failed after 2ms with error: x509: expired remoteaddress=203.0.113.1:443",
         "the peers cannot see each other, so chaincode assets on channel allchannel has too few endorsers"),
    ],
)  # fmt: skip
def test_a_logged_error_explains_lost_peers_but_breaks_no_working_network(error, reason):
    peers = list_peers(describe_network(*TWO_CLUSTER_FABRIC))
    for pages, expected in ((PARTITIONED, reason), (HEALTHY, "")):
        snapshot = replace(
            take_snapshot(describe_network(*TWO_CLUSTER_FABRIC), pages),
            checks=tuple(check_from_here(set(), peers["east"])),
        )
        assert read_health(add_log_line(snapshot, peers["west"], error)).reason == expected


def test_a_verified_peer_with_peers_outweighs_the_roots_in_its_own_msp():
    snapshot = add_relay(
        take_snapshot(describe_network(*TWO_CLUSTER_FABRIC), HEALTHY),
        "carrier",
        "maker",
        "unable to get issuer certificate",
        "unasked",
    )
    checks = check_from_here(set(), list_peers(snapshot.networks[0])["west"])
    assert read_health(replace(snapshot, checks=tuple(checks))).broken_links == ()
