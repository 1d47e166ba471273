"""Compare the domain ledgers of an Indy pool's nodes across all clusters (no I/O).

Each node reports its ledger's size and root hash, and the latest state that the pool has signed. An idle pool signs its
state every five minutes.
"""

from __future__ import annotations

from collections import Counter
from collections.abc import Iterable, Iterator, Mapping, Sequence
from dataclasses import dataclass

from bevel_tui.platforms.common.quorums import count_majority
from bevel_tui.records.checks import CheckResult
from bevel_tui.records.objects import JsonView

POOL = "ledger-pool"
#: fact keys in the `protocol` result: the number of transactions, their root hash, when the pool last signed (Unix
#: time), how many nodes signed, the signature's age in seconds, and when the request was sent (this machine's clock)
SIZE = "transactions"
ROOT = "root"
SIGNED = "signed-at"
SIGNERS = "signers"
AGE = "signed-age"
ASKED = "asked-at"
#: how long a transaction takes to reach every node
PROPAGATION_SECONDS = 2.0
#: how often an idle pool signs its state [plenum: STATE_FRESHNESS_UPDATE_INTERVAL]
SIGNING_SECONDS = 300.0
#: how long it can go without signing, allowing for two lost rounds
STALE_SECONDS = 3 * SIGNING_SECONDS


def read_facts(document: Mapping[str, object], *, now: float, asked: float) -> dict[str, str]:
    """Extract the ledger facts from a node's response to GET_TXN. `now` is the current Unix time.

    Raise KeyError, TypeError or ValueError if the response is malformed.
    """
    answer = JsonView(document)
    data = answer["data"]
    ledger_facts = {SIZE: str(int(data["ledgerSize"])), ROOT: str(data["rootHash"]), ASKED: f"{asked:.3f}"}
    signature = answer.part("state_proof", "multi_signature")
    if signature:
        signed_at = int(signature["value"]["timestamp"])
        ledger_facts |= {
            SIGNED: str(signed_at),
            SIGNERS: str(len(signature["participants"])),
            AGE: f"{max(0.0, now - signed_at):.0f}",
        }
    return ledger_facts


@dataclass(frozen=True, slots=True)
class _PoolMember:
    result: CheckResult
    size: int
    root: str
    asked: float
    #: seconds since the pool signed the node's latest state, or None if it has not signed any yet
    age: float | None


def _find_reporting_nodes(results: Iterable[CheckResult]) -> list[_PoolMember]:
    ledger_results = (r for r in results if r.id == "protocol" and r.vantage == "here" and SIZE in r.facts)
    nodes = [
        _PoolMember(r, int(r.facts[SIZE]), r.facts[ROOT], float(r.facts[ASKED]), float(r.facts[AGE]) if AGE in r.facts else None)
        for r in ledger_results
    ]  # fmt: skip
    return sorted(nodes, key=lambda node: (node.result.cluster, node.result.target))


def compare(results: Iterable[CheckResult], cluster: str) -> list[CheckResult]:
    """Return a result for each node in `cluster` that disagrees with the majority, or one OK result if none does.

    Return an empty list if no node in the cluster reports its ledger.
    """
    nodes = _find_reporting_nodes(results)
    cluster_nodes = [node for node in nodes if node.result.cluster == cluster]
    if not cluster_nodes:
        return []
    findings = [_find_problem(node, nodes) for node in cluster_nodes]
    problems = [problem for problem in findings if problem is not None]
    if problems:
        return problems
    summary = f"the nodes in {cluster} have the same transactions as all other nodes"
    evidence = tuple(f"{node.result.target}: {node.size} transactions, root {node.root}" for node in cluster_nodes)
    return [CheckResult(id=POOL, cluster=cluster, target=f"the nodes of {cluster}", status="ok", summary=summary, evidence=evidence)]  # fmt: skip


def _find_problem(node: _PoolMember, nodes: Sequence[_PoolMember]) -> CheckResult | None:
    majority_root, count = Counter(other.root for other in nodes if other.size == node.size).most_common(1)[0]
    if majority_root != node.root and count > 1:
        remedy = "No ledger is known to have a majority, so keep all data, and compare the nodes again when all of them respond."
        if count >= count_majority(len(nodes)):
            remedy = "Back up this steward node's volume. Then delete its data, but keep its keys, so that it downloads the ledger again."
        return _make_result(
            node,
            "ledger-fork",
            f"its {node.size} transactions differ from those of the other nodes",
            (f"its root: {node.root}", f"most nodes: {majority_root}"),
            remedy,
        )
    most_advanced = max(
        (other for other in nodes if other.asked + PROPAGATION_SECONDS <= node.asked),
        key=lambda other: other.size,
        default=node,
    )
    if most_advanced.size > node.size:
        return _make_result(
            node,
            "ledger-behind",
            f"the node is behind, with {node.size} transactions to {most_advanced.size} at {most_advanced.result.target}",
            (),
            "Check the node's log to see whether it can reach the other nodes at the addresses in the genesis. A node that has just started "
            "catches up automatically.",
        )
    return _check_signature_age(node, nodes)


def _check_signature_age(node: _PoolMember, nodes: Sequence[_PoolMember]) -> CheckResult | None:
    if node.age is None or node.age < STALE_SECONDS:
        return None
    minutes = f"{node.age / 60:.0f} minutes"
    if all(other.age is None or other.age >= STALE_SECONDS for other in nodes):
        return _make_result(
            node,
            "ledger-no-quorum",
            f"the pool has not signed its state for {minutes}; a healthy pool signs its state every five minutes",
            (),
            "More than two thirds of the steward nodes must be running and able to reach each other at the "
            "addresses in the genesis. If they are, check whether this machine's clock is correct.",
        )
    return _make_result(
        node,
        "ledger-behind",
        f"it is not participating in the pool: its latest state was signed {minutes} ago",
        (),
        "Check the node's log to see whether it can reach the other nodes at the addresses in the genesis.",
    )


def _make_result(node: _PoolMember, code: str, summary: str, evidence: tuple[str, ...], remedy: str) -> CheckResult:
    return CheckResult(
        id=POOL,
        cluster=node.result.cluster,
        target=node.result.target,
        status="warning" if code == "ledger-behind" else "failed",
        summary=summary,
        code=code,
        evidence=evidence,
        remedy=remedy,
    )


def describe_transactions(results: Iterable[CheckResult]) -> Iterator[str]:
    """Yield a summary of the nodes' shared state for the ledger status line, if any node reported its ledger."""
    nodes = _find_reporting_nodes(results)
    if not nodes:
        return
    size = min(node.size for node in nodes)
    signers = max((int(node.result.facts.get(SIGNERS, 0)) for node in nodes), default=0)
    signed = f"; {signers} signed the latest state" if signers else ""
    # nodes that did not respond are not counted
    if len(nodes) > 1:
        yield f"{len(nodes)} nodes have the same transactions ({size}{signed})"
    else:
        yield f"one node has {size} transactions"
