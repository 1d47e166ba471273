"""What the checks of a network's nodes add up to. Pure.

The summary follows the answer in the Ledger line (`diagnosis.health.ledger_line`). That of a problem is a clause that fits after "but".
"""

from __future__ import annotations

from collections.abc import Callable, Iterable

from bevel_tui.reachability.ledger_questions import PRIVATE_TRANSACTION, TRANSACTION
from bevel_tui.records.checks import CheckResult

WORKS = "ledger-works"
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
    nodes = [result for result in ledger if result.id == "protocol"]
    if not any(result.status != "skipped" for result in ledger):
        return None
    wrong = sorted((r for r in ledger if r.status == "failed"), key=_rank_cause)
    doubtful = sorted((r for r in ledger if r.status == "warning" and r.code in CAUSES), key=_rank_cause)
    if wrong or doubtful:
        first = (wrong or doubtful)[0]
        cause = f"{first.target}: {first.summary}"
        silent = sorted(r.target for r in nodes if r.status != "ok" and r.target.startswith("http"))
        if first.code == "ledger-halted" and silent:
            more = f" and {len(silent) - 3} more" if len(silent) > 3 else ""
            verb = "is" if len(silent) == 1 else "are"
            cause = f"no blocks are being created, and {', '.join(silent[:3])}{more} {verb} not responding"
        return CheckResult(
            id=WORKS,
            cluster=cluster,
            target=network,
            status="failed" if wrong else "warning",
            summary=f"{'a check has failed' if wrong else 'a check warns'}: {cause}",
            code="ledger-not-everywhere",
            evidence=tuple(f"{r.cluster}: {r.target}: {r.summary}" for r in (*wrong, *doubtful)),
            remedy=first.remedy,
            command=first.command,
        )
    answered = {result.target for result in nodes if result.status == "ok"}  # here, or in a pod of any cluster
    unasked = {result.target for result in nodes if result.status == "skipped"} - answered
    sent = [result for result in ledger if result.id in (TRANSACTION, PRIVATE_TRANSACTION)]
    sentences = [result.summary for result in sent if result.status == "ok"]
    sentences += common(ledger)
    if not sentences and unasked:
        return CheckResult(
            id=WORKS,
            cluster=cluster,
            target=network,
            status="warning",
            summary=f"only {len(answered)} of {len(answered | unasked)} addresses could be tested from this machine",
            code="ledger-not-everywhere",
            evidence=tuple(sorted(f"{r.cluster}: {r.target}: {r.summary}" for r in nodes)),
            remedy="Fix the problems reported by the failed checks, then run the check again.",
        )
    if not sentences:
        sentences.append(
            f"{len(answered)} of {len(answered)} addresses are responding; bevel-tui cannot test whether their nodes agree"
        )
    sentences += [result.summary for result in sent if result.status == "skipped"]
    return CheckResult(
        id=WORKS,
        cluster=cluster,
        target=network,
        status="ok",
        summary="; ".join(sentences) + (f" ({len(unasked)} not checked)" if unasked else ""),
        evidence=tuple(sorted(f"{r.cluster}: {r.target}: {r.summary}" for r in nodes if r.status != "skipped")),
    )


def _rank_cause(result: CheckResult) -> tuple[int, str, str]:
    place = CAUSES.index(result.code) if result.code in CAUSES else len(CAUSES)
    return place, result.cluster, result.target
