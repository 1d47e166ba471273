"""Test a ledger with a transaction without value, which is sent to one Ethereum node and read at others.

The transaction has a new key, which is not kept. Its account has no balance, so the chain must accept transactions
without a fee, like Bevel's chains.
"""

from __future__ import annotations

import asyncio
import contextlib
import json
import time
from collections.abc import Sequence

from bevel_tui.platforms.ethereum.probes import call
from bevel_tui.reachability.ledger_questions import TRANSACTION, NodeInterface
from bevel_tui.reachability.protocols.streams import ProbeError
from bevel_tui.records.checks import CheckResult

#: gas of a plain transfer (Ethereum yellow paper, G_transaction)
GAS = 21000
#: seconds between two requests for the transaction
PAUSE = 0.5

REFUSED_REMEDY = (
    "If the node requires a fee, use a funded account. Chains created by Bevel's charts do not charge fees."
)
LOST_REMEDY = (
    "Check whether blocks are being created (ledger-grows), and whether these nodes have received them (ledger-blocks)."
)


def sign_new_transaction(chain_id: int) -> str:
    """A signed transaction (EIP-155) from a new account to itself, in the form for `eth_sendRawTransaction`."""
    from bevel_tui.platforms.ethereum.account_libraries import Account

    account = Account.create()
    signed = account.sign_transaction(
        {"nonce": 0, "gasPrice": 0, "gas": GAS, "to": account.address, "chainId": chain_id}
    )
    return f"0x{bytes(signed.raw_transaction).hex()}"


async def prove(sender: NodeInterface, readers: Sequence[NodeInterface], patience: float) -> CheckResult:
    """Send a transaction to `sender`, and wait up to `patience` seconds until every reader has it in a block."""
    started = time.perf_counter()
    try:
        chain_id = int(str(await call_node(sender, "eth_chainId")), 16)
        transaction = str(await call_node(sender, "eth_sendRawTransaction", sign_new_transaction(chain_id)))
    except ProbeError as error:
        return _make_result(
            sender,
            f"a transaction was not accepted by {sender.url}: {error.words}",
            "ledger-refused-transaction",
            error.evidence,
            REFUSED_REMEDY,
        )
    blocks = await asyncio.gather(*(block_of(reader, transaction, started + patience) for reader in readers))
    took = time.perf_counter() - started
    missing = [reader for reader, block in zip(readers, blocks, strict=True) if block is None]
    evidence = (f"transaction {transaction}", *(f"{r.cluster}: {r.url}: block {b}" for r, b in zip(readers, blocks, strict=True)))  # fmt: skip
    if missing:
        names = ", ".join(f"{reader.url} ({reader.cluster})" for reader in missing)
        return _make_result(
            sender,
            f"a transaction sent in {sender.cluster} could not be read from {names} within {took:.0f} s",
            "ledger-lost-transaction",
            evidence,
            LOST_REMEDY,
            json.dumps({"jsonrpc": "2.0", "id": 1, "method": "eth_getTransactionReceipt", "params": [transaction]}),
        )
    cluster_names = ", ".join(dict.fromkeys(reader.cluster for reader in readers))
    return _make_result(
        sender,
        f"a transaction sent in {sender.cluster} was read in {cluster_names} after {took:.1f} s (block {blocks[0]})",
        None,
        evidence,
    )


async def call_node(node: NodeInterface, method: str, *params: object) -> object:
    """The result of a JSON-RPC method. Raises ProbeError."""
    return await call(node.target, node.trust, node.trust is not None, method, {}, params)


async def block_of(node: NodeInterface, transaction: str, deadline: float) -> int | None:
    """The number of the block with a transaction at one node. None after the deadline."""
    while True:
        with contextlib.suppress(ProbeError, ValueError):
            receipt = await call_node(node, "eth_getTransactionReceipt", transaction)
            if isinstance(receipt, dict) and receipt.get("blockNumber"):
                return int(str(receipt["blockNumber"]), 16)
        if time.perf_counter() + PAUSE > deadline:
            return None
        await asyncio.sleep(PAUSE)


def _make_result(
    sender: NodeInterface,
    summary: str,
    code: str | None,
    evidence: tuple[str, ...],
    remedy: str | None = None,
    body: str | None = None,
) -> CheckResult:
    command = (
        f"curl -s -H 'Content-Type: application/json' -d '{body}' {sender.url}"
        if body and sender.trust is None
        else None
    )
    return CheckResult(
        id=TRANSACTION,
        cluster=sender.cluster,
        target=sender.url,
        status="ok" if code is None else "failed",
        summary=summary,
        code=code,
        evidence=evidence,
        remedy=remedy,
        command=command,
    )
