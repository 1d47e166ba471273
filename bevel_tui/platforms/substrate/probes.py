"""Check Substrate nodes from pods in their own clusters: `system_health`, and the newest finalized block. Pure.

Bevel's gateway exposes only a node's p2p port, because its RPC allows unsafe methods. The pod that checks the
gateways therefore sends requests to the RPC Service of every node in its own cluster. A node without an answer can be
healthy, because a NetworkPolicy or a service mesh can block the pod, so the result is only a warning.
"""

from __future__ import annotations

import json
from collections import Counter
from collections.abc import Iterable, Iterator, Mapping, Sequence
from functools import partial
from typing import NamedTuple

from bevel_tui.platforms.common.checks import health_address, with_health
from bevel_tui.reachability.ledger_agreement import TWO_LEDGERS
from bevel_tui.reachability.probe_pod.cluster_paths import PodReport
from bevel_tui.reachability.probe_pod.script import NO_ANSWER, NO_PROGRAM, HostQuestion
from bevel_tui.records.checks import CheckResult, CheckStatus
from bevel_tui.records.steps import Endpoint
from bevel_tui.records.text.shell import kubectl

HEALTH = "ledger-health"
FINALITY = "ledger-finality"
#: seconds without a new finalized block after which a chain counts as halted; even an idle chain creates blocks every
#: few seconds
HALTED = 90.0
_METHOD = "system_health"


def questions(endpoints: Sequence[Endpoint]) -> list[HostQuestion]:
    """The requests of a pod in the endpoints' own cluster. Empty for nodes that answer requests through the gateway."""
    return [HostQuestion(host, (("health", port),)) for host, port in map(health_address, with_health(endpoints))]


def judge(report: PodReport, endpoints: Sequence[Endpoint], others: int) -> list[CheckResult]:
    """One result for each node. `others` is the number of other nodes in the network."""
    return [_judge_node(report, endpoint, others) for endpoint in with_health(endpoints)]


def may_heal(report: PodReport, endpoints: Sequence[Endpoint], others: int) -> bool:
    """Whether a node is not healthy yet, so that another check is useful."""
    waits = others > 0 and any(node.age > HALTED for node in _find_finalized_blocks(report, endpoints))
    return waits or any(result.status in ("failed", "warning") for result in judge(report, endpoints, others))


class FinalizedBlock(NamedTuple):
    """The newest finalized block of a node, its age in seconds, and the hash of the chain's first block."""

    cluster: str
    target: str
    number: int
    age: float
    first: str


def _find_finalized_blocks(report: PodReport, endpoints: Sequence[Endpoint]) -> Iterator[FinalizedBlock]:
    """The newest finalized blocks of all nodes that report them."""
    if report.probe_log is None:
        return
    for host, port in map(health_address, with_health(endpoints)):
        for answer in report.probe_log.answers(host, port):
            block = _parse_block(report.cluster, f"http://{host}:{port}", answer)
            if block:
                yield block
                break


def _parse_block(cluster: str, target: str, answer: str) -> FinalizedBlock | None:
    fields = dict(part.split("=", 1) for part in answer.split(";")[1:] if "=" in part)
    if not fields.get("first"):
        return None
    made = int.from_bytes(bytes.fromhex(fields.get("made", "")[2:]), "little") / 1000
    age = max(float(fields.get("now") or 0.0) - made, 0.0)
    return FinalizedBlock(cluster, target, int(fields.get("number") or "0", 16), age, fields["first"])


def compare(
    reports: Iterable[PodReport],
    endpoints: Mapping[str, Sequence[Endpoint]],
    only: str,
    here: Iterable[CheckResult] = (),
) -> list[CheckResult]:
    """Compare the finalized blocks of the nodes in cluster `only` with those of all others. Returns the problems, or
    else one result for all nodes. Empty if no node reports its blocks."""
    nodes = [node for report in reports for node in _find_finalized_blocks(report, endpoints.get(report.cluster, ()))]
    cluster_nodes = [node for node in nodes if node.cluster == only]
    if not cluster_nodes:
        return []
    usual_genesis = Counter(node.first for node in sorted(nodes)).most_common(1)[0][0]
    front = max((node for node in nodes if node.first == usual_genesis), key=lambda node: node.number)
    problems = [problem for node in cluster_nodes if (problem := _find_problem(node, front))]
    if problems:
        return problems
    number = min(node.number for node in cluster_nodes)
    summary = f"new blocks are being finalized on every node in {only} (latest: {number})"
    evidence = tuple(f"{node.target}: block {node.number}, {node.age:.0f} s old" for node in cluster_nodes)
    result = _begin_result(only, f"the nodes of {only}")
    return [result(status="ok", summary=summary, evidence=evidence, facts={"finalized": str(number)})]


