"""A cause must fit all observations. The property test breaks hops of generated networks and hides some evidence."""

from __future__ import annotations

import random
from dataclasses import replace
from itertools import permutations

import pytest

from bevel_tui.diagnosis.diagnose import diagnose
from bevel_tui.diagnosis.health.evaluate import evaluate_health
from bevel_tui.diagnosis.health.ledger_line import list_ledger_lines
from bevel_tui.reachability.trace.elimination import Observation, TransferSize, eliminate, is_before_address
from bevel_tui.reachability.trace.explain import attach_trace
from bevel_tui.reachability.trace.hops import evaluate_hop
from bevel_tui.records.checks import HOST_FACT, CheckResult
from bevel_tui.records.snapshot import ProcessQueryResult
from bevel_tui.records.trace import UNCONNECTED, HopAttempt, PathFacts, PathTrace
from bevel_tui.views.host_table import list_check_problems
from tests.diagnosis.ledger_snapshots import (
    BESU,
    CUT,
    HEALTHY,
    JUST_NOW,
    TWO,
    besu_pages,
    describe,
    each,
    fabric_pages,
    take,
)

MEMBERS = (("maker", "east", 1, 1), ("carrier", "west", 0, 1), ("store", "north", 0, 1))
ADDRESSES = {"east": "203.0.113.1", "west": "203.0.113.2", "north": "203.0.113.3"}
HOPS = ("address", "node-port", "gateway", "pod")
#: what a client sees if a part is broken, and how a peer reports that
SYMPTOMS = {
    "client": "timeout",
    "link": "timeout",
    "address": "timeout",
    "node-port": "timeout",
    "gateway": "refused",
    "pod": "closed",
}
ERRORS = {
    "timeout": "dial tcp {}:443: i/o timeout",
    "refused": "dial tcp {}:443: connect: connection refused",
    "closed": "handshake failed: EOF",
}
#: how the Ledger line names each hop
WORDS = {
    "address": "its load balancer (",
    "node-port": "node port (",
    "gateway": "its gateway (",
    "pod": "at its pod (",
}


def list_parts(origin, cluster):
    """The model that the diagnosis is compared with: everything that a connection depends on, in order."""
    return [("client", origin), ("link", origin, cluster), *((hop, cluster) for hop in HOPS)]


def connect(broken, parts):
    return next((SYMPTOMS[part[0]] for part in parts if part in broken), "ok")


def list_peers(network):
    return {one.cluster: one for one in network.endpoints if one.release == "peer0" and one.id.endswith("/grpc")}


def check_from_here(broken, peer, is_seen=lambda: True):
    parts = list_parts("here", peer.cluster)
    outcome = connect(broken, parts)
    address = f"{ADDRESSES[peer.cluster]}:443"
    results = [CheckResult(id="tcp-connect", cluster=peer.cluster, target=address, status="ok", summary="tested")]
    if outcome not in UNCONNECTED:
        results.append(results[0].model_copy(update={"id": "tls-handshake", "target": f"{peer.host}:443"}))
    if outcome == "ok":
        return results
    hops = [evaluate_hop("address", address, [HopAttempt("here", address, outcome)])]
    for hop in HOPS[1:]:
        rest = parts[parts.index((hop, peer.cluster)) :]
        is_serving = (hop, peer.cluster) not in broken if hop == "gateway" else None
        attempt = HopAttempt(
            "here" if hop == "node-port" else "forward", f"{hop}:1", connect(broken, rest), "n1", is_serving
        )
        hops.append(evaluate_hop(hop, hop, [attempt] if is_seen() else []))
    failure = results[-1].model_copy(update={"status": "failed", "code": f"{results[-1].id[:3]}-{outcome}"})
    trace = PathTrace(
        peer.host, peer.cluster, outcome, tuple(hops), PathFacts(peer.gateway, f"{peer.service_namespace}/peer0")
    )
    skipped = results[0].model_copy(update={"id": "protocol", "target": f"{peer.host}:443", "status": "skipped"})
    return [*results[:-1], attach_trace(failure, trace, None), skipped]


