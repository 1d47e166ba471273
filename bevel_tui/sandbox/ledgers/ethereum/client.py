"""The sample client for Besu and GoQuorum, which makes ERC-20 payments over JSON-RPC."""

from __future__ import annotations

import asyncio
import hashlib
import json
from collections.abc import Sequence
from typing import Any

from bevel_tui.platforms.ethereum.signing import Account, Item, encode
from bevel_tui.sandbox.ledgers.common.sample_client import WriteOutcome, keep_writing, list_reachable_nodes
from bevel_tui.sandbox.ledgers.ethereum.managers import Refused
from bevel_tui.sandbox.ledgers.ethereum.programs import build_request
from bevel_tui.sandbox.workloads.fake_containers import PodContext
from bevel_tui.sandbox.workloads.shared_state import Component

_RPC_PORT = 8545
#: The selector of ``transfer(address,uint256)``.
_TRANSFER = bytes.fromhex("a9059cbb")
_GAS = 60_000
#: Real seconds. A working chain includes a transaction at once, so this can be short.
_RECEIPT_TIMEOUT = 1.0


class PaymentWriter:
    """Pays suppliers from a new account. The sandbox runs no contract code, so the token needs no deployment."""

    def __init__(self, context: PodContext) -> None:
        self._context = context
        self._account = Account()

    async def write(self, numbers: Sequence[int]) -> list[WriteOutcome]:
        """Send payments to the nearest node. One that times out stays in the pool, and may be included later."""
        amounts = [5 + number * 35 % 495 for number in numbers]
        nodes = list_reachable_nodes(self._context, _RPC_PORT)
        try:
            if not nodes:
                raise Refused("no node is responding")
            hashes = [self._pay(nodes[0], amount) for amount in amounts]
            if self._find_block(nodes[0], hashes[-1]) is None:
                await asyncio.sleep(_RECEIPT_TIMEOUT)
            blocks = [self._find_block(nodes[0], transaction) for transaction in hashes]
            error = "no block before the timeout"
        except Refused as refusal:
            blocks = [None] * len(amounts)
            error = str(refusal)
        return [
            WriteOutcome(f"transfer {amount} tokens", block, error if block is None else "")
            for amount, block in zip(amounts, blocks, strict=True)
        ]

    def _pay(self, node: Component, amount: int) -> str:
        chain_id = int(self._call(node, "eth_chainId"), 16)
        nonce = int(self._call(node, "eth_getTransactionCount", f"0x{self._account.address.hex()}", "pending"), 16)
        data = _TRANSFER + _derive_address(f"supplier {amount % 3}").rjust(32, b"\0") + amount.to_bytes(32, "big")
        fields: list[Item] = [nonce, 0, _GAS, _derive_address("token"), 0, data]
        recovery, r, s = self._account.sign([*fields, chain_id, 0, 0])
        signed = encode([*fields, recovery + 35 + 2 * chain_id, r, s])  # EIP-155
        return str(self._call(node, "eth_sendRawTransaction", f"0x{signed.hex()}"))

    def _find_block(self, node: Component, transaction: str) -> int | None:
        receipt = self._call(node, "eth_getTransactionReceipt", transaction)
        return None if receipt is None else int(receipt["blockNumber"], 16)

    def _call(self, node: Component, method: str, *params: object) -> Any:
        world = self._context.world
        request = json.dumps(build_request(method, *params)).encode()
        reply = json.loads(world.services.http["json-rpc"](world, node, "POST", "/", request).body)
        if "error" in reply:
            raise Refused(reply["error"]["message"])
        return reply["result"]


def _derive_address(name: str) -> bytes:
    return hashlib.sha256(name.encode()).digest()[:20]


async def run_client(context: PodContext) -> None:
    """Simulate the client's container."""
    await keep_writing(context, PaymentWriter(context))


CLIENTS = {"besu": run_client, "quorum": run_client}