def _begin_result(cluster: str, target: str) -> partial[CheckResult]:
    return partial(CheckResult, id=FINALITY, cluster=cluster, target=target, vantage=cluster)


def _find_problem(node: FinalizedBlock, front: FinalizedBlock) -> CheckResult | None:
    if node.first != front.first:
        code = "ledger-other-genesis"
        remedy = TWO_LEDGERS
        summary = f"it has a different ledger: its first block is {node.first}, but most nodes have {front.first}"
    elif node.age <= HALTED:
        return None
    elif front.age <= HALTED:
        code = "ledger-behind"
        summary = (
            f"it is behind: its latest finalized block is {node.number}, but {front.target} is at block {front.number}"
        )
        remedy = "Check whether the node has peers (ledger-health), and read its log. A node that has just started catches up automatically."
    else:
        code = "ledger-halted"
        summary = "no block has been finalized yet"
        if node.number:
            summary = f"no block has been finalized for {node.age:.0f} s; the latest finalized block is {node.number}"
        remedy = (
            "More than two thirds of the validators must be running and connected. Find the validators that are "
            "stopped or disconnected, and read their logs."
        )
    status = "warning" if code == "ledger-behind" else "failed"
    return _begin_result(node.cluster, node.target)(status=status, summary=summary, code=code, remedy=remedy)


def _judge_node(report: PodReport, endpoint: Endpoint, others: int) -> CheckResult:
    host, port = health_address(endpoint)

    def result(
        status: CheckStatus, summary: str, code: str | None = None, remedy: str | None = None, *evidence: str
    ) -> CheckResult:
        return CheckResult(
            id=HEALTH, category="ledger", cluster=endpoint.cluster, target=f"http://{host}:{port}", status=status,
            summary=summary, code=code, remedy=remedy, evidence=evidence, vantage=report.cluster,
            command=_make_logs_command(report, endpoint) if code else None,
        )  # fmt: skip

    if report.probe_log is None:
        return result("skipped", f"not checked: {report.skipped}")
    answers = report.probe_log.answers(host, port)
    if set(answers) == {NO_PROGRAM}:
        return result("skipped", "not tested: the test pod's image does not include curl")
    node_health = next(filter(None, map(_parse_health, answers)), None)
    if node_health is None:
        summary = f"the node did not report its health: {_describe_silence(answers)}"
        return result("warning", summary, "ledger-untold", _UNTOLD, f"asked: {_METHOD}")
    peers, syncing = node_health
    evidence = f"{_METHOD}: {peers} peers, isSyncing {str(syncing).lower()}; other nodes in the network: {others}"
    if peers == 0 and others > 0:
        return result("failed", "the node has no peers", "ledger-no-peers", _ALONE, evidence)
    has = f"the node has {peers} peer{'' if peers == 1 else 's'}"
    if syncing:
        return result("warning", f"{has} and is still downloading blocks", "ledger-syncing", _SYNCING, evidence)
    return result("ok", f"{has} and is in sync", None, None, evidence)


def _describe_silence(answers: Sequence[str]) -> str:
    if not answers:
        return "its Service has no address"
    response = next((answer for answer in answers if answer not in (NO_ANSWER, NO_PROGRAM)), "")
    return f"it responded with {response[:60]!r}" if response else "no response"


_ALONE = (
    "Check whether the p2p ports of the other nodes can be reached (see the tcp-connect and cluster-path checks). "
    "Then read this node's log to see whether the chain accepts its key and the boot node's ID is correct."
)
_SYNCING = "Wait for the node to catch up. If the problem persists, read its log."
_UNTOLD = "Check whether the pod is running, and whether a NetworkPolicy or a service mesh blocks its RPC port."


def _parse_health(answer: str) -> tuple[int, bool] | None:
    """The answer to a JSON-RPC request as (peers, whether the node still fetches blocks). None if it is invalid."""
    try:
        result = json.loads(answer.partition(";")[0])["result"]
        return int(result["peers"]), bool(result["isSyncing"])
    except (ValueError, TypeError, KeyError, RecursionError):
        return None


def _make_logs_command(report: PodReport, endpoint: Endpoint) -> str:
    name, _, namespace = str(endpoint.health).rpartition(":")[0].partition(".")
    return f"{kubectl(report.context, namespace)} logs service/{name} --all-containers --tail=50"
