"""Evaluate the `system_health` and the latest finalized block of Substrate nodes, as seen from a pod (no I/O).

Bevel's gateway only exposes a node's p2p port, because its RPC API allows unsafe methods. The probe pod therefore
queries the RPC Service of every node in its own cluster. A node that does not respond only causes a warning, because a
NetworkPolicy or service mesh may be blocking the pod.
"""

from __future__ import annotations

import json
from collections import Counter
from collections.abc import Iterable, Iterator, Mapping, Sequence
from functools import partial
from typing import NamedTuple

from bevel_tui.platforms.common.checks import health_address, with_health
from bevel_tui.reachability.ledger_agreement import TWO_LEDGERS
from bevel_tui.reachability.probe_pod.pod_report import PodReport
from bevel_tui.reachability.probe_pod.script import NO_ANSWER, NO_TOOL, HostProbe
from bevel_tui.records.checks import CheckResult, CheckStatus
from bevel_tui.records.commands import ShellCommand, kubectl
from bevel_tui.records.steps import Endpoint

HEALTH = "ledger-health"
FINALITY = "ledger-finality"
#: how long a chain can go without finalizing a block before it counts as halted; even an idle chain creates blocks
#: every few seconds
HALTED = 90.0
HEALTH_METHOD = "system_health"


def questions(endpoints: Sequence[Endpoint]) -> list[HostProbe]:
    """Return the requests that the probe pod should send, skipping nodes that can be queried through the gateway."""
    return [HostProbe(host, (("health", port),)) for host, port in map(health_address, with_health(endpoints))]


def evaluate(report: PodReport, endpoints: Sequence[Endpoint], others: int) -> list[CheckResult]:
    """Return a health result for each node. `others` is the number of other nodes in the network."""
    return [_evaluate_node(report, endpoint, others) for endpoint in with_health(endpoints)]


def should_retry(report: PodReport, endpoints: Sequence[Endpoint], others: int) -> bool:
    """Return whether a retry may help, because some node is not healthy yet."""
    is_stalled = others > 0 and any(node.age > HALTED for node in _find_finalized_blocks(report, endpoints))
    return is_stalled or any(result.status in ("failed", "warning") for result in evaluate(report, endpoints, others))


class FinalizedBlock(NamedTuple):
    """A node's latest finalized block, with its age in seconds and the hash of the chain's first block."""

    cluster: str
    target: str
    number: int
    age: float
    first: str


def _find_finalized_blocks(report: PodReport, endpoints: Sequence[Endpoint]) -> Iterator[FinalizedBlock]:
    """Yield the latest finalized block of each node that reported one."""
    if report.probe_log is None:
        return
    for host, port in map(health_address, with_health(endpoints)):
        for answer in report.probe_log.answers(host, port):
            block = _parse_block(report.cluster, f"http://{host}:{port}", answer)
            if block:
                yield block
                break


def parse_block_time(value: str) -> float:
    """Return the seconds since the epoch in a block's stored timestamp. The first block has none, which gives 0."""
    return int.from_bytes(bytes.fromhex(value[2:]), "little") / 1000


def _parse_block(cluster: str, target: str, answer: str) -> FinalizedBlock | None:
    fields = dict(part.split("=", 1) for part in answer.split(";")[1:] if "=" in part)
    if not fields.get("first"):
        return None
    made = parse_block_time(fields.get("made", ""))
    age = max(float(fields.get("now") or 0.0) - made, 0.0)
    return FinalizedBlock(cluster, target, int(fields.get("number") or "0", 16), age, fields["first"])


def compare(
    reports: Iterable[PodReport],
    endpoints: Mapping[str, Sequence[Endpoint]],
    only: str,
    here: Iterable[CheckResult] = (),
) -> list[CheckResult]:
    """Compare the finalized blocks of the nodes in cluster `only` with those of all other nodes.

    Return a result for each problem, or one OK result if there are none. Return an empty list if no node in the cluster
    reports its blocks.
    """
    nodes = [node for report in reports for node in _find_finalized_blocks(report, endpoints.get(report.cluster, ()))]
    cluster_nodes = [node for node in nodes if node.cluster == only]
    if not cluster_nodes:
        return []
    majority_genesis = Counter(node.first for node in sorted(nodes)).most_common(1)[0][0]
    most_advanced = max((node for node in nodes if node.first == majority_genesis), key=lambda node: node.number)
    findings = [_find_problem(node, most_advanced) for node in cluster_nodes]
    problems = [problem for problem in findings if problem]
    if problems:
        return problems
    number = min(node.number for node in cluster_nodes)
    summary = f"new blocks are being finalized on every node in {only} (latest: {number})"
    evidence = tuple(f"{node.target}: block {node.number}, {node.age:.0f} s old" for node in cluster_nodes)
    result = _make_result_factory(only, f"the nodes of {only}")
    return [result(status="ok", summary=summary, evidence=evidence, facts={"finalized": str(number)})]


