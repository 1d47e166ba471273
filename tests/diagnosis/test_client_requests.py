"""The verdict follows what clients meet: the nodes' counters, the reads of contracts, and the stage of a failure."""

from dataclasses import replace

import pytest

from bevel_tui.diagnosis.causes.root_causes import link_causes
from bevel_tui.diagnosis.diagnose import diagnose, find_problems
from bevel_tui.diagnosis.health.evaluate import evaluate_health
from bevel_tui.records.checks import CheckResult
from bevel_tui.records.snapshot import ProcessQueryResult
from tests.diagnosis.ledger_snapshots import (
    BESU,
    HEALTHY,
    PARTITIONED,
    TWO_CLUSTER_FABRIC,
    besu_pages,
    describe_network,
    per_cluster,
    read_line,
    take_snapshot,
)
from tests.diagnosis.request_counters import (
    BLOCKED,
    DOUBTED,
    WELL,
    add_request_counts,
    change,
    list_roots,
    write_calls,
    write_sends,
)


def write_simulations(answered, failed):
    labels = 'chaincode="assets",channel="allchannel"'
    return (
        f'endorser_proposal_duration_count{{{labels},success="false"}} {answered + failed}\n'
        f"endorser_proposal_simulation_failures{{{labels}}} {failed}\n"
    )


COUNTERS = {
    "submits fail": (write_calls("Submit", OK=50), write_calls("Submit", OK=50, Unavailable=5), BLOCKED),
    "clients give up their commits": ("", write_calls("CommitStatus", Canceled=2), BLOCKED),
    "commits time out": ("", write_calls("CommitStatus", DeadlineExceeded=2), BLOCKED),
    "the failures are old": (write_calls("Submit", OK=5, Unavailable=90), write_calls("Submit", OK=5, Unavailable=90), WELL),
    "another client gets through": ("", write_calls("Endorse", OK=1, DeadlineExceeded=40), WELL),
    "a single failure": ("", write_calls("Submit", Unavailable=1), WELL),
    "our own reads fail": ("", write_calls("Evaluate", DeadlineExceeded=9), WELL),
    "requests wait": (write_calls("Endorse", 3), write_calls("Endorse", 9), DOUBTED),
    "the chaincode returns errors": ("", write_simulations(answered=30, failed=0), WELL),
    "the chaincode does not run": (write_simulations(7, 0), write_simulations(7, 4), ("failed", "no", "")),
}  # fmt: skip


@pytest.mark.parametrize("name", COUNTERS)
def test_only_recent_failures_of_the_way_count(name):
    *pages, line = COUNTERS[name]
    snapshot = add_request_counts(
        take_snapshot(describe_network(*TWO_CLUSTER_FABRIC), HEALTHY), "carrier/peer0", *pages
    )
    assert read_line(snapshot) == line
    severities = {"ok": [], "warning": ["warning"], "failed": ["error"]}[line[0]]
    assert list_roots(snapshot) == [("LEDGER-REQUESTS", severity) for severity in severities]


@pytest.mark.parametrize(("seconds", "line"), [(10.0, BLOCKED), (50.0, WELL)])
def test_failures_are_forgotten_when_none_follows(seconds, line):
    failed = write_calls("Submit", Unavailable=3)
    snapshot = add_request_counts(
        take_snapshot(describe_network(*TWO_CLUSTER_FABRIC), HEALTHY),
        "carrier/peer0",
        "",
        failed,
        failed,
        seconds=seconds,
    )
    assert read_line(snapshot) == line


@pytest.mark.parametrize(
    ("failing", "other", "passed", "blocked"),
    [("peer0", "peer1", 4, "maker"), ("peer1", "peer0", 0, "maker"), ("peer1", "peer0", 4, "")],
)
def test_only_the_peer_from_connect_makes_up_for_a_failing_one(failing, other, passed, blocked):
    snapshot = add_request_counts(
        take_snapshot(describe_network(*TWO_CLUSTER_FABRIC), HEALTHY),
        f"maker/{failing}",
        "",
        write_calls("Submit", Unavailable=4),
    )
    snapshot = add_request_counts(snapshot, f"maker/{other}", "", write_calls("Submit", OK=passed))
    assert read_line(snapshot) == ("failed", "yes", blocked)


@pytest.mark.parametrize(("error", "blocked"), [("TX_POOL_DISABLED", ("fund",)), ("NONCE_TOO_LOW", ())])
def test_besu_counts_only_the_errors_of_the_node(error, blocked):
    snapshot = take_snapshot(describe_network(*BESU), besu_pages(per_cluster(5, 5), per_cluster(3, 3)))
    snapshot = add_request_counts(snapshot, "fund/member-fund-1", write_sends(20), write_sends(26, **{error: 6}))
    snapshot = add_request_counts(snapshot, "bank/member-bank-1", write_sends(0), write_sends(1))
    assert evaluate_health(snapshot, snapshot.networks[0]).blocked == blocked


@pytest.mark.parametrize(("waiting", "in_block", "answer"), [(9, 0, "unknown"), (1, 0, "yes"), (9, 3, "yes")])
def test_besu_doubts_a_pool_that_empty_blocks_pass(waiting, in_block, answer):
    page = (
        f'besu_transaction_pool_number_of_transactions{{layer="prioritized"}} {waiting}.0\n'
        f"besu_blockchain_chain_head_transaction_count {in_block}.0\n"
    )
    snapshot = add_request_counts(
        take_snapshot(describe_network(*BESU), besu_pages(per_cluster(5, 5), per_cluster(3, 3))),
        "fund/member-fund-1",
        page,
        page,
        seconds=60,
    )
    assert evaluate_health(snapshot, snapshot.networks[0]).organizations["fund"].answer == answer


