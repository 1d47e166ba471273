"""Simulates the pod that reads the ledger from Substrate nodes, with the same output as `ledger_script`."""

from __future__ import annotations

import hashlib
import json
import time

from bevel_tui.sandbox.ledgers.substrate.chain import PERIOD, State, state
from bevel_tui.sandbox.workloads.fake_containers import PodContext


def _read_state(context: PodContext, address: str) -> State | None:
    """Return the state of the node at `address`, or None if it is not responding."""
    component = context.find_component(address)
    return None if component is None else state(context.world, component.site, component.pod)


def _hash_block(head: State, number: int) -> str:
    return head.genesis if number == 0 else "0x" + hashlib.sha256(f"{head.genesis}{number}".encode()).hexdigest()


def _compute_block_time(head: State, number: int) -> float:
    """Return the Unix time of a block, given that blocks are one period apart."""
    return time.time() - head.age - (head.finalized - number) * PERIOD


def _describe_block(head: State, number: int) -> str:
    """Return the `chain_getBlock` response for a block whose only extrinsic sets the timestamp."""
    milliseconds = int(_compute_block_time(head, number) * 1000).to_bytes(6, "little").hex()
    header = {
        "parentHash": _hash_block(head, number - 1) if number else "0x" + "0" * 64,
        "number": hex(number),
        "stateRoot": "0x" + "0" * 64,
        "extrinsicsRoot": "0x" + "0" * 64,
        "digest": {"logs": []},
    }
    block = {"header": header, "extrinsics": [f"0x280403000b{milliseconds}"] if number else []}
    return json.dumps({"jsonrpc": "2.0", "id": 1, "result": {"block": block, "justifications": None}})


def _select_block_range(context: PodContext, head: State) -> tuple[int, int] | None:
    """Return the first and last block numbers to print, or None if the requested entry does not exist."""
    entry = context.env["ENTRY"]
    since = context.env["SINCE"]
    newest = head.finalized
    if entry:
        numbers = range(newest + 1)
        number = next((n for n in numbers if _hash_block(head, n) == entry), None) if entry[:2] == "0x" else int(entry)
        return None if number is None or number > newest else (number, number)
    if since:
        return next((n for n in range(newest + 1) if _compute_block_time(head, n) >= int(since)), newest + 1), newest
    return max(newest + 1 - int(context.env["BLOCKS"]), 0), newest


async def print_ledger(context: PodContext) -> None:
    """Print the nodes' heights and blocks, either once or continuously until the pod terminates."""
    heights: dict[int, int | None] = {}
    next_block = int(context.env["NEXT"]) if context.env["NEXT"] else None
    while True:
        states = [_read_state(context, address) for address in context.env["NODES"].split()]
        for index, node_state in enumerate(states):
            height = None if node_state is None else node_state.finalized
            if index not in heights or heights[index] != height:
                heights[index] = height
                await context.log_and_flush(f"@ height {index}\n{'' if height is None else hex(height)}\n.")
        head = max((s for s in states if s is not None), key=lambda s: s.finalized, default=None)
        if head is not None:
            newest = head.finalized
            if next_block is None:
                block_range = _select_block_range(context, head)
                if block_range is None:
                    return
                next_block, newest = block_range
            for number in range(next_block, newest + 1):
                await context.log_and_flush(f"@ block {_hash_block(head, number)}\n{_describe_block(head, number)}\n.")
                next_block = number + 1
        if context.env["FOLLOW"] != "1":
            return
        await context.world.clock.sleep(1.0)
