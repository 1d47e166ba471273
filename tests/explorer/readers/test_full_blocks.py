"""Full blocks and refusals of a node on loopback, read through a gateway and by the pod's script."""

from __future__ import annotations

import asyncio
import shutil
from collections.abc import AsyncIterator
from contextlib import aclosing, asynccontextmanager
from types import SimpleNamespace
from typing import Any

import pytest
from aiohttp import web

from bevel_tui.network.load import load
from bevel_tui.platforms.common.access.ledger_access import LedgerUnreadable, NodeAccess
from bevel_tui.platforms.ethereum import node_clients
from bevel_tui.platforms.ethereum.explorer import ledger_reader
from bevel_tui.reachability.protocols.dialer import Dialer
from bevel_tui.reachability.protocols.streams import Target
from bevel_tui.records.ledger import LedgerBlock, LedgerQuery, NodeHeight
from tests.explorer.readers.pod_shell import BLOCK, Shell

NETWORK = load("besu-one-cluster")
HEIGHT = 1
BOTH_WAYS = pytest.mark.parametrize(
    "has_gateway", [True, pytest.param(False, marks=pytest.mark.skipif(not shutil.which("curl"), reason="needs curl"))]
)


class Besu(Shell):
    """A node whose blocks have `size` transactions each, and the access to it."""

    def __init__(self) -> None:
        self.size, self.batch_limit, self.port, self.has_gateway = 1, 1024, 0, True
        self.refused_method, self.block = "", BLOCK
        self.batches: list[list[str]] = []

    def answer(self, call: dict[str, Any]) -> dict[str, Any]:
        method, parameters, result = call["method"], call["params"], None
        if method == self.refused_method:
            return {"jsonrpc": "2.0", "id": call["id"], "error": {"code": -32603, "message": "Internal error"}}
        if method == "eth_blockNumber":
            result = hex(HEIGHT)
        elif method == "eth_getTransactionReceipt":
            result = {"transactionHash": parameters[0], "status": "0x1", "gasUsed": "0x1", "logs": []}
        elif method == "eth_getBlockByNumber" and int(parameters[0], 16) <= HEIGHT:
            hashes = [f"0x{index:064x}" for index in range(self.size)]
            complete = [{**BLOCK["transactions"][0], "hash": name, "input": "0x" + "00" * 200} for name in hashes]
            result = {**self.block, "number": parameters[0], "transactions": complete if parameters[1] else hashes}
        return {"jsonrpc": "2.0", "id": call["id"], "result": result}

    async def handle(self, request: web.BaseRequest) -> web.Response:
        calls = await request.json()
        if isinstance(calls, dict):
            return web.json_response(self.answer(calls))
        self.batches.append([call["method"] for call in calls])
        if len(calls) > self.batch_limit:
            error = {"code": -32005, "message": "Number of requests exceeds max batch size"}
            return web.json_response({"jsonrpc": "2.0", "id": None, "error": error})
        return web.json_response([self.answer(call) for call in calls])

    async def nodes(self, probe: str) -> list[NodeAccess]:
        names = {"id": "v1", "cluster": "east", "organization": "supplychain", "release": "validator-1"}
        endpoint: Any = SimpleNamespace(**names, service=f"127.0.0.1:{self.port}", namespace="net", over_tls=False)
        target = Target("localhost", self.port, "127.0.0.1", Dialer(), 60.0) if self.has_gateway else None
        return [NodeAccess(endpoint, target)] if probe == "json-rpc" else []

    async def pause(self, seconds: float) -> None:
        await asyncio.sleep(0)

    async def list_ledger(self) -> tuple[list[LedgerBlock], str]:
        """The blocks, and the node's problem at the end."""
        entries = [entry async for entry in ledger_reader.follow(NETWORK, self, LedgerQuery(follow=False))]
        heights = [entry for entry in entries if isinstance(entry, NodeHeight)]
        return [entry for entry in entries if isinstance(entry, LedgerBlock)], heights[-1].problem


@pytest.fixture
async def besu() -> AsyncIterator[Besu]:
    async with serve_node() as node:
        yield node