def probe(origin, peer, outcome="ok"):
    words = f"ok {outcome} -" if outcome in UNCONNECTED else f"ok ok {outcome}"
    return CheckResult(
        id="cluster-path", category="clusters", cluster=peer.cluster, vantage=origin, target=f"{origin} -> {peer.cluster}",
        status="ok" if outcome == "ok" else "failed", summary="tested", facts={HOST_FACT + peer.host: words},
    )  # fmt: skip


def relay(snapshot, sender, partner, error="", state=""):
    state = state or ("silent" if error else "answers")
    answer = ProcessQueryResult(snapshot.networks[0].name, sender, "peer0", "peer", state, error, "None/0", partner)
    return replace(snapshot, answers=(*snapshot.answers, answer))


def generate(seed):
    """Return a snapshot, its broken parts, and the parts that a new connection was seen to pass."""
    chance = random.Random(seed)
    count = chance.choice((2, 3))
    snapshot = take(describe("fabric", *MEMBERS[:count]), fabric_pages(each(*[count - 1] * 3), each(3)))
    peers = list_peers(snapshot.networks[0])
    paths = [*(("here", name) for name in peers), *permutations(peers, 2)]
    parts = {part for path in paths for part in list_parts(*path)[1:]} | {("client", "here")}
    broken = set(chance.sample(sorted(parts), chance.choice((1, 2))))
    checks = []
    working = set()

    def is_seen():
        return chance.random() < 0.7

    for origin, cluster in paths:
        outcome = connect(broken, list_parts(origin, cluster))
        if is_seen():
            checks += (
                check_from_here(broken, peers[cluster], is_seen)
                if origin == "here"
                else [probe(origin, peers[cluster], outcome)]
            )
            working.update(list_parts(origin, cluster) if outcome == "ok" else ())
        if origin != "here" and is_seen():
            is_still_open = outcome == "timeout" and not is_seen()
            error = "" if is_still_open else ERRORS.get(outcome, "").format(ADDRESSES[cluster])
            snapshot = relay(snapshot, peers[origin].organization, peers[cluster].organization, error)
    return replace(snapshot, checks=tuple(checks)), broken, working


def read_health(snapshot):
    return evaluate_health(snapshot, snapshot.networks[0])


@pytest.mark.parametrize("seeds", [range(200), pytest.param(range(200, 3000), marks=pytest.mark.repeated)])
def test_causes_fit_all_observations_and_all_commands_agree(seeds):
    named_hops = set()
    for seed in seeds:
        snapshot, broken, working = generate(seed)
        health = read_health(snapshot)
        for fault in health.faults:
            path = list_parts(fault.failure.origin, fault.failure.cluster)
            stated = {part for part in path if part[0] in fault.suspects}
            assert stated and not stated & working, (seed, broken, fault)
            if len(broken) == 1:  # the client's own network is only told apart from its link with a witness
                assert stated & broken or (path[0] in broken and path[1] in stated), (seed, broken, fault)
        assert all(connect(broken, list_parts(*cut)) != "ok" for cut in health.cuts), seed
        traces = {one.cluster: one.trace for one in diagnose(snapshot).findings if one.trace and one.kind == "Host"}
        checked = {one.cluster: one.trace.stops_at for one in snapshot.checks if one.trace}
        assert {cluster: trace.stops_at for cluster, trace in traces.items()} == checked, seed
        assert health.shut_out_from == sorted(name for name in traces if is_before_address(traces[name].suspects)), seed
        assert all(link.link == checked[link.state.cluster] for link in health.broken_links), seed
        (line,) = list_ledger_lines(snapshot)
        hops = {hop for hop, words in WORDS.items() if words in line.summary}
        assert hops <= set(checked.values()), (seed, line.summary)
        assert not ("cannot reach" in line.summary and checked and len(broken) == 1 and not health.shut_out_from), (
            seed,
            line.summary,
        )
        named_hops |= hops
    assert named_hops == set(HOPS)


FAILURE = Observation("probe", "west", "east", "silent", "a.test", "192.0.2.1", 443, TransferSize.HANDSHAKE)
SUCCESS = replace(FAILURE, outcome="ok")


