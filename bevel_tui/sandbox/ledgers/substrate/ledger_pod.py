"""The simulated pod that reads Substrate nodes: it says what the shell script says (`ledger_script`)."""

from __future__ import annotations

import hashlib
import json
import time

from bevel_tui.sandbox.ledgers.substrate.chain import PERIOD, State, state
from bevel_tui.sandbox.workloads.fake_containers import PodContext


def _read_state(context: PodContext, address: str) -> State | None:
    """The state of the node at an address. None if it does not answer."""
    component = context.find_component(address)
    return None if component is None else state(context.world, component.site, component.pod)


def _hash_block(front: State, number: int) -> str:
    return front.genesis if number == 0 else "0x" + hashlib.sha256(f"{front.genesis}{number}".encode()).hexdigest()


def _find_time(front: State, number: int) -> float:
    """Seconds since the epoch. Blocks are one period apart."""
    return time.time() - front.age - (front.finalized - number) * PERIOD


def _describe_block(front: State, number: int) -> str:
    """The answer to `chain_getBlock`. The only transaction sets the time."""
    milliseconds = int(_find_time(front, number) * 1000).to_bytes(6, "little").hex()
    header = {
        "parentHash": _hash_block(front, number - 1) if number else "0x" + "0" * 64,
        "number": hex(number),
        "stateRoot": "0x" + "0" * 64,
        "extrinsicsRoot": "0x" + "0" * 64,
        "digest": {"logs": []},
    }
    block = {"header": header, "extrinsics": [f"0x280403000b{milliseconds}"] if number else []}
    return json.dumps({"jsonrpc": "2.0", "id": 1, "result": {"block": block, "justifications": None}})


def _choose_first(context: PodContext, front: State) -> tuple[int, int] | None:
    """The first and the last block to tell. None: the entry does not exist."""
    entry = context.env["ENTRY"]
    since = context.env["SINCE"]
    newest = front.finalized
    if entry:
        numbers = range(newest + 1)
        number = next((n for n in numbers if _hash_block(front, n) == entry), None) if entry[:2] == "0x" else int(entry)
        return None if number is None or number > newest else (number, number)
    if since:
        return next((n for n in range(newest + 1) if _find_time(front, n) >= int(since)), newest + 1), newest
    return max(newest + 1 - int(context.env["BLOCKS"]), 0), newest


async def print_ledger(context: PodContext) -> None:
    """Tell heights and blocks until the pod ends, or once."""
    heights: dict[int, int | None] = {}
    following = int(context.env["NEXT"]) if context.env["NEXT"] else None
    while True:
        states = [_read_state(context, address) for address in context.env["NODES"].split()]
        for index, node_state in enumerate(states):
            height = None if node_state is None else node_state.finalized
            if index not in heights or heights[index] != height:
                heights[index] = height
                await context.log_and_flush(f"@ height {index}\n{'' if height is None else hex(height)}\n.")
        front = max((s for s in states if s is not None), key=lambda s: s.finalized, default=None)
        if front is not None:
            newest = front.finalized
            if following is None:
                chosen = _choose_first(context, front)
                if chosen is None:
                    return
                following, newest = chosen
            for number in range(following, newest + 1):
                await context.log_and_flush(
                    f"@ block {_hash_block(front, number)}\n{_describe_block(front, number)}\n."
                )
                following = number + 1
        if context.env["FOLLOW"] != "1":
            return
        await context.world.clock.sleep(1.0)
