"""Check that all nodes are on the same ledger, by comparing chain IDs and genesis blocks across clusters."""

from __future__ import annotations

from collections import Counter
from collections.abc import Iterable, Sequence
from functools import partial

from bevel_tui.records.checks import CheckResult

AGREES = "ledger-agrees"
#: The majority does not prove which ledger is the original, because the founder may have been redeployed.
TWO_LEDGERS = (
    "Two ledgers exist, and each may have the only copy of its data: do not delete anything yet. The ledger in use contains "
    "the transactions that you recognize, and usually has more blocks (see the evidence). Restore the other organizations from "
    "their backups."
)
#: the values to compare, as (fact, label, code reported on a mismatch)
_COMPARED = (("genesis", "genesis block", "ledger-other-genesis"), ("chain-id", "chain ID", "ledger-other-chain"))


def compare_ledgers(results: Iterable[CheckResult], cluster: str) -> list[CheckResult]:
    """Compare one cluster's nodes with the nodes of all clusters in `results`.

    Return an empty list if there is nothing to compare.
    """
    results = list(results)
    answers = [result for result in list_protocol_results(results) if "chain-id" in result.facts]
    own_answers = [answer for answer in answers if answer.cluster == cluster]
    if not own_answers or len(answers) < 2:
        return []
    result = partial(CheckResult, id=AGREES, cluster=cluster, target=f"the nodes of {cluster}")
    summary = f"{count_compared(len(answers), results)} have the same ledger"
    for fact, label, code in _COMPARED:
        usual, odd = _find_minority(answers, fact)
        own_odd = next((answer for answer in odd if answer.cluster == cluster), None)
        if own_odd:
            summary = (
                f"different ledger: {own_odd.target} has {label} {own_odd.facts[fact]}, but most nodes have {usual}"
            )
            evidence = _quote_fact(answers, fact, label)
            return [result(status="failed", summary=summary, code=code, evidence=evidence, remedy=TWO_LEDGERS)]
        if odd:  # the mismatching nodes are reported as failures in their own clusters
            summary = f"the nodes in {cluster} have the same ledger as most nodes"
    facts = own_answers[0].facts
    evidence = tuple(f"{label} {facts[fact]}" for fact, label, _ in _COMPARED if fact in facts)
    return [result(status="ok", summary=summary, evidence=evidence)]


def count_compared(count: int, results: Iterable[CheckResult]) -> str:
    """Return a phrase such as ``all 4 nodes``, which only says "all" if no check has kept a node from responding."""
    is_partial = any(one.status == "failed" or (one.id, one.status) == ("protocol", "skipped") for one in results)
    return f"{count} nodes" if is_partial else f"all {count} nodes"


def list_protocol_results(results: Iterable[CheckResult]) -> list[CheckResult]:
    """Return the results of the protocol checks that ran from this machine, sorted by cluster and target."""
    answers = (result for result in results if (result.id, result.vantage) == ("protocol", "here"))
    return sorted(answers, key=lambda answer: (answer.cluster, answer.target))


def _find_minority(answers: Sequence[CheckResult], fact: str) -> tuple[str, list[CheckResult]]:
    """Return the most common value of a fact (the first one on a tie), and the results that have a different value."""
    counts = Counter(answer.facts[fact] for answer in answers if fact in answer.facts)
    usual = max(counts, key=lambda value: counts[value], default="")
    return usual, [answer for answer in answers if answer.facts.get(fact, usual) != usual]


def _quote_fact(answers: Sequence[CheckResult], fact: str, label: str) -> tuple[str, ...]:
    return tuple(
        f"{answer.cluster}: {answer.target}: {label} {answer.facts[fact]}, latest block {answer.facts.get('block', 'unknown')}"
        for answer in answers
        if fact in answer.facts
    )