@asynccontextmanager
async def serve_node() -> AsyncIterator[Besu]:
    node = Besu()
    runner = web.ServerRunner(web.Server(node.handle))
    await runner.setup()
    await web.TCPSite(runner, "127.0.0.1", 0).start()
    node.port = runner.addresses[0][1]
    yield node
    await runner.cleanup()


@BOTH_WAYS
async def test_blocks_above_a_megabyte_have_all_their_results(besu: Besu, has_gateway: bool) -> None:
    besu.size, besu.has_gateway = 1100, has_gateway
    blocks, problem = await besu.list_ledger()
    assert problem == ""
    assert [sum(transaction.valid is True for transaction in block.transactions) for block in blocks] == [1100, 1100]
    assert await ledger_reader.read(NETWORK, besu, "1", "") == blocks[1]


@pytest.mark.parametrize(("limit", "valid"), [(150_000, True), (50_000, None)])
async def test_too_long_answer_is_requested_in_smaller_parts(
    besu: Besu, monkeypatch: pytest.MonkeyPatch, limit: int, valid: bool | None
) -> None:
    monkeypatch.setattr(node_clients, "LIMIT", limit)
    besu.size = 100
    blocks, problem = await besu.list_ledger()
    assert problem == ""
    assert [[transaction.valid for transaction in block.transactions] for block in blocks] == [[valid] * 100] * 2


async def test_refused_batch_is_halved_until_the_node_accepts(besu: Besu) -> None:
    besu.size, besu.batch_limit = 10, 3
    blocks, _ = await besu.list_ledger()
    assert [transaction.valid for transaction in blocks[1].transactions] == [True] * 10


@pytest.mark.skipif(not shutil.which("curl"), reason="needs curl")
async def test_pod_lists_blocks_and_reports_refused_receipts(besu: Besu) -> None:
    besu.size, besu.batch_limit, besu.has_gateway = 10, 3, False
    blocks, problem = await besu.list_ledger()
    assert [len(block.transactions) for block in blocks] == [10, 10]
    assert "-32005" in problem


@BOTH_WAYS
async def test_refused_block_is_reported_with_its_error(besu: Besu, has_gateway: bool) -> None:
    besu.refused_method, besu.has_gateway = "eth_getBlockByNumber", has_gateway
    blocks, problem = await besu.list_ledger()
    assert blocks == []
    assert "-32603" in problem
    with pytest.raises(LedgerUnreadable, match="-32603"):
        await ledger_reader.read(NETWORK, besu, "1", "")


async def test_problem_ends_when_the_node_sends_the_block(besu: Besu) -> None:
    besu.refused_method = "eth_getBlockByNumber"
    seen: list[str] = []
    async with aclosing(ledger_reader.follow(NETWORK, besu, LedgerQuery())) as entries:
        async for entry in entries:
            seen.append(
                f"block {entry.number}" if isinstance(entry, LedgerBlock) else "problem" if entry.problem else "ok"
            )
            if seen[-1] == "problem":
                besu.refused_method = ""
            if len(seen) == 5:
                break
    assert seen == ["ok", "problem", "block 0", "block 1", "ok"]


@pytest.mark.parametrize(("block_hash", "forks"), [(BLOCK["hash"], 0), ("0x" + "7" * 64, 1)])
async def test_a_node_with_another_chain_has_a_problem(besu: Besu, block_hash: str, forks: int) -> None:
    async with serve_node() as member:
        member.block = {**BLOCK, "hash": block_hash}
        nodes = [*await besu.nodes("json-rpc"), *await member.nodes("json-rpc")]
        nodes[1].endpoint.id = nodes[1].endpoint.release = "member-1"

        async def list_nodes(probe: str) -> list[NodeAccess]:
            return nodes

        access: Any = SimpleNamespace(nodes=list_nodes, clusters={})
        entries = [entry async for entry in ledger_reader.follow(NETWORK, access, LedgerQuery(follow=False))]
    assert sum(bool(entry.problem) for entry in entries if isinstance(entry, NodeHeight)) == forks


async def test_small_blocks_share_one_request_for_their_receipts(besu: Besu) -> None:
    blocks, _ = await besu.list_ledger()
    assert [block.transactions[0].valid for block in blocks] == [True, True]
    assert [len(batch) for batch in besu.batches if "eth_getTransactionReceipt" in batch] == [2]