@pytest.mark.parametrize(
    ("difference", "suspect"),
    [
        ({"is_new": False}, "link"),
        ({"age": 20.0}, "link"),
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
    assert eliminate([replace(FAILURE, age=20.0), SUCCESS]) == []


def test_timeouts_alone_name_both_suspects_instead_of_a_partition():
    snapshot = take(describe(*TWO), HEALTHY)
    for pair in permutations(("maker", "carrier")):
        snapshot = relay(snapshot, *pair, "no response within 5 s")
    assert {fault.suspects for fault in read_health(snapshot).faults} == {("link", "program")}
    assert [(one.code, one.command) for one in diagnose(snapshot).findings] == [
        ("LEDGER-OUTAGE", "bevel-tui check net")
    ]


def test_lost_peers_are_no_partition_if_pods_can_connect():
    snapshot = take(describe(*TWO), CUT)
    peers = list_peers(snapshot.networks[0])
    assert read_health(snapshot).cuts
    health = read_health(replace(snapshot, checks=(probe("east", peers["west"]), probe("west", peers["east"]))))
    assert (health.answer, health.is_split) == ("no", False)


@pytest.mark.parametrize(("owner", "partner", "is_down"), [("carrier", "maker", True), ("maker", "carrier", False)])
def test_quorums_decide_after_a_rejected_certificate_even_at_startup(owner, partner, is_down):
    snapshot = take(describe(*TWO), HEALTHY, since=JUST_NOW)
    snapshot = relay(snapshot, owner, partner, "rejected: self-signed certificate in certificate chain", "unasked")
    assert (read_health(snapshot).answer == "no") == is_down
    assert [(root.code, root.namespace) for root in diagnose(snapshot).roots] == [("TLS-SERVED", f"{owner}-net")]


def test_a_tolerated_fault_comes_after_the_one_that_stops_the_ledger():
    snapshot = take(describe(*TWO), HEALTHY, hung=["maker/orderer3", "maker/peer1"])
    snapshot = relay(snapshot, "carrier", "maker", "rejected: certificate has expired", "unasked")
    assert [root.code for root in diagnose(snapshot).roots] == ["TLS-SERVED", "POD-HUNG", "POD-HUNG"]


@pytest.mark.parametrize(("code", "answer"), [("tcp-timeout", "yes"), ("tcp-refused", "unknown")])
def test_a_connected_chain_works_while_this_machine_is_shut_out(code, answer):
    snapshot = take(describe(*BESU), besu_pages(each(5, 5), each(1, 1)))
    targets = sorted({(one.cluster, f"{ADDRESSES[one.cluster]}:{one.port}") for one in snapshot.networks[0].endpoints})
    checks = (
        CheckResult(id="tcp-connect", cluster=name, target=target, status="failed", summary="failed", code=code)
        for name, target in targets
    )
    snapshot = replace(snapshot, checks=tuple(checks))
    assert read_health(snapshot).answer == answer
    assert len(diagnose(snapshot).roots) == (1 if answer == "yes" else 2)


def test_check_and_diagnose_agree_on_whether_this_machine_is_shut_out():
    answers = set()
    for seed in range(100):
        snapshot, _, _ = generate(seed)
        snapshot = replace(snapshot, answers=(), ledgers=())  # the rows of `check` do not use what the nodes report
        causes = {one.cause for one in diagnose(snapshot).findings}
        for problem in list_check_problems(snapshot.checks):
            if problem.trace and problem.trace.cause:
                assert problem.trace.cause in causes, seed
                answers.add(is_before_address(problem.trace.suspects))
    assert answers == {True, False}


def test_a_verified_peer_with_peers_outweighs_the_roots_in_its_own_msp():
    snapshot = relay(take(describe(*TWO), HEALTHY), "carrier", "maker", "unable to get issuer certificate", "unasked")
    checks = check_from_here(set(), list_peers(snapshot.networks[0])["west"])
    assert read_health(replace(snapshot, checks=tuple(checks))).broken_links == ()
