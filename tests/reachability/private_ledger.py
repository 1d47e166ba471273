"""Fake GoQuorum and Besu nodes on loopback, and a function that sends a private transaction through them."""

from __future__ import annotations

import asyncio
import base64
from typing import Any

from aiohttp import web

from bevel_tui.platforms.ethereum.private_transaction import Methods, PrivacyMember, prove_between
from bevel_tui.reachability.ledger_probes import NodeInterface
from bevel_tui.reachability.protocols.dialer import Dialer
from bevel_tui.reachability.protocols.streams import Target
from bevel_tui.records.checks import CheckResult
from bevel_tui.sandbox.ledgers.ethereum.programs import decode

ORGANIZATIONS = ("supplychain", "carrier", "store")


def key(organization: str) -> str:
    return base64.b64encode(organization.encode().ljust(32)).decode()


class Ledger:
    """Nodes that share one payload. `readers` are organizations that get it; `refusal` is the answer to senders."""

    def __init__(self, *, readers: tuple[str, ...] = ("supplychain", "carrier"), refusal: str = "") -> None:
        self.readers, self.refusal = readers, refusal
        self.payload = ""
        self.recipients: list[str] = []

    def answer(self, organization: str, method: str, params: list[Any]) -> object:
        if method == "eth_chainId":
            return "0x539"
        if method == "eth_getTransactionReceipt":
            return {"blockNumber": "0x11"}
        if self.refusal and method in ("eth_sendRawPrivateTransaction", "eea_sendRawTransaction"):
            raise ValueError(self.refusal)
        if method == "eth_fillTransaction":
            self.payload = params[0]["data"]
            return {"tx": {"input": "0x" + "ab" * 64}}
        if method == "eth_sendRawPrivateTransaction":
            assert decode(bytes.fromhex(params[0][2:]))[5] == b"\xab" * 64
            self.recipients = params[1]["privateFor"]
            return "0x01"
        if method == "eth_getQuorumPayload":
            return self.payload if organization in self.readers else "0x"
        if method == "eea_sendRawTransaction":
            fields = decode(bytes.fromhex(params[0][2:]))
            assert base64.b64encode(fields[9]).decode() == key("supplychain")
            self.recipients = [base64.b64encode(one).decode() for one in fields[10]]
            self.payload = "0x" + fields[5].hex()
            return "0x01"
        assert method == "priv_getPrivateTransaction"
        return {"input": self.payload} if organization in self.readers else None

    async def handle(self, request: web.Request) -> web.Response:
        asked = await request.json()
        try:
            result = self.answer(request.host.partition(":")[0], asked["method"], asked["params"])
        except ValueError as error:
            return web.json_response({"id": 1, "error": {"code": -32000, "message": str(error)}})
        return web.json_response({"id": 1, "result": result})


async def send_private_transaction(ledger: Ledger, methods: Methods, wait_timeout: float = 5.0) -> CheckResult:
    app = web.Application()
    app.router.add_post("/", ledger.handle)
    runner = web.AppRunner(app)
    await runner.setup()
    site = web.TCPSite(runner, "127.0.0.1", 0)
    await site.start()
    port = runner.addresses[0][1]

    def member(organization: str) -> PrivacyMember:
        target = Target(organization, port, "127.0.0.1", Dialer(), 5.0)
        return PrivacyMember(organization, NodeInterface("east", f"http://{organization}", target), key(organization))

    try:
        sender, recipient, third = map(member, ORGANIZATIONS)
        return await asyncio.wait_for(prove_between(methods, sender, recipient, third, wait_timeout), 20)
    finally:
        await runner.cleanup()
