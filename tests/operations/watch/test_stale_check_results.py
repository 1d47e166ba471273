"""A failed check does not count if a deployment has run since."""

from __future__ import annotations

from bevel_tui.operations.watch.check_result_store import CheckResultStore
from bevel_tui.records.checks import CheckResult, CheckStatus
from bevel_tui.records.snapshot import LedgerMetrics, Snapshot


def result(status: CheckStatus, host: str = "a.example.test") -> CheckResult:
    return CheckResult(
        id="tcp-connect", category="connection", cluster="east", target=host, status=status, summary="refused",
        evidence=("errno 111",), remedy="Open it.", command="nc -z a 443",
    )  # fmt: skip


def test_failures_count_only_when_they_were_asked_after_the_work() -> None:
    moment = 0.0
    answers = CheckResultStore(lambda: moment)

    def asked(at: float, status: CheckStatus = "failed") -> None:
        nonlocal moment
        moment = at
        answers.put("net", "east", answers.begin(), (result(status),))

    def statuses() -> list[str]:
        return [found.status for found in answers.all(Snapshot(0.0))]

    asked(1.0)
    assert statuses() == ["failed"]
    answers.put("other", "east", answers.begin(), (result("warning"),))
    moment = 2.0
    answers.record_deployment("net")  # what was asked before says nothing now; another network's is not touched
    assert statuses() == ["skipped", "warning"]
    void = answers.all(Snapshot(0.0))[0]
    assert "in progress" in void.summary
    assert void.evidence == ("refused", "errno 111")  # nothing that was seen is hidden
    assert (void.remedy, void.command) == (None, None)
    asked(3.0, "ok")
    answers.record_deployment("net")
    assert statuses()[0] == "ok"
    began = answers.begin()
    moment = 4.0
    answers.record_deployment("net")  # the last sign of work; the round had begun before it
    moment = 5.0
    answers.put("net", "east", began, (result("failed"),))
    assert statuses()[0] == "skipped"
    asked(6.0)
    assert statuses()[0] == "failed"


def test_a_missing_peer_counts_only_if_it_was_seen_after_the_deployment() -> None:
    moment = 1.0
    store = CheckResultStore(lambda: moment)
    nodes = [LedgerMetrics("east", "bank", f"validator-{peers}", height=7, peers=peers) for peers in (0, 2)]

    def list_figures() -> list[tuple[int | None, int | None]]:
        return [(one.height, one.peers) for one in store.drop_stale_counts("net", "east", nodes)]

    store.put("net", "east", store.begin(), (result("failed"),))
    store.record_deployment("other")
    assert list_figures() == [(7, 0), (7, 2)]
    store.record_deployment("net")
    assert list_figures() == [(7, None), (7, 2)]
    moment = 2.0
    store.put("net", "east", store.begin(), (result("failed"),))
    assert list_figures() == [(7, 0), (7, 2)]
