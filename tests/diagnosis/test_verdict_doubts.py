"""What must not decide the verdict about a ledger: this machine's clock, and a transaction that failed."""

from dataclasses import replace

from bevel_tui.records.checks import CheckResult
from tests.diagnosis.test_verdict import BESU, TWO, besu_pages, describe, each, judge, take


def test_a_clock_that_is_ahead_is_no_outage():
    snapshot = take(describe(*BESU), besu_pages(each(5, 5), each(300, 300)))
    clusters = tuple(replace(one, access=replace(one.access, skew=-297.0)) for one in snapshot.clusters)
    assert judge(replace(snapshot, clusters=clusters))[0] == "yes"


def test_a_failed_transaction_removes_no_doubt():
    snapshot = take(describe(*TWO), lambda node: "")
    failed = CheckResult(id="ledger-transaction", cluster="east", target="net", status="failed", summary="refused")
    assert judge(replace(snapshot, checks=(failed,)))[0] != "yes"
