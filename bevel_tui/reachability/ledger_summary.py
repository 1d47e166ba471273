"""Combine the checks of a network's nodes into a single result.

The result's summary is appended to the "Ledger" status line (`diagnosis.health.ledger_line`). If it reports a problem,
it is appended after the word "but", so it must be worded as a clause that fits there.
"""

from __future__ import annotations

from collections.abc import Callable, Iterable, Sequence

from bevel_tui.reachability.ledger_probes import PRIVATE_TRANSACTION, TRANSACTION
from bevel_tui.records.checks import STATED_FACT, CheckResult, split_target
from bevel_tui.records.steps import Endpoint
from bevel_tui.text.enumerations import join_names

WORKS = "ledger-works"
STOPPED_CONSENTER = "ledger-stopped-consenter"
_NOT_EVERYWHERE = "ledger-not-everywhere"
#: a platform's function that describes healthy results, as clauses of a sentence
Words = Callable[[Iterable[CheckResult]], Iterable[str]]
#: Root causes come before their symptoms. Codes that are not listed come last.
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
    STOPPED_CONSENTER,
)


def summarize_ledger_checks(
    results: Iterable[CheckResult], cluster: str, network: str, common: Words, endpoints: Iterable[Endpoint] = ()
) -> CheckResult | None:
    """Summarize a network's ledger checks in one result, or return None if no node was queried.

    `cluster` is the cluster whose step reports the result. `common` is the platform's function for describing the state
    that its nodes share. A problem at one of the `endpoints` is attributed to its node.
    """
    ledger = [result for result in results if result.category == "ledger" and result.id != WORKS]
    if all(result.status == "skipped" for result in ledger):
        return None
    blank = CheckResult(id=WORKS, cluster=cluster, target=network, status="ok", summary="")
    nodes = [result for result in ledger if result.id == "protocol"]
    problems = sorted(filter(_is_problem, ledger), key=_rank_cause)
    if problems:
        return blank.model_copy(update=_describe_problems(problems, nodes, endpoints)).with_advice(problems[0].advice)
    proofs = [*_list_transactions(ledger, "ok"), *common(ledger)]
    return blank.model_copy(update=_describe_successes(proofs, _list_transactions(ledger, "skipped"), nodes))


def _is_problem(result: CheckResult) -> bool:
    return result.status == "failed" or (result.status == "warning" and result.code in CAUSES)


def _list_transactions(results: Iterable[CheckResult], status: str) -> list[str]:
    return [one.summary for one in results if one.id in (TRANSACTION, PRIVATE_TRANSACTION) and one.status == status]


def _name_node(target: str, endpoints: Iterable[Endpoint]) -> str:
    matching = (one for one in endpoints if (one.host, one.port) == split_target(target))
    return next((f"{one.organization}/{one.release}" for one in matching), target)


def _describe_problems(
    problems: Sequence[CheckResult], nodes: Sequence[CheckResult], endpoints: Iterable[Endpoint]
) -> dict[str, object]:
    first = problems[0]
    cause = f"{_name_node(first.target, endpoints)}: {first.summary}"
    unresponsive = sorted(node.target for node in nodes if node.status != "ok" and node.target.startswith("http"))
    if first.code == "ledger-halted" and unresponsive:
        verb = "is" if len(unresponsive) == 1 else "are"
        cause = f"no blocks are being created, and {join_names(unresponsive, most=3)} {verb} not responding"
    summary = f"a check failed: {cause}" if first.status == "failed" else f"a check has a warning: {cause}"
    if (first.code, first.status) == (STOPPED_CONSENTER, "warning"):  # the target is only the node that reports it
        summary = first.summary
    return {
        "status": first.status,
        "summary": summary,
        "code": _NOT_EVERYWHERE,
        "evidence": tuple(map(_quote, problems)),
        "facts": {STATED_FACT: first.code or first.id},
    }


def _describe_successes(proofs: list[str], omissions: list[str], nodes: Sequence[CheckResult]) -> dict[str, object]:
    queried = [node for node in nodes if node.status != "skipped"]
    answered = {
        node.target for node in queried if node.status == "ok"
    }  # from this machine or from a pod in any cluster
    unqueried = {node.target for node in nodes if node.status == "skipped"} - answered
    if unqueried and not proofs:
        return {
            "status": "warning",
            "summary": f"only {len(answered)} of {len(answered | unqueried)} addresses could be tested from this machine",
            "code": _NOT_EVERYWHERE,
            "evidence": tuple(sorted(map(_quote, nodes))),
            "remedy": "Fix the problems reported by the failed checks, then run the check again.",
        }
    count = len(answered)
    responding = f"{count} of {count} addresses are responding"
    summary = "; ".join([*(proofs or [responding]), *omissions])
    if unqueried:
        summary += f"; {len(unqueried)} of {len(answered | unqueried)} addresses not checked"
    facts = {} if proofs else {"sync": "untested"}
    return {"summary": summary, "evidence": tuple(sorted(map(_quote, queried))), "facts": facts}


def _quote(result: CheckResult) -> str:
    return f"{result.cluster}: {result.target}: {result.summary}"


def _rank_cause(result: CheckResult) -> tuple[bool, int, str, str]:
    place = CAUSES.index(result.code) if result.code in CAUSES else len(CAUSES)
    return result.status != "failed", place, result.cluster, result.target
