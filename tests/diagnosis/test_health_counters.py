"""What the verdict makes of counters that can mislead: tiny deadlines, refusals, and followers that repeat a lost leader."""

import pytest

from bevel_tui.diagnosis.health.judge import judge_health
from tests.diagnosis.test_client_requests import BLOCKED, DOUBTED, WELL, change, count, write_calls
from tests.diagnosis.test_verdict import HEALTHY, TWO, describe, read_line, take


def write_expired_calls(calls, seconds):
    labels = '{code="DeadlineExceeded",method="Submit",service="gateway_Gateway"}'
    durations = f"grpc_server_unary_request_duration_sum{labels} {calls * seconds}\n"
    calls_line = f"grpc_server_unary_request_duration_count{labels} {calls}\n"
    return write_calls("Submit", DeadlineExceeded=calls) + durations + calls_line


@pytest.mark.parametrize(("seconds", "line"), [(0.05, DOUBTED), (5.0, BLOCKED)])
def test_tiny_deadlines_of_a_client_only_raise_a_doubt(seconds, line):
    pages = ("", write_expired_calls(4, seconds), write_expired_calls(8, seconds))
    assert read_line(count(take(describe(*TWO), HEALTHY), "peer0 of carrier", *pages)) == line


def test_tiny_deadlines_at_a_changed_node_are_a_failure():
    snapshot = count(take(describe(*TWO), HEALTHY), "peer0 of carrier", "", write_expired_calls(4, 0.05))
    assert read_line(change(snapshot, "ConfigMap", "settings", "peer0")) == BLOCKED


@pytest.mark.parametrize(
    ("carrier", "maker", "line"),
    [
        ({"Aborted": 2}, {}, WELL),
        ({"Aborted": 40, "OK": 1}, {"Aborted": 40, "OK": 1}, WELL),
        ({"Aborted": 40}, {}, DOUBTED),
        ({"Aborted": 40}, {"OK": 3}, DOUBTED),
        ({"Aborted": 2}, {"Aborted": 2}, ("failed", "no", "")),
    ],
)
def test_refusals_are_red_only_for_several_organizations(carrier, maker, line):
    snapshot = count(take(describe(*TWO), HEALTHY), "peer0 of carrier", "", write_calls("Endorse", **carrier))
    assert read_line(count(snapshot, "peer0 of maker", "", write_calls("Endorse", **maker))) == line


def test_a_channel_of_only_followers_has_no_leader():
    leads = 'is_leader{channel="allchannel"} 1'
    snapshot = take(describe(*TWO), lambda node: HEALTHY(node).replace(leads, leads[:-1] + "0"))
    assert judge_health(snapshot, snapshot.networks[0]).lacks_consensus


@pytest.mark.parametrize("calls", [write_calls("CommitStatus", Canceled=1), write_calls("Endorse", Aborted=2)])
def test_few_errors_count_beside_those_of_another_organization(calls):
    snapshot = count(take(describe(*TWO), HEALTHY), "peer0 of carrier", "", write_calls("CommitStatus", Canceled=2))
    snapshot = count(snapshot, "peer0 of maker", "", calls)
    assert judge_health(snapshot, snapshot.networks[0]).answer == "unknown"