def _make_result_factory(cluster: str, target: str) -> partial[CheckResult]:
    return partial(CheckResult, id=FINALITY, cluster=cluster, target=target, vantage=cluster)


def _find_problem(node: FinalizedBlock, most_advanced: FinalizedBlock) -> CheckResult | None:
    if node.first != most_advanced.first:
        code = "ledger-other-genesis"
        remedy = TWO_LEDGERS
        summary = (
            f"it has a different ledger: its first block is {node.first}, but most nodes have {most_advanced.first}"
        )
    elif node.age <= HALTED:
        return None
    elif most_advanced.age <= HALTED:
        code = "ledger-behind"
        summary = f"the node has finalized block {node.number}, but {most_advanced.target} is already at block {most_advanced.number}"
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
    return _make_result_factory(node.cluster, node.target)(status=status, summary=summary, code=code, remedy=remedy)


def _evaluate_node(report: PodReport, endpoint: Endpoint, others: int) -> CheckResult:
    host, port = health_address(endpoint)

    def result(
        status: CheckStatus, summary: str, code: str | None = None, remedy: str | None = None, *evidence: str
    ) -> CheckResult:
        return CheckResult(
            id=HEALTH, category="ledger", cluster=endpoint.cluster, target=f"http://{host}:{port}", status=status,
            summary=summary, code=code, evidence=evidence, vantage=report.cluster,
        ).with_advice(remedy, _make_logs_command(report, endpoint) if code else None)  # fmt: skip

    if report.probe_log is None:
        return result("skipped", f"not checked: {report.skipped}")
    answers = report.probe_log.answers(host, port)
    if set(answers) == {NO_TOOL}:
        return result("skipped", "not checked: the probe image does not include curl")
    node_health = next(filter(None, map(_parse_health, answers)), None)
    if node_health is None:
        summary = f"the node did not report its health: {_describe_failed_query(answers)}"
        return result("warning", summary, "ledger-untold", _NO_RESPONSE_REMEDY, f"queried: {HEALTH_METHOD}")
    peers, syncing = node_health
    evidence = f"{HEALTH_METHOD}: {peers} peers, isSyncing {str(syncing).lower()}; other nodes in the network: {others}"
    if peers == 0 and others > 0:
        return result("failed", "the node has no peers", "ledger-no-peers", _NO_PEERS_REMEDY, evidence)
    peer_count = "1 peer" if peers == 1 else f"{peers} peers"
    if syncing:
        summary = f"the node has {peer_count} and is still downloading blocks"
        return result("warning", summary, "ledger-syncing", _SYNCING_REMEDY, evidence)
    return result("ok", f"the node has {peer_count} and is in sync", None, None, evidence)


def _describe_failed_query(answers: Sequence[str]) -> str:
    if not answers:
        return "its Service has no address"
    response = next((answer for answer in answers if answer not in (NO_ANSWER, NO_TOOL)), "")
    return f"it responded with {response[:60]!r}" if response else "no response"


_NO_PEERS_REMEDY = (
    "Check whether the p2p ports of the other nodes can be reached (see the tcp-connect and cluster-path checks). "
    "Then read this node's log to see whether the chain accepts its key and the boot node's ID is correct."
)
_SYNCING_REMEDY = "Wait for the node to catch up. If the problem persists, read its log."
_NO_RESPONSE_REMEDY = (
    "Check whether the pod is running, and whether a NetworkPolicy or a service mesh blocks its RPC port."
)


def _parse_health(answer: str) -> tuple[int, bool] | None:
    """Parse a `system_health` response into (peer count, whether the node is syncing), or None if it is invalid."""
    try:
        result = json.loads(answer.partition(";")[0])["result"]
        return int(result["peers"]), bool(result["isSyncing"])
    except (ValueError, TypeError, KeyError, RecursionError):
        return None


def _make_logs_command(report: PodReport, endpoint: Endpoint) -> ShellCommand:
    command = kubectl(endpoint.namespace, f"logs service/{endpoint.health_service} --all-containers --tail=50")
    return command.for_context(report.context)
