"""A transaction that proves a ledger: as nodes decode it, and where it gets lost."""

from __future__ import annotations

import json
import re

import pytest
from aiohttp import web

from bevel_tui.platforms.ethereum.transaction import prove, sign_new_transaction
from bevel_tui.reachability.ledger_probes import NodeInterface
from bevel_tui.reachability.protocols.dialer import Dialer
from bevel_tui.reachability.protocols.streams import Target
from bevel_tui.sandbox.ledgers.ethereum.programs import decode


@pytest.mark.parametrize("chain_id", [1, 1337, 2**40])
def test_the_transaction_is_signed_for_its_chain(chain_id: int) -> None:
    """EIP-155: v says the chain; who signed is the one to whom nothing is sent."""
    from eth_hash.auto import keccak
    from eth_keys.datatypes import Signature

    from bevel_tui.sandbox.ledgers.ethereum.programs import encode

    fields = decode(bytes.fromhex(sign_new_transaction(chain_id)[2:]))
    assert isinstance(fields, list)
    nonce, price, gas, to, value, data, *signs = (field if isinstance(field, bytes) else b"?" for field in fields)
    v, r, s = (int.from_bytes(sign, "big") for sign in signs)
    assert (nonce, price, int.from_bytes(gas, "big"), value, data) == (b"", b"", 21000, b"", b"")
    assert (v - 35) // 2 == chain_id
    asked = encode(
        [nonce, price, gas, to, value, data, chain_id.to_bytes((chain_id.bit_length() + 7) // 8, "big"), b"", b""]
    )
    key = Signature(vrs=((v - 35) % 2, r, s)).recover_public_key_from_msg_hash(keccak(asked))
    assert key.to_canonical_address() == to


class Node:
    """A node on loopback with answers by method."""

    def __init__(self, **answers: object) -> None:
        self.answers = {"eth_chainId": "0x539", **answers}
        self.asked: list[str] = []

    async def _answer(self, request: web.BaseRequest) -> web.Response:
        method = json.loads(await request.read())["method"]
        self.asked.append(method)
        answer = self.answers.get(method)
        error = {"error": {"code": -32000, "message": str(answer)}}
        return web.json_response(error if isinstance(answer, Exception) else {"result": answer})

    async def __aenter__(self) -> NodeInterface:
        self.runner = web.ServerRunner(web.Server(self._answer))
        await self.runner.setup()
        site = web.TCPSite(self.runner, "127.0.0.1", 0)
        await site.start()
        port = self.runner.addresses[0][1]
        return NodeInterface("east", f"http://node:{port}", Target("node", port, "127.0.0.1", Dialer(), 5.0))

    async def __aexit__(self, *_: object) -> None:
        await self.runner.cleanup()


async def test_a_transaction_that_all_have_is_a_proof() -> None:
    async with (
        Node(eth_sendRawTransaction="0xab") as sender,
        Node(eth_getTransactionReceipt={"blockNumber": "0x11"}) as reader,
    ):
        found = await prove(sender, [reader], 5.0)
    assert (found.status, found.code) == ("ok", None)
    assert re.fullmatch(r"a transaction sent in east was read in east after [\d.]+ s \(block 17\)", found.summary)


async def test_a_node_without_the_transaction_is_named() -> None:
    async with Node(eth_sendRawTransaction="0xab") as sender, Node(eth_getTransactionReceipt=None) as reader:
        found = await prove(sender, [reader], 0.1)
        assert (found.status, found.code) == ("failed", "ledger-lost-transaction")
        assert reader.url in found.summary


@pytest.mark.parametrize(
    ("error", "status"),
    [
        ("Gas price below configured minimum gas price", "skipped"),
        ("Sender account not authorized to send transactions", "skipped"),
        ("Transaction pool is disabled", "failed"),
    ],
)
async def test_a_refusal_fails_the_check_unless_it_is_about_our_account(error: str, status: str) -> None:
    async with Node(eth_sendRawTransaction=ValueError(error)) as sender:
        found = await prove(sender, [sender], 1.0)
    assert found.status == status
    assert error in found.summary
