"""The output of `bevel-tui ledger` and `bevel-tui contract`: lines, one JSON document, or JSON lines."""

from __future__ import annotations

import json
from dataclasses import asdict

from bevel_tui.cli.output.text_stream import TextStream
from bevel_tui.explorer import explorer_rows
from bevel_tui.explorer.explorer_rows import LedgerView, describe_block, describe_height, describe_result
from bevel_tui.records.contracts import ContractResult
from bevel_tui.records.ledger import LedgerBlock, LedgerTransaction, NodeHeight
from bevel_tui.text.display.state_labels import clean
from bevel_tui.text.display.time_formats import time_of_day

#: The version of the JSON format. Within a version, fields may be added but are never renamed.
JSON_VERSION = 1


def to_data(entry: LedgerBlock | LedgerTransaction | NodeHeight) -> dict[str, object]:
    """Convert a ledger entry to a JSON-compatible dict with a `type` key."""
    kinds = {LedgerBlock: "ledger-block", LedgerTransaction: "ledger-transaction", NodeHeight: "node-height"}
    return {"type": kinds[type(entry)], **asdict(entry)}


def write_start(printer: TextStream, network: str, platform: str) -> None:
    """Write the first JSON line, which includes the format version."""
    start = {"type": "ledger-started", "version": JSON_VERSION, "network": network, "platform": platform}
    printer.raw(json.dumps(start, separators=(",", ":")))


def write_data(printer: TextStream, entry: LedgerBlock | NodeHeight) -> None:
    """Write an entry as a JSON line."""
    printer.raw(json.dumps(to_data(entry), separators=(",", ":")))


def to_document(view: LedgerView, network: str, platform: str) -> str:
    """Return all heights and blocks as one JSON document."""
    document = {
        "version": JSON_VERSION,
        "network": network,
        "platform": platform,
        "nodes": [asdict(height) for height in view.heights.values()],
        "blocks": [asdict(block) for block in view.blocks],
    }
    return json.dumps(document, indent=2)


def write_heights(printer: TextStream, view: LedgerView) -> None:
    """Write each node's block height on its own line."""
    rows = []
    for height in view.heights.values():
        state, words = describe_height(height, view.count_missing(height))
        place = f"{height.organization} in {height.cluster}"
        rows.append((height.node, place, height.channel, state, words))
    widths = [max((len(clean(row[column])) for row in rows), default=0) for column in range(3)]
    for node, place, channel, state, words in rows:
        names = "".join(
            f"{clean(text):<{width}}  " for text, width in zip((node, place, channel), widths, strict=True) if width
        )
        printer.line(f"  {names}", printer.label(state, 7), f" {words}")


def write_block(printer: TextStream, block: LedgerBlock) -> None:
    """Write a block, and a line for each of its transactions."""
    time = "" if block.time is None else f"{time_of_day(block.time, None)}  "
    printer.line((time, "dim"), (describe_block(block), "bold" if block.transactions else ""))
    for transaction in block.transactions:
        result = describe_result(transaction)
        name = f"{transaction.id}  " if transaction.id else ""
        printer.line(f"  {name}{transaction.kind}", (f"  {result}" if result else "", "yellow"))


def write_problem(printer: TextStream, height: NodeHeight) -> None:
    """Report that a node can no longer be read."""
    text = f"{height.organization}/{height.node} in {height.cluster}: {height.problem}"
    printer.line(printer.sign("failed"), text)


def write_entry(printer: TextStream, entry: LedgerBlock | LedgerTransaction) -> None:
    """Write the details of a block or transaction."""
    for line in explorer_rows.list_details(entry):
        printer.line(*line, hang=len(line[0][0]))


def to_result_document(result: ContractResult) -> str:
    """Return the result of a contract deployment or call as a JSON document."""
    return json.dumps({"version": JSON_VERSION, "type": "contract-result", **asdict(result)}, indent=2)


def write_contract_result(printer: TextStream, result: ContractResult) -> None:
    """Write the result of a contract deployment or transaction."""
    for line in explorer_rows.list_contract_result(result):
        printer.line(*line, hang=len(line[0][0]))
