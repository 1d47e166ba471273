"""Do all nodes speak of one ledger? Chain id and genesis block, compared between the clusters. Pure."""

from __future__ import annotations

from collections import Counter
from collections.abc import Iterable, Sequence
from functools import partial

from bevel_tui.records.checks import CheckResult

AGREES = "ledger-agrees"
#: The majority does not prove which ledger is the old one: its founder may have been deployed anew.
TWO_LEDGERS = (
    "Two ledgers exist, and each may have the only copy of its data: do not delete anything yet. The ledger in use contains "
    "the transactions that you recognize, and usually has more blocks (see the evidence). Restore the other organizations from "
    "their backups."
)
#: what is compared: fact, its words, the code of a difference
_COMPARED = (("genesis", "genesis block", "ledger-other-genesis"), ("chain-id", "chain id", "ledger-other-chain"))


def compare_ledgers(results: Iterable[CheckResult], cluster: str) -> list[CheckResult]:
    """The verdict on one cluster's nodes among all clusters' `results`; nothing where no nodes can be compared."""
    answers = [result for result in list_node_answers(results) if "chain-id" in result.facts]
    own_answers = [answer for answer in answers if answer.cluster == cluster]
    if not own_answers or len(answers) < 2:
        return []
    result = partial(CheckResult, id=AGREES, cluster=cluster, target=f"the nodes of {cluster}")
    summary = f"all {len(answers)} nodes have the same ledger"
    for fact, label, code in _COMPARED:
        usual, odd = _find_minority(answers, fact)
        own_odd = next((answer for answer in odd if answer.cluster == cluster), None)
        if own_odd:
            summary = (
                f"different ledger: {own_odd.target} has {label} {own_odd.facts[fact]}, but most nodes have {usual}"
            )
            evidence = _quote_fact(answers, fact, label)
            return [result(status="failed", summary=summary, code=code, evidence=evidence, remedy=TWO_LEDGERS)]
        if odd:  # told as a failure of the clusters that they are in
            summary = f"the nodes in {cluster} have the same ledger as most nodes"
    facts = own_answers[0].facts
    evidence = tuple(f"{label} {facts[fact]}" for fact, label, _ in _COMPARED if fact in facts)
    return [result(status="ok", summary=summary, evidence=evidence)]


def list_node_answers(results: Iterable[CheckResult]) -> list[CheckResult]:
    """What the nodes have answered this machine, by cluster and address."""
    answers = (result for result in results if (result.id, result.vantage) == ("protocol", "here"))
    return sorted(answers, key=lambda answer: (answer.cluster, answer.target))


def _find_minority(answers: Sequence[CheckResult], fact: str) -> tuple[str, list[CheckResult]]:
    """The value of most nodes, or among equals that of the first one, and the answers with another value."""
    counts = Counter(answer.facts[fact] for answer in answers if fact in answer.facts)
    usual = max(counts, key=lambda value: counts[value], default="")
    return usual, [answer for answer in answers if answer.facts.get(fact, usual) != usual]


def _quote_fact(answers: Sequence[CheckResult], fact: str, label: str) -> tuple[str, ...]:
    return tuple(
        f"{answer.cluster}: {answer.target}: {label} {answer.facts[fact]}, latest block {answer.facts.get('block', 'unknown')}"
        for answer in answers
        if fact in answer.facts
    )
