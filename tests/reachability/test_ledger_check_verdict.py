"""The one line about a network's ledger."""

from __future__ import annotations

from typing import Any

from bevel_tui.reachability.ledger_probes import TRANSACTION
from bevel_tui.reachability.ledger_summary import summarize_ledger_checks
from bevel_tui.records.checks import CheckResult
from bevel_tui.records.steps import Endpoint


def result(check: str, status: Any = "ok", code: str | None = None, **more: Any) -> CheckResult:
    return CheckResult(
        id=check, cluster="east", target="node", status=status, summary=f"says {code}", code=code, **more
    )


def line(*results: CheckResult) -> tuple[str, str]:
    found = summarize_ledger_checks(results, "east", "trade", lambda results: ())
    assert found is not None
    return found.status, found.summary


def test_a_problem_is_attributed_to_its_node() -> None:
    endpoint = Endpoint("ops", "east", "maker", "peer0", "ops.test", 80, "http", "tcp", "peer0.maker:9443")
    behind = result("ledger-channels", "warning", "ledger-behind").model_copy(update={"target": "http://ops.test"})
    found = summarize_ledger_checks([behind], "east", "trade", lambda results: (), [endpoint])
    assert found is not None and found.summary == "a check has a warning: maker/peer0: says ledger-behind"


def test_the_cause_that_explains_most_is_named() -> None:
    wrong = [result("ledger-grows", "failed", "ledger-halted"), result("ledger-peers", "failed", "ledger-no-peers")]
    assert line(*wrong) == ("failed", "a check failed: node: says ledger-no-peers")


def test_a_halted_chain_names_the_nodes_that_do_not_answer() -> None:
    gone = CheckResult(id="protocol", cluster="east", target="http://validator-3", status="skipped", summary="")
    assert line(result("ledger-grows", "failed", "ledger-halted"), gone) == (
        "failed",
        "a check failed: no blocks are being created, and http://validator-3 is not responding",
    )


def test_a_node_behind_is_a_warning() -> None:
    behind = result("ledger-blocks", "warning", "ledger-behind")
    assert line(result("protocol"), behind) == ("warning", "a check has a warning: node: says ledger-behind")


def test_it_is_said_where_agreement_is_not_asked() -> None:
    assert line(result("protocol")) == (
        "ok",
        "1 of 1 addresses are responding",
    )


def test_a_ledger_is_not_well_if_addresses_could_not_be_tested() -> None:
    silent = CheckResult(id="protocol", cluster="east", target="other", status="skipped", summary="")
    status, summary = line(result("protocol"), silent)
    assert status == "warning" and summary.startswith("only 1 of 2 addresses")


def test_an_address_counts_as_tested_if_one_place_reaches_it() -> None:
    status, summary = line(result("protocol"), result("protocol", "skipped"))
    assert status == "ok" and summary.startswith("1 of 1 addresses")


def test_nothing_is_said_where_no_node_was_asked() -> None:
    assert summarize_ledger_checks([result("protocol", "skipped")], "east", "trade", lambda results: ()) is None
    assert summarize_ledger_checks([result("dns-address", category="dns")], "east", "trade", lambda results: ()) is None


def test_the_line_says_why_no_transaction_was_sent() -> None:
    none = CheckResult(id=TRANSACTION, cluster="east", target="trade", status="skipped", summary="none: no chaincode")
    assert line(result("protocol"), none)[1].endswith("; none: no chaincode")
