"""What the checks of a network's nodes add up to. Pure.

The summary follows the answer in the Ledger line (`diagnosis.health.ledger_line`). That of a problem is a clause that fits after "but".
"""

from __future__ import annotations

from collections.abc import Callable, Iterable, Sequence

from bevel_tui.reachability.ledger_questions import PRIVATE_TRANSACTION, TRANSACTION
from bevel_tui.records.checks import CheckResult

WORKS = "ledger-works"
_NOT_EVERYWHERE = "ledger-not-everywhere"
#: what a platform says of results that are all well, as parts of a sentence
Words = Callable[[Iterable[CheckResult]], Iterable[str]]
#: what explains the others comes first; codes that are not here come last
CAUSES = (
    "ledger-other-genesis",
    "ledger-other-chain",
    "ledger-fork",
    "ledger-no-quorum",
    "ledger-no-leader",
    "ledger-no-peers",
    "ledger-halted",
    "ledger-unlisted",
    "ledger-silent-manager",
    "ledger-unknown-manager",
    "ledger-refused-transaction",
    "ledger-lost-transaction",
    "ledger-leaked-private",
    "ledger-refused-private",
    "ledger-lost-private",
    "ledger-behind",
    "ledger-stopped-consenter",
)


def summarize_proof(results: Iterable[CheckResult], cluster: str, network: str, common: Words) -> CheckResult | None:
    """The line about a network; None where no node was asked. `cluster` is the one whose step tells it, `common` the
    platform's words for what its nodes have in common."""
    ledger = [result for result in results if result.category == "ledger" and result.id != WORKS]
    if all(result.status == "skipped" for result in ledger):
        return None
    blank = CheckResult(id=WORKS, cluster=cluster, target=network, status="ok", summary="")
    nodes = [result for result in ledger if result.id == "protocol"]
    problems = sorted(filter(_is_problem, ledger), key=_rank_cause)
    if problems:
        return blank.model_copy(update=_describe_problems(problems, nodes))
    proofs = [*_list_transactions(ledger, "ok"), *common(ledger)]
    return blank.model_copy(update=_describe_proofs(proofs, _list_transactions(ledger, "skipped"), nodes))


def _is_problem(result: CheckResult) -> bool:
    return result.status == "failed" or (result.status == "warning" and result.code in CAUSES)


def _list_transactions(results: Iterable[CheckResult], status: str) -> list[str]:
    return [one.summary for one in results if one.id in (TRANSACTION, PRIVATE_TRANSACTION) and one.status == status]


def _describe_problems(problems: Sequence[CheckResult], nodes: Sequence[CheckResult]) -> dict[str, object]:
    first = problems[0]
    cause = f"{first.target}: {first.summary}"
    silent = sorted(node.target for node in nodes if node.status != "ok" and node.target.startswith("http"))
    if first.code == "ledger-halted" and silent:
        more = f" and {len(silent) - 3} more" if len(silent) > 3 else ""
        verb = "is" if len(silent) == 1 else "are"
        cause = f"no blocks are being created, and {', '.join(silent[:3])}{more} {verb} not responding"
    return {
        "status": first.status,
        "summary": f"{'a check has failed' if first.status == 'failed' else 'a check warns'}: {cause}",
        "code": _NOT_EVERYWHERE,
        "evidence": tuple(map(_quote, problems)),
        "remedy": first.remedy,
        "command": first.command,
    }


def _describe_proofs(proofs: list[str], omissions: list[str], nodes: Sequence[CheckResult]) -> dict[str, object]:
    asked = [node for node in nodes if node.status != "skipped"]
    answered = {node.target for node in asked if node.status == "ok"}  # here, or in a pod of any cluster
    unasked = {node.target for node in nodes if node.status == "skipped"} - answered
    if unasked and not proofs:
        return {
            "status": "warning",
            "summary": f"only {len(answered)} of {len(answered | unasked)} addresses could be tested from this machine",
            "code": _NOT_EVERYWHERE,
            "evidence": tuple(sorted(map(_quote, nodes))),
            "remedy": "Fix the problems reported by the failed checks, then run the check again.",
        }
    count = len(answered)
    responding = f"{count} of {count} addresses are responding; bevel-tui cannot test whether their nodes agree"
    summary = "; ".join([*(proofs or [responding]), *omissions])
    if unasked:
        summary += f" ({len(unasked)} not checked)"
    return {"summary": summary, "evidence": tuple(sorted(map(_quote, asked)))}


def _quote(result: CheckResult) -> str:
    return f"{result.cluster}: {result.target}: {result.summary}"


def _rank_cause(result: CheckResult) -> tuple[bool, int, str, str]:
    place = CAUSES.index(result.code) if result.code in CAUSES else len(CAUSES)
    return result.status != "failed", place, result.cluster, result.target
