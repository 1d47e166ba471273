"""What the explorer shows of a ledger: heights, who lags, activity, and the latest blocks. Shared by screen and lines."""

from __future__ import annotations

import json
from collections import Counter, deque
from collections.abc import Iterable, Sequence
from dataclasses import dataclass, replace

from bevel_tui.records.contracts import ContractResult
from bevel_tui.records.ledger import LedgerBlock, LedgerTransaction, NodeHeight
from bevel_tui.views.state_labels import Line, clean, plural
from bevel_tui.views.time_formats import duration, time_of_day

#: the most blocks that a view remembers
KEPT = 2000
#: a node counts as behind from this number of missing blocks on; new blocks need a moment to reach everybody
BEHIND = 3
#: seconds before now over which the activity is averaged
_WINDOW = 600.0
_VERDICTS = {True: "applied", False: "invalid", None: "unknown"}


@dataclass(frozen=True, slots=True)
class Activity:
    """Blocks and transactions in one minute."""

    blocks: int = 0
    transactions: int = 0


class LedgerView:
    """The state of a ledger after all entries so far. `organization` limits it to one organization."""

    def __init__(self, organization: str = "") -> None:
        self._organization = organization
        self.heights: dict[tuple[str, str, str, str], NodeHeight] = {}
        self.blocks: deque[LedgerBlock] = deque(maxlen=KEPT)
        #: the greatest height of each channel, also of nodes that are not shown
        self._newest: dict[str, int] = {}

    def apply(self, entry: NodeHeight | LedgerBlock) -> NodeHeight | LedgerBlock | None:
        """Take an entry of `api.follow_ledger`. Returns what is left of it for the organization; None: nothing."""
        number = entry.number if isinstance(entry, LedgerBlock) else entry.height
        if number is not None:
            self._newest[entry.channel] = max(number, self._newest.get(entry.channel, 0))
        if isinstance(entry, NodeHeight):
            if self._organization not in ("", entry.organization):
                return None
            self.heights[entry.cluster, entry.organization, entry.node, entry.channel] = entry
            return entry
        block = select_organization(entry, self._organization) if self._organization else entry
        if block is not None:
            self.blocks.append(block)
        return block

    def find_entry(self, name: str) -> LedgerBlock | LedgerTransaction | None:
        """The newest known transaction with this id, else the newest block with this hash or number."""
        blocks = [block for block in self.blocks if name in (block.hash, str(block.number))]
        transactions = [each for block in self.blocks for each in block.transactions if each.id == name]
        return transactions[-1] if transactions else blocks[-1] if blocks else None

    def count_missing(self, height: NodeHeight) -> int:
        """The number of blocks that a node lacks."""
        return 0 if height.height is None else self._newest.get(height.channel, height.height) - height.height

    def is_behind(self, height: NodeHeight) -> bool:
        """Whether a node lacks more blocks than it could have missed in a moment."""
        return self.count_missing(height) >= BEHIND

    def measure_activity(self, now: float, minutes: int) -> list[Activity]:
        """The activity in each of the last minutes, the present one last. Begins with the oldest known block."""
        blocks: Counter[int] = Counter()
        transactions: Counter[int] = Counter()
        for block in self.blocks:
            if block.time is not None:
                age = int(max(now - block.time, 0.0) // 60)
                blocks[age] += 1
                transactions[age] += len(block.transactions)
        known_minutes = min(max(blocks, default=-1) + 1, minutes)
        return [Activity(blocks[age], transactions[age]) for age in reversed(range(known_minutes))]

    def describe_state(self, now: float) -> str:
        """The newest block with its age, and the activity per minute, as one line."""
        if not self.blocks:
            latest = max(self._newest.values(), default=None)
            return "no blocks" if latest is None else f"no blocks in this selection; the latest is {latest}"
        newest = max(self.blocks, key=lambda block: (block.time or 0.0, block.number))
        age = "" if newest.time is None else f", {duration(max(now - newest.time, 0.0))} old"
        return clean(_name_block(newest) + age + self._describe_rates(now))

    def _describe_rates(self, now: float) -> str:
        recent = [block for block in self.blocks if block.time is not None and now - block.time <= _WINDOW]
        if len(recent) < 2:
            return ""
        seconds = max(now - min(block.time or now for block in recent), 1.0)
        transaction_rate = sum(len(block.transactions) for block in recent) * 60 / seconds
        return f"; {len(recent) * 60 / seconds:.1f} blocks and {transaction_rate:.1f} transactions per minute"


def select_organization(block: LedgerBlock, organization: str) -> LedgerBlock | None:
    """A block as an organization has taken part in it: whole if it proposed the block, else with its own transactions.

    None if it has no part in it.
    """
    if block.organization == organization:
        return block
    own = tuple(transaction for transaction in block.transactions if transaction.organization == organization)
    return replace(block, transactions=own) if own else None


def describe_height(height: NodeHeight, missing: int) -> tuple[str, str]:
    """The state of a node (`state_labels`), and its height or problem in words."""
    if height.problem:
        return "failed", clean(height.problem)
    if height.height is None:
        announced = "" if height.published is None else f", announced itself at {time_of_day(height.published, None)}"
        return "ok", clean(f"{height.role or 'running'}{announced}")
    if missing >= BEHIND:
        return "warning", f"{height.height}, {plural(missing, 'block')} behind"
    return "ok", str(height.height)


def count_arrivals(heights: Iterable[NodeHeight], channel: str, block: int) -> dict[str, tuple[int, int]]:
    """For each cluster, the number of its nodes that have a block, and the number of its nodes in that channel."""
    counts: dict[str, tuple[int, int]] = {}
    for height in sorted(heights, key=lambda height: height.cluster):
        if height.channel == channel:
            arrived, nodes = counts.get(height.cluster, (0, 0))
            counts[height.cluster] = arrived + (height.height is not None and height.height >= block), nodes + 1
    return counts


def _name_block(block: LedgerBlock) -> str:
    return f"block {block.number}" + (f" of {block.channel}" if block.channel else "")


def describe_block(block: LedgerBlock) -> str:
    """Number, channel and transactions of a block in a few words."""
    proposer = f" by {block.proposer}" if block.proposer else ""
    count = len(block.transactions)
    return clean(f"{_name_block(block)}{proposer}, {plural(count, 'transaction') if count else 'empty'}")


def describe_result(transaction: LedgerTransaction) -> str:
    """The result of a transaction if it is not simply applied."""
    return "" if transaction.valid else clean(transaction.status or _VERDICTS[transaction.valid])


def list_details(entry: LedgerBlock | LedgerTransaction) -> list[Line]:
    """An opened block or transaction, one line for each value."""
    facts: list[tuple[str, str | Iterable[str]]]
    if isinstance(entry, LedgerBlock):
        facts = [
            ("block", str(entry.number)),
            ("channel", entry.channel),
            ("hash", entry.hash),
            ("time", "" if entry.time is None else time_of_day(entry.time, None)),
            ("proposer", entry.proposer),
            ("organization", entry.organization),
            *entry.details.items(),
            ("transactions", [f"{t.id}  {t.kind}  {describe_result(t)}".strip() for t in entry.transactions]),
        ]
    else:
        facts = [
            ("transaction", entry.id),
            ("kind", entry.kind),
            ("result", entry.status or _VERDICTS[entry.valid]),
            ("organization", entry.organization),
            ("sender", "" if entry.sender in entry.details.values() else entry.sender),
            *entry.details.items(),
        ]
    return _align_facts(facts)


def list_contract_result(result: ContractResult) -> list[Line]:
    """The result of a contract's deployment or call, one line for each value."""
    return _align_facts(
        [
            ("contract", result.contract),
            ("function", result.function),
            *result.details.items(),
            ("channel", result.channel),
            ("transaction", result.transaction),
            ("block", "" if result.block is None else str(result.block)),
            ("result", format_json_value(result.result)),
            ("events", [f"{event.name} {format_json_value(event.values)}".strip() for event in result.events]),
        ]
    )


def format_json_value(value: object) -> str:
    """JSON data in one line. A text has no quotes, and None is empty."""
    if value is None or isinstance(value, str):
        return value or ""
    return json.dumps(value, ensure_ascii=False)


def _align_facts(facts: Sequence[tuple[str, str | Iterable[str]]]) -> list[Line]:
    width = max(len(name) for name, _ in facts) + 2
    lines: list[Line] = []
    for name, value in facts:
        values = [value] if isinstance(value, str) else list(value)
        for number, text in enumerate(text for text in values if text):
            label = clean(name) if number == 0 else ""
            lines.append(((f"{label:<{width}}", "dim"), (clean(text), "")))
    return lines


def fold_blocks(blocks: Iterable[LedgerBlock]) -> list[list[LedgerBlock]]:
    """The blocks as rows: each block with transactions alone, and successive empty blocks of a channel together."""
    rows: list[list[LedgerBlock]] = []
    for block in blocks:
        if rows and not block.transactions and not rows[-1][0].transactions and rows[-1][0].channel == block.channel:
            rows[-1].append(block)
        else:
            rows.append([block])
    return rows


def describe_row(blocks: Sequence[LedgerBlock]) -> tuple[str, str, str, str]:
    """Time, numbers, proposer and content of a row of `fold_blocks` whose newest block comes first."""
    newest = blocks[0]
    count = len(blocks[0].transactions)
    time = "" if newest.time is None else time_of_day(newest.time, None)
    if len(blocks) > 1:
        return time, f"{blocks[-1].number}-{newest.number} {newest.channel}".rstrip(), "", f"{len(blocks)} empty blocks"
    content = plural(count, "transaction") if count else "empty"
    return time, f"{newest.number} {newest.channel}".rstrip(), newest.proposer, content
