"""What the verdict makes of counters that can mislead: tiny deadlines, refusals, and followers that repeat a lost leader."""

import pytest

from bevel_tui.diagnosis.health.evaluate import evaluate_health
from tests.diagnosis.ledger_snapshots import (
    BESU,
    HEALTHY,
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


def write_expired_calls(calls, seconds):
    labels = '{code="DeadlineExceeded",method="Submit",service="gateway_Gateway"}'
    durations = f"grpc_server_unary_request_duration_sum{labels} {calls * seconds}\n"
    calls_line = f"grpc_server_unary_request_duration_count{labels} {calls}\n"
    return write_calls("Submit", DeadlineExceeded=calls) + durations + calls_line


@pytest.mark.parametrize(("seconds", "line"), [(0.05, DOUBTED), (5.0, BLOCKED)])
def test_tiny_deadlines_of_a_client_only_raise_a_doubt(seconds, line):
    pages = ("", write_expired_calls(4, seconds), write_expired_calls(8, seconds))
    assert (
        read_line(
            add_request_counts(take_snapshot(describe_network(*TWO_CLUSTER_FABRIC), HEALTHY), "carrier/peer0", *pages)
        )
        == line
    )


def test_tiny_deadlines_at_a_changed_node_are_a_failure():
    snapshot = add_request_counts(
        take_snapshot(describe_network(*TWO_CLUSTER_FABRIC), HEALTHY), "carrier/peer0", "", write_expired_calls(4, 0.05)
    )
    assert read_line(change(snapshot, "ConfigMap", "settings", "peer0")) == BLOCKED


@pytest.mark.parametrize(
    ("carrier", "maker", "line"),
    [
        ({"Aborted": 2}, {}, WELL),
        ({"Aborted": 40, "OK": 1}, {"Aborted": 40, "OK": 1}, WELL),
        ({"Aborted": 40}, {}, ("failed", "yes", "carrier")),
        ({"Aborted": 40}, {"OK": 3}, DOUBTED),
        ({"Aborted": 2}, {"Aborted": 2}, ("warning", "unknown", "")),
        ({"Aborted": 40}, {"Aborted": 40}, ("failed", "no", "")),
    ],
)
def test_rejections_are_only_a_fault_if_no_client_succeeds(carrier, maker, line):
    snapshot = add_request_counts(
        take_snapshot(describe_network(*TWO_CLUSTER_FABRIC), HEALTHY),
        "carrier/peer0",
        "",
        write_calls("Endorse", **carrier),
    )
    assert read_line(add_request_counts(snapshot, "maker/peer0", "", write_calls("Endorse", **maker))) == line


def test_a_channel_of_only_followers_has_no_leader():
    leads = 'is_leader{channel="allchannel"} 1'
    snapshot = take_snapshot(
        describe_network(*TWO_CLUSTER_FABRIC), lambda node: HEALTHY(node).replace(leads, leads[:-1] + "0")
    )
    assert evaluate_health(snapshot, snapshot.networks[0]).is_consensus_down


@pytest.mark.parametrize(
    ("calls", "answer"),
    [
        (write_calls("Endorse", Aborted=1), "yes"),
        (write_calls("CommitStatus", Canceled=1), "unknown"),
        (write_calls("Endorse", Aborted=2), "unknown"),
    ],
)
def test_few_errors_count_beside_those_of_another_organization(calls, answer):
    snapshot = add_request_counts(
        take_snapshot(describe_network(*TWO_CLUSTER_FABRIC), HEALTHY),
        "carrier/peer0",
        "",
        write_calls("CommitStatus", Canceled=2),
    )
    snapshot = add_request_counts(snapshot, "maker/peer0", "", calls)
    assert evaluate_health(snapshot, snapshot.networks[0]).answer == answer


def test_one_client_in_every_pool_is_only_a_doubt():
    page = 'besu_transaction_pool_number_of_transactions{layer="prioritized"} 9\nbesu_blockchain_chain_head_transaction_count 0\n'
    snapshot = take_snapshot(describe_network(*BESU), besu_pages(per_cluster(5, 5), per_cluster(3, 3)))
    for node in ("fund/member-fund-1", "bank/validator-1"):
        snapshot = add_request_counts(snapshot, node, page, page, seconds=60)
    assert [link.is_unconfirmed for link in evaluate_health(snapshot, snapshot.networks[0]).broken_links] == [
        True,
        True,
    ]


@pytest.mark.parametrize("passed", [20, 0])
def test_refusals_in_two_organizations_are_doubts_while_a_client_succeeds(passed):
    snapshot = take_snapshot(describe_network(*BESU), besu_pages(per_cluster(5, 5), per_cluster(3, 3)))
    for node in ("fund/member-fund-1", "bank/validator-1"):
        snapshot = add_request_counts(snapshot, node, "", write_sends(4, NONCE_TOO_LOW=4))
    snapshot = add_request_counts(snapshot, "bank/validator-2", "", write_sends(passed))
    links = evaluate_health(snapshot, snapshot.networks[0]).broken_links
    assert [link.is_unconfirmed for link in links] == [passed > 0] * 2


def test_a_transaction_that_the_pool_already_has_is_neither_accepted_nor_refused():
    snapshot = take_snapshot(describe_network(*BESU), besu_pages(per_cluster(5, 5), per_cluster(3, 3)))
    snapshot = add_request_counts(
        snapshot, "bank/validator-1", write_sends(10, ETH_SEND_TX_ALREADY_KNOWN=6, NONCE_TOO_LOW=1)
    )
    (pool,) = (one for answer in snapshot.answers for one in answer.requests if one.step == "pool" and one.passed)
    assert (pool.passed, pool.refused, pool.errors) == (3, 1, ("NONCE_TOO_LOW",))


def test_a_change_behind_the_second_failing_peer_is_suspected():
    snapshot = take_snapshot(describe_network(*TWO_CLUSTER_FABRIC), HEALTHY)
    for node in ("maker/peer0", "carrier/peer0"):
        snapshot = add_request_counts(snapshot, node, "", write_calls("Submit", Unavailable=4))
    assert list_roots(snapshot) == [("LEDGER-REQUESTS", "error")]
    assert list_roots(change(snapshot, "ConfigMap", "settings", "peer0")) == [("CHANGED", "error")]
