"""Private transactions between nodes on loopback, with the answers that GoQuorum 24.4.1 and Besu 23.10.2 gave."""

from __future__ import annotations

import asyncio
import base64
from typing import Any

import pytest
from aiohttp import web

from bevel_tui.platforms.ethereum.private_transaction import (
    BesuMethods,
    Methods,
    PrivacyMember,
    QuorumMethods,
    choose_parties,
    prove_between,
)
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


async def sent(ledger: Ledger, methods: Methods, wait_timeout: float = 5.0) -> CheckResult:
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


@pytest.mark.parametrize("methods", [QuorumMethods(), BesuMethods()])
async def test_a_payload_that_only_two_read_is_a_proof(methods: Methods) -> None:
    ledger = Ledger()
    found = await sent(ledger, methods)
    assert found.status == "ok", found.summary
    assert found.summary.startswith("a private transaction from supplychain was read by carrier after ")
    assert found.summary.endswith(", and store cannot read it")
    assert ledger.recipients == [key("carrier")]


@pytest.mark.parametrize("methods", [QuorumMethods(), BesuMethods()])
async def test_a_third_reader_is_a_failure(methods: Methods) -> None:
    found = await sent(Ledger(readers=ORGANIZATIONS), methods)
    assert (found.status, found.code) == ("failed", "ledger-leaked-private")
    assert found.summary.endswith("can be read by store")


async def test_a_recipient_without_the_payload_is_named() -> None:
    found = await sent(Ledger(readers=("supplychain",)), QuorumMethods(), 0.1)
    assert (found.status, found.code) == ("failed", "ledger-lost-private")
    assert found.summary.endswith("by carrier")


@pytest.mark.parametrize(
    ("methods", "refusal", "cause"),
    [
        (
            QuorumMethods(),
            "404 status: Recipient not found for key: ZkL0",
            "managers of supplychain and carrier are not connected",
        ),
        (QuorumMethods(), "410 status: ", "the transaction manager of carrier is not responding"),
        (BesuMethods(), "Recipient not found for key:", "managers of supplychain and carrier are not connected"),
        (BesuMethods(), "Error communicating with enclave", "of supplychain or carrier is not responding"),
    ],
)
async def test_a_refusal_names_the_manager(methods: Methods, refusal: str, cause: str) -> None:
    found = await sent(Ledger(refusal=refusal), methods)
    assert (found.status, found.code) == ("failed", "ledger-refused-private")
    assert cause in found.summary


def test_the_recipient_is_preferably_in_another_cluster() -> None:
    def member(organization: str, cluster: str) -> PrivacyMember:
        return PrivacyMember(organization, NodeInterface(cluster, "", Target("", 0, "", Dialer(), 1.0)), "")

    a, b, c, d = member("a", "east"), member("a", "west"), member("b", "east"), member("c", "west")
    assert choose_parties([a, b, c, d]) == (a, d, c)
    assert choose_parties([a, b]) is None
    assert choose_parties([]) is None