def test_a_broken_object_on_the_link_explains_its_failures():
    snapshot = add_request_counts(
        take_snapshot(describe_network(*TWO_CLUSTER_FABRIC), HEALTHY), "carrier/peer0", "", write_simulations(0, 5)
    )
    failure = next(finding for finding in find_problems(snapshot) if finding.code == "LEDGER-REQUESTS")
    service = replace(failure, code="SVC-SELECTOR", kind="Service", name="cc-assets")
    assert [root.code for root in link_causes(snapshot, [failure, service]) if not root.caused_by] == ["SVC-SELECTOR"]


@pytest.mark.parametrize(
    ("pages", "release", "roots"),
    [
        ((write_calls("Endorse", 3), write_calls("Endorse", 9)), "cc-assets", [("CHANGED", "error")]),
        (("", write_calls("Endorse", Aborted=6)), "peer0", [("CHANGED", "error")]),
        (("", write_calls("Submit", Unavailable=6)), "carrier-ca", [("LEDGER-REQUESTS", "error")]),
        (("", write_calls("Submit", OK=6)), "peer0", []),
    ],
    ids=["waiting", "refused", "beside the link", "working"],
)
def test_a_change_on_the_link_is_the_first_suspect(pages, release, roots):
    snapshot = add_request_counts(
        take_snapshot(describe_network(*TWO_CLUSTER_FABRIC), HEALTHY), "carrier/peer0", *pages
    )
    assert list_roots(change(snapshot, "ConfigMap", "settings", release)) == roots


def add_answer(snapshot, detail, **place):
    answer = ProcessQueryResult(
        snapshot.networks[0].name, "carrier", "peer0", "peer", "silent", detail, "None/0", **place
    )
    return replace(snapshot, answers=(*snapshot.answers, answer))


def test_a_silent_chaincode_stops_its_endorsement():
    snapshot = add_answer(
        take_snapshot(describe_network(*TWO_CLUSTER_FABRIC), HEALTHY),
        "late",
        partner="carrier",
        channel="allchannel",
        contract="assets",
    )
    assert evaluate_health(snapshot, snapshot.networks[0]).stopped == ("chaincode assets on channel allchannel",)
    assert [finding.code for finding in diagnose(snapshot).findings] == ["LEDGER-REQUESTS", "LEDGER-OUTAGE"]


@pytest.mark.parametrize(
    ("error", "code", "suspects_firewalls"),
    [
        ("dial tcp: lookup peer0.example.test on 10.96.0.10:53: i/o timeout", "POD-RESOLVE", False),
        ("dial tcp 192.0.2.7:443: connect: connection refused", "NET-PARTITION", True),
        ("authentication handshake failed: x509: certificate has expired", "CERT-UNKNOWN", False),
        ("evaluate timeout expired", "LEDGER-REQUESTS", True),
    ],
)
def test_the_stage_of_a_failure_chooses_the_cause(error, code, suspects_firewalls):
    (root,) = diagnose(
        add_answer(take_snapshot(describe_network(*TWO_CLUSTER_FABRIC), HEALTHY), error, partner="maker")
    ).roots
    assert (root.code, "firewall" in root.remedy) == (code, suspects_firewalls)
    assert error in root.evidence[0]


@pytest.mark.parametrize(("node", "answer"), [("carrier/peer0", "no"), ("maker/peer1", "yes")])
def test_a_peer_without_its_channel_is_down(node, answer):
    others = take_snapshot(
        describe_network(*TWO_CLUSTER_FABRIC), lambda one: "up 1" if str(one) == node else HEALTHY(one)
    )
    assert read_line(others)[:2] == ("failed", answer)
    assert list_roots(others) == [("LEDGER-CHANNEL", "error")]


@pytest.mark.parametrize("place", [{"cluster": "far"}, {"cluster": "east", "facts": {"network": "other"}}])
@pytest.mark.parametrize(("check_id", "status"), [("ledger-agrees", "failed"), ("ledger-transaction", "ok")])
def test_checks_of_another_network_change_no_verdict(place, check_id, status):
    code = "ledger-other-genesis" if status == "failed" else None
    check = CheckResult(id=check_id, target="x", status=status, summary="", code=code, **place)
    for pages in (PARTITIONED, lambda node: ""):
        snapshot = take_snapshot(describe_network(*TWO_CLUSTER_FABRIC), pages)
        assert evaluate_health(
            replace(snapshot, checks=(check,)), describe_network(*TWO_CLUSTER_FABRIC)
        ) == evaluate_health(snapshot, describe_network(*TWO_CLUSTER_FABRIC))


def test_nodes_that_were_not_asked_raise_no_alarm():
    snapshot = take_snapshot(describe_network(*TWO_CLUSTER_FABRIC), HEALTHY)
    assert evaluate_health(replace(snapshot, answers=(), ledgers=()), describe_network(*TWO_CLUSTER_FABRIC)).is_asking
    denied = tuple(replace(one, state="unasked") for one in snapshot.answers)
    health = evaluate_health(replace(snapshot, answers=denied, ledgers=()), describe_network(*TWO_CLUSTER_FABRIC))
    assert (health.answer, health.is_asking) == ("unknown", False)
