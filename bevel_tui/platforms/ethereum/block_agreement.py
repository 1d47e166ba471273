"""Compare the recent blocks of Ethereum nodes between all clusters. Pure.

Nodes answer at different times, so block numbers alone are not sufficient. Each node reports the hashes of its newest
blocks and of some older ones. Two synchronous nodes always have one of these blocks in common.
"""

from __future__ import annotations

from collections import Counter
from collections.abc import Iterable, Iterator, Mapping, Sequence
from dataclasses import dataclass

from bevel_tui.platforms.common.block_lag import find_lag
from bevel_tui.reachability.ledger_agreement import list_node_answers
from bevel_tui.reachability.ledger_questions import TRANSACTION
from bevel_tui.records.checks import CheckResult
from bevel_tui.records.snapshot import LedgerFigures

BLOCKS = "ledger-blocks"
#: facts of `protocol`: "number:hash" of recent blocks, the newest block's age in seconds, and the longest time
#: between two blocks
RECENT, AGE, INTERVAL = "blocks", "newest-age", "longest-interval"
#: number of newest blocks in a request; it also includes older blocks whose number is a multiple of one of `STEPS`
NEWEST = 8
STEPS = (16, 64, 256)


def recent_numbers(newest: int) -> list[int]:
    """The numbers of the blocks whose hashes a node reports, newest first. Block 1 tells a second chain from a late node."""
    numbers = {newest - i for i in range(NEWEST)} | {min(newest, 1)}
    numbers |= {newest - newest % step - back for step in STEPS for back in (0, step)}
    return sorted((number for number in numbers if number > 0), reverse=True)


@dataclass(frozen=True, slots=True)
class NodeBlocks:
    """A node's answer. `blocks` are the hashes of its recent blocks by number."""

    result: CheckResult
    blocks: Mapping[int, str]
    age: float
    interval: float

    @property
    def newest(self) -> int:
        """The number of its newest block."""
        return max(self.blocks)

    @property
    def figures(self) -> LedgerFigures:
        """Its reading. The field `node` is the target of the check."""
        return LedgerFigures(self.result.cluster, "", self.result.target, self.newest, block_age=self.age)


def find_reporting_nodes(results: Iterable[CheckResult]) -> list[NodeBlocks]:
    """The nodes that report their blocks, in descending order of their newest block."""
    reporting_nodes = []
    for result in list_node_answers(results):
        if result.facts.get(RECENT):
            pairs = (entry.partition(":") for entry in result.facts[RECENT].split())
            blocks = {int(number): block for number, _, block in pairs}
            times = (float(result.facts.get(name, 0.0)) for name in (AGE, INTERVAL))
            reporting_nodes.append(NodeBlocks(result, blocks, *times))
    return sorted(reporting_nodes, key=lambda node: -node.newest)


def compare(results: Iterable[CheckResult], cluster: str) -> list[CheckResult]:
    """One result for each node of a cluster that is behind (a warning) or has different blocks, or else one for all
    of them.

    Empty if fewer than two nodes report their blocks. `agreement` reports nodes with another genesis.
    """
    chain_nodes = _select_usual_chain(find_reporting_nodes(results))
    cluster_nodes = [node for node in chain_nodes if node.result.cluster == cluster]
    if not cluster_nodes or len(chain_nodes) < 2:
        return []
    problems = [problem for node in cluster_nodes if (problem := _find_problem(node, chain_nodes)) is not None]
    if problems:
        return problems
    number = min(node.newest for node in chain_nodes)
    summary = f"the nodes in {cluster} have the same blocks as all other nodes, at least up to block {number}"
    evidence = tuple(f"{node.result.target}: latest block {node.newest}" for node in cluster_nodes)
    return [CheckResult(id=BLOCKS, cluster=cluster, target=f"the nodes of {cluster}", status="ok", summary=summary, evidence=evidence)]  # fmt: skip


def _select_usual_chain(nodes: Sequence[NodeBlocks]) -> list[NodeBlocks]:
    chains: dict[str | None, list[NodeBlocks]] = {}
    for node in nodes:
        chains.setdefault(node.result.facts.get("genesis"), []).append(node)
    return max(chains.values(), key=len, default=[])


def _find_problem(node: NodeBlocks, chain_nodes: Sequence[NodeBlocks]) -> CheckResult | None:
    forked = _find_fork(node, chain_nodes)
    if forked is not None:
        number, usual_hash = forked
        return _make_result(
            node,
            "ledger-fork",
            f"its block {number} does not match the block on most other nodes",
            (f"its block {number}: {node.blocks[number]}", f"most nodes: {usual_hash}"),
            "Some validators continued without the others, and this node may have the only copy of its blocks. Back up its "
            "volume before you restart or reconnect it (bevel-tui backup --volumes copy). If its blocks are the right ones, stop "
            "the other validators and restore their volumes. Only if they are not, delete its chain data (not its keys).",
        )
    pause = 2 * max(other.interval for other in chain_nodes)
    lag = find_lag(node.figures, (other.figures for other in chain_nodes), pause)
    if lag is None:
        return None
    front = lag.front
    return _make_result(
        node,
        "ledger-behind",
        f"it is behind: its latest block is {node.newest}, but {front.node} is at block {front.height}",
        (
            f"its latest block is {node.age:.0f} s old, but the latest block on {front.node} is only {front.block_age:.0f} s old",
        ),
        "Check whether the node has peers (ledger-peers, ledger-mesh), and whether its log reports blocks that it cannot import. "
        "A node that has just started catches up automatically.",
    )


def _find_fork(node: NodeBlocks, chain_nodes: Sequence[NodeBlocks]) -> tuple[int, str] | None:
    """The newest block in which a node differs from the majority, with the majority's hash. None if there is none."""
    for number, own_hash in sorted(node.blocks.items(), reverse=True):
        hash_counts = Counter(other_node.blocks[number] for other_node in chain_nodes if number in other_node.blocks)
        usual_hash, count = hash_counts.most_common(1)[0]
        if usual_hash != own_hash and count > hash_counts[own_hash]:
            return number, usual_hash
    return None


def _make_result(node: NodeBlocks, code: str, summary: str, evidence: tuple[str, ...], remedy: str) -> CheckResult:
    return CheckResult(
        id=BLOCKS,
        cluster=node.result.cluster,
        target=node.result.target,
        status="warning" if code == "ledger-behind" else "failed",
        summary=summary,
        code=code,
        evidence=evidence,
        remedy=remedy,
    )


def describe_blocks(results: Iterable[CheckResult]) -> Iterator[str]:
    """The common state of all nodes, for the line about the ledger. Empty if no node reports its blocks.

    A transaction has created a later block, which the line names already. So the number is left out then. Some nodes of a
    new network may have only the genesis block when they are asked.
    """
    results = list(results)
    reporting_nodes = find_reporting_nodes(results)
    chains = [answer.facts["genesis"] for answer in list_node_answers(results) if "genesis" in answer.facts]
    if len(chains) > max(len(reporting_nodes), 1) and len(set(chains)) == 1:
        yield f"all {len(chains)} nodes have the same genesis block"
        return
    if not reporting_nodes:
        return
    number = min(node.newest for node in reporting_nodes)
    newest = not any((result.id, result.status) == (TRANSACTION, "ok") for result in results)
    if len(reporting_nodes) > 1:
        yield f"all {len(reporting_nodes)} nodes have the same blocks" + (f" (latest: {number})" if newest else "")
    elif newest:
        yield f"block {number}"
