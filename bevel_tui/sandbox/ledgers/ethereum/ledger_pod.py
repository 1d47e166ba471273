"""Simulates the pod that reads the ledger from nodes that have no gateway, with the same output as `ledger_script`."""

from __future__ import annotations

import json
import re
from collections.abc import Iterator
from typing import Any

from bevel_tui.records.objects import JsonView
from bevel_tui.sandbox.ledgers.ethereum.chain import Ledger, answer
from bevel_tui.sandbox.ledgers.ethereum.programs import build_request
from bevel_tui.sandbox.workloads.fake_containers import PodContext
from bevel_tui.sandbox.workloads.shared_state import Component


def _call(context: PodContext, node: Component, method: str, *params: object) -> dict[str, Any]:
    reply: dict[str, Any] = answer(context.world.ledger(Ledger), node, build_request(method, *params))
    return reply


async def _print_record(context: PodContext, kind: str, argument: object, text: str) -> None:
    parts = [text[start : start + 4000] for start in range(0, len(text), 4000)]
    await context.log_and_flush("\n".join([f"@ {kind} {argument}", *parts, "."]))


def _select_block_range(context: PodContext, highest_node: Component, newest: int) -> tuple[int, int] | None:
    """Return the first and last block numbers to print, or None if the requested entry does not exist."""
    entry = context.env["ENTRY"]
    since = context.env["SINCE"]
    if entry:
        if entry.startswith("0x"):
            block = _call(context, highest_node, "eth_getBlockByHash", entry, False).get("result")
            transaction = _call(context, highest_node, "eth_getTransactionByHash", entry).get("result")
            number = JsonView(block).value("number") or JsonView(transaction).value("blockNumber")
        else:
            number = hex(int(entry))
        return None if number is None or int(number, 16) > newest else (int(number, 16), int(number, 16))
    if since:
        numbers = (n for n in range(newest + 1) if _read_time(context, highest_node, n) >= int(since))
        return next(numbers, newest + 1), newest
    return max(newest + 1 - int(context.env["BLOCKS"]), 0), newest


def _read_time(context: PodContext, node: Component, number: int) -> int:
    return int(_call(context, node, "eth_getBlockByNumber", hex(number), False)["result"]["timestamp"], 16)


def _fetch_block_records(context: PodContext, highest_node: Component, number: int) -> Iterator[tuple[str, str]]:
    block = _call(context, highest_node, "eth_getBlockByNumber", hex(number), True)
    text = json.dumps(block, separators=(",", ":"))
    hashes = re.findall(r'"hash":"(0x[0-9a-f]*)"', text)
    requests = [build_request("eth_getTransactionReceipt", name) for name in hashes]
    size = int(context.env["BATCH"])
    for start in range(0, len(requests), size):
        yield "receipts", json.dumps(answer(context.world.ledger(Ledger), highest_node, requests[start : start + size]))
    yield "block", text


async def print_ledger(context: PodContext) -> None:
    """Print the nodes' heights and blocks, either once or continuously until the pod terminates."""
    heights: dict[int, str] = {}
    next_block = int(context.env["NEXT"]) if context.env["NEXT"] else None
    while True:
        newest = -1
        highest_node = None
        highest_address = ""
        for index, address in enumerate(context.env["NODES"].split()):
            node = context.find_component(address)
            height = "" if node is None else str(_call(context, node, "eth_blockNumber").get("result") or "")
            if height != heights.get(index):
                if node is not None and height and not heights.get(index):
                    identity = _call(context, node, context.env["IDENTITY"])
                    await _print_record(context, "node", index, json.dumps(identity))
                heights[index] = height
                await _print_record(context, "height", index, height)
            if height and int(height, 16) > newest:
                newest = int(height, 16)
                highest_node = node
                highest_address = address
        if highest_node is not None:
            if next_block is None:
                block_range = _select_block_range(context, highest_node, newest)
                if block_range is None:
                    return
                next_block, newest = block_range
            for number in range(next_block, newest + 1):
                await _print_record(context, "front", highest_address, "")
                for kind, text in _fetch_block_records(context, highest_node, number):
                    await _print_record(context, kind, number, text)
                next_block = number + 1
        if context.env["FOLLOW"] != "1":
            return
        await context.world.clock.sleep(1.0)
